//! Titles and hints that follow the violated rule. Each run checks all rules, not only the one that its requirement is about.

use serde::Deserialize;

use super::{Answer, Assignment, Kind};
use crate::{Failure, Outcome};

const UNSERVED: &str = "First make every request succeed: find the one with an error or without a reply, and follow it.";
const UNDECIDED: &str = "First get a verdict: the lines above say what the run lacks.";

/// An entry of `rules` in `assignment.toml`.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Rule {
    /// The title that a failure of this rule gets.
    title: String,
    /// The hint that a failure of this rule gets. It costs no points.
    hint: String,
    /// The requirements that keep their own title and hints.
    #[serde(default)]
    pub except: Vec<String>,
    /// With `false`, a failure shows only the checker's sentence, and no events. Use this for a limit on a size, for example. The
    /// default is `true`.
    trace: Option<bool>,
}

impl Assignment {
    /// The title for a failure: that of its rule or of its requirement. `None` if neither says what is wrong.
    pub fn title_of<'a>(&'a self, outcome: &'a Outcome) -> Option<&'a str> {
        let failure = outcome.failure.as_ref()?;
        let rule = failure.rule.as_ref().and_then(|name| self.rules.get(name));
        // A search can find any mistake, and its failures have no token.
        let is_of_search = failure.token.is_none()
            && self.requirements.iter().any(|it| it.name == outcome.name && it.hunt.is_some());
        match rule {
            Some(rule) if is_of_search || !rule.except.contains(&outcome.name) => Some(&rule.title),
            _ if is_of_search || failure.is_cut_short() => None,
            _ => Some(&outcome.title),
        }
    }

    /// Whether the failing run is shrunk, and its events are shown.
    pub(crate) fn shows_trace_of(&self, failure: &Failure) -> bool {
        let rule = failure.rule.as_ref().and_then(|name| self.rules.get(name));
        rule.and_then(|rule| rule.trace).unwrap_or(true)
    }

    /// The hint of the violated rule, if the requirement's own hints are about another one.
    pub fn hint_of_rule(&self, outcome: &Outcome) -> Option<&str> {
        let failure = outcome.failure.as_ref()?;
        let Some(rule) = failure.rule.as_ref().and_then(|name| self.rules.get(name)) else {
            return self.hint_of_progress(&outcome.name, failure);
        };
        if rule.except.contains(&outcome.name) { None } else { Some(&rule.hint) }
    }

    /// The hint for a node that serves no requests, in a requirement that is about the content or the cost of replies.
    fn hint_of_progress(&self, name: &str, failure: &Failure) -> Option<&'static str> {
        let place = self.requirements.iter().position(|it| it.name == name)?;
        if self.answer != Answer::Node || self.requirements[place].kind == Kind::Liveness {
            return None;
        }
        if failure.is_unknown {
            return Some(UNDECIDED);
        }
        // The hints of the first requirement tell how to answer at all.
        if place > 0 && failure.rule.as_deref() == Some("availability") {
            Some(UNSERVED)
        } else {
            None
        }
    }
}
