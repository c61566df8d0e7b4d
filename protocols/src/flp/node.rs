//! Processes and scheduler as nodes, their registration, and what must hold.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::internal::{Results, nodes_by, of_nodes};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, EventTime, Labelled, Monitor, Node, NodeId, Registration, Sketch, Start, Step,
    Topology, Violation, Vocabulary, WorldRef, protocol,
};

use crate::shared::kit::{count, measurements};

use super::configuration::Configuration;
use super::consensus::{Content, PROCESSES, Process, Sends};
use super::scheduler::{LEADER, Scheduler};

/// The node that schedules.
const SCHEDULER: NodeId = NodeId(4);

/// The longest time that a message may wait, in steps. Each process has every third turn, a turn takes two or three
/// steps, and few messages wait for a process.
const LONGEST_WAIT: u64 = 64;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Flp;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The input bits of `n1`, `n2` and `n3`. They must not all be equal, or the decision is fixed
    /// from the start.
    pub inputs: [u8; PROCESSES],
    /// The number of steps for which the scheduler prevents a decision. After that it is fair, and
    /// failure detectors name `n1`.
    pub steps: u64,
    /// Whether failure detectors are reliable from the start. They then name `n1` as the leader.
    pub detector: bool,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { inputs: [0, 1, 1], steps: 200, detector: false }
    }
}

/// The messages between the nodes. Messages between processes travel inside them, through the scheduler.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From the scheduler: take a step.
    Step {
        /// The sender of the message.
        from: NodeId,
        /// The content of the message, or nothing.
        content: Content,
    },
    /// To the scheduler: the step is done, and these messages must be delivered.
    Sent {
        /// Messages and their receivers.
        sends: Sends,
    },
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// The event that was due for a process would have decided the outcome, so other steps come first.
    Postponed {
        /// Whose turn it is.
        process: NodeId,
        /// By how many steps.
        by: u64,
    },
    /// This many steps are over without a decision, and the scheduler is fair from now on.
    Released {
        /// How many.
        steps: u64,
    },
    /// The scheduler found no way to keep the outcome open.
    Lost {
        /// After how many steps.
        steps: u64,
    },
    /// A process decided.
    Decided {
        /// For what.
        value: u8,
    },
    /// A process did not send what its earlier steps imply, so the scheduler starts no further step.
    Halted {
        /// After how many steps.
        steps: u64,
    },
}

protocol!(Flp { Config = Parameters, Message = Message, Note = Note });

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[expect(clippy::large_enum_variant, reason = "there are four, and people read them")]
pub enum Member {
    /// `n1` to `n3`.
    Process(Process),
    /// `n4`.
    Scheduler(Scheduler),
}

impl Node for Member {
    type Protocol = Flp;

    fn on_start(start: Start<'_, Flp>, ctx: &mut Context<'_, Flp>) -> Self {
        let Parameters { inputs, steps, detector } = *start.config;
        if start.id != SCHEDULER {
            return Self::Process(Process::new(start.id, inputs[start.id.index()]));
        }
        let leader = detector.then_some(LEADER);
        let mut scheduler = Scheduler::new(Configuration::initial(inputs, leader), steps);
        scheduler.go_on(ctx);
        Self::Scheduler(scheduler)
    }

    fn on_message(&mut self, _from: NodeId, message: Message, ctx: &mut Context<'_, Flp>) {
        match (self, message) {
            (Self::Process(process), Message::Step { from, content }) => {
                let before = process.decided;
                let sends = process.take_step(from, content);
                if let Some(value) = process.decided.filter(|_| before.is_none()) {
                    ctx.note(Note::Decided { value });
                }
                ctx.send(SCHEDULER, Message::Sent { sends });
            }
            (Self::Scheduler(scheduler), Message::Sent { sends }) => scheduler.stepped(sends, ctx),
            (Self::Process(_), Message::Sent { .. })
            | (Self::Scheduler(_), Message::Step { .. }) => {}
        }
    }

    fn on_timer(&mut self, (): (), _ctx: &mut Context<'_, Flp>) {}

    fn role(&self) -> &'static str {
        match self {
            Self::Process(process) if process.decided.is_some() => "decided",
            Self::Process(_) => "undecided",
            Self::Scheduler(scheduler) if scheduler.is_adversary => "adversary",
            Self::Scheduler(_) => "fair scheduler",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Flp>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

/// The state of a process.
fn process(world: WorldRef<'_, Member>, place: usize) -> Option<&Process> {
    match world.node(NodeId::from_index(place))? {
        Member::Process(process) => Some(process),
        Member::Scheduler(_) => None,
    }
}

/// The scheduler, directly after it has started the next step. Nothing else is in progress at that time.
fn scheduler<'a>(step: &Step<Flp>, world: WorldRef<'a, Member>) -> Option<&'a Scheduler> {
    match world.node(step.handled_by.filter(|id| *id == SCHEDULER)?)? {
        Member::Scheduler(scheduler) => Some(scheduler),
        Member::Process(_) => None,
    }
}

/// Bivalent: while the scheduler is an adversary, no process has decided, and both values can still be decided from the
/// actual states of the processes. Two schedules prove this after each step.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Bivalent {
    /// The number of steps after which the monitor proved bivalence.
    pub proofs: u64,
}

impl Monitor<Member> for Bivalent {
    fn name(&self) -> &'static str {
        "Bivalent"
    }

    fn after(&mut self, step: &Step<Flp>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(scheduler) = scheduler(step, world).filter(|it| it.is_adversary) else {
            return Ok(());
        };
        let mut real = scheduler.configuration.clone();
        for place in 0..PROCESSES {
            let Some(process) = process(world, place) else { return Ok(()) };
            real.processes[place] = process.clone();
        }
        let values = real.reachable();
        if values.len() == 2 && !real.is_decided() {
            self.proofs += 1;
            return Ok(());
        }
        Err(Violation {
            rule: "Bivalent",
            source: "Fischer, Lynch and Paterson 1985, lemma 3",
            facts: vec![
                format!("the scheduler works against a decision at step {}", scheduler.steps),
                format!("only {values:?} can be reached from there, at {}", step.when()),
            ],
            nodes: vec![SCHEDULER],
        })
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Member>) -> Option<String> {
        (self.proofs == 0).then(|| "the scheduler took no step as an adversary".into())
    }
}

/// Fair: every message is received within a bounded number of steps, and each process takes its turns. So the run is
/// admissible: no message is lost and no process crashes.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Fair;

impl Monitor<Member> for Fair {
    fn name(&self) -> &'static str {
        "Fair"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Flp>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(scheduler) = scheduler(step, world) else { return Ok(()) };
        Self::check(scheduler, step.when())
    }
}

impl Fair {
    fn check(scheduler: &Scheduler, time: EventTime) -> Result<(), Violation> {
        let now = scheduler.steps;
        let buffer = &scheduler.configuration.buffer;
        let late = buffer.iter().find(|envelope| LONGEST_WAIT < now - envelope.since);
        let Some(late) = late else { return Ok(()) };
        Err(Violation {
            rule: "Fair",
            source: "Fischer, Lynch and Paterson 1985, §2: every message is eventually delivered",
            facts: vec![
                format!(
                    "{} sent {:?} to {} in step {}",
                    late.from, late.content, late.to, late.since
                ),
                format!("it had not been received in step {now}, at {time}"),
            ],
            nodes: vec![late.from, late.to],
        })
    }
}

/// Agreement and validity: all processes decide for the same value, which is the input of one of them.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Consensus {
    inputs: [u8; PROCESSES],
    first: Option<(NodeId, u8)>,
}

impl Monitor<Member> for Consensus {
    fn name(&self) -> &'static str {
        "Consensus"
    }

    fn after(&mut self, step: &Step<Flp>, _world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            let Note::Decided { value } = note else { continue };
            let (first, known) = *self.first.get_or_insert((id, *value));
            if known == *value && self.inputs.contains(value) {
                continue;
            }
            return Err(Violation {
                rule: "Consensus",
                source: "Fischer, Lynch and Paterson 1985, §2: partially correct",
                facts: vec![
                    format!("{first} decided {known}; the inputs are {:?}", self.inputs),
                    format!("{id} decided {value} at {}", step.when()),
                ],
                nodes: vec![first, id],
            });
        }
        Ok(())
    }
}

impl Registration for Flp {
    type Node = Member;
    type Parameters = Parameters;

    const NAME: &'static str = "flp";
    const SUMMARY: &'static str = "consensus on a bit among three, and a scheduler that keeps it open (Fischer, Lynch & Paterson 1985)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["undecided", "decided", "adversary", "fair scheduler"],
        messages: Message::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        count("steps", "steps that processes took"),
        count("open_steps", "steps after which either value could still be decided"),
        count("postponed", "turns for which the scheduler had to let another step happen first"),
        count("longest_wait", "the most steps that any message waited"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Bivalent", "While the scheduler prevents a decision, one schedule still decides 0 and another decides 1."),
        ("Fair", "Each process takes its turns, and no message waits for more than 64 steps."),
        ("Consensus", "All processes decide the same value, which is the input of one of them."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        if nodes != SCHEDULER.0 {
            return Err(format!(
                "`nodes` is {nodes}: there are three processes and the scheduler {SCHEDULER}"
            ));
        }
        if parameters.inputs.iter().any(|bit| 1 < *bit) {
            return Err(String::from("`inputs` are bits: each is 0 or 1"));
        }
        if !parameters.detector && !Configuration::initial(parameters.inputs, None).is_bivalent() {
            return Err(String::from(
                "`inputs` are all equal, so the outcome is fixed: change one of them",
            ));
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Member>>> {
        let consensus = Consensus { inputs: parameters.inputs, first: None };
        vec![Box::new(Bivalent::default()), Box::new(Fair), Box::new(consensus)]
    }

    fn measure(world: WorldRef<'_, Member>, notes: &[NoteEntry<Self>]) -> Measurements {
        let Some(Member::Scheduler(scheduler)) = world.node(SCHEDULER) else { return vec![] };
        let ended = notes.iter().find_map(|entry| match entry.note {
            Note::Released { steps } | Note::Lost { steps } | Note::Halted { steps } => Some(steps),
            Note::Postponed { .. } | Note::Decided { .. } => None,
        });
        let open = ended.unwrap_or(scheduler.steps);
        measurements([
            ("steps", Some(scheduler.steps)),
            ("open_steps", Some(open)),
            ("postponed", Some(scheduler.postponed)),
            ("longest_wait", Some(scheduler.longest_wait)),
        ])
    }

    fn describe_outcome(world: WorldRef<'_, Member>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.fill("the scheduler keeps the outcome open for <open_steps> [step|steps], and delays no message for more than <longest_wait> [step|steps]");
        let mut decisions = vec![];
        for entry in notes {
            match entry.note {
                Note::Released { .. } => results.add("then it schedules fairly"),
                Note::Lost { .. } => results.add("then it finds no way to prevent a decision"),
                Note::Halted { .. } => results.add(
                    "then it halts, because a fault has made its knowledge of the processes wrong",
                ),
                Note::Decided { value } => decisions.push((entry.node, value)),
                Note::Postponed { .. } => {}
            }
        }
        if decisions.is_empty() {
            results.add("nobody decides");
        }
        for (value, nodes) in nodes_by(decisions) {
            results.add(of_nodes(&nodes, &format!("[decides|decide] {value}")));
        }
        results.finish()
    }

    fn entries(_parameters: &Parameters, _nodes: u32) -> Vec<NodeId> {
        vec![SCHEDULER]
    }

    /// The system is asynchronous, so any step may take any time. Links are reliable, and the scheduler needs no crash.
    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        crate::shared::kit::only_delays(nodes)
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}

#[cfg(test)]
mod tests {
    use super::super::configuration::Envelope;
    use super::*;

    #[test]
    fn a_scheduler_that_keeps_a_message_is_not_fair() {
        let mut configuration = Configuration::initial([0, 1, 1], Some(LEADER));
        let event = configuration.due(LEADER);
        let (to, content) = configuration.processes[0].take_step(event.from, event.content)[0];
        configuration.buffer.push(Envelope { to, from: LEADER, content, since: 0 });
        let mut scheduler = Scheduler::new(configuration, 0);
        scheduler.steps = LONGEST_WAIT;
        assert_eq!(Fair::check(&scheduler, EventTime::default()), Ok(()));
        scheduler.steps += 1;
        assert_eq!(Fair::check(&scheduler, EventTime::default()).unwrap_err().nodes, [LEADER, to]);
    }
}
