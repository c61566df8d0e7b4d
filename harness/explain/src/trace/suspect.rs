//! Finds the step at which a failing run may have gone wrong.

use orrery_run::checks::{Oracles, Weight};
use orrery_run::runner::Runner;
use orrery_run::verdict::{Fact, Failure};

/// A longer run has suspects that have nothing to do with its failure.
const MAX_EVENTS: u64 = 3_000;

/// An event that an oracle doubts.
pub(super) struct Suspect {
    pub event: u64,
    /// What is suspect about the event.
    pub fact: Fact,
}

impl Suspect {
    /// The step that `failure` doubts in its first fact.
    pub(super) fn of_failure(failure: &Failure, event: u64) -> Option<Self> {
        Some(Self { event, fact: Fact::decode(failure.facts.first()?) })
    }
}

/// The first suspect event up to `last`. `runner` is tracing, and has not begun.
pub(super) fn first(mut runner: Runner, last: u64) -> Option<Suspect> {
    let is_episode = runner.case().is_episode();
    let harmless = runner.case().checks.harmless_suspects.clone();
    // The fair end of an episode can be long, but its moves come first.
    if last > MAX_EVENTS && !is_episode {
        return None;
    }
    let mut oracles = Oracles::new(runner.world().node_count(), harmless);
    while runner.world().events() < last.min(MAX_EVENTS) && runner.step() && !runner.has_panicked()
    {
        let alarm = oracles.observe(runner.world(), &mut |_, _, _| true);
        // A verdict that ends the run is its failure already.
        let is_told = |weight| weight == Weight::Verdict && runner.has_ended();
        if let Some(alarm) =
            alarm.filter(|alarm| alarm.weight > Weight::Hint && !is_told(alarm.weight))
        {
            return Suspect::of_failure(&alarm.failure(runner.world()), runner.world().events());
        }
        if !is_episode {
            oracles.remember_state(runner.world());
        }
    }
    None
}
