//! What earlier releases have written opens whole.
//!
//! The files in this folder are never regenerated or edited. Each release adds a folder with one file of each kind.

mod property;
mod recordings;
mod tokens;

use std::path::Path;
use std::rc::Rc;

use orrery_debugger::Files;
use orrery_debugger::Keeper;
use orrery_debugger::action::Action;
use orrery_debugger::model::{Model, Settings};
use orrery_debugger::update::update;
use orrery_harness::{Case, Registry, RunOptions, Verdict};
use orrery_scenarios::{Catalogue, PlanFile, Scenario, Token, registry};
use orrery_sim::plan::Item;
use serde_json::Value as Json;

use crate::support::{self, Folder, assert_code, assert_refused, err, out, scratch};

/// The releases that have a folder here.
const RELEASES: [&str; 2] = ["0.1.8", "0.2.0"];

fn folder() -> Folder {
    Folder::at(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/released"))
}

/// What the command prints, which must end as expected.
#[track_caller]
fn printed(arguments: &[&str]) -> String {
    let output = folder().orrery(arguments);
    assert_code(&output, 0, &arguments.join(" "));
    out(&output)
}

/// The files `renamed-rule.*` are of release 0.1.3, in which Log before Send had the prefix AC5.
#[test]
fn the_released_name_of_a_rule_is_still_understood() {
    let run = out(&folder().orrery(&["run", "renamed-rule.toml"]));
    assert!(run.starts_with("fail  Log before Send"), "{run}");
    printed(&["replay", "renamed-rule.orrery"]);
    printed(&["replay", "commit/heuristic@1~d46c12e7"]);

    // Its runs have other digests today, so it can be merged only with a shard of its own release.
    let shard = scratch("renamed-rule").join("2.sweep");
    let shard = shard.to_str().unwrap();
    let sweep = ["sweep", "renamed-rule.toml", "--seeds=0..4", "--shard=2/2", "--progress", shard];
    folder().orrery(&sweep);
    assert_refused(&folder().orrery(&["merge", "renamed-rule.sweep", shard]), "another build");
    let merged =
        out(&folder().orrery(&["merge", "renamed-rule.sweep", "0.1.8/renamed-rule.sweep"]));
    assert!(merged.contains("Log before Send: in 4 of 4 runs"), "{merged}");

    let with =
        |setting| folder().orrery(&["run", "commit/transfer", "--set", setting]).status.code();
    assert_eq!(with(r#"check.always=["AC5 Log before Send"]"#), Some(0));
    assert_eq!(with(r#"check.always=["AC6 Log before Send"]"#), Some(2));
}

#[test]
fn sweep_files_are_gone_on_with_and_merged() {
    let merged = printed(&["merge", "shard-1.sweep", "shard-2.sweep"]);
    // These files do not say which invariants their runs have checked, nor what became of the requests.
    let swept = printed(&["sweep", "ping/lossy", "--seeds", "0..40"]);
    let unrecorded =
        "  held      One Answer Each\n  requests  Greet: completed 2,528, unanswered 28\n";
    let (swept, _) = swept.split_once("\nSafe?").unwrap();
    // Their release has counted idle time as a gap.
    let without_gaps = |report: &str| {
        let is_of_gaps = |line: &str| line.contains("longest_gap") || line.contains("served (%)");
        report.lines().filter(|line| !is_of_gaps(line)).collect::<Vec<_>>().join("\n")
    };
    assert_eq!(without_gaps(&merged), without_gaps(&swept.replace(unrecorded, "")));

    let copy = Path::new(env!("CARGO_TARGET_TMPDIR")).join("released.sweep");
    std::fs::copy(folder().join("ping.sweep"), &copy).unwrap();
    let arguments = ["sweep", "ping/lossy", "--bug", "H1", "--seeds", "0..20", "--progress"];
    let output = folder().orrery(&[&arguments[..], &[copy.to_str().unwrap()]].concat());
    assert_eq!(output.status.code(), Some(1), "the bug is found");
    let before = std::fs::read(folder().join("ping.sweep")).unwrap();
    assert!(before == std::fs::read(&copy).unwrap(), "no run is made a second time");
}

#[test]
fn scenarios_and_lessons_are_read() {
    printed(&["run", "mine.toml"]);
    printed(&["lesson", "mylesson.toml", "--check"]);
}

/// The file in which the debugger saved the state of a run.
struct Kept;

impl Keeper for Kept {
    fn read(&self, _: &str) -> Option<String> {
        std::fs::read_to_string(folder().join("kept.json")).ok()
    }
    fn write(&self, _: &str, _: Option<&str>) -> Result<(), String> {
        Ok(())
    }
    fn plan_of(&self, _: &Case) -> Result<String, String> {
        Err(String::from("nothing is kept here"))
    }
    fn items_of(&self, token: &str, plan: &str) -> Result<Vec<Item<Json>>, String> {
        let plan = PlanFile::from_text("kept", plan).map_err(|errors| errors.plain())?;
        let token: Token = token.parse().map_err(|error| format!("{error}"))?;
        let resolved = token.resolve(&Catalogue::builtin()).map_err(|error| error.to_string())?;
        let case = case(&resolved.0.with_plan(plan), resolved.1, &registry());
        Ok(case.interventions)
    }
}

fn case(scenario: &Scenario, seed: u64, registry: &Registry) -> Case {
    let case = scenario.case(registry, Some(seed), &[], &[]);
    case.unwrap_or_else(|errors| panic!("{}", errors.plain()))
}

#[test]
fn a_run_is_found_as_the_debugger_left_it() {
    let registry = registry();
    let scenario = Catalogue::builtin().load("ping/lossy").unwrap();
    let case = case(&scenario, scenario.default_seed(), &registry);
    let subject = registry.get("ping").unwrap();
    assert_eq!(subject.run(&case, &RunOptions::default()).unwrap().verdict, Verdict::Pass);
    let files = Files { keeper: Some(Rc::new(Kept)), ..Files::default() };
    let session = subject.begin(&case).unwrap();
    let mut model = Model::new(session, Settings::default()).with_files(files);
    model.resume();
    while model.is_busy() {
        update(&mut model, Action::Tick);
    }
    assert_eq!((model.cursor(), model.branches.all().len()), (13, 2));
    assert_eq!(model.branches.here().name, "crash n3");
    assert_eq!(model.watches.stops.len(), 2);
}

/// A copy of the files of a release, which commands may change.
fn files_of(release: &str) -> Folder {
    let copy = Folder::private();
    let mut command = copy.sh();
    command.args(["-c", r#"cp -R "$0"/. ."#]).arg(folder().join(release));
    assert!(command.status().unwrap().success());
    copy
}

#[test]
fn scenarios_plans_lessons_and_failures_of_each_release_run() {
    for files in RELEASES.map(files_of) {
        for command in ["run long.toml", "run short.toml", "lesson lesson.toml --check"] {
            assert_code(&files.typed(command), 0, command);
        }
        assert!(out(&files.typed("export jsonl play.plan.toml")).contains(r#""crash n1""#));
        let failure = out(&files.typed("run saved-failure.toml"));
        assert!(failure.starts_with("fail  Leader Completeness"), "{failure}");
    }
    assert_code(&files_of("0.1.8").typed("run adaptive.toml"), 3, "a file without clients");
}

#[test]
fn a_sweep_and_a_hunt_of_each_release_go_on() {
    let sweep =
        |shard, file| format!("sweep short.toml --seeds 0..4 --shard {shard} --progress {file}");
    for files in RELEASES.map(files_of) {
        let resumed = err(&files.typed(&sweep("1/2", "short.sweep")));
        assert!(resumed.contains("has 2 of 2 runs"), "{resumed}");
        files.typed(&sweep("2/2", "second.sweep"));
        let merged = support::printed(&files.typed("merge short.sweep second.sweep"), 0);
        assert!(merged.contains("4 runs"), "{merged}");

        let hunt = "hunt short.toml --events 3000 --progress short.hunt";
        let resumed = err(&files.typed(hunt));
        assert!(resumed.contains("short.hunt has "), "{resumed}");
        files.write("short.toml", &files.read("short.toml").replace("nodes = 3", "nodes = 5"));
        assert_refused(&files.typed(hunt), "belongs to a hunt with other scenarios");
        assert_code(&files.typed(&sweep("1/2", "short.sweep")), 2, "the sweep of another scenario");
    }
}

#[test]
fn a_cluster_of_each_release_is_merged() {
    for (release, events) in [("0.1.8", "213 events"), ("0.2.0", "316 events")] {
        let merged = support::printed(&files_of(release).typed("merge cluster"), 0);
        assert!(merged.contains(events) && merged.contains("linearizable"), "{merged}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_course_of_each_release_is_graded_again_and_its_working_folder_is_tested() {
    for files in RELEASES.map(files_of) {
        let course = Folder::at(files.join("course"));
        assert_code(&course.typed("grade submissions --allow-unisolated"), 0, "grade");
        let marks = course.read("marks/marks.csv");
        assert!(marks.contains("ada,10,100"), "{marks}");
        let tested = support::printed(&Folder::at(course.join("work")).typed("test"), 0);
        assert!(tested.contains("10 of 10"), "{tested}");
    }
}

#[test]
fn groups_of_0_2_0_run() {
    let report = support::printed(&files_of("0.2.0").typed("run groups/scenario.toml"), 0);
    assert!(report.contains("coordinator"), "{report}");
}
