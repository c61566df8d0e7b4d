//! Explores what else can follow the event at the cursor. Unlike random endings, this covers every order of events.

use orrery_run::verdict::Failure;
use orrery_search::explore::{Counterexample, Exploration, ExploreOptions, Faults, Finding};

use super::question::Next;
use crate::input::prompt::Question;
use crate::menus::menu::{Entry, Menu, Then};
use crate::state::model::Model;

/// The number of states in the first round. Each round starts again with [`MORE`] times as many. All rounds together
/// cost about twice as much as the last, and the user can stop between two rounds.
const FIRST: u32 = 1_000;
const MORE: u32 = 2;
/// The number of states in the last round, which takes about a second.
const LAST: u32 = 32_000;

/// An exploration in progress.
#[derive(Clone, Copy, Debug)]
pub struct Round {
    event: u64,
    faults: Faults,
    states: u32,
}

impl Round {
    /// The round with more states, unless this is the last.
    fn larger(self) -> Option<Self> {
        (self.states < LAST)
            .then(|| Self { states: self.states.saturating_mul(MORE).min(LAST), ..self })
    }
}

/// The list of faults to allow.
pub(crate) fn menu(event: u64) -> Menu {
    let entry = |text: &str, faults| Entry { text: text.into(), then: Then::Explore(faults) };
    let none = Faults::default();
    let entries = vec![
        entry("nothing: every order of messages and timers alone", none),
        entry("one message is lost", Faults { drops: 1, ..none }),
        entry("one message arrives twice", Faults { duplicates: 1, ..none }),
        entry("one node crashes, and may come back", Faults { crashes: 1, ..none }),
    ];
    Menu::new(format!("everything that can follow event {event}; what goes wrong?"), entries)
}

impl Model {
    /// Asks what the exploration looks for, and then which faults it allows.
    pub(crate) fn ask_explore(&mut self) {
        self.ask(Question::StopWhere, String::new());
        self.sought.is_typed = true;
    }

    /// Starts to explore what can follow the event at the cursor.
    pub fn explore(&mut self, faults: Faults) {
        self.schedule(Round { event: self.cursor(), faults, states: FIRST });
    }

    fn schedule(&mut self, round: Round) {
        self.exploration = Some(round);
        self.say(under_way(round));
    }

    /// Explores one round. If it finds a violation, opens the run that shows it.
    pub(crate) fn explore_on(&mut self) {
        let Some(round) = self.exploration.take() else { return };
        if round.event != self.cursor() {
            return self.say("you moved on, so the exploration was stopped");
        }
        let options = ExploreOptions {
            states: round.states,
            faults: round.faults,
            // Timers fire in any order anyway.
            is_time_frozen: true,
            ..ExploreOptions::default()
        };
        if self.sought.has_predicate() {
            return match self.seek_answer(&options, round.larger().is_none()) {
                Ok(Next::MoreStates) => self.schedule(round.larger().unwrap_or(round)),
                Ok(Next::MoreTimers) => self.schedule(round),
                Ok(Next::Say(answer)) => self.say(answer),
                Err(error) => self.problem(error.to_string()),
            };
        }
        let found = match self.session().explore(&options) {
            Ok(found) => found,
            Err(error) => return self.problem(error.to_string()),
        };
        match found.counterexample {
            Some(counterexample) => self.open_counterexample(counterexample),
            None if found.bound.is_some()
                && let Some(larger) = round.larger() =>
            {
                self.schedule(larger);
            }
            None => self.say(told(&found, round.faults)),
        }
    }

    /// Switches to the run that shows the violation.
    fn open_counterexample(&mut self, found: Counterexample) {
        let verb =
            if found.failure().is_some_and(Failure::is_goal) { "is missed" } else { "is violated" };
        let Counterexample { rule, steps, run, .. } = found;
        let opened = run
            .map_err(|error| error.to_string())
            .and_then(|(case, _)| self.reopen_here(&case).map_err(|error| error.to_string()));
        match opened {
            Ok(session) => {
                let steps = match steps.len() {
                    0 => String::from("if the run goes on by itself"),
                    1 => String::from("one step from here"),
                    count => format!("{count} steps from here"),
                };
                self.open_fork(format!("explored: {rule}"), session);
                self.say(format!(
                    "{rule} {verb} {steps}: this is the run that shows it, u goes back"
                ));
            }
            Err(reason) => {
                self.problem(format!("{rule} seems to be violated, but no run shows it: {reason}"));
            }
        }
    }
}

fn under_way(round: Round) -> String {
    let Round { event, states, .. } = round;
    format!("exploring what can follow event {event}: up to {states} states; Esc stops")
}

/// The message if no rule is violated.
fn told(found: &Exploration, faults: Faults) -> String {
    let states = found.states;
    let tried = match faults {
        Faults { drops: 1.., .. } => "with one lost message",
        Faults { duplicates: 1.., .. } => "with one duplicate",
        Faults { crashes: 1.., .. } => "with one crash",
        _ => "without faults",
    };
    let reach = match (&found.bound, found.depth) {
        (None, _) if found.doubt.is_some() => format!("nothing was found in all {states} states"),
        (None, _) => {
            format!("no rule is violated {tried}: these are all {states} states")
        }
        (Some(_), Some(depth)) => {
            format!("no rule is violated within {depth} steps {tried}: {states} states")
        }
        (Some(bound), None) => format!("no rule is violated in {states} states {tried}: {bound}"),
    };
    // An incomplete search decides no rule, and `reach` says so.
    let rules = if found.bound.is_none() { &found.rules[..] } else { &[] };
    let open = found.goals.iter().chain(rules).filter(|it| it.finding != Finding::Holds);
    let open: Vec<&str> = open.map(|it| it.name.as_str()).collect();
    match &found.doubt {
        Some(doubt) => format!("{reach}; {doubt}"),
        None if open.is_empty() => reach,
        None => format!("{reach}; not checked: {}", open.join(", ")),
    }
}
