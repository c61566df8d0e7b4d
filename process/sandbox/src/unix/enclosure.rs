//! A process group and a folder that never outlive this program.

use std::fs::{self, DirBuilder, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use rustix::process::{Pid, Signal, kill_process_group};

use super::meter::Meter;
use super::spawn;
use crate::Limits;
use crate::native::folder::Folder;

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
pub(crate) struct Enclosure {
    pub(crate) folder: Folder,
    /// The meter is dropped before the founder releases the process group ID.
    meter: Option<Meter>,
    watchdog: Helper,
    /// Creates the group, whose number the seccomp filter needs before the process starts.
    /// It is reaped last, so no other group can get the number while anyone might kill it.
    founder: Helper,
}

impl Enclosure {
    pub(crate) fn new(files: &[(&str, &str)]) -> io::Result<Self> {
        spawn::allow_many_pipes();
        let folder = Folder::within(&std::env::temp_dir().canonicalize()?);
        let founder = Helper::start(&mut shell("trap '' INT QUIT; read -r _"))?;
        // As an argument, the folder's name would expose the watchdog to `pkill -f orrery`.
        let watchdog = Helper::start(
            shell(WATCHDOG).arg(founder.0.id().to_string()).env("FOLDER", folder.root()),
        )?;
        let enclosure = Self { folder, meter: None, watchdog, founder };
        enclosure.folder.create(DirBuilder::new().mode(0o700), files)?;
        Ok(enclosure)
    }

    /// Enforces `limits` from now on.
    pub(super) fn limit(&mut self, limits: Limits) -> io::Result<()> {
        self.meter = Some(Meter::start(self.group(), limits)?);
        Ok(())
    }

    /// The limit for which the group was killed, if it was.
    pub(crate) fn excess(&self) -> Option<String> {
        self.meter.as_ref()?.excess()
    }

    pub(super) fn group(&self) -> Pid {
        Pid::from_child(&self.founder.0)
    }

    pub(super) fn watchdog(&self) -> Pid {
        Pid::from_child(&self.watchdog.0)
    }

    pub(crate) fn kill(&mut self) {
        self.signal(Signal::KILL);
    }

    pub(crate) fn signal(&self, signal: Signal) {
        let _ = kill_process_group(self.group(), signal);
    }

    /// Empties the folder and renews the CPU time.
    pub(crate) fn reset(&self) {
        for path in self.folder.empty() {
            unlock(&path);
            let _ = fs::remove_dir_all(&path);
        }
        if let Some(meter) = &self.meter {
            meter.renew();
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
