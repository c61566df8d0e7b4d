//! Whole runs of a scenario with other seeds, as in a sweep, but mostly with more faults. They have
//! what episodes lack: drifting clocks, failing disks, and long histories.
//!
//! Three styles take turns. For a swarm with 5 s of faults and an `outage` of 500 ms:
//!
//! | of six runs | style | what is added to the swarm |
//! |---|---|---|
//! | 1, 3, 5 | harsh | for all 5 s: delays of up to 1 s, loss, duplication, cuts or pauses |
//! | 2, 6 | aimed | up to 120 aimed faults: twelve for each of the ten outages that fit into 5 s |
//! | 4 | plain | nothing, because frequent faults hide a bug that needs a long outage |
//!
//! - A harsh run draws some of these faults, if the adversary may use them. Loss and duplication
//!   hit a tenth of the messages. Without a swarm, the run is judged only up to half its time.
//!   Where the adversary cannot play, it is an aimed run.
//! - Aimed faults need a swarm, and are at most 600. A program gets them only if its scenario has
//!   crashes. Some aimed runs also lose or duplicate a quarter of all messages, or delay those to
//!   one node.
//! - In a scenario with `workload = true`, harsh and aimed runs have up to eight times as many
//!   clients at the same rate, because an idle client still sends requests to a deposed leader.
//! - In an adaptive world, four runs in six are plain. Each of these draws its
//!   own time scale, and goes to its end.

use orrery_run::faults::adaptive;
use orrery_run::protocol::Definition;
use orrery_run::runner::{Attempt, Runner, adaptation};
use orrery_run::spec::{Case, CaseError, Goal, RunOptions, Swarm};
use orrery_run::verdict::{Failure, Report};
use orrery_sim::erased::AnyNode;
use orrery_sim::ledger::Family;
use orrery_sim::registration::FaultModel;
use orrery_sim::{Duration, SimTime, World};

use super::found::Find;
use super::{crowd, noise};
use crate::adversary::campaign::Campaign;
use crate::adversary::dice::Dice;
use crate::adversary::novelty::NodeSummaries;
use crate::adversary::{Arena, SLACK};

/// How many faults are aimed during the time that the longest outage of a swarm lasts.
const AIMED_PER_OUTAGE: u64 = 12;
/// The largest number of aimed faults in a run.
const MAX_AIMED: u64 = 600;

/// What a run adds to the faults of its scenario.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    /// The network is bad all the time.
    Harsh,
    /// Nothing. Frequent faults hide a bug that needs a long outage, or a node that runs undisturbed.
    Plain,
    /// Many short faults strike at moments of the protocol.
    Aimed,
}

/// The styles of consecutive runs.
const STYLES: [Style; 6] =
    [Style::Harsh, Style::Aimed, Style::Harsh, Style::Plain, Style::Harsh, Style::Aimed];

/// The same in an adaptive world.
const ADAPTIVE_STYLES: [Style; 6] =
    [Style::Plain, Style::Plain, Style::Aimed, Style::Plain, Style::Plain, Style::Harsh];

/// Makes runs until the campaign is over or one fails. `arena` has the adversary's rules, if it can play in this world.
pub(super) fn run(
    definition: &dyn Definition,
    case: &Case,
    arena: Option<&Arena>,
    campaign: &mut Campaign<'_>,
) -> Result<Option<Find>, CaseError> {
    let initial = definition.with(&case.parameters).map_err(CaseError)?;
    let model = orrery_run::protocol::upgrade::fault_model(&*initial, case);
    let options = RunOptions::default();
    let kind = initial.node_kind();
    // The arena has this time scale too.
    let (scaled, _) = adaptation::adapted(&*initial, case, adaptive::Limits::Grown);
    for style in styles(&*initial, case).iter().copied().cycle() {
        if !campaign.goes_on() {
            break;
        }
        let seed = Dice::new(case.seed, campaign.episodes + 1).0.word().into();
        campaign.episodes += 1;
        let is_adaptive = style == Style::Plain && case.is_adaptive();
        let world = if is_adaptive { case } else { &scaled };
        let mut seeded = styled(Case { seed, ..world.clone() }, style, arena, &model);
        // One run in six keeps its clients, so that its goals count.
        if style != Style::Plain && !seed.is_multiple_of(6) && !definition.is_property_test() {
            crowd::gather(&mut seeded);
        }
        let mut runner = Runner::attempt(definition, &seeded, &options, Attempt::First)?;
        // Only a scenario with a swarm leaves time to recover from any faults.
        let is_unfair = style == Style::Harsh && arena.is_some() && case.swarm.is_none();
        // Where the adversary can play, the checks are right for a run that stops anywhere.
        let stop = arena.map(|arena| if is_unfair { arena.horizon } else { SimTime::MAX });
        advance(&mut runner, stop.filter(|_| !is_adaptive), campaign);
        if kind.has_slow_starts() {
            campaign.budget = campaign.budget.saturating_sub(kind.start_cost());
        }
        if is_unfair || !runner.has_ended() {
            runner.check_history();
            if runner.failure().is_none() {
                campaign.evidence.add_unfinished(&mut runner);
                continue;
            }
            match confirm_early_failure(definition, &runner, seeded, is_unfair)? {
                Some(find) => return Ok(Some(find)),
                None => continue,
            }
        }
        if seeded.interventions.is_empty() && runner.second_attempt().is_some() {
            runner = runner.into_counted(definition, &seeded, &options)?;
            campaign.events += runner.world().events();
        }
        let report = runner.conclude();
        campaign.evidence.add_run(&runner);
        // These are the runs that a sweep would make, so their goals have the stated limits.
        let is_as_stated = is_adaptive || (style == Style::Plain && definition.is_property_test());
        if is_as_stated {
            campaign.evidence.add_recovery(&runner);
        }
        campaign.novelty.note_report(&report);
        // A hunt may have made the swarm adaptive.
        let has_same_faults = !case.is_adaptive()
            && seeded.swarm == case.swarm
            && seeded.interventions == case.interventions;
        let is_fair = |goal: &Goal| {
            let follows_faults = goal.after.as_deref() == Some(Swarm::QUIET);
            seeded.clients == world.clients && (follows_faults || has_same_faults)
        };
        if !is_finding(&report, case, is_fair) {
            continue;
        }
        let has_missed_goal = report.violation.as_ref().is_some_and(Failure::is_goal);
        let found = with_clients_of(&runner, seeded.clone(), !has_missed_goal);
        if !has_missed_goal {
            return Ok(Some(Find::Run(Box::new((found, report)))));
        }
        let patient = if is_as_stated { found } else { with_slack(found) };
        let report = finished(definition, &patient)?;
        if is_finding(&report, case, is_fair) {
            return Ok(Some(Find::Run(Box::new((patient, report)))));
        }
    }
    Ok(None)
}

fn finished(definition: &dyn Definition, case: &Case) -> Result<Report, CaseError> {
    Ok(Runner::at_end(definition, case, &RunOptions::default())?.conclude())
}

/// The whole run of `case`, if it confirms the violation that its unfinished `runner` has found. After faults that are
/// unfair to goals, only a violation of the same rule does so.
fn confirm_early_failure(
    definition: &dyn Definition,
    runner: &Runner,
    case: Case,
    is_unfair: bool,
) -> Result<Option<Find>, CaseError> {
    let Some(early) = runner.failure().filter(|it| !it.is_goal()) else { return Ok(None) };
    let case = with_clients_of(runner, case, true);
    let report = finished(definition, &case)?;
    let is_confirmed = report
        .violation
        .as_ref()
        .is_some_and(|it| it.rule == early.rule || !(is_unfair || it.is_goal()));
    Ok(is_confirmed.then(|| Find::Run(Box::new((case, report)))))
}

/// `case` with the clients that its first attempt `runner` has drawn, if their mix lacks an operation and the hunt has added faults.
/// Without those faults, the same seed could miss a goal, and then have other clients. A missed goal needs the stated mix.
fn with_clients_of(runner: &Runner, mut case: Case, keeps_drawn_mix: bool) -> Case {
    if case.interventions.is_empty() || !runner.lacks_operation() {
        return case;
    }
    let stated = std::mem::replace(&mut case.clients, runner.case().clients.clone());
    if !keeps_drawn_mix {
        case.clients.workload = stated.workload;
    }
    if let Some(swarm) = &mut case.swarm {
        swarm.workload = false;
    }
    case
}

/// The styles of consecutive runs of `case`.
fn styles(definition: &dyn Definition, case: &Case) -> &'static [Style] {
    // Further faults would exceed the swarm of a test, or end an outage early.
    let settings = definition.test_settings();
    if settings.has_own_swarm || settings.has_shortest_outage() {
        return &[Style::Plain];
    }
    if definition.node_kind().can_be_copied() {
        return if case.is_adaptive() { &ADAPTIVE_STYLES } else { &STYLES };
    }
    // No adversary knows what these nodes tolerate, and aimed faults include crashes.
    let has_crashes = case.swarm.as_ref().is_some_and(|swarm| swarm.count(Family::Crash) > 0);
    match (has_crashes, case.is_adaptive()) {
        (true, true) => &[Style::Plain, Style::Plain, Style::Plain, Style::Aimed],
        (true, false) => &[Style::Plain, Style::Aimed],
        (false, _) => &[Style::Plain],
    }
}

/// Adds the faults of a style. Without an arena, a harsh run is an aimed one.
fn styled(mut case: Case, style: Style, arena: Option<&Arena>, model: &FaultModel) -> Case {
    let seed = case.seed;
    match (style, arena) {
        (Style::Plain, _) => {}
        (Style::Harsh, Some(arena)) => noise::harsh(&mut case, arena),
        // Aimed faults include crashes. A program declares no fault model, so only its scenario says whether it tolerates them.
        (Style::Aimed, Some(arena))
            if arena.kind.is_external() && case.swarm.is_some() && !arena.allows(Family::Crash) =>
        {
            noise::harsh(&mut case, arena);
        }
        _ => {
            if case.aimed() == 0
                && let Some(swarm) = &case.swarm
            {
                case.set_aimed(aimed_for(swarm));
            }
            noise::add(&mut case, seed, model);
            noise::delay(&mut case, seed, model);
        }
    }
    case
}

/// Makes the events of a run. With `stop`, it stops early at that time, or when the campaign is over.
fn advance(runner: &mut Runner, stop: Option<SimTime>, campaign: &mut Campaign<'_>) {
    campaign.events += 1;
    let last_event = campaign.budget.saturating_sub(campaign.events);
    let is_within =
        |world: &World<AnyNode>, stop| world.now() < stop && world.events() < last_event;
    // Tracing is slow, so a run is observed in detail only if it begins the campaign.
    if campaign.episodes > 1 {
        runner.run_while(&|world| {
            stop.is_none_or(|stop| is_within(world, stop) && campaign.goes_on())
        });
    } else {
        let mut summaries = NodeSummaries::new(runner.world().node_count());
        runner.trace();
        while stop.is_none_or(|stop| is_within(runner.world(), stop) && campaign.goes_on())
            && runner.step()
        {
            if !runner.has_panicked() {
                campaign.novelty.observe(runner.world(), &mut summaries, 0);
            }
        }
    }
    campaign.events += runner.world().events();
}

/// The case with more time for the goals that follow its faults.
fn with_slack(mut case: Case) -> Case {
    let Some(quiet) = case.swarm.as_ref().map(|swarm| swarm.until) else { return case };
    let longer = |time: Duration| Duration::from_nanos(time.as_nanos().saturating_mul(SLACK));
    let checks = case.checks.clone();
    if checks.goals.iter().any(|goal| checks.lasting(&goal.name).is_some()) {
        return case;
    }
    for goal in &mut case.checks.goals {
        goal.within = goal.within.map(longer);
    }
    case.stop_at = quiet.saturating_add(longer(case.stop_at.since(quiet)));
    case.event_budget = case.event_budget.saturating_mul(SLACK);
    case
}

/// The number of aimed faults for a swarm that has none.
fn aimed_for(swarm: &Swarm) -> u32 {
    let outages = swarm.until.since(swarm.from).as_nanos() / swarm.outage.as_nanos().max(1);
    outages.max(1).saturating_mul(AIMED_PER_OUTAGE).min(MAX_AIMED) as u32
}

/// Whether a run has failed. An additional fault or client can make a correct protocol miss a goal, so a missed goal
/// counts only if it `is_fair` to demand it.
fn is_finding(report: &Report, case: &Case, is_fair: impl Fn(&Goal) -> bool) -> bool {
    let counts = |failure: &Failure| {
        let mut goals = case.checks.goals.iter();
        !failure.is_goal() || goals.any(|goal| goal.name == failure.rule && is_fair(goal))
    };
    report.failing().is_some_and(counts)
}
