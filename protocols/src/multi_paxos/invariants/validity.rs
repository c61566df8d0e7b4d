//! Validity: no process invents commands.

use std::collections::BTreeMap;

use orrery_sim::borrowed::HistoryRef;
use orrery_sim::{ClientId, OperationId, Sequence};

use crate::multi_paxos::message::{Administration, Command};
use crate::multi_paxos::server::MultiPaxos;
use crate::shared::figure::Facts;
use crate::shared::kv::{self, Administered};

type Call = Administered<Administration>;

/// The commands that clients requested. Only these may be chosen (Paxos Made Simple, §2.1). Commands without a client
/// are exceptions: no-ops, with which leaders fill slots, and the ends of sessions.
#[derive(Clone, Debug, Default)]
pub(super) struct Asked {
    /// For each client, the positions of its invocations in the history. A client numbers its operations from 1,
    /// without gaps.
    calls: BTreeMap<ClientId, Sequence<usize>>,
    /// How much of the history was read.
    read: usize,
}

impl Asked {
    /// Why `command` must not be chosen; `None` if it may be.
    pub(super) fn objection(
        &mut self,
        command: &Command,
        history: HistoryRef<'_, MultiPaxos>,
    ) -> Option<String> {
        let id = command.operation()?;
        match self.call(id, history) {
            None => Some(format!("no client has asked {id}")),
            Some(call) if is_asked(command, call) => None,
            Some(call) => Some(format!("as {id} the client asked {}", call.label())),
        }
    }

    fn call<'a>(
        &mut self,
        id: OperationId,
        history: HistoryRef<'a, MultiPaxos>,
    ) -> Option<&'a Call> {
        for place in self.read..history.len() {
            if let Some((operation, _)) = history.asked(place) {
                self.calls.entry(operation.client).or_default().push(place);
            }
        }
        self.read = history.len();
        let number = usize::try_from(id.number.checked_sub(1)?).ok()?;
        let place = *self.calls.get(&id.client)?.get(number)?;
        history.asked(place).map(|(_, call)| call)
    }
}

/// Whether `command` is what this call asks for.
fn is_asked(command: &Command, call: &Call) -> bool {
    match (command, call) {
        (Command::Store(kv::Command::Client(request)), Administered::Store(operation)) => {
            *request.operation == *operation
        }
        (
            Command::Reconfigure { members, .. },
            Administered::Administrative(Administration::Reconfigure { members: asked }),
        ) => {
            asked.iter().all(|id| members.contains(id))
                && members.iter().all(|id| asked.contains(id))
        }
        (Command::Store(_) | Command::Reconfigure { .. }, _) => false,
    }
}
