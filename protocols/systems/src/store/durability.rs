//! How long data survives when disks fail and a master re-replicates it. Times to failure and to repair are exponential,
//! so the number of copies is a birth-death chain, and the mean time to data loss is known exactly.
//!
//! **Source:** D. Patterson, G. Gibson and R. Katz, *A Case for Redundant Arrays of Inexpensive Disks*, SIGMOD 1988.
//!
//! **System model:** links without delay. A failed disk is replaced by a blank one at once. The master never fails.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_protocols::shared::figure::listed;
use orrery_protocols::shared::kit::{BILLION, Facts, Invariant, decimal_in};
use orrery_sim::figure::{Combine, Tone};
use orrery_sim::internal::{of_count, seconds};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Duration, Law, Millionths, Monitor, Node, NodeId, Probability, Registration,
    Sketch, Start, Step, Topology, Vocabulary, WorldRef, bug, protocol,
};

use super::bugs::{COUNTS_UNFINISHED_COPY, Y48};
use crate::numbers::check_range;

const MASTER: NodeId = NodeId(1);

type Ctx<'a> = Context<'a, Durability>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Durability;

/// How often something happens per second, or the mean time until it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(
    untagged,
    expecting = "this is not a rate: write `0.1` per second, or a mean time like `10s`"
)]
enum Rate {
    PerSecond(Millionths),
    Mean(Duration),
    Percent(Probability),
}

impl Rate {
    /// The mean time in nanoseconds; `None` for the rate 0.
    const fn mean(self) -> Option<u64> {
        match self {
            Self::PerSecond(rate) => (BILLION * Millionths::ONE.0).checked_div(rate.0),
            Self::Mean(mean) => Some(mean.as_nanos()),
            Self::Percent(rate) => (BILLION * BILLION).checked_div(rate.as_ppb()),
        }
    }

    fn set(self, timer: Timer, ctx: &mut Ctx<'_>) {
        if let Some(mean) = self.mean() {
            let after = ctx.draw(&Law::Exponential(Duration::from_nanos(mean)));
            ctx.set_timer(timer, after);
        }
    }
}

/// The parameters that a scenario may set. Every node but `n1` is a disk with one copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The rate λ per second at which each copy fails. A duration such as `10s` gives the mean time in place of the rate.
    failure: Rate,
    /// The rate μ per second at which one repair ends, or its mean time. With 0, nothing is repaired.
    repair: Rate,
    /// Whether all missing copies are repaired at the same time. Otherwise one is repaired after the other.
    parallel: bool,
}

impl Default for Parameters {
    fn default() -> Self {
        let once = Rate::PerSecond(Millionths::ONE);
        Self { failure: once, repair: once, parallel: false }
    }
}

impl Parameters {
    /// Refuses settings whose runs could be cut short, which would bias the mean. The scenario's event budget and end
    /// are more than 30 times the mean values of the accepted settings.
    fn check_length(self, copies: u32, life: u128) -> Result<(), String> {
        // The time that it takes to lose one more copy, and to lose all.
        let (mut step, mut lifetime) = (0, 0);
        for left in (1..=copies).rev() {
            let repairs = u128::from(if self.parallel { copies - left } else { 1 });
            let again =
                self.repair.mean().map_or(0, |mean| step * repairs * life / u128::from(mean));
            step = (life + again) / u128::from(left);
            lifetime += step;
            if 2_000_000 * life < lifetime * u128::from(copies) {
                return Err("a run would take millions of failures: raise `failure`, or lower `repair` or `copies`".into());
            }
            if 200_000_000 * u128::from(BILLION) < lifetime {
                return Err("the data would outlast simulated time: multiply `failure` and `repair` by the same factor".into());
            }
        }
        Ok(())
    }
}

/// A message between a disk and the master.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    /// The sender has lost its copy.
    Failed,
    /// The receiver's new copy is complete.
    Copy,
}

/// A timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, VariantNames)]
pub enum Timer {
    /// The disk fails.
    Failure,
    /// The repair of this disk ends.
    Repair(NodeId),
}

/// A note of the master.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    /// This many copies are left after a failure.
    Degraded(usize),
    /// This disk has a copy again.
    Repaired(NodeId),
    /// No copy is left, after this many failures.
    Lost(u32),
}

/// The master or a disk.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Machine {
    #[serde(skip)]
    parameters: Parameters,
    is_master: bool,
    /// The copies that the master counts, or that the disk has.
    copies: usize,
    /// The disks that wait for a copy, in the order of their failures.
    blank: Vec<NodeId>,
    failures: u32,
}

protocol!(Durability { Config = Parameters, Message = Message, Timer = Timer, Note = Note });

impl Node for Machine {
    type Protocol = Durability;

    fn on_start(start: Start<'_, Durability>, ctx: &mut Ctx<'_>) -> Self {
        let (parameters, is_master) = (*start.config, start.id == MASTER);
        if !is_master {
            parameters.failure.set(Timer::Failure, ctx);
        }
        let copies = if is_master { ctx.others().count() } else { 1 };
        Self { parameters, is_master, copies, ..Self::default() }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        if message == Message::Copy {
            self.copies = 1;
            return self.parameters.failure.set(Timer::Failure, ctx);
        }
        (self.copies, self.failures) = (self.copies.saturating_sub(1), self.failures + 1);
        self.blank.push(from);
        ctx.note(if self.copies == 0 {
            Note::Lost(self.failures)
        } else {
            Note::Degraded(self.copies)
        });
        if self.parameters.parallel || self.blank.len() == 1 {
            self.parameters.repair.set(Timer::Repair(from), ctx);
            bug!(ctx, COUNTS_UNFINISHED_COPY, self.copies += 1);
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Failure => {
                self.copies = 0;
                ctx.send(MASTER, Message::Failed);
            }
            // A repair needs a source copy until it completes.
            Timer::Repair(_) if self.copies == 0 => {}
            Timer::Repair(disk) => {
                self.copies += 1;
                bug!(ctx, COUNTS_UNFINISHED_COPY, self.copies -= 1);
                self.blank.retain(|other| *other != disk);
                ctx.send(disk, Message::Copy);
                ctx.note(Note::Repaired(disk));
                if let Some(next) = self.blank.first().filter(|_| !self.parameters.parallel) {
                    self.parameters.repair.set(Timer::Repair(*next), ctx);
                }
            }
        }
    }

    fn role(&self) -> &'static str {
        if self.is_master { "master" } else { "disk" }
    }

    fn sketch(&self) -> Option<Sketch> {
        let tone = if self.copies == 0 { Tone::Bad } else { Tone::Good };
        let sketch = Sketch::new().column("copies", tone.on(self.copies));
        let sketch = sketch.column("to repair", listed(Tone::Warning, &self.blank));
        Some(sketch.curve("copies", Combine::Highest, self.copies))
    }
}

impl Registration for Durability {
    type Node = Machine;
    type Parameters = Parameters;

    const NAME: &'static str = "durability";
    const SUMMARY: &'static str = "the time until the last copy is lost, with failures and repairs";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["master", "disk"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[Y48];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] =
        &[decimal_in("lifetime", "s", "time until no copy is left")];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Counted Copies Exist", "While no message is in flight, the master counts exactly the copies that exist."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        check_range("copies", nodes.saturating_sub(1), 1..=100)?;
        let life = parameters.failure.mean().unwrap_or(u64::MAX);
        for (key, mean) in [("failure", Some(life)), ("repair", parameters.repair.mean())] {
            if mean.is_some_and(|mean| !(100_000..=1_000_000 * BILLION).contains(&mean)) {
                return Err(format!("`{key}` is out of range: write 0.000001 to 10000 per second"));
            }
        }
        parameters.check_length(nodes - 1, life.into())?;
        Ok(vec![*parameters; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_: &Parameters, _: u32) -> Vec<Box<dyn Monitor<Machine>>> {
        vec![Invariant::when_applicable(
            "Counted Copies Exist",
            "Patterson et al. 1988",
            counted,
            "the master never counted while no message was in transit",
        )]
    }

    /// None. The nodes simulate the failures of their disks themselves, and the master relies on every message.
    fn fault_model(_: &Parameters, _: u32) -> FaultModel {
        FaultModel { families: vec![], down_at_most: 0, drift_ppb: 0, bears_harsh: false }
    }

    fn is_measured(note: &Note) -> bool {
        matches!(note, Note::Lost(_))
    }

    fn measure(_: WorldRef<'_, Machine>, notes: &[NoteEntry<Self>]) -> Measurements {
        vec![("lifetime", notes.first().and_then(|lost| lost.time.as_nanos().try_into().ok()))]
    }

    fn describe_outcome(world: WorldRef<'_, Machine>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        if let Some(NoteEntry { time, note: Note::Lost(failures), .. }) = notes.first() {
            return vec![format!(
                "the last copy of the data is lost at {}, after {}",
                seconds(*time),
                of_count(*failures as usize, "disk [failure|failures]")
            )];
        }
        let Some((_, master)) = world.up().find(|(_, machine)| machine.is_master) else {
            return vec!["the master is down, so nobody counts or repairs the copies".into()];
        };
        vec![format!(
            "the data survives {}; the master counts {} at the end",
            of_count(master.failures as usize, "disk [failure|failures]"),
            of_count(master.copies, "[copy|copies]")
        )]
    }
}

/// While no message is in flight, the master counts exactly the copies that exist.
fn counted((): &mut (), step: &Step<Durability>, world: WorldRef<'_, Machine>) -> Option<Facts> {
    let has_messages = 0 < world.in_flight() + world.kept_back();
    let is_quiet = !has_messages && !world.up().any(|(id, _)| world.is_paused(id));
    let master = world.node(MASTER).filter(|_| is_quiet && !step.notes.is_empty())?;
    let existing: usize = world.up().skip(1).map(|(_, disk)| disk.copies).sum();
    let fact = || {
        (
            MASTER,
            format!("counts {} copies, but {existing} exist, at {}", master.copies, step.when()),
        )
    };
    Some((existing != master.copies).then(fact).into_iter().collect())
}
