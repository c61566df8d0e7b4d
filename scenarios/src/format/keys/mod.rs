//! The keys of each table of a scenario, with their schemas and descriptions.
//!
//! The reader accepts exactly these keys, the writer asserts that it writes no others, and the JSON Schema is made of them.

pub(crate) mod declare;
mod plan;
mod scenario;
mod world;

pub(crate) use plan::*;
pub(crate) use scenario::*;
pub(crate) use world::*;

/// The places of a scenario at which `key` can stand inside a table, such as `link.latency`.
pub(crate) fn paths_to(key: &str) -> Vec<String> {
    let tables = [
        ("link", &LINK),
        ("disk", &DISK),
        ("clients", &CLIENTS),
        ("swarm", &SWARM),
        ("check", &CHECK),
        ("play", &PLAY),
        ("expect", &EXPECT),
    ];
    let places = tables.into_iter().filter(|(_, keys)| keys.names.contains(&key));
    places.map(|(table, _)| format!("{table}.{key}")).collect()
}
