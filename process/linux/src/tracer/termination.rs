//! Asks the programs of a machine to end, as a deployment does.

use super::Tracer;
use super::call::Result;
use super::calls::Signal;
use super::process::{INIT, Id};

const SHELLS: [&str; 7] = ["sh", "ash", "bash", "dash", "ksh", "mksh", "zsh"];

/// Whether the executable at `path` runs as a shell. `started_as` is the path that named it, which may be a link.
///
/// The name of the process does not tell: for `./start` with `#!/bin/sh`, it is `start`. One executable can also hold many programs.
/// `busybox` is a shell if it is started by a link `sh`, or as `busybox sh`.
pub(super) fn is_shell(path: &str, started_as: &str, first_argument: Option<&str>) -> bool {
    let program = match file_name(started_as) {
        "busybox" => first_argument.unwrap_or_default(),
        name => name,
    };
    SHELLS.contains(&file_name(path)) || SHELLS.contains(&program)
}

fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

impl Tracer {
    /// Sends `SIGTERM` to the command. A shell that does not trap it stands for the programs that it has started.
    pub(super) fn terminate(&mut self) -> Result {
        // A command that has put its server into the background has left that to `INIT`.
        let mut unseen: Vec<Id> = self.children_of(INIT);
        unseen.retain(|id| !self.clients.has(self.processes[id].session));
        let mut receivers = vec![];
        while let Some(id) = unseen.pop() {
            let process = &self.processes[&id];
            if process.is_shell
                && !process.actions.get(&libc::SIGTERM).is_some_and(|it| it.is_caught())
            {
                unseen.extend(self.children_of(id));
            }
            receivers.push(id);
        }
        self.terminated = Some(receivers.clone());
        for id in receivers {
            self.send_signal(id, None, Signal::new(libc::SIGTERM, libc::SI_USER, INIT, 0))?;
        }
        Ok(())
    }

    /// Whether all processes that have got that signal have ended.
    pub(super) fn has_terminated(&self) -> bool {
        let has_ended = |id| self.processes.get(id).is_none_or(|it| it.status.is_some());
        self.terminated.as_ref().is_some_and(|all| all.iter().all(has_ended))
    }
}
