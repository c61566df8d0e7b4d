//! A kind of step that an oracle doubts, and from which no harm was seen.
//!
//! A suspect is stored as the seed of its campaign. Its short run is made by repeating that campaign, so a progress
//! file holds no episodes.

use super::found::ShrunkFailure;
use super::search::Worlds;
use crate::find::adversary::dice::Dice;
use crate::find::adversary::{self, Arena, Sighting};
use crate::find::counterexample::Counterexample;
use crate::find::subject::Subject;
use crate::run::checks::oracles::Oracle;
use crate::run::spec::case::{Case, CaseError};
use crate::run::verdict::report::Report;
use crate::support::text::one_line;
use crate::view::trace::Extras;

/// The most lines that are printed of an example.
const LINES: usize = 12;

/// A kind of step that is often a mistake. It is no failure: a correct protocol can take such steps too.
#[derive(Clone, Copy, Debug)]
pub struct Suspect<'a> {
    pub(super) kind: &'a str,
    pub(super) sighting: &'a Sighting,
}

impl<'a> Suspect<'a> {
    /// The [oracle](super::Oracle), and the field or the kind of message: `stale-reply/Ack`.
    pub const fn kind(&self) -> &'a str {
        self.kind
    }

    /// Whether most correct protocols take such steps: stale replies and late duplicates. Reports list them only on request.
    pub fn is_common(&self) -> bool {
        matches!(Oracle::of_kind(self.kind), Some(Oracle::StaleReply | Oracle::LateDuplicate))
    }

    /// One such step, in a sentence.
    pub fn fact(&self) -> &'a str {
        &self.sighting.fact
    }

    /// What is printed about it: the end of the story of its [example](Self::example), or else its fact.
    pub fn lines(&self, example: Option<&ShrunkFailure>) -> Vec<String> {
        let Some(example) = example else { return vec![format!("  - {}", one_line(self.fact()))] };
        let (earlier, last) = example.story.split_at(example.story.len().saturating_sub(LINES));
        let mut lines = vec![format!("  {}", example.setting())];
        lines.extend((!earlier.is_empty()).then(|| format!("  .. {} more", earlier.len())));
        lines.extend_from_slice(last);
        lines
    }

    /// A short run that ends with such a step. `subject` and `worlds` are those of the search. `None` if the step does not
    /// repeat, because they have changed.
    ///
    /// # Errors
    /// If the world cannot be run.
    pub fn example(
        &self,
        subject: &Subject,
        worlds: &Worlds<'_>,
    ) -> Result<Option<ShrunkFailure>, CaseError> {
        let Sighting { seed, events, .. } = *self.sighting;
        let world = Case { seed, ..worlds(seed)? };
        let definition = subject.definition();
        let arena = Arena::new(definition, &world, &mut Dice::new(seed, 0))?;
        let example = arena.map(|arena| adversary::example(arena, self.kind, events));
        let Some((case, report, step)) = example.transpose()?.flatten() else { return Ok(None) };
        let told = Report { violation: Some(step), ..report.clone() };
        let example = Counterexample::with_extras(subject, &case, &told, Extras::Doubt)?;
        Ok(Some(ShrunkFailure::new(example, report)))
    }
}
