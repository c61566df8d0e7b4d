//! How a recording holds its case, so that no later change of an option or a default alters its run.
//!
//! | key of the header | what it fixes |
//! |---|---|
//! | `expanded` | the base and the options: it is the scenario with both written out |
//! | `swarm` | the random faults: it has them as a plan, with the drawn sizes, clocks and times |

mod migrate;

pub(crate) use migrate::OldRelease;

use orrery_explain::recording::{RecordedSwarm, RecordingHeader};
use orrery_harness::Registry;
use orrery_run::runner::drawn_case;
use orrery_run::spec::{Case, DrawnSwarm, RunOptions};
use orrery_sim::SimTime;
use orrery_sim::plan::CrashLimit;

use crate::cases::scenario::Scenario;
use crate::document::error::ScenarioErrors;
use crate::format::plan_file::PlanFile;
use crate::format::property_test;
use crate::format::write::case::{Words, scenario};

/// The scenario of a recording, whose `text` is in its `header`. With the header's seed, overrides and bugs, it gives the recorded case.
///
/// # Errors
/// If the text of the scenario or of its plan file cannot be parsed.
pub fn recorded_scenario(header: &RecordingHeader, text: &str) -> Result<Scenario, ScenarioErrors> {
    let mut scenario = Scenario::from_text(&header.scenario, text)?;
    if let Some((name, text)) = &header.plan {
        scenario = scenario.with_plan(PlanFile::from_text(name, text)?);
    }
    if let Some(expanded) = &header.expanded {
        scenario = scenario.with_expanded(expanded, header.swarm.clone());
    }
    Ok(migrate::as_read_by(&header.engine, scenario))
}

/// What the swarm of `case` draws, for the header of its recording.
///
/// `None` if the case has no swarm, or if a scenario cannot express what it draws. A replay then draws the faults again.
pub fn recorded_swarm(case: &Case, registry: &Registry) -> Option<RecordedSwarm> {
    case.swarm.as_ref()?;
    let subject = registry.get(&case.protocol)?;
    let mut drawn = drawn_case(subject.definition(), case).ok()?;
    if property_test::case_of(subject).is_some() {
        drawn = property_test::for_file(&drawn);
    }
    let swarm = drawn.swarm.as_ref()?;
    let limit = drawn.plan.crash_limit.clone()?;
    let words =
        Words { title: &case.title, about: &[], with_notes: false, has_relative_folders: false };
    let recorded = RecordedSwarm {
        scenario: scenario(&drawn, &words),
        from: swarm.from.since(SimTime::ZERO),
        until: swarm.until.since(SimTime::ZERO),
        limited_items: limit.items,
        down_at_most: limit.nodes,
        time_after_goals: swarm.drawn?.time_after_goals,
    };
    let replayed = with_recorded_swarm(case.clone(), &recorded, registry).ok()?;
    let digest = |case| subject.run(case, &RunOptions::default()).map(|report| report.digest).ok();
    (digest(case)? == digest(&replayed)?).then_some(recorded)
}

/// Gives `case` what its swarm drew when it was recorded.
pub(crate) fn with_recorded_swarm(
    mut case: Case,
    recorded: &RecordedSwarm,
    registry: &Registry,
) -> Result<Case, ScenarioErrors> {
    let drawn = Scenario::from_text(&case.scenario, &recorded.scenario)?;
    let mut drawn = drawn.case(registry, Some(case.seed), &[], &[])?;
    drawn.plan.crash_limit =
        Some(CrashLimit { items: recorded.limited_items.clone(), nodes: recorded.down_at_most });
    if let Some(swarm) = &mut case.swarm {
        swarm.from = SimTime::ZERO.saturating_add(recorded.from);
        swarm.until = SimTime::ZERO.saturating_add(recorded.until);
        swarm.drawn = Some(DrawnSwarm { time_after_goals: recorded.time_after_goals });
    }
    case.parameters = drawn.parameters;
    case.checks.goals = drawn.checks.goals;
    Ok(Case {
        nodes: drawn.nodes,
        tie: drawn.tie,
        links: drawn.links,
        clocks: drawn.clocks,
        wall_clocks: drawn.wall_clocks,
        disk: drawn.disk,
        clients: drawn.clients,
        plan: drawn.plan,
        stop_at: drawn.stop_at,
        event_budget: drawn.event_budget,
        ..case
    })
}
