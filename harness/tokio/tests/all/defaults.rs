//! What an `App` gets if it sets no constant, and what a system without seccomp gets.

use std::path::Path;
use std::process::{Command, Output};

use orrery_tokio::prelude::*;
use seccompiler::{BpfProgram, SeccompAction, SeccompFilter};

use crate::support::assert_has;

/// Fails unless exactly the system's files are visible, and it has empty temporary folders.
struct Looker;

impl App for Looker {
    type Config = ();
    type Operation = ();
    type Output = ();
    type View = ();

    async fn main(_: Host<Self>) -> Result {
        assert!(Path::new("/etc/passwd").exists());
        for path in ["Cargo.toml", concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml"), "bin"] {
            assert!(!Path::new(path).exists(), "the node sees {path}");
        }
        assert_eq!(std::fs::read_dir("/tmp")?.count(), 0);
        tempfile::tempdir()?;
        std::fs::write("/var/tmp/file", "text")?;
        Ok(())
    }
}

#[test]
fn only_the_files_of_the_system_are_visible_on_threads() {
    let test = orrery_tokio::sweep::<Looker>(()).nodes(1).faults(faults::none());
    assert!(test.find(0..1).unwrap().is_none());
}

#[test]
fn only_the_files_of_the_system_are_visible_in_processes() {
    let test = orrery_tokio::sweep_processes::<Looker>(()).nodes(1).faults(faults::none());
    assert!(test.find(0..1).unwrap().is_none());
}

/// The command that runs one of the two tests above in a new process.
fn test_on(placement: &str) -> Command {
    let mut command = Command::new(std::env::current_exe().unwrap());
    let name = format!("defaults::only_the_files_of_the_system_are_visible_{placement}");
    command.args([&name, "--exact"]).env_remove("ORRERY_WITHOUT_SECCOMP");
    command
}

#[track_caller]
fn assert_prints(output: &Output, parts: &[&str]) {
    assert_has(&String::from_utf8_lossy(&output.stdout), parts);
}

#[test]
fn a_package_among_the_folders_of_the_system_is_hidden() {
    // `/usr/local/bin` exists on each usual system.
    for placement in ["on_threads", "in_processes"] {
        assert_prints(
            &test_on(placement).current_dir("/usr/local").output().unwrap(),
            &["1 passed"],
        );
    }
}

/// Runs the command as on a system that has no seccomp. Only the new thread and its children are affected.
fn without_seccomp(command: &mut Command) -> Output {
    let run = || {
        let missing = SeccompAction::Errno(libc::ENOSYS.cast_unsigned());
        let calls = [(libc::SYS_seccomp, vec![])].into();
        let processor = std::env::consts::ARCH.try_into().unwrap();
        let filter = SeccompFilter::new(calls, SeccompAction::Allow, missing, processor).unwrap();
        seccompiler::apply_filter(&BpfProgram::try_from(filter).unwrap()).unwrap();
        command.output().unwrap()
    };
    std::thread::scope(|scope| scope.spawn(run).join().unwrap())
}

#[test]
fn processes_without_seccomp_are_refused_unless_the_user_allows_them() {
    let refused = without_seccomp(&mut test_on("in_processes"));
    assert_prints(&refused, &["1 failed", "need a seccomp filter", "ORRERY_WITHOUT_SECCOMP=1"]);
    let allowed = without_seccomp(test_on("in_processes").env("ORRERY_WITHOUT_SECCOMP", "1"));
    assert_prints(&allowed, &["1 passed"]);
    assert_prints(&without_seccomp(&mut test_on("on_threads")), &["1 passed"]);
}
