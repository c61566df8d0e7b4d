//! The system calls on files and folders.

use crate::errno::{BADF, INVAL, ISDIR, NOENT, NOSYS, NOTDIR, SPIPE};
use crate::files::{DIRECTORY, Descriptor, NULL, REGULAR_FILE, ROOT};
use crate::memory::Memory;
use crate::system::{Call, Interruption, STDERR, STDIN, System};

type Result<T = ()> = std::result::Result<T, Interruption>;

/// Bits of `fdflags`.
const APPEND: u64 = 1;
const NONBLOCK: u64 = 4;
/// Bits of `oflags`.
const CREAT: u64 = 1;
const ONLY_DIRECTORY: u64 = 2;
const EXCL: u64 = 4;
const TRUNC: u64 = 8;
/// The work for each entry of a folder that a call visits.
const ENTRY_WORK: u64 = 24;

impl System {
    pub(crate) fn call_on_file(&mut self, call: &Call, memory: &mut Memory<'_>) -> Result {
        let [file, ..] = call.arguments;
        let Descriptor { inode, position, flags, .. } = *self.files.descriptor(file)?;
        let size = self.files.inode(inode).bytes.len() as u64;
        match (&*call.name, call.arguments) {
            ("fd_read" | "fd_write", _) if file < ROOT => return Err(BADF),
            ("fd_seek" | "fd_tell" | "fd_pread" | "fd_pwrite", _) if file < ROOT => {
                return Err(SPIPE);
            }
            (name @ ("fd_read" | "fd_write"), [_, _, _, result, ..]) => {
                let start = if name == "fd_write" && flags & APPEND != 0 { size } else { position };
                let length = self.transfer(call, memory, inode, start)?;
                self.files.descriptor(file)?.position = start.saturating_add(length);
                memory.store(result, 4, length)?;
            }
            ("fd_pread" | "fd_pwrite", [_, _, _, _, result, ..]) => {
                let length = self.transfer(call, memory, inode, call.offset)?;
                memory.store(result, 4, length)?;
            }
            ("fd_seek", [_, _, whence, result, ..]) => {
                let base = *[0, position, size].get(whence as usize).ok_or(INVAL)?;
                let position = base.checked_add_signed(call.offset.cast_signed()).ok_or(INVAL)?;
                self.files.descriptor(file)?.position = position;
                memory.store(result, 8, position)?;
            }
            ("fd_tell", [_, result, ..]) => memory.store(result, 8, position)?,
            ("fd_filestat_set_size", _) => self.work += self.files.resize(inode, call.offset)?,
            ("fd_filestat_get", [_, result, ..]) => self.stat(memory, inode, result)?,
            ("fd_fdstat_get", [_, result, ..]) => {
                let is_blocking = file != STDIN || self.is_stdin_blocking;
                // The last 16 bytes are the rights.
                memory.bytes(result, 24)?.fill(0xff);
                memory.store(result, 8, self.files.inode(inode).kind)?;
                memory.store(result + 2, 2, if is_blocking { flags & APPEND } else { NONBLOCK })?;
            }
            ("fd_fdstat_set_flags", [STDIN, flags, ..]) => {
                self.is_stdin_blocking = flags & NONBLOCK == 0;
            }
            ("fd_fdstat_set_flags", [_, flags, ..]) => self.files.descriptor(file)?.flags = flags,
            ("fd_readdir", _) if self.files.inode(inode).kind != DIRECTORY => return Err(NOTDIR),
            ("fd_readdir", [_, buffer, length, _, result, ..]) => {
                let entries = self.entries(file, call.offset)?;
                write_cut(memory, &entries, [buffer, length, result])?;
            }
            ("fd_prestat_get", [ROOT, result, ..]) => {
                memory.store(result, 4, 0)?;
                memory.store(result + 4, 4, "/".len() as u64)?;
            }
            ("fd_prestat_dir_name", [ROOT, result, ..]) => memory.write(result, b"/")?,
            ("fd_prestat_get" | "fd_prestat_dir_name", _) => return Err(BADF),
            ("fd_close", _) => self.files.close(file)?,
            ("fd_sync" | "fd_datasync" | "fd_advise", _) => {}
            _ => return Err(NOSYS),
        }
        Ok(())
    }

    pub(crate) fn call_on_path(&mut self, call: &Call, memory: &mut Memory<'_>) -> Result {
        let mut path = |folder, at, length| self.files.resolve(folder, memory.bytes(at, length)?);
        match (&*call.name, call.arguments) {
            ("path_open", [folder, _, at, length, how, _, _, flags, result]) => {
                let path = path(folder, at, length)?;
                self.prepare(&path, how)?;
                memory.store(result, 4, self.files.open(path, flags)?)?;
            }
            ("path_filestat_get", [folder, _, at, length, result, ..]) => {
                let path = path(folder, at, length)?;
                self.stat(memory, self.files.find(&path)?, result)?;
            }
            ("path_create_directory", [folder, at, length, ..]) => {
                let path = path(folder, at, length)?;
                self.files.create(&path, DIRECTORY)?;
            }
            (name @ ("path_unlink_file" | "path_remove_directory"), [folder, at, length, ..]) => {
                let path = path(folder, at, length)?;
                self.files.remove(&path, name == "path_remove_directory")?;
            }
            ("path_rename", [folder, at, length, new_folder, new_at, new_length, ..]) => {
                let (from, to) = (path(folder, at, length)?, path(new_folder, new_at, new_length)?);
                self.work += ENTRY_WORK * self.files.rename(&from, &to)?;
            }
            ("path_readlink", [folder, at, length, buffer, size, result, ..]) => {
                let path = path(folder, at, length)?;
                if path != "/proc/self" {
                    return Err(self.files.find(&path).map_or(NOENT, |_| INVAL));
                }
                write_cut(memory, self.pid.to_string().as_bytes(), [buffer, size, result])?;
            }
            _ => return Err(NOSYS),
        }
        Ok(())
    }

    /// Creates or truncates a file as the `oflags` say.
    fn prepare(&mut self, path: &str, how: u64) -> Result {
        if how & CREAT != 0 && (how & EXCL != 0 || self.files.find(path).is_err()) {
            self.files.create(path, REGULAR_FILE)?;
            self.remark(
                "a module loses its files when it crashes; what it writes to them is shown here",
            );
        }
        let inode = self.files.find(path)?;
        match self.files.inode(inode).kind {
            DIRECTORY if how & (CREAT | TRUNC) != 0 => Err(ISDIR),
            kind if kind != DIRECTORY && how & ONLY_DIRECTORY != 0 => Err(NOTDIR),
            REGULAR_FILE if how & TRUNC != 0 => self.files.resize(inode, 0).map(drop),
            _ => Ok(()),
        }
    }

    /// Reads or writes the buffers of a call, from the position `start`. Returns the number of bytes.
    fn transfer(
        &mut self,
        call: &Call,
        memory: &mut Memory<'_>,
        inode: u64,
        start: u64,
    ) -> Result<u64> {
        if self.files.inode(inode).kind == DIRECTORY {
            return Err(ISDIR);
        }
        let ([_, buffers, count, ..], mut done) = (call.arguments, 0);
        for index in 0..count {
            let (buffer, at) = (memory.buffer(buffers, index)?, start.saturating_add(done));
            let (mut length, size) =
                (buffer.len() as u64, self.files.inode(inode).bytes.len() as u64);
            if call.name.ends_with("read") {
                length = length.min(size.saturating_sub(at));
                let rest = &self.files.inode(inode).bytes[at.min(size) as usize..];
                buffer[..length as usize].copy_from_slice(&rest[..length as usize]);
                self.work += 1 + length;
            } else if inode != NULL && 0 < length {
                self.work += self.files.resize(inode, size.max(at.saturating_add(length)))?;
                Memory(&mut self.files.inode(inode).bytes).write(at, buffer)?;
                self.write(STDERR, buffer)?;
            }
            done += length;
        }
        Ok(done)
    }

    /// Writes a `filestat`. Its times are 0.
    fn stat(&mut self, memory: &mut Memory<'_>, inode: u64, result: u64) -> Result {
        let file = self.files.inode(inode);
        let fields = [0, inode, file.kind, 1, file.bytes.len() as u64, 0, 0, 0];
        Ok(memory.write(result, fields.map(u64::to_le_bytes).as_flattened())?)
    }

    /// The `dirent`s of a folder. An entry's cookie is its inode, so that a removal does not shift the others.
    fn entries(&mut self, folder: u64, cookie: u64) -> Result<Vec<u8>> {
        let path = self.files.descriptor(folder)?.path.clone();
        let below = self.files.below(&path).map(|(name, inode)| (inode, name.to_string()));
        let (mut below, mut bytes) = (below.collect::<Vec<_>>(), Vec::new());
        self.work += ENTRY_WORK * below.len() as u64;
        below.retain(|(inode, name)| cookie <= *inode && !name.contains('/'));
        below.sort();
        for (inode, name) in below {
            let fields =
                [inode + 1, inode, (self.files.inode(inode).kind << 32) | name.len() as u64];
            bytes.extend(fields.into_iter().flat_map(u64::to_le_bytes).chain(name.bytes()));
        }
        Ok(bytes)
    }
}

/// Writes as many of the `bytes` as fit into a buffer, and their number.
fn write_cut(memory: &mut Memory<'_>, bytes: &[u8], [buffer, size, result]: [u64; 3]) -> Result {
    let length = size.min(bytes.len() as u64);
    memory.write(buffer, &bytes[..length as usize])?;
    Ok(memory.store(result, 4, length)?)
}
