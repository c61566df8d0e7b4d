//! Tells a violation of safety from a lack of progress, and finds what is in the way of progress.
//!
//! The *standing* of a run is what the debugger's header says about it. A *stall* is a run that violates no rule of safety, but has
//! missed a goal, has violated a rule of liveness, or ends blocked. An *obstacle* is one fact that explains a stall. A *core* is a set of
//! running nodes that reach each other and are enough for the protocol, such as a majority.

use std::fmt;

use orrery_run::runner::Runner;
use orrery_run::verdict::safety::Safety;
use orrery_run::verdict::{Answer, Failure, PropertyResult, PropertyStatus, Report, Verdict};
use orrery_sim::client::HistoryKind;
use orrery_sim::step::LinkSet;
use orrery_sim::{ClientId, Duration, NodeId};

use crate::events::network::Cuts;
use crate::events::snapshot;
use crate::events::snapshot::{NodeView, WorldView};
use crate::events::words::listed;
use crate::report::progress::{self, Progress, Waiting};

/// Whether a run is safe, and whether it makes progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Standing {
    /// No property is violated, and nothing is known to prevent progress.
    Safe,
    /// No safety property is violated, but the system makes no progress, or violates a rule of liveness.
    Stalled(Stall),
    /// A safety property is violated, or a node has panicked.
    Violated(Failure),
    /// The run has no verdict.
    Unknown,
    /// No safety property is violated, no quorum is missing and no client waits, but the run has missed a goal.
    GoalMissed(Stall),
}

impl Standing {
    /// Its name for programs.
    pub const fn word(&self) -> &'static str {
        match self {
            Self::Safe => "safe",
            Self::Stalled(_) => "stalled",
            Self::GoalMissed(_) => "missed",
            Self::Violated(_) => "violated",
            Self::Unknown => "unknown",
        }
    }

    /// The standing in a few words.
    pub fn headline(&self) -> String {
        match self {
            Self::Safe => "Safe".into(),
            Self::Stalled(stall) | Self::GoalMissed(stall) => stall.headline().into(),
            Self::Violated(failure) => format!("Violated: {}", failure.rule),
            Self::Unknown => "No verdict".into(),
        }
    }

    /// Why the run is stalled, the goal that it has missed, or the facts of the violation; otherwise empty.
    pub fn reason(&self) -> String {
        match self {
            Self::Stalled(stall) | Self::GoalMissed(stall) => stall.reason(),
            Self::Violated(failure) => failure.facts.join("; "),
            Self::Safe | Self::Unknown => String::new(),
        }
    }
}

/// A lack of progress or a missed goal, without a violation of safety.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stall {
    /// What is in the way. A missing quorum or a waiting client comes last.
    pub obstacles: Vec<Obstacle>,
    /// Whether the run has safety properties, and all of them were checked.
    pub is_checked: bool,
}

/// A fact that explains a lack of progress. It prints as a sentence without its full stop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The goal with this name was missed.
    MissedGoal(String),
    /// These nodes are down.
    Down(Vec<NodeId>),
    /// These nodes are paused.
    Paused(Vec<NodeId>),
    /// These nodes have a fault of their disks.
    FaultyDisk(Vec<NodeId>),
    /// The running nodes form these groups, between which messages pass in one direction at most.
    Partition(Vec<Vec<NodeId>>),
    /// A hold delays this many messages.
    Held(usize),
    /// No group has the nodes that the protocol needs. The scenario may have a sentence that says which.
    TooFew(Option<String>),
    /// A client has waited this long for a response.
    Waiting(ClientId, Duration),
    /// A client has given up, and no request has been answered since it asked.
    GaveUp(ClientId),
    /// These directed links are cut, and all nodes can still reach each other over others.
    CutLinks(LinkSet),
    /// Nodes or clients have waited long when the run ends.
    Blocked(Waiting),
    /// This [rule of liveness](orrery_sim::Monitor::liveness_rules) is violated.
    NotLive(Failure),
}

impl Stall {
    /// The stall that the results alone show: a violated rule of liveness, or a missed goal.
    pub(crate) fn of_report(report: &Report, properties: &[PropertyResult]) -> Option<Self> {
        let failure = report.violation.as_ref()?;
        let safety = Safety::of(report, properties, true);
        if safety.violates_only_liveness() {
            let obstacles = vec![Obstacle::NotLive(failure.clone())];
            return Some(Self { obstacles, is_checked: safety.answer == Answer::Yes });
        }
        let has_result = |status| {
            properties.iter().any(|result| result.is_about_safety() && result.status == status)
        };
        if !failure.is_goal() || has_result(PropertyStatus::Violated) {
            return None;
        }
        Some(Self {
            obstacles: vec![Obstacle::MissedGoal(failure.rule.clone())],
            is_checked: safety.has_held_check && !has_result(PropertyStatus::NotChecked),
        })
    }

    /// Whether a rule of liveness is violated.
    pub(crate) const fn violates_liveness(&self) -> bool {
        matches!(self.obstacles.as_slice().first(), Some(Obstacle::NotLive(_)))
    }

    /// The stall of a concluded run. The faults that remain at its end are named only if it lacks a core or a client waits:
    /// a node that is down beside a working majority explains nothing.
    pub(crate) fn at_end(report: &Report, runner: &Runner) -> Option<Self> {
        let mut stall = Self::of_report(report, runner.properties())?;
        let view = snapshot::view(runner.world());
        let faults = lasting_faults(&view);
        // The rule itself shows the lack of progress, so no missing core or waiting client needs to.
        if stall.violates_liveness() {
            stall.is_checked &= runner.checklist().is_complete();
            stall.obstacles.extend(faults);
            return Some(stall);
        }
        // If nodes have groups, such as brokers and consumers, nothing says which of them a goal needs.
        let is_core_defined = runner.world().groups().is_empty();
        let cause = if is_core_defined && !faults.is_empty() && !has_core(runner, &view) {
            Some(Obstacle::TooFew(None))
        } else {
            unserved_client(&view, runner)
        };
        if let Some(cause) = cause {
            stall.obstacles.extend(faults);
            stall.obstacles.push(cause);
        }
        Some(stall)
    }

    /// The stall of a run that has passed without any goal, and ends blocked.
    pub(crate) fn without_goals(report: &Report, runner: &Runner) -> Option<Self> {
        if report.verdict != Verdict::Pass || !report.goals.is_empty() {
            return None;
        }
        let first_waiting = Progress::of(runner)?.waiting.into_iter().next()?;
        let mut obstacles = progress::obstacles(runner);
        obstacles.push(Obstacle::Blocked(first_waiting));
        Some(Self { obstacles, is_checked: !report.invariants.is_empty() })
    }

    /// Whether the stall shows a lack of progress. A missed goal alone does not: a goal such as "n3 becomes the leader" only pins the
    /// narration of a scenario.
    pub(crate) const fn lacks_progress(&self) -> bool {
        self.violates_liveness()
            || matches!(
                self.obstacles.as_slice().last(),
                Some(
                    Obstacle::TooFew(_)
                        | Obstacle::Waiting(..)
                        | Obstacle::GaveUp(_)
                        | Obstacle::Blocked(_)
                )
            )
    }

    /// The stall in a few words. It claims safety only if that was checked.
    pub const fn headline(&self) -> &'static str {
        if self.violates_liveness() {
            if self.is_checked { "Safe, but not live" } else { "Not live" }
        } else if self.lacks_progress() {
            if self.is_checked { "Safe, but no progress" } else { "No violation, but no progress" }
        } else if self.is_checked {
            "Safe, but goal missed"
        } else {
            "No violation, but goal missed"
        }
    }

    /// The obstacles, as sentences.
    pub fn reason(&self) -> String {
        let sentences: Vec<_> =
            self.obstacles.iter().map(|obstacle| format!("{obstacle}.")).collect();
        let end = if self.lacks_progress() { "" } else { " The scenario expects another outcome." };
        sentences.join(" ") + end
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let are = |nodes: &[NodeId]| if nodes.len() == 1 { "is" } else { "are" };
        match self {
            Self::MissedGoal(name) => write!(f, "Goal not reached: {name}"),
            Self::Down(nodes) => write!(f, "{} {} down", listed(nodes), are(nodes)),
            Self::Paused(nodes) => write!(f, "{} {} paused", listed(nodes), are(nodes)),
            Self::FaultyDisk(nodes) => write!(f, "The disk is faulty on {}", listed(nodes)),
            Self::Partition(groups) => match &groups[..] {
                [one, other] => {
                    write!(f, "A partition separates {} from {}", listed(one), listed(other))
                }
                _ => write!(f, "A partition splits the nodes into {} groups", groups.len()),
            },
            Self::CutLinks(links) => match links.iter().take(3).collect::<Vec<_>>()[..] {
                [(from, to)] => write!(f, "The link from {from} to {to} is cut"),
                [(one, other), back] if back == (other, one) => {
                    write!(f, "The link between {one} and {other} is cut")
                }
                _ => f.write_str("Several links are cut"),
            },
            Self::GaveUp(client) => write!(f, "{client} has given up without a response"),
            Self::Blocked(waiting) => f.write_str(&waiting.sentence()),
            Self::NotLive(failure) => {
                write!(f, "{} is violated: {}", failure.rule, failure.facts.join("; "))
            }
            Self::Held(1) => f.write_str("1 message is held"),
            Self::Held(count) => write!(f, "{count} messages are held"),
            Self::TooFew(Some(needs)) => f.write_str(needs.trim_end_matches('.')),
            Self::TooFew(None) => f.write_str("Too few nodes can work together"),
            Self::Waiting(client, time) => {
                let time = Duration::from_millis(time.as_nanos() / 1_000_000);
                write!(f, "{client} has waited {time} for a response")
            }
        }
    }
}

/// Whether a node has crashed and not restarted. A node that has yet to start is not down.
const fn is_down(node: &NodeView) -> bool {
    !node.is_up && node.incarnation > 0
}

/// The cuts, crashes, pauses, faults of disks and holds that last at this moment.
pub fn lasting_faults(view: &WorldView) -> Vec<Obstacle> {
    let nodes_where = |is_affected: fn(&NodeView) -> bool| {
        let nodes: Vec<NodeId> =
            view.nodes.iter().filter(|node| is_affected(node)).map(|node| node.id).collect();
        if nodes.is_empty() { None } else { Some(nodes) }
    };
    let mut faults = Vec::from_iter(network_fault(view));
    faults.extend(nodes_where(is_down).map(Obstacle::Down));
    faults.extend(nodes_where(|node| node.is_paused).map(Obstacle::Paused));
    faults.extend(nodes_where(|node| !node.disk.is_empty()).map(Obstacle::FaultyDisk));
    if !view.kept_back.is_empty() {
        faults.push(Obstacle::Held(view.kept_back.len()));
    }
    faults
}

/// The links that carry no messages: a partition if they split the nodes, and otherwise the links themselves.
fn network_fault(view: &WorldView) -> Option<Obstacle> {
    if view.closed.is_empty() && view.clogged.is_empty() {
        return None;
    }
    let cuts = Cuts::of_view(view);
    let sides = cuts.groups(view.nodes.iter().map(|node| node.id));
    Some(if sides.len() > 1 {
        Obstacle::Partition(sides)
    } else {
        Obstacle::CutLinks(cuts.links())
    })
}

/// The client that has waited longest, if that is at least half of `patience`.
pub(crate) fn waiting_client(view: &WorldView, patience: Duration) -> Option<Obstacle> {
    let oldest = view.operations.iter().find(|operation| operation.ended.is_none())?;
    let waited = view.time.since(oldest.invoked);
    let is_long = waited.as_nanos() >= patience.as_nanos() / 2;
    is_long.then_some(Obstacle::Waiting(oldest.client, waited))
}

/// A client that has asked and given up since the last response of a run, or that has waited long at its end.
fn unserved_client(view: &WorldView, runner: &Runner) -> Option<Obstacle> {
    // The history is read backwards, so the end of a request comes before its beginning.
    let mut given_up = vec![];
    for entry in runner.world().history().iter().rev() {
        match entry.what {
            HistoryKind::Ok(_) | HistoryKind::Fail => break,
            HistoryKind::Info => given_up.push(entry.operation),
            HistoryKind::Invoke(_) if given_up.contains(&entry.operation) => {
                return Some(Obstacle::GaveUp(entry.operation.client));
            }
            HistoryKind::Invoke(_) => {}
        }
    }
    // A client may have more patience than the run has time.
    let length_of_run = Duration::from_nanos(view.time.as_nanos());
    waiting_client(view, runner.case().clients.patience.min(length_of_run))
}

/// Whether some running nodes that reach each other are enough for the protocol.
pub(crate) fn has_core(runner: &Runner, view: &WorldView) -> bool {
    let world = runner.world();
    let running = view.nodes.iter().filter(|node| !is_down(node) && !node.is_paused);
    let groups = Cuts::of_view(view).groups(running.map(|node| node.id));
    // The runner knows the protocol's current members, but assumes that all nodes which are up can work together.
    let can_all_work_together = matches!(&groups[..], [only] if only.len() == world.up().count());
    if can_all_work_together && let Some(has_core) = runner.has_core() {
        return has_core;
    }
    groups.iter().any(|group| runner.definition().is_core(world.node_count(), group))
}
