//! The events after the `@` of a fault: the moments that a protocol's units declare, and predicates.

use orrery_harness::Subject;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, RunOptions};
use orrery_sim::Predicate;
use orrery_sim::base::Base;
use orrery_sim::plan::{Action, Item, Trigger};
use orrery_sim::predicate::EventKind;
use orrery_sim::units::Moment;

use super::fault::{self, Begin};
use super::who::{Planned, Who};
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::{Problems, ScenarioErrors};
use crate::document::tree::Tree;
use crate::support::algorithms::Algorithm;
use crate::support::usual::normal;

fn moments_of(subject: Option<&Subject>) -> Vec<&'static Moment> {
    let base = subject.and_then(|subject| subject.definition().base());
    base.into_iter().flat_map(Base::moments).collect()
}

/// The moment with this name. `pre-commit` is `precommit`.
fn named(moments: &[&'static Moment], word: &str) -> Option<&'static Moment> {
    let letters = |name: &str| normal(name).replace('-', "");
    moments.iter().copied().find(|moment| letters(moment.name) == letters(word))
}

/// The predicate that `text` stands for. The reader of the plan checks it.
pub(super) fn predicate(text: &str, tree: &Tree, who: &Who<'_>) -> Planned<String> {
    let Who { subject, nodes, .. } = *who;
    let mut moments = moments_of(subject);
    if let Some(moment) = named(&moments, text) {
        return Ok(moment.predicate(nodes.unwrap_or(1)));
    }
    let is_word = text.chars().all(|it| it.is_alphanumeric() || matches!(it, '-' | '_'));
    if !is_word || subject.is_none() || EventKind::of_word(text).is_some() {
        return Ok(text.into());
    }
    moments.retain(|moment| who.algorithm.has(moment.name));
    let mut help = vec![String::from("write a time (`2s`), or an event (`deliver to n2`)")];
    if !moments.is_empty() {
        help[0].push_str(", or one of the protocol's moments:");
    }
    help.extend(moments.iter().map(|moment| format!("{}: {}", moment.name, moment.meaning)));
    let problem = tree.problem(format!("there is no moment `{text}`")).help(help.join("\n"));
    // A similar word can mean another step, as `prepared` does beside `prepare`. So only the verb of a moment is corrected.
    let participles = ["d", "ed", "ted"].map(|ending| format!("{text}{ending}"));
    Err(match participles.iter().find_map(|word| named(&moments, word)) {
        Some(moment) => problem.fix(&format!("@{text}"), &format!("@{}", moment.name)).into(),
        None => problem.into(),
    })
}

/// Whether a crash that begins so leaves the write of its moment on the disk.
pub(super) fn keeps_write(begin: &Begin, subject: Option<&Subject>) -> bool {
    let Begin::Event(text) = begin else { return false };
    named(&moments_of(subject), text).is_some_and(|moment| moment.keeps_write)
}

/// The role that `role` means at the beginning of a fault. A bank of `commit` has another one from its vote to the decision.
pub(super) fn role_at(begin: &Begin, role: String, subject: Option<&Subject>) -> String {
    let Begin::Event(text) = begin else { return role };
    let moment = named(&moments_of(subject), text);
    let has_voted = moment.is_some_and(|it| !["prepare", "aborted"].contains(&it.name));
    let is_bank = role == "participant" && subject.is_some_and(|it| it.name() == "commit");
    if is_bank && has_voted { "uncertain".into() } else { role }
}

impl Scenario {
    /// Checks that each moment which a fault names comes in the run of `case`. If any is named, it repeats the run.
    ///
    /// # Errors
    /// For each moment that never comes, with those that do.
    #[doc(hidden)]
    pub fn check_moments(
        &self,
        case: &Case,
        overrides: &[Override],
        subject: &Subject,
    ) -> Result<(), ScenarioErrors> {
        let moments = moments_of(Some(subject));
        let faults = fault::read_all(&self.document_with(overrides), &mut Problems::default());
        let mut problems = Problems::default();
        let mut reached = None;
        for fault in &faults {
            let Begin::Event(text) = &fault.when.begin else { continue };
            let Some(moment) = named(&moments, text) else { continue };
            let reached = reached.get_or_insert_with(|| reached_in(case, subject, &moments));
            let Some(reached) = reached.as_ref().filter(|it| !it.contains(&moment.name)) else {
                continue;
            };
            let algorithm = Algorithm::of(Some(subject), &case.parameters);
            let mut message = format!("the moment `{}` never comes in this run", moment.name);
            if !algorithm.has(moment.name) {
                message.push_str(": it belongs to another variant of the protocol");
            }
            let mut help = vec![String::from("the protocol's moments are:")];
            let own = moments.iter().filter(|moment| algorithm.has(moment.name));
            help.extend(own.map(|Moment { name, meaning, .. }| {
                let fate = if reached.contains(name) { "" } else { " (not in this run)" };
                format!("{name}: {meaning}{fate}")
            }));
            problems.push(fault.tree.problem(message).help(help.join("\n")));
        }
        if problems.is_empty() {
            return Ok(());
        }
        Err(problems.into_errors(self.name(), &self.text().into()))
    }
}

/// The names of the moments that come in the run of `case`. `None` if it cannot be made.
fn reached_in(
    case: &Case,
    subject: &Subject,
    moments: &[&'static Moment],
) -> Option<Vec<&'static str>> {
    let name_of = |moment: &Moment| format!("moment_{}", moment.name);
    let vocabulary = subject.vocabulary()?;
    let mut case = case.clone();
    for moment in moments {
        let predicate = Predicate::parse(&moment.predicate(case.nodes)).ok()?;
        let trigger = Trigger::When(predicate.in_words_of(&vocabulary).ok()?);
        let name = Some(name_of(moment));
        case.interventions.push(Item { name, trigger, within: None, action: Action::Moment });
    }
    let definition = subject.definition();
    let mut runner = Runner::new(definition, &case, &RunOptions::default()).ok()?;
    while runner.step() {}
    let world = runner.world();
    let missed: Vec<_> =
        world.undone_items().into_iter().map(|index| &world.items()[index].name).collect();
    let reached = moments.iter().filter(|moment| !missed.contains(&&Some(name_of(moment))));
    Some(reached.map(|moment| moment.name).collect())
}
