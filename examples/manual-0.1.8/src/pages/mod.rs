//! The Rust blocks of each page, with the least code around them that makes them compile.

mod agreement;
mod clocks;
mod command_line;
mod connections;
mod debugger;
mod explorer;
mod figures;
mod first_protocol;
mod front_page;
mod groups;
mod journal;
mod libraries;
mod membership;
mod models;
mod nodes;
mod property_tests;
mod readme;
mod scripts;
mod swarms;
mod testing;
mod upgrades;
mod wasi;
