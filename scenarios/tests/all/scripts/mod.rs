//! Scripted tests of protocols: scenario files with assertions and expected traces. README.md describes them.
//!
//! A test with a typed `World` would compile the engine once more.

mod assertion;
mod pages;
mod run;
mod sweep;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use orrery_harness::Case;
use orrery_harness::report::FailureKind;
use orrery_scenarios::{Catalogue, Override, Scenario, registry};

use assertion::{Assertion, Runs, matches_pattern};
pub(crate) use run::Run;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/all/scripts");

macro_rules! folders {
    ($($name:ident)*) => {
        const FOLDERS: &[&str] = &[$(stringify!($name)),*];
        $(#[test]
        #[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
        fn $name() {
            check_folder(stringify!($name));
        })*
    };
}

// These have a test of their own, so that they run in parallel and can be selected.
folders! {
    abd averaging broadcast byzantine chain clock_sync commit compute crdt deadlock detector dynamo
    election engine epidemic_database fast_paxos flp hyparview learning ledger multi_paxos mutex
    paxos peers ping placement primary_backup raft rumor saga service sessions snapshot store swim
    termination vr
}

/// The case of a script such as `raft/figure-8`, with options such as `--seed 3 --set nodes=5 --bug R1`.
pub(crate) fn case(script: &str, options: &str) -> Case {
    let text = fs::read_to_string(format!("{ROOT}/{script}.toml")).unwrap();
    case_of(&Scenario::from_text(script, &text).unwrap(), &format!("run {options}")).unwrap()
}

fn case_of(scenario: &Scenario, command: &str) -> Result<Case, String> {
    let (mut seed, mut overrides, mut bugs) = (None, Vec::<Override>::new(), vec![]);
    for option in command.split(" --").skip(1) {
        let wrong = || format!("`--{option}`: write --seed N, --set KEY=VALUE or --bug ID");
        match option.trim().split_once(' ') {
            Some(("seed", value)) => seed = Some(value.parse().map_err(|_| wrong())?),
            Some(("set", value)) => overrides.push(value.parse().map_err(|_| wrong())?),
            Some(("bug", id)) => bugs.push(id.into()),
            _ => return Err(wrong()),
        }
    }
    scenario.case(&registry(), seed, &overrides, &bugs).map_err(|errors| errors.plain())
}

/// One command for each combination of the seeds and alternatives of a `run` line.
fn combinations(line: &str) -> Option<Vec<String>> {
    let mut commands = vec![String::from("run")];
    for option in line.split(" --").skip(1) {
        let choices: Vec<String> = if let Some(seeds) = option.strip_prefix("seeds ") {
            let (first, end) = seeds.split_once("..")?;
            (first.parse::<u64>().ok()?..end.parse().ok()?).map(|it| format!("seed {it}")).collect()
        } else {
            let (key, values) = option.split_at(option.find('=').or(option.find(' '))? + 1);
            values.split('|').map(|value| format!("{key}{value}")).collect()
        };
        let extend = |command| choices.iter().map(move |choice| format!("{command} --{choice}"));
        commands = commands.into_iter().flat_map(extend).collect();
    }
    Some(commands).filter(|commands| !commands.is_empty())
}

/// Runs `case` to its end, and to each time that an assertion names.
fn runs(case: &Case, assertions: &[Assertion<'_>]) -> Result<Runs, String> {
    let times = assertions.iter().flat_map(|it| [it.after, it.until]);
    let mut runs = Runs::new();
    for time in times.chain([None]).collect::<BTreeSet<_>>() {
        let stop_at = time.unwrap_or(case.stop_at);
        if case.stop_at < stop_at {
            return Err(format!("the run ends before {stop_at}"));
        }
        let due = assertions.iter().filter(|it| it.until == time);
        let events: Vec<&str> = due.filter_map(Assertion::event).collect();
        runs.insert(time, Run::new(&Case { stop_at, ..case.clone() }, &events)?);
    }
    Ok(runs)
}

/// Whether a run with planted bugs violates an invariant that none of them lists.
fn breaks_unlisted_rule(case: &Case, run: &Run) -> bool {
    let registry = registry();
    let bugs = registry.get(&case.protocol).unwrap().bugs().iter();
    let mut listed = bugs.filter(|bug| case.bugs.contains(&bug.id.into())).flat_map(|it| it.breaks);
    let failure = run.report.violation.as_ref().filter(|it| it.kind == FailureKind::Invariant);
    !case.bugs.is_empty() && failure.is_some_and(|it| !listed.any(|rule| *rule == it.rule))
}

fn check_more_seeds(case: &Case) -> Result<(), String> {
    for seed in [1_000, 2_000, 3_000].map(|offset| case.seed + offset) {
        let run = Run::new(&Case { seed, ..case.clone() }, &[])?;
        if !run.report.as_expected {
            return Err(format!("seed {seed} has {}", run.verdict()));
        }
    }
    Ok(())
}

/// Checks the assertions of one `run` line, and extends the trace.
fn check_run(
    scenario: &Scenario,
    line: &str,
    mut assertions: Vec<Assertion<'_>>,
    trace: &mut Vec<String>,
) -> Result<(), String> {
    let asserts_verdict = assertions.iter().any(|it| it.query == "verdict" && it.until.is_none());
    let mut verdicts = BTreeMap::<String, u32>::new();
    for command in combinations(line).ok_or(format!("`{line}` names no runs"))? {
        if asserts_verdict && assertions.iter().all(Assertion::is_settled) {
            break;
        }
        let case = case_of(scenario, &command)?;
        if case.swarm.is_some() && !asserts_verdict {
            check_more_seeds(&case).map_err(|problem| format!("{command}: {problem}"))?;
        }
        let runs = runs(&case, &assertions)?;
        let (run, verdict) = (&runs[&None], runs[&None].verdict());
        if !(asserts_verdict || run.report.as_expected) {
            return Err(format!("{command}: {verdict}: {}", run.facts().unwrap_or_default()));
        }
        if breaks_unlisted_rule(&case, run) {
            return Err(format!("{command}: {verdict}, which the bug does not list"));
        }
        for assertion in &mut assertions {
            assertion.observe(&command, &runs);
        }
        if line.contains(" --seeds ") {
            *verdicts.entry(verdict).or_default() += 1;
            continue;
        }
        if trace.is_empty() {
            trace.clone_from(&run.trace);
        }
        let kinds = run.report.message_kinds.iter();
        let sent: Vec<_> = kinds.map(|(kind, count)| format!("{} {kind}", count.sent)).collect();
        trace.push(format!("{command}: {verdict}; sent [{}]", sent.join(", ")));
    }
    trace.extend(verdicts.iter().map(|(verdict, count)| format!("{line}: {count} {verdict}")));
    let problems: Vec<String> = assertions.iter().filter_map(Assertion::problem).collect();
    if problems.is_empty() { Ok(()) } else { Err(problems.join("\n  ")) }
}

/// Checks that the settings of a `refuse` line are refused as the assertions say.
fn check_refusal(scenario: &Scenario, line: &str, all: &[Assertion<'_>]) -> Result<(), String> {
    let set: Vec<Override> = line.split(" --set ").skip(1).map(|it| it.parse().unwrap()).collect();
    let errors = scenario.case(&registry(), None, &set, &[]).err().ok_or("it is accepted")?;
    let holds = |it: &Assertion<'_>| {
        let is_single = errors.errors().len() == 1;
        it.query == if is_single { "error" } else { "errors" }
            && matches_pattern(&errors.plain(), it.expected)
    };
    if all.iter().all(holds) { Ok(()) } else { Err(errors.plain()) }
}

/// Checks a command with its assertions. Unless it names a scenario, it is about the script's `own`.
fn check_command(
    own: Option<&Scenario>,
    line: &str,
    assertions: Vec<Assertion<'_>>,
    trace: &mut Vec<String>,
) -> Result<(), String> {
    let mut words = line.split(' ');
    let (verb, name) = (words.next(), words.next().filter(|word| !word.starts_with("--")));
    let named =
        name.map(|name| Catalogue::builtin().load(name).map_err(|it| it.plain())).transpose()?;
    let scenario = named.as_ref().or(own).ok_or("it names no scenario")?;
    match verb {
        Some("sweep") => sweep::check(scenario, line, &assertions),
        Some("refuse") => check_refusal(scenario, line, &assertions),
        _ => check_run(scenario, line, assertions, trace),
    }
}

/// Checks the assertions of a script, and returns its trace.
fn check_script(text: &str) -> Result<String, String> {
    let scenario = Scenario::from_text("script", text).map_err(|errors| errors.plain())?;
    check_lines(Some(&scenario), text.lines().filter_map(|line| Some(line.split_once("#>")?.1)))
}

fn check_lines<'a>(
    own: Option<&Scenario>,
    lines: impl Iterator<Item = &'a str>,
) -> Result<String, String> {
    let (mut common, mut sections) = (vec![], vec![]);
    for line in lines.map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if is_command(line) {
            sections.push((line, common.clone()));
        } else {
            sections.last_mut().map_or(&mut common, |it| &mut it.1).push(Assertion::parse(line)?);
        }
    }
    if sections.is_empty() {
        sections.push(("run", common));
    }
    let mut trace = vec![];
    let check = |(line, assertions)| {
        Some(format!("{line}\n  {}", check_command(own, line, assertions, &mut trace).err()?))
    };
    let problems: Vec<String> = sections.into_iter().filter_map(check).collect();
    if problems.is_empty() { Ok(trace.join("\n") + "\n") } else { Err(problems.join("\n  ")) }
}

/// Fails with the lines between the common start and the common end of two traces.
fn compare(expected: &str, actual: &str) -> Result<(), String> {
    let [old, new] = [expected, actual].map(|text| text.lines().collect::<Vec<_>>());
    if old == new {
        return Ok(());
    }
    let start = old.iter().zip(&new).take_while(|(a, b)| a == b).count();
    let ends = old[start..].iter().rev().zip(new[start..].iter().rev());
    let end = ends.take_while(|(a, b)| a == b).count();
    Err(format!(
        "the trace differs from line {}; UPDATE_GOLDEN=1 rewrites it\n  - {}\n  + {}",
        start + 1,
        old[start..old.len() - end].join("\n  - "),
        new[start..new.len() - end].join("\n  + "),
    ))
}

/// Whether a file lists commands for other scenarios, and is none itself.
fn is_list(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "runs")
}

fn is_command(line: &str) -> bool {
    matches!(line.split(' ').next(), Some("run" | "sweep" | "refuse"))
}

/// A list's first `run` without a range of seeds, or else its first command, with its assertions.
fn first_short_command(list: &str) -> Vec<&str> {
    let lines: Vec<&str> = list.lines().map(str::trim).collect();
    let first = lines.iter().position(|line| is_command(line)).expect("a list has a command");
    let is_short = |line: &&str| line.starts_with("run ") && !line.contains(" --seeds ");
    let start = lines.iter().position(is_short).unwrap_or(first);
    let assertions = lines[start + 1..].iter().take_while(|line| !is_command(line)).count();
    [&lines[..first], &lines[start..=start + assertions]].concat()
}

/// Whether a file is a list, or a script that runs under several seeds.
fn is_slow(path: &Path) -> bool {
    let text = fs::read_to_string(path).unwrap_or_default();
    is_list(path) || text.contains(" --seeds ") || text.contains("swarm")
}

fn check_file(script: &Path) -> Result<(), String> {
    let text = fs::read_to_string(script).map_err(|error| error.to_string())?;
    if is_list(script) {
        let lines = crate::size(first_short_command(&text), text.lines().collect());
        return check_lines(None, lines.into_iter()).map(drop);
    }
    let trace = check_script(&text)?;
    let file = script.with_extension("trace");
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        fs::write(&file, &trace).unwrap();
    }
    compare(&fs::read_to_string(file).unwrap_or_default(), &trace)
}

fn entries(folder: &str) -> impl Iterator<Item = PathBuf> {
    Path::new(ROOT).join(folder).read_dir().unwrap().map(|entry| entry.unwrap().path())
}

fn check_folder(folder: &str) {
    // A trace without a script fails too.
    let script = |path: PathBuf| if is_list(&path) { path } else { path.with_extension("toml") };
    let mut scripts: BTreeSet<_> = entries(folder).map(script).collect();
    // The quick tests take slow files only where a folder has no others.
    if !cfg!(feature = "thorough") && !scripts.iter().all(|path| is_slow(path)) {
        scripts.retain(|path| !is_slow(path));
    }
    let problem = |it: &PathBuf| Some(format!("{}\n  {}", it.display(), check_file(it).err()?));
    let sample = scripts.iter().take(crate::size(6, usize::MAX));
    let problems: Vec<String> = sample.filter_map(problem).collect();
    assert!(!scripts.is_empty() && problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn other_folders() {
    for path in entries("").filter(|it| it.extension().is_none_or(|it| it != "rs" && it != "md")) {
        assert!(path.is_dir(), "no test reads {}", path.display());
        let folder = path.file_name().unwrap().to_str().unwrap();
        if !FOLDERS.contains(&folder) {
            check_folder(folder);
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_example_passes_and_wrong_assertions_fail() {
    let example = include_str!("README.md").split("```").nth(3).unwrap().trim_start_matches("toml");
    let trace = check_script(example).unwrap();
    assert!(compare(&trace, &trace.replace("n3", "n4")).is_err() && compare("", &trace).is_err());
    for (right, wrong) in [
        ("run --bug R2", "run --bug R2|R12"),
        ("run --seeds 0..1", "run --seeds 0..0"),
        ("verdict is pass", "verdict is fail*"),
        ("facts is none", "fact is none"),
        ("responses is none", "responses is *"),
        ("at 21ms: n2.voted_for = n1", "at 20ms: n2.voted_for = n1"),
        ("at 100ms: up(n1)", "at 101ms: up(n1)"),
        ("count note Elected is 0", "count note Elect is 0"),
        ("at 20ms..30ms: count send is 2", "at 19ms..30ms: count send is 2"),
        ("at 20ms..30ms: stat messages is 2", "stat messages is 2"),
        ("stat election_time is none", "stat election_tim is none"),
        ("times note Voted is 20..=21", "times note Voted is 20.5.."),
        ("nodes note Voted #2 is n3", "nodes note Voted is n3"),
        ("values.term note Voted is same", "values.candidate note Voted is same"),
        ("state *.voted_for is n1, *, n3", "state *.voted_for is n1, *, n1"),
        ("state n1.log.entries.* is none", "state n1.log.entry.* is none"),
        ("some: count start is 4", "some: count start is 5"),
        ("sum: count start is 8", "sum: count start is ..=7"),
    ] {
        let check = |line| check_script(&format!("{example}#> run --seeds 0..2\n#> {line}"));
        assert_eq!(check(right).err(), None);
        assert!(check(wrong).is_err(), "{wrong}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn wrong_assertions_about_the_catalogue_fail() {
    let sweep = "sweep raft/split-vote --set latency=0.3 --seeds 0..50";
    for (command, right, wrong) in [
        ("", "run ping/hello", "run"),
        ("", "sweep ping/hello --seeds 0..1", "sweep raft/split-brain --bug R12 --seeds 0..1"),
        ("", "refuse peers/chord --set bits=3", "refuse peers/chord --set bits=9"),
        ("refuse peers/chord --set bits=3", "error is *4 to 64*", "error is *3 to 64*"),
        (sweep, "max split is 1", "min split is 1"),
        (sweep, "mean split is above 0", "min split is above 0"),
        (sweep, "mean split is below 1", "max split is below 1"),
        (sweep, "mean split is about 1/3", "mean split is about 0.9"),
        (sweep, "mean split is not about 0.9", "mean splat is not about 0.9"),
        (sweep, "proportion split is about 1/3", "proportion split is not about 1/3"),
    ] {
        let check = |line| check_lines(None, [command, line].into_iter());
        assert_eq!(check(right).err(), None);
        assert!(check(wrong).is_err(), "{wrong}");
    }
}
