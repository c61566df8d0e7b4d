//! The Rust blocks of each page, with the least code around them that makes them compile.

mod agreement;
mod checker;
mod engine;
mod explorer;
mod first_protocol;
mod front_page;
mod groups;
mod harness;
mod journal;
mod libraries;
mod maelstrom;
mod membership;
mod models;
mod readme;
mod sandbox;
mod scenarios;
mod scripts;
mod swarms;
mod testing;
mod upgrades;
mod wasi;
