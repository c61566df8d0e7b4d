//! A protocol's name or a short file, with the options of the command line.

mod advice;
mod drawn;
mod expanded;
mod fault_models;
mod moments;
mod names;
mod numbers;
mod other_units;
mod reports;
mod swarms;
mod typed;

use std::path::Path;

use orrery_explain::report::Progress;
use orrery_harness::{Case, Report, RunOptions, Subject, Verdict};
use orrery_run::runner::Runner;
use orrery_run::verdict::Status;
use orrery_scenarios::{Catalogue, Override, Scenario, Token, registry};
use orrery_sim::Predicate;

use crate::support::{case, case_of, case_with, load, run};

/// The name that runs each protocol's base, with the scenario that has its random faults.
fn bases() -> Vec<(String, String)> {
    let catalogue = Catalogue::builtin();
    let registry = registry();
    let mut bases = vec![];
    for subject in registry.all() {
        if subject.definition().base().is_some_and(|base| !base.scenario.is_empty()) {
            let protocol = subject.name();
            let base = catalogue.base(protocol).expect(protocol);
            let chaos = catalogue.chaos(protocol).expect(protocol);
            bases.push((base.name().to_string(), chaos.to_string()));
        }
    }
    bases
}

fn overrides(settings: &[&str]) -> Vec<Override> {
    settings.iter().map(|text| text.parse().unwrap()).collect()
}

/// The sentences of a run, each with its event.
fn story(case: &Case) -> Vec<(u64, String)> {
    let mut told = vec![];
    let subject = registry().get(&case.protocol).unwrap().clone();
    let mut hear =
        |row: orrery_harness::session::Row| told.push((row.number, row.narration.concat()));
    subject.tell(case, &|_, mark| mark.is_narrated(), &mut hear).unwrap();
    told
}

fn report_and_progress(subject: &Subject, case: &Case) -> (Report, Option<Progress>) {
    let runner = Runner::at_end(subject.definition(), case, &RunOptions::default()).unwrap();
    let progress = Progress::of(&runner);
    (subject.conclusion(runner).report, progress)
}

fn progress(name: &str, settings: &[&str]) -> Progress {
    let case = case(name, settings);
    let subject = registry().get(&case.protocol).unwrap().clone();
    let (report, progress) = report_and_progress(&subject, &case);
    assert_eq!(report.verdict, Verdict::Pass, "{name} {settings:?}: {:?}", report.violation);
    progress.unwrap()
}

#[test]
fn the_runs_of_the_bases_come_to_their_golden_digests() {
    let line = |(name, chaos): (String, String)| {
        let digest = run(&case(&name, &["faults.crash=true", "faults.partition=true"])).digest;
        format!("{name} {digest:.8} {chaos}")
    };
    let current: Vec<String> = bases().into_iter().map(line).collect();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/all/experiments/bases.txt");
    let committed = std::fs::read_to_string(&file).unwrap();
    assert!(
        committed.lines().eq(&current) || crate::golden::tokens_name_this_release(),
        "older tokens would give another run without a note. If the change is on purpose, add this release to \
         scenarios/src/cases/token/releases.rs: {current:#?}"
    );
    #[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(&file, current.join("\n") + "\n").unwrap();
    }
    assert_eq!(
        std::fs::read_to_string(file).unwrap().lines().collect::<Vec<_>>(),
        current,
        "the run of a base has changed: UPDATE_GOLDEN=1 cargo thorough golden"
    );
}

#[test]
fn the_sentences_of_a_base_use_the_names_of_its_protocol() {
    let registry = registry();
    let bases = registry.all().filter_map(|it| Some((it, it.definition().base()?)));
    for (subject, base) in bases {
        for when in base.sentences.iter().map(|it| it.when).chain(base.at_work) {
            let predicate =
                Predicate::parse(when).unwrap().in_words_of(&subject.vocabulary().unwrap());
            assert!(predicate.expect(when).event.is_some(), "{when}");
        }
        for id in base.sentences.iter().flat_map(|it| it.false_with) {
            assert!(subject.bugs().iter().any(|bug| bug.id == *id), "{id}");
        }
    }
}

/// So the sweep of a name finds each planted bug at the same seed and event.
#[test]
fn random_faults_are_those_of_the_chaos_scenario() {
    let essence = |case: Case| {
        let [scenario, title, token] = Default::default();
        format!("{:#?}", Case { scenario, title, token, seed: 0, event_budget: 0, ..case })
    };
    for (name, chaos) in bases() {
        assert_eq!(essence(case(&name, &["random_faults=true"])), essence(case(&chaos, &[])));
    }
}

#[test]
fn every_format_checks_the_history_unless_it_says_otherwise() {
    let short = "protocol = 'raft'\nduration = '4s'\npartition = 'leader@1s'\nclients = { count = 4, mix = { put = 1, get = 9 } }\n";
    let verdict = |text: &str| run(&case_of(text).unwrap()).verdict;
    assert_eq!(verdict(short), Verdict::Pass);
    assert_eq!(verdict(&format!("{short}bugs = ['R18']")), Verdict::Fail);

    let whole = format!("format = 1\nnodes = 3\n{short}");
    assert_eq!(case_of(&whole).unwrap().checks.linearizable.as_deref(), Some("kv"));
    let unwanted = format!("check.history = {{}}\n{whole}");
    assert_eq!(case_of(&unwanted).unwrap().checks.linearizable, None);
}

#[test]
fn a_blocked_run_passes_and_says_who_waits() {
    for (name, blocking, harmless, wait) in [
        ("raft", "majority", "minority", "n1 and n2 have waited for a leader since"),
        ("paxos", "n1,n2", "n1", "c1 and c2 have waited for a response since"),
        (
            "2pc",
            "coordinator",
            "n1@1s..1100ms",
            "n2 and n3 have waited for the decision since 0.15s",
        ),
        (
            "two-phase-commit",
            "coordinator",
            "participant",
            "n2 and n3 have waited for the decision",
        ),
    ] {
        let with = |who| progress(name, &["duration=3s", &format!("faults.crash={who}")]);
        let blocked = with(blocking);
        assert!(blocked.sentences().iter().any(|it| it.starts_with(wait)), "{blocked:?}");
        assert_ne!(with(harmless).status, Status::Blocked, "{name}");
    }
    assert_eq!(
        progress("raft", &["duration=4s", "faults.crash=all@1s..3s"]).status,
        Status::Resumed
    );
    for name in ["gossip", "swim"] {
        let with = |fault| progress(name, &["nodes=4", "duration=8s", fault]).status;
        assert_eq!(with("faults.partition=1s"), Status::Blocked, "{name}");
        assert_eq!(with("faults.partition=1s..2s"), Status::Steady, "{name}");
    }
}

#[test]
fn gossip_need_not_converge_without_timely_messages() {
    for fault in ["loss=100%", "loss=97%", "latency=40s", "faults.clock=all:stop@1s"] {
        progress("gossip", &["nodes=4", fault]);
    }
    // With fair links, sites that compare only the sizes of their databases still fail.
    let settings = [
        "nodes=4",
        "loss=10%",
        "distribute=none",
        "clients.keys=1",
        "comparison=recent",
        "recent=1ms",
    ];
    let report = run(&case_with("gossip", None, &settings, &["G8"]));
    assert_eq!(report.violation.unwrap().rule, "Convergence");
}

#[test]
fn faults_hit_whom_they_name() {
    for (faults, sentences) in [
        (&["faults.partition=2/3@1s..1200ms"][..], &["cuts off n1 and n2", "heals"][..]),
        (&["faults.partition=n1/n2..n3@1s"], &["3 sides: n1 | n2 and n3 | n4 and n5"]),
        (&["faults.partition=ring@1s"], &["leaves only the ring n1-"]),
        (&["faults.crash=40%@1s"], &["n4 crashes", "n5 crashes"]),
        (
            &["faults.crash=n1@1s,n2@1100ms", "faults.restart=n2"],
            &["n1 crashes", "n2 crashes", "n2 restarts"],
        ),
        (&["faults.restart=n3@1s"], &["n3 crashes", "n3 restarts"]),
        (&["faults.clock=n2:0.5x@1s..1500ms"], &["n2 runs 50% slow", "n2 runs at the right speed"]),
        (&["faults.clock=n2-1s"], &["n2 jumps by -1s"]),
    ] {
        let told = story(&case("raft", &[&["clients=0", "duration=2s"], faults].concat()));
        let is_fault = |text: &&String| {
            ["partition", "crashes", "restarts", "clock"].iter().any(|it| text.contains(it))
        };
        let told: Vec<&String> = told.iter().map(|(_, text)| text).filter(is_fault).collect();
        assert_eq!(told.len(), sentences.len(), "{faults:?}: {told:?}");
        assert!(told.iter().zip(sentences).all(|(text, part)| text.contains(part)), "{told:?}");
    }
}

#[test]
fn tokens_and_written_files_repeat_the_run() {
    let settings = [
        "nodes=4",
        "loss=5%",
        "latency=2ms..4ms",
        "faults.crash=n2@1s..3s",
        "faults.partition=true",
    ];
    for name in ["paxos", "2pc", "raft/election"] {
        let original = case_with(name, Some(9), &settings, &[]);
        let digest = run(&original).digest;
        let token: Token = original.token.parse().unwrap();
        let (scenario, seed, set, _) = token.resolve(&Catalogue::builtin()).unwrap();
        assert_eq!(run(&scenario.case(&registry(), Some(seed), &set, &[]).unwrap()).digest, digest);
        let file = scenario.file_with(&registry(), Some(seed), &set, &[]).unwrap();
        assert_eq!(run(&case_of(&file).unwrap()).digest, digest, "{file}");
    }
}

#[test]
fn only_a_built_in_script_gets_tentative_goals() {
    for change in ["nodes=7", "faults.crash=n1", "latency=300ms", "link.loss=40%", "disk.sync=9ms"]
    {
        let left = case("paxos/first-decree", &[change]);
        assert!(left.checks.has_tentative_goals && left.narration.is_empty(), "{change}");
        let own = Scenario::from_text("mine.toml", load("paxos/first-decree").text()).unwrap();
        let own = own.case(&registry(), None, &overrides(&[change]), &[]).unwrap();
        assert!(own.has_binding_goals() && own.narration.is_empty(), "{change}");
        assert_eq!((left.checks.goals.len(), own.checks.goals.len()), (3, 3), "{change}");
    }
    assert!(case("raft/small", &["clients=1"]).checks.linearizable.is_some());
    let offered = case("raft/election", &["servers=7"]);
    assert!(offered.has_binding_goals() && !offered.narration.is_empty());
    assert!(case("raft/chaos", &["nodes=3"]).has_binding_goals());
}

#[test]
fn a_saved_plan_has_the_goals_of_its_run() {
    let script = load("paxos/first-decree");
    for is_tentative in [true, false] {
        let mut run = case("paxos/first-decree", &[]);
        run.checks.has_tentative_goals = is_tentative;
        let text = orrery_scenarios::PlanFile::write_run(&script, &run, &[], &[]).unwrap();
        let plan = orrery_scenarios::PlanFile::from_text("p.toml", &text).unwrap();
        let again = script.clone().with_plan(plan).case(&registry(), None, &[], &[]).unwrap();
        assert_eq!(again.checks.has_tentative_goals, is_tentative, "{text}");
    }
}

#[test]
fn every_protocol_and_topic_has_a_run() {
    let catalogue = Catalogue::builtin();
    let registry = registry();
    let protocols = registry.all().filter(|it| !it.runs_programs()).map(|subject| subject.name());
    for name in protocols.chain(["Clocks", "peer-to-peer", "3pc", "vector clock"]) {
        assert!(catalogue.introduction(name).is_some(), "{name}");
    }
    assert_eq!(catalogue.chaos("3pc"), Some("commit/three-phase-chaos"));
}

#[test]
fn a_guessed_file_runs_with_the_lines_that_its_errors_propose() {
    let guessed = "name = 'x'\nprotocol = 'raft'\nservers = 7\ntime = '3s'\npre_vote = true\ncrash = 'master@1s'\n\
                   partition = 'n7:1s-2s'\n[network]\nlatency = '10-50ms'\nloss = 5\n";
    let scenario = Scenario::from_text("x.toml", guessed).unwrap();
    let mut lines: Vec<&str> = guessed.lines().collect();
    let errors = scenario.case(&registry(), None, &[], &[]).unwrap_err();
    for error in errors.errors() {
        let proposed = error
            .help()
            .unwrap()
            .rsplit_once("write: ")
            .unwrap_or_else(|| panic!("{}", error.message()))
            .1;
        lines[error.line_and_column().unwrap().0 - 1] = proposed;
    }
    assert_eq!(case_of(&lines.join("\n")).unwrap().nodes, 7);
}
