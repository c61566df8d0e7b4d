//! `orrery maelstrom`: Maelstrom's command line, for the scenarios `maelstrom/*`, with Maelstrom's rules.

use std::path::Path;

use clap::{Arg, Args, Subcommand};
use orrery_explain::events::{Row, RowKind};
use orrery_run::notation::EffectKind;
use orrery_sim::step::Arrival;

use super::args::{Run, Tui, Which};
use super::output::Output;
use super::resolve::{Resolved, is_recording, resolve};
use super::{Cli, CliError, Exit, environment, run};

/// The nodes of a test that names none.
const NODES: &str = "n1,n2,n3,n4,n5";
const WORKLOADS: [&str; 10] = [
    "echo",
    "unique-ids",
    "broadcast",
    "g-set",
    "g-counter",
    "pn-counter",
    "lin-kv",
    "kafka",
    "txn-list-append",
    "txn-rw-register",
];

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Test a node under a workload
    Test(Box<Test>),
    /// Open the newest recording of this folder in the debugger
    Serve,
}

#[derive(Debug, Args)]
#[command(
    mut_args(as_in_maelstrom),
    args_override_self = true,
    after_help = "Example: orrery maelstrom test -w broadcast --bin node.py --time-limit 20 --nemesis partition --turns --shrink"
)]
pub(super) struct Test {
    /// Arguments for the program
    #[arg(value_name = "ARGUMENT")]
    arguments: Vec<String>,
    /// Make this many runs, each with the next seed, and stop at the first that does not pass
    #[arg(long = "test-count", value_name = "N", default_value_t = 1, value_parser = super::args::count)]
    count: u64,
    /// Print what the nodes wrote to standard error
    #[arg(long)]
    log_stderr: bool,
    /// Print the messages that nodes sent
    #[arg(long)]
    log_net_send: bool,
    /// Print the messages that nodes received
    #[arg(long)]
    log_net_recv: bool,
    #[command(flatten)]
    run: Run,
}

/// Gives an option of `orrery run` the form that it has in Maelstrom.
fn as_in_maelstrom(option: Arg) -> Arg {
    let option = option.hide_short_help(false);
    match option.get_id().as_str() {
        "what" => option
            .short('w')
            .long("workload")
            .value_name("NAME")
            .help("The workload, which says what clients request and what is checked")
            .display_order(0)
            .required(false)
            .default_value("lin-kv")
            .value_parser(WORKLOADS),
        "command" => option.required(true).long("bin").alias(None).alias("command"),
        "nodes" => {
            option.value_name("n1,n2,..").help("The names of the nodes, in place of their number")
        }
        "latency" => option
            .value_name("MS")
            .help("The mean latency between nodes, in milliseconds [default: 0]")
            .long_help(None),
        "node_names" | "bugs" => option.hide(true),
        _ => option,
    }
}

pub(super) fn execute(cli: &Cli, command: &Command, output: &mut Output) -> Result<Exit, CliError> {
    cli.require_builtin("workloads")?;
    let Command::Test(test) = command else { return serve(cli, output) };
    let mut which = test.which();
    for number in 0..test.count {
        let resolved = resolve(cli, &which)?;
        let resolved = if number == 0 { resolved.announced() } else { resolved };
        test.log(&resolved)?;
        let exit = run::run_resolved(cli, &resolved, &test.run, output)?;
        if exit != Exit::AsExpected {
            return Ok(exit);
        }
        output.flush()?;
        which.seed = Some(resolved.case.seed.wrapping_add(1));
    }
    Ok(Exit::AsExpected)
}

impl Test {
    fn which(&self) -> Which {
        let mut which = self.run.which.clone();
        which.what.insert_str(0, "maelstrom/");
        which.shorthands.as_maelstrom = true;
        let names = which.shorthands.conditions.nodes.take().unwrap_or_else(|| NODES.into());
        which.shorthands.node_names.get_or_insert(names);
        if let Some(command) =
            which.shorthands.command.as_mut().filter(|_| !self.arguments.is_empty())
        {
            let quoted = |word: &str| format!("'{}'", word.replace('\'', r#"'"'"'"#));
            if Path::new(command).is_file() {
                *command = quoted(&Path::new(".").join(&*command).to_string_lossy());
            }
            for argument in &self.arguments {
                command.extend([" ", &quoted(argument)]);
            }
        }
        which
    }

    /// Makes the run, and prints the logs that were asked for on standard error.
    fn log(&self, resolved: &Resolved) -> Result<(), CliError> {
        if self.log_stderr || self.log_net_send || self.log_net_recv {
            run::cancel_on_interrupt(resolved);
            resolved
                .subject
                .illustrate(&resolved.case, &|_, _| true, &mut |row| self.log_row(&row))?;
        }
        Ok(())
    }

    fn log_row(&self, row: &Row) {
        let Some(node) = row.node else { return };
        let log =
            |text: &str| Output::aside(&format!("{:>11}  {node}  {text}", row.time.to_string()));
        match (&row.kind, row.payload.as_ref().filter(|_| self.log_net_recv)) {
            (RowKind::Ask { client, .. }, Some(body)) => log(&format!("receive {client} {body}")),
            (RowKind::Arrive { message, fate: Arrival::Handled, .. }, Some(body)) => {
                log(&format!("receive {} {body}", message.from));
            }
            _ => {}
        }
        for effect in &row.effects {
            match effect.kind {
                EffectKind::Print if self.log_stderr => log(&effect.detail),
                EffectKind::Send | EffectKind::Answer if self.log_net_send => {
                    log(&effect.to_string());
                }
                _ => {}
            }
        }
    }
}

fn serve(cli: &Cli, output: &mut Output) -> Result<Exit, CliError> {
    let recordings = std::fs::read_dir(".").into_iter().flatten().flatten().filter_map(|entry| {
        let path = Some(entry.path())
            .filter(|path| path.extension().is_some_and(|end| end == "orrery"))?;
        let path = path.to_str().filter(|path| is_recording(cli, path))?.to_string();
        Some((entry.metadata().ok()?.modified().ok()?, path))
    });
    let Some((_, path)) = recordings.max() else {
        return Err(CliError::Input(format!(
            "this folder has no recording. A test in real time writes one, and so does `--record run.orrery`. \
             Every test also prints the command that opens it: `{} tui ..`",
            environment::command()
        )));
    };
    super::tui::tui(cli, &Tui { what: Some(path), ..Tui::default() }, output)
}
