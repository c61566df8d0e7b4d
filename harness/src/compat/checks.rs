//! What [`Checks::always`] carries beside the names of invariants.

use crate::run::case::{Checks, Lasting, StateCheck};
use crate::run::never::Never;

const ALL_INVARIANTS: &str = "(all invariants)";
const CONFORMANCE: &str = "(conformance rules)";
const ORACLES: &str = "(oracles)";
/// The beginning of an entry for a harmless kind of suspect.
const HARMLESS: &str = "(harmless) ";
/// The beginning of an entry for a check of fields. Its JSON follows.
const STATE: &str = "(state) ";
/// The same for what must never happen.
const NEVER: &str = "(never) ";

/// The beginning of an entry for a goal that must last. The goal's name follows.
const fn prefix(lasting: Lasting) -> &'static str {
    match lasting {
        Lasting::Stays => "(stays) ",
        Lasting::Recurs => "(recurs) ",
    }
}

/// The meaning of the list. Every change decodes and encodes all of it, so none loses another part.
#[derive(Default)]
struct Selection {
    /// `None` for all.
    invariants: Option<Vec<String>>,
    has_conformance: bool,
    has_oracles: bool,
    harmless: Vec<String>,
    state: Vec<StateCheck>,
    never: Vec<Never>,
    lasting: Vec<(Lasting, String)>,
}

impl Selection {
    fn decode(checks: &Checks) -> Self {
        let mut selection =
            Self { invariants: checks.always.as_ref().map(|_| vec![]), ..Self::default() };
        for entry in checks.always.iter().flatten() {
            let of_goal = |lasting| Some((lasting, entry.strip_prefix(prefix(lasting))?.into()));
            let of_state = || serde_json::from_str(entry.strip_prefix(STATE)?).ok();
            let of_never = || serde_json::from_str(entry.strip_prefix(NEVER)?).ok();
            if entry == ALL_INVARIANTS {
                selection.invariants = None;
            } else if entry == CONFORMANCE {
                selection.has_conformance = true;
            } else if entry == ORACLES {
                selection.has_oracles = true;
            } else if let Some(kind) = entry.strip_prefix(HARMLESS) {
                selection.harmless.push(kind.into());
            } else if let Some(check) = of_state() {
                selection.state.push(check);
            } else if let Some(rule) = of_never() {
                selection.never.push(rule);
            } else if let Some(goal) = Lasting::ALL.into_iter().find_map(of_goal) {
                selection.lasting.push(goal);
            } else if let Some(names) = &mut selection.invariants {
                names.push(entry.clone());
            }
        }
        selection
    }

    fn encode(self) -> Option<Vec<String>> {
        let mut entries = self.invariants.unwrap_or_else(|| vec![ALL_INVARIANTS.into()]);
        entries.extend(self.has_conformance.then(|| CONFORMANCE.into()));
        entries.extend(self.has_oracles.then(|| ORACLES.into()));
        entries.extend(self.harmless.iter().map(|kind| format!("{HARMLESS}{kind}")));
        entries.extend(self.lasting.iter().map(|(how, goal)| format!("{}{goal}", prefix(*how))));
        entries
            .extend(self.state.iter().map(|check| format!("{STATE}{}", serde_json::json!(check))));
        entries.extend(self.never.iter().map(|rule| format!("{NEVER}{}", serde_json::json!(rule))));
        (entries != [ALL_INVARIANTS]).then_some(entries)
    }
}

impl Checks {
    /// The names of the invariants to check; `None` for all of them.
    pub fn invariants(&self) -> Option<Vec<String>> {
        Selection::decode(self).invariants
    }

    /// Chooses the invariants to check; `None` for all of them. The other checks stay.
    pub fn set_invariants(&mut self, invariants: Option<Vec<String>>) {
        self.always = Selection { invariants, ..Selection::decode(self) }.encode();
    }

    /// Whether runs check the protocol's conformance rules.
    pub fn has_conformance(&self) -> bool {
        Selection::decode(self).has_conformance
    }

    /// Makes runs check the protocol's [conformance rules](orrery_sim::Conformance) too.
    pub fn add_conformance(&mut self) {
        self.always = Selection { has_conformance: true, ..Selection::decode(self) }.encode();
    }

    /// Whether runs fail at the verdict of an [oracle](crate::hunt::Oracle).
    pub fn has_oracles(&self) -> bool {
        Selection::decode(self).has_oracles
    }

    /// Makes runs and hunts fail at the verdict of an [oracle](crate::hunt::Oracle).
    pub fn add_oracles(&mut self) {
        self.always = Selection { has_oracles: true, ..Selection::decode(self) }.encode();
    }

    /// The kinds of [suspects](crate::hunt::Suspect), and the oracles, that were declared harmless.
    pub fn harmless_suspects(&self) -> Vec<String> {
        Selection::decode(self).harmless
    }

    /// Declares a kind of [suspect](crate::hunt::Suspect) harmless, or all kinds of the oracle with this name.
    pub fn add_harmless_suspect(&mut self, kind: &str) {
        let mut selection = Selection::decode(self);
        selection.harmless.push(kind.into());
        self.always = selection.encode();
    }

    /// The invariants over fields of the nodes. They are checked in addition to [`invariants`](Self::invariants).
    pub fn state_checks(&self) -> Vec<StateCheck> {
        Selection::decode(self).state
    }

    /// Adds an invariant over fields of the nodes, unless it is there.
    pub fn add_state_check(&mut self, check: StateCheck) {
        let mut selection = Selection::decode(self);
        if !selection.state.contains(&check) {
            selection.state.push(check);
        }
        self.always = selection.encode();
    }

    /// Removes the invariants over fields, and returns them.
    pub(crate) fn take_state_checks(&mut self) -> Vec<StateCheck> {
        let mut selection = Selection::decode(self);
        let checks = std::mem::take(&mut selection.state);
        self.always = selection.encode();
        checks
    }

    /// What must never happen. It is checked in addition to [`invariants`](Self::invariants).
    pub fn never(&self) -> Vec<Never> {
        Selection::decode(self).never
    }

    /// Adds something that must never happen, unless it is there.
    pub fn add_never(&mut self, rule: Never) {
        let mut selection = Selection::decode(self);
        if !selection.never.contains(&rule) {
            selection.never.push(rule);
        }
        self.always = selection.encode();
    }

    /// How the goal with this name must last, if it must.
    pub fn lasting(&self, goal: &str) -> Option<Lasting> {
        let required = Selection::decode(self).lasting;
        Lasting::ALL.into_iter().find(|lasting| required.contains(&(*lasting, goal.into())))
    }

    /// Requires the goal with this name to last.
    pub fn set_lasting(&mut self, goal: &str, lasting: Lasting) {
        let mut selection = Selection::decode(self);
        selection.lasting.push((lasting, goal.into()));
        self.always = selection.encode();
    }
}
