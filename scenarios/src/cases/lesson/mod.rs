//! Lessons: a run explained step by step, with questions to answer before it continues, and a task at the end.
//!
//! A lesson is a separate file that refers to its scenario. So editing a lesson changes no token, and a scenario may
//! have several lessons. The answers to questions are taken from the run if possible, so that a lesson cannot claim
//! something that does not happen.

mod builtin;
mod place;
mod points;
mod read;
mod schema;
mod task;
mod timing;

use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use orrery_run::verdict::Verdict;
use orrery_sim::Predicate;

use crate::cases::catalogue::Catalogue;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::cases::topics::{Entry, Index};
use crate::document::error::{Place, Problem, Problems, ScenarioErrors, Source};
use crate::document::tree::{Tree, parse_document};
use crate::support::text::{plain, read_text};
use orrery_sim::suggest::did_you_mean;

pub use builtin::{FAMILIES, Family};
pub use place::{Answer, Prepared, Stop};
pub use schema::schema as lesson_schema;
pub use task::{Attempt, Conditions};

/// A lesson as read from its file. [`Lesson::prepare`] finds the places of its steps in the run.
#[derive(Clone, Debug)]
pub struct Lesson {
    name: String,
    text: Arc<str>,
    /// The title of the lesson.
    pub title: String,
    /// The learning goal, in one sentence.
    pub idea: String,
    /// The approximate duration.
    pub minutes: u32,
    /// The steps, in the order of the run.
    pub steps: Vec<Step>,
    /// The task at the end.
    pub task: Task,
    run: Run,
    /// For each step, the parts of the figure that it highlights.
    points: Vec<Vec<Written<String>>>,
}

/// The run that the lesson explains.
#[derive(Clone, Debug)]
struct Run {
    scenario: Written<String>,
    seed: Option<u64>,
    set: Vec<Override>,
    bugs: Vec<String>,
}

/// A value with its place in the file, because some errors are only found in the run.
#[derive(Clone, Debug)]
pub struct Written<T> {
    /// The parsed value.
    pub value: T,
    tree: Tree,
}

/// One step.
#[derive(Clone, Debug)]
pub struct Step {
    /// The position of the step in the run.
    pub at: At,
    /// The explanation. Blank lines separate paragraphs, and backquotes mark code.
    pub text: String,
    /// The pane to highlight, by the name of its action, such as `nodes`.
    pub pane: Option<String>,
    /// The question of the step, if it has one.
    pub question: Option<Question>,
}

/// A position in a run.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a lesson has a few of them")]
pub enum At {
    /// Where the previous step ended. For the first step, this is before the first event.
    Here,
    /// At the event at which this predicate is true.
    When(Written<Predicate>),
    /// At the event at which a violation was found.
    Violation(Written<()>),
    /// At the last event.
    End,
}

/// A question that must be answered before the run continues.
#[derive(Clone, Debug)]
pub struct Question {
    /// The question.
    pub ask: String,
    /// The kind of answer, and the correct one.
    pub kind: Kind,
    /// The explanation, shown after the answer.
    pub why: String,
    /// The source of the explanation: a rule, or a section of a paper.
    pub source: String,
}

/// The kind of answer.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a lesson has a few of them")]
pub enum Kind {
    /// The learner gives no answer, and only thinks about the question.
    Thought,
    /// The answer is the node at which this predicate matches.
    Node(Written<Predicate>),
    /// A number: how often the first predicate matches after the question, until the second matches or the run ends. An
    /// answer is correct if it differs by at most the third value.
    Count(Written<Predicate>, Option<Written<Predicate>>, u64),
    /// One of several choices. The one that happens first is correct, if it happens before the last predicate matches.
    Choice(Vec<Choice>, Option<Written<Predicate>>),
}

impl Step {
    fn written(&mut self) -> Vec<&mut Written<Predicate>> {
        let at = match &mut self.at {
            At::When(when) => Some(when),
            At::Here | At::Violation(_) | At::End => None,
        };
        let asked = self.question.iter_mut().flat_map(|question| question.kind.written());
        at.into_iter().chain(asked).collect()
    }
}

impl Kind {
    fn written(&mut self) -> Vec<&mut Written<Predicate>> {
        match self {
            Self::Thought => vec![],
            Self::Node(when) => vec![when],
            Self::Count(counted, until, _) => std::iter::once(counted).chain(until).collect(),
            Self::Choice(choices, until) => {
                let rules = choices.iter_mut().filter_map(|choice| match &mut choice.rule {
                    Rule::When(when) => Some(when),
                    Rule::Verdict(_) | Rule::Right | Rule::Otherwise => None,
                });
                rules.chain(until).collect()
            }
        }
    }
}

/// One choice of a multiple-choice question.
#[derive(Clone, Debug)]
pub struct Choice {
    /// The text of the choice.
    pub text: String,
    /// The message for a learner who selected it although it is wrong; may be empty.
    pub why: String,
    /// The condition under which the choice is correct.
    pub rule: Rule,
}

/// The condition under which a choice is correct.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a lesson has a few of them")]
pub enum Rule {
    /// The choice is correct if this happens before the events of the other choices.
    When(Written<Predicate>),
    /// The choice is correct if the run ends with this verdict.
    Verdict(Verdict),
    /// The choice is always correct. This is for questions that the run cannot decide.
    Right,
    /// The choice is correct if no other choice is.
    Otherwise,
}

/// The task at the end, usually a change to the run of the lesson.
#[derive(Clone, Debug)]
pub struct Task {
    /// The description of the task.
    pub text: String,
    /// Hints, shown one after the other.
    pub hints: Vec<String>,
    /// The largest number of interventions.
    pub most: Option<u32>,
    /// The explanation, shown when the task is done.
    pub why: String,
    /// The source of the explanation.
    pub source: String,
    aim: task::Aim,
    solution: task::Solution,
}

impl Lesson {
    /// The lessons that come with Orrery, in the recommended order.
    pub fn names() -> impl Iterator<Item = &'static str> {
        FAMILIES.iter().flat_map(|family| family.lessons).map(|(name, _)| *name)
    }

    /// The lesson of that name, or in the file at that path.
    ///
    /// # Errors
    /// Returns an error if there is no such lesson or file, or if the file cannot be read or is invalid.
    pub fn load(name_or_path: &str) -> Result<Self, ScenarioErrors> {
        let mut all = FAMILIES.iter().flat_map(|family| family.lessons);
        if let Some((name, text)) = all.find(|(name, _)| *name == name_or_path) {
            return Self::from_text(name, text);
        }
        let path = Path::new(name_or_path);
        let is_file = path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("toml"));
        if !is_file && !path.is_file() {
            return Err(ScenarioErrors::nowhere(name_or_path, Self::unknown(name_or_path)));
        }
        match read_text(path) {
            Ok(text) => Self::from_text(name_or_path, &text),
            Err(error) => {
                let message = format!("the lesson `{name_or_path}` cannot be read: {error}");
                Err(ScenarioErrors::nowhere(name_or_path, Problem::nowhere(message)))
            }
        }
    }

    fn unknown(name: &str) -> Problem {
        let entry = |name| {
            let lesson = Self::load(name).ok()?;
            Some(Entry::lesson(name, &lesson.title, &lesson.idea))
        };
        let found =
            Self::names().filter_map(entry).collect::<Index>().suggestion(name).map(|it| it.help);
        let names: Vec<&str> = Self::names().collect();
        let help = found.unwrap_or_else(|| match orrery_sim::suggest::closest(name, &names) {
            Some(near) => format!("did you mean `{near}`?"),
            None => String::from("`orrery lesson` shows all; a file of your own ends in `.toml`"),
        });
        Problem::nowhere(format!("there is no lesson `{name}`")).help(help)
    }

    /// Parses the lesson `text`, whose name is `name`.
    ///
    /// # Errors
    /// Returns all errors in the lesson, each with its location.
    pub fn from_text(name: &str, text: &str) -> Result<Self, ScenarioErrors> {
        let mut problems = Problems::default();
        let text: Arc<str> = plain(text).into();
        let file = Arc::new((name.to_string(), Arc::clone(&text)));
        // Items of a solution are checked with the scenario, so their places must refer to this file.
        let place =
            |span: Range<usize>| Place { source: Source::OtherFile(Arc::clone(&file)), span };
        let document = parse_document(&text, &place, &mut problems);
        let read = problems.is_empty().then(|| read::lesson(&document, &mut problems)).flatten();
        match read.filter(|_| problems.is_empty()) {
            None => Err(problems.into_errors(name, &text)),
            Some(lesson) => Ok(Self { name: name.into(), text, ..lesson }),
        }
    }

    /// `family/name`, or a path.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// The name of the scenario whose run the lesson explains, as written.
    pub fn scenario_name(&self) -> &str {
        &self.run.scenario.value
    }

    /// The scenario whose run it explains. It is either in `catalogue`, or a file with a path relative to that of the
    /// lesson.
    fn scenario(&self, catalogue: &Catalogue) -> Result<Scenario, ScenarioErrors> {
        let Written { value: name, tree } = &self.run.scenario;
        if catalogue.names().any(|known| known == name) {
            // A task may be to make a goal fail.
            return catalogue.load(name).map(Scenario::into_literal);
        }
        let path = Path::new(&self.name).with_file_name(name);
        if !path.is_file() {
            let names: Vec<&str> = catalogue.names().collect();
            let help = match orrery_sim::suggest::closest(name, &names) {
                Some(_) => did_you_mean(name, &names, "scenarios"),
                None => String::from(
                    "write the name of one that `orrery list` shows, or the path of a file beside this one",
                ),
            };
            let problem = tree.problem(format!("there is no scenario `{name}`")).help(help);
            return Err(self.error(problem));
        }
        catalogue.load(&path.to_string_lossy())
    }

    /// Mutable references to all predicates.
    fn written(&mut self) -> impl Iterator<Item = &mut Written<Predicate>> {
        self.steps.iter_mut().flat_map(Step::written).chain(self.task.aim.when.as_mut())
    }

    fn error(&self, problem: Problem) -> ScenarioErrors {
        let mut problems = Problems::default();
        problems.push(problem);
        problems.into_errors(&self.name, &self.text)
    }
}

/// The paragraphs of a text, each on one line. Line breaks within a paragraph only format the file.
pub fn paragraphs(text: &str) -> Vec<String> {
    let joined = |part: &str| part.split_whitespace().collect::<Vec<_>>().join(" ");
    text.split("\n\n").map(joined).filter(|part| !part.is_empty()).collect()
}
