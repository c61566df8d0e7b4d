//! `orrery replay --debug`: runs one node on its inputs of a run, with the terminal and without limits.

use std::process::Stdio;

use orrery_process::libraries::Library;
use orrery_process::replay::{INPUTS, Inputs, SCRIPT, VARIABLE};
use orrery_sim::NodeId;

use super::args::Replay;
use super::output::Output;
use super::resolve::Resolved;
use super::{CliError, Exit};

pub(super) fn replay(
    resolved: &Resolved,
    arguments: &Replay,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let inputs = Inputs::of(&resolved.subject, &resolved.case)?;
    let node = chosen(&inputs, arguments).map_err(CliError::Input)?;
    let library = inputs.library(node).map_err(CliError::Input)?;
    let mut command = inputs.prepare(node).map_err(CliError::Input)?;
    if library == Library::Python {
        command.args(arguments.at.map(|event| event.to_string()));
    } else {
        // It has the lines of the protocol. A node prints to standard error.
        command.stdout(Stdio::null());
    }
    // Ctrl-C belongs to the debugger, which would otherwise share the terminal with the shell.
    #[cfg(unix)]
    orrery_run::files::set_signal_ignored(signal_hook::consts::SIGINT, true);
    let status = command.status().map_err(|error| {
        CliError::Input(format!("cannot start `{}`: {error}", command.get_program().display()))
    })?;
    output.line("")?;
    let event = arguments.at.map_or_else(|| String::from("EVENT"), |event| event.to_string());
    if library == Library::Python {
        if arguments.at.is_none() {
            output.line("  stop in pdb:   add --at EVENT, or write breakpoint() in your code")?;
        }
        output.line(format!("  in an IDE:     debug {SCRIPT}"))?;
    } else {
        let name = match library {
            Library::Java => "Node.replayEvent",
            Library::Go => "orrery.ReplayEvent",
            _ => "cx.replay_event",
        };
        output.line(format!("  in a debugger: start your node with {VARIABLE}={INPUTS}"))?;
        output
            .line(format!("  one event:     give a breakpoint the condition {name} == {event}"))?;
    }
    if let Some((_, other)) = inputs.nodes().find(|(id, _)| *id != node) {
        output.line(format!("  another node:  add --node {other}"))?;
    }
    Ok(if status.success() { Exit::AsExpected } else { Exit::NotAsExpected })
}

/// The node of `--node`, or else that of `--at`, or else that of the failure.
fn chosen(inputs: &Inputs, arguments: &Replay) -> Result<NodeId, String> {
    let handles = |node: &NodeId| inputs.events(*node).any(|event| Some(event) == arguments.at);
    let node = match &arguments.node {
        Some(name) => inputs.node_named(name).ok_or_else(|| {
            let names: Vec<_> = inputs.nodes().map(|(_, name)| name).collect();
            format!("this run has no node `{name}`: it has {}", names.join(", "))
        })?,
        None => inputs.nodes().map(|(id, _)| id).find(handles).unwrap_or_else(|| inputs.suspect()),
    };
    if let Some(at) = arguments.at
        && !handles(&node)
    {
        let nearest = inputs.events(node).min_by_key(|event| event.abs_diff(at)).unwrap_or(1);
        let whose = arguments.node.as_deref().unwrap_or("any node");
        return Err(format!("the event #{at} calls no handler of {whose}: try `--at {nearest}`"));
    }
    Ok(node)
}
