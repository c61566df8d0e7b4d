//! The interface through which the debugger, exporters and the catalogue see a run of any protocol: a cursor over its
//! events, and a view of the world at the cursor.

pub mod play;
pub(super) mod safety;
pub mod scan;
mod standing;
mod timeline;
pub mod why;

use std::rc::Rc;

use serde_json::Value as Json;

use orrery_check::record::Record;
use orrery_run::notation::Notation;
use orrery_run::runner::Runner;
use orrery_run::spec::Case;
use orrery_run::spec::motif::Motif;
use orrery_run::verdict::{PropertyResult, Report};
use orrery_search::explore::{Exploration, ExploreOptions};
use orrery_sim::groups::Groups;
use orrery_sim::plan::{Action, MessageAddress};
use orrery_sim::{NodeId, Sequence, SimTime, Value, Vocabulary};

use crate::events::fault::Fault;
use crate::events::marks::{Mark, News};
use crate::events::row::Row;
use crate::events::snapshot::{NodeView, WorldView};
use crate::figure::{Curve, Figure};
use crate::report::standing::Stall;
use crate::session::play::FreePlay;
use crate::session::scan::Scanner;
use crate::story_view::WalkthroughBuilder;

/// A run that can be walked through forwards and backwards.
///
/// A session lets your own code move through a run and change it, as the debugger does:
///
/// 1. `Subject::open` makes the whole run of a case. `Subject::begin` makes no event yet.
/// 2. After `run.seek(700)`, `run.view()` is the state after event 700, and `run.row(700)` describes that event.
/// 3. `run.fork(&action)` gives a second session, in which the action happens at the cursor. Its `complete()` makes the rest of
///    that run, and its `advance(10_000)` makes only a part.
/// 4. `report()` has the verdict. `case()` has the data that reproduces the run, and `PlanFile::write` saves its changes.
///
/// To go back, a session starts from an earlier copy of the nodes. So if the state of your node grows, as a log does, keep it in a
/// [`Sequence`], whose copies share their memory.
pub trait Session {
    /// What the session shows.
    fn header(&self) -> &Header;

    /// The marks of all events made so far, in order. That of event `n` is at index `n - 1`, less the number of
    /// [forgotten](Self::oldest) events.
    fn marks(&self) -> &Sequence<Mark>;

    /// The event with this number, described; `None` if there is none. Hundreds of neighbouring events are described
    /// together and cached for a while, so reading them is cheap.
    fn row(&self, event: u64) -> Option<Rc<Row>>;

    /// The number of the last event.
    fn events(&self) -> u64 {
        self.oldest() + self.marks().len() as u64
    }

    /// The number of events whose marks are forgotten. Only free play forgets any.
    fn oldest(&self) -> u64 {
        0
    }

    /// Whether an event brings no news: a sync, a retry, or a heartbeat that repeats the one before.
    fn is_routine(&self, _event: u64) -> bool {
        false
    }

    /// Says that the goals only pin the story of a script. A [fork](Self::fork) then has none.
    #[doc(hidden)]
    fn mark_as_script(&mut self) {}

    /// Whether the scenario or the protocol has sentences for the run.
    #[doc(hidden)]
    fn has_sentences(&self) -> bool {
        self.case().is_some_and(|case| !case.narration.is_empty())
    }

    /// How much news an event brings.
    #[doc(hidden)]
    fn news(&self, _event: u64) -> News {
        News::Ordinary
    }

    /// The same case in free play, before its first event; `None` if it cannot be repeated. Its notes are told at every
    /// match. It is complete only if no event is pending or a property is violated, so never wait for that.
    fn begin_free_play(&self, _play: FreePlay) -> Option<Box<dyn Session>> {
        None
    }

    /// What the scenario offers, if this is free play.
    fn free_play(&self) -> Option<&FreePlay> {
        None
    }

    /// The lack of progress: at the cursor in free play, and otherwise at the end of a run that only missed a goal.
    fn stall(&self) -> Option<Stall> {
        Stall::of_report(self.report(), &self.properties())
    }

    /// The number of the event after which the world is shown; 0 before the first event.
    fn cursor(&self) -> u64;

    /// Moves the cursor to `event`, or to the last event if there are fewer.
    ///
    /// # Errors
    /// If the run cannot be reproduced up to there.
    fn seek(&mut self, event: u64) -> Result<(), SessionError>;

    /// The world at the cursor.
    fn view(&self) -> &WorldView;

    /// The figure of the world at the cursor.
    fn figure(&self) -> Figure {
        Figure::of_view(self.view())
    }

    /// The groups of the nodes. Rows and views have ids, and whoever shows them puts in the names.
    #[doc(hidden)]
    fn groups(&self) -> Groups {
        Groups::NONE
    }

    /// How the language of its nodes writes values.
    #[doc(hidden)]
    fn notation(&self) -> Notation {
        Notation::RUST
    }

    /// The [remarks](orrery_sim::Monitor::remark) of the monitors at the cursor.
    fn remarks(&self) -> &[String] {
        &[]
    }

    /// The kind of each of a node's [timers](crate::events::snapshot::NodeView::timers), by which an intervention fires it. Empty if they are unknown.
    fn timer_kinds(&self, _node: NodeId) -> &[&'static str] {
        &[]
    }

    /// The event that has set each of a node's [timers](crate::events::snapshot::NodeView::timers). Empty if they are unknown.
    #[doc(hidden)]
    fn timer_causes(&self, _node: NodeId) -> &[u64] {
        &[]
    }

    /// The fault that an event is, if it has had an effect.
    #[doc(hidden)]
    fn fault(&self, event: u64) -> Option<Fault>;

    /// How much too fast a node's clock runs at the cursor, in parts per billion.
    #[doc(hidden)]
    fn clock_rate(&self, _node: NodeId) -> i64 {
        0
    }

    /// The results of the invariants and of the checks of the history, up to the cursor. An incomplete run is checked for this.
    #[doc(hidden)]
    fn safety(&self) -> Vec<PropertyResult> {
        safety::at(self.cursor(), self.properties(), self.report().violation.as_ref())
    }

    /// The events of the printed counterexample, in order. Empty if there is no violation, or if the run is too long to trace at once.
    #[doc(hidden)]
    fn counterexample(&self) -> &[u64] {
        &[]
    }

    /// Whether the event at the cursor is a fault or an intervention that had nothing to act on.
    fn had_no_effect(&self) -> bool {
        false
    }

    /// Makes rows, messages in flight and operations show the protocol's labels, or whole values as they do at first.
    fn use_labels(&mut self, _has_labels: bool) {}

    /// The counts over time of the events made so far. The protocol's own come first.
    fn curves(&self) -> &[Curve] {
        &[]
    }

    /// Each statistic over time: its value if the run had ended at that moment. This repeats the run.
    fn statistic_curves(&self) -> Vec<Curve> {
        vec![]
    }

    /// The report of the whole run.
    fn report(&self) -> &Report;

    /// The result of each property, once the run [is complete](Self::is_complete).
    fn properties(&self) -> Vec<PropertyResult> {
        self.report().properties()
    }

    /// Whether the run has been made to its end. Until then, only the events made so far are there, and the report has
    /// no verdict.
    fn is_complete(&self) -> bool {
        true
    }

    /// Makes up to `events` more events, if the run is not complete. Returns whether there are more to make.
    fn advance(&mut self, _events: u64) -> bool {
        false
    }

    /// Like [`advance`](Self::advance), for a run of which only the verdict matters. It is about three times as fast, because the
    /// events get no marks and the failure no explanation. Afterwards, read nothing but the [report](Self::report).
    #[doc(hidden)]
    fn advance_to_verdict(&mut self, events: u64) -> bool {
        self.advance(events)
    }

    /// The case that repeats the run, interventions included; `None` if it is unknown.
    fn case(&self) -> Option<&Case> {
        None
    }

    /// How much of the run has been made, in percent; `None` if the [case](Session::case) determines it.
    fn percent_made(&self) -> Option<u64> {
        None
    }

    /// A sentence about the origin of a recorded run, which can only be viewed; `None` for other runs.
    fn recorded(&self) -> Option<&str> {
        None
    }

    /// Explores everything that could follow the event at the cursor: every order of events, and the faults that
    /// `options` allow. Interventions after the cursor are ignored. `options.from` is ignored too, because the cursor
    /// takes its place.
    ///
    /// # Errors
    /// If such a run cannot be reproduced, or if its nodes cannot be explored.
    fn explore(&self, _options: &ExploreOptions<'_>) -> Result<Exploration, SessionError> {
        Err(SessionError(String::from(
            "this run is read-only: rerun its scenario to explore what else could happen",
        )))
    }

    /// Another run of the same protocol, with no events made yet. The cursor is before its first event.
    ///
    /// # Errors
    /// If such a run cannot be reproduced, or if the case cannot be run.
    fn reopen(&self, _case: &Case) -> Result<Box<dyn Session>, SessionError> {
        Err(SessionError(String::from("this run is read-only, so no other run can branch from it")))
    }

    /// The same run before its first event, tracing; `None` if it cannot be repeated.
    #[doc(hidden)]
    fn rerun(&self) -> Option<Runner> {
        None
    }

    /// Begins the walkthrough of the whole run, also of the events that are not made yet; `None` if the run cannot be repeated.
    #[doc(hidden)]
    fn begin_walkthrough(&self) -> Option<WalkthroughBuilder> {
        self.rerun().map(WalkthroughBuilder::new)
    }

    /// The history of the clients in the whole run, as files have it.
    ///
    /// # Errors
    /// If the session only has the text of operations.
    fn history(&self) -> Result<Vec<Record>, SessionError> {
        Err(SessionError(String::from(
            "a recording stores operations as text: rerun its scenario to write its history",
        )))
    }

    /// The names of the protocol that a predicate may use, if they are known.
    fn vocabulary(&self) -> Option<Vocabulary> {
        None
    }

    /// Starts a second pass through the run from its first event, independent of the cursor. It finds where `motif` is
    /// complete. Without a motif, it collects the names that occur in the run.
    ///
    /// # Errors
    /// If the session only has the text of events, which predicates cannot read.
    fn lookout(&self, _motif: Option<Motif>) -> Result<Box<dyn Scanner>, SessionError> {
        Err(SessionError(String::from(
            "this run is only text, which `/` searches: rerun its scenario to search by predicate",
        )))
    }

    /// A new run that differs from this one from the cursor on, because `action` is applied there. The earlier events
    /// are shared, and the new cursor is directly after the intervention. The new run is not complete, and its viewer
    /// [makes](Session::advance) its events. It does not contain the interventions that this run has after the cursor.
    /// This run does not change.
    ///
    /// # Errors
    /// If such a run cannot be changed, if the action refers to something that does not exist, or if the run had
    /// already ended.
    fn fork(&self, _action: &Action<Json>) -> Result<Box<dyn Session>, SessionError> {
        Err(SessionError(String::from("this run is read-only: rerun its scenario to change it")))
    }

    /// A new run like a [fork](Self::fork) without an action, which goes on until `end`. `None` if this run lasts as long
    /// already, if a violation has ended it at the cursor, or if it cannot be changed.
    #[doc(hidden)]
    fn continued(&self, _end: SimTime) -> Option<Box<dyn Session>> {
        None
    }

    /// The fields of a message that `event` has sent, or that is in the network after it. `None` if only its text is known.
    #[doc(hidden)]
    fn message(&self, _event: u64, _address: MessageAddress) -> Option<Value> {
        None
    }

    /// A node at the cursor, with the protocol's labels for the records on its disk. `None` if only the [view](Self::view) is known.
    #[doc(hidden)]
    fn labelled_node(&self, _node: NodeId) -> Option<NodeView> {
        None
    }
}

impl dyn Session + '_ {
    /// The mark of an event, unless it is forgotten.
    pub fn mark_of(&self, event: u64) -> Option<&Mark> {
        self.marks().get(event.checked_sub(self.oldest() + 1)? as usize)
    }

    /// The number of the last event that is not later than `time`.
    pub fn last_by(&self, time: SimTime) -> u64 {
        self.oldest() + self.marks().partition_point(|mark| mark.time <= time) as u64
    }

    /// Makes the rest of the run.
    pub fn complete(&mut self) {
        while self.advance(u64::MAX) {}
    }

    /// All events of the run, described, in order. This repeats the run.
    pub fn rows(&self) -> impl DoubleEndedIterator<Item = Rc<Row>> + '_ {
        (self.oldest() + 1..=self.events()).filter_map(|event| self.row(event))
    }
}

/// Why a session cannot do what was asked.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct SessionError(pub String);

/// General facts about a session.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    /// The scenario's name.
    pub scenario: String,
    /// Its title.
    pub title: String,
    /// The protocol's name.
    pub protocol: String,
    /// The seed.
    pub seed: u64,
    /// The number of nodes.
    pub nodes: u32,
    /// The number of clients.
    pub clients: u32,
    /// The planted bugs, by id.
    pub bugs: Vec<String>,
    /// The token that reproduces the run. If there are interventions, it repeats the run in which they were made.
    pub token: String,
    /// The interventions of people, each in a few words.
    pub interventions: Vec<String>,
}

impl Header {
    /// The header for a run of `case` with `nodes` nodes.
    pub fn of(case: &Case, nodes: u32) -> Self {
        Self {
            scenario: case.scenario.clone(),
            title: case.title.clone(),
            protocol: case.protocol.clone(),
            seed: case.seed,
            nodes,
            clients: case.clients.count,
            bugs: case.bugs.clone(),
            token: case.token.clone(),
            interventions: case
                .interventions
                .iter()
                .map(crate::events::describe::intervention)
                .collect(),
        }
    }
}

/// What a story shows beside its events.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Illustration {
    /// General facts about the run.
    pub header: Header,
    /// The figure after the last event.
    pub figure: Figure,
    /// The counts over time.
    pub curves: Vec<Curve>,
}
