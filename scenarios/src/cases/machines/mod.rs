//! The defaults that only scenarios of Linux machines have.

mod migrate;

use orrery_harness::Subject;
use orrery_run::spec::Case;

use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::Problems;
use crate::document::tree::Tree;
use crate::format::read::{EVENT_BUDGET, has_slow_syncs};

const USUAL_SYNC: &str = r#"{ uniform = "1ms..20ms" }"#;

/// Gives the syncs of machines their usual time, unless the document states one.
pub(crate) fn add_usual_sync(
    document: &mut Tree,
    subject: Option<&Subject>,
    problems: &mut Problems,
) {
    if subject.is_some_and(|subject| has_slow_syncs(subject.name()))
        && document.at("disk.sync").is_none()
        && document.at("disk").is_none_or(|disk| disk.as_table().is_some())
    {
        let usual = Override { key: "disk.sync".into(), value: USUAL_SYNC.into() };
        usual.apply(document, subject, problems);
    }
}

impl Scenario {
    /// The override that isolates the client of `linux`, unless the scenario decides that itself.
    #[doc(hidden)]
    pub fn isolation_if_unnamed(&self) -> Option<Override> {
        const PATH: &str = "parameters.isolate_client";
        if self.protocol() != "linux" || self.document().at(PATH).is_some() {
            return None;
        }
        format!("{PATH}=true").parse().ok()
    }
}

impl Override {
    /// The overrides with which the `event_budget` that a case of machines states counts only their messages.
    #[doc(hidden)]
    pub fn for_budget_of_messages(case: &Case) -> Vec<Self> {
        let set = |key: &str, value: u64| Self { key: key.into(), value: value.to_string() };
        let mut overrides = vec![];
        if case.event_budget < EVENT_BUDGET {
            overrides.push(set("event_budget", EVENT_BUDGET));
        }
        if case.event_budget != EVENT_BUDGET && case.parameters["message_budget"].is_null() {
            overrides.push(set("message_budget", case.event_budget));
        }
        overrides
    }
}
