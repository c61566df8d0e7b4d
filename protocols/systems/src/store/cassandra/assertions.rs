//! Journal Assertions: the versions and hints that a node has, and those that it counts at others, are on disk.

use orrery_protocols::shared::assertion::{Turn, differs};

use super::Server;
use super::wire::{Note, Record, Version};
use crate::prelude::*;

pub(super) fn check((): &mut (), turn: &Turn<'_, Server>) -> Option<String> {
    turn.step.notes.iter().find_map(|note| level(note, turn)).or_else(|| journal(turn))
}

/// The version of a write, or of a read with repair, has been on as many disks as its level demands, unless a newer one has.
fn level(note: &Note, turn: &Turn<'_, Server>) -> Option<String> {
    let parameters = turn.world.config(turn.id);
    let (key, version, needed, counts_hints) = match note {
        Note::Acknowledged { key, version, replicas, .. } => {
            (key, version, *replicas, parameters.sloppy)
        }
        Note::Read { key, found: Some(version), replicas, .. } => {
            (key, version, if parameters.read_repair { *replicas } else { 1 }, false)
        }
        _ => return None,
    };
    let server = turn.node?;
    let is_it = |it: &Record| matches!(it, Record::Key(of, Some(it)) if version <= it && of == key);
    let has = |id: &NodeId| {
        (counts_hints && Some(version) <= server.hint(*id, key)) || turn.disk(*id).any(is_it)
    };
    let mut replicas = parameters.replicas(key, turn.world.node_count());
    // The search of a disk that lacks the version takes longest, so such replicas come last.
    replicas.sort_by_key(|id| turn.world.node(*id).and_then(|it| it.keys.get(key)) < Some(version));
    let count = replicas.into_iter().filter(has).take(needed as usize).count();
    (count < needed as usize)
        .then(|| format!("answers with {key}={version}, which is on {count} of {needed} disks"))
}

/// A node has the last recorded version of each key and of each hint.
fn journal(turn: &Turn<'_, Server>) -> Option<String> {
    let server = turn.state_to_compare()?;
    let (mut keys, mut hints) = (BTreeMap::new(), BTreeMap::new());
    for record in turn.disk(turn.id).rev() {
        match record {
            Record::Key(key, version) => keys.insert(key, version),
            Record::Hint(to, key, version) => hints.insert((to, key), version),
        };
    }
    let named = |((to, key), version)| (format!("{to} of {key}"), version);
    let kept =
        server.hints.iter().flat_map(|(to, all)| all.iter().map(move |it| ((to, it.0), it.1)));
    differs("the version of", &server.keys, present(keys))
        .or_else(|| differs("the hint for", kept.map(named), present(hints).map(named)))
}

fn present<K>(last: BTreeMap<K, &Option<Version>>) -> impl Iterator<Item = (K, &Version)> {
    last.into_iter().filter_map(|(key, version)| Some((key, version.as_ref()?)))
}
