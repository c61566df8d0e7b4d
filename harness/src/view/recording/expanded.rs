//! Puts the *expanded* scenario into the header of a recording: a scenario file in which the base and all options are written out.
//! With it, a replay does not depend on how a release reads options.
//!
//! The released [`Source`](super::Source) cannot gain a field without breaking programs, so the scenario is added to the finished lines.

use orrery_sim::Digest;

use super::lines::{FirstLine, RecordingEnd, json};
use super::{Line, Part, Reader};

/// The lines of a recording, with `expanded` in their header and with the checksum that follows from that.
pub fn with_expanded_scenario(
    lines: impl Iterator<Item = Line>,
    expanded: &str,
) -> impl Iterator<Item = Line> {
    let mut checksum = Digest::default();
    lines.map(move |mut line| {
        match line.part {
            Part::Header if let Ok(first) = serde_json::from_str::<FirstLine>(&line.text) => {
                line.text = json(&FirstLine { expanded: Some(expanded.into()), ..first });
            }
            Part::End(_) if let Ok(end) = serde_json::from_str::<RecordingEnd>(&line.text) => {
                line.text = line.text.replace(&end.checksum, &checksum.to_string());
            }
            _ => {}
        }
        checksum.feed(&line.text).expect("a text has a digest");
        line
    })
}

/// The expanded scenario of a recording. Releases before 0.1.8 wrote none.
pub fn expanded_scenario(reader: &Reader) -> Option<&str> {
    reader.expanded.as_deref()
}
