//! Measures how many small mistakes in a protocol its sweeps detect. `cargo mutate --help` shows the options.
//!
//! All mutants are in one build, each behind a switch. A build for each of the two thousand would take days. A run
//! without a mutant shows which of them would change a value, and only those are tried on that run.

#![expect(clippy::disallowed_macros, reason = "the protocols have no argument for the switch")]

mod page;
mod reasons;
mod schedule;
mod search;
mod switch;

/// The rewritten copy of the protocols, from `build.rs`.
#[allow(warnings, clippy::all, clippy::pedantic, reason = "generated code")]
mod protocols {
    include!(concat!(env!("OUT_DIR"), "/modules.rs"));
}

use std::error::Error;
use std::io::{Write as _, stderr, stdout};
use std::path::Path;
use std::process::ExitCode;

use clap::Parser;
use clap::builder::PossibleValuesParser;

use orrery_harness::{Registry, registered};
use orrery_run::spec::{Case, RunOptions};
use orrery_sim::Digest;

use protocols::{commit::Commit, multi_paxos::MultiPaxos, paxos::Paxos, raft::Raft, swim::Swim};
use reasons::Kind;
use schedule::Schedule;
use search::{Fate, Trial};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// One change of the code.
struct Mutant {
    line: u32,
    /// File, function and change. It stays the same when other lines change.
    name: &'static str,
}

impl Mutant {
    fn is_of(&self, protocol: &str) -> bool {
        self.name.starts_with(&format!("{}/", protocol.replace('-', "_")))
    }
}

/// All mutants, in the order of their switches.
const MUTANTS: &[Mutant] = include!(concat!(env!("OUT_DIR"), "/mutants.rs"));
const PROTOCOLS: [&str; 5] = ["raft", "paxos", "multi-paxos", "commit", "swim"];

/// Changes one condition, bound or statement of a protocol at a time, runs its scenarios, and prints a page of results.
#[derive(Parser)]
#[command(name = "cargo mutate")]
struct Options {
    /// The protocols to measure [default: all]
    #[arg(value_parser = PossibleValuesParser::new(PROTOCOLS))]
    protocols: Vec<String>,
    /// The most runs for a mutant
    #[arg(long, default_value_t = 1000)]
    seeds: u64,
    /// The most runs for a mutant that reasons.toml calls equivalent or harmless
    #[arg(long, default_value_t = 100)]
    excused_seeds: u64,
    /// Only mutants whose file, function or change contains this text
    #[arg(long, default_value = "", hide_default_value = true)]
    only: String,
    /// Only N of the mutants, chosen by a hash of their names, so that an edit changes few of them
    #[arg(long, value_name = "N")]
    sample: Option<usize>,
    /// Leave out the conformance rules, as `orrery sweep` does without `--conformance`
    #[arg(long)]
    without_rules: bool,
    /// Print one line for each mutant, with the run that detected it, instead of the page
    #[arg(long)]
    list: bool,
}

fn main() -> ExitCode {
    let options = Options::parse();
    switch::silence_panics();
    measure(&options).unwrap_or_else(|error| {
        let _ = writeln!(stderr(), "error: {error}");
        ExitCode::from(2)
    })
}

fn mutated() -> Registry {
    Registry::default()
        .with(registered::<Raft>())
        .with(registered::<Paxos>())
        .with(registered::<MultiPaxos>())
        .with(registered::<Commit>())
        .with(registered::<Swim>())
}

/// The numbers of the mutants that the options select, in ascending order.
fn chosen(Options { protocols, only, sample, .. }: &Options) -> Vec<usize> {
    let is_chosen = |mutant: &Mutant| {
        mutant.name.contains(only)
            && (protocols.is_empty() || protocols.iter().any(|protocol| mutant.is_of(protocol)))
    };
    let mut ids: Vec<usize> = (0..MUTANTS.len()).filter(|id| is_chosen(&MUTANTS[*id])).collect();
    ids.sort_by_cached_key(|id| Digest::of(MUTANTS[*id].name).expect("a text has a digest").bits());
    ids.truncate(sample.unwrap_or(usize::MAX));
    ids.sort_unstable();
    ids
}

/// Fails if a run contradicts a reason. All stale reasons are reported before the first run.
fn measure(options: &Options) -> Result<ExitCode, Box<dyn Error>> {
    let home = Path::new(env!("CARGO_MANIFEST_DIR"));
    let reasons = reasons::read(&std::fs::read_to_string(home.join("reasons.toml"))?)?;
    let (registry, real) = (mutated(), orrery_scenarios::registry());
    let chosen = chosen(options);
    let mut protocols = vec![];
    for protocol in PROTOCOLS {
        let trial = |id| {
            let runs =
                if reasons.contains_key(&id) { options.excused_seeds } else { options.seeds };
            Trial { id, runs, fate: Fate::Unreached }
        };
        let ids = chosen.iter().copied().filter(|id| MUTANTS[*id].is_of(protocol));
        let mut trials: Vec<Trial> = ids.map(trial).collect();
        if trials.is_empty() {
            continue;
        }
        let schedule = Schedule::new(&registry, protocol, &home.join("../../scenarios"))?;
        let subject = registry.get(protocol).ok_or("the protocol is not registered")?;
        let run = |case: &Case| {
            let mut case = case.clone();
            if !options.without_rules {
                case.checks.has_conformance = true;
            }
            subject.run(&case, &RunOptions::default())
        };
        schedule.scripts().try_for_each(|case| search::compare(&registry, &real, case))?;
        search::decide(run, schedule, &mut trials, |run, open| {
            if run.is_power_of_two() {
                let _ = writeln!(stderr(), "{protocol}: run {run}, {open} mutants left");
            }
        })?;
        protocols.push((protocol, trials));
    }
    let trials = || protocols.iter().flat_map(|(_, trials)| trials);
    if options.list {
        trials().try_for_each(|trial| writeln!(stdout(), "{}", line(trial)))?;
    } else {
        let arguments: Vec<String> = std::env::args().skip(1).collect();
        let command = format!("cargo mutate {}", arguments.join(" ")).trim_end().to_string();
        write!(stdout(), "{}", page::Page { command, protocols: &protocols, reasons: &reasons })?;
    }
    let mut code = ExitCode::SUCCESS;
    for trial in trials() {
        let Some(reason) = reasons.get(&trial.id) else { continue };
        let most = if reason.kind == Kind::Equivalent { Fate::Silent } else { Fate::Survived };
        if most < trial.fate {
            writeln!(stderr(), "a reason is wrong: {}\n  {}", reason.why, line(trial))?;
            code = ExitCode::FAILURE;
        }
    }
    Ok(code)
}

fn line(trial: &Trial) -> String {
    let Mutant { line, name } = MUTANTS[trial.id];
    format!("{name}\tline {line}\t{}", trial.fate)
}
