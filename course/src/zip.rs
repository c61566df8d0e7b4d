//! Zip files, as far as submissions need them: no encryption and no 64-bit extensions.

use miniz_oxide::inflate::decompress_to_vec_with_limit;

use crate::files::{self, Files, MOST_BYTES, MOST_FILES};

const LOCAL_HEADER: &[u8] = b"PK\x03\x04";
const CENTRAL_HEADER: &[u8] = b"PK\x01\x02";
const END: &[u8] = b"PK\x05\x06";
const VERSION: u16 = 20;
const MADE_ON_UNIX: u16 = 3 << 8;
const NAMES_IN_UTF_8: u16 = 1 << 11;
const STORED: u16 = 0;
const DEFLATED: u16 = 8;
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
    let entries = entries(archive).ok_or(DAMAGED)?;
    for entry in entries.iter().filter(|entry| entry.is_ordinary() && is_wanted(&entry.path)) {
        let cost = entry.size.max(entry.packed_size);
        if room < cost || files.len() == MOST_FILES {
            return Err(files::too_large());
        }
        room -= cost;
        files.insert(entry.path.clone(), entry.content(archive).ok_or(DAMAGED)?);
    }
    let is_in_file =
        |path: &String| path.match_indices('/').any(|(end, _)| files.contains_key(&path[..end]));
    if files.keys().any(is_in_file) { Err(DAMAGED.into()) } else { Ok(files) }
}

/// An entry of the central directory.
struct Entry {
    path: String,
    method: u16,
    checksum: u32,
    packed_size: usize,
    size: usize,
    mode: usize,
    offset: usize,
}

impl Entry {
    fn is_ordinary(&self) -> bool {
        let is_link = self.mode & 0o170_000 == 0o120_000;
        let is_plain =
            |name: &str| !name.is_empty() && !files::is_litter(name) && !name.contains([':', '\0']);
        !is_link && self.path.len() < 256 && self.path.split('/').all(is_plain)
    }

    fn content(&self, archive: &[u8]) -> Option<Vec<u8>> {
        let local = archive.get(self.offset..).filter(|own| own.starts_with(LOCAL_HEADER))?;
        let start = 30 + short(local, 26)? + short(local, 28)?;
        let packed = local.get(start..)?.get(..self.packed_size)?;
        let content = match self.method {
            STORED => packed.to_vec(),
            DEFLATED => decompress_to_vec_with_limit(packed, self.size + 1).ok()?,
            _ => return None,
        };
        (content.len() == self.size && crc32(&content) == self.checksum).then_some(content)
    }
}

fn entries(archive: &[u8]) -> Option<Vec<Entry>> {
    let end = &archive[archive.windows(END.len()).rposition(|bytes| bytes == END)?..];
    let (mut rest, mut entries) = (archive.get(long(end, 16)?..)?, Vec::new());
    for _ in 0..short(end, 10)? {
        rest.strip_prefix(CENTRAL_HEADER)?;
        let name_end = 46 + short(rest, 28)?;
        let path = String::from_utf8_lossy(rest.get(46..name_end)?).replace('\\', "/");
        entries.push(Entry {
            path: path.trim_start_matches("./").into(),
            method: short(rest, 10)? as u16,
            checksum: long(rest, 16)? as u32,
            packed_size: long(rest, 20)?,
            size: long(rest, 24)?,
            mode: short(rest, 40)?,
            offset: long(rest, 42)?,
        });
        rest = rest.get(name_end + short(rest, 30)? + short(rest, 32)?..)?;
    }
    Some(entries)
}

fn short(bytes: &[u8], at: usize) -> Option<usize> {
    Some(u16::from_le_bytes(*bytes.get(at..)?.first_chunk()?).into())
}

fn long(bytes: &[u8], at: usize) -> Option<usize> {
    Some(u32::from_le_bytes(*bytes.get(at..)?.first_chunk()?) as usize)
}

fn shorts(numbers: &[u16]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

fn longs(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_le_bytes()).collect()
}

fn crc32(bytes: &[u8]) -> u32 {
    const POLYNOMIAL: u32 = 0xedb8_8320;
    let mut crc = u32::MAX;
    for byte in bytes {
        crc ^= u32::from(*byte);
        for _ in 0..8 {
            crc = (crc >> 1) ^ ((crc & 1) * POLYNOMIAL);
        }
    }
    !crc
}
