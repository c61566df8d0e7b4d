//! Two published consensus libraries as nodes of Orrery: [`omnipaxos`](omni) and tikv's [`raft`](tikv). Both replicate the
//! same key-value [`store`].

#![cfg(feature = "thorough")]

pub mod consensus;
pub mod omni;
pub mod store;
pub mod tikv;

/// How a node uses its library.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
pub enum Use {
    /// As its documentation says.
    Right,
    /// It sends messages without waiting until the disk has what they promise.
    WithoutSync,
}
