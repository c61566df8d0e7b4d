//! Zip files of submissions.

use std::collections::BTreeSet;
use std::io::Read;

use miniz_oxide::inflate::decompress_to_vec_with_limit;
use rawzip::{CompressionMethod, ZipArchive, crc32};

use crate::environments::is_installed;
use crate::files::{self, Files, MOST_BYTES, MOST_FILES};

const LOCAL_HEADER: &[u8] = b"PK\x03\x04";
const CENTRAL_HEADER: &[u8] = b"PK\x01\x02";
const END: &[u8] = b"PK\x05\x06";
const VERSION: u16 = 20;
const MADE_ON_UNIX: u16 = 3 << 8;
const NAMES_IN_UTF_8: u16 = 1 << 11;
const STORED: u16 = 0;
/// 1 January 1980, the earliest date of the format.
const DATE: u16 = 0x21;
const DAMAGED: &str = "it is not a zip file, or it is damaged or encrypted";

/// Packs the files. The bytes depend on their paths and contents alone. A file that begins with `#!` is executable.
pub fn pack(files: &Files) -> Vec<u8> {
    let (mut archive, mut directory) = (Vec::new(), Vec::new());
    for (path, content) in files {
        let (size, offset) = (content.len() as u32, archive.len() as u32);
        let mode = if content.starts_with(b"#!") { 0o100_755 } else { 0o100_644 };
        let common = [
            shorts(&[VERSION, NAMES_IN_UTF_8, STORED, 0, DATE]),
            longs(&[crc32(content), size, size]),
            shorts(&[path.len() as u16, 0]),
        ]
        .concat();
        archive.extend([LOCAL_HEADER, &common, path.as_bytes(), content].concat());
        let made_by = shorts(&[MADE_ON_UNIX | VERSION]);
        let attributes = [shorts(&[0, 0, 0]), longs(&[mode << 16, offset])].concat();
        directory
            .extend([CENTRAL_HEADER, &made_by, &common, &attributes, path.as_bytes()].concat());
    }
    let counts = shorts(&[0, 0, files.len() as u16, files.len() as u16]);
    let place = longs(&[directory.len() as u32, archive.len() as u32]);
    [&archive, &directory, END, &counts, &place, &shorts(&[0])].concat()
}

/// Unpacks the regular files whose paths are wanted. Hidden files, and paths that leave the folder, are left out.
///
/// # Errors
/// Returns an error if the archive is damaged or too large.
pub fn unpack(archive: &[u8], is_wanted: fn(&str) -> bool) -> Result<Files, String> {
    let (mut files, mut room) = (Files::new(), MOST_BYTES);
    for entry in entries(archive)?.iter().filter(|entry| is_wanted(&entry.path)) {
        let cost = entry.cost();
        if room < cost || files.len() == MOST_FILES {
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

fn shorts(numbers: &[u16]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

fn longs(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}
