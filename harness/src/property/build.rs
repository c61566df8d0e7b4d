//! Turns a property test into a protocol and a case.

use std::ops::Range;
use std::sync::Arc;

use orrery_run::protocol::{NodeKind, Testable};
use orrery_run::spec::{Case, Goal};
use orrery_sim::ledger::Family;
use orrery_sim::{Duration, Links, Order, SimTime};

use super::PropertyTest;
use super::claims::Claims;
use crate::registered::defined;
use crate::subject::Subject;

/// The largest number of events in a run, for each [`STORM`] that its faults last. A run with more is assumed to be endless.
pub(super) const EVENTS: u64 = 1_000_000;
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
/// How many connections break at random in a run at most.
const DISCONNECTS: u32 = 4;

/// The largest number of events in this much time.
pub(super) fn event_budget(time: Duration) -> u64 {
    EVENTS.saturating_mul((time.as_nanos() / STORM.as_nanos()).max(1))
}

/// Makes every link a connection.
pub(super) fn connect(links: &mut Links, timeout: Duration) {
    for link in links.overrides.values_mut().chain([&mut links.default]) {
        link.order = Order::Connection(timeout);
    }
}

impl<N: Testable> PropertyTest<N> {
    /// How long the faults last. The error says why the outages do not fit.
    pub(super) fn storm(&self) -> Result<Duration, String> {
        let Some(Range { start, end }) = self.claims.outages.clone() else {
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

    pub(super) fn check_groups(&self) -> Result<(), String> {
        let design = &self.claims.design;
        design.check(&self.claims.faults, self.case.clients.count > 0)?;
        design.check_node_count(self.case.nodes)
    }

    /// The protocol in the form that the rest of this crate uses, and the case to run with each seed.
    ///
    /// Panics if the [outages](Self::outages) do not fit into the time of the faults, or if the groups are wrong.
    pub fn built(self) -> (Subject, Case) {
        let (claims, case) = self.into_parts();
        (defined(Arc::new(claims)), case)
    }

    /// Like [`built`](Self::built), as a protocol with this name for a command line.
    #[doc(hidden)]
    pub fn offered_as(self, name: &'static str) -> (Subject, Case) {
        let aimed = self.aimed;
        let (mut claims, mut case) = self.into_parts();
        // A scenario that names moments must say this number itself.
        if aimed > 0 {
            case.set_aimed(aimed);
        }
        claims.name = name;
        claims.offered = Some(case.clone());
        let subject = defined(Arc::new(claims));
        (subject, Case { protocol: name.into(), ..case })
    }

    pub(super) fn into_parts(self) -> (Claims<N>, Case) {
        let storm = self.storm().unwrap_or_else(|problem| panic!("{problem}"));
        self.check_groups().unwrap_or_else(|problem| panic!("{problem}"));
        let Self { mut claims, mut case, has_connections, aimed, .. } = self;
        claims.stated.outage = claims.outages.is_some();
        claims.stated.length = self.storm.is_some() || claims.drawing_methods.contains(&"plan");
        if let Some(model) = claims.model.as_ref().and_then(|it| it.with_reads(&claims.reads)) {
            claims.model = Some(model);
        }
        if let Some(program) = self.adapter.and_then(|adapter| adapter.program) {
            claims.kind = NodeKind::services();
            // A test without a name has its saved failures in the folder of its protocol's name.
            if !case.scenario.is_empty() {
                claims.name = program;
                case.protocol = program.into();
            }
        }
        claims.kind = claims.kind.with_groups(claims.design.groups(&claims.faults));
        case.event_budget = event_budget(storm);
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
        let mut swarm = claims.design.all_faults(&claims.faults).swarm(from, until);
        if has_connections {
            if let Some(most) = swarm.counts.get_mut(&Family::Disconnect) {
                *most = DISCONNECTS;
            }
            // This comes after the test's own draws, which may have set other links.
            claims.drawn.push(self.connect.unwrap_or_else(|| {
                Arc::new(|case, _| connect(&mut case.links, Order::USUAL_TIMEOUT))
            }));
        }
        if aimed > 0 {
            // This comes after the test's own draws, which may have set another swarm.
            claims.drawn.push(Arc::new(move |case, _| case.set_aimed(aimed)));
        }
        if let Some(Range { start, end }) = claims.outages.clone() {
            // So does this.
            claims.drawn.push(Arc::new(move |case, _| {
                if let Some(swarm) = &mut case.swarm {
                    (swarm.outage_at_least, swarm.outage) = (start, end);
                }
            }));
        }
        case.swarm = Some(swarm);
        if !claims.drawing_methods.contains(&"swarm") {
            case.make_adaptive(claims.stated);
        }
        (claims, case)
    }
}
