//! The real disk lies below the node's, read-only: a node sees a real file if it has nothing at that path.

use std::fs::Metadata;
use std::io::{ErrorKind, Result};
use std::path::{Path, PathBuf, absolute};
use std::sync::LazyLock;

use orrery_kernel::{Fd, Flags, Kernel, ROOT};
use orrery_seal::system::{Place, RUNTIME};

use super::refusal::{self, refuse};
use crate::kernel;

pub(super) static PROGRAM: LazyLock<Option<PathBuf>> =
    LazyLock::new(|| std::env::current_exe().ok());

pub(super) fn is_real((fd, path): Place<'_>) -> bool {
    if fd != libc::AT_FDCWD && path.is_relative() {
        return fd < RUNTIME;
    }
    // The limits of the test's container would change the size of thread pools.
    if crate::local::has_own_process() && path == "/proc/self/cgroup" {
        return false;
    }
    // A backtrace reads the program.
    if PROGRAM.as_deref() == Some(path) {
        return true;
    }
    provide_temporary_folder(path);
    visible(path).is_some()
}

/// Programs expect `/tmp` to exist, and the real one is hidden. So a node gets an empty one when it first uses a `path` there.
fn provide_temporary_folder(path: &Path) {
    static FOLDERS: LazyLock<[PathBuf; 3]> =
        LazyLock::new(|| [std::env::temp_dir(), "/tmp".into(), "/var/tmp".into()]);
    let Some(folder) = FOLDERS.iter().find(|folder| path.starts_with(folder)) else { return };
    kernel::try_with(|kernel| {
        let is_missing = kernel.look_up((ROOT, folder), false).is_err();
        if is_missing && !kernel.real.shows(&folder.to_string_lossy()) {
            kernel.copy_real_folder(folder);
        }
    });
}

/// The real file or folder that the node sees at `path`.
fn visible(path: &Path) -> Option<Metadata> {
    let whole: PathBuf = absolute(path).ok()?.components().collect();
    let is_shown = kernel::try_with(|kernel| {
        let is_vacant = kernel
            .look_up((ROOT, path), false)
            .is_err_and(|error| error.kind() == ErrorKind::NotFound);
        is_vacant && kernel.real.shows(&whole.to_string_lossy())
    })?;
    if !is_shown {
        return None;
    }
    let is_plain =
        |it: &Metadata| (it.is_file() || it.is_dir()) && whole.parent() != Some("/dev".as_ref());
    path.metadata().ok().filter(is_plain)
}

/// Prepares a change at `place`. The node gets its own copy of a real folder there, but a real file cannot change.
pub(super) fn before_change(place @ (fd, path): Place<'_>) -> Result<Place<'_>> {
    if fd != libc::AT_FDCWD && path.is_relative() {
        return Ok(place);
    }
    provide_temporary_folder(path);
    // The node's working directory is `/`.
    let seen = |path: &Path| visible(path).or_else(|| visible(path.strip_prefix("/").ok()?));
    if seen(path).is_some_and(|it| it.is_file()) {
        return Err(refuse(
            &format!("would change the real file `{}`", path.display()),
            refusal::CHANGE,
        ));
    }
    if let Some(folder) = path.ancestors().take(2).find(|it| seen(it).is_some_and(|it| it.is_dir()))
    {
        kernel::try_with(|kernel| kernel.copy_real_folder(folder));
    }
    Ok(place)
}

/// Syncs the node's copy of a real folder, which it has opened before it had that copy.
pub(super) fn sync(kernel: &mut Kernel, fd: Fd) -> Result<()> {
    let whole = std::fs::read_link(format!("/proc/self/fd/{fd}"))?;
    for path in whole.strip_prefix(absolute(".")?).into_iter().chain([&*whole]) {
        if let Ok(copy) = kernel.open((ROOT, path), Flags { folder: true, ..Flags::default() }) {
            kernel.sync(copy)?;
            kernel.close(copy);
        }
    }
    Ok(())
}
