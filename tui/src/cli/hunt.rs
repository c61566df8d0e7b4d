//! `orrery hunt`: searches for a failing run with fewer events than a sweep needs.

use std::fmt::Display;

use orrery_harness::Case;
use orrery_harness::case::Swarm;
use orrery_harness::hunt::{HuntOptions, Strategy};
use orrery_scenarios::{Override, Token};
use orrery_sim::Law;
use serde::Serialize;

use super::args::Hunt;
use super::output::{Output, Tone, bar};
use super::resolve::{Resolved, resolve};
use super::story::grouped;
use super::tui::save;
use super::{Cli, CliError, Exit, environment};

/// The JSON report of a hunt.
#[derive(Serialize)]
struct Json<'a> {
    scenario: &'a str,
    seed: u64,
    strategy: Strategy,
    runs: u64,
    events: u64,
    states: usize,
    found_by: Option<&'a str>,
    token: Option<&'a str>,
    wall_ns: u64,
}

#[expect(clippy::disallowed_types, reason = "how long it took is told beside it, not in it")]
pub(super) fn hunt(cli: &Cli, arguments: &Hunt, output: &mut Output) -> Result<Exit, CliError> {
    let resolved = resolve(cli, &arguments.which)?.repeatable()?.announced();
    let seed = resolved.case.seed;
    let style = "{bar:30} {human_pos} of at most {human_len} events  {per_sec}";
    let bar = bar(arguments.events, style, arguments.json || arguments.quiet);
    let progress = |events: u64, _| bar.set_position(events);
    let options = HuntOptions {
        seed,
        events: arguments.events,
        strategy: Strategy::Priorities(arguments.priorities),
        progress: &progress,
    };
    let started = std::time::Instant::now();
    let hunted = resolved.subject.hunt(&resolved.case, &options);
    bar.finish_and_clear();
    let hunted = hunted?;
    let wall_ns = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
    let failure = hunted.found.as_ref().and_then(|(_, report)| report.violation.as_ref());
    let token = match &hunted.found {
        None => None,
        Some((case, _)) if case.interventions == resolved.case.interventions => {
            Some(token_of(cli, &resolved, case))
        }
        Some((case, _)) => {
            let mut case = case.clone();
            case.token = token_of(cli, &resolved, &case);
            let saved = save(&cli.catalogue, &case, arguments.out.as_deref());
            Some(saved.map_err(CliError::Input)?.token)
        }
    };
    let exit = if token.is_some() { Exit::NotAsExpected } else { Exit::Unknown };
    if arguments.json {
        output.json(&Json {
            scenario: &resolved.case.scenario,
            seed,
            strategy: options.strategy,
            runs: hunted.runs,
            events: hunted.events,
            states: hunted.states,
            found_by: failure.map(|failure| failure.found_by.as_str()),
            token: token.as_deref(),
            wall_ns,
        })?;
        return Ok(exit);
    }
    if arguments.quiet {
        output.line(if token.is_some() { "fail" } else { "unknown" })?;
        return Ok(exit);
    }
    let (runs, events) = (grouped(hunted.runs), grouped(hunted.events));
    let (Some(token), Some(failure)) = (&token, failure) else {
        let word = output.paint(Tone::Doubtful, "nothing found");
        output.line(format!("{word}  in {runs} runs of {events} events together"))?;
        return Ok(exit);
    };
    let word = output.paint(Tone::Bad, "fail");
    output
        .line(format!("{word}  {}, in {runs} runs of {events} events together", failure.title()))?;
    for fact in &failure.facts {
        output.line(format!("  - {fact}"))?;
    }
    let command = environment::command();
    output.line("")?;
    output.line(format!("  see why:  {command} tui {token} --at violation"))?;
    output.line(format!("  again:    {command} replay {token}"))?;
    output.line(format!("  smaller:  {command} shrink {token}"))?;
    Ok(exit)
}

/// The token of a run of the hunt, without its interventions.
fn token_of(cli: &Cli, resolved: &Resolved, case: &Case) -> String {
    let set =
        |key: &str, value: &dyn Display| Override { key: key.into(), value: value.to_string() };
    let mut overrides = resolved.overrides.clone();
    if case.swarm != resolved.case.swarm {
        overrides.push(set("swarm.aimed", &case.swarm.as_ref().map_or(0, Swarm::aimed)));
    }
    if case.clients != resolved.case.clients {
        overrides.push(set("clients.count", &case.clients.count));
        // If the scenario gives a `rate`, the pause follows from the count.
        let counted = resolved.scenario.case(&cli.registry, None, &overrides, &resolved.bugs);
        if let Law::Exponential(mean) = case.clients.think
            && !counted.is_ok_and(|counted| counted.clients == case.clients)
        {
            overrides.push(set("clients.think.exponential", &mean));
        }
    }
    Token::of(&resolved.scenario, case.seed, &overrides, &resolved.bugs).to_string()
}
