//! The settings of a test run, from environment variables.

use orrery_search::shrink;
use orrery_sim::Duration;

/// What the person who runs the tests asked for. It decides which runs are made, not what happens in them.
pub(super) struct Settings {
    /// A single seed, with the digest digits of the expected run.
    pub seed: Option<(u64, Option<String>)>,
    /// The number of runs.
    pub runs: Option<u64>,
    /// The largest number of runs for shrinking a failure.
    pub shrink: u64,
    /// The time limit for shrinking a failure; zero for none.
    pub shrink_time: Duration,
    /// Whether to show the failing run in the debugger.
    pub is_shown: bool,
    /// Whether a hunt goes on after a failure. The test says this.
    pub keeps_going: bool,
}

impl Settings {
    pub(super) fn read() -> Result<Self, String> {
        let number = |text: &str| text.replace('_', "").parse::<u64>().ok();
        let seed = variable("ORRERY_SEED").map(|text| {
            // A token may begin with the name of its test.
            let last = text.rsplit('@').next().unwrap_or_default();
            let (seed, digits) =
                last.split_once('~').map_or((last, None), |(seed, digits)| (seed, Some(digits)));
            let wrong = || {
                format!(
                    "ORRERY_SEED={text} is not a seed: write a number, or the token of a failing run"
                )
            };
            number(seed).map(|seed| (seed, digits.map(String::from))).ok_or_else(wrong)
        });
        let count = |name: &str| {
            let counted = variable(name).map(|text| {
                let wrong =
                    || format!("{name}={text} is not a number of runs: write one such as 10000");
                number(&text).ok_or_else(wrong)
            });
            counted.transpose()
        };
        Ok(Self {
            seed: seed.transpose()?,
            runs: count("ORRERY_RUNS")?,
            shrink: count("ORRERY_SHRINK")?.unwrap_or(shrink::RUNS),
            shrink_time: time_limit("ORRERY_SHRINK_TIME")?.unwrap_or(shrink::TIME_LIMIT),
            is_shown: variable("ORRERY_TUI").is_some_and(|value| value != "0"),
            keeps_going: false,
        })
    }
}

/// The number of events of a hunt, if the person has said so.
pub(super) fn hunt_events() -> Result<Option<u64>, String> {
    let events = variable("ORRERY_HUNT").map(|text| {
        let wrong = |_| {
            format!("ORRERY_HUNT={text} is not a number of events: write one such as 100_000_000")
        };
        text.replace('_', "").parse().map_err(wrong)
    });
    events.transpose()
}

/// How long a call may take before it counts as endless, if the person has said so.
pub(super) fn hang_limit() -> Result<Option<Duration>, String> {
    time_limit("ORRERY_HANG")
}

fn time_limit(name: &str) -> Result<Option<Duration>, String> {
    let limit = variable(name).map(|text| match text.parse::<u32>() {
        Ok(seconds) => Ok(Duration::from_secs(seconds.into())),
        Err(_) => Err(format!(
            "{name}={text} is not a number of seconds: write one such as 60, or 0 for no limit"
        )),
    });
    limit.transpose()
}

#[expect(clippy::disallowed_methods, reason = "it decides which runs are made, not what happens")]
pub(super) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}
