//! Recordings as files: zstd frames with a mark at the end.

use std::fs::File;
use std::io::{self, BufWriter, Read, Seek, SeekFrom, Write};
use std::path::Path;

use zstd::stream::write::Encoder;

use orrery_run::files::write_atomically;
use orrery_run::verdict::Report;

use crate::recording::counting_writer::CountingWriter;

use super::recorder::{Line, Part};
use super::{FORMAT, RecordingError};

/// The first bytes of a zstd frame.
pub(super) const MAGIC: [u8; 4] = 0xFD2F_B528_u32.to_le_bytes();
/// The header of a frame that decoders skip. Its eight bytes of content are the length of everything before it.
const MARK: [u8; 8] = [0x5A, 0x2A, 0x4D, 0x18, 8, 0, 0, 0];
/// The size of the mark, including the length.
const MARK_SIZE: usize = 16;
/// The beginning of a recording in an earlier format, which was not compressed.
pub(super) const PLAIN: &[u8] = b"{\"orrery_recording\"";
/// The largest size of the first line of a recording in an earlier format.
const FIRST_LINE_MAX: u64 = 1 << 16;
/// Zstd's lowest usual level. Lines repeat the lines just before them, so its default level is slower and saves nothing.
const LEVEL: i32 = 1;

/// Writes all lines of a run to `path` as they are produced, and returns the report from the last one. The file appears
/// complete or not at all. Until then it is named `path` followed by the process number and `.tmp`. Ctrl-C removes
/// that file. If the process is killed, it remains, and it can be read up to its last complete frame. Devices and pipes are written to
/// directly.
///
/// # Errors
/// If the file cannot be written.
pub fn write(path: &Path, lines: impl Iterator<Item = Line>) -> Result<Report, RecordingError> {
    let written = write_atomically(path, |file| write_to(BufWriter::new(file), lines));
    written.map_err(|error| RecordingError::File { path: path.display().to_string(), error })
}

/// Writes all lines and the mark. The header and each complete world begin a new frame.
fn write_to(out: impl Write, lines: impl Iterator<Item = Line>) -> io::Result<Report> {
    let mut frame = begin(CountingWriter::new(out))?;
    let mut report = None;
    let mut is_first_view = true;
    for line in lines {
        match line.part {
            Part::View if is_first_view => is_first_view = false,
            Part::View => frame = begin(finish(frame)?)?,
            Part::End(said) => report = Some(*said),
            Part::Header | Part::Event(_) => {}
        }
        writeln!(frame, "{}", line.text)?;
    }
    let mut out = finish(frame)?;
    out.write_all(&mark(out.count()))?;
    out.flush()?;
    report.ok_or_else(|| io::Error::other("the run did not finish"))
}

fn begin<'a, W: Write>(out: W) -> io::Result<Encoder<'a, W>> {
    let mut frame = Encoder::new(out, LEVEL)?;
    frame.include_checksum(true)?;
    Ok(frame)
}

/// Ends a frame. It then remains in the file whatever happens to this process.
fn finish<W: Write>(frame: Encoder<'_, W>) -> io::Result<W> {
    let mut out = frame.finish()?;
    out.flush()?;
    Ok(out)
}

/// Whether the file at `path` begins like a recording, of this or another format.
pub fn is_recording(path: &Path) -> bool {
    let mut start = Vec::new();
    let read = File::open(path).and_then(|file| {
        let most = PLAIN.len() as u64;
        file.take(most).read_to_end(&mut start)
    });
    read.is_ok() && (start.starts_with(&MAGIC) || start == PLAIN)
}

/// The last frame of a file that has `length` bytes of frames before it. Decoders skip it. It distinguishes a damaged
/// file from one that was cut short.
pub(super) fn mark(length: u64) -> [u8; MARK_SIZE] {
    let mut mark = [0; MARK_SIZE];
    mark[..MARK.len()].copy_from_slice(&MARK);
    mark[MARK.len()..].copy_from_slice(&length.to_le_bytes());
    mark
}

/// How many bytes of a file are frames, and whether its mark confirms that these are all.
pub(super) fn mark_says<F: Read + Seek>(file: &mut F) -> io::Result<(u64, bool)> {
    let all = file.seek(SeekFrom::End(0))?;
    let Some(length) = all.checked_sub(MARK_SIZE as u64) else { return Ok((all, false)) };
    let mut found = [0; MARK_SIZE];
    file.seek(SeekFrom::Start(length))?;
    file.read_exact(&mut found)?;
    Ok(if found == mark(length) { (length, true) } else { (all, false) })
}

/// Refuses a file that does not begin like a recording of this format.
pub(super) fn check_start<F: Read>(path: &str, file: &mut F) -> Result<(), RecordingError> {
    let mut start = Vec::new();
    let read = file.take(FIRST_LINE_MAX).read_to_end(&mut start);
    read.map_err(|error| RecordingError::File { path: path.to_string(), error })?;
    if start.is_empty() {
        return Err(RecordingError::Empty(path.to_string()));
    }
    if start.starts_with(&MAGIC) {
        return Ok(());
    }
    if start.starts_with(PLAIN) {
        let text = String::from_utf8_lossy(&start);
        return Err(other_format(path, text.lines().next().unwrap_or_default()));
    }
    Err(RecordingError::NoRecording(path.to_string()))
}

/// The error for a first line that belongs to another format.
pub(super) fn other_format(path: &str, line: &str) -> RecordingError {
    #[derive(serde::Deserialize)]
    struct Start {
        orrery_recording: u32,
        engine: String,
    }
    let path = path.to_string();
    match serde_json::from_str::<Start>(line) {
        Ok(start) if start.orrery_recording != FORMAT => {
            let (found, engine) = (start.orrery_recording, start.engine);
            RecordingError::Format { path, found, engine }
        }
        Ok(_) | Err(_) => RecordingError::NoRecording(path),
    }
}
