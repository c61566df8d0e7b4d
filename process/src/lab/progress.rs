//! Checks that the servers recover once the faults are over. It reads that moment from the run, so it holds for any plan
//! that shrinking makes.

use std::collections::BTreeSet;

use orrery_sim::step::Event;
use orrery_sim::{Duration, Monitor, Protocol, SimTime, Step, Violation, WorldRef};
use serde::Serialize;

use super::server::{self, Note, Server};
use super::{Part, rules, stacks};
use crate::member::{Lines, Member};

/// The lab's tests wait as long for an agreement.
pub(super) const PATIENCE: Duration = Duration::from_secs(10);
/// The lab's first test expects a leader to last as long.
const REIGN: Duration = Duration::from_secs(2);

#[derive(Clone, Serialize)]
pub(super) struct Progress {
    part: Part,
    /// Since when a majority is up without faults, and the services offer commands.
    calm: Option<SimTime>,
    /// The term that has a leader and all servers, and since when.
    reign: Option<(u64, SimTime)>,
    /// The commands that were started in the calm, and the index of the first that was applied.
    started: BTreeSet<i64>,
    target: Option<i64>,
    first_command: Option<i64>,
    unexported: BTreeSet<String>,
    /// Since when the goal of the part holds. Each server must then show that it is not deadlocked.
    recovered: Option<SimTime>,
    pub is_reached: bool,
}

impl Progress {
    pub(super) const fn new(part: Part) -> Self {
        Self {
            part,
            calm: None,
            reign: None,
            started: BTreeSet::new(),
            target: None,
            first_command: None,
            unexported: BTreeSet::new(),
            recovered: None,
            is_reached: false,
        }
    }

    pub(super) fn observe<P: Protocol>(
        &mut self,
        event: &Event<P>,
        notes: &[Note],
        world: WorldRef<'_, Member>,
    ) {
        if matches!(event, Event::Action(outcome) if outcome.changed) {
            (self.calm, self.reign, self.target, self.is_reached) = (None, None, None, false);
            self.recovered = None;
            self.started.clear();
        }
        self.calm = self.calm.or_else(|| is_calm(world).then(|| world.now()));
        for note in notes {
            match note {
                Note::Started { command, .. } if self.calm.is_some() => {
                    _ = self.started.insert(*command);
                }
                Note::Applied { index, command } => {
                    let command = command.as_i64().filter(|command| 0 < *command);
                    self.first_command = self.first_command.or(command);
                    if command.is_some_and(|command| self.started.contains(&command)) {
                        self.target.get_or_insert(*index);
                    }
                }
                Note::Unexported { .. } => _ = self.unexported.insert(note.to_string()),
                _ => {}
            }
        }
        if self.calm.is_none() || self.is_reached {
            return;
        }
        let all = || server::up(world);
        let term = all().find(|(node, _)| node.role == "leader").map(|(node, _)| node.epoch);
        let term = term.filter(|term| all().all(|(node, _)| node.epoch == *term));
        self.reign =
            term.map(|term| self.reign.filter(|it| it.0 == term).unwrap_or((term, world.now())));
        let has_recovered = match self.part {
            Part::Elections => {
                self.reign.is_some_and(|(_, since)| REIGN <= world.now().since(since))
            }
            _ => all().all(|(_, server)| self.has_caught_up(server) && self.has_trimmed(server)),
        };
        self.recovered = has_recovered.then(|| self.recovered.unwrap_or(world.now()));
        self.is_reached = self.recovered.is_some_and(|since| {
            all().all(|(_, server)| server.has_answered_within(world.now().since(since)))
        });
    }

    fn has_caught_up(&self, server: &Server) -> bool {
        self.target.is_some_and(|index| index <= server.applied)
    }

    fn has_trimmed(&self, server: &Server) -> bool {
        self.part < Part::Snapshots
            || 0 < server.snapshot_bytes
                && self.first_command.is_none_or(|it| !server.saved.contains(&it))
    }

    fn violation(&self, since: SimTime, world: WorldRef<'_, Member>) -> Violation {
        let find = |is_it: &dyn Fn(&Server) -> bool| {
            server::up(world).find(|it| is_it(it.1)).map(|it| it.0)
        };
        let leader = server::up(world).map(|it| it.0).find(|node| node.role == "leader");
        let (rule, problem, node) = if let Some(node) = find(&|server| 1 < server.blocked) {
            (rules::NO_DEADLOCK, format!("{} does not answer GetState", node.id), Some(node))
        } else if self.part == Part::Elections || leader.is_none() && self.started.is_empty() {
            (
                rules::LEADER_ELECTED,
                format!("no leader keeps all servers in its term for {REIGN}"),
                leader.or_else(|| find(&|_| true)),
            )
        } else if self.started.is_empty() {
            (rules::CATCH_UP, "Start accepts no command".into(), leader)
        } else if self.target.is_none() {
            (rules::CATCH_UP, "no server applies a new command".into(), leader)
        } else if let Some(node) = find(&|server| !self.has_caught_up(server)) {
            (rules::CATCH_UP, format!("{} stays behind", node.id), Some(node))
        } else {
            let problem = "the service calls Snapshot, but a Persister has no snapshot, or still has the first command";
            (rules::LOG_TRIMMED, problem.into(), None)
        };
        let mut facts = vec![
            problem,
            format!("a majority has been up, without faults, for {PATIENCE} since {since}"),
        ];
        facts.extend(server::up(world).map(|(node, Server { applied, .. })| {
            format!(
                "{} is {} in term {}, and has applied up to index {applied}",
                node.id, node.role, node.epoch
            )
        }));
        facts.extend(
            self.unexported.iter().cloned().chain(node.into_iter().flat_map(stacks::waiting)),
        );
        rule.violated(facts, node.iter().map(|node| node.id).collect())
    }
}

pub(super) fn is_calm(world: WorldRef<'_, Member>) -> bool {
    let from =
        server::up(world).next().and_then(|(node, _)| node.run.configs[0]["calm_ms"].as_u64());
    from.is_some_and(|from| from <= world.now().as_nanos() / 1_000_000)
        && (world.node_count() as usize) < 2 * world.up().count()
        && !world.has_lasting_fault()
}

impl Monitor<Member> for Progress {
    fn name(&self) -> &'static str {
        "Progress"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![
            rules::NO_DEADLOCK.name,
            rules::LEADER_ELECTED.name,
            rules::CATCH_UP.name,
            rules::LOG_TRIMMED.name,
        ]
    }

    fn after(&mut self, step: &Step<Lines>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        self.observe(&step.event, &server::notes(&step.notes), world);
        // A leader that is elected in time gets the time to last.
        let patience =
            if self.part == Part::Elections { PATIENCE.saturating_add(REIGN) } else { PATIENCE };
        let overdue = self
            .calm
            .filter(|since| self.recovered.is_none() && patience < step.time.since(*since));
        overdue.map_or(Ok(()), |since| Err(self.violation(since, world)))
    }

    fn why_not_checked(&self, _: WorldRef<'_, Member>) -> Option<String> {
        (!self.is_reached).then(|| format!("the run has no {PATIENCE} without faults at its end"))
    }
}
