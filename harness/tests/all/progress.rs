//! Interrupted sweeps and sweeps in parts give the same report as a whole sweep, byte for byte.

use std::ops::Range;
use std::path::{Path, PathBuf};

use orrery_harness::case::Case;
use orrery_harness::registered;
use orrery_harness::sweep::SweepReport;
use orrery_search::sweep::{
    Follower, ProgressError, Shard, SweepOptions, is_progress, merge, sweep,
};

use crate::support::{Registered, case, swarm};
use orrery_sim::SimTime;

const OPTIONS: SweepOptions<'static> =
    SweepOptions { jobs: 3, stops_at_failure: false, failures_shown: 4, progress: &|_, _| {} };

/// A case of which some seeds fail. The runs end before most clients have read a stale value.
fn stale() -> Case {
    let stop_at = SimTime::from_nanos(90_000_000);
    Case { bugs: vec![String::from("STALE")], swarm: Some(swarm()), stop_at, ..case(0) }
}

/// An empty folder for one test.
pub(crate) fn folder(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join("progress").join(name);
    // An earlier run may have left it.
    let _ = std::fs::remove_dir_all(&path);
    std::fs::create_dir_all(&path).unwrap();
    path
}

fn token(seed: u64) -> String {
    format!("t{seed}")
}

/// Makes the missing runs of a part of a sweep.
fn go_on(
    case: &Case,
    (seeds, shard): (Range<u64>, &str),
    path: &Path,
    options: &SweepOptions<'_>,
) -> Result<SweepReport, ProgressError> {
    let subject = registered::<Registered>();
    let sweep = subject.sweep(case, seeds, shard.parse().unwrap(), options);
    let sweep =
        sweep.kept_in(path, case.scenario.clone() + &case.bugs.concat(), String::from("1"))?;
    Ok(sweep.run(&token).unwrap())
}

fn problem<T>(result: Result<T, ProgressError>) -> String {
    result.err().expect("it is refused").0
}

#[test]
#[ignore = "needs an optimised build"]
fn a_sweep_goes_on_wherever_it_was_cut_off() {
    let (case, path) = (stale(), folder("cut").join("a.sweep"));
    let whole = sweep(&registered::<Registered>(), &case, &token, 3..60, &OPTIONS).unwrap();
    assert!(4 < whole.failed && whole.failed < 57, "{whole:?}");
    assert_eq!(go_on(&case, (3..60, "1/1"), &path, &OPTIONS).unwrap(), whole);
    let text = std::fs::read(&path).unwrap();
    let ends: Vec<usize> = (0..text.len()).filter(|place| text[*place] == b'\n').collect();
    assert_eq!(ends.len(), 58);
    for cut in
        [0, 1, 40, ends[0], ends[0] + 1, ends[9] - 5, ends[9], ends[9] + 1, ends[57] - 1, ends[57]]
    {
        std::fs::write(&path, &text[..cut]).unwrap();
        assert_eq!(go_on(&case, (3..60, "1/1"), &path, &OPTIONS).unwrap(), whole, "at {cut}");
        assert!(std::fs::read(&path).unwrap() == text, "the file is another after a cut at {cut}");
    }
    // After a power failure, the last line may have the right length but wrong content.
    let mut damaged = text[..=ends[20]].to_vec();
    damaged[ends[20] - 30..ends[20]].fill(0);
    std::fs::write(&path, &damaged).unwrap();
    assert_eq!(go_on(&case, (3..60, "1/1"), &path, &OPTIONS).unwrap(), whole);
}

#[test]
fn damage_in_the_middle_is_told() {
    let (case, path) = (stale(), folder("damage").join("a.sweep"));
    go_on(&case, (0..9, "1/1"), &path, &OPTIONS).unwrap();
    let text = std::fs::read_to_string(&path).unwrap();
    let (head, rest) = text.split_at(text.find("\"seed\":4").unwrap() + 7);
    std::fs::write(&path, format!("{head}5{}", &rest[1..])).unwrap();
    let said = problem(go_on(&case, (0..9, "1/1"), &path, &OPTIONS));
    assert!(said.contains("line 6 of") && said.contains("head -n 5"), "{said}");
}

#[test]
fn a_file_of_another_sweep_is_refused_with_what_would_be_right() {
    let folder = folder("other");
    let (case, path) = (stale(), folder.join("a.sweep"));
    go_on(&case, (0..4, "1/2"), &path, &OPTIONS).unwrap();
    let text = std::fs::read_to_string(&path).unwrap();
    let refused =
        |case: &Case, part: (Range<u64>, &str)| problem(go_on(case, part, &path, &OPTIONS));
    let right = Case { bugs: vec![], ..case.clone() };
    let said = refused(&right, (0..4, "1/2"));
    assert!(
        said.contains("STALE`, not of `") && said.contains("--seeds 0..4 --shard 1/2 --progress"),
        "{said}"
    );
    let said = refused(&case, (0..5, "1/2"));
    assert!(said.contains("covers the seeds 0..4") && said.contains("orrery merge"), "{said}");
    let said = refused(&case, (0..4, "2/2"));
    assert!(said.contains("holds shard 1/2, not 2/2"), "{said}");
    let other_build = Case { event_budget: 5, ..case.clone() };
    let said = refused(&other_build, (0..4, "1/2"));
    assert!(said.contains("another build") && said.contains("start over"), "{said}");
    assert_eq!(std::fs::read_to_string(&path).unwrap(), text, "a refused file stays as it was");

    let notes = folder.join("notes.txt");
    for text in ["my notes", "{\"orrery_recording\":1}\n", "\n"] {
        std::fs::write(&notes, text).unwrap();
        let said = problem(go_on(&case, (0..4, "1/1"), &notes, &OPTIONS));
        assert!(said.contains("is not a progress file") && !is_progress(&notes), "{said}");
        assert_eq!(std::fs::read_to_string(&notes).unwrap(), text);
    }
}

#[test]
fn two_processes_do_not_write_one_file() {
    let (case, path) = (stale(), folder("two").join("a.sweep"));
    let subject = registered::<Registered>();
    let begin = || {
        let sweep = subject.sweep(&case, 0..3, Shard::WHOLE, &OPTIONS);
        sweep.kept_in(&path, String::from("x"), String::from("1"))
    };
    let first = begin().unwrap();
    assert!(Follower::open(&path, 9).unwrap().is_running());
    assert!(problem(begin()).contains("another process is writing"));
    first.run(&token).unwrap();
    assert!(!Follower::open(&path, 9).unwrap().is_running());
    assert_eq!(begin().unwrap().done(), 3);
}

#[test]
fn a_sweep_that_stops_at_a_failure_can_be_gone_on_with() {
    let (case, path) = (stale(), folder("stop").join("a.sweep"));
    let stops = SweepOptions { stops_at_failure: true, ..OPTIONS };
    let stopped = go_on(&case, (0..60, "1/1"), &path, &stops).unwrap();
    let first = stopped.failures[0].seed;
    assert_eq!((stopped.failed, stopped.seeds), (1, [0, first + 1]));
    assert_eq!(go_on(&case, (0..60, "1/1"), &path, &stops).unwrap(), stopped);
    assert!(
        problem(merge(std::slice::from_ref(&path), None, 4))
            .contains(&format!("has {} of 60 runs", first + 1))
    );
    let whole = go_on(&case, (0..60, "1/1"), &path, &OPTIONS).unwrap();
    let plain = sweep(&registered::<Registered>(), &case, &token, 0..60, &OPTIONS).unwrap();
    assert_eq!(whole, plain);
}

/// The progress files of a sweep in this many shards.
fn shards(case: &Case, folder: &Path, seeds: Range<u64>, count: u64) -> Vec<PathBuf> {
    let make = |number: u64| {
        let path = folder.join(format!("{}-{number}-of-{count}.sweep", seeds.start));
        go_on(case, (seeds.clone(), &format!("{number}/{count}")), &path, &OPTIONS).unwrap();
        path
    };
    (1..=count).map(make).collect()
}

#[test]
#[ignore = "needs an optimised build"]
fn any_number_of_shards_in_any_order_merges_into_the_same_bytes() {
    let (case, folder) = (stale(), folder("merge"));
    let one = folder.join("one.sweep");
    let whole = go_on(&case, (5..45, "1/1"), &one, &OPTIONS).unwrap();
    let bytes = std::fs::read(&one).unwrap();
    let out = folder.join("merged.sweep");
    for count in [1, 2, 3, 16, 41] {
        let mut files = shards(&case, &folder, 5..45, count);
        files.reverse();
        files.rotate_left(count as usize / 3);
        let (_, merged) = merge(&files, Some(&out), 4).unwrap();
        assert_eq!(merged, whole, "{count} shards");
        assert!(std::fs::read(&out).unwrap() == bytes, "{count} shards make another file");
    }
    // Sweeps of adjacent ranges merge into one, however each was divided.
    let apart = self::folder("merge-neighbours");
    let files = [shards(&case, &apart, 30..45, 2), shards(&case, &apart, 5..30, 3)].concat();
    assert_eq!(merge(&files, Some(&out), 4).unwrap().1, whole);
    assert!(std::fs::read(&out).unwrap() == bytes);
}

#[test]
fn overlaps_gaps_and_mixtures_are_refused_by_name() {
    let (case, folder) = (stale(), folder("refused"));
    let halves = shards(&case, &folder, 0..6, 2);
    let thirds = shards(&case, &folder, 0..6, 3);
    let next = shards(&case, &folder, 8..10, 1);
    let inner = shards(&case, &folder, 4..8, 1);
    let refused = |files: &[&PathBuf], parts: &[&str]| {
        let files: Vec<PathBuf> = files.iter().map(|path| (*path).clone()).collect();
        let said = problem(merge(&files, None, 4));
        assert!(parts.iter().all(|part| said.contains(part)), "{said}");
    };
    let twice = folder.join("copy.sweep");
    std::fs::copy(&halves[0], &twice).unwrap();
    refused(&[&halves[0], &halves[1], &twice], &["0-1-of-2", "copy.sweep", "both have shard 1/2"]);
    refused(
        &[&halves[0], &thirds[1]],
        &["0-1-of-2.sweep is shard 1/2", "0-2-of-3.sweep is shard 2/3"],
    );
    refused(&[&thirds[2]], &["2 of 3 shards are missing", "--shard 1/3 --progress", "--shard 2/3"]);
    refused(
        &[&halves[1], &halves[0], &next[0]],
        &["the seeds 6..8", "(0..6)", "(8..10)", "--seeds 6..8"],
    );
    refused(&[&halves[1], &halves[0], &inner[0]], &["seeds in common", "(0..6)", "(4..8)"]);

    let text = std::fs::read_to_string(&halves[1]).unwrap();
    let cut = &text[..text.trim_end().rfind('\n').unwrap() + 9];
    std::fs::write(&halves[1], cut).unwrap();
    refused(
        &[&halves[0], &halves[1]],
        &["0-2-of-2.sweep has 2 of 3 runs", "--shard 2/2 --progress"],
    );

    let right = Case { bugs: vec![], ..case.clone() };
    let other = folder.join("right.sweep");
    go_on(&right, (0..6, "2/2"), &other, &OPTIONS).unwrap();
    refused(
        &[&halves[0], &other],
        &["right.sweep and ", "do not belong together: the first is a sweep of `"],
    );
    let other = folder.join("build.sweep");
    go_on(&Case { event_budget: 9, ..case.clone() }, (0..6, "2/2"), &other, &OPTIONS).unwrap();
    refused(&[&halves[0], &other], &["the first was made by another build"]);
    std::fs::write(&other, "").unwrap();
    refused(&[&halves[0], &other], &["build.sweep has no runs yet"]);
}

#[test]
fn who_looks_on_sees_what_is_there() {
    let (case, path) = (stale(), folder("follow").join("a.sweep"));
    go_on(&case, (0..20, "1/1"), &path, &OPTIONS).unwrap();
    let text = std::fs::read(&path).unwrap();
    let middle = text.len() / 2;
    std::fs::write(&path, &text[..middle]).unwrap();
    let mut follower = Follower::open(&path, 9).unwrap();
    let first = follower.read(3).unwrap() + follower.read(99).unwrap();
    assert!(3 < first && first < 19 && follower.runs() == first, "{first}");
    assert_eq!(follower.read(99).unwrap(), 0);
    // The rest of the incomplete line arrives together with the next ones.
    std::fs::write(&path, &text).unwrap();
    assert_eq!(follower.read(99).unwrap() + first, 20);
    let whole = sweep(&registered::<Registered>(), &case, &token, 0..20, &OPTIONS).unwrap();
    let seen = follower.report();
    assert_eq!(
        (seen.failed, &seen.counts, &seen.ledger),
        (whole.failed, &whole.counts, &whole.ledger)
    );
    assert_eq!((&seen.goals, &seen.probes), (&whole.goals, &whole.probes));
}
