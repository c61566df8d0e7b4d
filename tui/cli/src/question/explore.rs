//! `orrery explore --find`.

use orrery_explain::counterexample::Counterexample;
use orrery_run::runner::Mistake;
use orrery_run::spec::{Case, Never, RunOptions};
use orrery_run::verdict::{PropertyStatus, Report};
use orrery_search::explore::{
    Exclusion, ExploreOptions, Explored, SearchBounds, exclusion, explore_steps_with,
    mistake_remains,
};
use orrery_sim::internal::counted;

use super::reading::proposal;
use super::{Answer, Example, faults};
use crate::args::Explore;
use crate::explore::{has_bounds, options, resources, search, shrunk};
use crate::output::Output;
use crate::resolve::Resolved;
use crate::{Cli, CliError, Exit, plans};

pub(crate) fn explore(
    cli: &Cli,
    mut resolved: Resolved,
    text: &str,
    arguments: &Explore,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let rule = super::parse(text, &resolved.subject, std::slice::from_ref(&resolved.case))?;
    let rule = &rule.starting_at(arguments.from.unwrap_or(0));
    resolved.case = rule.alone_in(&resolved.case);
    let samples = faults::samples(&resolved.subject, &resolved.case);
    let mistakes = super::mistakes(rule, &resolved.subject, &samples)?;
    let question = Question { cli, resolved: &resolved, rule, arguments, mistakes };
    question.answer()?.print(arguments.json, arguments.quiet, output)
}

struct Question<'a> {
    cli: &'a Cli,
    resolved: &'a Resolved,
    rule: &'a Never,
    arguments: &'a Explore,
    mistakes: Vec<Mistake>,
}

impl<'a> Question<'a> {
    fn answer(&self) -> Result<Answer<'a>, CliError> {
        let Self { resolved, rule, arguments, .. } = *self;
        if let Some(mistake) = self.mistakes.iter().find(|it| it.is_certain) {
            return Ok(Answer::unsought(rule, told(mistake)));
        }
        let is_rising = !has_bounds(arguments);
        let mut least = self.options(None);
        if is_rising {
            least.timers = Some(0);
        }
        let least = match self.exclusion(&least) {
            Some(Exclusion { bounds: Some(bounds), .. }) if is_rising => Some(bounds),
            Some(exclusion) if exclusion.is_certain => return self.without_search(&exclusion),
            _ => None,
        };
        if is_rising && let Some(mistake) = self.mistakes.iter().find(|it| it.correction.is_some())
        {
            super::warn(mistake);
        }
        let explored = match search(resolved, arguments, least) {
            Ok(explored) => explored,
            Err(error) => return self.at_start()?.ok_or_else(|| error.into()),
        };
        match explored.exploration.counterexample.as_ref().map(|path| &path.run) {
            Some(Ok((case, report))) => {
                self.found(case, report, counted(explored.exploration.states, "state"))
            }
            _ => Ok(self.without_example(&explored)),
        }
    }

    fn options(&self, bounds: Option<SearchBounds>) -> ExploreOptions<'static> {
        let given = options(&self.resolved.case, self.arguments, &|_| {});
        bounds.map_or(given, |bounds| bounds.applied_to(&given))
    }

    fn exclusion(&self, options: &ExploreOptions<'_>) -> Option<Exclusion> {
        exclusion(self.rule, self.resolved.subject.definition(), &self.resolved.case, options)
    }

    fn found(&self, case: &Case, report: &Report, extent: String) -> Result<Answer<'a>, CliError> {
        let Self { cli, resolved, rule, arguments, .. } = *self;
        let example = Some(example(cli, resolved, rule, arguments, case, report)?);
        Ok(Answer { rule, example, excluded: None, extent, remarks: vec![] })
    }

    /// No search begins if it has happened in the first state.
    fn at_start(&self) -> Result<Option<Answer<'a>>, CliError> {
        let Resolved { subject, case, .. } = self.resolved;
        let report = subject.run(case, &RunOptions::default())?;
        let first = self.arguments.from.unwrap_or(case.nodes.into());
        let is_at_start =
            report.violation.as_ref().is_some_and(|it| it.event <= first || it.time_ns == 0);
        if !is_at_start || !self.rule.is_violated_in(&report) {
            return Ok(None);
        }
        self.found(case, &report, counted(1, "state")).map(Some)
    }

    /// Unless bounds are given, an ordinary run may have what no exploration has.
    fn without_search(&self, exclusion: &Exclusion) -> Result<Answer<'a>, CliError> {
        let Resolved { subject, case, .. } = self.resolved;
        if !has_bounds(self.arguments) {
            let definition = subject.definition();
            let first_state = ExploreOptions { depth: Some(0), ..self.options(None) };
            let mut explored =
                explore_steps_with(definition, case, &first_state, &resources(self.arguments))?;
            let seeds =
                if self.arguments.from.is_none() { self.resolved.other_seeds() } else { 0..0 };
            explored.compare_with_runs(definition, case, seeds)?;
            if let Some(Ok((case, report))) = explored.exploration.counterexample.map(|it| it.run) {
                return self.found(&case, &report, counted(1, "state"));
            }
        }
        Ok(Answer::unsought(self.rule, vec![advised(exclusion)]))
    }

    fn without_example(&self, explored: &Explored) -> Answer<'a> {
        let mut remarks = self.doubts(explored);
        let mut excluded = None;
        if remarks.is_empty() {
            excluded = Some(explored.bounds);
            let unfinished =
                explored.attempts.iter().find(|it| !it.is_complete && it.bounds.timers.is_some());
            remarks.extend(unfinished.map(|attempt| {
                format!("With {}, the search is incomplete: raise `--budget`.", attempt.bounds)
            }));
        } else {
            remarks.push(format!("Bounds: {}.", explored.bounds));
        }
        if !explored.left_out.is_empty() {
            remarks.push(format!("Only runs have {}.", explored.left_out.join(", ")));
        }
        remarks.push("`hunt --find` tries longer runs, with more faults.".into());
        let extent = counted(explored.exploration.states, "state");
        Answer { rule: self.rule, example: None, excluded, extent, remarks }
    }

    /// Why a search without an example does not mean "no", and what to try.
    fn doubts(&self, explored: &Explored) -> Vec<String> {
        let Resolved { subject, case, .. } = self.resolved;
        let gap = gap(self.rule, explored);
        let mut options = self.options(Some(explored.bounds));
        options.states =
            options.states.max(u32::try_from(explored.exploration.states).unwrap_or(u32::MAX));
        let remains = |mistake: &&Mistake| {
            // A second search is worth its time only if the answer depends on it.
            if gap.is_some() {
                return true;
            }
            mistake_remains(
                mistake,
                subject.definition(),
                case,
                &options,
                &resources(self.arguments),
            )
        };
        let mut doubts = self.mistakes.iter().find(remains).map(told).unwrap_or_default();
        doubts.extend(self.exclusion(&options).as_ref().map(advised));
        if let Some(gap) = gap
            && !doubts.contains(&sentence(&gap))
        {
            let needs_timer = explored.exploration.transitions == 0
                && options.timers == Some(0)
                && options.depth != Some(0);
            let advice = if needs_timer { " Use --timers 1." } else { "" };
            doubts.push(format!("This is no proof: {gap}.{advice}"));
        }
        doubts
    }
}

fn told(mistake: &Mistake) -> Vec<String> {
    let mut lines = vec![sentence(&mistake.problem)];
    lines.extend(mistake.correction.as_deref().map(proposal));
    lines
}

fn advised(exclusion: &Exclusion) -> String {
    format!("{} {}", sentence(&exclusion.reason), exclusion.advice)
}

fn sentence(clause: &str) -> String {
    let mut sentence = clause.to_string();
    if let Some(first) = sentence.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    if !sentence.ends_with('?') {
        sentence.push('.');
    }
    sentence
}

/// Why the search has not judged all states within its bounds.
fn gap(rule: &Never, explored: &Explored) -> Option<String> {
    if let Some(Err(why)) = explored.exploration.counterexample.as_ref().map(|path| &path.run) {
        return Some(format!("the search stopped at a state that no run repeats: {why}"));
    }
    if let Some(leader) = explored.elected {
        return Some(format!("the search covers only what follows one election of {leader}"));
    }
    let result = explored.properties.iter().find(|it| it.name == rule.name());
    if explored.is_complete && result.is_some_and(|it| it.status == PropertyStatus::Held) {
        return None;
    }
    Some(result.and_then(|it| it.reason.clone()).unwrap_or("the search is incomplete".into()))
}

fn example(
    cli: &Cli,
    resolved: &Resolved,
    rule: &Never,
    arguments: &Explore,
    case: &Case,
    report: &Report,
) -> Result<Example, CliError> {
    let subject = &resolved.subject;
    let out = arguments.out.as_deref();
    if crate::explore::saves_plan(arguments) {
        let named = Case { token: resolved.token(case.seed), ..case.clone() };
        let saved = plans::save(&cli.catalogue, &named, out);
        let file = saved.map(|saved| saved.path).map_err(CliError::Input);
        return Ok(Example { found: Counterexample::of(subject, case, report)?, file });
    }
    Ok(Example::save(cli, shrunk(subject, case, report)?, rule, out))
}
