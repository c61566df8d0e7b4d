//! Recordings and saved failures of `linux` keep the revision of the simulated kernel that made them.

use orrery_harness::{Case, Subject};
use serde_json::Value as Json;

use crate::error::Problems;
use crate::overrides::Override;
use crate::read::{EVENT_BUDGET, has_slow_syncs};
use crate::scenario::{Scenario, plain};
use crate::tree::Tree;

const KEY: &str = "kernel_revision";
/// The revision of release 0.1.5, whose files name none.
const UNNAMED: u64 = 2;
const USUAL_SYNC: &str = r#"{ uniform = "1ms..20ms" }"#;

/// Gives the syncs of machines their usual time, unless the document states one.
pub(crate) fn add_usual_sync(
    document: &mut Tree,
    subject: Option<&dyn Subject>,
    problems: &mut Problems,
) {
    let Some(protocol) = subject.map(Subject::name).filter(|name| *name == "linux") else { return };
    let parameters = plain(document).at("parameters").map(Tree::to_json).unwrap_or_default();
    if has_slow_syncs(protocol, &parameters)
        && document.at("disk.sync").is_none()
        && document.at("disk").is_none_or(|disk| disk.as_table().is_some())
    {
        let usual = Override { key: "disk.sync".into(), value: USUAL_SYNC.into() };
        usual.apply(document, subject, problems);
    }
}

/// Gives the `expanded` document of a recording the revision that its overrides have selected in `document`. That document names
/// none if the run had the latest revision of its day.
pub(crate) fn copy_revision(document: &Tree, expanded: &mut Tree) {
    const PATH: &str = "parameters.kernel_revision";
    if expanded.at(PATH).is_none()
        && let Some(revision) = document.at(PATH)
    {
        expanded.set(PATH, revision.clone());
    }
}

impl Scenario {
    /// The override that selects the kernel of files that name none. `None` if this one does, or has no choice.
    #[doc(hidden)]
    pub fn kernel_if_unnamed(&self) -> Option<Override> {
        if self.document().at("parameters.kernel_revision").is_some() {
            return None;
        }
        Override::of_stored_kernel(self.protocol(), &Json::Null)
    }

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

    /// The override that selects the kernel of a stored run with these `parameters`. `None` if its protocol has no choice.
    #[doc(hidden)]
    pub fn of_stored_kernel(protocol: &str, parameters: &Json) -> Option<Self> {
        if protocol != "linux" {
            return None;
        }
        format!("parameters.{KEY}={}", parameters[KEY].as_u64().unwrap_or(UNNAMED)).parse().ok()
    }
}
