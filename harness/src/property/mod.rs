//! Property tests for any [`Node`](orrery_sim::Node). They check its properties with many seeds, under the faults that it
//! claims to tolerate.
//!
//! ```text
//! orrery_harness::sweep::<Lock>(Config { lease: secs(1) })
//!     .nodes(3)
//!     .clients(2, prop_oneof![Just(Op::Acquire), Just(Op::Release)])
//!     .faults(faults::all().except(Disk).down_at_most(1).drift(ppm(200)))
//!     .always("one holder", |w| w.up().filter(|n| n.holds()).count() <= 1)
//!     .run(0..1_000);
//! ```
//!
//! [proptest](https://docs.rs/proptest) generates operations, links, clocks and plans, and keeps the seeds that failed.
//! Failing runs are shrunk by [`shrink`](crate::shrink) instead, which knows the structure of a run.

pub mod faults;
pub mod strategies;

mod adapter;
mod claims;
mod explore;
mod failing;
mod hunt;
mod kept;
mod progress;
mod run;
mod saved;
mod seen;
mod settings;
mod state;
mod watchdog;
mod wording;

use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::Location;
use std::sync::Arc;

use proptest::strategy::Strategy;

use orrery_sim::client::Completion;
use orrery_sim::ledger::Family;
use orrery_sim::registration::Workload;
use orrery_sim::{Bug, Clock, Disk, Duration, Links, Monitor, NodeId, Order, SimTime};

use crate::find::hunt::{Coverage, Finding, Oracle};
use crate::find::subject::Subject;
use crate::find::sweep::SweepReport;
use crate::registered::defined;
use crate::run::case::{Case, CaseError, Checks, Clients, Goal, Lasting, Liveness, Swarm};
use crate::run::definition::{ConfigOf, OperationOf, Testable};
use crate::run::report::Verdict;
use crate::run::upgrade::NewVersion;
use crate::view::session::Session;

pub use crate::run::model;
use crate::run::model::Judge;
use claims::{Always, Claims, Drawn, drawn};
use faults::Faults;
use watchdog::Watchdog;

#[doc(hidden)]
pub use adapter::Adapter;
pub use explore::Bounds;
pub use failing::Failing;
pub use seen::{Answered, Answers, Held, Seen};

/// Everything that a property test needs apart from its own protocol.
pub mod prelude {
    pub use super::faults::{self, Group::*};
    pub use super::{Bounds, PropertyTest, Seen, model, ms, ppm, secs, strategies};
    pub use crate::run::upgrade::Versioned;
    pub use proptest::prelude::{Just, Strategy, any, prop_oneof};
}

/// `count` milliseconds.
pub const fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// `count` seconds.
pub const fn secs(count: u64) -> Duration {
    Duration::from_secs(count)
}

/// `count` parts per million, in parts per billion.
pub const fn ppm(count: u64) -> u64 {
    count * 1_000
}

/// Shows a run to a person, and returns when they close it.
pub type Viewer = Arc<dyn Fn(Box<dyn Session>) -> Result<(), String> + Send + Sync>;

/// When faults begin by default.
const CALM: Duration = Duration::from_millis(100);
/// How long the faults last by default.
const STORM: Duration = Duration::from_secs(5);
/// The faults last at least this many times as long as the longest outage by default, so that several outages fit.
const OUTAGES_IN_STORM: u64 = 5;
/// How long a run continues after the faults, unless a goal needs more time.
const REST: Duration = Duration::from_secs(1);
/// A property that must last is checked for this many times its bound.
const LASTING: u64 = 3;
/// The largest number of events in a run, for each [`STORM`] that its faults last. A run with more is assumed to be endless.
const EVENTS: u64 = 1_000_000;

/// A property test of nodes of type `N`: their properties, and how to test them. Created by [`sweep`].
pub struct PropertyTest<N: Testable> {
    claims: Claims<N>,
    case: Case,
    /// How long the faults last, if the test says so.
    storm: Option<Duration>,
    outages: Option<Range<Duration>>,
    hang_limit: Duration,
    place: &'static Location<'static>,
    viewer: Option<Viewer>,
    adapter: Option<Adapter>,
    store: Option<saved::Store>,
    has_connections: bool,
    aimed: u32,
}

/// A test of nodes with this configuration. By default it has three nodes, no clients, and all faults that a protocol
/// in the crash-recovery model must tolerate.
#[track_caller]
pub fn sweep<N: Testable>(config: ConfigOf<N>) -> PropertyTest<N> {
    let name = std::any::type_name::<N>();
    let name = name.rsplit("::").next().unwrap_or(name).trim_end_matches('>');
    let case = Case {
        scenario: run::test_name(),
        title: String::new(),
        protocol: name.to_string(),
        seed: 0,
        nodes: 3,
        parameters: serde_json::Value::Null,
        bugs: vec![],
        tie: orrery_sim::TiePolicy::default(),
        links: strategies::usual_links(),
        clocks: vec![],
        wall_clocks: vec![],
        disk: strategies::usual_disk(),
        clients: Clients {
            think: orrery_sim::Law::Exponential(ms(50)),
            timeout: ms(300),
            ..Clients::default()
        },
        plan: orrery_sim::plan::Plan::default(),
        swarm: None,
        interventions: vec![],
        only_interventions: false,
        liveness: None,
        stop_at: SimTime::ZERO,
        event_budget: EVENTS,
        checks: Checks::default(),
        expect: Verdict::Pass,
        narration: vec![],
        token: String::new(),
    };
    PropertyTest {
        claims: Claims::new(name, config),
        case,
        storm: None,
        outages: None,
        hang_limit: watchdog::LIMIT,
        place: Location::caller(),
        viewer: None,
        adapter: None,
        store: None,
        has_connections: false,
        aimed: 0,
    }
}

/// The number of keys of a [workload](PropertyTest::workload). Few keys make operations conflict.
const KEYS: u32 = 2;

/// How many connections break at random in a run at most.
const DISCONNECTS: u32 = 4;

/// How many faults are aimed in a test that names moments and no number.
const AIMED: u32 = 50;

/// Makes every link a connection.
fn connect(links: &mut Links) {
    for link in links.overrides.values_mut().chain([&mut links.default]) {
        link.order = Order::Connection(Order::USUAL_TIMEOUT);
    }
}

impl<N: Testable> PropertyTest<N> {
    /// Sets the number of nodes.
    pub fn nodes(mut self, count: u32) -> Self {
        self.case.nodes = count;
        self
    }

    /// Sets the number of clients. Each invokes one operation after the other.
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

    /// Lets clients wait this long for a response, and then give up. They do not ask again in between, as they do by default.
    pub const fn patience(mut self, limit: Duration) -> Self {
        self.case.clients.timeout = limit;
        self.case.clients.patience = limit;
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

    /// Gives single nodes another configuration: `configure` changes that of each node in turn.
    pub fn configured(
        mut self,
        configure: impl Fn(NodeId, &mut ConfigOf<N>) + Send + Sync + 'static,
    ) -> Self {
        self.claims.configure = Some(Arc::new(configure));
        self
    }

    /// Upgrades the nodes one by one to this configuration while the faults occur, and rolls them back in half of the runs. Each
    /// restarts on its journal. With [`Versioned`](crate::upgrade::Versioned), the new version is another type.
    pub fn upgrade_to(mut self, config: ConfigOf<N>) -> Self {
        self.claims.upgraded = Some(config);
        self.case.set_new_version(&self.case.new_version().unwrap_or_default());
        self
    }

    /// Never rolls an [upgraded](Self::upgrade_to) node back.
    pub fn without_rollbacks(mut self) -> Self {
        self.case.set_new_version(&NewVersion { is_one_way: true, ..NewVersion::default() });
        self
    }

    /// Sets the faults that the protocol claims to tolerate. Each run has some of them.
    pub fn faults(mut self, faults: Faults) -> Self {
        self.claims.faults = faults;
        self
    }

    /// Sets how long faults occur. The default is five seconds, or more for long [`outages`](Self::outages).
    pub const fn faults_for(mut self, duration: Duration) -> Self {
        self.storm = Some(duration);
        self
    }

    /// Sets how long a crash, pause, partition or disk fault lasts. The default is `ms(0)..ms(500)`, which never lets a
    /// longer timeout expire. For a timeout of four seconds, write `.outages(ms(0)..secs(12))`. Short outages are more
    /// frequent than long ones.
    ///
    /// Faults then occur for five times the longest outage, and for at least five seconds. If
    /// [`faults_for`](Self::faults_for) sets this time, it must be at least twice the longest outage.
    pub const fn outages(mut self, lengths: Range<Duration>) -> Self {
        self.outages = Some(lengths);
        self
    }

    /// Sets the real time after which the test fails if a handler or a property has not returned. The default is ten
    /// seconds, and zero is no limit. `ORRERY_HANG=60` overrides it, in seconds.
    pub const fn hangs_after(mut self, limit: Duration) -> Self {
        self.hang_limit = limit;
        self
    }

    /// The name of [`faults_for`](Self::faults_for) in release 0.1.0.
    #[deprecated(note = "use `faults_for`")]
    pub const fn stormy_for(self, duration: Duration) -> Self {
        self.faults_for(duration)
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
        match crate::run::swarm::moment(moment) {
            Ok(moment) => self.case.plan.items.push(Swarm::aim_at(moment)),
            Err(error) => panic!("{error}"),
        }
        if self.aimed == 0 {
            self.aimed = AIMED;
        }
        self
    }

    /// After the faults, keeps as many nodes down or partitioned for good as the fault model allows.
    /// The properties of [`after_heal`](Self::after_heal) then see only the others, the [core](Seen::core).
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
        self.draws(links, |case, links| case.links = links)
    }

    /// Makes each link a connection, such as TCP provides: it loses and duplicates no message until it breaks. Partitions and
    /// crashes break connections, and so do random faults. Nodes are told by
    /// [`on_disconnected`](orrery_sim::Node::on_disconnected) and [`on_connected`](orrery_sim::Node::on_connected).
    pub const fn connections(mut self) -> Self {
        self.has_connections = true;
        self
    }

    /// Sets the properties of all disks. See [`strategies::disks`].
    pub fn disks<S>(self, disks: S) -> Self
    where
        S: Strategy<Value = Disk> + Send + Sync + 'static,
    {
        self.draws(disks, |case, disk| case.disk = disk)
    }

    /// Sets the clocks, one for each node, for runs in which no fault changes them. See [`strategies::clocks`].
    pub fn clocks<S>(self, clocks: S) -> Self
    where
        S: Strategy<Value = Vec<Clock>> + Send + Sync + 'static,
    {
        self.draws(clocks, |case, clocks| case.clocks = clocks)
    }

    /// Sets how many faults there are at most, and how severe they are. [`faults`](Self::faults) sets their kinds, and
    /// [`faults_for`](Self::faults_for) their duration. See [`strategies::swarms`].
    pub fn swarm<S>(self, swarms: S) -> Self
    where
        S: Strategy<Value = Swarm> + Send + Sync + 'static,
    {
        self.draws(swarms, |case, swarm| {
            if let Some(present) = &mut case.swarm {
                *present = Swarm {
                    from: present.from,
                    until: present.until,
                    drift_ppb: present.drift_ppb,
                    ..swarm
                };
            }
        })
    }

    /// Adds a plan, generated for each run, to the random faults. See [`strategies::plans`] and
    /// [`strategies::requests`].
    pub fn plan<S>(self, plans: S) -> Self
    where
        S: Strategy<Value = Vec<strategies::PlanItem>> + Send + Sync + 'static,
    {
        self.draws(plans, |case, items| case.plan.items.extend(items))
    }

    fn draws<S>(mut self, strategy: S, set: fn(&mut Case, S::Value)) -> Self
    where
        S: Strategy + Send + Sync + 'static,
    {
        let drawn: Drawn = Arc::new(move |case, draw| set(case, drawn(&strategy, draw)));
        self.claims.drawn.push(drawn);
        self
    }

    /// Asserts that this holds after every event. The closure returns a `bool`, or an `Err` that says what is wrong. It
    /// is called often, so it should be fast.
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

    /// Declares a kind of [suspect](crate::hunt::Suspect) harmless, such as `late-duplicate/Heartbeat`, or all kinds of an oracle.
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
        self.case.checks.add_harmless_suspect(kind);
        self
    }

    /// Asserts that no checkpoint resets a durable field, and that the epoch of a running node never falls. Without this, a
    /// [hunt](Self::hunt) lists such a step as a [suspect](crate::hunt::Suspect), and fails only if harm follows.
    pub fn oracles(mut self) -> Self {
        self.case.checks.add_oracles();
        self
    }

    /// Asserts that the clients' history is linearizable for `model`.
    pub fn linearizable(mut self, model: impl Judge<N::Protocol> + 'static) -> Self {
        self.case.checks.linearizable = Some(model.name());
        self.claims.model = Some(Arc::new(model));
        self
    }

    /// Asserts that this becomes true in at least one run. This checks that the test covers what it is meant to.
    pub fn sometimes(
        mut self,
        name: &'static str,
        holds: impl Fn(&Seen<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.claims.sometimes.push((name, Arc::new(holds)));
        self.case.checks.sometimes.push(name.to_string());
        self
    }

    /// Asserts that this becomes true in every run, within this time after the last fault has ended.
    pub fn after_heal(
        mut self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> bool + Send + Sync + 'static,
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
        mut self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.case.checks.set_lasting(name, Lasting::Stays);
        self.after_heal(name, within, holds)
    }

    /// Like [`after_heal`](Self::after_heal), but it must become true again and again, each time within this time. The property
    /// sees only the responses since it was last true; [`Seen::world`] has the whole history.
    pub fn recurs_after_heal(
        mut self,
        name: &'static str,
        within: Duration,
        holds: impl Fn(&Seen<'_, N>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.case.checks.set_lasting(name, Lasting::Recurs);
        self.after_heal(name, within, holds)
    }

    /// Sets what shows the failing run if `ORRERY_TUI=1` is set. The crate `orrery` provides its debugger.
    pub fn viewer(mut self, viewer: Viewer) -> Self {
        self.viewer = Some(viewer);
        self
    }

    /// Sets the format of saved failures. The crate `orrery` provides it. Without it, only seeds are kept.
    #[doc(hidden)]
    pub const fn saves_with(mut self, write: saved::Write, read: saved::Read) -> Self {
        self.store = Some(saved::Store { place: self.place, write, read });
        self
    }

    /// Says that the nodes are adapters for programs. Messages then give this advice, and the check of determinism also
    /// replays each node alone.
    #[doc(hidden)]
    pub const fn adapter(mut self, adapter: Adapter) -> Self {
        self.adapter = Some(adapter);
        self
    }

    /// Runs the test with each of `seeds`, after the runs and seeds that failed in the past, which are kept beside the source
    /// file. `ORRERY_SEED=17` runs only one seed, `ORRERY_RUNS=100000` sets the number of runs, and
    /// `ORRERY_SHRINK=20000` the largest number of runs for finding the smallest failing one.
    ///
    /// Panics if a property is violated, with the smallest run that violates it. Also panics if a handler
    /// [does not return](Self::hangs_after).
    #[track_caller]
    pub fn run(self, seeds: Range<u64>) -> SweepReport {
        let (place, viewer, adapter, store) =
            (self.place, self.viewer.clone(), self.adapter, self.store);
        let outcome = self.watched(Some(place), move |subject, case| {
            run::run(subject, case, seeds, place, viewer.as_ref(), adapter, store)
        });
        match outcome {
            Ok(Ok(report)) => report,
            Ok(Err(problem)) | Err(problem) => panic!("{problem}"),
        }
    }

    /// Lets an [adversary](crate::hunt) search for a run that violates a property, for this many events. It finds rare orders
    /// of messages much sooner than [`run`](Self::run), but does not check [`sometimes`](Self::sometimes). The result is the same
    /// on any number of cores. `ORRERY_HUNT=100_000_000` sets the number of events, and `ORRERY_SEED` selects another search.
    ///
    /// Panics if a property is violated, with the story of the smallest run that violates it. Also panics if a property
    /// was never checked.
    #[track_caller]
    pub fn hunt(self, events: u64) -> Coverage {
        let (viewer, adapter, store) = (self.viewer.clone(), self.adapter, self.store);
        match self.watched(None, move |subject, case| {
            hunt::hunt(subject, case, events, viewer.as_ref(), adapter, store)
        }) {
            Ok(Ok(coverage)) => coverage,
            Ok(Err(problem)) | Err(problem) => panic!("{problem}"),
        }
    }

    /// The smallest run that violates a property, if any of `seeds` does. It is meant for testing tests, and neither reads
    /// nor writes the files of past failures.
    ///
    /// # Errors
    /// If the test cannot be run, if no run has checked one of its properties, or if a handler [does not return](Self::hangs_after).
    pub fn find(self, seeds: Range<u64>) -> Result<Option<Failing>, CaseError> {
        let adapter = self.adapter;
        let found =
            self.watched(None, move |subject, case| run::find(subject, case, seeds, adapter));
        found.map_err(CaseError)?
    }

    /// Like [`find`](Self::find), with a [hunt](Self::hunt) of this many events.
    ///
    /// # Errors
    /// As there.
    pub fn find_by_hunting(self, events: u64) -> Result<Option<Finding>, CaseError> {
        let adapter = self.adapter;
        let found =
            self.watched(None, move |subject, case| hunt::find(subject, case, events, adapter));
        found.map_err(CaseError)?
    }

    /// Does `work` with the [built](Self::built) test. Returns a message if its settings are wrong, or if a call does
    /// not return. The seed of that call is kept for the tests in the file of `place`.
    fn watched<T: Send + 'static>(
        mut self,
        place: Option<&'static Location<'static>>,
        work: impl FnOnce(&dyn Subject, &Case) -> T + Send + 'static,
    ) -> Result<T, String> {
        self.storm()?;
        let limit = settings::hang_limit()?.unwrap_or(self.hang_limit);
        let watchdog = Arc::new(Watchdog::default());
        self.claims.watchdog = Some(Arc::clone(&watchdog));
        let adapter = self.adapter;
        let (subject, case) = self.built();
        let watched = case.clone();
        let outcome =
            watchdog.guard(run::name_of(&case), limit, move || work(subject.as_ref(), &watched));
        outcome.map_err(|call| run::hung(&case, &call, limit, place, adapter))
    }

    /// How long the faults last. The error says why the outages do not fit.
    fn storm(&self) -> Result<Duration, String> {
        let Some(Range { start, end }) = self.outages.clone() else {
            return Ok(self.storm.unwrap_or(STORM));
        };
        let times = |count: u64| Duration::from_nanos(end.as_nanos().saturating_mul(count));
        match self.storm {
            _ if end <= start => Err(format!(
                "`.outages` has the empty range {start}..{end}: write the shortest outage, and then a longer one"
            )),
            Some(storm) if storm < times(2) => Err(format!(
                "outages of up to {end} do not fit into faults that occur for {storm}: \
                raise `.faults_for` to at least {}, or leave it out",
                times(2)
            )),
            Some(storm) => Ok(storm),
            None => Ok(STORM.max(times(OUTAGES_IN_STORM))),
        }
    }

    /// The protocol in the form that the rest of this crate uses, and the case to run with each seed.
    ///
    /// Panics if the [outages](Self::outages) do not fit into the time of the faults.
    pub fn built(self) -> (Arc<dyn Subject>, Case) {
        let (claims, case) = self.into_parts();
        (defined(Arc::new(Arc::new(claims))), case)
    }

    /// Like [`built`](Self::built), as a protocol with this name for a command line.
    #[doc(hidden)]
    pub fn offered_as(self, name: &'static str) -> (Arc<dyn Subject>, Case) {
        let aimed = self.aimed;
        let (mut claims, mut case) = self.into_parts();
        // A scenario that names moments must say this number itself.
        if aimed > 0 {
            case.set_aimed(aimed);
        }
        claims.name = name;
        claims.offered = Some(case.clone());
        let subject = defined(Arc::new(Arc::new(claims)));
        let seed = explore::varied_seed(&*subject, &case, explore::OPERATIONS);
        (subject, Case { protocol: name.into(), seed, ..case })
    }

    fn into_parts(self) -> (Claims<N>, Case) {
        let storm = self.storm().unwrap_or_else(|problem| panic!("{problem}"));
        let Self { mut claims, mut case, outages, has_connections, aimed, .. } = self;
        case.event_budget = EVENTS.saturating_mul((storm.as_nanos() / STORM.as_nanos()).max(1));
        let from = SimTime::ZERO.saturating_add(CALM);
        let until = from.saturating_add(storm);
        let time_of = |goal: &Goal| {
            let times = if case.checks.lasting(&goal.name).is_some() { LASTING } else { 1 };
            goal.within.map(|within| Duration::from_nanos(within.as_nanos().saturating_mul(times)))
        };
        let rest = case.checks.goals.iter().filter_map(time_of).max();
        case.stop_at = until.saturating_add(rest.unwrap_or(Duration::ZERO).max(REST));
        if let Some(liveness) = &mut case.liveness {
            liveness.at = until;
        }
        let mut swarm = claims.faults.swarm(from, until);
        if has_connections {
            if let Some(most) = swarm.counts.get_mut(&Family::Disconnect) {
                *most = DISCONNECTS;
            }
            // This comes after the test's own draws, which may have set other links.
            claims.drawn.push(Arc::new(|case, _| connect(&mut case.links)));
        }
        if 0 < aimed {
            // This comes after the test's own draws, which may have set another swarm.
            claims.drawn.push(Arc::new(move |case, _| case.set_aimed(aimed)));
        }
        if let Some(Range { start, end }) = outages {
            // So does this.
            claims.drawn.push(Arc::new(move |case, _| {
                if let Some(swarm) = &mut case.swarm {
                    (swarm.outage_at_least, swarm.outage) = (start, end);
                }
            }));
        }
        case.swarm = Some(swarm);
        (claims, case)
    }
}
