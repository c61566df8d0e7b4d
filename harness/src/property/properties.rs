//! The methods of a property test that say what must hold.

use std::sync::Arc;

use orrery_run::checks::Oracle;
use orrery_run::histories::model::Judge;
use orrery_run::protocol::Testable;
use orrery_run::spec::{Goal, Lasting, Swarm};
use orrery_sim::{Duration, Monitor};

use super::monitors::Always;
use super::{Held, PropertyTest, Seen};

impl<N: Testable> PropertyTest<N> {
    /// Asserts that this holds after every event. The closure returns a `bool`, or an `Err` that says what is wrong. It
    /// is called often, so it should be fast.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.always("only stored entries are committed", |w| {
    ///     w.up().all(|server| server.commit_index <= server.log.len())
    /// })
    /// .run(0..1_000);
    /// # }
    /// ```
    pub fn always<H: Held>(
        self,
        name: &'static str,
        holds: impl Fn(&Seen<'_, N>) -> H + Send + Sync + 'static,
    ) -> Self {
        let holds = Arc::new(move |seen: &Seen<'_, N>| holds(seen).held());
        self.monitor(Always::new(name, holds))
    }

    /// Asserts that this monitor finds no violation after any event. A monitor has memory, unlike
    /// [`always`](Self::always).
    pub fn monitor(mut self, monitor: impl Monitor<N> + Sync + 'static) -> Self {
        self.claims.monitors.push(Arc::new(monitor));
        self
    }

    /// Declares a kind of [suspect](orrery_search::hunt::Suspect) harmless, such as `late-duplicate/Heartbeat`, or all kinds of an oracle.
    /// A [hunt](Self::hunt) then fails only if harm follows from such a step, and does not list it.
    ///
    /// Panics if `kind` does not begin with the name of an [oracle](Oracle).
    #[track_caller]
    pub fn harmless(mut self, kind: &str) -> Self {
        let names: Vec<&str> = Oracle::ALL.iter().map(|oracle| oracle.name()).collect();
        assert!(
            Oracle::of_kind(kind).is_some(),
            "`{kind}` is no kind of suspect: begin it with one of {}",
            names.join(", ")
        );
        self.case.checks.harmless_suspects.push(kind.into());
        self
    }

    /// Asserts that no checkpoint resets a durable field, and that the epoch of a running node never falls. Without this, a
    /// [hunt](Self::hunt) lists such a step as a [suspect](orrery_search::hunt::Suspect), and fails only if harm follows.
    pub fn oracles(mut self) -> Self {
        self.case.checks.has_oracles = true;
        self
    }

    /// Asserts that the clients' history is linearizable for `model`.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// // Each operation responds with the value after it.
    /// let number = model::deterministic("number", 0, |value: &mut u64, operation: &Op| {
    ///     if let Op::Write(new) = operation {
    ///         *value = *new;
    ///     }
    ///     *value
    /// });
    /// test.linearizable(number).run(0..1_000);
    /// # }
    /// ```
    pub fn linearizable(mut self, model: impl Judge<N::Protocol> + 'static) -> Self {
        self.case.checks.linearizable = Some(model.name());
        self.claims.model = Some(Arc::new(model));
        self
    }

    /// Asserts that this becomes true in at least one run. This checks that the test covers what it is meant to.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.sometimes("a long log", |w| w.up().any(|server| server.log.len() > 20)).run(0..1_000);
    /// # }
    /// ```
    pub fn sometimes(
        mut self,
        name: &'static str,
        holds: impl Fn(&Seen<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.claims.sometimes.push((name, Arc::new(move |seen| holds(seen).held())));
        self.case.checks.sometimes.push(name.to_string());
        self
    }

    /// Asserts that this becomes true in every run, within this time after the last fault has ended.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.after_heal("a read completes", secs(5), |w| w.history().ok_since_heal(Op::Read) > 0)
    ///     .run(0..1_000);
    /// # }
    /// ```
    pub fn after_heal(
        self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.after_heal_with_reason(name, within, move |seen| holds(seen).held())
    }

    /// Like [`after_heal`](Self::after_heal), but an `Err` says what is missing.
    pub fn after_heal_with_reason(
        mut self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        self.claims.sometimes.push((name, Arc::new(holds)));
        self.case.checks.goals.push(Goal {
            name: name.to_string(),
            when: None,
            after: Some(Swarm::QUIET.to_string()),
            within: Some(within),
        });
        self
    }

    /// Like [`after_heal`](Self::after_heal), but it must be true at every moment from `within` after the faults on. So a
    /// stall is found even if it ends by itself.
    pub fn stays_after_heal(
        self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.stays_after_heal_with_reason(name, within, move |seen| holds(seen).held())
    }

    /// Like [`stays_after_heal`](Self::stays_after_heal), but an `Err` says what is missing.
    pub fn stays_after_heal_with_reason(
        mut self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        self.case.checks.set_lasting(name, Lasting::Stays);
        self.after_heal_with_reason(name, within, holds)
    }

    /// Like [`after_heal`](Self::after_heal), but it must become true again and again, each time within this time. The property
    /// sees only the responses since it was last true; [`Seen::world`] has the whole history.
    pub fn recurs_after_heal(
        self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.recurs_after_heal_with_reason(name, within, move |seen| holds(seen).held())
    }

    /// Like [`recurs_after_heal`](Self::recurs_after_heal), but an `Err` says what is missing.
    pub fn recurs_after_heal_with_reason(
        mut self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> Result<(), String> + Send + Sync + 'static,
    ) -> Self {
        self.case.checks.set_lasting(name, Lasting::Recurs);
        self.after_heal_with_reason(name, within, holds)
    }
}
