//! What crashes and errors of the disk leave of files, and where crashes come.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::thread::sleep;

use orrery_harness::RunOptions;
use orrery_sim::plan::{Action, DiskFault, Item, Target};
use orrery_sim::testing::{at, item};
use orrery_sim::{Probability, Setup, World};
use orrery_tokio::FileSystem;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

use super::{millis, reboot};

const PAGE: u64 = 4096;

/// What the first start does after 200 ms, to a durable file with one page of `a`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum DiskOperation {
    Appends,
    GrowsAndWritesHeader,
    Replaces,
    CreatesAndSyncs,
    RepeatsSync,
    RepeatsWrite,
    FillsDisk,
}

struct Files<const IS_EXT4: bool, const HANDLES_ERRORS: bool = true>;
type Posix = Files<false>;
type Ext4 = Files<true>;

impl<const IS_EXT4: bool, const HANDLES_ERRORS: bool> App for Files<IS_EXT4, HANDLES_ERRORS> {
    type Config = DiskOperation;
    type Operation = ();
    type Output = ();
    /// The first byte of each page.
    type View = String;

    const FILE_SYSTEM: FileSystem = if IS_EXT4 { FileSystem::Ext4 } else { FileSystem::Posix };
    const HANDLES_DISK_ERRORS: bool = HANDLES_ERRORS;

    fn blocking_main(host: Host<Self>) -> Result {
        if host.incarnation() == 0 {
            act(*host.config())?;
        }
        let bytes = fs::read("newer").or_else(|_| fs::read("data"))?;
        let letters: String =
            bytes.chunks(PAGE as usize).map(|page| char::from(page[0].max(b'0'))).collect();
        host.show_blocking(move || letters.clone());
        Ok(())
    }
}

fn act(operation: DiskOperation) -> std::io::Result<()> {
    let file = File::create("data")?;
    file.write_all_at(b"a", 0)?;
    file.sync_all()?;
    File::open("/")?.sync_all()?;
    sleep(millis(200));
    match operation {
        DiskOperation::Appends => file.write_all_at(b"b", PAGE),
        DiskOperation::GrowsAndWritesHeader => {
            file.set_len(2 * PAGE).and_then(|()| file.write_all_at(b"b", 0))
        }
        DiskOperation::Replaces => fs::write("next", "b").and_then(|()| fs::rename("next", "data")),
        DiskOperation::CreatesAndSyncs => {
            fs::write("newer", "b").and_then(|()| File::open("newer")?.sync_all())
        }
        DiskOperation::RepeatsSync | DiskOperation::RepeatsWrite => {
            let other = File::open("data")?;
            file.write_all_at(b"b", 0)?;
            assert!(file.sync_all().is_err());
            sleep(millis(150));
            assert!(other.sync_all().is_err(), "each open file gets the error");
            if operation == DiskOperation::RepeatsWrite {
                file.write_all_at(b"any byte of the page", 1_000)?;
            }
            file.sync_all()
        }
        DiskOperation::FillsDisk => {
            assert_eq!(file.write_at(&[b'b'; 5_000], 0)?, PAGE as usize);
            assert_eq!(
                file.write_at(b"c", PAGE).unwrap_err().kind(),
                std::io::ErrorKind::StorageFull
            );
            sleep(millis(150));
            file.write_all_at(b"d", PAGE)
        }
    }
}

fn outcomes<A>(operation: DiskOperation, plan: &[Item<()>], seeds: u64) -> Vec<String>
where
    A: App<Config = DiskOperation, Operation = (), Output = (), View = String>,
{
    let outcome = |seed| {
        let mut setup = Setup::new(seed, vec![operation]);
        setup.disk.torn = Probability::ratio(1, 2);
        setup.disk.reordered = Probability::ratio(1, 2);
        setup.plan.items = plan.to_vec();
        let mut world = World::<Isolated<A>>::new(setup).unwrap();
        while world.step(at(1_000)).unwrap().is_some() {}
        world.node(NodeId(1)).unwrap().to_string()
    };
    (0..seeds).map(outcome).collect::<BTreeSet<_>>().into_iter().collect()
}

fn for_a_while(fault: DiskFault) -> Vec<Item<()>> {
    let disk = |fault| Action::Disk { node: Target::Node(NodeId(1)), fault };
    vec![item(150, disk(fault)), item(300, disk(DiskFault::Mend))]
}

#[test]
fn a_header_can_survive_without_its_length() {
    assert_eq!(
        outcomes::<Ext4>(DiskOperation::GrowsAndWritesHeader, &reboot(), 80),
        ["a", "a0", "b", "b0"]
    );
}

#[test]
fn ext4_keeps_no_append_without_its_data() {
    assert_eq!(outcomes::<Posix>(DiskOperation::Appends, &reboot(), 60), ["a", "a0", "ab"]);
    assert_eq!(outcomes::<Ext4>(DiskOperation::Appends, &reboot(), 60), ["a", "ab"]);
}

#[test]
fn ext4_keeps_no_replacement_without_its_data() {
    assert!(outcomes::<Posix>(DiskOperation::Replaces, &reboot(), 60).contains(&String::new()));
    assert_eq!(outcomes::<Ext4>(DiskOperation::Replaces, &reboot(), 60), ["a", "b"]);
}

#[test]
fn ext4_keeps_the_name_of_a_synced_file() {
    assert_eq!(outcomes::<Posix>(DiskOperation::CreatesAndSyncs, &reboot(), 20), ["a", "b"]);
    assert_eq!(outcomes::<Ext4>(DiskOperation::CreatesAndSyncs, &reboot(), 20), ["b"]);
}

#[test]
fn a_failed_sync_drops_its_pages_until_they_are_written_again() {
    let plan = [for_a_while(DiskFault::Error), reboot()].concat();
    assert_eq!(outcomes::<Posix>(DiskOperation::RepeatsSync, &plan, 10), ["a", "b"]);
    assert_eq!(outcomes::<Posix>(DiskOperation::RepeatsWrite, &plan, 10), ["b"]);
    // A process that stops leaves the page cache as it is.
    assert_eq!(outcomes::<Files<false, false>>(DiskOperation::RepeatsSync, &plan, 10), ["b"]);
}

#[test]
fn a_write_finds_the_disk_full() {
    assert_eq!(
        outcomes::<Posix>(DiskOperation::FillsDisk, &for_a_while(DiskFault::Full), 1),
        ["bd"]
    );
}

/// It replaces a file in two steps, once and without a pause, so no crash at a random time comes between them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Gap {
    Never,
    InFirstStart,
    InRecovery,
    AmongAppends,
}

impl App for Gap {
    type Config = Self;
    type Operation = ();
    type Output = ();
    type View = ();

    fn blocking_main(host: Host<Self>) -> Result {
        assert!(!fs::exists("old")? || fs::exists("index")?, "the index is gone");
        let replace = |when| {
            fs::write("new", "")?;
            if *host.config() == when {
                fs::rename("index", "old")?;
            }
            fs::rename("new", "index")?;
            File::open("/")?.sync_all()
        };
        let is_first = !fs::exists("index")?;
        let index = File::create("index")?;
        replace(if is_first { Self::InFirstStart } else { Self::InRecovery })?;
        for offset in 0..30 {
            sleep(millis(10));
            index.write_all_at(b"x", offset)?;
        }
        Ok(replace(Self::AmongAppends)?)
    }
}

#[test]
fn crashes_come_between_the_calls_of_a_program() {
    for gap in [Gap::Never, Gap::InFirstStart, Gap::InRecovery, Gap::AmongAppends] {
        let test = orrery_tokio::sweep_processes::<Gap>(gap).nodes(1).faults_for(secs(1));
        let (subject, mut case) = test.faults(faults::none().and(Crash)).built();
        let seeds = if gap == Gap::Never { 20 } else { 100 };
        let failure = (0..seeds).find_map(|seed| {
            case.seed = seed;
            subject.run(&case, &RunOptions::default()).unwrap().violation
        });
        match failure {
            Some(failure) => {
                assert!(gap != Gap::Never && failure.facts[0].contains("is gone"), "{failure:?}");
            }
            None => assert_eq!(gap, Gap::Never),
        }
    }
}
