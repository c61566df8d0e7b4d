//! A job object and a folder. Windows kills the processes of the job when its handle closes, however this program ends.

use std::fs::{self, DirBuilder};
use std::io::{self, ErrorKind};
use std::os::windows::io::AsRawHandle;
use std::path::{self, Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;

use win32job::{ExtendedLimitInfo, Job};

use crate::native::folder::Folder;

/// A folder cannot be removed while a process that is being killed still uses it. These are the pauses between attempts.
const PAUSES: [Duration; 100] = [Duration::from_millis(10); 100];

/// Removes a folder when it is dropped.
#[derive(Debug)]
pub struct Cleanup(PathBuf);

impl Cleanup {
    /// Takes responsibility for removing `folder`.
    ///
    /// # Errors
    ///
    /// Never returns an error on this system.
    pub fn of(folder: &Path) -> io::Result<Self> {
        Ok(Self(folder.into()))
    }
}

impl Drop for Cleanup {
    #[expect(clippy::disallowed_methods, reason = "processes end in real time")]
    fn drop(&mut self) {
        for pause in PAUSES {
            match fs::remove_dir_all(&self.0) {
                Err(error) if error.kind() != ErrorKind::NotFound => std::thread::sleep(pause),
                _ => return,
            }
        }
    }
}

/// A job and its folder. Dropping it kills the job and removes the folder.
#[derive(Debug)]
pub(crate) struct Enclosure {
    pub(crate) folder: Folder,
    job: Option<Job>,
    _cleanup: Cleanup,
}

impl Enclosure {
    pub(crate) fn new(files: &[(&str, &str)]) -> io::Result<Self> {
        let folder = Folder::within(&path::absolute(std::env::temp_dir())?);
        let cleanup = Cleanup::of(folder.root())?;
        folder.create(&DirBuilder::new(), files)?;
        Ok(Self { folder, job: None, _cleanup: cleanup })
    }

    /// Starts the only process of the enclosure.
    pub(super) fn spawn(&mut self, mut command: Command) -> io::Result<Child> {
        let job = Job::create_with_limit_info(ExtendedLimitInfo::new().limit_kill_on_job_close())?;
        let mut child = command.current_dir(self.folder.work()).spawn()?;
        // Safe code cannot start a process inside a job. The process joins it while Windows still loads its program.
        if let Err(error) = job.assign_process(child.as_raw_handle() as isize)
            && child.try_wait()?.is_none()
        {
            child.kill()?;
            return Err(error.into());
        }
        self.job = Some(job);
        Ok(child)
    }

    /// The limit for which the job was killed. It has none.
    #[expect(clippy::unused_self, reason = "an enclosure on Unix has limits")]
    pub(crate) fn excess(&self) -> Option<String> {
        None
    }

    pub(crate) fn kill(&mut self) {
        self.job = None;
    }

    /// Empties the folder.
    pub(crate) fn reset(&self) {
        self.folder.empty();
    }
}
