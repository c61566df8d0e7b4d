//! Hunts for a run that breaks a safety requirement. The budget counts events, so the result is the same on every
//! machine.

use std::ops::ControlFlow;

use orrery_run::checks::Oracle;
use orrery_search::hunt::{Found, Method, Search};

use super::bench::{Bench, Recipe};
use super::explain::{self, Lost, Origin};
use super::trials;
use crate::{Counts, Error, Failure, Mishap, Remark, Requirement};

/// The methods of a hunt that names none. A further one would take events from these, and change the marks of an assignment that
/// is already handed out.
const DEFAULT_METHODS: &[Method] =
    &[Method::Episodes, Method::Rounds, Method::Runs, Method::Exhaustive];

/// What the file of a failure says about itself.
pub(super) const ORIGIN: &str = "Found by a hunt.";

/// Searches with the seed of the requirement's `first` run. More seeds than the public ones raise the budget in
/// proportion. New kinds of suspects join the `remarks`.
pub(super) fn search(
    bench: &Bench<'_>,
    requirement: &Requirement,
    first: &Recipe<'_>,
    counts: &mut Counts,
    remarks: &mut Vec<Remark>,
) -> Result<Option<Lost>, Error> {
    let Some(hunt) = &requirement.hunt else { return Ok(None) };
    let named = hunt.scenario.as_ref().map(|name| bench.assignment.scenario(name)).transpose()?;
    let (scenario, worlds) = (named.as_ref().unwrap_or(first.scenario), hunt.worlds());
    let shares = requirement.seeds.max(1).saturating_mul(worlds.len() as u64);
    let events = hunt.events.saturating_mul(counts.seeds).div_ceil(shares);
    for (place, set) in (0_u64..).zip(worlds) {
        let overrides = [&first.overrides[..], &set].concat();
        let mut world = bench.case(&Recipe { scenario, seed: first.seed, overrides })?;
        world.parameters[explain::VERIFY] = false.into();
        if !bench.assignment.needs_roles() {
            // The student may use `epoch` for anything.
            world.checks.harmless_suspects.push(Oracle::Epoch.name().into());
        }
        let definition = bench.subject(&world).definition();
        let searched = Search::new(definition, &|_| Ok(world.clone()))
            .seed(first.seed.wrapping_add(place))
            .events(events)
            .methods(if hunt.methods.is_empty() { DEFAULT_METHODS } else { &hunt.methods })
            .strict_oracles(hunt.oracles)
            .jobs(bench.options.jobs.max(1))
            .run(&mut |_| {
                bench.observer.hunt_continues();
                ControlFlow::Continue(())
            });
        let (coverage, found) = match searched.map_err(|error| trials::blame(bench, &world, error))
        {
            Err(Error::Submission(why)) => return Ok(Some(Failure::saying(&why).into())),
            other => other?,
        };
        counts.states += coverage.events();
        if let Some(found) = found {
            let mut lost = lost(bench, requirement, found);
            lost.failure.seed = Some(first.seed);
            return Ok(Some(lost));
        }
        for suspect in coverage.suspects() {
            // Right designs also lose a value in a restart, and learn it again.
            let is_common =
                suspect.is_common() || Oracle::of_kind(suspect.kind()) == Some(Oracle::Restart);
            if is_common && !hunt.all_suspects {
                continue;
            }
            if remarks.iter().all(|known| known.kind != suspect.kind()) {
                let (kind, fact) = (suspect.kind().into(), suspect.fact().into());
                remarks.push(Remark { requirement: requirement.name.clone(), kind, fact });
            }
        }
    }
    Ok(None)
}

fn lost(bench: &Bench<'_>, requirement: &Requirement, found: Found) -> Lost {
    let Ok((case, report)) = found.run() else {
        let seen = found.failure().map(|failure| explain::of_rule(&failure.rule, &failure.facts));
        let mut failure = seen.unwrap_or_default();
        failure
            .facts
            .push(String::from("the run is not reproducible: the node is not deterministic"));
        return Failure { mishap: Some(Mishap::NotDeterministic), ..failure }.into();
    };
    let failure = Failure {
        mishap: trials::mishap(&case, &report),
        saved: explain::save(bench, requirement, &case, String::from(ORIGIN)),
        ..explain::of_report(&explain::for_student(bench, &report))
    };
    // Each attempt to shrink would reach the same limit.
    if failure.mishap.is_some() {
        return failure.into();
    }
    Lost::new(failure, case, report, Origin::Hunt(Box::new(found)))
}
