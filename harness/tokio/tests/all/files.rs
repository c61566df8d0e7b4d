//! Files and the journal, and what crashes leave of them.

use std::collections::BTreeSet;

use orrery_sim::plan::{Action, DiskFault};
use orrery_sim::testing::{at, crash, item, node, restart};
use orrery_sim::{Node, Probability, World};
use orrery_tokio::fs::{self, File};
use tokio::io::AsyncWriteExt;

use crate::support::{N1, Program, diaries, diary, program, run_until, say, setup, sleep};

/// What `n1` says after a crash, for many seeds. A second crash may change only what was in the page cache.
fn after_a_crash(program: Program, torn: Probability, reordered: Probability) -> Vec<String> {
    let mut said = BTreeSet::new();
    for [(was_killed, first), (is_killed, second)] in after_two_crashes(program, torn, reordered) {
        assert!(first == second || was_killed && !is_killed, "{first}, and then {second}");
        said.extend([first, second]);
    }
    said.into_iter().collect()
}

/// For each crash, whether it left the page cache, and what `n1` says then.
fn after_two_crashes(
    program: Program,
    torn: Probability,
    reordered: Probability,
) -> BTreeSet<[(bool, String); 2]> {
    let outcome = |seed| {
        let plan = vec![
            item(100, crash(1)),
            item(200, restart(1)),
            item(300, crash(1)),
            item(400, restart(1)),
        ];
        let mut setup = setup(program, plan);
        (setup.seed, setup.disk.torn, setup.disk.reordered) = (seed, torn, reordered);
        let mut world = World::new(setup).unwrap();
        [99, 299].map(|millis| {
            run_until(&mut world, millis);
            let is_killed = world.node(N1).unwrap().keeps_unsynced_writes();
            run_until(&mut world, millis + 200);
            (is_killed, diary(&world, 1).join(" "))
        })
    };
    (0..160).map(outcome).collect()
}

const NEVER: Probability = Probability::NEVER;

const APPENDS: Program = program!(|host| {
    if host.incarnation() == 0 {
        let mut file = File::create("log").await?;
        File::open(".").await?.sync_all().await?;
        file.write_all(b"A").await?;
        file.sync_all().await?;
        file.write_all(b"bb").await?;
        file.write_all(b"cc").await?;
    }
    say!("{}", fs::read_to_string("log").await?);
});

#[test]
fn unsynced_writes_are_lost_torn_or_reordered_as_the_disk_says() {
    let always = Probability::ratio(1, 1);
    assert_eq!(after_a_crash(APPENDS, NEVER, NEVER), ["A", "Abb", "Abbcc"]);
    assert_eq!(after_a_crash(APPENDS, always, NEVER), ["A", "Ab", "Abb", "Abbc", "Abbcc"]);
    assert_eq!(after_a_crash(APPENDS, NEVER, always), ["A", "A\0\0cc", "Abb", "Abbcc"]);
}

#[test]
fn unsynced_writes_survive_the_process_but_not_the_machine() {
    let mut outcomes = after_two_crashes(APPENDS, Probability::ratio(1, 1), NEVER);
    outcomes.retain(|[(is_killed, _), _]| *is_killed);
    assert!(outcomes.iter().all(|[(_, first), _]| first == "Abbcc"), "{outcomes:?}");
    assert!(outcomes.iter().any(|[_, (_, second)]| second == "A"), "{outcomes:?}");
}

#[test]
fn synced_links_permissions_and_times_survive_a_crash() {
    let program = program!(|host| {
        if host.incarnation() == 0 {
            fs::DirBuilder::new().mode(0o700).create("d").await?;
            let file = File::options().write(true).create(true).mode(0o600).open("f").await?;
            sleep(1).await;
            file.set_len(1).await?;
            file.sync_all().await?;
            fs::symlink("f", "synced").await?;
            fs::sync_dir(".").await?;
            fs::symlink("f", "unsynced").await?;
        }
        let (folder, file) = (fs::metadata("d").await?, fs::metadata("synced").await?);
        assert!(file.created()? < file.modified()?);
        say!("{:o} {:o}", folder.permissions().mode(), file.permissions().mode());
        say!("{}", fs::try_exists("unsynced").await?);
    });
    assert_eq!(after_a_crash(program, NEVER, NEVER), ["40700 100600 false", "40700 100600 true"]);
}

#[test]
fn a_restart_logs_what_the_sync_of_another_file_has_not_saved() {
    let program = program!(|host| {
        if host.incarnation() == 0 {
            fs::write("/data", "abc").await?;
            fs::sync_dir("/").await?;
            File::create("/new").await?.sync_all().await?;
        }
        say!("{}", fs::read("/data").await?.is_empty());
        say!("{}", !fs::try_exists("/new").await?);
    });
    let mut outcomes = BTreeSet::new();
    for seed in 0..60 {
        let mut setup = setup(program, vec![item(100, crash(1)), item(200, restart(1))]);
        setup.seed = seed;
        let mut world = World::new(setup).unwrap();
        run_until(&mut world, 150);
        while world.node(N1).is_none() {
            world.step(at(200)).unwrap().expect("the restart");
        }
        let log = world.node(N1).unwrap().printed();
        let told =
            ["file was not synced: write `abc` to /data", "folder was not synced: create /new"]
                .map(|loss| log.contains(loss).to_string());
        run_until(&mut world, 300);
        assert_eq!(diary(&world, 1), told, "seed {seed}");
        outcomes.insert(told);
    }
    assert_eq!(outcomes.len(), 4);
}

#[test]
fn direct_io_needs_whole_sectors() {
    let program = program!(|_| {
        let file = File::options().write(true).create(true).direct_io(true).open("f").await?;
        for (length, offset) in [(512, 512), (511, 0), (512, 1)] {
            say!("{}", file.write_at(&vec![0; length], offset).await.is_ok());
        }
    });
    assert_eq!(diaries(program, vec![])[0], ["true", "false", "false"]);
}

#[test]
fn a_file_that_is_renamed_without_a_sync_may_be_empty() {
    let program = program!(|host| {
        if host.incarnation() == 0 {
            fs::write("careless.new", "new").await?;
            let mut file = File::create("careful.new").await?;
            file.write_all(b"new").await?;
            file.sync_all().await?;
            fs::rename("careless.new", "careless").await?;
            fs::rename("careful.new", "careful").await?;
            File::open(".").await?.sync_all().await?;
        }
        say!(
            "{:?} {:?}",
            fs::read_to_string("careful").await?,
            fs::read_to_string("careless").await?
        );
    });
    assert_eq!(after_a_crash(program, NEVER, NEVER), [r#""new" """#, r#""new" "new""#]);
}

#[test]
fn the_journal_keeps_whole_records_in_order() {
    let program = program!(|host| {
        let journal = host.journal();
        if host.incarnation() == 0 {
            journal.append("A");
            journal.sync().await?;
            journal.append("bb");
            journal.append("cc");
        }
        say!("{}", journal.records().concat().escape_ascii());
    });
    let half = Probability::ratio(1, 2);
    assert_eq!(after_a_crash(program, half, half), ["A", "Abb", "Abbcc"]);
}

#[test]
fn a_sync_takes_the_time_of_the_disk_and_returns_its_errors() {
    let program = program!(|_| {
        let mut file = File::create("log").await?;
        for _ in 0..2 {
            file.write_all(b"x").await?;
            let start = tokio::time::Instant::now();
            let synced = file.sync_data().await.map_err(|error| error.kind());
            say!("{synced:?} {:?}", start.elapsed());
            sleep(100).await;
        }
    });
    let full = Action::Disk { node: node(1), fault: DiskFault::Full };
    assert_eq!(diaries(program, vec![item(50, full)])[0], ["Ok(()) 5ms", "Err(StorageFull) 5ms"]);
}
