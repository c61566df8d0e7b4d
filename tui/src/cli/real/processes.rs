//! The processes of a local cluster. Each runs `orrery serve --node`, and ends when its input does.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use orrery_sim::NodeId;

use crate::cli::CliError;

pub(super) struct Processes {
    folder: PathBuf,
    no_log: bool,
    children: BTreeMap<NodeId, Child>,
}

impl Processes {
    pub(super) fn new(folder: &Path, no_log: bool) -> Self {
        Self { folder: folder.into(), no_log, children: BTreeMap::new() }
    }

    fn is_running(&mut self, node: NodeId) -> bool {
        self.children.get_mut(&node).is_some_and(|child| matches!(child.try_wait(), Ok(None)))
    }

    /// Starts a node, and returns the line in which it says that it listens.
    pub(super) fn start(&mut self, node: NodeId) -> Result<String, CliError> {
        if self.is_running(node) {
            return Err(CliError::Input(format!("{node} is running: `kill {node}` ends it")));
        }
        let started = self.spawn(node);
        let (mut child, line) =
            started.map_err(|error| CliError::Input(format!("cannot start {node}: {error}")))?;
        if line.is_empty() {
            // The process has said why.
            let _ = child.wait();
            return Err(CliError::Input(format!("{node} did not start")));
        }
        self.children.insert(node, child);
        Ok(line.trim_end().into())
    }

    fn spawn(&self, node: NodeId) -> io::Result<(Child, String)> {
        let mut command = Command::new(std::env::current_exe()?);
        let mut folder = std::ffi::OsString::from("--folder=");
        folder.push(&self.folder);
        command.args(["serve", "--attached", "--node", &node.to_string()]).arg(folder);
        command
            .args(self.no_log.then_some("--no-log"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        // Ctrl-C then reaches only this process, and the nodes end in order.
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        let (mut child, mut line) = (command.spawn()?, String::new());
        if let Some(stdout) = &mut child.stdout {
            BufReader::new(stdout).read_line(&mut line)?;
        }
        Ok((child, line))
    }

    /// Ends a process at once, as `kill -9` does.
    pub(super) fn kill(&mut self, node: NodeId) -> Result<(), CliError> {
        let is_running = self.is_running(node);
        let Some(mut child) = self.children.remove(&node).filter(|_| is_running) else {
            return Err(CliError::Input(format!(
                "{node} is not running: `start {node}` starts it"
            )));
        };
        let killed = child.kill().and_then(|()| child.wait());
        killed.map(drop).map_err(|error| CliError::Input(format!("cannot kill {node}: {error}")))
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        self.children.values_mut().for_each(|child| drop(child.stdin.take()));
        self.children.values_mut().for_each(|child| drop(child.wait()));
    }
}
