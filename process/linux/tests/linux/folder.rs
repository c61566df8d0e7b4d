//! A temporary folder with a compiled program and a few files.

use std::fs;
use std::io::{Write as _, stderr};
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use orrery_linux::{HOME, Spec, check_system};
use tempfile::TempDir;

const PATH: &str = "/usr/bin:/bin";

pub(crate) struct Folder(TempDir);

/// Otherwise the test is skipped: this says so, and fails if `CI` is set.
#[expect(clippy::disallowed_methods, reason = "the machine decides which tests can run")]
fn can_trace() -> bool {
    let Err(reason) = check_system() else { return true };
    assert!(std::env::var_os("CI").is_none(), "CI skips no test, but {reason}");
    // The test runner would hide what `eprintln!` prints.
    let _ = writeln!(
        stderr(),
        "skipped: {}, because {reason}",
        std::thread::current().name().unwrap_or("a test")
    );
    false
}

impl Folder {
    /// `None` where programs cannot be traced.
    pub(crate) fn new() -> Option<Self> {
        if !can_trace() {
            return None;
        }
        let folder = Self(TempDir::new().unwrap());
        for name in ["a", "b", "c", "d", "e", "f", "g", "one/x", "two/x"] {
            let file = folder.path().join("real").join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, name).unwrap();
        }
        symlink("a", folder.path().join("real/link")).unwrap();
        Some(folder)
    }

    pub(crate) fn with(program: &str) -> Option<Self> {
        let folder = Self::new()?;
        let source = format!("{}/tests/linux/programs/{program}.c", env!("CARGO_MANIFEST_DIR"));
        let mut compiler = Command::new("cc");
        compiler.args(["-w", "-pthread", &source, "-o", program]).current_dir(folder.path());
        assert!(compiler.status().expect("`cc` links Rust programs too").success());
        Some(folder)
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    pub(crate) fn spec(&self, command: &str) -> Spec {
        spec_in(self.path(), command)
    }

    /// What a program prints on the real machine.
    pub(crate) fn run_for_real(&self, program: &str) -> Vec<String> {
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!("umask 022; ulimit -c 0; IS_REAL=1 ./{program} 2>&1")]);
        let output = shell.env_clear().env("PATH", PATH).current_dir(self.path()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).lines().map(String::from).collect()
    }

    /// Each path with the time of its last change, and its content.
    pub(crate) fn snapshot(&self) -> Vec<(PathBuf, [i64; 2], Vec<u8>)> {
        let mut all = vec![];
        let mut unseen = vec![self.path().to_owned()];
        while let Some(path) = unseen.pop() {
            let status = path.symlink_metadata().unwrap();
            if status.is_dir() {
                unseen.extend(path.read_dir().unwrap().map(|entry| entry.unwrap().path()));
            }
            let content = fs::read(&path).unwrap_or_default();
            all.push((path, [status.ctime(), status.ctime_nsec()], content));
        }
        all.sort();
        all
    }

    /// The folder in `/proc` of each real process that runs the program.
    pub(crate) fn processes(&self) -> Vec<PathBuf> {
        let own = self.path().canonicalize().unwrap();
        let all = fs::read_dir("/proc").unwrap().flatten().map(|entry| entry.path());
        all.filter(|path| {
            path.join("exe").read_link().is_ok_and(|program| program.starts_with(&own))
        })
        .collect()
    }
}

pub(crate) fn spec_in(folder: &Path, command: &str) -> Spec {
    let mut spec = Spec::default();
    spec.command = command.into();
    spec.environment = vec![("PATH".into(), PATH.into())];
    spec.software =
        ["/bin", "/lib", "/lib64", "/usr", "/etc/ld.so.cache"].map(PathBuf::from).into();
    spec.mounts = vec![(HOME.into(), folder.into())];
    spec
}
