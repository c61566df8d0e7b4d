//! The command line of Orrery. [`Cli`] parses the arguments, calls the other crates, and prints their results.
//!
//! This crate must never know a particular node's code, nor decide a verdict: it gets its protocols from a registry, and its
//! verdicts from the runs. It draws no screen of the debugger either. Programs get [`Cli`] and [`CommandLine`] from the crate
//! `orrery`. The other public names are for the tests.
//!
//! Each command has a module. A new command needs a module here and its call in this file, its options in `args`, and its group in `help.rs`.

mod answers;
mod args;
mod bugs;
mod check;
mod compare;
mod correction;
mod counterexample;
mod environment;
mod experiments;
mod explore;
mod export;
mod file_kind;
mod fingerprint;
mod gauge;
mod harm;
mod help;
mod history_picture;
mod hunt;
mod inevitable;
mod kept;
#[cfg(feature = "course")]
mod lecturer;
mod lesson;
mod lesson_text;
mod link;
mod list;
#[cfg(feature = "builtin")]
mod maelstrom;
mod man;
mod meanwhile;
mod new;
mod output;
mod output_files;
mod parts;
mod plans;
mod plot;
mod question;
#[cfg(feature = "real")]
mod real;
mod replay;
#[cfg(feature = "builtin")]
mod replay_node;
mod resolve;
mod run;
mod saved;
mod settings;
mod shrink;
#[cfg(feature = "course")]
mod student;
mod summary;
mod sweep;
mod telling;
mod transcript;
mod tui;
mod variables;
mod verify;
#[cfg(feature = "web")]
mod web;
mod why;

use std::process::ExitCode;

use clap::FromArgMatches;
use orrery_harness::property::PropertyTest;
use orrery_harness::{Registry, Subject};
use orrery_run::protocol::Testable;
use orrery_run::text::shown;
use orrery_run::verdict::Verdict;
use orrery_scenarios::Catalogue;
use orrery_sim::Registration;

use args::{Arguments, Command, Conditions, SchemaOf};
use output::Output;
pub use variables::{VARIABLES, Variable, VariableGroup};

/// The exit code of a command. All commands use the same numbers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// Everything was as expected.
    AsExpected = 0,
    /// Something was checked, and the result was not as expected.
    NotAsExpected = 1,
    /// The command or its input is wrong.
    Usage = 2,
    /// No verdict was reached.
    Unknown = 3,
    /// There is an internal error.
    Internal = 4,
}

impl Exit {
    /// The exit code for a verdict, depending on whether it was expected.
    const fn of(verdict: Verdict, is_as_expected: bool) -> Self {
        match (is_as_expected, verdict) {
            (true, _) => Self::AsExpected,
            (false, Verdict::Unknown) => Self::Unknown,
            (false, Verdict::Error) => Self::Usage,
            (false, Verdict::Pass | Verdict::Fail) => Self::NotAsExpected,
        }
    }
}

impl From<Exit> for ExitCode {
    fn from(exit: Exit) -> Self {
        Self::from(exit as u8)
    }
}

/// Why a command failed.
#[derive(Debug)]
enum CliError {
    /// The input is invalid. The message also says how to correct it.
    Input(String),
    /// A scenario file is invalid. The error shows its lines.
    Scenario(Box<orrery_scenarios::ScenarioErrors>),
    /// The reader of the output has closed it.
    Closed,
    /// There is an internal error.
    Internal(String),
}

impl std::fmt::Display for CliError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Input(message) | Self::Internal(message) => f.write_str(message),
            Self::Scenario(errors) => write!(f, "{}", errors.plain()),
            Self::Closed => f.write_str("nobody reads the output"),
        }
    }
}

impl From<std::io::Error> for CliError {
    fn from(error: std::io::Error) -> Self {
        match error.kind() {
            std::io::ErrorKind::BrokenPipe => Self::Closed,
            std::io::ErrorKind::StorageFull => {
                Self::Input(String::from("cannot write the output: no space left on the device"))
            }
            _ => Self::Input(format!("cannot write the output: {error}")),
        }
    }
}

impl From<orrery_scenarios::ScenarioErrors> for CliError {
    fn from(errors: orrery_scenarios::ScenarioErrors) -> Self {
        Self::Scenario(Box::new(errors))
    }
}

impl From<orrery_explain::recording::RecordingError> for CliError {
    fn from(error: orrery_explain::recording::RecordingError) -> Self {
        Self::Input(error.to_string())
    }
}

impl From<orrery_run::spec::CaseError> for CliError {
    fn from(error: orrery_run::spec::CaseError) -> Self {
        Self::Input(error.to_string())
    }
}

/// The whole tool, around some protocols.
///
/// ```no_run
/// # use orrery_cli as orrery;
/// fn main() -> std::process::ExitCode {
///     orrery::Cli::new().main()
/// }
/// ```
pub struct Cli {
    registry: Registry,
    catalogue: Catalogue,
    is_builtin: bool,
    /// The names of the protocols that the user has added.
    added: Vec<&'static str>,
}

/// A protocol that has a command line. Every [`Registration`] has one, so the same `main` serves a protocol that begins with a
/// [test](Cli::with_test) and is registered later.
pub trait CommandLine {
    /// The command line with this protocol.
    fn cli() -> Cli;
}

impl<R: Registration> CommandLine for R {
    fn cli() -> Cli {
        Cli::new().with(orrery_harness::registered::<R>())
    }
}

/// The commands and options of the program `orrery`. Tests parse a command line with it, without executing that command.
pub fn grammar() -> clap::Command {
    help::command(true)
}

impl Default for Cli {
    fn default() -> Self {
        Self::new()
    }
}

impl Cli {
    /// Without protocols and scenarios. [`with`](Self::with) adds yours.
    pub fn new() -> Self {
        Self {
            registry: Registry::default(),
            catalogue: Catalogue::empty(),
            is_builtin: false,
            added: vec![],
        }
    }

    /// With the protocols and scenarios that come with Orrery. Needs the feature `builtin`.
    #[cfg(feature = "builtin")]
    pub fn builtin() -> Self {
        Self {
            registry: orrery_scenarios::registry(),
            catalogue: Catalogue::builtin(),
            is_builtin: true,
            added: vec![],
        }
    }

    /// Adds a protocol, made by [`orrery_harness::registered`].
    ///
    /// Its `Registration` needs only `Node`, `Parameters`, `NAME` and `set_up`. The parameters derive `JsonSchema`, so add
    /// `schemars = "1"` to your dependencies.
    #[must_use]
    pub fn with(mut self, subject: Subject) -> Self {
        self.added.push(subject.name());
        self.catalogue = self.catalogue.with_protocol(subject.name());
        self.registry = self.registry.with(subject);
        self
    }

    /// Adds a property test, as a protocol and as a scenario with this name. So `run NAME`, `tui NAME`, `hunt NAME` and all other
    /// commands work on it, scenario files can name it, and the failures that it has saved open.
    ///
    /// Call it once for each configuration. If several tests have the same type of node, a saved failure belongs to the one that has
    /// the name of its test function. `--set protocol=NAME` chooses another.
    ///
    /// A scenario file with `protocol = "NAME"` takes these parts from the test:
    ///
    /// - The configuration and the fault model always apply. The file's only `parameters` are the sizes of groups.
    /// - The safety properties apply, unless the file's `check` has `always`, `history` or a key such as `durable` in their place.
    /// - The goals of `.after_heal` apply if the file has a `swarm` and no `goals`. A goal without `when` names one of them.
    /// - The operations apply if the file asks for them, as with `clients = { count = 2, mix = "test" }`.
    /// - `.links`, `.disks`, `.clocks`, `.swarm`, `.plan`, `.outages`, `.aimed` and `.connections` apply if the file has a `swarm`.
    ///   They then override the file.
    #[must_use]
    pub fn with_test<N: Testable>(mut self, name: &'static str, test: PropertyTest<N>) -> Self {
        let (subject, case) = test.offered_as(name);
        self.catalogue = self.catalogue.with(name, orrery_scenarios::write_test_scenario(&case));
        self.with(subject)
    }

    /// Parses the command line, executes the command, and returns the exit code.
    pub fn main(self) -> ExitCode {
        let mut output = Output::standard();
        let is_brief =
            orrery_debugger::terminal::has_screen() && std::env::args_os().skip(1).eq(["-h"]);
        let command = if is_brief { help::brief(self.is_builtin) } else { self.command() };
        let matches = command.try_get_matches();
        let parsed = matches.and_then(|it| Ok((Arguments::from_arg_matches(&it)?, it)));
        let result = match parsed {
            Ok((arguments, matches)) => Conditions::refuse_rivals(&matches)
                .and_then(|()| self.execute(arguments, &mut output)),
            Err(error) => usage(&self, &error, &mut output),
        };
        finish(&self, result, &mut output).into()
    }

    fn command(&self) -> clap::Command {
        help::command(self.is_builtin)
    }

    /// The protocol of the first built-in name or scenario after the command, such as `gossip` in `orrery sweep gossip --help`.
    fn typed_protocol(&self) -> Option<&Subject> {
        let scenario = std::env::args_os().skip(2).find_map(|word| {
            let word = word.to_str()?;
            self.catalogue.base(word).or_else(|| self.catalogue.get(word))
        })?;
        self.registry.get(scenario.protocol())
    }

    /// Refuses a command that is about all built-in `things`, if this program has none.
    fn require_builtin(&self, things: &str) -> Result<(), CliError> {
        if self.is_builtin {
            return Ok(());
        }
        Err(CliError::Input(format!(
            "this program has no built-in {things}, so commands need a file. The program `orrery` has them, and so has \
             one that starts from `Cli::builtin()`, with the feature `builtin`"
        )))
    }

    fn execute(&self, arguments: Arguments, output: &mut Output) -> Result<Exit, CliError> {
        match arguments.command {
            None => tui::bare(self, output),
            Some(Command::List(list)) => list::list(self, &list, output),
            Some(Command::New(new)) => new::new(self, &new, output),
            Some(Command::Run(run)) => run::run(self, &run, output),
            #[cfg(feature = "builtin")]
            Some(Command::Maelstrom(command)) => maelstrom::execute(self, &command, output),
            Some(Command::Replay(replay)) => replay::replay(self, &replay, output),
            Some(Command::Sweep(sweep)) => sweep::sweep(self, &sweep, output),
            Some(Command::Answers(answers)) => answers::answers(self, &answers, output),
            #[cfg(feature = "real")]
            Some(Command::Real(command)) => real::execute(self, &command, output),
            #[cfg(feature = "real")]
            Some(Command::Merge(merge)) if merge.files.iter().any(|path| path.is_dir()) => {
                real::merge(self, &merge, output)
            }
            Some(Command::Merge(merge)) => sweep::merge(&merge, output),
            Some(Command::Shrink(shrink)) => shrink::shrink(self, &shrink, output),
            Some(Command::Compare(compare)) => compare::compare(self, &compare, output),
            Some(Command::Bugs(bugs)) => bugs::bugs(self, &bugs, output),
            Some(Command::Hunt(which)) => hunt::hunt(self, &which, output),
            Some(Command::Explore(which)) => explore::explore(self, &which, output),
            Some(Command::Check(check)) => check::check(&check, output),
            Some(Command::VerifyDeterminism(verify)) => verify::verify(self, &verify, output),
            Some(Command::Export(export)) => export::export(self, &export, output),
            Some(Command::Link(link)) => link::link(self, &link, output),
            #[cfg(feature = "web")]
            Some(Command::Web(web)) => web::web(self, &web, output),
            Some(Command::Why(why)) => why::why(self, &why, output),
            Some(Command::Inevitable(which)) => inevitable::inevitable(self, &which, output),
            Some(Command::Tui(tui)) => tui::tui(self, &tui, output),
            Some(Command::Lesson(lesson)) => lesson::lesson(self, &lesson, output),
            #[cfg(feature = "course")]
            Some(Command::Student(command)) => student::execute(self, &command, output),
            #[cfg(feature = "course")]
            Some(Command::Lecturer(command)) => lecturer::execute(self, &command, output),
            Some(Command::Schema { of }) => {
                let schema = match of {
                    SchemaOf::Scenario => orrery_scenarios::schema(&self.registry),
                    SchemaOf::Lesson => orrery_scenarios::lesson::lesson_schema(),
                };
                output.json(&schema)?;
                Ok(Exit::AsExpected)
            }
            Some(Command::Completions { shell }) => {
                // It panics if it cannot write.
                let mut script = Vec::new();
                clap_complete::generate(shell, &mut self.command(), "orrery", &mut script);
                output.writer().write_all(&script)?;
                Ok(Exit::AsExpected)
            }
            Some(Command::Man) => {
                man::write(self.command(), output.writer())?;
                Ok(Exit::AsExpected)
            }
        }
    }
}

/// Reports the error, if there is one.
fn finish(cli: &Cli, result: Result<Exit, CliError>, output: &mut Output) -> Exit {
    let flushed = output.flush();
    match result.and_then(|exit| flushed.map(|()| exit).map_err(CliError::from)) {
        Ok(exit) => exit,
        Err(error @ (CliError::Input(_) | CliError::Closed)) => {
            Output::complain(&error.to_string());
            Exit::Usage
        }
        Err(CliError::Scenario(errors)) => {
            correction::report(cli, &errors);
            Exit::Usage
        }
        Err(CliError::Internal(message)) => {
            Output::complain(&format!("{message}\nThis should not happen; please report it."));
            Exit::Internal
        }
    }
}

/// Clap's own message: help and version are no errors.
fn usage(cli: &Cli, error: &clap::Error, output: &mut Output) -> Result<Exit, CliError> {
    if !error.use_stderr() {
        // The help of a command shows only those options of single protocols that apply.
        let fitted = cli.typed_protocol().and_then(|protocol| {
            help::command_for(cli.is_builtin, Some(protocol)).try_get_matches().err()
        });
        output.message(&fitted.as_ref().unwrap_or(error).render())?;
        return Ok(Exit::AsExpected);
    }
    // Clap's own tip and usage could point elsewhere.
    if let Some(proposal) = correction::advice(cli) {
        let message = error.to_string();
        Output::aside(&format!("{}\n{proposal}", message.lines().next().unwrap_or_default()));
        return Ok(Exit::Usage);
    }
    // The message repeats what was typed. So it is created again from arguments that are safe for a terminal.
    let typed = std::env::args_os().map(|word| shown(&word.to_string_lossy()).into_owned());
    match cli.command().try_get_matches_from(typed) {
        Err(error) => Output::refuse(&error.render()),
        Ok(_) => Output::aside(&error.to_string()),
    }
    Ok(Exit::Usage)
}
