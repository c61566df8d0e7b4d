//! The invariants of placement.

use std::collections::BTreeMap;

use orrery_protocols::shared::assertion::{Turn, assertion};
use orrery_protocols::shared::kit::{Facts, Invariant, liveness_rule, require, require_idle};
use orrery_sim::{Monitor, Step, WorldRef};

use super::host::{Host, Note, Record};
use super::{CONTROLLER, Placement, Scheme, scheme::owners};

type World<'a> = WorldRef<'a, Host>;

pub(super) fn of(scheme: Scheme) -> Vec<Box<dyn Monitor<Host>>> {
    let source = "Karger et al. 1997";
    let mut all = vec![Invariant::always("No Key Lost", "DeCandia et al. 2007", no_key_lost)];
    all.push(liveness_rule(
        "Keys At Their Owners",
        source,
        |(): &mut (), _, _| vec![],
        |(), world| misplaced(world),
        |(), world| {
            require(salt(world).is_some(), "the controller is down at the end")?;
            require_idle(world)
        },
    ));
    if matches!(scheme, Scheme::Ring | Scheme::Rendezvous) {
        all.push(Invariant::always("Minimal Movement", source, minimal_movement));
    }
    if scheme == Scheme::Bounded {
        all.push(Invariant::always("Bounded Load", "Mirrokni et al. 2018", bounded_load));
    }
    all.push(assertion("Journal Assertions", "a restart restores the keys", journal));
    all
}

/// A host has a key if its last record about that key has stored it, and lacks it if that record has dropped it.
fn journal((): &mut (), turn: &Turn<'_, Host>) -> Option<String> {
    let (host, mut is_stored) = (turn.state_to_compare()?, BTreeMap::new());
    for record in turn.disk(turn.id).rev() {
        if let Record::Stored(batch) | Record::Dropped(batch) = record {
            is_stored
                .extend(batch.keys.iter().map(|key| (key, matches!(record, Record::Stored(_)))));
        }
    }
    // The controller begins with all keys.
    let implied = |key: &u32| is_stored.get(key).copied().unwrap_or(turn.id == CONTROLLER);
    let mut keys = host.keys.iter().chain(is_stored.keys().copied());
    let key = keys.find(|key| host.keys.contains(key) != implied(key))?;
    let has = if host.keys.contains(key) { "has" } else { "lacks" };
    Some(format!("{has} key {key}, but its journal implies the opposite"))
}

/// When an epoch ends, no server has more keys than its capacity.
fn bounded_load((): &mut (), step: &Step<Placement>, world: World<'_>) -> Facts {
    let [Note::Balanced { epoch }, ..] = step.notes[..] else { return vec![] };
    let most = world.config(CONTROLLER).capacity(world.node_count() + epoch - 3);
    let over = world.up().filter(|(_, host)| most < host.keys.len() as u64);
    over.map(|(id, host)| (id, format!("has {} keys, but is full at {most}", host.keys.len())))
        .collect()
}

/// A node deletes keys only when their new server has them in its journal.
fn no_key_lost((): &mut (), step: &Step<Placement>, world: World<'_>) -> Facts {
    let (&[Note::Dropped { epoch, heir }], Some(id)) = (&step.notes[..], step.handled_by) else {
        return vec![];
    };
    let is_it = |record: &_| matches!(record, Record::Stored(batch) if (batch.epoch, batch.from) == (epoch, id));
    let fact = (
        id,
        format!(
            "deleted the keys that go to {heir}, which has not stored them, at {}",
            step.when()
        ),
    );
    if world.journal(heir).records().any(is_it) { vec![] } else { vec![fact] }
}

/// Keys move only to the server that joins.
fn minimal_movement((): &mut (), step: &Step<Placement>, world: World<'_>) -> Facts {
    let [Note::Dropped { epoch: 2, heir }] = step.notes[..] else { return vec![] };
    let fact = (
        heir,
        format!("received keys of another server at {}, although it is not new", step.when()),
    );
    if heir.0 == world.node_count() { vec![] } else { vec![fact] }
}

fn salt(world: World<'_>) -> Option<u64> {
    world.node(CONTROLLER)?.salt
}

/// In the end, every server has exactly the keys that the scheme gives it.
fn misplaced(world: World<'_>) -> Facts {
    let Some(salt) = salt(world) else {
        return vec![];
    };
    let mut expected = vec![vec![]; world.node_count() as usize];
    let homes = owners(world.config(CONTROLLER), salt, world.node_count() - 1);
    homes.into_iter().zip(0..).for_each(|(home, key)| expected[home.index()].push(key));
    let wrong = world.up().filter(|(id, host)| !host.keys.iter().eq(&expected[id.index()]));
    wrong
        .map(|(id, _)| (id, format!("has other keys than its {}", expected[id.index()].len())))
        .collect()
}
