//! Finds the places of a lesson's steps in its run, and the correct answers there.

use std::sync::OnceLock;

use orrery_explain::session::Session;
use orrery_harness::{Registry, Subject};
use orrery_run::spec::{Case, CaseError, Checks, Goal, RunOptions};
use orrery_sim::{NodeId, Predicate};

use crate::cases::catalogue::Catalogue;
use crate::document::error::{Problem, Problems, ScenarioErrors};
use crate::format::read::in_words_of;

use super::{At, Choice, Kind, Lesson, Question, Rule, Step, Written};

/// The largest number of occurrences to count.
const MAX_OCCURRENCES: u32 = 4_096;
/// The number of occurrences to look for at first.
const SOME: u32 = 64;

/// A lesson with its run.
#[derive(Clone)]
pub struct Prepared {
    /// The lesson.
    pub lesson: Lesson,
    /// The run that the lesson explains.
    pub case: Case,
    /// The place of each step.
    pub stops: Vec<Stop>,
    pub(super) subject: Subject,
    /// The run that solves the task; `None` if it has errors, which [`Prepared::check_task`] reports.
    pub(super) solution: Option<Case>,
    pub(super) task_start: OnceLock<u64>,
}

/// The place of a step in the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stop {
    /// The event at which the step is shown; 0 is before the first event.
    pub event: u64,
    /// The correct answer, if there is a question with one.
    pub answer: Option<Answer>,
    /// The event that reveals the answer, where the step ends.
    pub shown: u64,
}

/// A correct answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The choice with this index, from 0.
    Choice(usize),
    /// A node.
    Node(NodeId),
    /// A number.
    Number(u64),
}

impl Lesson {
    /// Finds the lesson's places in its run.
    ///
    /// # Errors
    /// Returns the errors in the scenario, and an error for every position and answer that the run does not
    /// have.
    pub fn prepare(
        mut self,
        registry: &Registry,
        catalogue: &Catalogue,
    ) -> Result<Prepared, ScenarioErrors> {
        let scenario = self.scenario(catalogue)?;
        let mut case = scenario.case(registry, self.run.seed, &self.run.set, &self.run.bugs)?;
        // The lesson explains the run. The scenario's own narration could reveal the answers.
        case.narration.clear();
        let Some(subject) = registry.get(&case.protocol).cloned() else {
            let message = format!("there is no protocol `{}`", case.protocol);
            return Err(self.error(Problem::nowhere(message)));
        };
        self.use_words_of(&subject)?;
        let failed = |error: CaseError| self.error(Problem::nowhere(error.to_string()));
        let survey = Survey::new(&subject, &case, self.predicates()).map_err(failed)?;
        let (mut problems, mut stops, mut here) = (Problems::default(), Vec::new(), 0);
        let mut steps = Vec::with_capacity(self.steps.len());
        for step in &self.steps {
            match survey.stop(step, here) {
                Ok(stop) => {
                    here = stop.shown;
                    stops.push(stop);
                    steps.push(survey.filled(step, &stop));
                }
                Err(problem) => problems.push(*problem),
            }
        }
        if !problems.is_empty() {
            return Err(problems.into_errors(&self.name, &self.text));
        }
        let verdict = survey.session.report().verdict;
        drop(survey);
        // A lesson with a planted bug expects its run to fail.
        case.expect = verdict;
        let solution = self.solution(scenario, registry).ok();
        Ok(Prepared {
            lesson: Self { steps, ..self },
            case,
            stops,
            subject,
            solution,
            task_start: OnceLock::new(),
        })
    }

    /// Checks that the lesson only uses names that the protocol has.
    fn use_words_of(&mut self, subject: &Subject) -> Result<(), ScenarioErrors> {
        let vocabulary = subject.vocabulary();
        let mut problems = Problems::default();
        for Written { value, tree } in self.written() {
            let read = Ok(value.clone());
            if let Some(known) = in_words_of(vocabulary.as_ref(), read, tree, &mut problems) {
                *value = known;
            }
        }
        if problems.is_empty() { Ok(()) } else { Err(problems.into_errors(&self.name, &self.text)) }
    }

    /// All predicates in its steps.
    fn predicates(&self) -> Vec<Predicate> {
        let mut all: Vec<&Written<Predicate>> = Vec::new();
        for step in &self.steps {
            if let At::When(place) = &step.at {
                all.push(place);
            }
            match step.question.as_ref().map(|question| &question.kind) {
                None | Some(Kind::Thought) => {}
                Some(Kind::Node(when)) => all.push(when),
                Some(Kind::Count(_, until, _)) => all.extend(until),
                Some(Kind::Choice(choices, until)) => {
                    all.extend(until);
                    all.extend(choices.iter().filter_map(|choice| match &choice.rule {
                        Rule::When(when) => Some(when),
                        Rule::Verdict(_) | Rule::Right | Rule::Otherwise => None,
                    }));
                }
            }
        }
        all.into_iter().map(|written| written.value.clone()).collect()
    }
}

impl Prepared {
    /// Starts the run, before its first event.
    ///
    /// # Errors
    /// Returns an error if the case cannot be run.
    pub fn begin(&self) -> Result<Box<dyn Session>, CaseError> {
        self.subject.begin(&self.case)
    }
}

/// The events at which each of `predicates` is reached in the run of `case`; `None` for those that are not.
pub(super) fn reached(
    subject: &Subject,
    case: &Case,
    predicates: &[Predicate],
) -> Result<Vec<Option<u64>>, CaseError> {
    let goal = |(place, when): (usize, &Predicate)| Goal {
        name: place.to_string(),
        when: Some(when.clone()),
        after: None,
        within: None,
    };
    let goals: Vec<Goal> = predicates.iter().enumerate().map(goal).collect();
    let mut checks = Checks { goals, ..Checks::default() };
    checks.administration = case.checks.administration.clone();
    // Invariants and conformance rules are kept, because a violation ends the run.
    checks.invariants.clone_from(&case.checks.invariants);
    case.checks.never.clone().into_iter().for_each(|rule| checks.add_never(rule));
    if case.checks.has_conformance {
        checks.has_conformance = true;
    }
    let report = subject.run(&Case { checks, ..case.clone() }, &RunOptions::default())?;
    let event = |place: usize| {
        let goal = report.goals.iter().find(|goal| goal.name == place.to_string());
        goal.and_then(|goal| goal.reached_at_event)
    };
    Ok((0..predicates.len()).map(event).collect())
}

type Found<T> = Result<T, Box<Problem>>;

/// A run in which places are searched.
struct Survey<'s> {
    subject: &'s Subject,
    case: &'s Case,
    /// The whole run.
    session: Box<dyn Session>,
    reached: Vec<(Predicate, Option<u64>)>,
}

impl<'s> Survey<'s> {
    fn new(
        subject: &'s Subject,
        case: &'s Case,
        predicates: Vec<Predicate>,
    ) -> Result<Self, CaseError> {
        let events = reached(subject, case, &predicates)?;
        let reached = predicates.into_iter().zip(events).collect();
        Ok(Self { subject, case, session: subject.open(case)?, reached })
    }

    /// The event at which `when` is true.
    fn event(&self, when: &Written<Predicate>) -> Found<u64> {
        let event = self.reached.iter().find(|(known, _)| *known == when.value);
        event.and_then(|(_, event)| *event).ok_or_else(|| {
            let help = format!(
                "`orrery tui {}` shows what does, and when; `#2` at the end is the second time",
                self.case.token
            );
            Box::new(when.tree.problem("this does not happen in the run").help(help))
        })
    }

    /// The event at which `when` is true, which must be after `event`.
    fn event_behind(&self, when: &Written<Predicate>, event: u64) -> Found<u64> {
        let found = self.event(when)?;
        if event < found {
            return Ok(found);
        }
        let message =
            format!("this happens at event {found}, before the question is asked at event {event}");
        let help = "count from the start of the run: `#2` at the end is the second time";
        Err(Box::new(when.tree.problem(message).help(help)))
    }

    /// The place of `step`, after a step that ended at `before`.
    fn stop(&self, step: &Step, before: u64) -> Found<Stop> {
        let event = match &step.at {
            At::Here => before,
            At::End => self.session.events(),
            At::Violation(written) => {
                let violation = self.session.report().violation.as_ref();
                violation.map(|failure| failure.event).ok_or_else(|| {
                    let problem = written.tree.problem("no rule is violated in this run");
                    Box::new(problem.help("a planted bug breaks one: `bugs = [\"R1\"]`"))
                })?
            }
            At::When(when) => {
                let event = self.event(when)?;
                if event < before {
                    let message = format!(
                        "this happens at event {event}, and the step before leads to event {before}"
                    );
                    let help = "steps go forward: `#2` at the end is the second time, or put this step earlier";
                    return Err(Box::new(when.tree.problem(message).help(help)));
                }
                event
            }
        };
        let (answer, shown) = match step.question.as_ref().map(|question| &question.kind) {
            None | Some(Kind::Thought) => (None, event),
            Some(Kind::Node(when)) => {
                let shown = self.event_behind(when, event)?;
                (Some(Answer::Node(self.node(when, shown)?)), shown)
            }
            Some(Kind::Count(counted, until, _)) => {
                let shown = self.end(until.as_ref(), event)?;
                (Some(Answer::Number(self.count(counted, event, shown)?)), shown)
            }
            Some(Kind::Choice(choices, until)) => {
                let (choice, shown) = self.choice(choices, until.as_ref(), event)?;
                (Some(Answer::Choice(choice)), shown)
            }
        };
        Ok(Stop { event, answer, shown })
    }

    /// The node at which `when` happened.
    fn node(&self, when: &Written<Predicate>, event: u64) -> Found<NodeId> {
        let mark = event.checked_sub(1).and_then(|place| self.session.marks().get(place as usize));
        mark.and_then(|mark| mark.node).ok_or_else(|| {
            let help = "write something that happens at a node, as in `note Elected #2`";
            Box::new(when.tree.problem("this happens at no single node").help(help))
        })
    }

    /// Replaces the words in braces in the texts of `step`: `{node}`, `{answer}`.
    fn filled(&self, step: &Step, stop: &Stop) -> Step {
        let mark = stop.event.checked_sub(1);
        let mark = mark.and_then(|place| self.session.marks().get(place as usize));
        let node = mark.and_then(|mark| mark.node).map(|node| node.to_string());
        let with_node = |text: &str| match &node {
            Some(node) => text.replace("{node}", node),
            None => text.into(),
        };
        let question = step.question.as_ref().map(|question| {
            let answer = match (stop.answer, &question.kind) {
                (Some(Answer::Node(node)), _) => node.to_string(),
                (Some(Answer::Number(number)), _) => number.to_string(),
                (Some(Answer::Choice(place)), Kind::Choice(choices, _)) => {
                    choices.get(place).map_or_else(String::new, |choice| choice.text.clone())
                }
                (Some(Answer::Choice(_)) | None, _) => String::new(),
            };
            let (ask, why) = (with_node(&question.ask), with_node(&question.why));
            Question { ask, why: why.replace("{answer}", &answer), ..question.clone() }
        });
        Step { text: with_node(&step.text), question, ..step.clone() }
    }

    fn end(&self, until: Option<&Written<Predicate>>, event: u64) -> Found<u64> {
        until.map_or_else(|| Ok(self.session.events()), |until| self.event_behind(until, event))
    }

    /// How often `counted` matches after `from`, up to `to`.
    fn count(&self, counted: &Written<Predicate>, from: u64, to: u64) -> Found<u64> {
        let mut most = SOME;
        loop {
            let time = |occurrence| {
                let mut time = counted.value.clone();
                time.occurrence = occurrence;
                time
            };
            let times: Vec<Predicate> = (1..=most).map(time).collect();
            let events = reached(self.subject, self.case, &times)
                .map_err(|error| Box::new(counted.tree.problem(error.to_string())))?;
            if events.last().copied().flatten().is_none_or(|last| to < last) {
                let is_between = |event: &u64| from < *event && *event <= to;
                return Ok(events.into_iter().flatten().filter(is_between).count() as u64);
            }
            if MAX_OCCURRENCES <= most {
                let message = format!("this happens more than {MAX_OCCURRENCES} times");
                let help = "that is too many to count: ask for something rarer, or `until` an earlier event";
                return Err(Box::new(counted.tree.problem(message).help(help)));
            }
            most *= 4;
        }
    }

    /// The correct choice, and the event that reveals it.
    fn choice(
        &self,
        choices: &[Choice],
        until: Option<&Written<Predicate>>,
        event: u64,
    ) -> Found<(usize, u64)> {
        let end = self.end(until, event)?;
        let mut first: Option<(u64, usize)> = None;
        let mut last = None;
        for (place, choice) in choices.iter().enumerate() {
            let Rule::When(when) = &choice.rule else { continue };
            last = Some(when);
            // A choice that never happens is wrong. That may be its purpose.
            if self.event(when).is_ok() {
                let found = self.event_behind(when, event)?;
                let is_first = first.is_none_or(|(earlier, _)| found < earlier);
                if found <= end && is_first {
                    first = Some((found, place));
                }
            }
        }
        if let Some((shown, place)) = first {
            return Ok((place, shown));
        }
        let report = self.session.report();
        let place = |is: &dyn Fn(&Rule) -> bool| choices.iter().position(|choice| is(&choice.rule));
        if let Some(place) = place(&|rule| matches!(rule, Rule::Right)) {
            return Ok((place, event));
        }
        let of_verdict =
            place(&|rule| matches!(rule, Rule::Verdict(verdict) if *verdict == report.verdict));
        if let Some(place) = of_verdict {
            let failed = report.violation.as_ref().map(|failure| failure.event);
            return Ok((place, failed.unwrap_or(end).max(event)));
        }
        if let Some(place) = place(&|rule| matches!(rule, Rule::Otherwise)) {
            return Ok((place, end));
        }
        let message = "none of the choices is right in this run";
        let help = "let one choice say nothing but its `text`: it is right where no other is";
        let problem =
            last.map_or_else(|| Problem::nowhere(message), |when| when.tree.problem(message));
        Err(Box::new(problem.help(help)))
    }
}
