//! The calls that take a path. All files belong to the one user, and only the right to execute is checked.

use std::path::Path;

use orrery_kernel::real::{Located, Lower, Target};
use orrery_kernel::{Fd, Flags, Found};

use super::time::Unit;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, Result, fail};
use crate::tracer::pacing::Work;

/// The descriptor of a folder, and the address of a path that begins there.
pub(super) type Place = (i32, u64);

/// Libraries look for settings at these paths, and do without them.
const OPTIONAL: [&str; 14] = [
    "/dev/tty",
    "/etc/gai.conf",
    "/etc/localtime",
    "/etc/machine-id",
    "/etc/ssl",
    "/etc/timezone",
    "/proc/cgroups",
    "/proc/filesystems",
    "/proc/net/if_inet6",
    "/proc/self/cgroup",
    "/proc/self/coredump_filter",
    "/proc/self/mountinfo",
    "/proc/sys",
    "/sys",
];

impl Tracer {
    fn utf8(&mut self, path: Vec<u8>) -> Result<String> {
        String::from_utf8(path).map_err(|error| {
            self.refusal(&format!(
                "used the path `{}` outside of UTF-8",
                error.as_bytes().escape_ascii()
            ))
        })
    }

    /// An open file or folder, or the working directory.
    pub(super) fn opened(&mut self, number: i32) -> Result<Located> {
        let fd = if number == libc::AT_FDCWD { self.process().folder } else { self.fd(number)? };
        match self.kernel.locate_open(fd).map_err(Halt::from) {
            Err(Halt::Error(libc::EBADF)) => fail(libc::ENOTDIR),
            result => result,
        }
    }

    pub(super) fn absolute(&mut self, folder: i32, path: Vec<u8>) -> Result<String> {
        let mut path = self.utf8(path)?;
        if path.is_empty() {
            return fail(libc::ENOENT);
        }
        if !path.starts_with('/') {
            path = format!("{}/{path}", self.opened(folder)?.path.trim_end_matches('/'));
        }
        Ok(self.prepare_proc(self.leave_working_directory(path)))
    }

    fn locate(&mut self, (folder, address): Place, flags: i32) -> Result<Located> {
        let path = self.tracee.text(address)?;
        if path.is_empty() && flags & libc::AT_EMPTY_PATH != 0 {
            return self.opened(folder);
        }
        let path = self.absolute(folder, path)?;
        let located = self.kernel.locate(&path, flags & libc::AT_SYMLINK_NOFOLLOW == 0);
        // Servers look whether their installed data exist before they open them.
        if located.is_err() {
            self.note_missing(&path);
        }
        Ok(located?)
    }

    pub(super) fn existing(&mut self, place: Place, flags: i32) -> Result<Located> {
        let located = self.locate(place, flags)?;
        located.existing()?;
        Ok(located)
    }

    /// Prepares a new name.
    pub(super) fn vacant(&mut self, place: Place) -> Result<Located> {
        let located = self.locate(place, libc::AT_SYMLINK_NOFOLLOW)?;
        if located.target.is_some() {
            return fail(libc::EEXIST);
        }
        self.call.work = Work::File;
        self.kernel.copy_up(&located)?;
        Ok(located)
    }

    /// Notes a path that was not found, if the real machine has it.
    pub(super) fn note_missing(&mut self, path: &str) {
        let is_optional = OPTIONAL.iter().any(|optional| Path::new(path).starts_with(optional));
        // The ids of real processes must not decide this.
        let is_of_process =
            path.strip_prefix("/proc/").is_some_and(|rest| rest.starts_with(char::is_numeric));
        if !is_optional
            && !self.kernel.real.shows(path)
            && (is_of_process || Path::new(path).exists())
        {
            let action = format!("did not find {path}, which nodes do not see");
            if path.starts_with("/proc") || path.starts_with("/dev") {
                return self.note_denial(&action);
            }
            let known = self.denied.len();
            self.note_denial(&format!(
                "{action}: if it is needed, add it or its folder to `readable`"
            ));
            if self.denied.len() > known {
                self.turn.hidden_paths.push(path.into());
            }
        }
    }

    pub(super) fn openat(&mut self, (folder, address): Place, flags: i32, mode: u32) -> Answer {
        if let Some((_, fifo)) = self.call.held {
            return self.await_partner(fifo, flags);
        }
        let has = |flag| flags & flag == flag;
        if has(libc::O_TMPFILE) {
            return Err(self.decline_routine("`open(O_TMPFILE)`", libc::EOPNOTSUPP));
        }
        let path = self.absolute(folder, self.tracee.text(address)?)?;
        if has(libc::O_CREAT) && path.ends_with('/') {
            return fail(libc::EISDIR);
        }
        let mode = mode & !self.process().umask;
        let located =
            self.kernel.locate(&path, !has(libc::O_NOFOLLOW) && !has(libc::O_CREAT | libc::O_EXCL));
        if let Some(fifo) = located.as_ref().ok().and_then(|it| self.fifo_at(it, flags)) {
            self.kernel.isolation.check_change(&located?.path)?;
            return self.open_fifo(fifo, flags);
        }
        let fd = located
            .map_err(Halt::from)
            .and_then(|located| self.open_located(&located, flags, mode));
        if let Err(Halt::Error(libc::ENOENT)) = fd {
            self.note_missing(&path);
        }
        let fd = fd?;
        if !has(libc::O_PATH) {
            self.report_open(fd);
        }
        self.add_number(fd, flags)
    }

    pub(crate) fn open_located(&mut self, located: &Located, bits: i32, mode: u32) -> Result<Fd> {
        let access = bits & libc::O_ACCMODE;
        let mut flags = Flags {
            read: access != libc::O_WRONLY && bits & libc::O_PATH == 0,
            write: access != libc::O_RDONLY,
            mode: Some(mode),
            ..Flags::default()
        };
        flags.add(bits);
        match &located.target {
            None if !flags.create => fail(libc::ENOENT),
            Some(_) if flags.create_new => fail(libc::EEXIST),
            Some(target) if flags.folder && !target.is_folder() => fail(libc::ENOTDIR),
            Some(Target::Lower(Lower::Link(_))) => fail(libc::ELOOP),
            Some(Target::Lower(Lower::Descriptor(fd))) if self.open.contains_key(fd) => Ok(*fd),
            Some(Target::Lower(lower)) if !flags.write && !flags.create && !flags.truncate => {
                Ok(self.kernel.open_lower(located.path.clone(), lower.clone()))
            }
            _ => {
                self.call.work = Work::File;
                if flags.write || flags.create || flags.truncate {
                    self.kernel.copy_up(located)?;
                }
                let fd = self.kernel.open(located.at(), flags)?;
                if flags.create_new {
                    self.note_created(&located.path, mode);
                }
                Ok(fd)
            }
        }
    }

    pub(super) fn faccessat(&mut self, place: Place, wanted: i32, flags: i32) -> Result {
        let located = self.locate(place, flags)?;
        if self.kernel.status_of(&located)?.mode & 0o111 == 0 && wanted & libc::X_OK != 0 {
            return fail(libc::EACCES);
        }
        Ok(())
    }

    pub(super) fn readlinkat(&mut self, place: Place, result: u64, room: i32) -> Answer {
        let located = self.existing(place, libc::AT_SYMLINK_NOFOLLOW)?;
        let (Some(target), 1..) = (self.kernel.link_of(&located), room) else {
            return fail(libc::EINVAL);
        };
        let count = target.len().min(room as usize);
        self.tracee.write(result, &target.as_bytes()[..count])?;
        Ok(count as u64)
    }

    pub(super) fn getcwd(&mut self, result: u64, room: u64) -> Answer {
        let path = self.opened(libc::AT_FDCWD)?.path + "\0";
        if path.len() as u64 > room {
            return fail(libc::ERANGE);
        }
        self.tracee.write(result, path.as_bytes())?;
        Ok(path.len() as u64)
    }

    pub(super) fn chdir(&mut self, folder: &Located) -> Result {
        let fd = self.open_located(folder, libc::O_DIRECTORY, 0)?;
        self.retain(fd);
        let old = std::mem::replace(&mut self.process().folder, fd);
        self.release(old);
        Ok(())
    }

    pub(super) fn mkdirat(&mut self, place: Place, mode: u32) -> Result {
        let located = self.vacant(place)?;
        let mode = mode & !self.process().umask;
        self.kernel.create_folder(located.at(), mode)?;
        self.note_created(&located.path, mode);
        Ok(())
    }

    pub(super) fn unlinkat(&mut self, place: Place, flags: i32) -> Result {
        let path = self.tracee.text(place.1)?;
        let last_name = path.rsplit(|byte| *byte == b'/').find(|name| !name.is_empty());
        if last_name == Some(b".") && flags & libc::AT_REMOVEDIR != 0 {
            return fail(libc::EINVAL);
        }
        let located = self.locate(place, libc::AT_SYMLINK_NOFOLLOW)?;
        self.call.work = Work::File;
        Ok(self.kernel.remove_located(&located, flags & libc::AT_REMOVEDIR != 0)?)
    }

    pub(super) fn renameat(&mut self, from: Place, to: Place, flags: u32) -> Result {
        let from = self.existing(from, libc::AT_SYMLINK_NOFOLLOW)?;
        let to = match flags {
            0 => self.locate(to, libc::AT_SYMLINK_NOFOLLOW)?,
            libc::RENAME_NOREPLACE => self.vacant(to)?,
            libc::RENAME_EXCHANGE => {
                return Err(self.decline("`renameat2(RENAME_EXCHANGE)`", libc::EINVAL));
            }
            _ => return fail(libc::EINVAL),
        };
        self.call.work = Work::File;
        self.write_back_named()?;
        Ok(self.kernel.rename_located(&from, &to)?)
    }

    pub(super) fn linkat(&mut self, from: Place, to: Place, flags: i32) -> Result {
        let from = self.existing(
            from,
            if flags & libc::AT_SYMLINK_FOLLOW == 0 { libc::AT_SYMLINK_NOFOLLOW } else { 0 },
        )?;
        let to = self.vacant(to)?;
        orrery_kernel::mounts::check_same_mount(&from.path, &to.path)?;
        self.kernel.copy_up(&from)?;
        Ok(self.kernel.link(from.at(), to.at())?)
    }

    pub(super) fn symlinkat(&mut self, target: u64, place: Place) -> Result {
        let target = self.utf8(self.tracee.text(target)?)?;
        let located = self.vacant(place)?;
        Ok(self.kernel.symlink(target.as_ref(), located.at())?)
    }

    pub(super) fn chmod(&mut self, file: Located, mode: u32) -> Result {
        let entry = Some(self.kernel.own(&file)?);
        Ok(self.kernel.set_mode(Found { path: file.path, entry }, mode)?)
    }

    /// Files have no time of access, as with the option `noatime`.
    pub(super) fn utimensat(
        &mut self,
        place @ (number, path): Place,
        times: u64,
        flags: i32,
    ) -> Result {
        let file = if path == 0 { self.opened(number)? } else { self.existing(place, flags)? };
        let nanos =
            if times == 0 { libc::UTIME_NOW } else { self.tracee.words::<4>(times)?[3] as i64 };
        let modified = match nanos {
            libc::UTIME_OMIT => return Ok(()),
            libc::UTIME_NOW => self.kernel.wall,
            _ => self.duration(times + 16, Unit::Nanos)?,
        };
        Ok(self.kernel.set_modified(&file, modified)?)
    }

    pub(super) fn truncate(&mut self, path: u64, length: i64) -> Result {
        let located = self.existing((libc::AT_FDCWD, path), 0)?;
        let fd = self.open_located(&located, libc::O_WRONLY, 0)?;
        self.retain(fd);
        let result = self.resize(fd, length);
        let entry = self.kernel.files.get(fd).map(|file| file.entry);
        self.release(fd);
        // That close was not the program's, so the file still waits for one.
        if result.is_ok()
            && length == 0
            && let Ok(entry) = entry
        {
            self.kernel.note_emptied(entry);
        }
        result
    }
}
