//! Quorum waits: a coordinator asks all replicas and waits for the first *k* answers of *n*.
//!
//! **Source:** Rényi, *On the theory of order statistics*, Acta Math. Acad. Sci. Hung. 4, 1953. The *k*-th smallest of
//! *n* independent exponential times of mean 1 has the mean 1/*n* + 1/(*n*−1) + .. + 1/(*n*−*k*+1) =
//! *H*ₙ − *H*ₙ₋ₖ: while *j* answers are still missing, the next one takes 1/*j*. Every protocol that waits for a quorum
//! waits like this.
//!
//! **Kept:** all requests are sent at the same time, over links with independent delays. **Ours:** a run has many
//! rounds, each of which begins when the previous one has its quorum, while late responses are still in flight. **Left
//! out:** the use of the responses.
//!
//! **System model:** asynchronous; messages may be duplicated, delayed and overtaken; replicas may crash as long as a
//! quorum is up. No message is sent twice, so a lost one may stop a round forever.

mod figure;

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::internal::{Results, counted, of_count};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Labelled, LocalTime, Monitor, Node, NodeId, Registration, Sketch, Start, Step,
    Topology, Violation, Vocabulary, WorldRef, bug, bugs, protocol,
};

use crate::shared::kit::decimal_in;

use super::mean;

/// Who asks.
const COORDINATOR: NodeId = NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumWait;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How many answers a round needs, the coordinator's own included.
    pub quorum: u32,
    /// How many of these responses are the coordinator's own, given at once: 1 if it is also a replica, otherwise 0.
    pub own: u32,
    /// The number of rounds, which run one after the other.
    pub rounds: u64,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { quorum: 1, own: 0, rounds: 100 }
    }
}

/// The messages, in the order of a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From the coordinator.
    Request {
        /// In which round, from 1.
        round: u64,
    },
    /// To the coordinator.
    Answer {
        /// The round of the request.
        round: u64,
    },
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// The last round has its quorum.
    Finished {
        /// How many rounds there were.
        rounds: u64,
    },
}

protocol!(QuorumWait { Config = Parameters, Message = Message, Note = Note });

/// Asks, and waits.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Coordinator {
    config: Parameters,
    /// Rounds that have their quorum.
    done: u64,
    /// The replicas that answered in the current round.
    answers: BTreeSet<NodeId>,
    /// The replicas that formed the quorum of the previous round.
    last_quorum: BTreeSet<NodeId>,
    /// When it began.
    began: LocalTime,
    /// The total waiting time of the completed rounds, in nanoseconds.
    waited: u128,
}

/// Answers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Replica {
    /// The last round of which it knows.
    last: u64,
}

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Member {
    /// `n1`.
    Coordinator(Coordinator),
    /// All others.
    Replica(Replica),
}

impl Node for Member {
    type Protocol = QuorumWait;

    fn on_start(start: Start<'_, QuorumWait>, ctx: &mut Context<'_, QuorumWait>) -> Self {
        if start.id == COORDINATOR {
            Self::Coordinator(Coordinator::begin(start.config.clone(), ctx))
        } else {
            Self::Replica(Replica::default())
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, QuorumWait>) {
        match (self, message) {
            (Self::Replica(replica), Message::Request { round }) => {
                replica.last = replica.last.max(round);
                ctx.send(from, Message::Answer { round });
            }
            (Self::Coordinator(coordinator), Message::Answer { round }) => {
                coordinator.count(from, round, ctx);
            }
            (Self::Replica(_), Message::Answer { .. })
            | (Self::Coordinator(_), Message::Request { .. }) => {}
        }
    }

    fn on_timer(&mut self, (): (), _ctx: &mut Context<'_, QuorumWait>) {}

    fn role(&self) -> &'static str {
        match self {
            Self::Coordinator(_) => "coordinator",
            Self::Replica(_) => "replica",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self))
    }

    fn label(data: Labelled<'_, QuorumWait>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Coordinator {
    fn begin(config: Parameters, ctx: &mut Context<'_, QuorumWait>) -> Self {
        let mut coordinator = Self {
            config,
            done: 0,
            answers: BTreeSet::new(),
            last_quorum: BTreeSet::new(),
            began: ctx.now(),
            waited: 0,
        };
        if coordinator.missing() == 0 {
            // It is a quorum by itself, and never waits.
            coordinator.done = coordinator.config.rounds;
            ctx.note(Note::Finished { rounds: coordinator.done });
        } else {
            coordinator.ask(ctx);
        }
        coordinator
    }

    /// How many answers the round still needs.
    fn missing(&self) -> usize {
        ((self.config.quorum - self.config.own) as usize).saturating_sub(self.answers.len())
    }

    fn ask(&mut self, ctx: &mut Context<'_, QuorumWait>) {
        self.began = ctx.now();
        ctx.broadcast(&Message::Request { round: self.done + 1 });
    }

    /// Counts a response. One of an earlier round comes too late to count.
    fn count(&mut self, from: NodeId, round: u64, ctx: &mut Context<'_, QuorumWait>) {
        if self.done == self.config.rounds {
            return;
        }
        let mut is_late = round != self.done + 1;
        if is_late {
            ctx.probe("late-answer");
        }
        bug!(ctx, COUNTS_LATE_ANSWER, is_late = false);
        if is_late {
            return;
        }
        self.answers.insert(from);
        if self.missing() != 0 {
            return;
        }
        self.done += 1;
        self.last_quorum = std::mem::take(&mut self.answers);
        self.waited += u128::from(ctx.now().since(self.began).as_nanos());
        if self.done < self.config.rounds {
            self.ask(ctx);
        } else {
            ctx.note(Note::Finished { rounds: self.done });
        }
    }
}

use W1 as COUNTS_LATE_ANSWER;

bugs! {
    W1: Easy, "an answer of an earlier round counts in the round that is under way",
        breaks ["Quorum"]
        of "Attiya, Bar-Noy and Dolev 1995, section 3: answers carry the number of their request",
        found by ["engine/quorum-wait"];
}

/// Quorum: when a round is complete, a quorum of replicas has received its request.
#[derive(Clone, Debug, Serialize)]
pub struct Quorum {
    needed: usize,
    /// The number of completed rounds at the last check.
    done: u64,
    /// The last round that each replica knew of, whatever it has forgotten since. `n2` comes first.
    known: Vec<u64>,
}

impl Monitor<Member> for Quorum {
    fn name(&self) -> &'static str {
        "Quorum"
    }

    fn after(
        &mut self,
        step: &Step<QuorumWait>,
        world: WorldRef<'_, Member>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let coordinator = match world.node(id) {
            Some(Member::Coordinator(coordinator)) => coordinator,
            Some(Member::Replica(replica)) => {
                let known = &mut self.known[id.index() - 1];
                *known = replica.last.max(*known);
                return Ok(());
            }
            None => return Ok(()),
        };
        if coordinator.done == self.done {
            return Ok(());
        }
        self.done = coordinator.done;
        // A coordinator that has restarted counts from zero again, and has no quorum yet.
        if self.done == 0 {
            return Ok(());
        }
        let is_asked = |id: &&NodeId| self.done <= self.known[id.index() - 1];
        let asked = coordinator.last_quorum.iter().filter(is_asked).count();
        if self.needed <= asked {
            return Ok(());
        }
        Err(Violation {
            rule: "Quorum",
            source: "Quorum waits, module documentation",
            facts: vec![
                format!(
                    "{COORDINATOR} counted {:?} as its quorum of round {} at {}",
                    coordinator.last_quorum,
                    self.done,
                    step.when()
                ),
                format!("the request of that round had reached {asked} of them"),
            ],
            nodes: vec![COORDINATOR],
        })
    }
}

impl Registration for QuorumWait {
    type Node = Member;
    type Parameters = Parameters;

    const NAME: &'static str = "quorum-wait";
    const SUMMARY: &'static str =
        "a coordinator waits for the first k answers of n: order statistics of the latency";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["coordinator", "replica"],
        messages: Message::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[W1];
    const PROBES: &'static [&'static str] = &["late-answer"];
    const STATISTICS: &'static [Statistic] =
        &[decimal_in("wait", "s", "mean time from a round's requests to its quorum")];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Quorum", "When a round is complete, a quorum of the replicas has received its request."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { quorum, own: local, rounds } = *parameters;
        if 1 < local {
            return Err(format!(
                "`own` is {local}: the coordinator is one of the replicas (1) or none (0)"
            ));
        }
        let all = nodes - 1 + local;
        if quorum == 0 || all < quorum {
            return Err(format!(
                "`quorum` is {quorum}: with {all} answers it must be from 1 to {all}"
            ));
        }
        if rounds == 0 {
            return Err(String::from("`rounds` is 0: write at least 1"));
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Star)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Member>>> {
        let needed = (parameters.quorum - parameters.own) as usize;
        vec![Box::new(Quorum { needed, done: 0, known: vec![0; nodes as usize - 1] })]
    }

    fn measure(world: WorldRef<'_, Member>, _notes: &[NoteEntry<QuorumWait>]) -> Measurements {
        match world.node(COORDINATOR) {
            Some(Member::Coordinator(it)) => vec![("wait", mean(it.waited, it.done, 1))],
            Some(Member::Replica(_)) | None => vec![],
        }
    }

    fn describe_outcome(
        world: WorldRef<'_, Member>,
        notes: &[NoteEntry<QuorumWait>],
    ) -> Vec<String> {
        let Some(Member::Coordinator(coordinator)) = world.node(COORDINATOR) else {
            return vec!["the coordinator is down, and its measurements are lost".into()];
        };
        let mut results = Results::of::<Self>(world, notes);
        let Parameters { quorum, rounds, .. } = coordinator.config;
        results.add(format!(
            "of {}, {} a quorum of {quorum}",
            counted(rounds, "round"),
            of_count(coordinator.done as usize, "[gets|get]")
        ));
        results.fill("the wait for a quorum takes <wait> on average");
        results.finish()
    }

    /// Late, duplicated and lost answers, as long as a quorum answers.
    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: vec![Family::Crash, Family::Pause, Family::Duplication, Family::Clock],
            down_at_most: (nodes - 1 + parameters.own).saturating_sub(parameters.quorum),
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// The coordinator cannot be replaced.
    fn is_core(parameters: &Parameters, _nodes: u32, set: &[NodeId]) -> bool {
        let answers = set.len() as u32 + parameters.own;
        set.contains(&COORDINATOR) && parameters.quorum < answers
    }
}
