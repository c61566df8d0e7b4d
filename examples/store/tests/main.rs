//! The tests of the manual's pages that begin with this crate, in one program: each program links everything.

mod counter;
mod first_protocol;
mod readme;
mod support;

// The tests of the protocol at the end of its page, which are slow.
#[cfg(feature = "thorough")]
#[path = "../src/protocol.rs"]
mod protocol;
