//! `orrery serve`, `orrery client`, and `orrery merge` for their logs.

pub(super) mod args;
mod cluster;
mod console;
mod operation;
mod processes;

use std::io::{BufRead, IsTerminal};

use orrery_harness::Verdict;
use orrery_harness::host::Hosting;
use orrery_harness::text::shell_path;
use orrery_real::{Delays, NO_AUTHENTICATION, Server};
use orrery_sim::NodeId;

use super::args::Merge;
use super::output::Output;
use super::resolve::Resolved;
use super::{Cli, CliError, Exit, environment, run, story};
use args::{Command, Serve};
use cluster::Cluster;
use console::Console;
use processes::Processes;

impl From<orrery_real::Error> for CliError {
    fn from(error: orrery_real::Error) -> Self {
        Self::Input(error.to_string())
    }
}

pub(super) fn execute(cli: &Cli, command: &Command, output: &mut Output) -> Result<Exit, CliError> {
    match command {
        Command::Serve(arguments) => {
            let cluster = Cluster::of_arguments(cli, arguments)?;
            match arguments.node {
                Some(node) => serve_node(cluster, node, arguments, output),
                None => serve_all(&cluster, arguments, output),
            }
        }
        Command::Client(arguments) => {
            let cluster = Cluster::open(cli, &arguments.folder)?;
            Console::new(&cluster, None).execute(&arguments.words, output)
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "a thread waits for the end of the input")]
fn serve_node(
    cluster: Cluster,
    node: NodeId,
    arguments: &Serve,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let server = Server::open(cluster.service, node, &cluster.peers, &cluster.folder)?;
    if arguments.attached {
        let end = server.ender();
        std::thread::spawn(move || {
            let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
            end();
        });
    } else {
        Output::aside(&format!("note: {NO_AUTHENTICATION}"));
    }
    let (address, process) = (cluster.peers[node.index()], std::process::id());
    output.line(format!("{node} listens on {address}, as process {process}"))?;
    output.flush()?;
    server.run(!arguments.no_log, &mut |warning| Output::aside(&format!("{node}: {warning}")))?;
    Ok(Exit::AsExpected)
}

/// Starts a process for each node, and takes commands until the input ends.
fn serve_all(cluster: &Cluster, arguments: &Serve, output: &mut Output) -> Result<Exit, CliError> {
    let mut processes = Processes::new(&cluster.folder, arguments.no_log);
    for node in cluster.nodes() {
        match processes.start(node) {
            Ok(line) => output.line(line)?,
            Err(error) => {
                drop(processes);
                cluster.forget_if_new();
                return Err(error);
            }
        }
    }
    output.flush()?;
    Output::aside(&format!("note: {NO_AUTHENTICATION}"));
    let is_terminal = std::io::stdin().is_terminal();
    if is_terminal {
        output.line(format!("\n{}", console::help(true)))?;
    }
    let (mut console, mut exit) = (Console::new(cluster, Some(processes)), Exit::AsExpected);
    let mut lines = std::io::stdin().lock().split(b'\n');
    loop {
        output.text(if is_terminal { "> " } else { "" })?;
        output.flush()?;
        let Some(Ok(line)) = lines.next() else { break };
        let line = String::from_utf8_lossy(&line);
        if ["quit", "exit"].contains(&&*line.trim().to_lowercase()) {
            break;
        }
        match operation::words(&line).and_then(|words| console.execute(&words, output)) {
            Ok(_) => {}
            Err(CliError::Input(message)) => {
                Output::complain(&message);
                exit = if is_terminal { exit } else { Exit::Usage };
            }
            Err(error) => return Err(error),
        }
    }
    drop(console);
    if !arguments.no_log {
        let (command, folder) = (environment::command(), shell_path(&cluster.folder));
        output.line(format!("The nodes have stopped. Check the run: {command} merge {folder}"))?;
    }
    Ok(exit)
}

/// `orrery merge FOLDER`.
pub(super) fn merge(cli: &Cli, arguments: &Merge, output: &mut Output) -> Result<Exit, CliError> {
    let [folder] = &arguments.files[..] else {
        return Err(CliError::Input(String::from(
            "name either the progress files of a sweep, or the one folder of a cluster",
        )));
    };
    let Cluster { resolved, definition, peers, .. } = Cluster::open(cli, folder)?;
    let out = arguments.out.clone().unwrap_or_else(|| folder.join("run.orrery"));
    let merged = orrery_real::merge(&*definition, &resolved.case, folder, &out)?;
    let report = &merged.report;
    if peers.iter().any(|peer| peer.ip() != peers[0].ip() && !peer.ip().is_loopback()) {
        Output::aside(
            "note: the order of operations at different machines is only as right as their clocks",
        );
    }
    if arguments.json {
        let mut json = serde_json::json!(report);
        json["stats"] = serde_json::json!(run::shown_statistics(report));
        output.json(&json)?;
    } else if arguments.quiet {
        output.line(report.verdict.word())?;
    } else {
        story::verdict(report, output)?;
        for fact in report.violation.iter().flat_map(|failure| &failure.facts) {
            output.line(format!("  - {fact}"))?;
        }
        let workload = resolved.hosting.as_ref().and_then(|hosting| hosting.workload);
        let hosting = Some(Hosting { is_real_time: true, workload, remarks: vec![] });
        story::numbers(report, &Resolved { hosting, ..resolved }, output)?;
        for (label, delays) in [("latency:", merged.latency), ("sync:", merged.sync)] {
            if let Some(Delays { median, mean, p99, .. }) = delays {
                let [median, mean, p99] = [median, mean, p99].map(|time| time.as_nanos() / 1_000);
                output.line(format!(
                    "  {label:9} mean {mean}us, median {median}us, 99 % within {p99}us"
                ))?;
            }
        }
        let at = if report.verdict == Verdict::Fail { " --at violation" } else { "" };
        output.line(format!(
            "  step it:  {} tui {}{at}",
            environment::command(),
            shell_path(out)
        ))?;
    }
    Ok(Exit::of(report.verdict, report.as_expected))
}
