//! Notices when a run leaves the script of its scenario, whose title, sentences and goals can then be false.
//!
//! It compares the resolved run with the written one. So `--loss 40%` and `--set link.loss=40%` leave the script alike, and an option
//! that repeats a written value does not.

use orrery_explain::events::describe::is_general;
use orrery_harness::{Registry, Subject};
use orrery_run::spec::{Case, Narration};
use orrery_sim::Predicate;

use super::base::{base_of, make_goals_tentative, states_goals};
use crate::cases::catalogue::is_builtin;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::Problems;
use crate::document::tree::{Tree, Value};
use crate::format::plan_file::PlanFile;
use crate::format::read;

/// How a run differs from those that the author of its scenario has foreseen.
#[derive(Clone, Copy, Default)]
struct Departure {
    /// Its links, disks, clocks, clients or faults differ, or it ends earlier.
    conditions: bool,
    parameters: bool,
}

impl Scenario {
    /// Whether it is a built-in story, whose goals only say how that story goes.
    #[doc(hidden)]
    pub fn is_script(&self) -> bool {
        // A scenario that expects a failure may need its goals for it.
        self.has_own_story()
            && self.document().at("swarm").is_none()
            && self.document().at("expect.verdict").is_none_or(|it| it.as_text() == Some("pass"))
    }

    /// The goals in a user's file always bind.
    fn has_own_story(&self) -> bool {
        !self.is_literal() && is_builtin(self.name(), self.text())
    }

    /// Whether its title and its notes can be false with these overrides.
    pub(crate) fn is_off_script(&self, registry: &Registry, overrides: &[Override]) -> bool {
        self.has_false_notes(self.departure(registry, overrides), overrides)
    }

    /// Makes the goals of `document` tentative, and removes its notes, if these overrides can make them false.
    pub(crate) fn leave_script(
        &self,
        document: &mut Tree,
        registry: &Registry,
        overrides: &[Override],
        subject: Option<&Subject>,
    ) {
        if !self.has_own_story() && document.at("notes").is_none() {
            return;
        }
        let departure = self.departure(registry, overrides);
        if self.may_miss_goals(departure, overrides) && document.at("check.goals").is_some() {
            make_goals_tentative(document);
            document.remove("check.sometimes");
        }
        if let Some(Value::List(notes)) = document.at_mut("notes").map(|tree| &mut tree.value)
            && self.has_false_notes(departure, overrides)
        {
            notes.retain(|note| narration(note).is_some_and(|it| suits_any_run(&it, subject)));
        }
    }

    /// Records in `case` that the scenario is written for one seed, if it is. With another seed, its notes can be false.
    pub(crate) fn keep_to_own_seed(&self, case: &mut Case, subject: Option<&Subject>) {
        if self.is_about_one_seed() {
            case.checks.only_seed = Some(self.default_seed());
        }
        if case.has_other_seed() {
            case.narration.retain(|note| suits_any_run(note, subject));
        }
    }

    /// Whether a correct protocol may miss the goals. They also bind other parameters, because a story shows by its goals what a
    /// parameter is good for.
    fn may_miss_goals(&self, departure: Departure, overrides: &[Override]) -> bool {
        if states_goals(overrides) {
            return false;
        }
        if departure.conditions {
            return self.has_own_story();
        }
        let resizes =
            overrides.iter().any(|change| change.key == "nodes" && !self.has_knob("nodes"));
        let has_left = self.plan_file().map_or_else(
            || resizes && self.has_other_size(overrides),
            PlanFile::has_tentative_goals,
        );
        has_left && self.is_script()
    }

    fn has_false_notes(&self, departure: Departure, overrides: &[Override]) -> bool {
        if overrides.is_empty() || self.document().at("play").is_some() {
            return false;
        }
        // The author of a file has written its notes for all values of its variables.
        let may_resize = overrides.iter().any(|change| change.key == "nodes") || self.is_script();
        // A lesson has chosen its parameters for these notes.
        let has_other_parameters = departure.parameters && !self.is_literal();
        departure.conditions
            || has_other_parameters
            || (may_resize && !self.tells_any_size() && self.has_other_size(overrides))
    }

    /// Whether its notes count with the number of nodes, as in `note Learned #$nodes`.
    fn tells_any_size(&self) -> bool {
        let notes = self.document().items("notes");
        notes.iter().filter_map(|note| note.at("when")?.as_text()).any(|it| it.contains("$nodes"))
    }

    /// Compares the run with the one that has only the overrides which the scenario invites. The size is judged apart.
    fn departure(&self, registry: &Registry, overrides: &[Override]) -> Departure {
        let is_invited = |change: &&Override| {
            self.is_offered(change)
                || change.key == "nodes"
                || change.key.starts_with("knobs.")
                || change.sets_knob_of(self.document())
        };
        let invited: Vec<Override> = overrides.iter().filter(is_invited).cloned().collect();
        if invited.len() == overrides.len() {
            return Departure::default();
        }
        let Some(written) = self.resolved(registry, &invited) else {
            // The other overrides have mended it, as a quorum that fits a new size does.
            return Departure { conditions: false, parameters: true };
        };
        let Some(run) = self.resolved(registry, overrides) else { return Departure::default() };
        Departure {
            conditions: conditions(&run) != conditions(&written) || run.stop_at < written.stop_at,
            parameters: run.parameters != written.parameters,
        }
    }

    /// The case with these overrides, without its notes. `None` if it has an error, which making the real case reports.
    fn resolved(&self, registry: &Registry, overrides: &[Override]) -> Option<Case> {
        let unheard = &mut Problems::default();
        let (mut document, subject) = self.with_overrides(registry, overrides, unheard);
        document.remove("notes");
        let ready = self.completed(&document, subject, unheard)?;
        read::case(&ready, None, subject, unheard)
    }

    fn has_knob(&self, name: &str) -> bool {
        self.document().at("knobs").is_some_and(|knobs| knobs.at(name).is_some())
    }

    /// Whether the override selects an entry of its comparison, or a value that its `settings` offer.
    fn is_offered(&self, change: &Override) -> bool {
        let mut offers = self.header().settings.iter().filter(|offer| change.sets(&offer.key.name));
        change.chooses() || offers.any(|offer| offer.values.iter().any(|it| it.0 == change.value))
    }

    /// Whether the number of nodes is neither the file's own nor one that it offers.
    fn has_other_size(&self, overrides: &[Override]) -> bool {
        let offered: Vec<Override> =
            overrides.iter().filter(|change| self.is_offered(change)).cloned().collect();
        let nodes = |overrides| self.document_with(overrides).at("nodes").and_then(Tree::as_count);
        offered.len() < overrides.len() && nodes(&offered) != nodes(overrides)
    }
}

/// All that the nodes of `case` meet, as a text, because parts of a case have no `==`. A scenario with a swarm is written for any faults
/// that a swarm can draw, so only its presence counts.
fn conditions(case: &Case) -> String {
    let Case { tie, links, clocks, wall_clocks, disk, clients, plan, swarm, liveness, .. } = case;
    format!(
        "{:?}",
        (tie, links, clocks, wall_clocks, disk, clients, plan, swarm.is_some(), liveness)
    )
}

/// Whether a note stays in a run that has left its script. If the protocol has a base, none does, and the base tells the run.
fn suits_any_run(note: &Narration, subject: Option<&Subject>) -> bool {
    base_of(subject).is_none() && is_general(note)
}

fn narration(note: &Tree) -> Option<Narration> {
    let when = Predicate::parse(note.at("when")?.as_text()?).ok()?;
    Some(Narration { when, say: note.at("say")?.as_text()?.into() })
}
