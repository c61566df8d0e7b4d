//! The properties that a run checks.

use orrery_sim::ledger::Family;
use orrery_sim::{Duration, Predicate};

use crate::histories::consistency::HistoryCheck;
use crate::spec::never::Never;
use crate::spec::settings::Administration;
use crate::spec::state_check::StateCheck;
use crate::spec::swarm::Swarm;
use crate::verdict::failure::LINEARIZABILITY;

/// The properties that are checked. The default is all invariants of the protocol, and nothing else. It gains fields, so begin with
/// the default.
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a key of its own in a scenario")]
pub struct Checks {
    /// The names of the protocol's invariants to check; `None` for all of them.
    pub invariants: Option<Vec<String>>,
    /// Whether the protocol's [conformance rules](orrery_sim::Conformance) are checked too.
    pub has_conformance: bool,
    /// Whether runs and hunts fail at the verdict of an [oracle](crate::checks::oracles::Oracle).
    pub has_oracles: bool,
    /// The kinds of suspects, and the oracles, that were declared harmless.
    pub harmless_suspects: Vec<String>,
    /// A run goes on after a violation of these rules, so that another one can fail it. Such a run cannot pass. Goals are not
    /// affected.
    pub ignored: Vec<String>,
    /// The invariants over fields of the nodes.
    pub state_checks: Vec<StateCheck>,
    /// What must never happen.
    pub never: Vec<Never>,
    /// The administrative requests, and the fields that list the members.
    pub administration: Administration,
    /// The model for which the clients' history must be linearizable, such as `kv`.
    pub linearizable: Option<String>,
    /// Whether a run ends at the event that makes its history non-linearizable. Otherwise the history is checked at the
    /// end of the run.
    pub at_once: bool,
    /// Whether the nodes may promise less than `linearizable`, so that a violation makes the verdict unknown.
    pub is_model_guessed: bool,
    /// Another consistency that the clients' history must have.
    pub history: Option<HistoryCheck>,
    /// What must happen in every run.
    pub goals: Vec<Goal>,
    /// Whether the goals were written for other conditions, such as other links. A correct protocol may then miss them, so a run that
    /// does is unknown.
    pub has_tentative_goals: bool,
    /// The only seed for which the goals and the expected verdict were written, if they do not hold for all.
    pub only_seed: Option<u64>,
    /// The goals that must last, by their names.
    pub lasting_goals: Vec<(Lasting, String)>,
    /// The fields that must become equal at all members, by the names of their goals.
    pub converging: Vec<(String, Vec<String>)>,
    /// Probes that some run of a sweep must reach.
    pub sometimes: Vec<String>,
    /// Fault families that may have no effect in any run of a sweep, because the protocol does not use what they
    /// affect.
    pub harmless: Vec<Family>,
    /// The statistics to show; all if empty.
    pub statistics: Vec<String>,
}

impl Checks {
    /// No check at all, not even the protocol's invariants.
    pub fn none() -> Self {
        Self { invariants: Some(vec![]), ..Self::default() }
    }

    /// Adds an invariant over fields of the nodes, unless it is there.
    pub fn add_state_check(&mut self, check: StateCheck) {
        if !self.state_checks.contains(&check) {
            self.state_checks.push(check);
        }
    }

    /// Adds something that must never happen, unless it is there.
    pub fn add_never(&mut self, rule: Never) {
        if !self.never.contains(&rule) {
            self.never.push(rule);
        }
    }

    /// Adds the goal that these fields become equal at all members after the faults.
    pub fn add_convergence(&mut self, fields: Vec<String>, within: Option<Duration>) {
        let name = format!("convergence ({})", fields.join(", "));
        self.set_converging(&name, fields);
        self.goals.push(Goal { name, when: None, after: Some(Swarm::QUIET.into()), within });
    }

    /// The fields that the goal with this name compares, if it is one of convergence.
    pub fn converging(&self, goal: &str) -> Option<&[String]> {
        self.converging.iter().find(|(name, _)| name == goal).map(|(_, fields)| &fields[..])
    }

    /// Makes the goal with this name wait for these fields to be equal at all members.
    pub fn set_converging(&mut self, goal: &str, fields: Vec<String>) {
        self.converging.push((goal.into(), fields));
    }

    /// How the goal with this name must last, if it must.
    pub fn lasting(&self, goal: &str) -> Option<Lasting> {
        let is_required = |how: &Lasting| self.lasting_goals.contains(&(*how, goal.into()));
        Lasting::ALL.into_iter().find(is_required)
    }

    /// Requires the goal with this name to last.
    pub fn set_lasting(&mut self, goal: &str, lasting: Lasting) {
        self.lasting_goals.push((lasting, goal.into()));
    }

    /// The models for which the clients' history is checked, each with the required consistency.
    pub fn judged(&self) -> impl Iterator<Item = (&str, &str)> {
        let linearizable = self.linearizable.iter().map(|model| (&**model, "linearizable"));
        linearizable.chain(self.history.iter().map(|check| (&*check.model, check.asked())))
    }

    /// Whether a run goes on after it has violated `rule`.
    #[doc(hidden)]
    pub fn ignores(&self, rule: &str) -> bool {
        self.is_guess(rule) || self.ignored.iter().any(|ignored| ignored == rule)
    }

    /// Whether the rule is only a guess at what the nodes promise.
    #[doc(hidden)]
    pub fn is_guess(&self, rule: &str) -> bool {
        self.is_model_guessed && rule == LINEARIZABILITY
    }
}

/// A goal: something that must happen in every run within a time limit.
#[derive(Clone, Debug, PartialEq)]
pub struct Goal {
    /// Its name.
    pub name: String,
    /// What must happen. If absent, the protocol's definition [recognizes](crate::protocol::definition::Definition::watch) the goal by its
    /// name.
    pub when: Option<Predicate>,
    /// The plan item at which the time limit starts. What happens before it does not count. If absent, the limit starts
    /// with the run.
    pub after: Option<String>,
    /// The time limit; the end of the run if absent.
    pub within: Option<Duration>,
}

/// Whether a goal counts from the end of the random faults.
pub(crate) fn follows_faults(goal: &Goal) -> bool {
    goal.after.as_deref() == Some(Swarm::QUIET)
}

/// How a goal must last after it was reached. Its `within` is the bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Lasting {
    /// It is true at every moment from the end of its bound to the end of the run.
    Stays,
    /// It happens again and again until the end of the run, each time within its bound.
    Recurs,
}

impl Lasting {
    /// All ways.
    pub const ALL: [Self; 2] = [Self::Stays, Self::Recurs];

    /// Its key in scenario files.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Stays => "stays",
            Self::Recurs => "recurs",
        }
    }
}
