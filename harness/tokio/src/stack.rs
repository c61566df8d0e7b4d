//! The calls in which a thread of a node is.

use std::backtrace::Backtrace;
use std::fmt;
use std::path::Path;

/// The crates between a program and the seal.
const BETWEEN: [&str; 15] = [
    "__rustc",
    "alloc",
    "core",
    "libc",
    "lock_api",
    "mio",
    "orrery_kernel",
    "orrery_seal",
    "orrery_tokio",
    "parking_lot",
    "parking_lot_core",
    "rustix",
    "socket2",
    "std",
    "tokio",
];
/// The functions of the C library that start a thread.
const THREAD_START: [&str; 4] = ["clone", "clone3", "start_thread", "thread_start"];
/// The most frames that are kept, from the innermost on.
const DEPTH: usize = 256;

#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Frame {
    pub(crate) function: String,
    /// Its file and line, if the build has them.
    pub(crate) place: Option<String>,
}

impl Frame {
    /// `None` for a function of C.
    fn package(&self) -> Option<&str> {
        self.function.split_once("::")?.0.rsplit(['<', '&', ' ']).next()
    }
}

impl fmt::Display for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.function)?;
        self.place.iter().try_for_each(|place| write!(f, " ({place})"))
    }
}

/// From the innermost frame on.
#[derive(Clone, Default)]
pub(crate) struct Stack(pub(crate) Vec<Frame>);

impl Stack {
    pub(crate) fn capture() -> Self {
        if crate::local::has_own_process() {
            crate::isolated::cached_stack()
        } else {
            Self::resolve()
        }
    }

    /// Reads the names from the program's file, which is slow the first time in a process.
    pub(crate) fn resolve() -> Self {
        let mut frames: Vec<Frame> = vec![];
        for line in Backtrace::force_capture().to_string().lines().map(str::trim) {
            if let (Some(place), Some(frame)) = (line.strip_prefix("at "), frames.last_mut()) {
                frame.place = Some(short(place));
            } else if frames.len() == DEPTH {
                break;
            } else if let Some((_, function)) = line.split_once(": ") {
                frames.push(Frame { function: function.replace("::{{closure}}", ""), place: None });
            }
        }
        Self(frames)
    }

    fn is_own(&self, index: usize) -> bool {
        let frame = &self.0[index];
        if let Some(package) = frame.package() {
            return !BETWEEN.contains(&package);
        }
        // The functions that the seal replaces have the names of C.
        let called = self.0[..index].iter().filter_map(Frame::package).rfind(|it| *it != "core");
        let is_replaced = called.is_none_or(|it| it.starts_with("orrery_"))
            && self
                .0
                .get(index + 1)
                .and_then(Frame::package)
                .is_some_and(|it| BETWEEN.contains(&it));
        !is_replaced
            && !frame.function.starts_with(['_', '<'])
            && !THREAD_START.contains(&&*frame.function)
    }

    /// The frames of the program and its libraries.
    pub(crate) fn own(&self) -> impl Iterator<Item = &Frame> {
        (0..self.0.len()).filter(|index| self.is_own(*index)).map(|index| &self.0[index])
    }

    /// Up to so many of these, without repetitions.
    pub(crate) fn shown(&self, most: usize) -> Vec<String> {
        let mut frames: Vec<_> = self.own().map(Frame::to_string).collect();
        frames.dedup();
        frames.truncate(most);
        frames
    }

    /// Whether the name of any function contains this text.
    pub(crate) fn has(&self, text: &str) -> bool {
        self.0.iter().any(|frame| frame.function.contains(text))
    }
}

/// A place without its column. A file outside of the package begins with the folder of its crate.
fn short(place: &str) -> String {
    let place = place.splitn(3, ':').take(2).collect::<Vec<_>>().join(":");
    if Path::new(&place).is_relative() {
        return place.trim_start_matches("./").into();
    }
    let start = place.rfind("/src/").and_then(|source| place[..source].rfind('/'));
    place[start.map_or(0, |slash| slash + 1)..].into()
}
