//! Free play: the run is made a little ahead of the cursor, and has no end.

use orrery_explain::report::Standing;
use orrery_explain::session::play::Request;
use orrery_run::spec::Case;
use orrery_scenarios::Override;
use orrery_sim::plan::{Action as Intervention, Item, Target};
use orrery_sim::{ClientId, NodeId};
use serde_json::Value as Json;

use super::model::Model;

/// The number of events that are made ahead of the cursor.
const AHEAD: u64 = 1_000;
/// The message if only routine events follow.
pub(crate) const QUIET: &str = "nothing new happens: i makes a request or a fault";

/// The overrides that let an ordinary run repeat free play: how far it goes, and how its history is checked.
const END_KEYS: [&str; 2] = ["stop_at", "check.history.linearizable"];

/// `overrides` with the [`END_KEYS`] for a case of free play.
pub(super) fn with_end(overrides: &[Override], case: &Case) -> Vec<Override> {
    let mut overrides = overrides.to_vec();
    let seconds = case.stop_at.as_nanos().div_ceil(1_000_000_000);
    let has_requests =
        case.interventions.iter().any(|item| matches!(item.action, Intervention::Request { .. }));
    let model = if has_requests { case.checks.linearizable.clone() } else { None };
    for (key, value) in END_KEYS.into_iter().zip([Some(format!("{seconds}s")), model]) {
        overrides.retain(|change| change.key != key);
        overrides.extend(value.map(|value| Override { key: key.into(), value }));
    }
    overrides
}

/// Makes a session of free play past its last change. Returns `overrides` with that end.
pub fn played_overrides(
    session: &mut dyn orrery_explain::session::Session,
    overrides: &[Override],
) -> Option<Vec<Override>> {
    let case = session.case()?;
    session.advance(last_change(case).saturating_add(AHEAD).min(case.event_budget));
    Some(with_end(overrides, session.case()?))
}

/// The event of the last intervention of a case; 0 if it has none.
pub fn last_change(case: &Case) -> u64 {
    let events = case.interventions.iter().filter_map(Item::behind);
    events.max().map_or(0, |behind| behind.saturating_add(1))
}

impl Model {
    /// The event of the last intervention; 0 if there is none.
    pub fn last_change(&self) -> u64 {
        self.session().case().map_or(0, last_change)
    }

    /// Whether the current run is free play.
    pub fn is_free_play(&self) -> bool {
        self.session().free_play().is_some()
    }

    /// Whether the run is safe and makes progress: at the cursor in free play, and otherwise at its end.
    pub fn standing(&self) -> Standing {
        if self.is_hiding() && !self.is_free_play() {
            Standing::Unknown
        } else {
            Standing::of(self.session())
        }
    }

    /// Whether an event brings no news: a sync, a retry, or a heartbeat that repeats the one before.
    pub fn is_routine(&self, event: u64) -> bool {
        self.session().is_routine(event)
    }

    /// The clients of the requests that were made by hand before the cursor.
    fn requesters(&self) -> impl Iterator<Item = ClientId> {
        let done = self.session().case().into_iter().flat_map(|case| &case.interventions);
        done.filter_map(|item| match item.action {
            Intervention::Request { client, .. } if item.behind() < Some(self.cursor()) => {
                Some(client)
            }
            _ => None,
        })
    }

    /// The requests that free play offers at the cursor.
    pub fn requests(&self) -> Vec<Request> {
        let offered = self.session().free_play().into_iter().flat_map(|play| &play.requests);
        offered.map(|request| request.numbered(self.requesters().count() + 1)).collect()
    }

    /// The intervention that sends `request` to a node. An idle client is preferred, because it asks at once.
    pub fn request(&self, request: &Request, to: Option<NodeId>) -> Intervention<Json> {
        let view = self.session().view();
        let is_busy = |client: &ClientId| {
            let own = || view.operations.iter().filter(|asked| asked.client == *client);
            let requested = self.requesters().filter(|other| other == client).count() as u64;
            own().any(|asked| asked.ended.is_none())
                || own().count() as u64 + view.older_operations < requested
        };
        let client = (1..=self.session().header().clients).map(ClientId).min_by_key(is_busy);
        let (client, operation) = (client.unwrap_or(ClientId(1)), request.operation.clone());
        Intervention::Request { client, operation, to: to.map(Target::Node) }
    }

    /// Makes the events ahead of the cursor.
    pub(crate) fn look_ahead(&mut self) {
        if self.is_free_play() && !self.prediction.is_on {
            self.make((self.cursor() + AHEAD).saturating_sub(self.last()));
        }
    }

    /// Where playing goes in place of `event`. Free play skips the routine events before the next news.
    pub(crate) fn past_silence(&self, event: u64) -> u64 {
        let is_skipping = self.is_free_play() && self.cursor() < event && !self.drawing.is_unfolded;
        let next = self.index().routine_around(event).map(|silence| silence.end() + 1);
        next.filter(|next| is_skipping && *next <= self.last()).unwrap_or(event)
    }
}
