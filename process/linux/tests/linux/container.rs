//! A seed gives the same run under the seccomp filter of a container.

use std::fs;
use std::path::Path;
use std::process::Command;

use seccompiler::{BpfProgram, SeccompAction, SeccompFilter, TargetArch};

use crate::engine::Run;
use crate::folder::{Folder, spec_in};

const LINKINGS: [&str; 4] = ["-pie", "-no-pie", "-static", "-static-pie"];

/// Denies some of the calls that the default profile of Docker 20.10 does, for this thread and all that it starts.
fn enter_container() {
    for (call, errno) in [
        (libc::SYS_personality, libc::EPERM),
        (libc::SYS_get_mempolicy, libc::EPERM),
        (libc::SYS_process_vm_readv, libc::EPERM),
        (libc::SYS_process_vm_writev, libc::EPERM),
        (libc::SYS_clone3, libc::ENOSYS),
    ] {
        let denial = SeccompAction::Errno(errno as u32);
        let filter = SeccompFilter::new(
            [(call, vec![])].into(),
            SeccompAction::Allow,
            denial,
            TargetArch::x86_64,
        );
        seccompiler::apply_filter(&BpfProgram::try_from(filter.unwrap()).unwrap()).unwrap();
    }
}

/// All that the programs do, with each of their calls.
fn transcript(folder: &Path) -> String {
    let mut spec = spec_in(folder, "for program in addresses-*; do ./$program; done");
    spec.shows_calls = true;
    let run = Run::of(spec);
    assert_eq!(run.output().iter().filter(|line| **line == "done").count(), LINKINGS.len());
    format!("{:#?}", run.turns)
}

/// The test starts itself again, because a process finds out only once what its system allows.
#[test]
#[expect(clippy::disallowed_methods, reason = "these processes are real")]
#[ignore = "needs tracing"]
fn addresses_and_calls_are_the_same_in_a_container() {
    const FOLDER: &str = "ORRERY_TEST_FOLDER";
    if let Some(folder) = std::env::var_os(FOLDER) {
        enter_container();
        fs::write(Path::new(&folder).join("inside"), transcript(folder.as_ref())).unwrap();
        return;
    }
    let folder = Folder::new();
    let compile = |arguments: &[&str]| {
        let mut compiler = Command::new("cc");
        compiler.args(["-w", "-pthread"]).args(arguments).current_dir(folder.path());
        assert!(compiler.status().unwrap().success());
    };
    compile(&[
        "-fPIE",
        "-c",
        concat!(env!("CARGO_MANIFEST_DIR"), "/tests/linux/programs/addresses.c"),
    ]);
    for linking in LINKINGS {
        compile(&[linking, "addresses.o", "-o", &format!("addresses{linking}")]);
    }
    let outside = transcript(folder.path());

    let mut test = Command::new(std::env::current_exe().unwrap());
    test.args(["--ignored", "addresses_and_calls_are_the_same_in_a_container"]);
    let output = test.env(FOLDER, folder.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let inside = fs::read_to_string(folder.path().join("inside")).unwrap();
    for (inside, outside) in inside.lines().zip(outside.lines()) {
        assert_eq!(inside, outside);
    }
    assert_eq!(inside.len(), outside.len());
}
