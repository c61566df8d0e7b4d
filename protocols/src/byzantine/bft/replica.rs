//! A replica passes events to its algorithm, and draws itself.

use std::collections::VecDeque;

use serde::Serialize;

use orrery_sim::figure::{Combine, Slot, Stage, Tone};
use orrery_sim::{Context, Labelled, Node, NodeId, OperationId, Sketch, Start};

use super::hotstuff::HotStuff;
use super::messages::{ClientMessage, Command, Message, Operation, Timeout};
use super::pbft::Pbft;
use super::service::{Service, Turn};
use super::{Algorithm, Bft, Config};

#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
enum Consensus {
    Pbft(Pbft),
    HotStuff(HotStuff),
}

impl Consensus {
    /// Handles a message, and then those that the replica sends to itself.
    fn run(&mut self, mut next: Option<(NodeId, Message)>, turn: &mut Turn<'_, '_>) {
        while let Some((from, message)) =
            next.take().or_else(|| Some((turn.config.id, turn.own.pop_front()?)))
        {
            match (&mut *self, message) {
                (_, Message::Client(message)) => turn.receive(from, message),
                (Self::Pbft(pbft), Message::Pbft(message)) => pbft.receive(from, message, turn),
                (Self::HotStuff(hotstuff), Message::HotStuff(message)) => {
                    hotstuff.receive(from, message, turn);
                }
                _ => {}
            }
            match self {
                Self::Pbft(pbft) => pbft.advance(turn),
                Self::HotStuff(hotstuff) => hotstuff.advance(turn),
            }
        }
    }
}

#[derive(Clone, Debug, Serialize)]
pub struct Replica {
    #[serde(skip)]
    config: Config,
    consensus: Consensus,
    pub(super) service: Service,
}

impl Replica {
    /// The command that this replica has at a sequence number, and how final it is.
    fn entry(&self, sequence: usize) -> Option<(Command, Stage)> {
        if let Some(command) = self.service.log.get(sequence - 1) {
            return Some((*command, Stage::Applied));
        }
        let accepted = match &self.consensus {
            Consensus::HotStuff(hotstuff) => hotstuff.prepare_qc.branch.get(sequence - 1).copied(),
            Consensus::Pbft(pbft) => {
                if let Some(command) = pbft.committed.get(&sequence) {
                    return Some((*command, Stage::Committed));
                }
                let ordered =
                    pbft.instances.get(&(pbft.view, sequence)).and_then(|known| known.command);
                ordered.or_else(|| Some(pbft.proof.prepared.get(&sequence)?.1))
            }
        };
        Some((accepted?, Stage::Accepted))
    }
}

impl Node for Replica {
    type Protocol = Bft;

    fn on_start(start: Start<'_, Bft>, ctx: &mut Context<'_, Bft>) -> Self {
        if 0 < start.incarnation {
            ctx.stop();
        }
        let consensus = match start.config.parameters.algorithm {
            Algorithm::Pbft => Consensus::Pbft(Pbft::default()),
            Algorithm::Hotstuff => Consensus::HotStuff(HotStuff::new()),
        };
        Self { config: start.config.clone(), consensus, service: Service::default() }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Bft>) {
        let Self { config, consensus, service } = self;
        consensus
            .run(Some((from, message)), &mut Turn { ctx, config, service, own: VecDeque::new() });
    }

    fn on_timer(&mut self, Timeout: Timeout, ctx: &mut Context<'_, Bft>) {
        let Self { config, consensus, service } = self;
        service.timeouts += 1;
        let turn = &mut Turn { ctx, config, service, own: VecDeque::new() };
        match consensus {
            Consensus::Pbft(pbft) => pbft.change_view(pbft.view + 1, turn),
            Consensus::HotStuff(hotstuff) => hotstuff.wish(hotstuff.view + 1, turn),
        }
        consensus.run(None, turn);
    }

    /// The client sends its request to all replicas, so that they notice if the leader ignores it.
    fn on_operation(&mut self, id: OperationId, _: Operation, ctx: &mut Context<'_, Bft>) {
        let command = Command::Request(id);
        self.service.replies.entry(command).or_default();
        let request = Message::Client(ClientMessage::Request { command });
        ctx.broadcast(&request);
        self.on_message(ctx.id(), request, ctx);
    }

    fn role(&self) -> &'static str {
        match (&self.consensus, self.config.leads(self.epoch())) {
            _ if self.config.is_traitor => "traitor",
            (Consensus::Pbft(pbft), _) if pbft.is_changing => "changing",
            (Consensus::Pbft(_), true) => "primary",
            (Consensus::Pbft(_), false) => "backup",
            (Consensus::HotStuff(_), true) => "leader",
            (Consensus::HotStuff(_), false) => "replica",
        }
    }

    fn epoch(&self) -> u64 {
        match &self.consensus {
            Consensus::Pbft(pbft) => pbft.view,
            Consensus::HotStuff(hotstuff) => hotstuff.view,
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        let sketch = Sketch::new().column("view", self.epoch());
        let (sketch, last) = match &self.consensus {
            Consensus::Pbft(Pbft { proof, instances, .. }) => {
                let known =
                    instances.keys().map(|(_, sequence)| sequence).chain(proof.prepared.keys());
                let sketch = sketch
                    .column("stable", proof.stable.len())
                    .column("prepared", proof.prepared.len());
                (sketch, known.max().copied().unwrap_or(0))
            }
            Consensus::HotStuff(HotStuff { prepare_qc, locked_qc, .. }) => {
                let sketch =
                    sketch.column("prepareQC", prepare_qc.view).column("lockedQC", locked_qc.view);
                (sketch, prepare_qc.branch.len())
            }
        };
        let executed = self.service.log.len();
        let sketch = sketch.strip("log", 1..last.max(executed) as u64 + 1, |sequence| {
            let (command, stage) = self.entry(sequence as usize)?;
            let tone = match command {
                Command::Null => Tone::Faint,
                Command::Request(id) => Tone::Series(id.client.0.into()),
                Command::Decoy(_) => Tone::Bad,
            };
            Some(Slot::new(command, tone, stage))
        });
        Some(sketch.curve("executed", Combine::Highest, executed))
    }

    fn label(data: Labelled<'_, Bft>) -> Option<String> {
        match data {
            Labelled::Message(message) => Some(message.to_string()),
            Labelled::Note(note) => Some(note.to_string()),
            Labelled::Operation(_) => Some("Append".into()),
            _ => None,
        }
    }
}
