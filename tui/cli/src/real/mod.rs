//! `orrery serve`, `orrery client`, and `orrery merge` for their logs.

pub(super) mod args;
mod client;
pub(super) mod cluster;

use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{self, Child, Stdio};

use orrery_explain::recording::{self, Recorder, Source};
use orrery_run::files::{NewFiles, has_content};
use orrery_run::protocol::host::Hosting;
use orrery_run::text::shell_path;
use orrery_run::verdict::{Report, Verdict};
use orrery_sim::NodeId;

use super::args::Merge;
use super::file_kind::FileKind;
use super::output::Output;
use super::output_files::{OutputFiles, cannot_write, numbered};
use super::resolve::Resolved;
use super::{Cli, CliError, Exit, environment, run, summary};
use args::Command;
use cluster::Cluster;

fn invalid(message: impl std::fmt::Display) -> CliError {
    CliError::Input(format!("{message}"))
}

impl From<orrery_real::Error> for CliError {
    fn from(error: orrery_real::Error) -> Self {
        invalid(error)
    }
}

pub(super) fn execute(cli: &Cli, command: &Command, output: &mut Output) -> Result<Exit, CliError> {
    match command {
        Command::Client(ask) => client::ask(&Cluster::open(cli, &ask.folder)?, &ask.words, output),
        Command::Serve(serve) => {
            let Cluster { service, peers, .. } = Cluster::of_arguments(cli, serve)?;
            match serve.node {
                Some(node) => service.serve(node, &peers, &serve.folder, serve.attached)?,
                None => serve_all(service.nodes(), &serve.folder, output)?,
            }
            Ok(Exit::AsExpected)
        }
    }
}

/// Starts a process for each node, and waits for them. They end with this process, because their input does.
/// A node that cannot start says why, and the others go on.
fn serve_all(nodes: u32, folder: &Path, output: &mut Output) -> Result<(), CliError> {
    let (mut children, mut down) = (vec![], vec![]);
    for node in NodeId::all(nodes) {
        let failed = |error| invalid(format!("cannot start {node}: {error}"));
        let (mut child, line) = spawn(node, folder).map_err(failed)?;
        if line.is_empty() {
            child.wait().map_err(failed)?;
            down.push(node.to_string());
        } else {
            output.text(&line)?;
            children.push((node, child));
        }
    }
    if children.is_empty() {
        return Err(invalid("no node has started"));
    } else if !down.is_empty() {
        output.line(format!(
            "{} of {nodes} nodes started, without {}.",
            children.len(),
            down.join(", ")
        ))?;
    }
    let (command, shown) = (environment::command(), shell_path(folder));
    let option = if shown == args::FOLDER { "" } else { &format!(" --folder {shown}") };
    output.line(format!(
        "In another terminal, try `{command} client status{option}`, or `--help`."
    ))?;
    output.line(format!("Ctrl-C stops the nodes. Then check the run: {command} merge {shown}"))?;
    output.flush()?;
    std::thread::scope(|scope| {
        for (node, mut child) in children {
            let again = format!("{command} serve --node {node}{option}");
            scope.spawn(move || {
                // `wait` would close the input.
                let _input = child.stdin.take();
                let _ = child.wait();
                Output::aside(&format!("{node} has ended. Start it again: {again}"));
            });
        }
    });
    Err(invalid("all processes that this command started have ended"))
}

/// Starts a node, and returns the line in which it says that it listens. The line is empty if the node has ended.
fn spawn(node: NodeId, folder: &Path) -> io::Result<(Child, String)> {
    let mut command = process::Command::new(std::env::current_exe()?);
    command.args(["serve", "--attached", "--node", &node.to_string(), "--folder"]);
    command.arg(Path::new(".").join(folder)).stdin(Stdio::piped()).stdout(Stdio::piped());
    // Ctrl-C then reaches only this process, and the nodes end in order.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    let (mut child, mut line) = (command.spawn()?, String::new());
    BufReader::new(child.stdout.as_mut().expect("it is piped")).read_line(&mut line)?;
    Ok((child, line))
}

/// `orrery merge FOLDER`.
pub(super) fn merge(cli: &Cli, arguments: &Merge, output: &mut Output) -> Result<Exit, CliError> {
    let [folder] = &arguments.files[..] else {
        return Err(invalid("name the progress files of a sweep, or the one folder of a cluster"));
    };
    let Cluster { resolved, definition, peers, .. } = Cluster::open(cli, folder)?;
    OutputFiles::default().check("--out", arguments.out.as_deref(), FileKind::Recording)?;
    let merged = orrery_real::merge(&*definition, &resolved.case, folder)?;
    let mut recorder = Recorder::of(merged.runner, &Source::default());
    let (report, out) = &match &arguments.out {
        Some(out) => (recording::write(out, &mut recorder)?, out.clone()),
        None => record_in(folder, &mut recorder)?,
    };
    if peers.iter().any(|peer| peer.ip() != peers[0].ip() && !peer.ip().is_loopback()) {
        Output::aside("note: the order of operations is only as right as the machines' clocks");
    }
    if arguments.json {
        let mut json = serde_json::json!(report);
        json["properties"] = serde_json::json!(recorder.properties());
        json["stats"] = serde_json::json!(run::shown_statistics(report));
        output.json(&json)?;
    } else if arguments.quiet {
        output.line(report.verdict.word())?;
    } else {
        summary::verdict(report, output)?;
        let workload = resolved.hosting.as_ref().and_then(|hosting| hosting.workload);
        let hosting = Some(Hosting { is_real_time: true, workload, remarks: vec![] });
        summary::numbers(report, recorder.properties(), &Resolved { hosting, ..resolved }, output)?;
        for (label, times) in [("latency:", merged.latencies), ("sync:", merged.syncs)] {
            let sum: u128 = times.iter().map(|time| u128::from(time.as_nanos())).sum();
            if let Some(mean) = sum.checked_div(times.len() as u128) {
                output.line(format!("  {label:9} {}us on average", mean / 1_000))?;
            }
        }
        let at = if report.verdict == Verdict::Fail { " --at violation" } else { "" };
        let (command, out) = (environment::command(), shell_path(out));
        output.line(format!("  step it:  {command} tui {out}{at}"))?;
    }
    Ok(Exit::of(report.verdict, report.as_expected))
}

/// Writes the recording into the cluster's folder, under the first name that has no other run.
fn record_in(folder: &Path, recorder: &mut Recorder) -> Result<(Report, PathBuf), CliError> {
    let name = |number| numbered(&folder.join("run.orrery"), number);
    let mut reserved = NewFiles::default();
    let path = reserved.reserve_free_name(name).map_err(|error| cannot_write(&name(1), error))?;
    let report = recording::write(&path, recorder)?;
    let content = std::fs::read(&path).map_err(|error| cannot_write(&path, error))?;
    let mut earlier = (1..=u64::MAX).map(name).take_while(|earlier| *earlier != path);
    if let Some(equal) = earlier.find(|earlier| has_content(earlier, &content)) {
        return Ok((report, equal));
    }
    reserved.keep();
    Ok((report, path))
}
