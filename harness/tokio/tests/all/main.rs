//! All tests of the crate, as one program: each further one would link Orrery again.

mod bad_input;
mod files;
mod leaks;
mod manual;
mod sockets;
mod support;
mod tools;
