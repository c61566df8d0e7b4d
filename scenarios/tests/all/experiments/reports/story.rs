//! Reads a story line by line, and checks that it tells each fault and each unit once, and in order.

use std::collections::BTreeSet;

use super::english::{Nodes, fits, hundredths};
use super::events::{Fate, Run};
use super::folds::{Fold, has_ended_by, is_name};
use super::steps::{self, Claim};
use super::units::Unit;
use super::{Checked, Line, ensure, faults, recovery, spreading};

/// What the lines so far have said about one unit.
#[derive(Clone, Default)]
struct Told {
    /// The name of each step, with its node.
    steps: BTreeSet<(&'static str, u32)>,
    /// Whether a line has named or counted it with its outcome.
    is_folded: bool,
}

impl Told {
    fn has(&self, name: &str) -> bool {
        self.steps.iter().any(|step| step.0 == name)
    }
}

/// Each way to read a text as a statement and its cause.
fn readings(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let splits = text.rmatch_indices(": ").map(|(place, _)| (&text[..place], &text[place + 2..]));
    // A fold can take a whole cause into a hole, so the split comes first unless the colon is the statement's own.
    let is_own = |cause: &str| cause == "a promise reported it" || cause.starts_with("every disk");
    splits.filter(move |(_, cause)| !is_own(cause)).chain([(text, "")])
}

pub(super) fn check(run: &Run, units: &[Unit], rows: &[(bool, String)]) -> Checked {
    let nothing = vec![Told::default(); units.len()];
    let mut told = nothing.clone();
    let mut untold = faults::to_tell(run);
    let mut folds = vec![];
    let mut is_example = false;
    let mut latest = 0;
    for (position, (is_fault, row)) in rows.iter().enumerate() {
        if row.trim() == "For example:" {
            is_example = true;
            latest = 0;
            continue;
        }
        let line = Line::read(row).ok_or_else(|| format!("{row}\n  has no time"))?;
        let printed = row.split(['-', 's']).next().and_then(hundredths).unwrap_or_default();
        ensure!(latest <= printed, "{row}\n  goes back in time");
        latest = printed;
        let claim = readings(&line.text).find_map(|(text, cause)| Claim::read(text, cause));
        let checked = if *is_fault {
            faults::check(run, &line, &mut untold)
        } else if let Some(claim) = claim {
            // An example repeats what the story has told.
            let before = if is_example { &nothing } else { &told };
            let place = find_step(run, &line, &claim, units, before);
            place.map(|(place, nodes)| {
                if !is_example {
                    told[place].steps.extend(nodes.into_iter().map(|node| (claim.name, node)));
                }
            })
        } else if let Some(checked) = faults::check_roles(run, &line)
            .or_else(|| faults::check_minority(run, &line))
            .or_else(|| spreading::check_readmission(run, &line))
            .or_else(|| recovery::check_recovery(run, &line))
            .or_else(|| steps::check_notice(run, &line, units))
        {
            checked
        } else {
            // A fold has the units that no steps tell, so those come first.
            folds.push((position, row, line));
            Ok(())
        };
        checked.map_err(|error| format!("{row}\n  {error}"))?;
    }
    // So do the lines that name their unit. Between two faults, the fold that begins first has the first choice of units.
    folds.sort_by_key(|(position, _, line)| {
        let faults_above = rows[..*position].iter().filter(|(is_fault, _)| *is_fault).count();
        (line.text.starts_with(|it: char| it.is_ascii_digit()), faults_above, line.times[0])
    });
    for (position, row, line) in folds {
        let (above, below) = rows.split_at(position);
        let next_fault = below.iter().find(|(is_fault, _)| *is_fault);
        let next_fault =
            next_fault.and_then(|(_, row)| Line::read(row)).map(|fault| fault.times[0]);
        check_position(&line, above, next_fault)
            .and_then(|()| check_fold(run, &line, next_fault, units, &mut told))
            .map_err(|error| format!("{row}\n  {error}"))?;
    }
    ensure!(untold.is_empty(), "no line tells the {}", untold[0].what);
    check_all_are_told(run, units, told)
}

fn check_all_are_told(run: &Run, units: &[Unit], told: Vec<Told>) -> Checked {
    // The answers count routine, so it may give way to the steps of a unit that a fault has hurt.
    let has_fault =
        !run.faults.is_empty() || run.messages.iter().any(|message| message.fate == Fate::Lost);
    let has_hurt_unit = has_fault && told.iter().any(|told| !told.steps.is_empty());
    for (unit, told) in units.iter().zip(told) {
        let has_outcome =
            told.has(unit.outcome) || (unit.outcome == "open" && !told.steps.is_empty());
        ensure!(
            told.is_folded
                || has_outcome
                || unit.is_under_way(run)
                || (has_hurt_unit && is_routine(unit)),
            "no line tells {} of {}: {}",
            unit.name,
            run.clock(unit.begin()),
            unit.outcome
        );
    }
    Ok(())
}

/// Whether a unit is an update that has spread, or a transaction that was committed or voted down without a question.
fn is_routine(unit: &Unit) -> bool {
    match unit.noun {
        "update" => unit.outcome == "spread",
        "transaction" => {
            (unit.outcome == "committed" || unit.first("no").is_some())
                && unit.first("asked").or(unit.first("takeover")).is_none()
        }
        _ => false,
    }
}

/// Checks that a line which counts units lasts beyond no fault below it, and says "more" only after another line about units.
fn check_position(line: &Line, above: &[(bool, String)], next_fault: Option<u64>) -> Checked {
    if !fits("<n> <any>", &line.text) {
        return Ok(());
    }
    ensure!(next_fault.is_none_or(|fault| line.times[1] <= fault), "it spans the next fault");
    let is_first = above.iter().all(|(is_fault, _)| *is_fault);
    ensure!(!(is_first && fits("<n> more <any>", &line.text)), "nothing precedes it");
    Ok(())
}

/// The place of the unit of which a step is true, and its nodes. One that has other steps in the story comes first.
fn find_step(
    run: &Run,
    line: &Line,
    claim: &Claim,
    units: &[Unit],
    told: &[Told],
) -> Result<(usize, Nodes), String> {
    let mut places: Vec<usize> = (0..units.len()).collect();
    places.retain(|place| claim.may_be_of(run, line, &units[*place]));
    places.sort_by_key(|place| told[*place].steps.is_empty());
    let mut errors = vec![];
    for place in places {
        let is_told = |node: &u32| told[place].steps.contains(&(claim.name, *node));
        match claim.check(run, line, &units[place]) {
            Ok(nodes) if nodes.iter().any(is_told) => errors.push("it is told twice".into()),
            Ok(nodes) => return Ok((place, nodes)),
            Err(error) => errors.push(error),
        }
    }
    Err(format!("no unit has this step then; {}", errors.join("; ")))
}

/// `next_fault` is the time of the first line about a fault below this line.
fn check_fold(
    run: &Run,
    line: &Line,
    next_fault: Option<u64>,
    units: &[Unit],
    told: &mut [Told],
) -> Checked {
    let fold = readings(&line.text).find_map(|(text, cause)| Fold::read(text, cause));
    let fold = fold.ok_or("not understood")?;
    let mut errors = vec![];
    for (unit, told) in units.iter().zip(told.iter_mut()) {
        // A crash has no step of its own to begin with.
        let has_steps = !told.steps.is_empty() || unit.noun == "crash";
        let is_ended = told.is_folded || told.has(unit.outcome);
        if has_steps && !is_ended && is_name(&fold.subject, unit) {
            match fold.check_last(run, line, unit) {
                Ok(()) => {
                    told.is_folded = true;
                    return Ok(());
                }
                Err(error) => errors.push(error),
            }
        }
    }
    // The printed times are too coarse to say which units end before that fault.
    let limit = run.faults.iter().rfind(|fault| Some(run.clock(fault.event)) == next_fault);
    // A line that names its unit can last beyond a repair.
    let limit = if fits("<n> <any>", &line.text) { limit } else { None };
    let limit = limit.map_or(u64::MAX, |fault| run.time(fault.event));
    let is_free = |place: usize| {
        !told[place].is_folded
            && told[place].steps.is_empty()
            && has_ended_by(run, &units[place], limit)
    };
    let places = fold.find(run, line, units, is_free);
    for place in places.map_err(|error| format!("{error}; {}", errors.join("; ")))? {
        told[place].is_folded = true;
    }
    Ok(())
}
