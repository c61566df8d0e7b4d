//! Runs the C programs of `programs` in machines. They need `cc`.

#![allow(clippy::disallowed_methods, reason = "tests prepare files directly")]
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

mod calls;
mod clients;
mod container;
mod engine;
mod folder;
mod isolated_clients;
mod isolation;
mod limits;
mod machine;
mod repetition;
