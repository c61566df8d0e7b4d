//! Finds what a question names and a search cannot have. That search would visit all its states, and show nothing.

mod crashes;
mod operations;
pub(super) mod values;

use orrery_run::checks::{expressions, why_unexplorable};
use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, Never};
use orrery_sim::predicate::{EventKind, Expr};
use orrery_sim::{Predicate, SimTime};

use super::start::{Start, Variation};
use super::{ExploreOptions, SearchBounds};

const HUNT: &str = "Try `hunt --find`.";

/// Why a search cannot answer a question with "no".
#[doc(hidden)]
#[derive(Clone, Debug)]
pub struct Exclusion {
    /// What the search lacks, as in `no node may crash in this search`.
    pub reason: String,
    /// A sentence that says what to type instead.
    pub advice: String,
    /// Bounds that include what the question names, if there are any.
    pub bounds: Option<SearchBounds>,
    /// Whether the answer cannot be "yes" either.
    pub is_certain: bool,
}

impl Exclusion {
    /// No bounds would help.
    fn always(reason: impl Into<String>, advice: &str) -> Self {
        Self { reason: reason.into(), advice: advice.into(), bounds: None, is_certain: true }
    }
}

/// How many events of one kind a question needs.
#[derive(Clone, Copy)]
struct Need {
    /// With fewer, it cannot happen.
    least: u32,
    /// With fewer, a part of it cannot happen, such as one side of an `or`.
    named: u32,
}

/// What `rule` names, and a search of `case` with these options excludes. `None` also if no search can start.
pub(super) fn exclusion(
    rule: &Never,
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
) -> Option<Exclusion> {
    let steps = rule.steps();
    let start_with = |operations| {
        let options = ExploreOptions { operations, ..*options };
        Start::new(definition, case, &options, Variation::default()).ok()
    };
    let start = start_with(options.operations)?;
    if let Some(reason) = unexplorable(&steps, start.calm.world().now()) {
        return Some(Exclusion::always(reason, HUNT));
    }
    let crashes = crashes::needed(&steps, &start.calm);
    let operations = operations::needed(&steps, &start, options.operations, &start_with);
    match (crashes, operations) {
        (Err(exclusion), _) | (_, Err(exclusion)) => Some(exclusion),
        (Ok(crashes), Ok(operations)) => {
            beyond(SearchBounds::of(options), &steps, crashes, operations)
        }
    }
}

/// Why one of the steps matches in no exploration.
fn unexplorable(steps: &[Predicate], now: SimTime) -> Option<String> {
    use EventKind::{Calm, Connected, Probe, Start, Write};
    // The first steps may have matched in the run that leads to the first state.
    let may_have_matched = |step: &&Predicate| {
        step.earliest() <= now
            && step
                .event
                .as_ref()
                .is_none_or(|it| matches!(it.kind, Calm | Connected | Probe | Start | Write))
    };
    let (last, earlier) = steps.split_last()?;
    earlier.iter().skip_while(may_have_matched).chain([last]).find_map(why_unexplorable)
}

/// The needs that exceed `bounds`.
fn beyond(
    mut bounds: SearchBounds,
    steps: &[Predicate],
    crashes: Need,
    operations: Need,
) -> Option<Exclusion> {
    use EventKind::{Crash, Deliver, Invoke, Restart, Sync, Timer};
    let mut reasons = vec![];
    let mut flags = vec![];
    let mut is_certain = false;
    let mut raise = |bound: u32, need: Need, flag: &str, reason: &'static str| {
        if need.named > bound {
            reasons.push(reason);
            flags.push(format!("--{flag} {}", need.named));
            is_certain |= need.least > bound;
        }
        bound.max(need.named)
    };
    let exactly = |count| Need { least: count, named: count };
    let has_crashes = bounds.faults.crashes > 0;
    let reason = if has_crashes { "too few nodes may crash" } else { "no node may crash" };
    bounds.faults.crashes = raise(bounds.faults.crashes, crashes, "crashes", reason);
    let reason = "an operation that the question needs is not invoked";
    bounds.operations = raise(bounds.operations as u32, operations, "operations", reason) as usize;
    if let Some(timers) = &mut bounds.timers {
        let reason = if *timers > 0 { "too few timers may fire" } else { "no timer may fire" };
        *timers = raise(*timers, exactly(count(steps, &[Timer])), "timers", reason);
    }
    if let Some(depth) = &mut bounds.depth {
        let events = count(steps, &[Crash, Deliver, Invoke, Restart, Sync, Timer]);
        *depth = raise(*depth, exactly(events), "depth", "too few steps are taken");
    }
    if flags.is_empty() {
        return None;
    }
    let verb = if reasons == ["no node may crash"] { "Add" } else { "Use" };
    Some(Exclusion {
        reason: format!("{} in this search", reasons.join(" and ")),
        advice: format!("{verb} {}.", flags.join(" ")),
        bounds: Some(bounds),
        is_certain,
    })
}

/// How many events of these kinds the steps wait for.
fn count(steps: &[Predicate], kinds: &[EventKind]) -> u32 {
    let of_kind =
        steps.iter().filter(|step| step.event.as_ref().is_some_and(|it| kinds.contains(&it.kind)));
    of_kind.fold(0, |sum, step| sum.saturating_add(step.occurrence))
}

/// The sides of each `or` in the steps.
fn alternatives(steps: &[Predicate]) -> impl Iterator<Item = &Expr> {
    steps.iter().flat_map(expressions).flat_map(|expr| match expr {
        Expr::Or(parts) => parts.as_slice(),
        _ => &[],
    })
}
