//! Builds the timeline of a session from its marks.

use std::collections::BTreeMap;

use orrery_sim::figure::Tone;
use orrery_sim::plan::{Behaviour, DiskFault, NodeChange};
use orrery_sim::{Law, NodeId, SimTime};

use crate::events::fault::{Fault, FaultKind, Lasting};
use crate::events::marks::MarkKind;
use crate::session::Session;
use crate::story_view::Walkthrough;

use crate::story_view::timeline::{Bar, Timeline, Track, TrackKind};

impl Timeline {
    /// The timeline of the events made so far. Only a `walkthrough` knows decisions, epochs and service.
    pub fn of(session: &dyn Session, walkthrough: Option<&Walkthrough>) -> Self {
        let latest = session.marks().last().map_or(SimTime::ZERO, |mark| mark.time);
        let decisions = walkthrough.and_then(|story| story.decisions.clone());
        let mut tracks = vec![faults(session, latest)];
        match decisions {
            Some(track) => tracks.push(track),
            None => tracks.extend(leaders(session, walkthrough, latest)),
        }
        tracks.extend(walkthrough.and_then(|story| story.service.clone()));
        let timeline = Self { end: latest, horizon: None, tracks };
        // While the run is still being made, nothing is shown beyond its latest event.
        if session.is_complete() { timeline } else { timeline.up_to(latest, latest) }
    }
}

/// The state that a fault changes. The next fault that changes it ends the bar of this one.
#[derive(Clone, PartialEq)]
enum Affected {
    Running(NodeId),
    Speed(NodeId),
    Honesty(NodeId),
    Clock(NodeId),
    Disk(NodeId, DiskFault),
    Network(Lasting),
    /// Messages are held back until the user or the plan releases them.
    Held,
}

impl Affected {
    /// What `fault` leaves changed. `None` if it is over at once, or only ends others.
    fn by(fault: &Fault) -> Option<Self> {
        use DiskFault::{Error, Full, Lie, Stall};
        use FaultKind::{Crash, Pause, Stop, Wipe};
        let node = fault.nodes.first().copied();
        match &fault.kind {
            Crash | Stop | Wipe | Pause => node.map(Self::Running),
            FaultKind::Slow(_) => node.map(Self::Speed),
            FaultKind::Byzantine(_) => node.map(Self::Honesty),
            FaultKind::ClockRate(_) => node.map(Self::Clock),
            FaultKind::Disk(kind @ (Stall | Full | Error | Lie)) => Some(Self::Disk(node?, *kind)),
            FaultKind::Cut(_) | FaultKind::Heal { rest: Some(_), .. } => {
                Some(Self::Network(Lasting::Partition))
            }
            FaultKind::Clog(_) => Some(Self::Network(Lasting::Clog)),
            FaultKind::Disturb(_, kind) => Some(Self::Network(Lasting::Disturbance(kind.clone()))),
            FaultKind::Buggify(..) => Some(Self::Network(Lasting::RarePath)),
            FaultKind::Hold(_) => Some(Self::Held),
            _ => None,
        }
    }

    fn is_ended_by(&self, fault: &Fault) -> bool {
        let is_at = |node: &NodeId| fault.nodes.contains(node);
        match (self, &fault.kind) {
            (Self::Running(node), FaultKind::Restart | FaultKind::Resume)
            | (Self::Disk(node, _), FaultKind::Disk(DiskFault::Mend)) => is_at(node),
            (Self::Network(kind), FaultKind::Heal { ended, .. }) => ended.contains(kind),
            (Self::Network(_) | Self::Disk(..) | Self::Held, FaultKind::Calm)
            | (Self::Held, FaultKind::Release) => true,
            // These add up.
            (Self::Network(Lasting::Clog | Lasting::Disturbance(_)) | Self::Held, _) => false,
            _ => Self::by(fault).as_ref() == Some(self),
        }
    }
}

/// Whether a fault only ends others, or steers the run.
fn is_repair(kind: &FaultKind) -> bool {
    match kind {
        FaultKind::Slow(time) => *time == Law::default(),
        FaultKind::Restart
        | FaultKind::Resume
        | FaultKind::Release
        | FaultKind::Calm
        | FaultKind::Deliver(_)
        | FaultKind::ClockRate(0)
        | FaultKind::Byzantine(Behaviour::Honest)
        | FaultKind::Disk(DiskFault::Mend | DiskFault::Answer)
        | FaultKind::Heal { rest: None, .. } => true,
        _ => false,
    }
}

fn faults(session: &dyn Session, end: SimTime) -> Track {
    // Each bar has the fault that has begun it, with all nodes that it has hit at that moment.
    let mut bars: Vec<(Bar, Fault)> = vec![];
    let mut open: Vec<(Affected, usize)> = vec![];
    for (event, mark) in (session.oldest() + 1..).zip(session.marks()) {
        let MarkKind::Fault(_) = mark.kind else { continue };
        let Some(fault) = session.fault(event) else { continue };
        for (affected, index) in open.extract_if(.., |(affected, _)| affected.is_ended_by(&fault)) {
            bars[index].0.until = mark.time;
            bars[index].0.events.end = event;
            // Four links that are cut at one moment are four faults, and only the last state of the network lasts.
            if affected == Affected::Network(Lasting::Partition) && bars[index].0.from == mark.time
            {
                bars[index].0.tone = Tone::Faint;
            }
        }
        if is_repair(&fault.kind) {
            continue;
        }
        let mut bar = Bar::new([mark.time; 2], String::new(), Tone::Plain);
        if let Some(affected) = Affected::by(&fault) {
            bar.until = end;
            bar.events = event..u64::MAX;
            open.push((affected, bars.len()));
        }
        bars.push((bar, fault));
    }
    // The crashes of n1 and n2 share one bar if they begin and end together.
    bars.dedup_by(|(bar, fault), (earlier, merged)| {
        (bar.from, bar.until) == (earlier.from, earlier.until) && merged.absorb(fault)
    });
    let groups = session.groups();
    let labelled = |(bar, fault): (Bar, Fault)| Bar {
        label: groups.with_names(&fault.condition()).into_owned(),
        ..bar
    };
    Track {
        kind: TrackKind::Faults,
        label: "faults",
        bars: bars.into_iter().map(labelled).collect(),
    }
}

/// A track for each leading role, so that only rivals overlap. The master and the head of a chain are no rivals.
fn leaders(session: &dyn Session, walkthrough: Option<&Walkthrough>, end: SimTime) -> Vec<Track> {
    let groups = session.groups();
    let mut bars: BTreeMap<&str, Vec<Bar>> = BTreeMap::new();
    let mut open: BTreeMap<NodeId, (&str, usize)> = BTreeMap::new();
    for (event, mark) in (session.oldest() + 1..).zip(session.marks()) {
        let Some(node) = mark.node else { continue };
        let has_stopped = match mark.kind {
            MarkKind::Fault(word) => word.change() == NodeChange::Down,
            kind => kind == MarkKind::Panic,
        };
        if (has_stopped || mark.has_new_role())
            && let Some((role, index)) = open.remove(&node)
        {
            bars.entry(role).or_default()[index].until = mark.time;
        }
        if let Some(role) = mark.leading_role()
            && !has_stopped
        {
            let name = groups.name_of(node);
            let (label, number) = match walkthrough.and_then(|story| story.epochs.get(&event)) {
                Some((word, number)) => (format!("{name}, {word} {number}"), *number),
                None => (name, node.0.into()),
            };
            let bars = bars.entry(role).or_default();
            open.insert(node, (role, bars.len()));
            bars.push(Bar::new([mark.time, end], label, Tone::Series(number)));
        }
    }
    let track = |(label, bars)| Track { kind: TrackKind::Leaders, label, bars };
    if bars.len() > 1 {
        return bars.into_iter().map(track).collect();
    }
    vec![track(("leader", bars.into_values().next().unwrap_or_default()))]
}
