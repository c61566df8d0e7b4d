//! The progress of a whole run: whether it has done its work, and if not, who waits for what.
//!
//! Progress is no part of the verdict, because a correct protocol blocks too. A run is *blocked* if a node or a client has waited long
//! at its end. *Long* is about a second: `Ending` has the rule. `decision` finds the nodes that wait, and `service` the clients.

use serde::Serialize;

use orrery_run::runner::{Condition, Lives, Runner};
use orrery_run::verdict::{Answers, Question, Status};
use orrery_sim::text::plural;
use orrery_sim::{ClientId, NodeId, SimTime};

use crate::events::snapshot;
use crate::events::words::{listed, listed_clients};
use crate::report::decision::{Decision, Finished, Stuck};
use crate::report::service::Availability;
use crate::report::standing::{Obstacle, has_core, lasting_faults};
use crate::report::{END_OF_RUN, Ending};

pub(crate) use crate::events::words::seconds;

/// The progress of a whole run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Progress {
    /// The answer in one word.
    pub status: Status,
    /// The number of operations that have taken effect.
    pub completed: u64,
    /// The number of operations that were refused or aborted.
    pub refused: u64,
    /// What the nodes have achieved, in the words of the protocol's base.
    pub achieved: Option<&'static str>,
    /// The longest time without a response that has ended, if it was long.
    pub longest_gap: Option<[SimTime; 2]>,
    /// Who has waited long at the end.
    pub waiting: Vec<Waiting>,
    /// Sentences on what is in the way of those who wait.
    pub obstacles: Vec<String>,
    /// The answers to the questions on progress.
    #[serde(skip)]
    pub answers: Answers,
}

/// The nodes or the clients that wait for the same thing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Waiting {
    /// The nodes that wait; empty if clients do.
    pub nodes: Vec<NodeId>,
    /// The clients that wait; empty if nodes do.
    pub clients: Vec<ClientId>,
    /// What they wait for, such as `a leader`.
    pub what: String,
    /// Since when all of them wait.
    pub since: SimTime,
}

impl Progress {
    /// The progress of a run that is not concluded yet. `None` if it has ended early, or if nothing shows its progress.
    pub fn of(runner: &Runner) -> Option<Self> {
        if runner.has_ended_early() { None } else { Self::of_whole(runner) }
    }

    /// The progress of a run that has reached its end. An ignored violation of safety leaves it none.
    pub(crate) fn of_whole(runner: &Runner) -> Option<Self> {
        if has_ignored_violation(runner) {
            return None;
        }
        let ending = Ending::as_planned(runner);
        let service = Availability::of(runner, ending);
        let lives = runner.lives();
        let decisions = Finished { runner, lives: &lives, service: &service, ending }.decisions();
        let mut answers: Answers =
            decisions.iter().map(|decision| (decision.question, decision.answer)).collect();
        answers.extend(service.answer().map(|answer| (Question::Served, answer)));
        if answers.is_empty() {
            return None;
        }

        let mut waiting = Waiting::of_stuck_nodes(&decisions);
        // No client waits for a failure detector. But its work never ends, so it is blocked if no node runs.
        let is_failure_detector = answers.contains_key(&Question::Accurate);
        if waiting.is_empty() && is_failure_detector {
            waiting.extend(Waiting::of_stopped_nodes(&lives, ending));
        }
        let are_nodes_done = waiting.is_empty() && runner.world().up().next().is_some();
        let goal_of_base = runner.definition().base().and_then(|base| base.achieves);
        waiting.extend(Waiting::of_blocked_clients(runner, &service, ending));

        let [from, to] = service.silence.longest;
        let has_long_silence = to.since(from) >= ending.long;
        let mut sentences_on_obstacles = vec![];
        let status = if !waiting.is_empty() {
            sentences_on_obstacles.extend(obstacles(runner).iter().map(Obstacle::to_string));
            Status::Blocked
        } else if has_long_silence {
            Status::Resumed
        } else {
            Status::Steady
        };
        Some(Self {
            status,
            completed: service.served,
            refused: service.refused,
            achieved: if are_nodes_done { goal_of_base } else { None },
            longest_gap: has_long_silence.then_some([from, to]),
            waiting,
            obstacles: sentences_on_obstacles,
            answers,
        })
    }

    /// The progress in sentences without their full stops.
    pub fn sentences(&self) -> Vec<String> {
        if self.status == Status::Blocked {
            let waiting = self.waiting.iter().map(Waiting::sentence);
            return waiting.chain(self.obstacles.iter().cloned()).collect();
        }
        let mut parts = vec![];
        if self.completed + self.refused > 0 {
            parts.push(plural(self.completed, "operation") + " completed");
        }
        if self.refused > 0 {
            parts.push(format!("{} refused", self.refused));
        }
        if let Some([from, to]) = self.longest_gap {
            parts.push(format!("none from {} to {}", seconds(from), seconds(to)));
        }
        parts.extend(self.achieved.map(String::from));
        vec![parts.join(", ")]
    }
}

impl Waiting {
    /// The stuck nodes, grouped by what they wait for. A node that waits for one thing in several units counts with its oldest wait.
    fn of_stuck_nodes(decisions: &[Decision]) -> Vec<Self> {
        let mut all_stuck: Vec<&Stuck> =
            decisions.iter().flat_map(|decision| &decision.stuck).collect();
        all_stuck.sort_by_key(|stuck| (stuck.node, stuck.since));
        let mut groups: Vec<Self> = vec![];
        for &Stuck { node, awaited, since, .. } in all_stuck {
            match groups.iter_mut().find(|group| group.what == awaited) {
                Some(group) if group.nodes.contains(&node) => {}
                Some(group) => {
                    group.nodes.push(node);
                    group.since = group.since.max(since);
                }
                None => {
                    groups.push(Self {
                        nodes: vec![node],
                        clients: vec![],
                        what: awaited.into(),
                        since,
                    });
                }
            }
        }
        groups
    }

    /// All nodes, if each of them has long been paused or down.
    fn of_stopped_nodes(lives: &Lives, ending: Ending) -> Option<Self> {
        let since = lives.all().last()?.time;
        let nodes: Vec<NodeId> = NodeId::all(lives.nodes()).collect();
        let is_up = |node: &NodeId| lives.condition(*node, END_OF_RUN) == Condition::Up;
        if nodes.iter().any(is_up) || !ending.is_long_after(since) {
            return None;
        }
        Some(Self { nodes, clients: vec![], what: "the end of a fault".into(), since })
    }

    /// The clients that have long had no response, or only refusals.
    ///
    /// Refusals can be right: a bank with an empty account refuses each transfer. So they block the clients only if no request has ever
    /// succeeded, or if the protocol lacks its quorum.
    fn of_blocked_clients(runner: &Runner, service: &Availability, ending: Ending) -> Option<Self> {
        if service.silence.since.is_some_and(|since| ending.is_long_after(since)) {
            return Self::of_clients(&service.silence.unanswered(), "a response");
        }
        let has_recent_success =
            service.last_success.is_some_and(|last| !ending.is_long_after(last));
        let clients = service.unsuccessful();
        let has_waited_long = clients.iter().any(|(_, since)| ending.is_long_after(*since));
        if !has_recent_success
            && has_waited_long
            && (service.is_always_refused || lacks_quorum(runner))
        {
            return Self::of_clients(&clients, "a request to succeed");
        }
        None
    }

    /// `waits` has each client with the time from which it waits.
    fn of_clients(waits: &[(ClientId, SimTime)], what: &str) -> Option<Self> {
        let clients = waits.iter().map(|(client, _)| *client).collect();
        let since = waits.iter().map(|(_, since)| *since).max()?;
        Some(Self { nodes: vec![], clients, what: what.into(), since })
    }

    /// `n2 and n3 have waited for the decision since 0.15s`.
    pub(super) fn sentence(&self) -> String {
        let who =
            if self.nodes.is_empty() { listed_clients(&self.clients) } else { listed(&self.nodes) };
        let have = if self.nodes.len() + self.clients.len() == 1 { "has" } else { "have" };
        format!("{who} {have} waited for {} since {}", self.what, seconds(self.since))
    }
}

/// Whether the protocol says which nodes it needs, and these cannot work together.
fn lacks_quorum(runner: &Runner) -> bool {
    runner.definition().base().is_some_and(|base| base.needs.is_some())
        && !has_core(runner, &snapshot::view(runner.world()))
}

/// The faults that last, and the nodes that the protocol lacks.
pub(super) fn obstacles(runner: &Runner) -> Vec<Obstacle> {
    let mut obstacles = lasting_faults(&snapshot::view(runner.world()));
    if lacks_quorum(runner) {
        let needs = runner.definition().base().and_then(|base| base.needs);
        obstacles.push(Obstacle::TooFew(needs.map(String::from)));
    }
    obstacles
}

/// Whether a run has gone on after it violated a rule of safety that its case ignores. What it achieves then is no success: a run
/// that has chosen two values has not "decided".
pub(super) fn has_ignored_violation(runner: &Runner) -> bool {
    if runner.ignored().is_empty() {
        return false;
    }
    // The monitor of an ignored rule has left the run, so new monitors must say of which sort the rule is.
    let liveness_rules = runner.definition().monitors(runner.case().nodes).liveness_rules();
    runner.ignored().iter().any(|ignored| {
        let is_of_liveness = liveness_rules.iter().any(|(_, rule)| *rule == ignored.rule);
        !is_of_liveness && !runner.case().checks.is_guess(&ignored.rule)
    })
}
