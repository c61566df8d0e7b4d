//! Fills a document from a base that is a file in `scenarios/bases`, such as that of `abd` or `kafka`.
//!
//! These bases have variables, as in `servers = "$nodes - 2"`. So they are merged before the overrides and the variables are applied.

use orrery_harness::{Registry, Subject};
use orrery_sim::Duration;
use orrery_sim::ledger::Family;
use serde_json::{Value as Json, json};

use super::base::{self, base_of, starts_from_base};
use super::named::Named;
use super::names::{builtin_registry, protocol_named};
use super::{FaultKind, fault, short};
use crate::cases::catalogue::Catalogue;
use crate::cases::compare::{self, PROTOCOL};
use crate::cases::overrides::Override;
use crate::cases::scenario::{Scenario, plain};
use crate::document::error::Problems;
use crate::document::expression::sole_knob;
use crate::document::tree::{Tree, Value};

/// The parameters by which one protocol runs different algorithms, as `mutex` does by `algorithm` and `service` by `parts`.
pub(crate) const ALGORITHM_KEYS: [&str; 6] =
    ["algorithm", "variant", "kind", "method", "strategy", "parts"];

/// The keys of a base that describe its own run to people. A document does not take them.
const OWN_KEYS: [&str; 8] =
    ["title", "about", "notes", "settings", "numbers", "seed", "one_seed", "play"];

impl Scenario {
    /// Gives `document` the keys that it leaves to its named base. With random faults, they come from the name's `chaos` scenario.
    pub(crate) fn fill_from_named_base(
        &self,
        document: &mut Tree,
        overrides: &[Override],
        registry: &Registry,
    ) {
        let Some(named) = self.named_base(document, registry) else { return };
        let chaos = self.chaos_in_place_of_base(named, overrides);
        let end = self.stated_end(overrides);
        if self.is_whole_base() {
            // The document is the base itself, which gives way to the setting of its random faults.
            if chaos.is_none() {
                if let Some(end) = end {
                    base::lengthen(document, end);
                }
                return;
            }
            *document = document.made(&json!({ "title": self.title() }));
        }
        let mut setting = compare::choose(
            &chaos.clone().unwrap_or_else(|| named.document()),
            &[],
            &mut Problems::default(),
        );
        if chaos.is_some() {
            self.adapt_chaos(&mut setting, document, overrides, registry.get(named.protocol()));
        }
        if let Some(end) = end {
            base::lengthen(&mut setting, end);
        }
        fit_to(&mut setting, document);
        short::restart_crashed_roles(document);
        document.remove(PROTOCOL);
        let keys = setting.as_table().map(|table| table.keys()).unwrap_or_default();
        let keys: Vec<&str> = keys.into_iter().filter(|key| !OWN_KEYS.contains(key)).collect();
        base::merge(document, &setting, &keys);
    }

    /// The end of the run, if the user's file or an option states it.
    fn stated_end(&self, overrides: &[Override]) -> Option<Duration> {
        if self.is_whole_base() && !overrides.iter().any(Override::sets_end) {
            return None;
        }
        self.document_with(overrides).at("stop_at").and_then(Tree::as_duration)
    }

    /// The base of the name that this scenario is, or that its short file names as its protocol.
    fn named_base(&self, document: &Tree, registry: &Registry) -> Option<Named> {
        let word = document.at(PROTOCOL)?.as_text()?;
        if self.is_whole_base() {
            return Named::find(self.name()).filter(|named| named.protocol() == word);
        }
        if !starts_from_base(document)
            || self.saved_failure().is_some()
            || protocol_named(word).is_some()
        {
            return None;
        }
        let named = Named::find(word)?;
        // A user's own protocol can have such a name too, such as `lock`.
        let subject = registry.get(word).or_else(|| registry.get(named.protocol()))?;
        if subject.name() != named.protocol() || !is_builtin(subject) {
            return None;
        }
        // With `protocol = "mutex"` and `parameters.algorithm = "raymond"`, the base is that of `raymond`.
        let siblings = Named::all().filter(|other| other.protocol() == named.protocol());
        [named]
            .into_iter()
            .chain(siblings)
            .find(|base| has_algorithm_of(&base.document(), document))
    }

    fn chaos_in_place_of_base(&self, named: Named, overrides: &[Override]) -> Option<Tree> {
        let name = named.chaos.filter(|_| base::is_random(&self.document_with(overrides)))?;
        Some(base::parse(name, Catalogue::builtin().get(name)?.text()))
    }

    /// Removes what the user's own keys and options make false in the setting of the random faults.
    fn adapt_chaos(
        &self,
        chaos: &mut Tree,
        document: &Tree,
        overrides: &[Override],
        subject: Option<&Subject>,
    ) {
        if self.changes_setting(chaos, overrides, subject) {
            // Its deadlines and probes fit only its own links, clients and timeouts.
            base::loosen_goals(chaos, &self.document_with(overrides));
            chaos.remove("check.sometimes");
            chaos.set("check.harmless", chaos.made(&json!(Family::ALL.map(Family::name)[..])));
        }
        if document.at("parameters").is_some() {
            chaos.remove("swarm.adaptive");
        }
        if document.at("nodes").is_some() {
            chaos.remove("swarm.nodes");
        }
    }

    /// Whether the file or an option changes more of `chaos` than its size and its checks.
    fn changes_setting(
        &self,
        chaos: &Tree,
        overrides: &[Override],
        subject: Option<&Subject>,
    ) -> bool {
        let mut changed = chaos.clone();
        for change in overrides {
            change.apply(&mut changed, subject, &mut Problems::default());
        }
        let settings = base::INHERITED.into_iter().filter(|key| !["nodes", "check"].contains(key));
        let mut keys = settings.chain(FaultKind::all().map(FaultKind::word)).chain(base::WORLD);
        keys.any(|key| {
            let is_in_file = !self.is_whole_base() && self.document().at(key).is_some();
            is_in_file || changed.at(key).map(Tree::to_json) != chaos.at(key).map(Tree::to_json)
        })
    }
}

pub(super) fn is_builtin(subject: &Subject) -> bool {
    builtin_registry()
        .get(subject.name())
        .is_some_and(|builtin| builtin.summary() == subject.summary())
}

/// Whether `base` states each algorithm that `document` states.
fn has_algorithm_of(base: &Tree, document: &Tree) -> bool {
    ALGORITHM_KEYS.iter().all(|key| {
        let value = |tree: &Tree| tree.at(&format!("parameters.{key}")).map(Tree::to_json);
        value(document).is_none() || value(document) == value(base)
    })
}

/// Changes the `setting` of a base so that it agrees with the keys of `document`.
fn fit_to(setting: &mut Tree, document: &mut Tree) {
    base::leave_out_conflicts(setting, document, None);
    if let Some(nodes) = plain(document).at("nodes").filter(|nodes| nodes.as_count().is_some()) {
        if plain(setting).at("nodes").and_then(Tree::as_count) > nodes.as_count() {
            // They name nodes that no longer exist.
            setting.remove("clocks");
            setting.remove("links");
        }
        if let Some(knob) = setting.at("nodes").and_then(Tree::as_text).and_then(sole_knob) {
            setting.set(&format!("knobs.{knob}"), nodes.clone());
        }
    }
    if document.at("knobs").is_some_and(|knobs| knobs.as_table().is_none()) {
        *setting = plain(setting);
    }
    if let Some(end) = document.at("stop_at").and_then(Tree::as_duration) {
        short::fit_swarm(setting, end);
    } else {
        let faults = fault::read_all(&plain(document), &mut Problems::default());
        base::extend(setting, fault::last_time(&faults));
    }
    // The generals act only on the request in the plan of their base, so a plan of faults keeps it.
    if document.at("plan").is_some() && base::has_requests(setting) && !base::has_requests(document)
    {
        let items = [setting.items("plan"), document.items("plan")].concat();
        document.set("plan", Tree::new(document.place.clone(), Value::List(items)));
    }
}

/// What the base of a built-in protocol states about its clients' history.
pub(crate) struct StatedHistory {
    /// The value of `check.history`. `None` if the protocol promises no consistency that a checker knows.
    pub check: Option<Json>,
}

/// `None` if the protocol has no base.
pub(crate) fn history_of_base(subject: &Subject) -> Option<StatedHistory> {
    if let Some(base) = base_of(Some(subject)) {
        return Some(StatedHistory {
            check: base.history.map(|model| json!({ "linearizable": model })),
        });
    }
    let named = Named::all()
        .find(|named| named.protocol() == subject.name())
        .filter(|_| is_builtin(subject))?;
    Some(StatedHistory { check: named.document().at("check.history").map(Tree::to_json) })
}
