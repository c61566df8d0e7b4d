//! `orrery hunt --find`.

use std::time::Duration;

use orrery_explain::counterexample::ShrunkFailure;
use orrery_run::spec::motif::Motif;
use orrery_search::shrink::{Deadline, TIME_LIMIT};

use super::{Outcome, SearchSpace, report, search};
use crate::args::Hunt;
use crate::output::Output;
use crate::question::{self, Answer, Example};
use crate::{Cli, CliError, Exit};

pub(super) use question::with_faults;

/// So many worlds show which nodes and clients a question may name.
const WORLDS: u64 = 16;

pub(super) fn hunt(
    cli: &Cli,
    mut space: SearchSpace,
    text: &str,
    arguments: &Hunt,
    elapsed: &dyn Fn() -> Duration,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let cases = (0..WORLDS).map(|seed| space.draw(seed)).collect::<Result<Vec<_>, _>>()?;
    let rule = &question::parse(text, &space.subject, &cases)?;
    space.question = Some(rule.clone());
    if let Some((case, _)) = &mut space.plain {
        *case = rule.alone_in(case);
    }
    if cases.iter().all(|case| case.clients.count == 0) && needs_clients(rule.text()) {
        let answer =
            Answer::unsought(rule, vec!["This scenario has no clients. Add --clients 1.".into()]);
        return answer.print(arguments.json, arguments.quiet, output);
    }
    // The search may still meet the field, but nobody should wait for its end to learn of a typing error.
    let samples = if space.subject.runs_programs() { &cases[..1] } else { &cases[..] };
    if let Some(mistake) = question::mistakes(rule, &space.subject, samples)?.first() {
        question::warn(mistake);
    }
    let (coverage, found) = search(cli, &space, arguments, &Outcome::default(), elapsed)?;
    let deadline = Deadline::after(TIME_LIMIT);
    let finding =
        found.map(|found| ShrunkFailure::of(&space.subject, found, &|| deadline.is_due()));
    let example = finding.transpose()?.map(|finding| {
        Example::save(cli, finding.counterexample().clone(), rule, arguments.out.as_deref())
    });
    let remarks =
        vec!["This is no proof. `explore --find` tries every order within bounds.".into()];
    let answer =
        Answer { rule, example, excluded: None, extent: report::extent(&coverage), remarks };
    answer.print(arguments.json, arguments.quiet, output)
}

fn needs_clients(question: &str) -> bool {
    Motif::parse(question).is_ok_and(|motif| {
        motif.steps().iter().filter_map(|step| step.event.as_ref()).any(|it| it.kind.is_of_client())
    })
}
