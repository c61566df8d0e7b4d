//! The clocks for measurements. No run can read them.

/// The processor time that this process has used, in nanoseconds.
#[cfg(unix)]
pub(crate) fn cpu_ns() -> Option<u64> {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ProcessCPUTime);
    let (seconds, nanos) = (u64::try_from(time.tv_sec).ok()?, u64::try_from(time.tv_nsec).ok()?);
    seconds.checked_mul(1_000_000_000)?.checked_add(nanos)
}

#[cfg(not(unix))]
pub(crate) const fn cpu_ns() -> Option<u64> {
    None
}

/// A clock for measurements, in nanoseconds: processor time, or wall clock time if that is unknown.
pub(crate) fn spent_ns() -> u64 {
    cpu_ns().unwrap_or_else(clock_ns)
}

/// Nanoseconds since some moment.
#[expect(clippy::disallowed_types, reason = "what a run costs is told beside it, not in it")]
pub(crate) fn clock_ns() -> u64 {
    static START: std::sync::OnceLock<std::time::Instant> = std::sync::OnceLock::new();
    let start = START.get_or_init(std::time::Instant::now);
    u64::try_from(start.elapsed().as_nanos()).unwrap_or(u64::MAX)
}
