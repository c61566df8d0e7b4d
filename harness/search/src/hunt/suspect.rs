//! A kind of step that an oracle doubts, and from which no harm was seen.
//!
//! A suspect is stored as the seed of its campaign. Its short run is made by repeating that campaign, so a progress
//! file holds no episodes.

use orrery_run::Runnable;
use orrery_run::checks::Oracle;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::{Failure, Report};

use super::search::Worlds;
use crate::adversary::dice::Dice;
use crate::adversary::{self, Arena, Sighting};

/// A kind of step that is often a mistake. It is no failure: a correct protocol can take such steps too.
#[derive(Clone, Copy, Debug)]
pub struct Suspect<'a> {
    pub(super) kind: &'a str,
    pub(super) sighting: &'a Sighting,
}

impl<'a> Suspect<'a> {
    /// The [oracle](Oracle), and the field or the kind of message: `stale-reply/Ack`.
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

    /// A short run that ends with such a step. `subject` and `worlds` are those of the search. `None` if the step does not
    /// repeat, because they have changed.
    ///
    /// # Errors
    /// If the world cannot be run.
    pub fn example(
        &self,
        subject: &Runnable,
        worlds: &Worlds<'_>,
    ) -> Result<Option<Example>, CaseError> {
        let Sighting { seed, events, .. } = *self.sighting;
        let world = Case { seed, ..worlds(seed)? };
        let definition = subject.definition();
        let arena = Arena::new(definition, &world, &mut Dice::new(seed, 0))?;
        let example = arena.map(|arena| adversary::example(arena, self.kind, events));
        let example = example.transpose()?.flatten();
        Ok(example.map(|(case, report, step)| Example { case, report, step }))
    }
}

/// A short run that ends with the step of a [`Suspect`].
pub struct Example {
    /// A case without a swarm, whose plan has all that happens.
    pub case: Case,
    /// The report of its run, which has not failed.
    pub report: Report,
    /// The step, as the failure that a strict oracle would report.
    pub step: Failure,
}
