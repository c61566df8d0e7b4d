//! What a traitor does to its messages. It can hide a certificate, but cannot invent one.

use orrery_sim::NodeId;

use super::Lies;
use super::messages::{ClientMessage, Command, HotStuffMessage, Message, PbftMessage, Proof, Qc};
use super::service::Turn;

impl Turn<'_, '_> {
    /// How the replica lies now, if at all. The result is never `Any`.
    pub(super) fn lie(&mut self) -> Option<Lies> {
        match self.config.parameters.lies {
            _ if !self.config.is_traitor => None,
            Lies::Any => match self.ctx.below(8) {
                0 => Some(Lies::Silent),
                1 | 2 => Some(Lies::Equivocate),
                3 | 4 => Some(Lies::Forget),
                _ => None,
            },
            lies => Some(lies),
        }
    }

    /// What `to` gets in place of `message`.
    pub(super) fn distort(&mut self, to: NodeId, mut message: Message) -> Option<Message> {
        let is_deceived = to.0.is_multiple_of(2) || self.config.parameters.lies == Lies::Any;
        match self.lie() {
            Some(Lies::Silent) => return None,
            Some(Lies::Equivocate) if is_deceived => falsify(&mut message),
            Some(Lies::Forget) => forget(&mut message),
            _ => {}
        }
        Some(message)
    }

    /// Sends a `HotStuff` proposal. A traitor forks the chain at its root, or sends two proposals in different orders.
    pub(super) fn propose(&mut self, view: u64, command: Command, high_qc: &Qc) {
        let (lie, decoy) = (self.lie(), Command::Decoy(view as usize));
        for to in NodeId::all(self.config.nodes) {
            let (commands, justify) = match lie {
                Some(Lies::Forget) => (vec![decoy], &Qc::default()),
                Some(Lies::Equivocate) if to.0.is_multiple_of(2) => (vec![decoy, command], high_qc),
                Some(Lies::Equivocate) => (vec![command, decoy], high_qc),
                _ => (vec![command], high_qc),
            };
            for command in commands {
                let justify = justify.clone();
                self.send(
                    to,
                    Message::HotStuff(HotStuffMessage::Prepare { view, command, justify }),
                );
            }
        }
    }
}

fn falsify(message: &mut Message) {
    match message {
        Message::Client(ClientMessage::Reply { sequence, .. }) => *sequence += 1,
        Message::Pbft(
            PbftMessage::PrePrepare { sequence, command, .. }
            | PbftMessage::Prepare { sequence, command, .. }
            | PbftMessage::Commit { sequence, command, .. },
        ) => *command = Command::Decoy(*sequence),
        Message::Pbft(PbftMessage::Checkpoint { state }) => {
            *state = std::iter::repeat_n(Command::Null, state.len()).collect();
        }
        _ => {}
    }
}

fn forget(message: &mut Message) {
    match message {
        Message::Pbft(PbftMessage::ViewChange { proof, .. }) => *proof = Proof::default(),
        Message::Pbft(PbftMessage::NewView { orders, .. }) => {
            for (_, command) in orders {
                *command = Command::Null;
            }
        }
        Message::HotStuff(HotStuffMessage::NewView { justify, .. }) => *justify = Qc::default(),
        _ => {}
    }
}
