//! What [`Checks::always`] carries beside the names of invariants.

use orrery_sim::Duration;
use serde_json::json;

use crate::run::spec::CheckSpec;
use crate::run::spec::case::{Administration, Checks, Goal, Lasting, StateCheck, Swarm};
use crate::run::spec::never::Never;

const ALL_INVARIANTS: &str = "(all invariants)";
const CONFORMANCE: &str = "(conformance rules)";
const ORACLES: &str = "(oracles)";
/// The beginning of an entry for a harmless kind of suspect.
const HARMLESS: &str = "(harmless) ";
/// The same for an ignored rule.
const IGNORED: &str = "(ignored) ";
/// The beginning of an entry for a check of fields. Its JSON follows.
const STATE: &str = "(state) ";
/// The same for what must never happen.
const NEVER: &str = "(never) ";
/// The same for a goal's name with the fields that must converge.
const CONVERGING: &str = "(converging) ";
/// The same for the administrative requests and the members.
const ADMINISTRATION: &str = "(administration) ";

/// The beginning of an entry for a goal that must last. The goal's name follows.
const fn prefix(lasting: Lasting) -> &'static str {
    match lasting {
        Lasting::Stays => "(stays) ",
        Lasting::Recurs => "(recurs) ",
    }
}

impl From<Checks> for CheckSpec {
    fn from(checks: Checks) -> Self {
        let of_list = decode(&checks);
        Self {
            linearizable: checks.linearizable,
            at_once: checks.at_once,
            is_model_guessed: checks.is_model_guessed,
            history: checks.history,
            goals: checks.goals,
            sometimes: checks.sometimes,
            harmless: checks.harmless,
            statistics: checks.statistics,
            ..of_list
        }
    }
}

impl From<CheckSpec> for Checks {
    fn from(spec: CheckSpec) -> Self {
        Self {
            always: encode(&spec),
            linearizable: spec.linearizable,
            at_once: spec.at_once,
            is_model_guessed: spec.is_model_guessed,
            history: spec.history,
            goals: spec.goals,
            sometimes: spec.sometimes,
            harmless: spec.harmless,
            statistics: spec.statistics,
        }
    }
}

/// The checks that the list stands for, without the others.
fn decode(checks: &Checks) -> CheckSpec {
    let mut spec = if checks.always.is_some() { CheckSpec::none() } else { CheckSpec::default() };
    for entry in checks.always.iter().flatten() {
        let of_goal = |lasting| Some((lasting, entry.strip_prefix(prefix(lasting))?.into()));
        let of_state = || serde_json::from_str(entry.strip_prefix(STATE)?).ok();
        let of_never = || serde_json::from_str(entry.strip_prefix(NEVER)?).ok();
        let of_converging = || serde_json::from_str(entry.strip_prefix(CONVERGING)?).ok();
        let of_administration = || serde_json::from_str(entry.strip_prefix(ADMINISTRATION)?).ok();
        if entry == ALL_INVARIANTS {
            spec.invariants = None;
        } else if entry == CONFORMANCE {
            spec.has_conformance = true;
        } else if entry == ORACLES {
            spec.has_oracles = true;
        } else if let Some(kind) = entry.strip_prefix(HARMLESS) {
            spec.harmless_suspects.push(kind.into());
        } else if let Some(rule) = entry.strip_prefix(IGNORED) {
            spec.ignored.push(rule.into());
        } else if let Some(check) = of_state() {
            spec.state_checks.push(check);
        } else if let Some(rule) = of_never() {
            spec.never.push(rule);
        } else if let Some(goal) = of_converging() {
            spec.converging.push(goal);
        } else if let Some(administration) = of_administration() {
            spec.administration = administration;
        } else if let Some(goal) = Lasting::ALL.into_iter().find_map(of_goal) {
            spec.lasting_goals.push(goal);
        } else if let Some(names) = &mut spec.invariants {
            names.push(entry.clone());
        }
    }
    spec
}

fn encode(spec: &CheckSpec) -> Option<Vec<String>> {
    let mut entries = spec.invariants.clone().unwrap_or_else(|| vec![ALL_INVARIANTS.into()]);
    entries.extend(spec.has_conformance.then(|| CONFORMANCE.into()));
    entries.extend(spec.has_oracles.then(|| ORACLES.into()));
    entries.extend(spec.harmless_suspects.iter().map(|kind| format!("{HARMLESS}{kind}")));
    entries.extend(spec.ignored.iter().map(|rule| format!("{IGNORED}{rule}")));
    entries.extend(spec.lasting_goals.iter().map(|(how, goal)| format!("{}{goal}", prefix(*how))));
    entries.extend(spec.state_checks.iter().map(|check| format!("{STATE}{}", json!(check))));
    entries.extend(spec.never.iter().map(|rule| format!("{NEVER}{}", json!(rule))));
    entries.extend(spec.converging.iter().map(|goal| format!("{CONVERGING}{}", json!(goal))));
    if spec.administration != Administration::default() {
        entries.push(format!("{ADMINISTRATION}{}", json!(spec.administration)));
    }
    (entries != [ALL_INVARIANTS]).then_some(entries)
}

impl Checks {
    /// Changes what the list stands for. All of it is decoded and encoded, so no change loses another part.
    fn edit(&mut self, change: impl FnOnce(&mut CheckSpec)) {
        let mut spec = decode(self);
        change(&mut spec);
        self.always = encode(&spec);
    }

    /// The names of the invariants to check; `None` for all of them.
    pub fn invariants(&self) -> Option<Vec<String>> {
        decode(self).invariants
    }

    /// Chooses the invariants to check; `None` for all of them. The other checks stay.
    pub fn set_invariants(&mut self, invariants: Option<Vec<String>>) {
        self.edit(|spec| spec.invariants = invariants);
    }

    /// Whether runs check the protocol's conformance rules.
    pub fn has_conformance(&self) -> bool {
        decode(self).has_conformance
    }

    /// Makes runs check the protocol's [conformance rules](orrery_sim::Conformance) too.
    pub fn add_conformance(&mut self) {
        self.edit(|spec| spec.has_conformance = true);
    }

    /// Whether runs fail at the verdict of an [oracle](crate::hunt::Oracle).
    pub fn has_oracles(&self) -> bool {
        decode(self).has_oracles
    }

    /// Makes runs and hunts fail at the verdict of an [oracle](crate::hunt::Oracle).
    pub fn add_oracles(&mut self) {
        self.edit(|spec| spec.has_oracles = true);
    }

    /// The kinds of [suspects](crate::hunt::Suspect), and the oracles, that were declared harmless.
    pub fn harmless_suspects(&self) -> Vec<String> {
        decode(self).harmless_suspects
    }

    /// Declares a kind of [suspect](crate::hunt::Suspect) harmless, or all kinds of the oracle with this name.
    pub fn add_harmless_suspect(&mut self, kind: &str) {
        self.edit(|spec| spec.harmless_suspects.push(kind.into()));
    }

    /// The rules that are [ignored](Self::set_ignored).
    pub fn ignored(&self) -> Vec<String> {
        decode(self).ignored
    }

    /// Lets runs go on after a violation of these rules, so that another one can fail them. Such a run cannot pass. Goals are not
    /// affected.
    pub fn set_ignored(&mut self, rules: Vec<String>) {
        self.edit(|spec| spec.ignored = rules);
    }

    /// The invariants over fields of the nodes. They are checked in addition to [`invariants`](Self::invariants).
    pub fn state_checks(&self) -> Vec<StateCheck> {
        decode(self).state_checks
    }

    /// Adds an invariant over fields of the nodes, unless it is there.
    pub fn add_state_check(&mut self, check: StateCheck) {
        if !self.state_checks().contains(&check) {
            self.edit(|spec| spec.state_checks.push(check));
        }
    }

    /// Removes the invariants over fields, and returns them.
    pub(crate) fn take_state_checks(&mut self) -> Vec<StateCheck> {
        let checks = self.state_checks();
        self.edit(|spec| spec.state_checks.clear());
        checks
    }

    /// What must never happen. It is checked in addition to [`invariants`](Self::invariants).
    pub fn never(&self) -> Vec<Never> {
        decode(self).never
    }

    /// Adds something that must never happen, unless it is there.
    pub fn add_never(&mut self, rule: Never) {
        if !self.never().contains(&rule) {
            self.edit(|spec| spec.never.push(rule));
        }
    }

    /// The administrative requests, and the fields that list the members.
    pub fn administration(&self) -> Administration {
        decode(self).administration
    }

    /// Replaces them.
    pub fn set_administration(&mut self, administration: Administration) {
        self.edit(|spec| spec.administration = administration);
    }

    /// Adds the goal that these fields become equal at all members after the faults.
    pub fn add_convergence(&mut self, fields: Vec<String>, within: Option<Duration>) {
        let name = format!("convergence ({})", fields.join(", "));
        self.set_converging(&name, fields);
        self.goals.push(Goal { name, when: None, after: Some(Swarm::QUIET.into()), within });
    }

    /// The fields that the goal with this name compares, if it is one of convergence.
    pub fn converging(&self, goal: &str) -> Option<Vec<String>> {
        decode(self).converging(goal).map(<[String]>::to_vec)
    }

    /// Makes the goal with this name wait for these fields to be equal at all members.
    pub fn set_converging(&mut self, goal: &str, fields: Vec<String>) {
        self.edit(|spec| spec.converging.push((goal.into(), fields)));
    }

    /// How the goal with this name must last, if it must.
    pub fn lasting(&self, goal: &str) -> Option<Lasting> {
        decode(self).lasting(goal)
    }

    /// Requires the goal with this name to last.
    pub fn set_lasting(&mut self, goal: &str, lasting: Lasting) {
        self.edit(|spec| spec.lasting_goals.push((lasting, goal.into())));
    }
}
