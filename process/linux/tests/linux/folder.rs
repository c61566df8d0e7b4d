//! A temporary folder with a compiled program and a few files.

use std::fs;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

use orrery_linux::{HOME, Spec};
use tempfile::TempDir;

const PATH: &str = "/usr/bin:/bin";

pub(crate) struct Folder(TempDir);

impl Folder {
    pub(crate) fn new() -> Self {
        let folder = Self(TempDir::new().unwrap());
        for name in ["a", "b", "c", "d", "e", "f", "g", "one/x", "two/x"] {
            let file = folder.path().join("real").join(name);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, name).unwrap();
        }
        symlink("a", folder.path().join("real/link")).unwrap();
        folder
    }

    pub(crate) fn with(program: &str) -> Self {
        let folder = Self::new();
        let source = format!("{}/tests/linux/programs/{program}.c", env!("CARGO_MANIFEST_DIR"));
        let mut compiler = Command::new("cc");
        compiler.args(["-w", "-pthread", &source, "-o", program]).current_dir(folder.path());
        assert!(compiler.status().expect("`cc` links Rust programs too").success());
        folder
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
