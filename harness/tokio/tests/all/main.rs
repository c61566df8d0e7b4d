//! All tests of the crate, as one program: each further one would link Orrery again.
//!
//! Only those of `sweep` need the compiler flag.

#[cfg(tokio_unstable)]
mod bad_input;
#[cfg(sealed)]
mod classics;
#[cfg(all(sealed, tokio_unstable))]
mod defaults;
#[cfg(all(sealed, tokio_unstable))]
mod escapes;
#[cfg(tokio_unstable)]
mod files;
#[cfg(tokio_unstable)]
mod leaks;
#[cfg(all(sealed, tokio_unstable))]
mod like_linux;
mod manual;
#[cfg(all(sealed, tokio_unstable))]
mod mistakes;
#[cfg(all(sealed, tokio_unstable))]
mod parity;
#[cfg(sealed)]
mod processes;
#[cfg(all(sealed, tokio_unstable))]
mod real_files;
#[cfg(all(sealed, tokio_unstable))]
mod saved;
#[cfg(tokio_unstable)]
mod sockets;
#[cfg_attr(not(tokio_unstable), allow(unused, reason = "most of it serves the tests of `sweep`"))]
mod support;
#[cfg(tokio_unstable)]
mod tools;
#[cfg(tokio_unstable)]
mod upgrades;
