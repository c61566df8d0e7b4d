//! What is kept of a run to compare it with another.

use std::ops::Range;

use orrery_run::Runnable;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_sim::plan::ActionKind;
use orrery_sim::step::Arrival;
use orrery_sim::{Digest, NodeId};
use serde::{Deserialize, Serialize};

use crate::events::describe::Describer;
use crate::events::marks::FaultWord;
use crate::events::row::{Row, RowKind};

/// The data about a run that is needed to compare it with another, in this process or elsewhere.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trace {
    /// The digest of the whole run.
    pub digest: String,
    /// The number of events.
    pub events: u64,
    /// The number of events between two digests in `chain`.
    pub spacing: u64,
    /// The digests after every `spacing` events.
    pub chain: Vec<String>,
    /// The digests of the nodes' final states, `n1` first; `None` for nodes that are down.
    pub states: Vec<Option<String>>,
    /// Some of the events, in full.
    pub shown: Vec<Shown>,
}

/// One event of a trace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shown {
    /// Its number.
    pub event: u64,
    /// Its time, in nanoseconds.
    pub time_ns: u64,
    /// The node and its handler, such as `n2 on_message`; `the plan` if no handler ran.
    pub handler: String,
    /// The event in a few words.
    pub title: String,
    /// The payload.
    pub payload: Option<String>,
    /// The effects of the handler.
    pub effects: Vec<String>,
    /// The notes that it reported.
    pub notes: Vec<String>,
}

impl std::fmt::Display for Shown {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { time_ns, handler, title, payload, effects, notes, .. } = self;
        write!(f, "{} {handler}: {title}", orrery_sim::SimTime::from_nanos(*time_ns))?;
        if let Some(payload) = payload {
            write!(f, " {payload}")?;
        }
        for note in notes {
            write!(f, "; note {note}")?;
        }
        effects.iter().try_for_each(|effect| write!(f, "; {effect}"))
    }
}

impl Trace {
    /// Runs `case` to its end. Keeps the chain of its digests, and the events whose numbers are in `events`.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn of(subject: &Runnable, case: &Case, events: Range<u64>) -> Result<Self, CaseError> {
        let mut runner = Runner::new(subject.definition(), case, &RunOptions::default())?;
        let mut describer = Describer::new(runner.world().node_count(), &[]);
        let mut shown = Vec::new();
        if !events.is_empty() {
            runner.trace();
        }
        while runner.step() {
            if events.contains(&runner.world().events()) {
                shown.push(show(describer.row(runner.world())));
            }
        }
        let world = runner.world();
        let state = |id| Some(Digest::of(world.node(id)?).unwrap_or_default().to_string());
        let (chain, spacing) = world.digest_chain();
        Ok(Self {
            digest: runner.world().digest().to_string(),
            events: runner.world().events(),
            spacing,
            chain: chain.iter().map(ToString::to_string).collect(),
            states: NodeId::all(world.node_count()).map(state).collect(),
            shown,
        })
    }
}

fn show(row: Row) -> Shown {
    let handler = match &row.kind {
        RowKind::Start => "on_start",
        RowKind::Fault { word, .. } if FaultWord::of(word).kind() == Some(ActionKind::Restart) => {
            "on_start"
        }
        RowKind::Arrive { fate: Arrival::Handled, .. } => "on_message",
        RowKind::Timer => "on_timer",
        RowKind::Synced => "on_synced",
        RowKind::Ask { .. } => "on_operation",
        RowKind::Arrive { .. } | RowKind::GiveUp { .. } | RowKind::Fault { .. } => "no handler",
        RowKind::Panic => "a panic",
    };
    let node = row.node.map_or_else(|| String::from("the plan"), |node| node.to_string());
    Shown {
        event: row.number,
        time_ns: row.time.as_nanos(),
        handler: format!("{node} {handler}"),
        effects: row.effect_lines(),
        notes: row.note_lines(),
        title: row.title,
        payload: row.payload,
    }
}
