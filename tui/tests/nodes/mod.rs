//! Every tool on every kind of node, and groups of nodes. `harness/tokio` tests its own two rows.
//!
//! All rows have the same node. It sends the versions 1, 2 and 3 to the others, and keeps the latest that it gets. The wrong twin
//! keeps the last one, and so fails if the network reorders them.

mod fields;
mod groups;
mod lab;
mod programs;
mod rust;
mod table;
