//! Nodes that are programs, as users run them. The tests need `python3`.
//!
//! They start the program `orrery`, so `tui/tests/main.rs` includes them, and `CARGO_MANIFEST_DIR` is the folder `tui`.
#![cfg(unix)]

mod administration;
mod bad_nodes;
mod classics;
mod commands;
mod culprits;
mod drawn_predicates;
mod final_reads;
mod judging;
mod kernel;
mod kv_labs;
mod languages;
mod linux;
mod linux_diagnoses;
mod linux_faults;
mod linux_stories;
mod linux_supervisor;
mod maelstrom;
mod raft_lab;
mod real;
mod real_folders;
mod replies;
mod restarts;
mod resumed;
mod runtimes;
mod saved;
mod service;
mod state_checks;
pub(crate) mod support;
mod tcp;
mod turns;
mod uncaught;
mod unmodified;
mod upgrades;
mod useless_nodes;
mod values;
mod verdicts;
