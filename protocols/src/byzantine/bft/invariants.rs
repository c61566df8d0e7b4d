//! What must hold for loyal replicas and for clients.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::{Monitor, NodeId, WorldRef};

use super::Algorithm;
use super::messages::{Command, Note};
use super::replica::Replica;
use crate::shared::kit::{Facts, FirstEvents, Invariant};

type World<'a> = WorldRef<'a, Replica>;
/// Which replicas reported which command, by view and sequence number. Executions are kept under view 0.
type Reports = BTreeMap<(u64, usize), BTreeSet<(NodeId, Command)>>;
/// The same, with the event of each report.
type Dated = (Reports, FirstEvents<((u64, usize), NodeId, Command)>);

pub(super) fn monitors(algorithm: Algorithm) -> Vec<Box<dyn Monitor<Replica>>> {
    let is_pbft = algorithm == Algorithm::Pbft;
    let source = if is_pbft { "Castro and Liskov 1999" } else { "Yin et al. 2019" };
    let mut monitors: Vec<Box<dyn Monitor<Replica>>> = vec![
        Box::new(Invariant::on_notes("Agreement", source, agreement)),
        Box::new(Invariant::on_notes("Unique Prepare", source, unique_prepare)),
        Box::new(Invariant::on_notes("Correct Reply", source, correct_reply)),
    ];
    if is_pbft {
        monitors.push(Box::new(Invariant::on_notes("Commit Quorum", source, commit_quorum)));
        monitors.push(Box::new(Invariant::on_notes(
            "Committed Requests Survive",
            source,
            survival,
        )));
    }
    monitors
}

/// Records a report. If an earlier one has another command, returns a fact in these `words` for both, the earlier one first.
fn conflict(
    (reports, events): &mut Dated,
    key: (u64, usize),
    report @ (node, command): (NodeId, Command),
    world: World<'_>,
    words: impl Fn(Command) -> String,
) -> Facts {
    events.record((key, node, command), world.when());
    let known = reports.entry(key).or_default();
    known.insert(report);
    let Some(other) = known.iter().find(|other| other.1 != command) else { return vec![] };
    let fact = |(node, command)| (node, events.cite(&(key, node, command), words(command)));
    vec![fact(*other), fact(report)]
}

/// All replicas execute the same command at a sequence number.
fn agreement(reports: &mut Dated, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    let Note::Executed { sequence, command } = *note else { return vec![] };
    let words = |command| format!("executed {command} at {sequence}");
    conflict(reports, (0, sequence), (node, command), world, words)
}

/// A view prepares at most one command for a sequence number.
fn unique_prepare(reports: &mut Dated, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    let Note::Prepared { view, sequence, command } = *note else { return vec![] };
    let words = |command| format!("prepared {command} at {sequence} in view {view}");
    conflict(reports, (view, sequence), (node, command), world, words)
}

/// The number of replicas that reported `command`.
fn count(reports: &Reports, key: (u64, usize), command: Command) -> usize {
    reports.get(&key).into_iter().flatten().filter(|report| report.1 == command).count()
}

/// A client accepts only the result of a loyal replica.
fn correct_reply(reports: &mut Reports, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    match *note {
        Note::Executed { sequence, command } => {
            reports.entry((0, sequence)).or_default().insert((node, command));
            vec![]
        }
        Note::Accepted { sequence, command } if count(reports, (0, sequence), command) == 0 => {
            vec![
                (
                    node,
                    format!("told its client that {command} is at {sequence}, at {}", world.when()),
                ),
                (node, "has this result from no loyal replica".into()),
            ]
        }
        _ => vec![],
    }
}

/// A committed command is prepared at so many loyal replicas that every view change includes one of them.
fn commit_quorum(reports: &mut Reports, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    if let Note::Prepared { view, sequence, command } = *note {
        reports.entry((view, sequence)).or_default().insert((node, command));
    }
    let Note::Committed { view, sequence, command } = *note else { return vec![] };
    let (prepared, needed) =
        (count(reports, (view, sequence), command), world.config(node).faults + 1);
    if needed <= prepared {
        return vec![];
    }
    vec![
        (node, format!("committed {command} at {sequence} in view {view}, at {}", world.when())),
        (node, format!("needs {needed} loyal replicas that prepared it, but has {prepared}")),
    ]
}

/// No later view prepares another command in the place of a committed one.
fn survival((reports, events): &mut Dated, node: NodeId, note: &Note, world: World<'_>) -> Facts {
    if let Note::Committed { view, sequence, command } = *note {
        events.record(((view, sequence), node, command), world.when());
        reports.entry((view, sequence)).or_default().insert((node, command));
    }
    let Note::Prepared { view, sequence, command } = *note else { return vec![] };
    for old in 0..view {
        if let Some(&(other, committed)) = reports.get(&(old, sequence)).and_then(BTreeSet::first)
            && committed != command
        {
            let fact = format!("committed {committed} at {sequence} in view {old}");
            return vec![
                (other, events.cite(&((old, sequence), other, committed), fact)),
                (node, format!("prepared {command} there in view {view}, at {}", world.when())),
            ];
        }
    }
    vec![]
}
