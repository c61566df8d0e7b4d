//! How stale the reads of partial quorums are. Each write goes to W random replicas of N and spreads no further. Each read
//! asks R random replicas. A read misses the last k writes with probability (C(N − W, R) / C(N, R))^k.
//!
//! **Source:** P. Bailis et al., *Probabilistically Bounded Staleness for Practical Partial Quorums*, VLDB 2012.
//!
//! **System model:** asynchronous; no node crashes, and no message is lost or duplicated. `n1` is a replica, and also writes and reads.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_protocols::shared::figure::listed;
use orrery_protocols::shared::kit::{Facts, Invariant, decimal, only_delays};
use orrery_sim::figure::{Cell, Combine, Tone};
use orrery_sim::internal::{Results, counted, of_count};
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Monitor, Node, NodeId, Registration, Sketch, Start, Step, Topology, Vocabulary,
    WorldRef, bug, protocol,
};

use super::bugs::{FIRST_ANSWER_WINS, Y47};
use crate::numbers::{check_range, ratio_down};

const CLIENT: NodeId = NodeId(1);

type Ctx<'a> = Context<'a, QuorumAge>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumAge;

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// R: the replicas that a read asks.
    reads: u32,
    /// W: the replicas that get a write.
    writes: u32,
    /// k: a read is stale if it returns none of the last k writes.
    age: u32,
    /// The number of reads. One write comes before each, and k before the first.
    rounds: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { reads: 1, writes: 1, age: 1, rounds: 500 }
    }
}

/// A message between the client and a replica.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    /// Asks the replica to store this version.
    Write(u32),
    /// Acknowledges a write.
    Written,
    /// Asks the replica for its version.
    Read,
    /// The version of the replica.
    Value(u32),
}

/// A note of the client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    /// A read has returned this version, which is new enough.
    Fresh(u32),
    /// A read has returned this version, which is too old.
    Stale(u32),
    /// All reads are done, and this many were stale.
    Finished(u32),
}

/// A replica. All but `version` is the state of the client, at `n1`.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Replica {
    #[serde(skip)]
    parameters: Parameters,
    version: u32,
    written: u32,
    missing: Vec<NodeId>,
    /// The replicas of the last read, and its result so far.
    quorum: Vec<NodeId>,
    found: u32,
    reads: u32,
    stale: u32,
}

protocol!(QuorumAge { Config = Parameters, Message = Message, Note = Note });

impl Node for Replica {
    type Protocol = QuorumAge;

    fn on_start(start: Start<'_, QuorumAge>, ctx: &mut Ctx<'_>) -> Self {
        let mut replica = Self { parameters: *start.config, ..Self::default() };
        if start.id == CLIENT {
            replica.write(ctx);
        }
        replica
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Write(version) => {
                self.version = self.version.max(version);
                ctx.send(from, Message::Written);
            }
            Message::Read => ctx.send(from, Message::Value(self.version)),
            Message::Written if !self.is_last(from) => {}
            Message::Written if self.written < self.parameters.age => self.write(ctx),
            Message::Written => self.ask(self.parameters.reads, &Message::Read, ctx),
            Message::Value(version) => {
                let is_first = self.missing.len() == self.quorum.len();
                let mut is_newest = is_first || version > self.found;
                bug!(ctx, FIRST_ANSWER_WINS, is_newest = is_first);
                if is_newest {
                    self.found = version;
                }
                if self.is_last(from) {
                    self.finish_read(ctx);
                }
            }
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Ctx<'_>) {}

    fn sketch(&self) -> Option<Sketch> {
        let stale = (0 < self.reads).then(|| format!("{} of {}", self.stale, self.reads));
        let sketch = Sketch::new()
            .column("version", self.version)
            .column("waits for", listed(Tone::Warning, &self.missing))
            .column("stale reads", Cell::or_dash(stale));
        Some(sketch.curve("newest minus oldest copy", Combine::Spread, self.version))
    }
}

impl Replica {
    fn write(&mut self, ctx: &mut Ctx<'_>) {
        self.written += 1;
        self.ask(self.parameters.writes, &Message::Write(self.written), ctx);
    }

    /// Sends a message to a uniformly drawn set of replicas (Floyd's sampling).
    fn ask(&mut self, size: u32, message: &Message, ctx: &mut Ctx<'_>) {
        for highest in ctx.node_count() - size + 1..=ctx.node_count() {
            let drawn = NodeId::from_index(ctx.below(highest.into()) as usize);
            match self.missing.binary_search(&drawn) {
                Ok(_) => self.missing.push(NodeId(highest)),
                Err(place) => self.missing.insert(place, drawn),
            }
        }
        if *message == Message::Read {
            self.quorum.clone_from(&self.missing);
        }
        for replica in &self.missing {
            ctx.send(*replica, message.clone());
        }
    }

    /// Counts a response. Returns whether it completes the quorum.
    fn is_last(&mut self, from: NodeId) -> bool {
        let Ok(place) = self.missing.binary_search(&from) else { return false };
        self.missing.remove(place);
        self.missing.is_empty()
    }

    fn finish_read(&mut self, ctx: &mut Ctx<'_>) {
        let is_stale = self.found + self.parameters.age <= self.written;
        (self.reads, self.stale) = (self.reads + 1, self.stale + u32::from(is_stale));
        ctx.note(if is_stale { Note::Stale(self.found) } else { Note::Fresh(self.found) });
        if self.reads < self.parameters.rounds {
            self.write(ctx);
        } else {
            ctx.note(Note::Finished(self.stale));
        }
    }
}

impl Registration for QuorumAge {
    type Node = Replica;
    type Parameters = Parameters;

    const NAME: &'static str = "quorum-age";
    const SUMMARY: &'static str = "stale reads of random partial quorums (Bailis et al. 2012)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        messages: Message::VARIANTS,
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[Y47];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] =
        &[decimal("stale", "reads that returned none of the last `age` writes")];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Reads Return the Newest Copy", "No replica that a read has asked has a newer version than the read returns."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        check_range("reads", parameters.reads, 1..=nodes)?;
        check_range("writes", parameters.writes, 1..=nodes)?;
        check_range("age", parameters.age, 1..=10_000)?;
        check_range("rounds", parameters.rounds, 1..=10_000_000)?;
        Ok(vec![*parameters; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_: &Parameters, _: u32) -> Vec<Box<dyn Monitor<Replica>>> {
        vec![Invariant::always("Reads Return the Newest Copy", "Bailis et al. 2012", newest_copy)]
    }

    fn fault_model(_: &Parameters, nodes: u32) -> FaultModel {
        only_delays(nodes)
    }

    fn is_measured(_: &Note) -> bool {
        false
    }

    fn measure(world: WorldRef<'_, Replica>, _: &[NoteEntry<Self>]) -> Measurements {
        vec![(
            "stale",
            world.node(CLIENT).and_then(|it| ratio_down(it.stale as usize, it.reads as usize)),
        )]
    }

    fn describe_outcome(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let Some(client) = world.node(CLIENT) else {
            return vec!["the client is down, and its counts are lost".into()];
        };
        let mut results = Results::of::<Self>(world, notes);
        let Parameters { reads, writes, age, .. } = client.parameters;
        let missed = if age == 1 {
            "the last write".into()
        } else {
            format!("all of the last {age} writes")
        };
        results.add(format!(
            "of {} with R = {reads} and W = {writes}, {}, missing {missed}",
            counted(client.reads.into(), "read"),
            of_count(client.stale as usize, "[is|are] stale")
        ));
        results.fill_if_any("stale", "that is <stale%>");
        results.finish()
    }
}

/// No replica of a read's quorum has a newer version than the read returns.
fn newest_copy((): &mut (), step: &Step<QuorumAge>, world: WorldRef<'_, Replica>) -> Facts {
    let Some(client) = world.node(CLIENT).filter(|_| !step.notes.is_empty()) else { return vec![] };
    let is_newer = |id: &&NodeId| world.node(**id).is_some_and(|it| client.found < it.version);
    let fact = |id: &NodeId| {
        (*id, format!("has more than v{}, which the read returns at {}", client.found, step.when()))
    };
    client.quorum.iter().filter(is_newer).map(fact).collect()
}
