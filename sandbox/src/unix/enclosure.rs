//! A process group and a folder that never outlive this program.

use std::fs::{self, DirBuilder, Permissions};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process_group};

/// Cleans up when its input ends. The kernel closes that pipe however this program ends.
/// The second attempt is for unreadable folders, and for files that a dying process still created.
const WATCHDOG: &str = r#"trap '' HUP INT QUIT TERM
read -r _
[ -z "$1" ] || kill -s KILL -- "-$1"
rm -rf -- "$FOLDER" || { chmod -R u+rwx "$FOLDER"; rm -rf -- "$FOLDER"; }"#;

/// Removes a folder when it is dropped, or when this program ends in any other way.
#[derive(Debug)]
pub struct Cleanup {
    _watchdog: Helper,
}

impl Cleanup {
    /// Takes responsibility for removing `folder`.
    ///
    /// # Errors
    ///
    /// Returns an error if no shell can be started.
    pub fn of(folder: &Path) -> io::Result<Self> {
        Ok(Self { _watchdog: Helper::start(shell(WATCHDOG).env("FOLDER", folder))? })
    }
}

/// A process group and its folder. Dropping it kills the group and removes the folder.
#[derive(Debug)]
pub(super) struct Enclosure {
    root: PathBuf,
    watchdog: Helper,
    /// Creates the group, whose number the seccomp filter needs before the process starts.
    /// It is reaped last, so no other group can get the number while anyone might kill it.
    founder: Helper,
}

impl Enclosure {
    pub(super) fn new(files: &[(&str, &str)]) -> io::Result<Self> {
        let root = std::env::temp_dir().canonicalize()?.join(format!("orrery-{:016x}", random()));
        let founder = Helper::start(&mut shell("read -r _"))?;
        // As an argument, the folder's name would expose the watchdog to `pkill -f orrery`.
        let watchdog =
            Helper::start(shell(WATCHDOG).arg(founder.0.id().to_string()).env("FOLDER", &root))?;
        let enclosure = Self { root, watchdog, founder };
        for folder in [&enclosure.root, &enclosure.work(), &enclosure.files()] {
            DirBuilder::new().mode(0o700).create(folder)?;
        }
        for (name, text) in files {
            let path = enclosure.files().join(name);
            fs::create_dir_all(path.parent().expect("the path is inside a folder"))?;
            fs::write(path, text)?;
        }
        Ok(enclosure)
    }

    /// The folder that the process may write in.
    pub(super) fn work(&self) -> PathBuf {
        self.root.join("work")
    }

    /// The folder of the files that were given to the process.
    pub(super) fn files(&self) -> PathBuf {
        self.root.join("files")
    }

    pub(super) fn group(&self) -> Pid {
        Pid::from_child(&self.founder.0)
    }

    pub(super) fn watchdog(&self) -> Pid {
        Pid::from_child(&self.watchdog.0)
    }

    pub(super) fn kill(&self) {
        let _ = kill_process_group(self.group(), Signal::KILL);
    }

    pub(super) fn empty(&self) {
        let Ok(entries) = fs::read_dir(self.work()) else { return };
        for path in entries.flatten().map(|entry| entry.path()) {
            if fs::remove_file(&path).is_err() && fs::remove_dir_all(&path).is_err() {
                unlock(&path);
                let _ = fs::remove_dir_all(&path);
            }
        }
    }
}

/// Gives the owner access to a folder and to the folders in it.
fn unlock(path: &Path) {
    if path.symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
        let _ = fs::set_permissions(path, Permissions::from_mode(0o700));
        for entry in fs::read_dir(path).into_iter().flatten().flatten() {
            unlock(&entry.path());
        }
    }
}

/// A shell that waits for a line. Dropping it sends the line and waits for its end.
#[derive(Debug)]
struct Helper(Child);

impl Helper {
    fn start(command: &mut Command) -> io::Result<Self> {
        command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
        // The helper gets its own process group, so that Ctrl-C does not reach it.
        command.process_group(0).spawn().map(Self)
    }
}

impl Drop for Helper {
    fn drop(&mut self) {
        if let Some(mut input) = self.0.stdin.take() {
            let _ = input.write_all(b"\n");
        }
        let _ = self.0.wait();
    }
}

/// A command that runs `script`. Further arguments become `$1`, `$2` and so on.
pub(super) fn shell(script: &str) -> Command {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", script, "sh"]);
    command
}

/// A number that differs from call to call, and between programs.
pub(super) fn random() -> u64 {
    RandomState::new().hash_one(())
}
