//! The invariants of one node's state.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{LocalTime, Monitor, NodeId, OperationId};

use crate::shared::assertion::{Turn, assertion, differs};
use crate::shared::clocks::Dot;

use super::server::{Note, Phase, Server, Timer};
use super::store::{Actor, Hint, Name, Record, Siblings, is_deleted, names};

type Hints = BTreeMap<(NodeId, String), Hint>;

pub(super) fn all() -> [Box<dyn Monitor<Server>>; 3] {
    [
        assertion(
            "Journal Assertions",
            "a node's state is what its journal implies",
            |(), turn| journal(turn),
        ),
        assertion("Peer Assertions", "what a peer has said is on its disk", |hints, turn| {
            handoffs(hints, turn).or_else(|| quorums(turn)).or_else(|| confirmations(turn))
        }),
        assertion(
            "Lifetime Assertions",
            "tombstones last for `grace`, and hints for `hint_life`",
            |it: &mut Lifetimes, turn| it.tombstones(turn).or_else(|| it.hints(turn)),
        ),
    ]
}

/// A node has the last recorded versions of its keys and hints. It owns these keys, knows which are deleted, and has
/// counted all its writes on disk.
fn journal(turn: &Turn<'_, Server>) -> Option<String> {
    let server = turn.state_to_compare()?;
    let (mut keys, mut hints, mut counted) = (BTreeMap::new(), BTreeMap::new(), 0);
    for record in turn.disk(turn.id).rev() {
        match record {
            Record::Stored { key, siblings } => _ = keys.insert(key, siblings),
            Record::Hinted { owner, key, siblings, since } => {
                hints.insert((owner, key), (siblings, since));
            }
            Record::Counted(writes) => counted = *writes,
        }
    }
    keys.retain(|_, siblings| siblings.versions().len() != 0);
    hints.retain(|_, (siblings, _)| siblings.versions().len() != 0);
    for (key, siblings) in &keys {
        let used = siblings.context().get(Actor::Node(turn.id));
        if counted.min(server.store.writes) < used {
            return Some(format!("has not counted its write {used}, and may use the number again"));
        }
        if !super::ring::owners(key, turn.world.config(turn.id).n, server.nodes).contains(&turn.id)
        {
            return Some(format!("stores {key}, which it does not own"));
        }
    }
    let named = |((owner, key), hint)| (format!("{owner} of {key}"), hint);
    let kept =
        server.store.hints.iter().map(|((to, key), it)| ((to, key), (&it.siblings, &it.since)));
    let graves = server.graves.iter().map(|(key, grave)| (key, &grave.siblings));
    differs("the versions of", &server.store.keys, keys.clone())
        .or_else(|| differs("the hint for", kept.map(named), hints.into_iter().map(named)))
        .or_else(|| {
            differs("the tombstones of", graves, keys.into_iter().filter(|it| is_deleted(it.1)))
        })
}

/// The versions of a key that have been on a node's disk, newest first.
fn copies<'a>(
    id: NodeId,
    wanted: &str,
    with_hints: bool,
    turn: &Turn<'a, Server>,
) -> impl Iterator<Item = &'a Siblings> {
    turn.disk(id).filter_map(move |record| match record {
        Record::Stored { key, siblings } if key == wanted => Some(siblings),
        Record::Hinted { key, siblings, .. } if with_hints && key == wanted => Some(siblings),
        _ => None,
    })
}

/// Whether these versions include or overwrite the one with this dot.
fn covers(siblings: &Siblings, dot: Dot<Actor>) -> bool {
    siblings.versions().any(|(it, _)| it == dot) || dot.number <= siblings.context().get(dot.server)
}

/// An acknowledged write has been on W disks.
fn quorums(turn: &Turn<'_, Server>) -> Option<String> {
    let last = turn.sender_of("WriteReply")?;
    let Note::Acknowledged { name: (write, dot), key } = turn.step.notes.last()? else {
        return None;
    };
    let (settings, likely) = (turn.world.config(turn.id), [turn.id, last]);
    let others = NodeId::all(turn.world.node_count()).filter(|id| !likely.contains(id));
    let has = |id: &NodeId| copies(*id, key, settings.sloppy, turn).any(|it| covers(it, *dot));
    let w = settings.w as usize;
    let count = likely.into_iter().chain(others).filter(has).take(w).count();
    (count < w)
        .then(|| format!("acknowledges {write}, whose version is on {count} of W = {w} disks"))
}

/// A stand-in gives up a hint only when it expires, or when its owner has had all its versions on disk.
fn handoffs(hints: &mut BTreeMap<NodeId, Hints>, turn: &Turn<'_, Server>) -> Option<String> {
    let (before, now) = (hints.entry(turn.id).or_default(), &turn.node?.store.hints);
    let before = (before != now).then(|| std::mem::replace(before, now.clone()))?;
    if turn.is_restart() || is_timer(Timer::Handoff, turn) {
        return None;
    }
    before.iter().find_map(|(place @ (owner, key), hint)| {
        let left = || {
            now.get(place)
                .map(|it| &it.siblings)
                .into_iter()
                .chain(copies(*owner, key, false, turn))
        };
        let (_, lost) =
            hint.siblings.versions().find(|(dot, _)| !left().any(|it| covers(it, *dot)))?;
        Some(format!("drops its hint of {}, which the disk of {owner} lacks", lost.id))
    })
}

/// An owner that is known to have tombstones has had them on disk.
fn confirmations(turn: &Turn<'_, Server>) -> Option<String> {
    let from = turn.sender_of("Same")?;
    let (key, _) = turn.node?.graves.iter().find(|(key, grave)| {
        grave.confirmed.contains(&from)
            && copies(from, key, false, turn).all(|it| *it != grave.siblings)
    })?;
    Some(format!("believes that {from} has the tombstones of {key}, which were never on its disk"))
}

fn is_timer(wanted: Timer, turn: &Turn<'_, Server>) -> bool {
    matches!(turn.step.event, Event::Timer { timer, .. } if timer == wanted)
}

#[derive(Clone, Default, Serialize)]
struct Lifetimes {
    /// For a node's deleted key: the last owner that still had a deleted value, and the node's clock at that time.
    undeleted: BTreeMap<(NodeId, String), (NodeId, LocalTime)>,
    /// For each event in which a node answered a read, the versions that it had only in expired hints.
    expired: BTreeMap<u64, BTreeSet<Name>>,
    /// What each read that asks stand-ins has found so far.
    found: BTreeMap<(NodeId, OperationId), BTreeSet<Name>>,
}

impl Lifetimes {
    /// A tombstone stays for `grace` after the last moment at which an owner could send the deleted value.
    fn tombstones(&mut self, turn: &Turn<'_, Server>) -> Option<String> {
        let server = turn.node.filter(|_| is_timer(Timer::AntiEntropy, turn))?;
        let (now, grace) = (turn.world.clock(turn.id), turn.world.config(turn.id).grace);
        for (key, grave) in &server.graves {
            let has_value = |id: &NodeId| {
                let mut last = copies(*id, key, false, turn).take(1).flat_map(Siblings::versions);
                last.any(|(dot, it)| it.value.is_some() && covers(&grave.siblings, dot))
            };
            if let Some(owner) = server.owners(key).into_iter().find(has_value) {
                self.undeleted.insert((turn.id, key.clone()), (owner, now));
            }
        }
        turn.step.notes.iter().find_map(|note| {
            let Note::Collected { key, .. } = note else { return None };
            let (owner, then) = self.undeleted.remove(&(turn.id, key.clone()))?;
            let age = now.since(then);
            // The explorer shows monitors a clock that stands still.
            (then < now && age < grace).then(|| {
                format!("removes the tombstone of {key}, whose value {owner} had {age} ago; `grace` is {grace}")
            })
        })
    }

    /// A hint that is older than `hint_life` is neither handed over nor read.
    fn hints(&mut self, turn: &Turn<'_, Server>) -> Option<String> {
        let server = turn.node?;
        let hinted = |is_expired: bool| {
            let hints = server.store.hints.values().filter(move |hint| {
                let age = turn.world.clock(turn.id).since(hint.since);
                is_expired == (turn.world.config(turn.id).hint_life < age)
            });
            hints.flat_map(|hint| names(&hint.siblings))
        };
        if is_timer(Timer::Handoff, turn) {
            let (write, _) = hinted(true).next()?;
            return Some(format!("still hands over its expired hint of {write}"));
        }
        if turn.sender_of("Read").is_some() && hinted(true).next().is_some() {
            let only = hinted(true).filter(|name| hinted(false).all(|it| it != *name));
            self.expired.insert(turn.step.number, only.collect());
        }
        let asks = matches!(
            turn.step.event,
            Event::Ask { .. } | Event::Timer { timer: Timer::Quorum(_), .. }
        );
        if !asks && turn.sender_of("ReadReply").is_none() {
            return None;
        }
        let fact = self.expired_read(turn);
        self.found.retain(|(id, _), _| *id != turn.id);
        for (read, _) in server.pending.iter().filter(|(_, pending)| pending.has_stand_ins) {
            self.found.insert((turn.id, *read), found_by(*read, turn));
        }
        fact
    }

    fn expired_read(&self, turn: &Turn<'_, Server>) -> Option<String> {
        let (from, expired) = (turn.sender_of("ReadReply")?, self.expired.get(&turn.step.cause?)?);
        self.found.iter().filter(|((id, _), _)| *id == turn.id).find_map(|((_, read), before)| {
            let (write, _) =
                *found_by(*read, turn).difference(before).find(|it| expired.contains(it))?;
            Some(format!("reads the version of {write} from a hint of {from} that has expired"))
        })
    }
}

/// The versions that an operation has read, if it is reading or has just finished doing so.
fn found_by(read: OperationId, turn: &Turn<'_, Server>) -> BTreeSet<Name> {
    let phase = turn.node.and_then(|server| Some(&server.pending.get(&read)?.phase));
    match (phase, turn.step.notes.first()) {
        (Some(Phase::Reading(answers)), _) => answers.values().flat_map(names).collect(),
        (
            _,
            Some(Note::Read { id, found, .. } | Note::Wrote { name: (id, _), over: found, .. }),
        ) if *id == read => found.iter().copied().collect(),
        _ => BTreeSet::new(),
    }
}
