//! The base of gossip: its usual setting, its sentences, and what its nodes wait for.

use std::collections::BTreeMap;

use orrery_sim::WorldRef;
use orrery_sim::base::Importance::{Always, Detail, Once};
use orrery_sim::base::{Base, Sentence, Wait};
use orrery_sim::registration::NoteEntry;

use super::{Database, Entry, Note, Site};

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
    base.achieves = Some("all running sites have the same data");
    base.at_work = Some("note Adopted");
    base
};

const SCENARIO: &str = r#"
nodes = 16
stop_at = "30s" # Convergence is due some forty rounds of anti-entropy after the last change.
parameters = { distribute = "rumor", anti_entropy = "400ms" }
link = { latency = { uniform = "20ms..40ms" } }
disk = { sync = "1ms" }
clients = { count = 1, think = "1200ms", timeout = "300ms", retry = "50ms", patience = "10s", until = "7s", keys = 8, mix = { put = 1 } }
"#;

#[rustfmt::skip]
const SENTENCES: &[Sentence] = &[
    Once.at("note Updated where key in node.hot", "{node} gets the update {key}, and starts a rumor"),
    Once.at("note Updated", "{node} gets the update {key}"),
    Once.at("note Adopted where all(entries = node.entries)", "{node} learns {key} from {from}. All running sites agree"),
    Once.at(r#"note Adopted where by = "AntiEntropy""#, "Anti-entropy: {node} compares its data with {from}, and gets {key}"),
    Once.at("note Adopted where key in node.hot", "{node} hears the rumor {key} from {from}, and spreads it"),
    Detail.at("note Adopted", "{node} learns {key} from {from}"),
    Once.at("note Reactivated", "{by} offers the deleted {key}, so {node} wakes its death certificate"),
    Always.at("crash where any(up)", "{node} crashes. Gossip needs no particular site"),
];

/// A site waits for each update that another running site has, unless it has a newer one.
pub(super) fn waits(
    world: WorldRef<'_, Site>,
    notes: &mut dyn Iterator<Item = NoteEntry<Database>>,
) -> Vec<Wait> {
    let mut newest: BTreeMap<&String, &Entry> = BTreeMap::new();
    for (key, entry) in world.up().flat_map(|(_, site)| &site.entries) {
        if newest.get(key).is_none_or(|known| known.timestamp < entry.timestamp) {
            newest.insert(key, entry);
        }
    }
    let mut waits = BTreeMap::new();
    for NoteEntry { time, note, .. } in notes {
        let Note::Updated { key, entry, .. } = note else { continue };
        if newest.get(&key).is_none_or(|known| known.timestamp != entry.timestamp) {
            continue;
        }
        for (id, site) in world.up() {
            let lacks_it = match site.entries.get(&key) {
                Some(own) => own.timestamp < entry.timestamp,
                None => !entry.is_death(),
            };
            if lacks_it {
                waits.entry(id).or_insert_with(|| Wait::new(id, format!("the update {key}"), time));
            }
        }
    }
    waits.into_values().collect()
}
