//! Notices when a run leaves the script of its scenario, whose sentences and goals can then be false.

use orrery_explain::events::describe::is_general;
use orrery_harness::Subject;
use orrery_run::spec::Narration;
use orrery_sim::Predicate;

use super::base::base_of;
use super::{RANDOM_FAULTS, short};
use crate::cases::catalogue::is_builtin;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::tree::{Tree, Value};

impl Scenario {
    /// Whether it is a built-in story, whose goals only say how that story goes.
    #[doc(hidden)]
    pub fn is_script(&self) -> bool {
        // A scenario that expects a failure may need its goals for it.
        self.has_own_story()
            && self.document().at("swarm").is_none()
            && self.document().at("expect.verdict").is_none_or(|it| it.as_text() == Some("pass"))
    }

    /// The goals in a user's file are always checks.
    fn has_own_story(&self) -> bool {
        !self.is_literal() && is_builtin(self.name(), self.text())
    }

    /// Whether it has goals, and a run with these overrides leaves them out.
    #[doc(hidden)]
    pub fn drops_goals(&self, overrides: &[Override]) -> bool {
        let has_left = if self.has_other_conditions(overrides) {
            self.has_own_story()
        } else if let Some(plan) = self.plan_file() {
            plan.drops_goals() && self.is_script()
        } else {
            let resizes =
                overrides.iter().any(|change| change.key == "nodes" && !self.has_knob("nodes"));
            resizes && self.is_script() && self.has_other_size(overrides)
        };
        has_left
            && overrides.iter().all(|change| !change.key.starts_with("check.goals"))
            && self.has_goals(overrides)
    }

    pub(crate) fn has_goals(&self, overrides: &[Override]) -> bool {
        !self.document_with(overrides).items("check.goals").is_empty()
    }

    /// Whether its title and its notes can be false with these overrides.
    pub(crate) fn is_off_script(&self, overrides: &[Override]) -> bool {
        if overrides.is_empty() || self.document().at("play").is_some() {
            return false;
        }
        // The author of a file has written its notes for all values of its variables.
        let may_resize = overrides.iter().any(|change| change.key == "nodes") || self.is_script();
        self.has_other_conditions(overrides)
            || (may_resize && !self.tells_any_size() && self.has_other_size(overrides))
    }

    /// Whether its notes count with the number of nodes, as in `note Learned #$nodes`.
    fn tells_any_size(&self) -> bool {
        let notes = self.document().items("notes");
        notes.iter().filter_map(|note| note.at("when")?.as_text()).any(|it| it.contains("$nodes"))
    }

    pub(super) fn has_other_conditions(&self, overrides: &[Override]) -> bool {
        overrides.iter().any(|change| {
            let is_short =
                short::path_of(&change.key).is_some() && !change.sets_knob_of(self.document());
            is_short || change.fault().is_some() || change.key == RANDOM_FAULTS
        })
    }

    fn has_knob(&self, name: &str) -> bool {
        self.document().at("knobs").is_some_and(|knobs| knobs.at(name).is_some())
    }

    /// Whether the number of nodes is neither the file's own nor one that it offers.
    fn has_other_size(&self, overrides: &[Override]) -> bool {
        let is_offered = |change: &&Override| {
            let mut offers =
                self.header().settings.iter().filter(|offer| change.sets(&offer.key.name));
            change.chooses()
                || offers.any(|offer| offer.values.iter().any(|it| it.0 == change.value))
        };
        let offered: Vec<Override> = overrides.iter().filter(is_offered).cloned().collect();
        let nodes = |overrides| self.document_with(overrides).at("nodes").and_then(Tree::as_count);
        offered.len() < overrides.len() && nodes(&offered) != nodes(overrides)
    }

    /// Removes the goals and notes of `document` that these overrides can make false.
    pub(crate) fn leave_script(
        &self,
        document: &mut Tree,
        overrides: &[Override],
        subject: Option<&Subject>,
    ) {
        if self.drops_goals(overrides) {
            document.remove("check.goals");
            document.remove("check.sometimes");
        }
        if let Some(Value::List(notes)) = document.at_mut("notes").map(|tree| &mut tree.value)
            && self.is_off_script(overrides)
        {
            // Without notes, the base tells the run.
            let has_base = base_of(subject).is_some();
            notes.retain(|note| !has_base && narration(note).is_some_and(|it| is_general(&it)));
        }
    }
}

fn narration(note: &Tree) -> Option<Narration> {
    let when = Predicate::parse(note.at("when")?.as_text()?).ok()?;
    Some(Narration { when, say: note.at("say")?.as_text()?.into() })
}
