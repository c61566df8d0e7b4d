//! The state that results from a log's commands, computed independently of the nodes.

use serde::Serialize;

use orrery_sim::{EventTime, NodeId, Sequence};

use crate::shared::kv::{Command, Execution, Store};

/// One executed command, as it was first seen.
#[derive(Clone, Debug, Serialize)]
pub(super) struct First {
    pub(super) command: Command,
    /// Whether the command should take effect.
    pub(super) took_effect: bool,
    pub(super) by: NodeId,
    pub(super) at: EventTime,
}

/// Executes every command once, when the first node executes it.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Ghost {
    firsts: Sequence<First>,
    state: Store,
}

impl Ghost {
    /// The position of the last command.
    pub(super) fn end(&self) -> u64 {
        self.firsts.len() as u64
    }

    /// The first execution of the command at `position`.
    pub(super) fn first(&self, position: u64) -> Option<&First> {
        self.firsts.get(usize::try_from(position.checked_sub(1)?).ok()?)
    }

    /// Executes the next command.
    pub(super) fn execute(&mut self, command: &Command, by: NodeId, at: EventTime) -> Execution {
        let execution = self.state.execute(command);
        let took_effect = execution.took_effect;
        self.firsts.push(First { command: command.clone(), took_effect, by, at });
        execution
    }

    /// The state after the last command.
    pub(super) const fn state(&self) -> &Store {
        &self.state
    }
}
