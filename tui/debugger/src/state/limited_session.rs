//! Hides the future of a run. The run is only made up to some event, so later events cannot be seen.

use std::cell::Cell;
use std::rc::Rc;

use orrery_check::record::Record;
use orrery_explain::events::fault::Fault;
use orrery_explain::events::{Mark, News, NodeView, Row, WorldView};
use orrery_explain::figure::{Curve, Figure};
use orrery_explain::session::scan::Scanner;
use orrery_explain::session::{Header, Session, SessionError};
use orrery_explain::story_view::WalkthroughBuilder;
use orrery_run::notation::Notation;
use orrery_run::spec::Case;
use orrery_run::spec::motif::Motif;
use orrery_run::verdict::{PropertyResult, Report, Verdict};
use orrery_search::explore::{Exploration, ExploreOptions};
use orrery_sim::groups::Groups;
use orrery_sim::plan::{Action as Intervention, MessageAddress};
use orrery_sim::{NodeId, Sequence, Value, Vocabulary};
use serde_json::Value as Json;

/// The event up to which a run may be made. It can be raised later.
pub(crate) type Limit = Rc<Cell<u64>>;

/// A session that seems to have no more events after its limit.
pub(crate) struct LimitedSession {
    session: Box<dyn Session>,
    limit: Limit,
    /// The report that is shown while a part of the run is hidden. It is empty.
    hidden: Report,
}

impl LimitedSession {
    /// Wraps `session`, of which no events have been made, with this `limit`.
    pub(crate) fn new(session: Box<dyn Session>, limit: Limit) -> Self {
        let hidden = Report {
            verdict: Verdict::Unknown,
            violation: None,
            // The names of goals and invariants would reveal too much.
            goals: Vec::new(),
            invariants: std::collections::BTreeMap::default(),
            ..session.report().clone()
        };
        Self { session, limit, hidden }
    }

    /// The session, for a request that would show its future.
    fn lifted(&self) -> Result<&dyn Session, SessionError> {
        let why = "the lesson asks something about this run: answer that first";
        if self.limit.get() == u64::MAX {
            Ok(&*self.session)
        } else {
            Err(SessionError(why.into()))
        }
    }

    fn is_down(&self) -> bool {
        !self.session.is_complete() && self.limit.get() <= self.session.events()
    }
}

impl Session for LimitedSession {
    fn header(&self) -> &Header {
        self.session.header()
    }

    fn marks(&self) -> &Sequence<Mark> {
        self.session.marks()
    }

    fn row(&self, event: u64) -> Option<Rc<Row>> {
        self.session.row(event)
    }

    fn is_routine(&self, event: u64) -> bool {
        self.session.is_routine(event)
    }

    fn stall(&self) -> Option<orrery_explain::report::Stall> {
        self.session.stall()
    }

    fn cursor(&self) -> u64 {
        self.session.cursor()
    }

    fn seek(&mut self, event: u64) -> Result<(), SessionError> {
        self.session.seek(event)
    }

    fn view(&self) -> &WorldView {
        self.session.view()
    }

    fn report(&self) -> &Report {
        if self.session.is_complete() { self.session.report() } else { &self.hidden }
    }

    /// True at the limit, because code that waits for the end of the run must not wait for the user's answer.
    fn is_complete(&self) -> bool {
        self.session.is_complete() || self.is_down()
    }

    fn advance(&mut self, events: u64) -> bool {
        let left = self.limit.get().saturating_sub(self.session.events());
        left != 0 && self.session.advance(events.min(left)) && !self.is_down()
    }

    fn case(&self) -> Option<&Case> {
        self.session.case()
    }

    fn percent_made(&self) -> Option<u64> {
        self.session.percent_made()
    }

    fn recorded(&self) -> Option<&str> {
        self.session.recorded()
    }

    fn figure(&self) -> Figure {
        self.session.figure()
    }

    fn notation(&self) -> Notation {
        self.session.notation()
    }

    fn groups(&self) -> Groups {
        self.session.groups()
    }

    fn remarks(&self) -> &[String] {
        self.session.remarks()
    }

    fn timer_kinds(&self, node: NodeId) -> &[&'static str] {
        self.session.timer_kinds(node)
    }

    fn timer_causes(&self, node: NodeId) -> &[u64] {
        self.session.timer_causes(node)
    }

    fn fault(&self, event: u64) -> Option<Fault> {
        self.session.fault(event)
    }

    fn message(&self, event: u64, address: MessageAddress) -> Option<Value> {
        self.session.message(event, address)
    }

    fn labelled_node(&self, node: NodeId) -> Option<NodeView> {
        self.session.labelled_node(node)
    }

    fn clock_rate(&self, node: NodeId) -> i64 {
        self.session.clock_rate(node)
    }

    fn has_sentences(&self) -> bool {
        self.session.has_sentences()
    }

    fn news(&self, event: u64) -> News {
        self.session.news(event)
    }

    fn safety(&self) -> Vec<PropertyResult> {
        self.session.safety()
    }

    fn counterexample(&self) -> &[u64] {
        self.session.counterexample()
    }

    fn use_labels(&mut self, has_labels: bool) {
        self.session.use_labels(has_labels);
    }

    fn curves(&self) -> &[Curve] {
        self.session.curves()
    }

    fn statistic_curves(&self) -> Vec<Curve> {
        self.session.statistic_curves()
    }

    fn begin_walkthrough(&self) -> Option<WalkthroughBuilder> {
        self.session.begin_walkthrough()
    }

    fn vocabulary(&self) -> Option<Vocabulary> {
        self.session.vocabulary()
    }

    fn lookout(&self, motif: Option<Motif>) -> Result<Box<dyn Scanner>, SessionError> {
        self.session.lookout(motif)
    }

    fn explore(&self, options: &ExploreOptions<'_>) -> Result<Exploration, SessionError> {
        self.lifted()?.explore(options)
    }

    fn reopen(&self, case: &Case) -> Result<Box<dyn Session>, SessionError> {
        self.lifted()?.reopen(case)
    }

    fn history(&self) -> Result<Vec<Record>, SessionError> {
        self.lifted()?.history()
    }

    fn fork(&self, action: &Intervention<Json>) -> Result<Box<dyn Session>, SessionError> {
        self.lifted()?.fork(action)
    }
}
