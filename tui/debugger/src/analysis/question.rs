//! Asks whether something can happen after the event at the cursor.
//!
//! With any number of timers, most searches never end. So their number rises, and a "no" names the last that was explored fully.

use orrery_explain::session::{Session, SessionError};
use orrery_run::spec::{Case, Never};
use orrery_search::explore::{
    Exclusion, Exploration, ExploreOptions, Faults, Finding, Resources, exclusion, mistake_remains,
};
use orrery_sim::text::plural;

use super::exploration::menu;
use crate::input::prompt::told;
use crate::state::model::Model;

/// The most timers of a search.
const TIMERS: u32 = 4;

/// The question of `E`, and the progress of its answer.
#[derive(Default)]
pub(crate) struct Sought {
    /// Whether the prompt for a predicate asks for this question, and not for a breakpoint.
    pub is_typed: bool,
    /// `None` asks for any violated rule.
    rule: Option<Never>,
    /// The timers of the next search. It cannot happen with fewer.
    timers: u32,
}

impl Sought {
    pub(super) const fn has_predicate(&self) -> bool {
        self.rule.is_some()
    }
}

/// What follows one search.
pub(super) enum Next {
    MoreStates,
    MoreTimers,
    Say(String),
}

impl Model {
    /// Takes the typed question, and asks for the faults.
    pub(crate) fn take_question(&mut self, text: &str) -> Result<(), String> {
        // An exploration needs nodes that have started.
        let starts = u64::from(self.session().header().nodes);
        if self.cursor() < starts {
            self.go(starts);
        }
        let rule = if text.is_empty() { None } else { Some(self.rule_against(text)?) };
        self.exploration = None;
        self.sought = Sought { rule, ..Sought::default() };
        self.menus = vec![menu(self.cursor())];
        Ok(())
    }

    fn rule_against(&self, text: &str) -> Result<Never, String> {
        let session = self.session();
        let header = session.header();
        let rule = self.motif(text).and_then(|motif| {
            Never::parse(motif.text(), session.vocabulary().as_ref(), header.nodes, header.clients)
        });
        Ok(rule.map_err(|error| told(&error))?.starting_at(self.cursor()))
    }

    /// Makes one search. If it finds the predicate, opens the run that shows it.
    pub(super) fn seek_answer(
        &mut self,
        options: &ExploreOptions<'_>,
        is_largest: bool,
    ) -> Result<Next, SessionError> {
        let (Some(rule), Some(case)) = (self.sought.rule.clone(), self.session().case().cloned())
        else {
            return Err(SessionError("this run is read-only: rerun its scenario to ask".into()));
        };
        let asked = self.reopen_here(&rule.alone_in(&case))?;
        if has_happened(&*asked, &rule) {
            return Ok(Next::Say("yes: it is true now".into()));
        }
        let options = &match self.including(&rule, options) {
            Ok(options) => options,
            Err(reason) => return Ok(Next::Say(format!("not found: {reason}"))),
        };
        let timers = Some(self.sought.timers);
        let mut explored = asked.explore(&ExploreOptions { timers, ..*options })?;
        let Some(found) = explored.counterexample.take() else {
            return Ok(self.without_example(&rule, &explored, options, is_largest));
        };
        let (run, report) =
            found.run.map_err(|error| SessionError(format!("not found: {error}")))?;
        if !rule.is_violated_in(&report) {
            return Err(SessionError(format!("not found: the search stopped at `{}`", found.rule)));
        }
        // The run goes on with its own checks, unless one of them ends it too early.
        let mut session = self.reopen_here(&Case { checks: case.checks, ..(*run).clone() })?;
        session.advance(report.events);
        if session.events() < report.events {
            session = self.reopen_here(&run)?;
            session.advance(report.events);
        }
        self.open_fork(format!("found: {}", rule.text()), session);
        self.branches.here_mut().marks.insert(report.events, rule.text().into());
        Ok(Next::Say(format!(
            "yes, at event {} of this run: j steps there, u goes back",
            report.events
        )))
    }

    /// `options` with the operations that `rule` names, or why no search with their faults can find it.
    fn including<'o>(
        &self,
        rule: &Never,
        options: &ExploreOptions<'o>,
    ) -> Result<ExploreOptions<'o>, String> {
        let mut options =
            ExploreOptions { from: Some(self.cursor()), timers: Some(TIMERS), ..*options };
        let Some(first) = self.exclusion(rule, &options) else { return Ok(options) };
        if let Some(bounds) = first.bounds {
            options.operations = bounds.operations;
        }
        match self.exclusion(rule, &options).filter(|it| it.is_certain) {
            None => Ok(options),
            Some(Exclusion { reason, bounds: Some(bounds), .. })
                if bounds.faults.crashes == 1 && options.faults.crashes == 0 =>
            {
                Err(format!("{reason}; ask again, and choose a crash"))
            }
            Some(exclusion) => Err(exclusion.reason),
        }
    }

    fn exclusion(&self, rule: &Never, options: &ExploreOptions<'_>) -> Option<Exclusion> {
        let case = rule.alone_in(self.session().case()?);
        exclusion(rule, self.session().rerun()?.definition(), &case, options)
    }

    /// Why a complete search with these options does not mean "no".
    fn doubt(&self, rule: &Never, options: &ExploreOptions<'_>) -> Option<String> {
        let runner = self.session().rerun()?;
        let definition = runner.definition();
        let case = self.session().case()?;
        let mut mistakes = rule.mistakes(definition, std::slice::from_ref(case)).into_iter();
        match mistakes
            .find(|it| mistake_remains(it, definition, case, options, &Resources::default()))
        {
            Some(mistake) => Some(mistake.problem),
            None => self.exclusion(rule, options).map(|exclusion| exclusion.reason),
        }
    }

    fn without_example(
        &mut self,
        rule: &Never,
        explored: &Exploration,
        options: &ExploreOptions<'_>,
        is_largest: bool,
    ) -> Next {
        let has_held =
            explored.rules.iter().any(|it| it.name == rule.name() && it.finding == Finding::Holds);
        if explored.bound.is_some() {
            if !is_largest {
                return Next::MoreStates;
            }
        } else if has_held || explored.transitions == 0 {
            self.sought.timers += 1;
            if self.sought.timers <= TIMERS {
                return Next::MoreTimers;
            }
        } else {
            let doubt = self.doubt(rule, options).or_else(|| explored.doubt.clone());
            let doubt = doubt.as_deref().unwrap_or("the states do not decide it");
            return Next::Say(format!("not found: {doubt}"));
        }
        let timers = Some(self.sought.timers.saturating_sub(1));
        if let Some(problem) = self.doubt(rule, &ExploreOptions { timers, ..*options }) {
            return Next::Say(format!("not found: {problem}"));
        }
        let Some(timers) = self.sought.timers.checked_sub(1) else {
            return Next::Say(format!(
                "not found in {} states, and there are more",
                explored.states
            ));
        };
        let timers = plural(timers, "timer");
        let faults = if options.faults == Faults::default() { "no faults" } else { "that fault" };
        let operations = plural(options.operations, "operation");
        Next::Say(format!("no, within these bounds: {timers}, {faults}, at most {operations}"))
    }

    /// The run of `case`, at the event of the cursor.
    pub(super) fn reopen_here(&self, case: &Case) -> Result<Box<dyn Session>, SessionError> {
        let mut session = self.session().reopen(case)?;
        session.advance(self.cursor());
        session.seek(self.cursor())?;
        Ok(session)
    }
}

/// Whether the run has violated `rule` up to its cursor.
fn has_happened(session: &dyn Session, rule: &Never) -> bool {
    let Some(mut runner) = session.rerun() else { return false };
    while runner.world().events() < session.cursor() && runner.step() {}
    runner.failure().is_some_and(|failure| failure.rule == rule.name())
}
