//! A run as `witnesses.txt` writes it, and the ways to forge one.

use orrery_harness::case::Checks;
use orrery_harness::{Case, RunOptions};
use orrery_run::runner::Runner;
use orrery_scenarios::{Catalogue, Override, PlanFile, registry};
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::world::Stage;
use orrery_sim::{Step, World};

/// Reads `SCENARIO@SEED BUG KEY=VALUE .. [PLAN ITEMS]`. The case checks nothing.
pub(super) fn case(text: &str) -> Result<Case, String> {
    let (text, items) = text.split_once(" [").map_or((text, None), |(text, it)| (text, Some(it)));
    let (first, rest) = text.split_once(' ').unwrap_or((text, ""));
    let (name, seed) = first.split_once('@').map_or((first, None), |(name, it)| (name, Some(it)));
    let seed = seed.map(str::parse).transpose().map_err(|_| "the seed is not a number")?;
    let set: Vec<Override> = rest.split_whitespace().filter_map(|it| it.parse().ok()).collect();
    let bugs = rest.split_whitespace().filter(|word| !word.contains('='));
    let bugs: Vec<String> = bugs.map(String::from).collect();
    let mut scenario = Catalogue::builtin().load(name).map_err(|errors| errors.plain())?;
    if let Some(items) = items {
        let plan = PlanFile::from_text("plan.toml", &format!("format = 1\nplan = [{items}"));
        scenario = scenario.with_plan(plan.map_err(|errors| errors.plain())?);
    }
    let case = scenario.case(&registry(), seed, &set, &bugs).map_err(|errors| errors.plain())?;
    Ok(checking(case, &[]))
}

/// The case with these invariants as its only checks.
pub(super) fn checking(case: Case, invariants: &[&str]) -> Case {
    let always = Some(invariants.iter().map(|name| String::from(*name)).collect());
    Case { checks: Checks { invariants: always, ..Checks::default() }, ..case }
}

pub(super) fn start(case: &Case) -> Result<Runner, String> {
    let definition = registry().get(&case.protocol).unwrap().shared_definition();
    Runner::new(&*definition, case, &RunOptions::default()).map_err(|error| error.0)
}

/// Makes the run, and gives `show` a false account of it until that returns false.
pub(super) fn forge(
    runner: &mut Runner,
    forgery: &str,
    show: &mut dyn FnMut(&Step<AnyProtocol>, &World<AnyNode>) -> bool,
) -> Result<(), String> {
    let (kind, argument) = forgery.split_once(' ').unwrap_or((forgery, ""));
    let mut other = ["then", "continued-by", "states-of", "settings-of"]
        .contains(&kind)
        .then(|| start(&case(argument)?))
        .transpose()?;
    while runner.step() {
        let world = runner.world();
        let mut step = world.last().clone();
        let goes_on = match (kind, &mut other) {
            ("twice", _) => show(&step, world) && show(&step, world),
            ("without", _) => {
                step.notes.retain(|note| !format!("{note:?}").starts_with(argument));
                show(&step, world)
            }
            ("without-event", _) => {
                format!("{:?}", step.event).contains(argument) || show(&step, world)
            }
            ("states-of", Some(other)) => {
                other.step();
                show(&step, other.world())
            }
            ("continued-by", Some(other)) => {
                other.step();
                show(&step, world)
            }
            ("settings-of", Some(other)) => {
                let mut stage = Stage::new(other.world());
                for site in world.split().iter().flat_map(|parts| &parts.sites) {
                    stage.show(site);
                }
                show(&step, stage.world())
            }
            ("then" | "monitor-of", _) => show(&step, world),
            _ => return Err(format!("`{kind}` is no forgery")),
        };
        if !goes_on {
            return Ok(());
        }
    }
    if let Some(other) = other {
        *runner = other;
        while !kind.ends_with("-of") && runner.step() && show(runner.world().last(), runner.world())
        {
        }
    }
    Ok(())
}
