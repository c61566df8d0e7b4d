//! `orrery inevitable`: finds out when a failure became inevitable.

use orrery_explain::inevitable::{Inevitability, Moment, decider, inevitability};
use orrery_explain::session::why;
use orrery_run::verdict::Failure;
use orrery_sim::SimTime;

use super::args::Inevitable;
use super::output::{Output, Tone};
use super::resolve::resolve;
use super::{Cli, CliError, Exit, environment, summary};

/// Cells of a bar.
const BAR: u64 = 30;

pub(super) fn inevitable(
    cli: &Cli,
    arguments: &Inevitable,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let resolved = resolve(cli, &arguments.which)?.repeatable()?.announced();
    if resolved.subject.node_kind(&resolved.case).has_slow_starts() {
        Output::aside(
            "note: each ending runs the programs again, which takes seconds; `--points` and `--runs` set their number",
        );
    }
    let mut session = resolved.subject.begin(&resolved.case)?;
    let curve = inevitability(&mut *session, arguments.points, arguments.runs)
        .map_err(|error| CliError::Input(error.to_string()))?;
    if arguments.json {
        output.json(&curve)?;
        return Ok(Exit::AsExpected);
    }
    summary::heading(session.header(), output)?;
    let Inevitability { failed, at, .. } = &curve;
    let runs = arguments.runs;
    let goal = session.report().violation.as_ref().filter(|failure| failure.is_goal());
    let failed = goal.map_or_else(|| format!("{failed} fails at event {at}"), Failure::headline);
    output
        .line(format!("  {failed}. After each event below, {runs} other endings were drawn:\n"))?;
    for moment in &curve.moments {
        output.line(line(moment))?;
    }
    output.line("")?;
    let command = environment::command();
    let token = &session.header().token;
    match curve.decided() {
        None => output.line(
            "Some ending passes even from the last of these events: the failure was still avoidable there.",
        )?,
        Some(moment) if moment.event == 0 => {
            let words = format!(
                "Decided by {}: every ending fails, even from the start.",
                decider(&*session)
            );
            output.line(output.paint(Tone::Strong, &words))?;
            output.line(
                "  The endings change the random values, but keep all planned faults and requests.",
            )?;
            output.line(format!("  see the causes: {command} why {token}"))?;
        }
        Some(moment) => {
            let time = SimTime::from_nanos(moment.time_ns);
            let words =
                format!("Decided by event {} ({time}): no ending after it passes.", moment.event);
            output.line(output.paint(Tone::Strong, &words))?;
            let mut later =
                session.marks().range(moment.event as usize..(*at).min(session.events()) as usize);
            if later.any(why::is_fault) {
                output
                    .line("  The plan contributes to this: every ending keeps its later faults.")?;
            }
            output.line(format!("  look at it: {command} tui {token} --at {}", moment.event))?;
        }
    }
    Ok(Exit::AsExpected)
}

fn line(moment: &Moment) -> String {
    let endings = moment.endings;
    let filled = endings.same * BAR / endings.all().max(1);
    let bar: String = (0..BAR).map(|cell| if cell < filled { '#' } else { '.' }).collect();
    let mut parts = vec![format!("{} of {} fail", endings.same, endings.all())];
    parts.extend((0 < endings.other).then(|| format!("{} otherwise", endings.other)));
    parts.extend((0 < endings.unknown).then(|| format!("{} undecided", endings.unknown)));
    let time = SimTime::from_nanos(moment.time_ns);
    format!("  {:>7} {time:>12}  {bar}  {}", moment.event, parts.join(", "))
}
