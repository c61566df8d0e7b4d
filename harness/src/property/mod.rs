//! Property tests for any [`Node`](orrery_sim::Node). They check its properties with many seeds, under the faults that it
//! claims to tolerate.
//!
//! ```text
//! orrery_harness::sweep::<Lock>(Config { lease: secs(1) })
//!     .nodes(3)
//!     .clients(2, prop_oneof![Just(Op::Acquire), Just(Op::Release)])
//!     .faults(faults::all().except(Disk).down_at_most(1).drift(ppm(200)))
//!     .always("one holder", |w| w.up().filter(|n| n.holds()).count() <= 1)
//!     .check();
//! ```
//!
//! | to | use |
//! |---|---|
//! | let Orrery search for a failure | [`PropertyTest::check`] |
//! | script one run, such as "partition, write, heal, read" | [`PropertyTest::start`], which returns a [`TestRun`] |
//! | let `proptest!` draw and shrink such a script | [`strategies::steps`] |
//!
//! [proptest](https://docs.rs/proptest) generates operations, links, clocks and plans, and keeps the seeds that failed.
//! Failing runs are shrunk by [`shrink`](orrery_search::shrink) instead, which knows the structure of a run.

pub mod faults;
pub mod strategies;

mod adapter;
mod administration;
mod build;
mod claims;
mod explore;
mod failing;
mod groups;
mod handle;
mod hunt;
mod invariants;
mod kept;
mod monitors;
mod profile;
mod progress;
mod properties;
mod run;
mod saved;
mod seen;
mod settings;
mod shrinking;
mod state;
mod steps;
mod unused;
mod watchdog;
mod world;

use std::ops::Range;
use std::panic::Location;
use std::sync::Arc;

use orrery_explain::counterexample::ShrunkFailure;
use orrery_explain::session::Session;
use orrery_run::protocol::{ConfigOf, Testable};
use orrery_run::spec::{Case, CaseError, Checks, Clients};
use orrery_run::verdict::Verdict;
use orrery_search::hunt::Coverage;
use orrery_search::sweep::SweepReport;
use orrery_sim::{Duration, SimTime};

use crate::subject::Subject;

use claims::Claims;
use hunt::Sometimes;
pub use orrery_run::histories::model;
#[doc(hidden)]
pub use orrery_run::protocol::kernel;
use watchdog::Watchdog;

#[doc(hidden)]
pub use adapter::Adapter;
pub use explore::Bounds;
pub use failing::Failing;
pub use groups::sweep_groups;
pub use handle::{NoOutput, NodeSelector, TestRun};
#[doc(hidden)]
pub use saved::case_for_test;
pub use seen::{Answered, Answers, Held, Seen};

/// Everything that a property test needs apart from its own protocol.
pub mod prelude {
    pub use super::faults::{self, Group::*};
    pub use super::{Bounds, PropertyTest, Seen, model, ms, ppm, secs, strategies};
    pub use super::{NoOutput, NodeSelector, TestRun};
    pub use orrery_run::protocol::Versioned;
    pub use orrery_run::spec::LogFields;
    pub use orrery_sim::Member;
    pub use proptest::prelude::{Just, Strategy, any, prop_oneof, proptest};

    /// A variant is also exported as a type, where it would clash with a protocol's `enum Message`. This leaves only the value.
    #[allow(dead_code, hidden_glob_reexports, reason = "it exists to hide a name")]
    enum Message {}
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

/// A property test of nodes of type `N`: their properties, and how to test them. Created by [`sweep`].
///
/// Most tests need only these methods, in this order:
///
/// | method | what it does |
/// |---|---|
/// | [`nodes`](Self::nodes) | sets the size of the cluster |
/// | [`workload`](Self::workload) | adds clients that read and write a store |
/// | [`clients`](Self::clients) | adds clients with any other operations |
/// | [`faults`](Self::faults) | says which faults the protocol must tolerate |
/// | [`always`](Self::always) | states an invariant |
/// | [`linearizable`](Self::linearizable) | requires that the clients see a single object |
/// | [`durable`](Self::durable) | requires that these fields survive a restart |
/// | [`after_heal`](Self::after_heal) | requires that the nodes recover from the faults |
/// | [`sometimes`](Self::sometimes) | requires that some run reaches a situation |
/// | [`check`](Self::check) | searches for a violation, and panics with the smallest one |
///
/// In the examples, `test` is `orrery::sweep::<Server>(config)`, with any other settings and properties. A `Server` replicates a
/// number, and clients send it `Op::Read` or `Op::Write(u64)`.
///
/// # The length of a run
///
/// A run ends when the time of [`after_heal`](Self::after_heal) has passed after the faults, and at least one second after them.
/// For [`stays_after_heal`](Self::stays_after_heal) and [`recurs_after_heal`](Self::recurs_after_heal), it waits three times their time.
///
/// # Settings in each search
///
/// `.run` uses every setting but `.keep_going`. If another search cannot use one, it prints a line that names it, or refuses the test.
///
/// A hunt makes two kinds of run. In a short *episode*, an adversary chooses each step. A *whole run* is like one of `.run`, usually
/// with more faults. In the table, "the same" means that the setting works as in `.run`.
///
/// | method | `.check`, `.hunt` | `.explore` |
/// |---|---|---|
/// | `.clients`, `.workload`, `.completed` | the same | the same, with a few operations |
/// | `.patience` | the same | clients never retry |
/// | `.nodes`, `.group`, `.clients_ask`, `.reads`, `.configured`, `.bug`, `.hangs_after` | the same | the same |
/// | `.always`, `.monitor`, `.linearizable`, `.durable`, `.never_decreases` | the same | the same |
/// | `.agrees_on_log`, `.agrees_on_entries`, `.agrees_on_value`, `.agrees_on_state` | the same | the same |
/// | `.one_per_epoch`, `.leader_has_committed` | the same | the same |
/// | `.after_heal`, `.stays_after_heal`, `.recurs_after_heal` | the same; episodes give them more time | ignored |
/// | `.oracles`, `.harmless`, `.faults_for`, `.disks` | the same | ignored |
/// | `.administration`, `.members`, `.converges` | the same | ignored |
/// | `.keep_going` | reports each violated property | stops at the first failure, as `.run` does |
/// | `.sometimes` | required by `.check`; `.hunt` names it if no whole run made it true | ignored |
/// | `.faults` | the same | `Bounds` has the faults; a stated `.down_at_most` holds |
/// | `.faults_of` | the same | decides which nodes may crash |
/// | `.aimed`, `.aim_at`, `.heals_only_a_core` | in whole runs | ignored |
/// | `.swarm` | in whole runs; episodes have only its kinds of faults | ignored |
/// | `.outages` | in whole runs; see below | ignored |
/// | `.plan` | in whole runs | only the plan's requests |
/// | `.configs` | the same | the configuration that seed 0 draws |
/// | `.links`, `.clocks` | the same | the topology, order of delivery and clock readings that seed 0 draws |
/// | `.connections`, `.connection_timeouts`, `.upgrade_to`, `.without_rollbacks` | the same | refused |
///
/// The adversary does not control how long an outage lasts, so a hunt leaves out the faults that could break the range of `.outages`.
/// With any such range, episodes have no pauses or disk stalls. If the range begins above zero, episodes have no crashes either, and
/// whole runs have only the faults that `.run` would draw.
#[derive(Clone)]
#[must_use = "a test checks nothing until it is searched: end it with `.check()`"]
pub struct PropertyTest<N: Testable> {
    claims: Claims<N>,
    case: Case,
    /// How long the faults last, if the test says so.
    storm: Option<Duration>,
    hang_limit: Duration,
    place: &'static Location<'static>,
    viewer: Option<Viewer>,
    adapter: Option<Adapter>,
    store: Option<saved::Store>,
    has_connections: bool,
    /// Makes the links connections, if their timeout is not the usual one.
    connect: Option<claims::Drawn>,
    aimed: u32,
    keeps_going: bool,
}

/// A test of nodes with this configuration. By default it has three nodes, no clients, and all faults that a protocol
/// in the crash-recovery model must tolerate.
#[track_caller]
pub fn sweep<N: Testable>(config: ConfigOf<N>) -> PropertyTest<N> {
    let name = std::any::type_name::<N>();
    let name = name.rsplit("::").next().unwrap_or(name).trim_end_matches('>');
    let case = Case {
        new_version: None,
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
        runs_until: None,
        liveness: None,
        stop_at: SimTime::ZERO,
        event_budget: build::EVENTS,
        checks: Checks::default(),
        expect: Verdict::Pass,
        narration: vec![],
        token: String::new(),
    };
    PropertyTest {
        claims: Claims::new(name, config),
        case,
        storm: None,
        hang_limit: watchdog::LIMIT,
        place: Location::caller(),
        viewer: None,
        adapter: None,
        store: None,
        has_connections: false,
        connect: None,
        aimed: 0,
        keeps_going: false,
    }
}

impl<N: Testable> PropertyTest<N> {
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

    /// Tests the design: it makes whole runs under random faults, and lets an [adversary](orrery_search::hunt) search. The faults follow the nodes'
    /// timeouts and meet their requests, so they need no settings. It ends with two lines on how far it has reached.
    ///
    /// The budget is two million events, and 200,000 for services. `ORRERY_HUNT=100_000_000` raises it, and `ORRERY_SEED` selects another
    /// search. The result is the same on any number of cores.
    ///
    /// Panics if a property is violated, with the smallest run that violates it. Also panics if a property was never checked,
    /// or if that of [`sometimes`](Self::sometimes) never came true.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.one_per_epoch("leader").check();
    /// # }
    /// ```
    #[track_caller]
    pub fn check(self) -> Coverage {
        let events = self.usual_events();
        self.search(events, Sometimes::Required)
    }

    const fn usual_events(&self) -> u64 {
        if self.adapter.is_some() { hunt::EVENTS_OF_SERVICES } else { hunt::EVENTS }
    }

    /// Runs the test with each of `seeds`, after the runs and seeds that failed in the past, which are kept beside the source
    /// file. `ORRERY_SEED=17` runs only one seed, `ORRERY_RUNS=100000` sets the number of runs, and
    /// `ORRERY_SHRINK=20000` the largest number of runs for finding the smallest failing one.
    ///
    /// Its faults follow the nodes' timeouts, as those of [`check`](Self::check) do. No adversary searches.
    ///
    /// Panics if a property is violated, with the smallest run that violates it. Also panics if a handler
    /// [does not return](Self::hangs_after).
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// orrery::sweep::<Server>(config)
    ///     .clients(2, (1..100_u64).prop_map(Op::Write))
    ///     .agrees_on_log("one log", |server| &server.log[..server.commit_index])
    ///     .run(0..1_000);
    /// # }
    /// ```
    #[track_caller]
    pub fn run(self, seeds: Range<u64>) -> SweepReport {
        let (place, viewer, adapter, store) =
            (self.place, self.viewer.clone(), self.adapter, self.store);
        let outcome = self.with_random_faults(Some(place), move |subject, case| {
            run::run(subject, case, seeds, place, viewer.as_ref(), adapter, store)
        });
        match outcome {
            Ok(Ok(report)) => report,
            Ok(Err(problem)) | Err(problem) => panic!("{problem}"),
        }
    }

    /// Like [`check`](Self::check), for this many events. It does not require [`sometimes`](Self::sometimes).
    ///
    /// Panics if a property is violated, with the story of the smallest run that violates it. Also panics if a property
    /// was never checked.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.one_per_epoch("leader").hunt(2_000_000);
    /// # }
    /// ```
    #[track_caller]
    pub fn hunt(self, events: u64) -> Coverage {
        self.search(events, Sometimes::Optional)
    }

    /// Lets [`check`](Self::check) and [`hunt`](Self::hunt) go on after a failure until their events are spent. They then report
    /// and save one counterexample for each violated property.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.one_per_epoch("leader").keep_going().hunt(2_000_000);
    /// # }
    /// ```
    pub const fn keep_going(mut self) -> Self {
        self.keeps_going = true;
        self
    }

    #[track_caller]
    fn search(self, events: u64, sometimes: Sometimes) -> Coverage {
        profile::tell_missing_lines();
        let keeps_going = self.keeps_going;
        let (viewer, adapter, store) = (self.viewer.clone(), self.adapter, self.store);
        match self.with_random_faults(None, move |subject, case| {
            let settings = settings::Settings { keeps_going, ..settings::Settings::read()? };
            let test =
                run::Test { subject, case, settings, viewer: viewer.as_ref(), adapter, store };
            hunt::hunt(&test, events, sometimes)
        }) {
            Ok(Ok(coverage)) => coverage,
            Ok(Err(problem)) | Err(problem) => panic!("{problem}"),
        }
    }

    /// The smallest run that violates a property, if any of `seeds` does. It is meant for testing tests, and neither reads
    /// nor writes the files of past failures.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// let found = test.find(0..1_000).expect("the test can run");
    /// let failing = found.expect("the test notices the planted bug");
    /// assert!(failing.story.iter().any(|line| line.contains("crash")), "{failing}");
    /// # }
    /// ```
    ///
    /// # Errors
    /// If the test cannot be run, if no run has checked one of its properties, or if a handler [does not return](Self::hangs_after).
    pub fn find(self, seeds: Range<u64>) -> Result<Option<Failing>, CaseError> {
        let adapter = self.adapter;
        let found = self.with_random_faults(None, move |subject, case| {
            run::find(subject, case, seeds, adapter)
        });
        found.map_err(CaseError)?
    }

    /// Like [`find`](Self::find), with a [hunt](Self::hunt) of this many events.
    ///
    /// # Errors
    /// As there.
    pub fn find_by_hunting(self, events: u64) -> Result<Option<ShrunkFailure>, CaseError> {
        self.find_by_search(events, 1, Sometimes::Optional)
    }

    /// Like [`find`](Self::find), with the search of [`check`](Self::check). That has the seed 1.
    ///
    /// # Errors
    /// As there.
    pub fn find_by_checking(self, seed: u64) -> Result<Option<ShrunkFailure>, CaseError> {
        let events = self.usual_events();
        self.find_by_search(events, seed, Sometimes::Required)
    }

    fn find_by_search(
        self,
        events: u64,
        seed: u64,
        sometimes: Sometimes,
    ) -> Result<Option<ShrunkFailure>, CaseError> {
        let adapter = self.adapter;
        let found = self.with_random_faults(None, move |subject, case| {
            hunt::find(subject, case, (events, seed), sometimes, adapter)
        });
        found.map_err(CaseError)?
    }

    /// Like [`watched`](Self::watched), for a search that draws the test's faults.
    fn with_random_faults<T: Send + 'static>(
        self,
        place: Option<&'static Location<'static>>,
        work: impl FnOnce(&Subject, &Case) -> T + Send + 'static,
    ) -> Result<T, String> {
        self.claims.faults.check_limit()?;
        if self.claims.design.is_empty()
            && let Some(warning) = self.claims.faults.warning(self.case.nodes)
        {
            progress::tell_once(&self.case, &format!("warning: {warning}"));
        }
        self.watched(place, work)
    }

    /// Does `work` with the [built](Self::built) test. Returns a message if its settings are wrong, or if a call does
    /// not return. The seed of that call is kept for the tests in the file of `place`.
    fn watched<T: Send + 'static>(
        mut self,
        place: Option<&'static Location<'static>>,
        work: impl FnOnce(&Subject, &Case) -> T + Send + 'static,
    ) -> Result<T, String> {
        self.storm()?;
        self.check_groups()?;
        let limit = settings::hang_limit()?.unwrap_or(self.hang_limit);
        let watchdog = Arc::new(Watchdog::new(self.adapter.map(|adapter| adapter.is_excused)));
        self.claims.watchdog = Some(Arc::clone(&watchdog));
        let adapter = self.adapter;
        let groups = self.claims.design.groups(&self.claims.faults);
        let (subject, case) = self.built();
        let watched = case.clone();
        let outcome = watchdog.guard(run::name_of(&case), limit, move || work(&subject, &watched));
        let outcome =
            outcome.map_err(|call| run::hung(&case, &groups, &call, limit, place, adapter));
        if let (Err(_), Some(adapter)) = (&outcome, adapter) {
            watchdog.threads().into_iter().for_each(adapter.abandon);
        }
        outcome
    }
}
