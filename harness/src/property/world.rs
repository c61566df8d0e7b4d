//! The methods of a property test that describe its nodes, clients and faults.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use proptest::prelude::{Strategy, any};

use orrery_run::histories::Reads;
use orrery_run::protocol::{ConfigOf, OperationOf, Testable};
use orrery_run::spec::{Case, Liveness, NewVersion, Swarm};
use orrery_sim::client::Completion;
use orrery_sim::ledger::Family;
use orrery_sim::plan::Action;
use orrery_sim::registration::Workload;
use orrery_sim::{Bug, Clock, Disk, Duration, Links, NodeId, SimTime};

use super::claims::{self, Drawn, drawn};
use super::faults::Faults;
use super::{Answers, PropertyTest, strategies};

/// The number of keys of a [workload](PropertyTest::workload). Few keys make operations conflict.
const KEYS: u32 = 2;

/// How many faults are aimed in a test that names moments and no number.
const AIMED: u32 = 50;

impl<N: Testable> PropertyTest<N> {
    /// Sets the number of nodes.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.nodes(5).faults(faults::all().down_at_most(2)).run(0..1_000);
    /// # }
    /// ```
    pub fn nodes(mut self, count: u32) -> Self {
        self.case.nodes = count;
        self
    }

    /// Sets the number of clients. Each invokes one operation after the other.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// // Three of four operations are reads.
    /// let operations = prop_oneof![3 => Just(Op::Read), 1 => (1..100_u64).prop_map(Op::Write)];
    /// test.clients(2, operations).run(0..1_000);
    /// # }
    /// ```
    pub fn clients<S>(mut self, count: u32, operations: S) -> Self
    where
        S: Strategy<Value = OperationOf<N>> + Send + Sync + 'static,
    {
        self.case.clients.count = count;
        self.case.clients.workload = Some(claims::any_workload());
        self.claims.operations = Some(Arc::new(move |draw| drawn(&operations, draw)));
        self
    }

    /// Like [`clients`](Self::clients), with operations that are [made from their names](Workload::generator), and that write
    /// unique values: `.workload(3, ["put", "get"])`. A name that is given twice is twice as frequent.
    /// Prefer appends to puts, because an append hides no earlier write.
    pub fn workload<'a>(
        mut self,
        clients: u32,
        operations: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        let mut workload = Workload { keys: KEYS, mix: BTreeMap::new() };
        for name in operations {
            *workload.mix.entry(name.into()).or_default() += 1;
        }
        self.case.clients.count = clients;
        self.case.clients.workload = Some(workload);
        self.claims.operations = None;
        self
    }

    /// Says which operations change nothing: `.reads(|op| matches!(op, Op::Status { .. }))`. Hunts and explorations end with such
    /// an operation, a pass needs one to complete, and a [model](super::model::deterministic) is checked faster. Without this
    /// method, Orrery guesses from names such as `Get`.
    pub fn reads(
        mut self,
        only_reads: impl Fn(&OperationOf<N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.claims.reads = Reads::stated(move |operation| only_reads(operation.get()));
        self
    }

    /// Lets clients wait this long for a response, and then give up. They do not ask again in between, as they do by default.
    /// They still follow a redirect, and pass over a node that is down. No response to them is lost.
    pub const fn patience(mut self, limit: Duration) -> Self {
        self.claims.stated.timeouts = true;
        self.usual_patience(limit)
    }

    /// Like [`patience`](Self::patience), as the default of an adapter. It grows with the time scale.
    #[doc(hidden)]
    pub const fn usual_patience(mut self, limit: Duration) -> Self {
        self.case.clients.timeout = limit;
        self.case.clients.patience = limit;
        self.claims.never_retries = true;
        self
    }

    /// Completes each operation by the responses that its client has received, just before the client invokes it. So a lock
    /// can be released with the token that came with it.
    ///
    /// ```text
    /// .clients(2, prop_oneof![Just(Op::Acquire), Just(Op::Release { token: 0 })])
    /// .completed(|operation, answers| match (operation, answers.answered().last()) {
    ///     (Op::Release { .. }, Some(last)) => Op::Release { token: last.output.token },
    ///     (operation, _) => operation,
    /// })
    /// ```
    pub fn completed(
        mut self,
        complete: impl Fn(OperationOf<N>, &Answers<'_, N::Protocol>) -> OperationOf<N>
        + Send
        + Sync
        + 'static,
    ) -> Self {
        self.claims.completion = Some(Completion::new(move |client, operation, history| {
            complete(operation, &Answers::of_client(client, history))
        }));
        self
    }

    /// Generates the configuration for each run, in place of the one that the test began with. A failure is shrunk with the
    /// configuration that it was found with.
    ///
    /// ```text
    /// .configs((100..2_000_u64).prop_map(|millis| Config { lease: ms(millis) }))
    /// ```
    pub fn configs<S>(mut self, configs: S) -> Self
    where
        S: Strategy<Value = ConfigOf<N>> + Send + Sync + 'static,
    {
        self.claims.draw_config = Some(Arc::new(move |draw| drawn(&configs, draw)));
        self.draws("configs", any::<u32>(), |case, seed| {
            case.parameters[claims::CONFIG_SEED] = seed.into();
        })
    }

    /// Gives single nodes another configuration: `configure` changes that of each node in turn.
    pub fn configured(
        mut self,
        configure: impl Fn(NodeId, &mut ConfigOf<N>) + Send + Sync + 'static,
    ) -> Self {
        self.claims.configure = Some(Arc::new(configure));
        self
    }

    /// Upgrades the nodes one by one to this configuration while the faults occur, and rolls them back in half of the runs. Each
    /// restarts on its journal. With [`Versioned`](orrery_run::protocol::Versioned), the new version is another type.
    pub fn upgrade_to(mut self, config: ConfigOf<N>) -> Self {
        self.claims.upgraded = Some(config);
        self.case.new_version = Some(self.case.new_version.clone().unwrap_or_default());
        self
    }

    /// Never rolls an [upgraded](Self::upgrade_to) node back.
    pub fn without_rollbacks(mut self) -> Self {
        self.case.new_version = Some(NewVersion { is_one_way: true, ..NewVersion::default() });
        self
    }

    /// Sets the faults that the protocol claims to tolerate. Each run has some of them.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// // Disks never fail, and only one node is down at a time.
    /// test.faults(faults::all().except(Disk).down_at_most(1)).run(0..1_000);
    /// # }
    /// ```
    pub fn faults(mut self, faults: Faults) -> Self {
        self.claims.faults = faults;
        self
    }

    /// Sets how long faults occur. By default that follows the [`outages`](Self::outages), and is at least five seconds.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// // Fewer and longer runs let the log grow until it is compacted.
    /// test.faults_for(secs(60)).run(0..100);
    /// # }
    /// ```
    pub const fn faults_for(mut self, duration: Duration) -> Self {
        self.storm = Some(duration);
        self
    }

    /// Sets how long a crash, pause, partition or disk fault lasts. Short outages are more frequent than long ones.
    /// So let the range end at three times the longest timeout of your code. Three outages in ten then outlast that timeout.
    ///
    /// Without this method, the outages follow the nodes' timeouts. The range also bounds how long a client is away after it has
    /// lost a response.
    ///
    /// Faults then occur for five times the longest outage, and for at least five seconds. If
    /// [`faults_for`](Self::faults_for) sets this time, it must be at least twice the longest outage.
    pub const fn outages(mut self, lengths: Range<Duration>) -> Self {
        self.claims.outages = Some(lengths);
        self
    }

    /// Sets the real time after which the test fails if a handler or a property has not returned. The default is ten
    /// seconds, and zero is no limit. `ORRERY_HANG=60` overrides it, in seconds.
    ///
    /// Time in which the whole process stands still does not count, and on Linux a test under a debugger has no limit. Rust cannot
    /// stop a thread, so the call continues until the other tests of its file have ended.
    pub const fn hangs_after(mut self, limit: Duration) -> Self {
        self.hang_limit = limit;
        self
    }

    /// Adds up to this many faults that wait for a moment instead of a time: a node writes a record, changes its role,
    /// sends a message, and so on. They are of the kinds that [`faults`](Self::faults) allows. 50 suit five seconds.
    pub const fn aimed(mut self, faults: u32) -> Self {
        self.aimed = faults;
        self
    }

    /// Aims the faults of [`aimed`](Self::aimed) at this moment, and at no derived ones. It is a
    /// [predicate](orrery_sim::predicate) with an event, such as `note Voted`. Call it once for each moment.
    ///
    /// Panics if the text is not such a predicate.
    #[track_caller]
    pub fn aim_at(mut self, moment: &str) -> Self {
        let groups = self.claims.design.groups(&self.claims.faults);
        match orrery_run::faults::swarm::moment(&groups.with_ids(moment)) {
            Ok(moment) => self.case.plan.items.push(Swarm::aim_at(moment)),
            Err(error) => panic!("{error}"),
        }
        if self.aimed == 0 {
            self.aimed = AIMED;
        }
        self
    }

    /// After the faults, keeps as many nodes down or partitioned for good as the fault model allows.
    /// The properties of [`after_heal`](Self::after_heal) then see only the others, the [core](super::Seen::core).
    pub fn heals_only_a_core(mut self) -> Self {
        self.case.liveness = Some(Liveness { at: SimTime::ZERO, is_harsh: false });
        self
    }

    /// Plants this bug, if the node's code has it.
    pub fn bug(mut self, bug: &Bug) -> Self {
        self.claims.bugs.push(*bug);
        self.case.bugs.push(bug.id.to_string());
        self
    }

    /// Sets the properties of the network: the same for all runs with `Just`, or generated for each. See
    /// [`strategies::links`].
    pub fn links<S>(self, links: S) -> Self
    where
        S: Strategy<Value = Links> + Send + Sync + 'static,
    {
        self.draws("links", links, |case, links| case.links = links)
    }

    /// Makes each link a connection, such as TCP provides: it loses and duplicates no message until it breaks. Partitions and
    /// crashes break connections, and so do random faults. Nodes are told by
    /// [`on_disconnected`](orrery_sim::Node::on_disconnected) and [`on_connected`](orrery_sim::Node::on_connected).
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.connections().run(0..1_000);
    /// # }
    /// ```
    pub const fn connections(mut self) -> Self {
        self.has_connections = true;
        self
    }

    /// Like [`connections`](Self::connections), and generates for each run how long they last without contact. The default is a
    /// second.
    pub fn connection_timeouts<S>(mut self, timeouts: S) -> Self
    where
        S: Strategy<Value = Duration> + Send + Sync + 'static,
    {
        self.connect = Some(Arc::new(move |case, draw| {
            super::build::connect(&mut case.links, drawn(&timeouts, draw));
        }));
        self.connections()
    }

    /// Sets the properties of all disks. See [`strategies::disks`].
    pub fn disks<S>(self, disks: S) -> Self
    where
        S: Strategy<Value = Disk> + Send + Sync + 'static,
    {
        self.draws("disks", disks, |case, disk| case.disk = disk)
    }

    /// Sets the clocks, one for each node, for runs in which no fault changes them. See [`strategies::clocks`].
    pub fn clocks<S>(self, clocks: S) -> Self
    where
        S: Strategy<Value = Vec<Clock>> + Send + Sync + 'static,
    {
        self.draws("clocks", clocks, |case, clocks| case.clocks = clocks)
    }

    /// Sets how many faults there are at most, and how severe they are. [`faults`](Self::faults) sets their kinds, and
    /// [`faults_for`](Self::faults_for) their duration. See [`strategies::swarms`].
    pub fn swarm<S>(self, swarms: S) -> Self
    where
        S: Strategy<Value = Swarm> + Send + Sync + 'static,
    {
        self.draws("swarm", swarms, |case, swarm| {
            if let Some(present) = &mut case.swarm {
                *present = Swarm {
                    from: present.from,
                    until: present.until,
                    drift_ppb: present.drift_ppb,
                    buggify: true,
                    ..swarm
                };
            }
        })
    }

    /// Adds a plan, generated for each run, to the random faults. See [`strategies::plans`] and
    /// [`strategies::requests`]. In a test without [`clients`](Self::clients), those that the plan names invoke only its requests.
    /// A run passes even if none of its faults has an effect. The test's `down_at_most` does not limit the plan.
    pub fn plan<S>(mut self, plans: S) -> Self
    where
        S: Strategy<Value = Vec<strategies::PlanItem>> + Send + Sync + 'static,
    {
        // Otherwise proptest would shrink a failing plan to one that only does nothing.
        self.case.checks.harmless = Family::ALL.to_vec();
        self.draws("plan", plans, |case, items| {
            for item in &items {
                if let Action::Request { client, .. } = item.action
                    && case.clients.workload.is_none()
                {
                    case.clients.count = case.clients.count.max(client.0);
                }
            }
            case.plan.items.extend(items);
        })
    }

    fn draws<S>(mut self, method: &'static str, strategy: S, set: fn(&mut Case, S::Value)) -> Self
    where
        S: Strategy + Send + Sync + 'static,
    {
        let drawn: Drawn = Arc::new(move |case, draw| set(case, drawn(&strategy, draw)));
        self.claims.drawn.push(drawn);
        self.claims.drawing_methods.push(method);
        self
    }
}
