//! The command line for the editor of the debugger: the same parser, resolver and corrections, for one line of text.

mod completion;

use std::cell::OnceCell;
use std::rc::Rc;

use clap::error::ErrorKind;
use clap::{Args as _, Command, FromArgMatches as _};
use orrery_debugger::experiments::{Completions, Experiment, Experiments, Refusal};

use super::args::{Conditions, Which};
use super::resolve::{Resolved, resolve};
use super::{Cli, CliError, correction};

/// The command whose arguments are edited.
const TUI: &str = "tui";

/// An experiment for each built-in topic. The start screen has the first one.
const EXAMPLES: [(&str, &str); 15] = [
    ("Raft", "raft --partition leader@2s..5s"),
    ("Paxos", "paxos --latency 50ms --clients 3"),
    ("Commit", "2pc --crash coordinator@voted"),
    ("Gossip", "gossip --nodes 30 --loss 20%"),
    ("Messages", "causal-broadcast --latency 10ms..80ms"),
    ("Clocks", "logical-clocks --latency 10ms..80ms"),
    ("Coordination", "bully --crash leader"),
    ("Membership", "swim --loss 30%"),
    ("Replication", "chain --crash n2@2s"),
    ("Databases", "dynamo --partition 2s..5s"),
    ("Byzantine", "pbft --crash n1@2s"),
    ("Services", "load-balancer --latency 50ms"),
    ("Computation", "mapreduce --crash n2@2s"),
    ("Peer-to-peer", "chord --loss 10%"),
    ("Blockchains", "bitcoin --partition 2s..5s"),
];

pub(super) struct Interpreter {
    cli: Cli,
    /// The names of protocols and scenarios with their titles. Finding them parses all scenarios.
    names: OnceCell<Vec<(String, String)>>,
}

impl Interpreter {
    pub(super) fn of(cli: &Cli) -> Rc<Self> {
        let cli = Cli {
            registry: cli.registry.clone(),
            catalogue: cli.catalogue.clone(),
            is_builtin: cli.is_builtin,
            added: cli.added.clone(),
        };
        Rc::new(Self { cli, names: OnceCell::new() })
    }

    /// Why clap refuses the words, or else their run.
    fn parse(&self, words: &[String]) -> Result<Result<Resolved, CliError>, clap::Error> {
        let matches = root().try_get_matches_from(words)?;
        let which = Which::from_arg_matches(matches.subcommand_matches(TUI).unwrap_or(&matches))?;
        Ok(Conditions::refuse_rivals(&matches)
            .and_then(|()| resolve(&self.cli, &which)?.repeatable()))
    }
}

/// The command with the options that choose a run. Those of the screen have keys.
fn command() -> Command {
    Which::augment_args(Command::new(TUI)).disable_help_flag(true)
}

fn root() -> Command {
    Command::new("orrery").no_binary_name(true).subcommand(command())
}

/// The words that a shell would make of `line`, after the name of the command. A pasted line may have its own.
fn words(line: &str) -> Option<Vec<String>> {
    // On Windows, a backslash is a part of a path.
    let mut words =
        shlex::split(&if cfg!(windows) { line.replace('\\', "/") } else { line.into() })?;
    let is_whole = matches!(&words[..], [program, command, ..] if program == "orrery" && [TUI, "run"].contains(&command.as_str()));
    words.splice(..if is_whole { 2 } else { 0 }, [TUI.into()]);
    Some(words)
}

fn problem_of(error: &clap::Error) -> String {
    if error.kind() == ErrorKind::MissingRequiredArgument {
        return String::from("the line begins with a protocol or a scenario: Tab lists them");
    }
    let message = error.to_string();
    message.lines().next().unwrap_or_default().trim_start_matches("error: ").into()
}

impl Experiments for Interpreter {
    fn example(&self, topic: Option<&str>) -> Option<String> {
        let examples = if self.cli.is_builtin { &EXAMPLES[..] } else { &[] };
        let of_topic = examples.iter().find(|(title, _)| topic == Some(title));
        match (of_topic, self.cli.added.first()) {
            (None, Some(own)) => Some(format!("{own} --latency 50ms")),
            _ => of_topic.or(examples.first()).map(|(_, line)| String::from(*line)),
        }
    }

    fn completions(&self, text: &str) -> Completions {
        self.complete(text)
    }

    fn resolve(&self, line: &str) -> Result<Experiment, Refusal> {
        let words = words(line).ok_or_else(|| String::from("a quote is not closed"))?;
        let (problem, is_of_clap) = match self.parse(&words) {
            Ok(Ok(resolved)) => {
                let of_programs = resolved.hosting.iter().flat_map(|it| it.remarks.clone()).next();
                let remark = resolved.fit_remark().or(of_programs);
                let Resolved { scenario, overrides, bugs, subject, case, .. } = resolved;
                return Ok(Experiment { scenario, overrides, bugs, subject, case, remark });
            }
            Ok(Err(error)) => (error.to_string(), false),
            Err(error) => (problem_of(&error), true),
        };
        Err(match correction::arguments(&self.cli, root(), words) {
            Ok(line) => Refusal { problem, correction: Some(line) },
            Err(Some(advice)) if is_of_clap => format!("{problem}\n{advice}").into(),
            Err(_) => problem.into(),
        })
    }
}

#[cfg(all(test, feature = "builtin"))]
mod tests {
    use orrery_scenarios::topics::Index;

    use super::*;

    #[test]
    fn every_topic_has_an_example_that_is_shown_as_it_is_typed() {
        let cli = Cli::builtin();
        let interpreter = Interpreter::of(&cli);
        let index = Index::of(&cli.catalogue);
        let titles: Vec<&str> = index.topics().iter().map(|topic| &*topic.title).collect();
        assert_eq!(titles, EXAMPLES.map(|(title, _)| title));
        for (_, line) in EXAMPLES {
            let run = interpreter.parse(&words(line).unwrap()).unwrap().unwrap();
            assert_eq!(words(&run.arguments(run.case.seed)), words(line));
        }
    }
}
