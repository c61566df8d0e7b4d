//! What a protocol implements and may use, its clients, and the wrappers around nodes.

pub mod alone;
pub(crate) mod borrowed;
pub(crate) mod call;
pub mod client;
pub mod context;
pub(crate) mod erased;
pub mod figure;
pub mod foreign;
pub(crate) mod machines;
pub(crate) mod node;
mod protocol_macro;
pub(crate) mod replayed;
pub(crate) mod roles;
pub(crate) mod tape;
pub(crate) mod wall_clock;
