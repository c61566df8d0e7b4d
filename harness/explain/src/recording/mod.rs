//! Recordings: a run as a file. It consists of a header, the world before the first event, one line per event with its
//! changes, and an end that confirms that the file is complete.
//!
//! Each line is a JSON object, and the lines are compressed by zstd, so `zstdcat FILE | jq` reads them. Some lines
//! contain the complete world and begin a new zstd frame. A reader that seeks starts at such a line.
//!
#![doc = include_str!("format.md")]

mod change;
mod compare;
mod counting_writer;
mod error;
mod file;
mod follow;
mod lines;
mod migrate;
mod patch;
mod read;
mod recorder;
mod session;
mod track;
mod tree;
mod values;

pub use compare::{Comparison, Difference, Likeness, OtherValue};
pub use counting_writer::CountingWriter;
pub use error::RecordingError;
pub use file::{is_recording, write};
pub use lines::{Drawn, RecordedSwarm, RecordingEnd, RecordingHeader};
pub use migrate::recorded_fault;
pub use read::{Event, Reader};
pub use recorder::{Line, Part, Recorder, Retained};
pub use session::RecordedSession;

/// The version of the format. A reader accepts only its own.
pub const FORMAT: u32 = 2;

/// Where the case of a recording came from, so that it can be run again without any other file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Source {
    /// The text of the scenario; `None` if the case was made by code.
    pub text: Option<String>,
    /// The name and the text of the plan file of the run.
    pub plan: Option<(String, String)>,
    /// The overrides, each as `key=value`.
    pub overrides: Vec<String>,
    /// The scenario with its base and its overrides written out.
    pub expanded: Option<String>,
    /// What the swarm has drawn, if the case has one.
    pub swarm: Option<RecordedSwarm>,
}

/// The version of this release and of its random streams, as in the header of a recording.
pub fn engine() -> String {
    format!("{}+rng{}", env!("CARGO_PKG_VERSION"), orrery_sim::random::RNG_VERSION)
}
