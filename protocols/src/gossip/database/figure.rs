//! The figure of the epidemic database: each site's entries, and the rumors that it spreads.

use orrery_sim::figure::{Cell, Combine, MOST, Sketch, Tone};
use orrery_sim::real::fingerprint;

use crate::shared::figure::{Facts, author, few, listed, when};

use super::entry::{Entries, Entry, Item, Timestamp};
use super::message::{Means, Message, Note, Timer};
use super::registration::Record;
use super::site::Site;

/// The most keys that the state of a dot names.
const NAMED: usize = 3;

pub(super) fn sketch(site: &Site) -> Sketch {
    let shown = || site.entries.iter().take(MOST);
    let newest = shown().max_by_key(|(_, entry)| entry.timestamp);
    let state = match newest {
        None => Tone::Faint.on("empty"),
        Some(_) if !site.hot.is_empty() => spreading(site),
        Some(_) if shown().any(|(_, entry)| entry.is_death()) => {
            content(site).on("with a death certificate")
        }
        Some(_) if site.entries.len() <= NAMED => {
            content(site).on(format!("with {}", few(site.entries.keys())))
        }
        Some(_) => content(site).on(format!("with {} values", site.entries.len())),
    };
    let tone = newest.map_or(Tone::Plain, |(_, entry)| author(entry.timestamp.site));
    Sketch::new()
        .dot(state)
        .column("entries", listed(tone, site.entries.iter().map(pair)))
        .column("hot", listed(Tone::Warning, site.hot.keys()))
        .column("dormant", listed(Tone::Plain, site.dormant.keys()))
        .curve("entries held", Combine::Sum, site.entries.len())
        .curve("hot rumors", Combine::Sum, site.hot.len())
        .curve("entries sent", Combine::Sum, site.entries_sent)
}

/// Sites that spread the same updates have the same colour. It differs from that of sites which only hold them.
fn spreading(site: &Site) -> Cell {
    if site.hot.len() > NAMED {
        return Tone::Warning.on("spreading many");
    }
    let hot = site.hot.keys().filter_map(|key| site.entries.get(key));
    let updates: Vec<_> = hot.map(|entry| entry.timestamp).collect();
    Tone::Series(fingerprint(&updates) ^ 1).on(format!("spreading {}", few(site.hot.keys())))
}

/// Sites with the same updates have the same colour. A timestamp identifies its update.
fn content(site: &Site) -> Tone {
    let updates: Vec<_> = site.entries.values().map(|entry| entry.timestamp).collect();
    Tone::Series(fingerprint(&updates))
}

fn pair((key, entry): (&String, &Entry)) -> String {
    match &entry.item {
        Item::Value(value) => format!("{key}={value}"),
        Item::Death { .. } => format!("{key}:deleted"),
    }
}

fn pairs(entries: &Entries) -> String {
    few(entries.iter().map(pair))
}

fn stamp(timestamp: Timestamp) -> String {
    format!("{}ms@{}", timestamp.time / 1_000_000, timestamp.site)
}

const fn means(means: Means) -> &'static str {
    match means {
        Means::Mail => "mail",
        Means::Rumor => "rumor",
        Means::AntiEntropy => "anti-entropy",
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Mail { key, entry } => {
                format!("{} at {}", pair((key, entry)), stamp(entry.timestamp))
            }
            Self::Rumors { entries } => pairs(entries),
            Self::Needless { keys } if keys.is_empty() => {
                String::from("rumors: none, all were news")
            }
            Self::Needless { keys } => format!("rumors: {}, known already", few(keys)),
            Self::Request { leaves: None } => String::from("all entries"),
            Self::Request { leaves: Some(leaves) } => format!("leaves {}", few(leaves)),
            Self::Entries { entries, answer, .. } => {
                format!("{}{}", pairs(entries), when(*answer, ", wants an answer"))
            }
            Self::Recent { entries, checksum, .. } => {
                format!("{}, checksum {:04x}", pairs(entries), checksum >> 48)
            }
            Self::Peel { depth, entries, checksum, .. } => {
                format!("depth {depth}: {}, checksum {:04x}", pairs(entries), checksum >> 48)
            }
            Self::Hashes { level, hashes, .. } => {
                format!("level {level}, subtrees {}", few(hashes.iter().map(|(place, _)| place)))
            }
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Stored { key, entry } => {
                format!("{} at {}", pair((key, entry)), stamp(entry.timestamp))
            }
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Updated { key, entry, .. } => {
                format!("{} at {}", pair((key, entry)), stamp(entry.timestamp))
            }
            Self::Adopted { key, entry, from, by } => {
                format!("{} from {from}, by {}", pair((key, entry)), means(*by))
            }
            Self::Expired { key, timestamp, is_dormant } => {
                format!("{key} of {}{}", stamp(*timestamp), when(*is_dormant, ", dormant"))
            }
            Self::Reactivated { key, timestamp, by } => {
                format!("{key} of {}, by {by}", stamp(*timestamp))
            }
        }
    }
}
