//! All tests of the crate, as one program: each further one would link Orrery again.

mod bad_input;
#[cfg(sealed)]
mod escapes;
mod files;
mod leaks;
#[cfg(sealed)]
mod like_linux;
mod manual;
#[cfg(sealed)]
mod mistakes;
#[cfg(sealed)]
mod parity;
#[cfg(sealed)]
mod processes;
#[cfg(sealed)]
mod released;
mod sockets;
mod support;
mod tools;
mod upgrades;
