//! Decides whether the protocol has done what its units are for.
//!
//! A *unit* is one piece of a protocol's work, such as a log entry or a transaction, and a *mark* is a step that a node takes in one.
//! The purpose of a kind of unit says which question it answers:
//!
//! | purpose | question | file |
//! |---|---|---|
//! | a value, a log, transactions | `Decided?` | `agreement` |
//! | updates | `Converged?` | `spreading` |
//! | crashes, suspicions | `Detected?`, `Accurate?` | `spreading` |
//!
//! The answers come from the notes that every run keeps, and from the last states of the nodes. They need no log of the run, so a
//! sweep gives the same answers as a report. [`Ending`] says which waits are *long*.

mod agreement;
mod spreading;

use orrery_run::runner::{Lives, Runner};
use orrery_run::verdict::{Answer, Question};
use orrery_sim::units::{Fact, FactKind, Key, Purpose, TakenStep, UnitKind};
use orrery_sim::{NodeId, SimTime};

pub(super) use agreement::choices;

use super::Ending;
use super::log::Mark;
use super::service::Availability;

/// The answer that the units of one kind give.
pub(crate) struct Decision {
    pub kind: &'static UnitKind,
    pub question: Question,
    pub answer: Answer,
    /// When the log has last grown, if the units are the entries of a log.
    pub last: Option<SimTime>,
    /// The running nodes that have waited long at the end.
    pub stuck: Vec<Stuck>,
}

impl Decision {
    const fn new(kind: &'static UnitKind, question: Question, answer: Answer) -> Self {
        Self { kind, question, answer, last: None, stuck: vec![] }
    }
}

/// A node that still waits at the end of the run.
pub(crate) struct Stuck {
    pub node: NodeId,
    /// The unit in which the node waits.
    pub key: Key,
    /// What the node waits for, such as `the decision`.
    pub awaited: &'static str,
    pub since: SimTime,
}

/// A run that has reached its end.
pub(crate) struct Finished<'a> {
    pub runner: &'a Runner,
    pub lives: &'a Lives,
    pub service: &'a Availability,
    pub ending: Ending,
}

impl Finished<'_> {
    /// A decision for each kind of unit that answers a question, unless the run had no work of that kind.
    pub(crate) fn decisions(&self) -> Vec<Decision> {
        let decide = |kind: &'static UnitKind| match kind.purpose {
            Purpose::Value => self.is_value_chosen(kind),
            Purpose::Log => self.has_log_grown(kind),
            Purpose::Transaction => self.have_transactions_ended(kind),
            Purpose::Update => self.have_updates_spread(kind),
            Purpose::Crash => self.are_crashes_detected(kind),
            Purpose::Suspicion => Some(self.are_suspicions_accurate(kind)),
            _ => None,
        };
        self.kinds().iter().filter_map(decide).collect()
    }

    fn kinds(&self) -> &'static [UnitKind] {
        self.runner.definition().base().map_or(&[], |base| base.units)
    }

    /// The marks that the run's notes show, in order. A step that shows only in a message or a record is not among them.
    fn noted_marks(&self, kind: &UnitKind) -> impl Iterator<Item = Mark> {
        self.runner.notes().iter().filter_map(|entry| {
            let taken = self.read(kind, entry.node, FactKind::Noted(&entry.note))?;
            Some(Mark { event: entry.event, time: entry.time, node: entry.node, taken })
        })
    }

    /// Asks the protocol which step of a unit a fact about `node` is.
    fn read(&self, kind: &UnitKind, node: NodeId, fact: FactKind<'_>) -> Option<TakenStep> {
        (kind.read)(&Fact::new(node, fact, self.runner.world().config(node)))
    }

    /// Each running node, with the steps at which its last state shows it to be.
    fn last_steps(&self, kind: &UnitKind) -> impl Iterator<Item = (NodeId, Vec<TakenStep>)> {
        self.runner.world().up().map(|(node, state)| (node, (kind.held)(state)))
    }

    /// Keeps the waits that are long. A run always ends in the middle of some work, and that work is not stuck.
    fn long_waits(&self, mut waits: Vec<Stuck>) -> Vec<Stuck> {
        waits.retain(|wait| self.ending.is_long_after(wait.since));
        waits
    }
}
