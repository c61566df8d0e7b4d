//! Measures the duration of a run. The run itself cannot read it.

use orrery_measure::workloads::{Prepared, Work};
use orrery_sim::text::{decimal, in_seconds};

use crate::clocks::cpu_ns;

/// The result of a run and its cost.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reading {
    work: Work,
    cost: Cost,
}

/// How long something took.
#[derive(Clone, Copy, Debug)]
struct Cost {
    wall_ns: u64,
    /// User and system time of this process.
    cpu_ns: u64,
}

/// Delivers `messages` and measures that alone.
pub(super) fn measure(prepared: Prepared, messages: u64) -> Reading {
    let (work, cost) = cost(|| prepared(messages));
    Reading { work, cost }
}

/// Runs `work` and measures it.
#[expect(clippy::disallowed_types, reason = "what a run costs is told beside it, not in it")]
fn cost<T>(work: impl FnOnce() -> T) -> (T, Cost) {
    let (started, cpu) = (std::time::Instant::now(), cpu_ns());
    let done = work();
    let wall_ns = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
    // If the processor time is unknown, the wall clock time replaces it.
    let cpu_ns = cpu_ns().zip(cpu).map_or(wall_ns, |(end, start)| end.saturating_sub(start));
    (done, Cost { wall_ns, cpu_ns })
}

impl Reading {
    /// The measurement with less processor time.
    pub(super) const fn faster(self, other: Self) -> Self {
        if other.cost.cpu_ns < self.cost.cpu_ns { other } else { self }
    }

    /// The processor time per message, in picoseconds.
    pub(super) fn picos_per_message(&self) -> u64 {
        per(self.cost.cpu_ns, self.work.deliveries)
    }

    /// The processor time per event, in picoseconds.
    pub(super) fn picos_per_event(&self) -> u64 {
        per(self.cost.cpu_ns, self.work.events)
    }

    /// One JSON object, in the common format of programs that compare engines.
    pub(super) fn json(&self, workload: &str, nodes: u32) -> String {
        let Work { deliveries, events, simulated, digest } = self.work;
        let seconds = |nanos: u64| in_seconds(nanos, 6);
        let Cost { wall_ns, cpu_ns } = self.cost;
        let per_second = u128::from(deliveries) * 1_000_000_000 / u128::from(wall_ns.max(1));
        let digest = digest.map(|digest| digest.to_string()).unwrap_or_default();
        format!(
            "{{\"peer\":\"orrery\",\"workload\":\"{workload}\",\"n_nodes\":{nodes},\
             \"messages_delivered\":{deliveries},\"events\":{events},\"sim_seconds\":{},\
             \"wall_seconds\":{},\"cpu_seconds\":{},\"msgs_per_sec\":{per_second},\"ns_per_msg\":{},\
             \"max_rss_kb\":{},\"digest\":\"{digest}\"}}",
            seconds(simulated.as_nanos()),
            seconds(wall_ns),
            seconds(cpu_ns),
            decimal(per(wall_ns, deliveries) / 100, 1),
            peak_memory_kb()
        )
    }
}

/// Picoseconds per item, for `count` items.
fn per(nanos: u64, count: u64) -> u64 {
    let picos = u128::from(nanos) * 1_000 / u128::from(count.max(1));
    u64::try_from(picos).unwrap_or(u64::MAX)
}

/// The current memory of this process in bytes; `None` if the system does not report it.
pub(super) fn resident_bytes() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    line.trim().trim_end_matches(" kB").parse::<u64>().ok()?.checked_mul(1_024)
}

/// The largest memory of this process so far, in KiB; 0 if the system does not report it.
fn peak_memory_kb() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    line.and_then(|line| line.trim().trim_end_matches(" kB").parse().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cost_is_in_picoseconds() {
        assert_eq!(per(3, 2), 1_500);
    }
}
