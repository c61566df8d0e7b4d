//! The invariants. A look-up is checked in logarithmic time, and the whole ring only after a fault or a new successor.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;

use orrery_protocols::shared::assertion::journal_assertions;
use orrery_protocols::shared::figure::few;
use orrery_protocols::shared::kit::{Facts, Invariant, liveness_rule, require};
use orrery_sim::step::Event;
use orrery_sim::{Duration, Monitor, NodeId, SimTime, Step, WorldRef};

use super::calls::ATTEMPTS;
use super::chord::Chord;
use super::directory::{Contact, Directory, KEEPER, halves};
use super::peer::{Note, Peer, Timer};
use super::{Algorithm, Dht, Parameters};

/// The rounds of repair after which tables must be correct again.
const ROUNDS: u64 = 10;

type World<'a> = WorldRef<'a, Peer>;

pub(super) fn of(parameters: &Parameters) -> Vec<Box<dyn Monitor<Peer>>> {
    let unsettled = "no look-up ended while the network was connected and had settled";
    let answers =
        |name, source| Invariant::when_applicable(name, source, correct_answer, unsettled);
    let mut all = match parameters.algorithm {
        Algorithm::Chord => vec![
            Invariant::when_applicable(
                "One Ordered Ring",
                "Zave 2017",
                one_ordered_ring,
                "the ring never changed",
            ),
            answers("Correct Owner", "Stoica et al. 2001"),
            liveness_rule(
                "Ideal Ring",
                "Zave 2017",
                Churn::watch,
                ideal_ring,
                Churn::require_settled,
            ),
        ],
        Algorithm::Kademlia => vec![
            answers("Closest Nodes", "Maymounkov and Mazières 2002"),
            Invariant::always("Live Contacts Stay", "Maymounkov and Mazières 2002", contacts_stay),
        ],
    };
    if 0 < parameters.values {
        let source = "Stoica et al. 2001";
        all.push(Invariant::always("Copied Before Deleted", source, copied_before_deleted));
        all.push(liveness_rule(
            "Values At Their Owners",
            source,
            Values::after,
            Values::at_end,
            Values::require_due,
        ));
    }
    all.push(journal_assertions(Peer::durable_directory));
    all
}

/// The true identifiers, and the time of the last fault, join or wrong suspicion.
#[derive(Clone, Default, Serialize)]
struct Churn(#[serde(skip)] Option<Arc<Directory>>, Option<SimTime>);

impl Churn {
    fn watch(&mut self, step: &Step<Dht>, world: World<'_>) -> Facts {
        // The keeper draws other identifiers if it crashes before the first ones are durable.
        if let Some(keeper) = world.node(KEEPER) {
            self.0.clone_from(&keeper.directory);
        }
        let is_churn = |note: &Note| match note {
            Note::Suspected { peer } => is_member(world, *peer),
            _ => matches!(note, Note::Joined | Note::Left),
        };
        let is_change = match step.event {
            Event::Action(_) => true,
            // All founders say hello at the start.
            Event::Timer { timer: Timer::Hello, .. } => SimTime::ZERO < step.time,
            _ => false,
        };
        if is_change || step.notes.iter().any(is_churn) {
            self.1 = Some(step.time);
        }
        vec![]
    }

    /// The directory, if the nodes have had time to repair their tables.
    fn settled(&self, world: World<'_>) -> Option<&Directory> {
        let has_passed = |last| repair_time(world) < world.now().since(last);
        self.0.as_deref().filter(|_| self.1.is_none_or(has_passed))
    }

    fn require_settled(&self, world: World<'_>) -> Result<(), String> {
        require(self.0.is_some(), "the network has not formed")?;
        let needed = repair_time(world);
        let early =
            format!("it is due {needed} after the last fault or join, and the run ends earlier");
        require(self.settled(world).is_some(), &early)
    }
}

fn repair_time(world: World<'_>) -> Duration {
    let parameters = world.config(KEEPER);
    // Without fingers, the look-up of a join or a repair can ask every node.
    let walks = parameters.algorithm == Algorithm::Chord && !parameters.fingers;
    let calls = ATTEMPTS + if walks { world.node_count().into() } else { 0 };
    parameters.period.max(parameters.timeout * calls) * ROUNDS
}

fn is_member(world: World<'_>, node: NodeId) -> bool {
    world.node(node).is_some_and(Peer::is_member)
}

/// In a settled and connected network, a look-up returns the true successor of its key, or the true k closest nodes.
fn correct_answer(churn: &mut Churn, step: &Step<Dht>, world: World<'_>) -> Option<Facts> {
    churn.watch(step, world);
    let Note::Found { key, owners, .. } = step.notes.last()? else { return None };
    let (directory, id) = churn.settled(world).zip(step.handled_by)?;
    let Parameters { algorithm, bucket, .. } = *world.config(id);
    let count = if algorithm == Algorithm::Chord { 1 } else { bucket as usize };
    let truth = true_owners(directory, *key, count, world);
    if *owners == truth {
        return Some(vec![]);
    }
    let fact = format!(
        "found {} for the key {key}, which belongs to {}, at {}",
        few(owners),
        few(truth),
        step.when()
    );
    (!is_cut(world)).then(|| vec![(id, fact)])
}

fn is_cut(world: World<'_>) -> bool {
    !world.closed_pairs().is_empty()
        || !world.clogged_pairs().is_empty()
        || 0 < world.kept_back()
        || world.up().any(|(node, _)| world.is_paused(node))
}

fn true_owners(directory: &Directory, key: u64, count: usize, world: World<'_>) -> Vec<NodeId> {
    let (Directory { all, bits, .. }, mut truth) = (directory, vec![]);
    if world.config(KEEPER).algorithm == Algorithm::Chord {
        let (before, after) = all.split_at(all.partition_point(|contact| contact.id < key));
        let clockwise = after.iter().chain(before).map(|contact| contact.node);
        return clockwise.filter(|node| is_member(world, *node)).take(count).collect();
    }
    closest(all, key, *bits, world, &mut truth);
    truth.truncate(count);
    truth
}

/// For each key, the nodes that have stored it and have not deleted it. They may have crashed since.
type Keepers = BTreeMap<u64, BTreeSet<NodeId>>;

/// A deletion leaves `replicas` copies. So a value is lost only if as many nodes crash or leave with it.
fn copied_before_deleted(keepers: &mut Keepers, step: &Step<Dht>, world: World<'_>) -> Facts {
    let Some(id) = step.handled_by else { return vec![] };
    for note in &step.notes {
        if let Note::Stored { key } = *note {
            keepers.entry(key).or_default().insert(id);
        } else if let Note::Deleted { key } = *note {
            let (left, needed) = (keepers.entry(key).or_default(), world.config(id).replicas());
            left.remove(&id);
            if left.len() < needed {
                return vec![(
                    id,
                    format!(
                        "deleted the key {key}, which leaves {} of {needed} copies, at {}",
                        left.len(),
                        step.when()
                    ),
                )];
            }
        }
    }
    vec![]
}

#[derive(Clone, Default, Serialize)]
struct Values {
    churn: Churn,
    /// The keys whose puts have ended.
    put: BTreeSet<u64>,
    /// The open gets that began after their put, in a settled network.
    binding: BTreeSet<u32>,
}

impl Values {
    /// A get never returns a wrong value. In a settled network, it finds a value of which any node has a copy.
    fn after(&mut self, step: &Step<Dht>, world: World<'_>) -> Facts {
        self.churn.watch(step, world);
        let Some(id) = step.handled_by else { return vec![] };
        for note in &step.notes {
            let is_settled = self.churn.settled(world).is_some();
            match *note {
                Note::Put { key, .. } => _ = self.put.insert(key),
                Note::Asked { get, key } if is_settled && self.put.contains(&key) => {
                    _ = self.binding.insert(get);
                }
                Note::Got { key, value, .. }
                    if world.config(id).key(value, world.node_count()) != key =>
                {
                    return vec![(
                        id,
                        format!(
                            "got v{value}, which is not the value of {key}, at {}",
                            step.when()
                        ),
                    )];
                }
                Note::Got { get, .. } => _ = self.binding.remove(&get),
                Note::Missed { get, key }
                    if self.binding.remove(&get) && is_settled && !is_cut(world) =>
                {
                    let holders =
                        world.up().filter(|(_, peer)| peer.store.values.contains_key(&key));
                    return holders
                        .map(|(node, _)| {
                            (node, format!("has the key {key}, which {id} did not find"))
                        })
                        .collect();
                }
                _ => {}
            }
        }
        vec![]
    }

    fn require_due(&self, world: World<'_>) -> Result<(), String> {
        require(!is_cut(world), "a node is paused or cut off at the end")?;
        self.churn.require_settled(world)?;
        require(!self.put.is_empty(), "no value was stored")
    }

    /// At the end of a settled run, each value that survives is at all its owners, and nowhere else.
    fn at_end(&self, world: World<'_>) -> Facts {
        let Some(directory) = &self.churn.0 else {
            return vec![];
        };
        let mut holders = BTreeMap::<u64, Vec<NodeId>>::new();
        for (id, peer) in world.up() {
            for key in peer.store.values.keys().filter(|key| self.put.contains(key)) {
                holders.entry(*key).or_default().push(id);
            }
        }
        let misplaced = |(key, holders): (u64, Vec<NodeId>)| {
            let owners = true_owners(directory, key, world.config(KEEPER).replicas(), world);
            let lacks = owners.iter().find(|it| !holders.contains(it)).map(|it| (*it, "lacks"));
            let keeps = holders.iter().find(|it| !owners.contains(it)).map(|it| (*it, "keeps"));
            let (node, verb) = lacks.or(keeps)?;
            Some((node, format!("{verb} the key {key}, which belongs to {}", few(owners))))
        };
        holders.into_iter().filter_map(misplaced).collect()
    }
}

/// Appends the members among `contacts`, the closest to `key` first, until there are k. They differ in the last `bits`.
fn closest(contacts: &[Contact], key: u64, bits: u32, world: World<'_>, found: &mut Vec<NodeId>) {
    match contacts {
        _ if contacts.is_empty() || found.len() == world.config(KEEPER).bucket as usize => {}
        [only] => found.extend(Some(only.node).filter(|node| is_member(world, *node))),
        _ => {
            let (near, far) = halves(contacts, key, bits - 1);
            closest(near, key, bits - 1, world, found);
            closest(far, key, bits - 1, world, found);
        }
    }
}

/// A contact leaves its bucket only after a call to it has expired.
fn contacts_stay((): &mut (), step: &Step<Dht>, world: World<'_>) -> Facts {
    let (Some(id), &[Note::Evicted { peer }, ..]) = (step.handled_by, &step.notes[..]) else {
        return vec![];
    };
    let fact =
        (id, format!("evicted {peer}, which is up and has missed no call, at {}", step.when()));
    is_member(world, peer).then_some(fact).into_iter().collect()
}

fn members(world: World<'_>) -> Vec<&Chord> {
    world.up().filter_map(|(_, peer)| peer.chord.as_ref().filter(|_| peer.is_member())).collect()
}

/// Every member has a live successor, and the first live successors form one cycle, which goes around the ring once.
/// A skipped node counts as a successor, because it is asked in every round once the nodes before it are silent.
fn one_ordered_ring((): &mut (), step: &Step<Dht>, world: World<'_>) -> Option<Facts> {
    let is_changed = matches!(step.event, Event::Action(_))
        || step.notes.iter().any(|note| matches!(note, Note::Successor { .. } | Note::Left));
    let is_founded = || world.up().all(|(_, peer)| peer.joins || peer.is_member());
    (is_changed && is_founded()).then(|| ring_defects(world))
}

fn ring_defects(world: World<'_>) -> Facts {
    let (members, mut wraps) = (members(world), vec![]);
    let mut links = vec![None; world.node_count() as usize];
    for chord @ Chord { me, successors, .. } in &members {
        let live = chord.known().filter(|next| is_member(world, next.node));
        let Some(best) = live.min_by_key(|next| chord.gap(next.id)) else {
            let list = few(successors.iter().map(|contact| contact.node));
            return vec![(
                me.node,
                format!("has lost the ring: all its successors are down ({list})"),
            )];
        };
        links[me.node.index()] = Some((*me, best));
    }
    // Each walk ends at a node that an earlier walk has visited, or closes a new cycle.
    for member in &members {
        let (mut path, mut at) = (vec![], member.me);
        while let Some(link) = links[at.node.index()].take() {
            path.push(link);
            at = link.1;
        }
        let cycle = path.into_iter().skip_while(|(from, _)| *from != at);
        let fact = |to| format!("completes a separate round of the ring, at {to}");
        wraps.extend(
            cycle.filter(|(from, to)| to <= from).map(|(from, to)| (from.node, fact(to.node))),
        );
    }
    if wraps.len() < 2 { vec![] } else { wraps }
}

/// At the end of a settled run, all first successors and predecessors are the true ones.
fn ideal_ring(_: &Churn, world: World<'_>) -> Facts {
    let mut ring = members(world);
    ring.sort_unstable_by_key(|member| member.me);
    let pairs = ring.iter().zip(ring.iter().cycle().skip(1));
    let wrong = pairs
        .filter(|(member, next)| (member.successors[0], next.predecessor) != (next.me, member.me));
    let fact = |next| format!("and {next} are neighbours on the ring, but not linked both ways");
    wrong.map(|(member, next)| (member.me.node, fact(next.me.node))).collect()
}
