//! A failing run as people read it: the events that led to the failure, the nodes at that moment, and the violated rule.
//!
//! Runs, sweeps, hunts, explorations, property tests, assignments and labs all print a [`Counterexample`]. They add only how they
//! found it, and the next command.
//!
//! `tui/tests/counterexamples` tries each way to find a failure on nodes with bugs. A new way gets a row there.

mod bands;
mod cited;
mod marks;
mod print;
mod shrunk;
mod times;

use std::cell::RefCell;

use orrery_run::Runnable;
use orrery_run::notation::Notation;
use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::{Fact, Report, plain_facts};
use orrery_sim::groups::Groups;

use crate::figure::Figure;
use crate::live;
use crate::trace::{self, Entry, Excerpt, Extras, LONGEST_TRACE, Outline};

pub use print::{Page, Style};
pub use shrunk::{ShrunkFailure, summary, suspect_lines};
use times::Times;

/// What the heading of an episode says.
const ABOUT_OTHER_MESSAGES: &str = "Other messages are lost or late.";

/// A failing run with its story. `Display` prints it for a pipe or a file.
#[derive(Clone, Debug)]
pub struct Counterexample {
    case: Case,
    pub(crate) report: Report,
    pub(crate) excerpt: Excerpt,
    /// The whole trace, if `excerpt` is abridged.
    unabridged: Option<Excerpt>,
    groups: Groups,
    /// The parameters that differ from the defaults.
    pub(crate) parameters: Vec<String>,
    /// What the reader must know to read the whole story.
    legend: Option<String>,
    /// Whether its heading has the numbers of nodes and events.
    #[doc(hidden)]
    pub tells_size: bool,
    pub(crate) facts: Vec<Fact>,
    /// `None` if all times keep their digits.
    times: Option<Times>,
    /// What somebody has asked for, if the run is an answer and no failure.
    sought: Option<String>,
}

impl Counterexample {
    /// Repeats the run of `case`, whose report is `report`, and selects the events that led to its failure.
    /// [Shrink](orrery_search::shrink::shrink) the run first for a clearer story.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn of(subject: &Runnable, case: &Case, report: &Report) -> Result<Self, CaseError> {
        Self::with_extras(subject, case, report, Extras::None)
    }

    /// Like [`of`](Self::of), with the sentences of the scenario's notes. These fit only a run that was not shrunk.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn narrated(subject: &Runnable, case: &Case, report: &Report) -> Result<Self, CaseError> {
        Self::with_extras(subject, case, report, Extras::Narration)
    }

    pub(crate) fn with_extras(
        subject: &Runnable,
        case: &Case,
        report: &Report,
        extras: Extras,
    ) -> Result<Self, CaseError> {
        Self::told(subject, case, report, extras, None)
    }

    /// Like [`of`](Self::of), with values in this notation.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn in_notation(
        subject: &Runnable,
        case: &Case,
        report: &Report,
        notation: Option<Notation>,
    ) -> Result<Self, CaseError> {
        Self::told(subject, case, report, Extras::None, notation)
    }

    fn told(
        subject: &Runnable,
        case: &Case,
        report: &Report,
        extras: Extras,
        notation: Option<Notation>,
    ) -> Result<Self, CaseError> {
        let definition = subject.definition();
        let groups = subject.groups(case);
        let parameters = trace::changed_parameters(definition, case);
        let legend = legend(definition, case, report);
        let named_report = report.with_names(&groups);
        let with_excerpt = |mut excerpt: Excerpt| {
            excerpt.entries.iter_mut().for_each(|entry| entry.use_names(&groups));
            let mut found = Self::new(case, &named_report, excerpt);
            if definition.is_property_test() {
                found.shorten_times();
            }
            let (groups, parameters, legend) = (groups.clone(), parameters.clone(), legend.clone());
            Self { groups, parameters, legend, ..found }
        };
        if trace::last_event(report) > LONGEST_TRACE {
            return Ok(with_excerpt(outline(subject, case, report)?));
        }
        let fits = |excerpt: &Excerpt| with_excerpt(excerpt.clone()).fits_two_screens();
        let (whole, abridged) = Excerpt::of(definition, case, report, extras, notation, &fits)?;
        let whole = with_excerpt(whole);
        Ok(match abridged {
            Some(excerpt) => Self { unabridged: Some(whole.excerpt), ..with_excerpt(excerpt) },
            None => whole,
        })
    }

    /// The same, with the events and fields that it has left out to fit on two screens.
    #[must_use]
    pub fn unabridged(&self) -> Self {
        let mut whole = self.clone();
        if let Some(excerpt) = whole.unabridged.take() {
            whole.excerpt = excerpt;
        }
        whole
    }

    /// With events that the caller has selected, in their order.
    #[doc(hidden)]
    pub fn of_entries(
        case: &Case,
        report: &Report,
        entries: Vec<Entry>,
        figure: Figure,
        legend: String,
    ) -> Self {
        let excerpt = Excerpt::new(entries, report.events, figure);
        Self { legend: Some(legend), ..Self::new(case, report, excerpt) }
    }

    fn new(case: &Case, report: &Report, excerpt: Excerpt) -> Self {
        Self {
            case: case.clone(),
            report: report.clone(),
            excerpt,
            unabridged: None,
            groups: Groups::NONE,
            parameters: vec![],
            legend: None,
            tells_size: true,
            times: None,
            sought: None,
            facts: plain_facts(report),
        }
    }

    /// The facts keep their digits until they are printed, because these cite their events.
    fn shorten_times(&mut self) {
        let texts: Vec<_> = self.excerpt.own_texts_mut().map(|text| text.as_str()).collect();
        let times = Times::new(&self.facts, &texts);
        for text in self.excerpt.own_texts_mut() {
            *text = times.shorten(text);
        }
        self.times = Some(times);
    }

    /// The report whose rule has the names of nodes. Its own has their ids, by which failures are compared.
    fn shown_report(&self) -> Report {
        let mut report = self.report.clone();
        if let Some(failure) = &mut report.violation {
            failure.rule = self.groups.with_names(&failure.rule).into();
        }
        report
    }

    /// The failing run.
    pub const fn case(&self) -> &Case {
        &self.case
    }

    /// The report of that run.
    pub const fn report(&self) -> &Report {
        &self.report
    }

    /// The groups of the run's nodes, which give them their names.
    #[doc(hidden)]
    pub const fn groups(&self) -> &Groups {
        &self.groups
    }

    pub(crate) fn parameters(&self) -> &[String] {
        &self.parameters
    }

    /// The same run as the answer "yes" to the question whether `sought` can happen.
    #[doc(hidden)]
    #[must_use]
    pub fn into_answer(self, sought: &str) -> Self {
        Self { sought: Some(self.groups.with_names(sought).into()), ..self }
    }
}

fn legend(definition: &dyn Definition, case: &Case, report: &Report) -> Option<String> {
    let mut sentences = vec![];
    if case.is_episode() {
        sentences.push(ABOUT_OTHER_MESSAGES);
    }
    // The author of a scenario has written this name, but the author of a test has not.
    if definition.is_property_test()
        && plain_facts(report).iter().any(|fact| fact.written.contains("`quiet`"))
    {
        sentences.push("`quiet` is the end of the faults.");
    }
    if sentences.is_empty() { None } else { Some(sentences.join(" ")) }
}

fn outline(subject: &Runnable, case: &Case, report: &Report) -> Result<Excerpt, CaseError> {
    let outline = RefCell::new(Outline::new(report));
    let wants = |event, mark: &_| outline.borrow().wants(event, mark);
    let told = live::tell(subject.definition(), case, true, &wants, &mut |row| {
        outline.borrow_mut().add(&row);
    })?;
    // A wrong response can be much older than the last figure.
    let is_at_end = trace::last_event(report) == report.events;
    Ok(outline.into_inner().finish(if is_at_end { told.figure } else { Figure::default() }))
}
