use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::Command;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use orrery_sandbox::{Launch, Process, Silence, gaps};

pub(crate) fn launch(command: &[&str]) -> Launch {
    let command = command.iter().map(ToString::to_string).collect();
    Launch { command, ..Launch::default() }
}

pub(crate) fn shell(script: &str) -> Launch {
    launch(&["sh", "-c", script])
}

/// Runs the interpreter itself, since a shim such as pyenv's is slow to start.
pub(crate) fn python(script: &str) -> Launch {
    static PYTHON: LazyLock<String> = LazyLock::new(|| {
        unisolated(&launch(&["python3", "-c", "import sys; print(sys.executable)"]))
    });
    launch(&[&PYTHON, "-uSc", script])
}

pub(crate) fn start(launch: &Launch) -> Process {
    Process::start(launch).unwrap()
}

/// What the same command prints without isolation.
pub(crate) fn unisolated(launch: &Launch) -> String {
    let folder = Scratch::new();
    let mut command = Command::new(&launch.command[0]);
    let output = command.args(&launch.command[1..]).current_dir(&folder.0).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
}

/// A deadline that only a failing test reaches.
pub(crate) fn patience() -> Instant {
    Instant::now() + Duration::from_mins(1)
}

pub(crate) fn soon() -> Instant {
    Instant::now() + Duration::from_millis(20)
}

#[track_caller]
pub(crate) fn line(process: &mut Process) -> String {
    match process.receive(patience()) {
        Ok(line) => line,
        Err(silence) => panic!("{silence:?}: {}", process.take_stderr()),
    }
}

#[track_caller]
pub(crate) fn ending(process: &mut Process) -> String {
    match process.receive(patience()) {
        Err(Silence::Ended { how, .. }) => how,
        other => panic!("{other:?}: {}", process.take_stderr()),
    }
}

#[track_caller]
pub(crate) fn eventually(mut condition: impl FnMut() -> bool) {
    let deadline = patience();
    while !condition() {
        assert!(Instant::now() < deadline, "the condition never held");
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Whether the system reports a gap about `topic`. The test's output then shows it.
pub(crate) fn is_gap(topic: &str) -> bool {
    let gap = gaps().into_iter().find(|gap| gap.contains(topic));
    gap.inspect(|gap| writeln!(io::stderr().lock(), "not isolated here: {gap}").unwrap()).is_some()
}

/// A folder outside that of any process.
pub(crate) struct Scratch(PathBuf);

impl Scratch {
    pub(crate) fn new() -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let name =
            format!("sandbox-{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let path = std::env::temp_dir().join(name);
        fs::create_dir(&path).unwrap();
        Self(path)
    }

    pub(crate) fn path(&self, name: &str) -> String {
        self.0.join(name).display().to_string()
    }

    pub(crate) fn file(&self, name: &str, text: &str) -> String {
        fs::write(self.path(name), text).unwrap();
        self.path(name)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
