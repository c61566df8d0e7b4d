//! The time scales among which an adaptive swarm draws. A scale is known by its longest outage.
//!
//! The *main* scale outlasts the nodes' longest timeout, and the others follow from it in steps of
//! four. Let the swarm have outages of 500 ms, and the pilot see timeouts of 1 s and 15 s:
//!
//! | scale | weight | why |
//! |---|---|---|
//! | 500 ms | 2 | the swarm's own |
//! | 3.125 s | 3 | the timeout of 1 s is between an eighth and a half of it |
//! | 12.5 s | 1 | it suits no timeout in that way |
//! | 50 s | 4 | the main scale: three times 15 s, rounded up to one digit |
//! | 200 s, 800 s, .. | 2, 1, .. | a timeout that is compared with a clock shows in no timer |
//!
//! The longer scales go on for as long as a run stays affordable. If the runs of a scale have twice
//! as many events as those of the main one, its weight is halved.

use orrery_sim::random::{Domain, Randomness, StreamId};
use orrery_sim::{Duration, Law};

use crate::faults::swarm::purpose;
use crate::protocol::definition::{Definition, NodeKind};
use crate::protocol::pilot::Pilot;
use crate::spec::case::{Case, Swarm};
use crate::spec::checks::follows_faults;
use crate::spec::plan::start_of_workload;
use crate::spec::settings::Stated;

/// The factor from one scale to the next.
const STEP: u64 = 4;
const LONGEST_OUTAGE: Duration = Duration::from_secs(30 * 24 * 3_600);
/// The expected events of a run at a longer scale than the main one: for Rust nodes, and for programs.
const EVENTS: u64 = 60_000;
const EVENTS_OF_PROGRAMS: u64 = 20_000;
/// A run at the main scale may have so many times as many.
const MAIN_FACTOR: u64 = 5;
/// So many outages fit into the time of the faults. A machine costs most at its start, so its runs are longer.
const OUTAGES: u64 = 5;
const OUTAGES_OF_MACHINES: u64 = 8;
/// The operations of a client while the faults occur, unless its pauses are stated.
const OPERATIONS: u64 = 100;
/// The clients' timeouts grow so many times less than the outages. A client that waits for a paused node cannot ask its successor.
const IMPATIENCE: u64 = 16;
/// Clients that are quick enough for the limit of a goal work for so many times that limit before the faults end.
const BUSY_LIMITS: u64 = 3;

/// The longest outage for a timeout: three times as long, rounded up to one digit. Most outages are far below the longest.
pub(crate) fn outage_for(timeout: Duration) -> Duration {
    let nanos = timeout.as_nanos().saturating_mul(3);
    let unit = 10_u64.pow(nanos.checked_ilog10().unwrap_or(0));
    Duration::from_nanos(nanos.div_ceil(unit).saturating_mul(unit))
}

fn times(duration: Duration, numerator: u64, denominator: u64) -> Duration {
    duration.checked_mul_ratio(numerator, denominator.max(1)).unwrap_or(LONGEST_OUTAGE)
}

pub(crate) struct Scales<'a> {
    case: &'a Case,
    swarm: &'a Swarm,
    stated: Stated,
    pilot: &'a Pilot,
    kind: NodeKind,
    /// Whether a check other than a goal needs the nodes to have recovered by the end of a run.
    judges_end: bool,
}

impl<'a> Scales<'a> {
    /// Panics if `case` has no swarm.
    pub(crate) fn new(
        definition: &dyn Definition,
        case: &'a Case,
        stated: Stated,
        pilot: &'a Pilot,
    ) -> Self {
        let kind = definition.node_kind();
        // The monitors of a registered protocol can judge its final state.
        let is_registered = !definition.is_property_test() && !kind.is_external();
        Self {
            case,
            swarm: case.swarm.as_ref().expect("only a swarm is adaptive"),
            stated,
            pilot,
            kind,
            judges_end: pilot.judges_end || is_registered,
        }
    }

    /// The scale for the longest timeout that a run can outlast.
    pub(crate) fn main(&self) -> Duration {
        let choices = self.pilot.timeouts().flat_map(|timeout| {
            [outage_for(timeout.length), times(timeout.length, 2, 1), times(timeout.length, 5, 4)]
        });
        let possible = choices.filter(|outage| self.is_possible(*outage, MAIN_FACTOR));
        possible.fold(self.swarm.outage, Duration::max)
    }

    pub(crate) const fn shortest(&self) -> Duration {
        self.swarm.outage
    }

    pub(crate) fn longest(&self) -> Duration {
        self.longer().last().copied().unwrap_or_else(|| self.main())
    }

    /// The scale of the case's seed.
    pub(crate) fn draw(&self) -> Duration {
        let weighted = self.weighted();
        let stream = StreamId::new(Domain::Config, purpose::SCALE, 0);
        let total = weighted.iter().map(|(_, weight)| weight).sum();
        let mut left = Randomness::new(self.case.seed).at(stream, 0).below(total);
        for (outage, weight) in weighted {
            match left.checked_sub(weight) {
                Some(rest) => left = rest,
                None => return outage,
            }
        }
        unreachable!("the number is below the sum of the weights")
    }

    /// All scales with their weights.
    fn weighted(&self) -> Vec<(Duration, u64)> {
        const UNIT: u64 = 1_000;
        let main = self.main();
        // With few runs, a long outage must also serve the short timeouts. A machine shows only the earliest of its timers.
        let has_few_runs = self.kind.has_slow_starts();
        let mut weighted = vec![(main, 4 * UNIT)];
        if main > self.swarm.outage {
            weighted.push((self.swarm.outage, if has_few_runs { UNIT } else { 2 * UNIT }));
        }
        let mut outage = times(main, 1, STEP);
        while !has_few_runs && times(outage, 1, 2) > self.swarm.outage {
            let suited = times(outage, 1, 2 * STEP)..=times(outage, 1, 2);
            let has_timeout = self.pilot.timeouts().any(|it| suited.contains(&it.length));
            weighted.push((outage, if has_timeout { 3 * UNIT } else { UNIT }));
            outage = times(outage, 1, STEP);
        }
        for (place, outage) in self.longer().into_iter().enumerate() {
            let weight = match place {
                0 | 1 if has_few_runs => 6 * UNIT,
                0 => 2 * UNIT,
                _ => UNIT,
            };
            weighted.push((outage, weight));
        }
        // A short scale can be costly too: its quick clients wait for the nodes' long timeouts.
        let events_of_main = self.events(main);
        for (outage, weight) in &mut weighted {
            *weight = (*weight * events_of_main / self.events(*outage)).clamp(1, *weight);
        }
        weighted
    }

    /// The scales above the main one.
    fn longer(&self) -> Vec<Duration> {
        let mut longer = vec![];
        let mut last = self.main();
        loop {
            // The last step may be a smaller one.
            let mut next = [STEP, 2].map(|factor| times(last, factor, 1)).into_iter();
            match next.find(|outage| *outage > last && self.is_possible(*outage, 1)) {
                Some(outage) => last = outage,
                None => return longer,
            }
            longer.push(last);
        }
    }

    /// Whether a scale keeps to what is stated, and to so many times the affordable events.
    fn is_possible(&self, outage: Duration, factor: u64) -> bool {
        if self.stated.outage || outage > LONGEST_OUTAGE {
            return false;
        }
        if self.stated.length {
            return outage <= self.longest_within_run();
        }
        let is_slow = self.kind.has_slow_events() || self.kind.has_kernel();
        let affordable = if is_slow { EVENTS_OF_PROGRAMS } else { EVENTS };
        let limit = (affordable * factor).max(2 * self.events(self.swarm.outage));
        // Faults cause further events.
        self.events(outage) <= limit.min(self.case.event_budget / 3)
    }

    /// The longest outage in a run of a stated length. A node that backs off may wait as long again, and needs time to recover.
    fn longest_within_run(&self) -> Duration {
        let mut time = self.fault_time();
        if self.needs_recovery() {
            let limits = self.case.checks.goals.iter().filter_map(|goal| goal.within);
            time = limits.fold(time.min(self.rest()), Duration::min);
        }
        times(time, 1, 2)
    }

    const fn needs_recovery(&self) -> bool {
        self.judges_end || !self.case.checks.goals.is_empty()
    }

    /// How long a run goes on after its goals are reached. `None` if it needs all its time.
    pub(crate) fn time_after_goals(&self, outage: Duration) -> Option<Duration> {
        let checks = &self.case.checks;
        let must_last = checks.goals.iter().any(|goal| checks.lasting(&goal.name).is_some());
        let is_needed =
            self.stated.length || self.judges_end || must_last || checks.goals.is_empty();
        (!is_needed).then(|| outage.max(Duration::from_secs(1)))
    }

    const fn fault_time(&self) -> Duration {
        self.swarm.until.since(self.swarm.from)
    }

    const fn rest(&self) -> Duration {
        self.case.stop_at.since(self.swarm.until)
    }

    /// How long the faults occur at a scale, and how much more time the nodes get to recover from them.
    fn lengths(&self, outage: Duration) -> (Duration, Duration) {
        if self.stated.length || outage <= self.swarm.outage {
            return (self.fault_time(), Duration::ZERO);
        }
        let outages = if self.kind.has_slow_starts() { OUTAGES_OF_MACHINES } else { OUTAGES };
        let fault_time = times(outage, outages, 1).max(self.fault_time());
        // A node can fail for the whole time of the faults. If it backs off, its next wait can be twice as long.
        (fault_time, if self.needs_recovery() { times(fault_time, 2, 1) } else { outage })
    }

    /// The clients' pauses, if the faults occur for this long.
    fn think(&self, fault_time: Duration) -> Law {
        let own = &self.case.clients.think;
        let mean = times(fault_time, 1, OPERATIONS);
        match self.pilot.mean_pause(own) {
            // A quarter of the pauses stay short, so that operations still overlap.
            Some(short) if short < mean && !self.stated.think && !self.stated.length => {
                let long = [1, 3, 8].map(|halves| times(mean, halves, 2).max(short));
                Law::Empirical([Duration::ZERO, short].into_iter().chain(long).collect())
            }
            _ => own.clone(),
        }
    }

    /// The expected events of a run, with the cost of its start.
    fn events(&self, outage: Duration) -> u64 {
        /// An operation takes about so long.
        const OPERATION: Duration = Duration::from_millis(10);
        let (fault_time, recovery) = self.lengths(outage);
        let pilot = self.pilot;
        let timeout = pilot.timeouts().last().map(|timeout| timeout.length);
        let mut rest = self.rest().saturating_add(recovery);
        if let Some(after_goals) = self.time_after_goals(outage) {
            // Nodes mostly recover within one timeout.
            rest = rest.min(timeout.unwrap_or_default().saturating_add(after_goals));
        }
        let length = u128::from(fault_time.saturating_add(rest).as_nanos());
        let of_nodes =
            u128::from(pilot.events_of_nodes) * length / u128::from(pilot.calm.as_nanos().max(1));
        // Nodes that are idle in the pilot still retry under faults.
        let retries = timeout.map_or(0, |timeout| length / u128::from(timeout.as_nanos()));
        let of_nodes = of_nodes.max(retries * u128::from(self.case.nodes));
        let pause =
            pilot.mean_pause(&self.think(fault_time)).unwrap_or(Duration::ZERO).max(OPERATION);
        let operations =
            u128::from(self.case.clients.count) * length / u128::from(pause.as_nanos());
        let of_clients =
            u128::from(pilot.events_of_clients) * operations / u128::from(pilot.invoked.max(1));
        let events = u32::try_from(of_nodes + of_clients).unwrap_or(u32::MAX);
        u64::from(events) + self.kind.start_cost() + 1
    }

    /// The case at a scale.
    pub(crate) fn case_with(&self, outage: Duration) -> Case {
        assert!(outage >= self.swarm.outage, "no scale is shorter than the swarm's own");
        let longer = |time: Duration| times(time, outage.as_nanos(), self.swarm.outage.as_nanos());
        let (fault_time, recovery) = self.lengths(outage);
        let until = self.swarm.from.saturating_add(fault_time);
        let mut case = self.case.clone();
        case.swarm = Some(Swarm {
            until,
            outage,
            delay: if self.stated.delay { self.swarm.delay } else { longer(self.swarm.delay) },
            ..self.swarm.clone()
        });
        if self.stated.length {
            return case;
        }
        case.clients.think = self.think(fault_time);
        if recovery == Duration::ZERO {
            return case;
        }
        case.stop_at = until.saturating_add(self.rest()).saturating_add(recovery);
        if let Some(liveness) = &mut case.liveness {
            liveness.at = until;
        }
        for goal in &mut case.checks.goals {
            // Another goal may count from the start, and so has to outlast the faults too.
            let wait =
                if follows_faults(goal) { Duration::ZERO } else { until.since(self.swarm.until) };
            goal.within = goal.within.map(|it| it.saturating_add(recovery).saturating_add(wait));
        }
        if !self.stated.timeouts {
            let clients = &mut case.clients;
            for time in [&mut clients.timeout, &mut clients.patience, &mut clients.retry] {
                *time = times(longer(*time), 1, IMPATIENCE).max(*time);
            }
        }
        case
    }

    /// Gives the goals of `scaled` that follow the faults their stated limits again. Returns the shortest of these.
    ///
    /// What has grown with the scale must then not make the nodes late. With a limit of 60 s, a client pauses for about
    /// 600 ms, and repeats a request after at most 6 s. Such clients make many requests, so they begin only 180 s before the
    /// faults end.
    pub(crate) fn keep_stated_limits(&self, scaled: &mut Case) -> Option<Duration> {
        let mut shortest: Option<Duration> = None;
        for (goal, stated) in scaled.checks.goals.iter_mut().zip(&self.case.checks.goals) {
            if follows_faults(goal)
                && let Some(limit) = stated.within
            {
                goal.within = Some(limit);
                shortest = Some(shortest.map_or(limit, |other| other.min(limit)));
            }
        }
        let limit = shortest?;
        // A time goes down to this part of the limit, but not below its own value.
        let shorten = |time: &mut Duration, own: Duration, parts: u64| {
            *time = (*time).min(times(limit, 1, parts).max(own));
        };
        let swarm = scaled.swarm.as_mut()?;
        shorten(&mut swarm.delay, self.swarm.delay, 100);
        let own = &self.case.clients;
        let clients = &mut scaled.clients;
        shorten(&mut clients.retry, own.retry, 100);
        shorten(&mut clients.timeout, own.timeout, 10);
        shorten(&mut clients.patience, own.patience, 4);

        let fault_time = swarm.until.since(swarm.from);
        let think = self.think(fault_time.min(limit));
        if think == clients.think {
            return Some(limit);
        }
        clients.think = think;
        let idle_time = fault_time.saturating_sub(times(limit, BUSY_LIMITS, 1));
        if idle_time > Duration::ZERO {
            scaled.plan.items.push(start_of_workload(swarm.from.saturating_add(idle_time)));
        }
        // The time that the run has gained for its recovery needs no requests.
        let end_of_goals = swarm.until.saturating_add(self.rest());
        if scaled.checks.lasting_goals.is_empty() {
            clients.until = end_of_goals;
        } else if !self.judges_end {
            scaled.stop_at = end_of_goals;
        }
        Some(limit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_is_a_round_number_of_at_least_three_timeouts() {
        let outage = |millis| outage_for(Duration::from_millis(millis)).to_string();
        assert_eq!([1_000, 15_000, 297, 1].map(outage), ["3s", "50s", "900ms", "3ms"]);
    }
}
