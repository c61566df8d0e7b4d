//! The properties of a test that take one line: agreement and durability.

use std::sync::Arc;

use orrery_run::checks::{Agreement, Decisions};
use orrery_run::protocol::Testable;
use orrery_run::spec::StateCheck;
use orrery_sim::{Data, Value, Violation};

use super::PropertyTest;

impl<N: Testable> PropertyTest<N> {
    /// Asserts that nodes never commit different entries at one position, even at different times or across restarts. `committed`
    /// gives the committed prefix of a node's log. It may get shorter, as after a restart. What a node has at its first start is
    /// compared too, but is not enough for a pass.
    ///
    /// ```text
    /// .agrees_on_log("one log", |node| &node.log[..node.commit_index])
    /// ```
    pub fn agrees_on_log<T: Data>(
        self,
        name: &'static str,
        committed: impl Fn(&N) -> &[T] + Send + Sync + 'static,
    ) -> Self {
        self.agreement(name, move |node, decisions| decisions.compare_log(committed(node)))
    }

    /// Like [`agrees_on_log`](Self::agrees_on_log), for a log with gaps or snapshots. `decided` gives pairs of a position and its
    /// entry, such as a `BTreeMap`. A position may be any key: a term with its leader, or a transaction with its outcome.
    pub fn agrees_on_entries<K: Data + Ord, T: Data, I: IntoIterator<Item = (K, T)>>(
        self,
        name: &'static str,
        decided: impl Fn(&N) -> I + Send + Sync + 'static,
    ) -> Self {
        self.agreement(name, move |node, decisions| {
            decided(node)
                .into_iter()
                .try_for_each(|(position, entry)| decisions.compare(position, &entry))
        })
    }

    /// Asserts that only one value is ever decided, by all nodes and across restarts. `decided` gives `None` for a node that
    /// knows no decision.
    pub fn agrees_on_value<T: Data>(
        self,
        name: &'static str,
        decided: impl Fn(&N) -> Option<T> + Send + Sync + 'static,
    ) -> Self {
        self.agrees_on_entries(name, move |node| decided(node).map(|value| ((), value)))
    }

    /// Asserts that a restart would restore these fields of a node, except while its writes wait for a sync. So a missing write
    /// fails at once, without a crash. So does a handler that writes such a field, and then sends or responds without any sync.
    /// So does a response that overtakes the sync of its own change. A dot leads to an inner field: `acceptor.promised`.
    pub fn durable<'a>(mut self, fields: impl IntoIterator<Item = &'a str>) -> Self {
        for field in fields {
            self.case.checks.add_state_check(StateCheck::Durable(field.into()));
        }
        self
    }

    fn agreement<K: Data, T: Data>(
        self,
        name: &'static str,
        read: impl Fn(&N, &mut Decisions<K, T>) -> Result<(), Violation> + Send + Sync + 'static,
    ) -> Self {
        self.monitor(Agreement::new(name, Arc::new(read), Value::of, Value::of))
    }
}
