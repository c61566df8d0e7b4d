//! The registration of SWIM.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Conformance, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef,
};

use super::member::{Member, Note, Swim, Targets, Timer};
use super::message::Message;
use super::{bugs, invariants, statistics};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // An ack arrived after its timeout.
    "late-ack",
    // A ping was not answered in time, and others were asked.
    "ping-req",
    // A member learned that it was considered failed, and denied it.
    "denial",
    // A second member accused a suspect.
    "second-accuser",
    // A member that was declared failed was pinged.
    "reconnect",
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// T', the protocol period, in which each member pings one other. It must be at least three times
    /// `timeout`, because an indirect ping takes two round trips after the direct one has failed.
    pub period: Duration,
    /// How long a member waits for an ack before it pings indirectly. It should exceed a round trip.
    pub timeout: Duration,
    /// k: the number of members that are asked for an indirect ping.
    pub k: u32,
    /// Whom a member pings: any other (`random`), or each in turn (`round-robin`).
    pub targets: Targets,
    /// Whether all periods begin together, at the start of the run. Otherwise each member begins at a random moment of a period.
    pub aligned: bool,
    /// The time that a suspect has to refute, in units of ⌈log2(n + 1)⌉ periods. Less than 2 accuses live members.
    pub suspicion: u32,
    /// λ: each member sends each update λ · ⌈log2(n + 1)⌉ times. Below 2, some members may miss it.
    pub retransmit: u32,
    /// The number of updates piggybacked on one message.
    pub piggyback: u32,
    /// The number of periods between pings to a member that is considered failed. 0 means never, as
    /// in the paper, so a partition may last forever.
    pub reconnect: u64,
    /// S, the maximum local health multiplier (Lifeguard, §IV.A). It limits how much longer a
    /// member waits if it gets too few answers. 0 turns it off.
    pub local_health: u32,
    /// β (Lifeguard, §IV.B): a suspect with few accusers has this many times longer to refute. 1 turns it off.
    pub dogpile: u32,
    /// K (Lifeguard, §IV.B): this many further accusers shorten that time to its minimum.
    pub accusers_wanted: u32,
    /// Whether a ping to a suspect says first that it is suspected (Lifeguard, §IV.C).
    pub buddy: bool,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            period: Duration::from_secs(1),
            timeout: Duration::from_millis(300),
            k: 3,
            targets: Targets::RoundRobin,
            aligned: false,
            suspicion: 3,
            retransmit: 3,
            piggyback: 6,
            reconnect: 10,
            local_health: 0,
            dogpile: 1,
            accusers_wanted: 3,
            buddy: false,
        }
    }
}

impl Parameters {
    fn check(&self) -> Result<(), String> {
        if self.timeout == Duration::ZERO || self.period < self.timeout * 3 {
            return Err(format!(
                "`timeout` is {}: it has to be positive, and `period`, {}, at least three times as long, such as `300ms` and `1s`",
                self.timeout, self.period
            ));
        }
        let counts = [
            ("suspicion", self.suspicion),
            ("retransmit", self.retransmit),
            ("piggyback", self.piggyback),
            ("dogpile", self.dogpile),
        ];
        match counts.iter().find(|(_, count)| *count == 0) {
            Some((name, _)) => Err(format!("`{name}` is 0: it needs at least 1")),
            None => Ok(()),
        }
    }
}

impl Registration for Swim {
    type Node = Member;
    type Parameters = Parameters;

    const NAME: &'static str = "swim";
    const SUMMARY: &'static str = "SWIM with Lifeguard: who is in the group and who has failed (Das et al. 2002, Dadgar et al. 2018)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["member"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BASE: Option<&'static Base> = Some(&super::base::BASE);
    const BUGS: &'static [Bug] = bugs::BUGS;
    const MOMENTS: &'static [&'static str] =
        &["note ProbeFailed", "note Suspects", "note Confirms", "note Incarnates", "restart"];
    const PROBES: &'static [&'static str] = PROBES;
    const STATISTICS: &'static [Statistic] = statistics::STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Opinions Only Rise", "A member replaces its opinion about another member only by an opinion that overrides it."),
        ("Incarnations Rise", "Only a member itself raises its incarnation, and it never announces the same incarnation in two lives."),
        ("No Hasty Suspicion", "Each suspicion goes back to a ping that had no answer for a whole period, although helpers were asked."),
        ("No Hasty Confirmation", "A failure is confirmed only after the suspect has had its time to deny it."),
        ("Time-Bounded Completeness", "If members take their targets in turn, each running member suspects a failed member within a bounded time."),
        ("Time-Bounded Confirmation", "Each such member also confirms that failure within a bounded time."),
        ("Denials Are Heard", "A running member denies a suspicion, and all members that suspect it get the denial. This is not required if over a \
            third of the messages take longer than half a period."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        parameters.check()?;
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Member>>> {
        invariants::all(parameters, nodes)
    }

    fn conformance() -> Option<Box<dyn Conformance>> {
        Some(crate::shared::conformance::checker::<Member>())
    }

    fn measure(world: WorldRef<'_, Member>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::of(world, notes)
    }

    /// Whatever happens, as long as the disk keeps what it says it keeps: the protocol promises little, and all of the
    /// time.
    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        FaultModel {
            families: Family::CRASH_RECOVERY.to_vec(),
            down_at_most: nodes,
            drift_ppb: 100_000_000,
            bears_harsh: false,
        }
    }

    /// A member can only be required to be seen alive by all if it is up and reachable.
    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
