//! The part of `cargo measure` that its test of memory needs too. That test is a program with an allocator of its own.

pub mod workloads;
