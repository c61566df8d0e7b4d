//! The picture of a history, drawn as lanes in a terminal or as an HTML page.
//!
//! ```
//! use orrery_check::picture::{Band, Picture};
//! use orrery_check::{Budget, HistoryBuilder, kv, linearizability};
//!
//! let mut history = HistoryBuilder::new();
//! let put = history.invoke(1, 1_000, kv::Input::put("x", "1"))?;
//! history.ok(put, 2_000, kv::Output::Written)?;
//! let get = history.invoke(2, 3_000, kv::Input::get("x"))?;
//! history.ok(get, 4_000, kv::Output::Value(None))?;
//! let history = history.finish();
//! let report = linearizability::check(&history, &kv::Model, Budget::default());
//!
//! let picture = Picture::replayed(&report.finding, &history, &kv::Model)
//!     .with_bands(vec![Band::fault("partition n1 | n2", 1_500, Some(3_500))]);
//! assert_eq!(
//!     picture.lanes(),
//!     "        1us       2us       3us       4us
//! p1      [1========]
//! p2                          [2!=======]
//! fault        [partition n1 | n2==]
//! "
//! );
//! assert!(picture.html().starts_with("<!doctype html>"));
//! # Ok::<(), orrery_check::HistoryError>(())
//! ```

use std::collections::BTreeMap;

use crate::diagram;
use crate::evidence::{Edge, Explanation, Finding, Happening, Orders, Witness};
use crate::history::{History, OperationId};
use crate::interval::{WindowOperation, shown};
use crate::model::Model;
use crate::pool::PooledMap;

pub use crate::evidence::Around;
pub use crate::interval::{Band, BandKind};

/// The largest number of operations in a picture. Of a longer history, the first ones are shown.
const MAX_OPERATIONS: usize = 400;

/// The picture of a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Picture {
    /// The title: the rule that is violated, or that the history holds.
    pub title: String,
    /// One sentence.
    pub sentence: String,
    /// The operations, in the order of their invocations.
    pub operations: Vec<WindowOperation>,
    /// The operation that cannot be placed.
    pub marked: Option<OperationId>,
    /// The edges of a cycle.
    pub edges: Vec<Edge>,
    /// An order in which operations may have taken effect, if there is one. It is that of the
    /// witness, or that of an attempt which ended at the marked operation.
    pub order: Vec<OperationId>,
    /// By operation: the states around it in that order.
    pub states: BTreeMap<OperationId, Around>,
    /// Faults and leaders.
    pub bands: Vec<Band>,
    /// Further notes, such as which models still hold.
    pub notes: Vec<String>,
}

impl Picture {
    /// Returns the picture of an explanation.
    pub fn of(explanation: &Explanation) -> Self {
        let stuck = explanation.stuck.as_ref();
        let attempt = stuck.into_iter().flat_map(|stuck| {
            stuck.prefix.iter().copied().chain([stuck.operation]).zip(stuck.around.iter().cloned())
        });
        let mut states = BTreeMap::new();
        states.extend(attempt);
        Self {
            title: format!("{}: {}", explanation.rule, explanation.pattern),
            sentence: explanation.summary(),
            operations: explanation.window.clone(),
            marked: explanation.marked(),
            edges: explanation.edges.clone(),
            order: stuck.map(|stuck| stuck.prefix.clone()).unwrap_or_default(),
            states,
            ..Self::default()
        }
    }

    /// Returns the picture of a finding: that of its explanation, or else one of these operations of the history.
    pub fn of_finding(
        finding: &Finding,
        operations: impl Iterator<Item = WindowOperation>,
    ) -> Self {
        if let Finding::Violated(explanation) = finding {
            return Self::of(explanation);
        }
        let mut operations = operations.fuse();
        let shown: Vec<WindowOperation> = operations.by_ref().take(MAX_OPERATIONS).collect();
        let more = operations.count();
        let mut notes = Vec::new();
        if more > 0 {
            notes.push(format!(
                "The first {MAX_OPERATIONS} operations are shown; {more} more follow."
            ));
        }
        let order = match finding {
            Finding::Holds(
                Witness::Commits(order) | Witness::Versions(order) | Witness::Writes(order),
            ) => order.clone(),
            Finding::Holds(Witness::Snapshots(order)) => {
                let commit = |happening: &Happening| match happening {
                    Happening::Commits(id) => Some(*id),
                    Happening::Begins(_) => None,
                };
                order.iter().filter_map(commit).collect()
            }
            Finding::Holds(Witness::Orders(orders)) => all(orders),
            Finding::Holds(Witness::EachKey(_) | Witness::NoPattern { .. })
            | Finding::Violated(_)
            | Finding::Unknown(_) => Vec::new(),
        };
        let title = if matches!(finding, Finding::Holds(_)) { "holds" } else { "unknown" };
        let (title, sentence) = (title.to_owned(), finding.summary());
        Self { title, sentence, operations: shown, order, notes, ..Self::default() }
    }

    /// Returns the picture of a finding, with the states of the model around each operation of
    /// the witness, or of the attempt that came furthest.
    pub fn replayed<M: Model>(
        finding: &Finding,
        history: &History<M::Input, M::Output>,
        model: &M,
    ) -> Self {
        let describe = |o| shown(o, model.describe(&o.input, o.output()));
        let mut picture = Self::of_finding(finding, history.operations().iter().map(describe));
        if let Finding::Holds(Witness::Orders(orders)) = finding {
            for key in &orders.keys {
                picture.replay(&key.order, history, model);
            }
        }
        picture
    }

    /// Replays an order as far as possible and records the states. The order may contain several
    /// keys. Each key has its own state, unless some operation has no key.
    fn replay<M: Model>(
        &mut self,
        order: &[OperationId],
        history: &History<M::Input, M::Output>,
        model: &M,
    ) {
        let is_by_key = history.operations().iter().all(|o| model.key(&o.input).is_some());
        let mut states = PooledMap::new();
        for &id in order.iter().take(MAX_OPERATIONS) {
            let Some(operation) = history.operation(id) else { return };
            let key = model.key(&operation.input).filter(|_| is_by_key);
            let state = states.get_or_insert_with(key, || model.initial());
            let after = model.step(state, &operation.input, operation.output());
            let around = Around {
                before: model.describe_state(state),
                after: after.as_ref().map(|after| model.describe_state(after)),
            };
            self.states.insert(id, around);
            let Some(after) = after else { return };
            *state = after;
        }
    }

    /// Returns the same picture with these bands.
    pub fn with_bands(self, bands: Vec<Band>) -> Self {
        Self { bands, ..self }
    }

    /// Draws lanes for a terminal: one row per process, then one per band, with at most 100 columns.
    pub fn lanes(&self) -> String {
        diagram::lanes_with(&self.operations, self.marked, &self.bands)
    }
}

fn all(orders: &Orders) -> Vec<OperationId> {
    orders.keys.iter().flat_map(|key| key.order.iter().copied()).collect()
}
