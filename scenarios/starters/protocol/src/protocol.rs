//! A protocol to start from: a node that hears something new writes it to disk and tells everybody.
//!
//! A node is a state machine. It handles an event (a message, a timer, a client operation), changes
//! its state and requests effects (`ctx.append`, `ctx.send`, `ctx.set_timer`, `ctx.complete`). It
//! has no clock, thread or random source of its own, so a run can be replayed event by event.

use std::collections::BTreeSet;

use orrery::sim::registration::{NoteEntry, Statistic};
use orrery::sim::{
    Bug, Context, Difficulty, Monitor, Node, NodeId, OperationId, Protocol, Registration, Start,
    Step, Violation, Vocabulary, WorldRef,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rumors;

/// What a scenario may set in `parameters`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// Whether a node that hears something new tells it to all others.
    pub pass_on: bool,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { pass_on: true }
    }
}

/// The messages between nodes. They may be lost, duplicated, delayed and reordered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    /// Have you heard?
    Rumor {
        /// The text of the rumor.
        text: String,
    },
}

/// Milestones, for monitors, goals and people: `note Heard` in a scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    /// A node heard something for the first time.
    Heard {
        /// The text of the rumor.
        text: String,
    },
}

/// Client operations: `operation = { Tell = { text = "hello" } }` in a scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// Tell this to everybody.
    Tell {
        /// The text of the rumor.
        text: String,
    },
}

/// The replies to clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    /// The rumor is on this node's disk and on its way to the others.
    Told,
}

impl Protocol for Rumors {
    type Config = Parameters;
    type Message = Message;
    type Timer = (); // An enum, once there are timers.
    type Record = String; // What is written to the journal: all that survives a crash.
    type Note = Note;
    type Operation = Operation;
    type Output = Output;
}

/// One node. All of its state is here, so that it can be shown, copied and compared.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Gossip {
    pass_on: bool,
    heard: BTreeSet<String>,
}

impl Node for Gossip {
    type Protocol = Rumors;

    /// Starts the node. After a crash, `start.journal` has the records that survived.
    fn on_start(start: Start<'_, Rumors>, _ctx: &mut Context<'_, Rumors>) -> Self {
        Self { pass_on: start.config.pass_on, heard: start.journal.records().cloned().collect() }
    }

    fn on_message(&mut self, _from: NodeId, message: Message, ctx: &mut Context<'_, Rumors>) {
        match message {
            Message::Rumor { text } => self.hear(text, self.pass_on, ctx),
        }
    }

    fn on_timer(&mut self, (): (), _ctx: &mut Context<'_, Rumors>) {}

    fn on_operation(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Rumors>,
    ) {
        match operation {
            Operation::Tell { text } => self.hear(text, true, ctx),
        }
        ctx.complete(id, Output::Told);
    }
}

impl Gossip {
    /// Passes on only new rumors. Otherwise a rumor would circulate forever.
    fn hear(&mut self, text: String, tell: bool, ctx: &mut Context<'_, Rumors>) {
        if !self.heard.insert(text.clone()) && !ctx.bug(&B1) {
            return;
        }
        ctx.append(text.clone());
        ctx.sync(); // Messages and answers after this line wait until the disk has it.
        ctx.note(Note::Heard { text: text.clone() });
        if tell {
            ctx.broadcast(&Message::Rumor { text });
        }
    }
}

/// A planted bug: one wrong condition that `--bug B1` switches on. The monitor below catches it.
pub const B1: Bug = Bug {
    id: "B1",
    summary: "a node takes everything for news",
    breaks: &["News Once"],
    source: "this file, `hear`",
    difficulty: Difficulty::Easy,
    found_by: &[],
};

/// An invariant, checked after every event: between two restarts, a node treats each rumor as new
/// at most once.
#[derive(Clone, Debug, Default, Serialize)]
struct NewsOnce {
    heard: BTreeSet<(NodeId, u32, String)>,
}

impl Monitor<Gossip> for NewsOnce {
    fn name(&self) -> &'static str {
        "News Once"
    }

    fn after(&mut self, step: &Step<Rumors>, world: WorldRef<'_, Gossip>) -> Result<(), Violation> {
        let Some(node) = step.handled_by else { return Ok(()) };
        for Note::Heard { text } in &step.notes {
            if !self.heard.insert((node, world.incarnation(node), text.clone())) {
                return Err(Violation {
                    rule: "News Once",
                    source: "this file",
                    facts: vec![format!("{node} heard `{text}` again as news at {}", step.time)],
                    nodes: vec![node],
                });
            }
        }
        Ok(())
    }
}

impl Registration for Rumors {
    type Node = Gossip;
    type Parameters = Parameters;

    const NAME: &'static str = "{name}";
    const SUMMARY: &'static str = "rumors spread by telling everybody";
    // What scenarios and breakpoints may name, as in `note Heard`.
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        messages: Message::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[B1];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[Statistic {
        name: "heard",
        scale: 1,
        unit: "",
        about: "times that a node heard something new",
    }];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Gossip>>> {
        vec![Box::new(NewsOnce::default())]
    }

    fn statistics(_world: WorldRef<'_, Gossip>, notes: &[NoteEntry<Self>]) -> Vec<Option<i64>> {
        vec![i64::try_from(notes.len()).ok()]
    }
}
