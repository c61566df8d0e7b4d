//! Measures the time to reach any position in a long run, and the memory that this requires.

use orrery_explain::session::Session;
use orrery_harness::Registry;
use orrery_scenarios::Scenario;
use orrery_sim::internal::grouped;
use orrery_sim::text::decimal;

use super::Options;
use super::meter::resident_bytes;
use crate::Result;
use crate::clocks::clock_ns;
use crate::run::Run;

/// Five servers with clients that never pause, so that journals, logs and the history grow all the time.
const SCENARIO: &str = r#"
format = 1
title = "A long run to go back and forth in"
protocol = "raft"
nodes = 5
stop_at = "100h"
link = { latency = { uniform = "1ms..10ms" } }
disk = { sync = { uniform = "500us..2ms" } }
clients = { count = 4, think = { exponential = "20ms" }, timeout = "500ms", keys = 100, mix = { put = 3, get = 6, cas = 1 } }

[check]
always = "all"
"#;
/// The number of events to make at a time.
const BIT: u64 = 4_096;
/// The number of jumps to random events.
const SEEKS: u64 = 200;
/// The number of places from which it steps back, and the number of steps from each.
const WALKS: (u64, u64) = (40, 50);
/// A short run gets fewer jumps and walks: at most one jump, and one step back, for so many events.
const EVENTS_PER_MOVE: u64 = 25;
const MIB: u64 = 1 << 20;

/// Sorted times of one kind, in nanoseconds.
pub(super) struct Times(Vec<u64>);

impl Times {
    pub(super) fn new(mut times: Vec<u64>) -> Self {
        times.sort_unstable();
        Self(times)
    }

    /// The time that `hundredths` percent of the measurements do not exceed, in milliseconds.
    pub(super) fn quantile(&self, hundredths: usize) -> String {
        let place = (self.0.len().saturating_sub(1)) * hundredths / 100;
        decimal(self.0.get(place).copied().unwrap_or(0) / 1_000, 3)
    }
}

/// What was measured.
struct Measured {
    events: u64,
    pass_ns: u64,
    /// The growth of this process's memory, in bytes: the run, the marks of all events, and all checkpoints.
    grown: Option<u64>,
    /// The memory for the marks of all events.
    marks: u64,
    seeks: Times,
    backs: Times,
    ons: Times,
}

pub(super) fn seek(registry: &Registry, options: &Options) -> Result<()> {
    let measured = measure(registry, options)?;
    let Measured { events, pass_ns, grown, marks, seeks, backs, ons } = &measured;
    let pass = decimal(pass_ns / 1_000_000, 3);
    let mib = |bytes: u64| decimal(bytes * 10 / MIB, 1);
    let grown = grown.map(mib);
    if options.json {
        let quantiles = |times: &Times| {
            let [median, most, worst] = [50, 95, 100].map(|share| times.quantile(share));
            format!("{{\"median\":{median},\"p95\":{most},\"max\":{worst}}}")
        };
        println!(
            "{{\"workload\":\"seek\",\"events\":{events},\"pass_seconds\":{pass},\"seek_ms\":{},\
             \"step_back_ms\":{},\"step_on_ms\":{},\"memory_mib\":{},\"marks_mib\":{}}}",
            quantiles(seeks),
            quantiles(backs),
            quantiles(ons),
            grown.as_deref().unwrap_or("null"),
            mib(*marks)
        );
        return Ok(());
    }
    println!("a Raft run of {} events, made in {pass} s", grouped(*events));
    println!("{:14}{:>11}{:>11}{:>11}", "", "median", "95 %", "worst");
    for (name, times) in [("seek anywhere", seeks), ("step back", backs), ("step on", ons)] {
        let [median, most, worst] =
            [50, 95, 100].map(|share| format!("{} ms", times.quantile(share)));
        println!("{name:14}{median:>11}{most:>11}{worst:>11}");
    }
    let grown = grown.unwrap_or_else(|| String::from("an unknown number of"));
    println!(
        "memory: {grown} MiB in all, of which {} MiB are the marks of all events",
        mib(*marks)
    );
    Ok(())
}

/// The long run before its first event.
pub(super) fn begin(registry: &Registry, options: &Options) -> Result<Box<dyn Session>> {
    let scenario = Scenario::from_text("bench/seek", SCENARIO)?;
    let mut run = Run::new(registry, &scenario, Some(options.seed), &[], &[])?;
    run.case.event_budget = options.messages;
    Ok(run.subject.begin(&run.case)?)
}

fn measure(registry: &Registry, options: &Options) -> Result<Measured> {
    let mut session = begin(registry, options)?;
    let (memory, started) = (resident_bytes(), clock_ns());
    while session.advance(BIT) {}
    let pass_ns = clock_ns() - started;
    let mut dice = Dice(options.seed);
    let events = session.events();
    let mut seeks = Vec::new();
    let moves = events.div_ceil(EVENTS_PER_MOVE);
    for _ in 0..SEEKS.min(moves) {
        seeks.push(go(&mut *session, dice.below(events + 1))?);
    }
    let (mut backs, mut ons) = (Vec::new(), Vec::new());
    let (walks, length) = WALKS;
    for _ in 0..walks.min(moves.div_ceil(length)) {
        go(&mut *session, dice.below(events + 1))?;
        let length = length.min(session.cursor());
        for _ in 0..length {
            let before = session.cursor() - 1;
            backs.push(go(&mut *session, before)?);
        }
        for _ in 0..length {
            let next = session.cursor() + 1;
            ons.push(go(&mut *session, next)?);
        }
    }
    let grown = resident_bytes().zip(memory).map(|(now, then)| now.saturating_sub(then));
    let marks = events * size_of::<orrery_explain::events::Mark>() as u64;
    Ok(Measured {
        events,
        pass_ns,
        grown,
        marks,
        seeks: Times::new(seeks),
        backs: Times::new(backs),
        ons: Times::new(ons),
    })
}

/// Moves the cursor. Returns how long that took.
fn go(session: &mut dyn Session, event: u64) -> Result<u64> {
    let started = clock_ns();
    session.seek(event)?;
    Ok(clock_ns() - started)
}

/// Random positions, the same for the same seed.
struct Dice(u64);

impl Dice {
    const fn below(&mut self, most: u64) -> u64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        ((self.0 >> 32) * most) >> 32
    }
}
