//! The tests of the workloads and of the program, except those that count memory.

mod bugs;
mod speed;
mod workloads;
