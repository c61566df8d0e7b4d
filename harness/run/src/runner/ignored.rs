//! Lets a run go on after it has violated a rule that its case ignores. Another rule can then fail it, but it cannot pass.

use orrery_sim::Violation;

use super::Runner;
use crate::histories::history::Judgement;
use crate::verdict::node_protocol::{NODE_PROTOCOL, is_same_rule};

/// An ignored rule that a run has violated.
#[derive(Clone, PartialEq, Eq)]
pub struct Ignored {
    /// The name of the rule.
    pub rule: String,
    /// The name of the check that has the rule.
    pub property: String,
    /// Whether the rule is only a guess at what the nodes promise.
    is_guess: bool,
}

impl Ignored {
    /// Why the run cannot pass.
    pub fn reason(&self) -> String {
        reason(&self.rule, self.is_guess)
    }
}

/// Why a run that has violated this ignored rule cannot pass.
fn reason(rule: &str, is_guess: bool) -> String {
    if !is_guess {
        return format!("`{rule}` is violated, and ignored");
    }
    String::from(
        "the history is not linearizable, but the nodes may promise less: state their promise, as in \
        `check.history = { linearizable = \"kv\" }`, or write `check.history = {}` for no check",
    )
}

impl Runner {
    /// The ignored rules that the run has violated so far.
    pub fn ignored(&self) -> &[Ignored] {
        &self.ignored
    }

    /// Whether the case ignores this violated rule of `property`. If so, the violation is recorded.
    pub(super) fn ignore(&mut self, rule: &str, property: &str) -> bool {
        if !self.case.checks.ignores(rule) {
            return false;
        }
        let is_guess = self.case.checks.is_guess(rule);
        let ignored = Ignored { rule: rule.into(), property: property.into(), is_guess };
        if !self.ignored.contains(&ignored) {
            self.ignored.push(ignored);
        }
        true
    }

    /// The violations that count. The monitors of the others leave the run, because their memory assumes that the rule holds.
    pub(super) fn without_ignored(
        &mut self,
        mut violations: Vec<(usize, Violation)>,
    ) -> Vec<(usize, Violation)> {
        if violations.is_empty() || self.case.checks.ignored.is_empty() {
            return violations;
        }
        let names = self.monitors.names();
        let mut leaving = vec![];
        violations.retain(|(index, violation)| {
            let is_ignored = self.ignore(violation.rule, names[*index]);
            if is_ignored {
                leaving.push((names[*index], violation.rule));
            }
            !is_ignored
        });
        self.monitors.retain(&|name| leaving.iter().all(|(monitor, _)| *monitor != name));
        if leaving.iter().any(|(_, rule)| self.is_failure_of_program(rule)) {
            self.end_at_ignored_failure();
        }
        let remaining = self.monitors.names();
        let renumbered = |(index, violation): (usize, Violation)| {
            Some((remaining.iter().position(|name| *name == names[index])?, violation))
        };
        violations.into_iter().filter_map(renumbered).collect()
    }

    fn is_failure_of_program(&self, rule: &str) -> bool {
        self.hosted.is_some() && is_same_rule(rule, NODE_PROTOCOL)
    }

    /// Ends the run without a verdict, because a node cannot go on.
    pub(super) fn end_at_ignored_failure(&mut self) {
        if let Some(hosted) = &mut self.hosted {
            hosted.is_cut_short = true;
        }
        self.cut_short("a node has failed, which is ignored".into());
    }

    /// Leaves the check of the history with this index undecided, if its violation is ignored.
    pub(super) fn withdraw_ignored(&mut self, index: usize, judgement: &mut Judgement) {
        let Judgement::Violated(failure) = judgement else { return };
        let property = self.history_names().nth(index).unwrap_or_default();
        if self.ignore(&failure.rule, &property) {
            *judgement =
                Judgement::Unknown(reason(&failure.rule, self.case.checks.is_guess(&failure.rule)));
        }
    }
}
