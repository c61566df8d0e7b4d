//! Zip files of submissions.

use std::collections::BTreeSet;
use std::io::{Read, Write};

use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::decompress_to_vec_with_limit;
use rawzip::time::UtcDateTime;
use rawzip::{CompressionMethod, DataDescriptorOutput, ZipArchive, ZipArchiveWriter, crc32};

use crate::environments::is_installed;
use crate::files::{self, Files, MAX_BYTES, MAX_FILES};

const DAMAGED: &str = "it is not a zip file, or it is damaged or encrypted";

/// Packs the files. The bytes depend on their paths and contents alone. A file that begins with `#!` is executable.
pub fn pack(files: &Files) -> Vec<u8> {
    write_archive(files).expect("memory can be written, and no path has 64 KiB")
}

fn write_archive(files: &Files) -> Result<Vec<u8>, rawzip::Error> {
    /// The start of 1980, which is the earliest date of the format, in seconds since 1970.
    const DATE: i64 = 315_532_800;
    /// Sources are small, and wheels are compressed already.
    const NO_COMPRESSION: u8 = 0;
    let mut archive = ZipArchiveWriter::new(Vec::new());
    for (path, content) in files {
        // The library would take all before a colon for a drive, and drop it. Unpacking replaces a colon in the same way.
        let path = path.replace(':', "_");
        // The sizes follow the content. Readers such as Java's `ZipInputStream` accept that only with Deflate.
        let (mut entry, _) = archive
            .new_file(path.as_str())
            .compression_method(CompressionMethod::DEFLATE)
            .last_modified(UtcDateTime::from_unix(DATE))
            .unix_permissions(if files::is_script(content) { 0o100_755 } else { 0o100_644 })
            .start()?;
        entry.write_all(&compress_to_vec(content, NO_COMPRESSION))?;
        entry.finish(DataDescriptorOutput::new(crc32(content), content.len() as u64))?;
    }
    archive.finish()
}

/// Unpacks the regular files whose paths are wanted. Hidden files, and paths that leave the folder, are left out.
///
/// # Errors
/// Returns an error if the archive is damaged or too large.
pub fn unpack(archive: &[u8], is_wanted: fn(&str) -> bool) -> Result<Files, String> {
    let (mut files, mut room) = (Files::new(), MAX_BYTES);
    for entry in entries(archive)?.iter().filter(|entry| is_wanted(&entry.path)) {
        let cost = entry.cost();
        if room < cost || files.len() == MAX_FILES {
            return Err(files::too_large());
        }
        room -= cost;
        files.insert(entry.path.clone(), entry.content()?);
    }
    let is_in_file =
        |path: &String| path.match_indices('/').any(|(end, _)| files.contains_key(&path[..end]));
    if files.keys().any(is_in_file) { Err(DAMAGED.into()) } else { Ok(files) }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum EntryKind {
    File,
    Folder,
    Link,
}

/// An entry of an archive.
pub(crate) struct Entry<'a> {
    pub path: String,
    pub kind: EntryKind,
    pub size: usize,
    method: CompressionMethod,
    checksum: u32,
    packed: &'a [u8],
}

impl Entry<'_> {
    /// The bytes that unpacking reads or writes.
    pub(crate) fn cost(&self) -> usize {
        self.size.max(self.packed.len())
    }

    /// Unpacks at most one byte more than the size that the archive states.
    pub(crate) fn content(&self) -> Result<Vec<u8>, String> {
        let content = match self.method {
            CompressionMethod::STORE => Some(self.packed.to_vec()),
            CompressionMethod::DEFLATE => {
                decompress_to_vec_with_limit(self.packed, self.size + 1).ok()
            }
            CompressionMethod::BZIP2 => {
                let (mut content, reader) =
                    (Vec::new(), bzip2::bufread::BzDecoder::new(self.packed));
                reader.take(self.size as u64 + 1).read_to_end(&mut content).ok().map(|_| content)
            }
            other => {
                return Err(format!(
                    "it is packed with the method {other}: use Deflate, or `orrery hand-in`"
                ));
            }
        };
        let is_whole = |data: &Vec<u8>| data.len() == self.size && crc32(data) == self.checksum;
        content.filter(is_whole).ok_or_else(|| DAMAGED.into())
    }
}

/// The regular files, without hidden ones, virtual environments and paths that leave the folder.
pub(crate) fn entries(bytes: &[u8]) -> Result<Vec<Entry<'_>>, String> {
    let mut entries = all_entries(bytes)?;
    entries.retain(|entry| {
        entry.kind == EntryKind::File && !entry.path.split('/').any(files::is_litter)
    });
    Ok(entries)
}

/// The entries without virtual environments and paths that leave the folder.
pub(crate) fn all_entries(bytes: &[u8]) -> Result<Vec<Entry<'_>>, String> {
    let (archive, mut entries) = (ZipArchive::from_slice(bytes).map_err(|_| DAMAGED)?, Vec::new());
    let is_plain = |name: &str| {
        (1..256).contains(&name.len())
            && !name.trim_matches(['.', ' ']).is_empty()
            && !name.contains('\0')
    };
    for record in archive.entries() {
        let record = record.map_err(|_| DAMAGED)?;
        let path = String::from_utf8_lossy(record.file_path().as_bytes()).replace('\\', "/");
        let kind = if path.ends_with('/') {
            EntryKind::Folder
        } else if record.mode().is_symlink() {
            EntryKind::Link
        } else {
            EntryKind::File
        };
        let path = path.trim_start_matches("./").trim_end_matches('/');
        if path.len() < 768 && path.split('/').all(is_plain) {
            let local = archive.get_entry(record.wayfinder()).map_err(|_| DAMAGED)?;
            let (start, end) = local.compressed_data_range();
            entries.push(Entry {
                // On Windows, a colon would name a drive or a stream.
                path: path.replace(':', "_"),
                kind,
                size: usize::try_from(record.uncompressed_size_hint()).unwrap_or(usize::MAX),
                method: record.compression_method(),
                checksum: record.crc32(),
                packed: bytes.get(start as usize..end as usize).ok_or(DAMAGED)?,
            });
        }
    }
    Ok(without_environments(entries))
}

fn without_environments(mut entries: Vec<Entry<'_>>) -> Vec<Entry<'_>> {
    /// Each folder above a file, and the file.
    fn steps(path: &str) -> impl Iterator<Item = &str> {
        path.match_indices('/').map(|(end, _)| &path[..end]).chain([path]).take(DEEPEST)
    }
    /// Deeper folders are not examined, so that long paths cost little time.
    const DEEPEST: usize = 12;
    let all: BTreeSet<&str> = entries.iter().flat_map(|entry| steps(&entry.path)).collect();
    let installed = all.iter().filter(|path| {
        let (folder, name) = path.split_at(path.rfind('/').map_or(0, |at| at + 1));
        is_installed(folder, name, &|other| all.contains(other))
    });
    let installed: BTreeSet<String> = installed.map(ToString::to_string).collect();
    entries.retain(|entry| !steps(&entry.path).any(|step| installed.contains(step)));
    entries
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_packed_is_unpacked() {
        let files =
            files::of_texts(&[("a/é.py", "#!python"), ("empty", ""), ("run 10:30.txt", "x")]);
        let expected =
            files::of_texts(&[("a/é.py", "#!python"), ("empty", ""), ("run 10_30.txt", "x")]);
        assert_eq!(unpack(&pack(&files), |_| true), Ok(expected));
    }
}
