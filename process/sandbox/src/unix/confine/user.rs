//! Gives the processes of root an unused user ID, so that file modes and `RLIMIT_NPROC` apply to them.

use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io::{self, Read};
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown};
use std::path::{Path, PathBuf};

use landlock::{AccessFs, CompatLevel, Compatible, Ruleset, RulesetAttr, Scope};
use rustix::process::{Gid, Uid, getuid};
use rustix::thread::{self, CapabilitiesSecureBits, CapabilitySet};

use crate::Launch;
use crate::native::environment::Environment;
use crate::native::random;
use crate::unix::enclosure::Enclosure;
use crate::unix::program;

/// The group of all such users, and the first of their IDs.
const GROUP: u32 = 1 << 30;
const READ: u32 = 0o4;
const ENTER: u32 = 0o1;

/// The paths that a launch names. The first is its program.
pub(in crate::unix) fn needs(launch: &Launch, environment: &Environment) -> Vec<PathBuf> {
    if !getuid().is_root() {
        return Vec::new();
    }
    let named = |text: &str| -> Vec<PathBuf> {
        let words = [text].into_iter().chain(text.split([' ', ':', '=']));
        words.filter_map(|word| program::locate(word, environment)).collect()
    };
    let mut paths: Vec<_> = launch.command.iter().flat_map(|word| named(word)).collect();
    paths.extend(paths.first().and_then(|path| shebang(path)).iter().flat_map(|line| named(line)));
    if let Some(reads) = &launch.reads {
        paths.extend(reads.only.iter().cloned());
    } else {
        let is_for_libraries =
            |name: &OsStr| name != "PATH" && name.as_encoded_bytes().ends_with(b"PATH");
        let values = environment.iter().filter(|(name, _)| is_for_libraries(name));
        paths.extend(values.flat_map(|(_, value)| named(&value.to_string_lossy())));
    }
    paths
}

fn shebang(path: &Path) -> Option<String> {
    let mut header = Vec::new();
    File::open(path).ok()?.take(256).read_to_end(&mut header).ok()?;
    Some(String::from_utf8_lossy(header.strip_prefix(b"#!")?).lines().next()?.into())
}

/// An unused user.
pub(super) struct User {
    id: u32,
    /// Empty, or the right to read. Interpreters are often below `/root`, which only root may enter.
    pub kept: CapabilitySet,
}

impl User {
    /// Chooses a user who can read what the process `needs`, and gives it the enclosure. Without one, the process
    /// stays root, and has no capabilities.
    pub(super) fn of(enclosure: &Enclosure, needs: &[PathBuf], is_hostile: bool) -> Option<Self> {
        let required = CapabilitySet::KILL
            | CapabilitySet::CHOWN
            | CapabilitySet::SETUID
            | CapabilitySet::SETGID
            | CapabilitySet::SETPCAP
            | CapabilitySet::DAC_OVERRIDE;
        let held = thread::capabilities(None).ok()?.effective;
        if !getuid().is_root() || !held.contains(required) {
            return None;
        }
        let work = enclosure.folder.work();
        let root = work.parent()?;
        let has_folder = is_open(root.parent()?, ENTER);
        let can_start = needs.first().is_none_or(|program| allows(program, ENTER));
        let can_read = needs.iter().all(|path| path.starts_with(root) || is_open(path, READ));
        let kept = if (can_start && has_folder && can_read) || (is_hostile && has_only_modes()) {
            CapabilitySet::empty()
        } else if can_start && held.contains(CapabilitySet::DAC_READ_SEARCH) {
            CapabilitySet::DAC_READ_SEARCH
        } else if is_hostile && has_folder && !confines_root() {
            // It is better that such a process fails to start.
            CapabilitySet::empty()
        } else {
            return None;
        };
        let id = GROUP + random() as u32 % GROUP;
        for folder in [&work, &enclosure.folder.files()] {
            each(folder, &|path| lchown(path, Some(id), Some(GROUP))).ok()?;
        }
        fs::set_permissions(root, Permissions::from_mode(0o711)).ok()?;
        Some(Self { id, kept })
    }

    /// Changes the user of the calling thread.
    pub(super) fn assume(&self) -> rustix::io::Result<()> {
        if !self.kept.is_empty() {
            let mut sets = thread::capabilities(None)?;
            sets.inheritable = self.kept;
            thread::set_capabilities(None, sets)?;
            thread::configure_capability_in_ambient_set(self.kept, true)?;
            thread::set_capabilities_secure_bits(CapabilitiesSecureBits::NO_SETUID_FIXUP)?;
        }
        let (user, group) = (Uid::from_raw(self.id), Gid::from_raw(GROUP));
        // A user namespace may forbid this.
        let _ = thread::set_thread_groups(&[]);
        thread::set_thread_res_gid(group, group, group)?;
        thread::set_thread_res_uid(user, user, user)
    }
}

/// Whether only file modes can restrict what a process reads. It must then keep no right of root.
pub(in crate::unix) fn has_only_modes() -> bool {
    let ruleset = Ruleset::default().set_compatibility(CompatLevel::HardRequirement);
    getuid().is_root() && ruleset.handle_access(AccessFs::ReadFile).is_err()
}

/// Whether Landlock keeps a process from root's files and processes.
fn confines_root() -> bool {
    Ruleset::default().set_compatibility(CompatLevel::HardRequirement).scope(Scope::Signal).is_ok()
}

/// Whether the mode of `path` grants this right to the group. A missing path is no obstacle.
fn allows(path: &Path, right: u32) -> bool {
    let shift = |group| if group == GROUP { 3 } else { 0 };
    path.metadata().map_or(true, |metadata| (metadata.mode() >> shift(metadata.gid())) & right != 0)
}

fn is_open(path: &Path, right: u32) -> bool {
    let Ok(target) = path.canonicalize() else { return true };
    let mut folders = path.ancestors().skip(1).chain(target.ancestors().skip(1));
    allows(path, right) && folders.all(|folder| allows(folder, ENTER))
}

/// Lets the group read `folder`.
pub(in crate::unix) fn share(folder: &Path) {
    if getuid().is_root() {
        // If this fails, processes cannot change their group either.
        let _ = each(folder, &|path| {
            let mode = if path.metadata()?.mode() & 0o100 == 0 { 0o640 } else { 0o750 };
            lchown(path, None, Some(GROUP))?;
            fs::set_permissions(path, Permissions::from_mode(mode))
        });
    }
}

/// Calls `change` for `path` and all below it, except links.
fn each(path: &Path, change: &dyn Fn(&Path) -> io::Result<()>) -> io::Result<()> {
    if path.is_symlink() {
        return Ok(());
    }
    change(path)?;
    if !path.is_dir() {
        return Ok(());
    }
    fs::read_dir(path)?.try_for_each(|entry| each(&entry?.path(), change))
}
