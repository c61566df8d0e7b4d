//! The registration.

use strum::VariantNames;

use orrery_sim::internal::{Results, counted, of_count};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{Bug, Duration, Monitor, NodeId, Registration, Vocabulary, WorldRef, protocol};

use crate::shared::kit::{BILLION, decimal, decimal_in};

use super::bugs::BUGS;
use super::invariants::{Causes, EverybodyLearns, LossOfInterest};
use super::message::{Message, Note, Timer};
use super::parameters::{Feedback, Mode, Parameters, Removal};
use super::site::{Site, State};

/// All faults that delay, lose, duplicate or damage messages, or stop a site temporarily. There is no journal. A
/// restarted site does not know the update, and the origin starts again.
const FAMILIES: [Family; 16] = [
    Family::Crash,
    Family::Restart,
    Family::Pause,
    Family::Partition,
    Family::Hold,
    Family::Intervention,
    Family::Loss,
    Family::Duplication,
    Family::Clock,
    Family::Slow,
    Family::Clog,
    Family::Burst,
    Family::Corruption,
    Family::Delay,
    Family::Bandwidth,
    Family::ClockJump,
];

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rumor;

protocol!(Rumor { Config = Parameters, Message = Message, Timer = Timer, Note = Note });

impl Registration for Rumor {
    type Node = Site;
    type Parameters = Parameters;

    const NAME: &'static str = "rumor";
    const SUMMARY: &'static str =
        "rumor mongering and simple epidemics: one update told to random others, in cycles";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["susceptible", "infective", "removed"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = BUGS;
    const PROBES: &'static [&'static str] = &["hunted"];
    const STATISTICS: &'static [Statistic] = STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("No Creation", "A site learns the update only once, and only from a site that had it."),
        ("Everybody Learns", "In a simple epidemic, every site has the update within a logarithmic number of cycles after the last fault."),
        ("Loss of Interest", "A site with feedback and a counter stops after exactly `k` needless cycles."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        if nodes < 2 {
            return Err(String::from("there is one node: `nodes` must be at least 2"));
        }
        if parameters.k == 0 {
            return Err(String::from("`k` is 0: a site loses interest after 1 or more"));
        }
        if parameters.cycle == Duration::ZERO {
            return Err(String::from("`cycle` is 0s: it needs a positive time, such as `1s`"));
        }
        if parameters.connection_limit == Some(0) {
            return Err(String::from("`connection_limit` is 0: write at least 1, or leave it out"));
        }
        let compares = parameters.mode == Mode::PushPull
            && parameters.feedback == Feedback::Feedback
            && parameters.removal == Removal::Counter;
        if parameters.minimisation && !compares {
            return Err(String::from(
                "`minimisation` compares counters: it needs `mode` push-pull, `feedback` feedback and `removal` counter",
            ));
        }
        Ok(vec![*parameters; nodes as usize])
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Site>>> {
        let settings = *parameters;
        let mut monitors: Vec<Box<dyn Monitor<Site>>> =
            vec![Box::new(Causes::new(nodes)), Box::new(EverybodyLearns::new(settings))];
        if settings.has_feedback() && settings.removal == Removal::Counter {
            monitors.push(Box::new(LossOfInterest::new(settings, nodes)));
        }
        monitors
    }

    fn measure(world: WorldRef<'_, Site>, _notes: &[NoteEntry<Rumor>]) -> Measurements {
        Tally::of(world).measure()
    }

    fn describe_outcome(world: WorldRef<'_, Site>, notes: &[NoteEntry<Rumor>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let tally = Tally::of(world);
        let sites = counted(tally.sites, "site");
        let reached = format!(
            "of {sites}, {}",
            of_count(tally.reached as usize, "[has|have] the update at the end")
        );
        if tally.reached > 0 {
            results.add(format!("{reached}; the last one gets it in cycle {}", tally.last));
        } else {
            results.add("no running site has the update");
        }
        results.fill_if_any("residue", "the residue is <residue%>");
        if tally.infective > 0 {
            results.add(of_count(tally.infective as usize, "[is|are] still spreading it"));
        }
        let until =
            if tally.is_simple && tally.reached == tally.sites { " until all know" } else { "" };
        results.fill(&format!("the update is sent <traffic> [time|times] per site{until}"));
        results.finish()
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: FAMILIES.to_vec(),
            down_at_most: (nodes - 1) / 2,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// All sites, because the update is only spread once.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() as u32 == nodes
    }
}

const STATISTICS: &[Statistic] = &[
    decimal("residue", "share of the sites that the update never reached: s"),
    decimal(
        "traffic",
        "updates sent, needed or not, per site: m. A simple epidemic counts them until all running sites know",
    ),
    Statistic {
        name: "t_last",
        scale: 1,
        unit: "cycles",
        about: "the last cycle in which a site learned the update",
    },
    decimal_in(
        "t_first_mean",
        "cycles",
        "mean cycle of the update's first arrival, over the sites that it reached, counting the origin as 0",
    ),
    decimal_in(
        "t_useful_mean",
        "cycles",
        "sum of the cycles of all needed updates over the sites reached: the average of the paper's tables",
    ),
    Statistic {
        name: "completion",
        scale: 1,
        unit: "cycles",
        about: "the cycle after which all sites had the update; absent where some never got it",
    },
];

/// The totals of a run.
#[derive(Default)]
struct Tally {
    sites: u64,
    infective: u64,
    reached: u64,
    sent: u64,
    last: u64,
    first_sum: u64,
    useful_sum: u64,
    is_simple: bool,
}

impl Tally {
    fn of(world: WorldRef<'_, Site>) -> Self {
        let sites = u64::from(world.node_count());
        let mut tally = Self { sites, ..Self::default() };
        for (id, site) in world.up() {
            tally.is_simple = world.config(id).removal == Removal::Never;
            tally.infective += u64::from(site.state == State::Infective);
            tally.sent += site.sent - site.refused.min(site.sent);
            let Some(learned) = site.learned else { continue };
            tally.reached += 1;
            tally.last = tally.last.max(learned);
            tally.first_sum += learned;
            // All of them came in the cycle of the first.
            tally.useful_sum += learned * site.useful;
        }
        // A simple epidemic never ends by itself. What it sends after all know depends only on the length of the run.
        if tally.is_simple && world.up().all(|(_, site)| site.learned.is_some()) {
            let cycles = world.up().flat_map(|(_, site)| &site.sent_in_cycles);
            tally.sent = cycles.filter(|cycle| **cycle <= tally.last).count() as u64;
        }
        tally
    }

    /// No values while the update is still being spread, because the residue would be too large.
    fn measure(&self) -> Measurements {
        if 0 < self.infective && !self.is_simple {
            return vec![];
        }
        let ratio = |sum: u64, count: u64| {
            let scaled = (u128::from(sum) * u128::from(BILLION)).checked_div(u128::from(count))?;
            i64::try_from(scaled).ok()
        };
        let missed = self.sites - self.reached;
        vec![
            ("residue", ratio(missed, self.sites)),
            ("traffic", ratio(self.sent, self.sites)),
            ("t_last", Some(self.last.cast_signed())),
            ("t_first_mean", ratio(self.first_sum, self.reached)),
            ("t_useful_mean", ratio(self.useful_sum, self.reached)),
            ("completion", (missed == 0).then_some(self.last.cast_signed())),
        ]
    }
}
