//! Why a node fails its run: a panic, an error of `main`, a task that never waits, or a call that is refused.

use std::cell::{Cell, RefCell};
use std::error::Error;
use std::io::{self, ErrorKind};
use std::iter::successors;
use std::panic::{self, Location, PanicHookInfo};
use std::sync::Once;

use orrery_run::support::panics::NodeFailure;

use crate::local::{has_own_process, node_local};
use crate::runner::Failure;

const IN_PLACE: &str = "A node's runtime has one thread: call `spawn_blocking`, \
    or call the closure directly if `Handle::current().runtime_flavor()` is `CurrentThread`";

const LOCAL_SET: &str = "`App::main` runs in a `LocalSet`: move this code into `tokio::spawn`, or into `App::blocking_main` with a runtime of its own";

const NO_DRIVER: &str = "On this system, a node has no real sockets, signals or child processes: \
    import `orrery_tokio::net` in place of `tokio::net`, and leave the others out of `App::main`";

thread_local! {
    static IS_NODE: Cell<bool> = const { Cell::new(false) };
    /// The first reason in this turn.
    static REASON: RefCell<Option<String>> = const { RefCell::new(None) };
}

node_local! {
    /// What the last call that failed in this turn was about. An error number cannot say that.
    static DETAIL: Option<Note> = None;
}

struct Note {
    text: String,
    /// Set for a call with a path. Programs expect many of these to fail, as in `create_dir_all`.
    kind: Option<ErrorKind>,
}

impl Note {
    fn may_explain(&self, error: &(dyn Error + 'static), message: &str) -> bool {
        let Some(kind) = self.kind else { return true };
        let kinds: Vec<_> = successors(Some(error), |&it| it.source())
            .filter_map(|it| it.downcast_ref().map(io::Error::kind))
            .collect();
        // A program may keep only the message of an error.
        if kinds.contains(&kind) || message.contains("(os error ") {
            return true;
        }
        // Programs often report a missing file in their own words.
        kind == ErrorKind::NotFound && kinds.iter().all(|it| *it == ErrorKind::Other)
    }
}

/// From now on, each panic on this thread is a failure, even if something catches it. It is not printed, because shrinking
/// repeats it hundreds of times.
pub(crate) fn watch() {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = panic::take_hook();
        panic::set_hook(Box::new(move |panic| {
            #[cfg(sealed)]
            if has_own_process() {
                crate::isolated::report::panic(describe(panic));
            }
            if IS_NODE.get() { report(describe(panic)) } else { usual(panic) }
        }));
    });
    IS_NODE.set(true);
}

fn describe(panic: &PanicHookInfo<'_>) -> String {
    let message = panic.payload_as_str().unwrap_or("a panic without a message");
    let place = panic.location().map(|place| format!(" ({}:{})", place.file(), place.line()));
    let place = place.unwrap_or_default();
    if has_own_process() {
        if message.contains("can call blocking only") {
            return format!("{message}{place}. {LOCAL_SET}");
        }
        return format!("{message}{place}");
    }
    if message.contains("IO is disabled") || message.contains("no signal driver") {
        return format!("tokio's I/O is not simulated{place}. {NO_DRIVER}");
    }
    if message.contains("`block_in_place`") || message.contains("can call blocking only") {
        return format!("`block_in_place` is not simulated{place}. {IN_PLACE}");
    }
    format!("{message}{place}")
}

pub(crate) fn report(reason: String) {
    #[cfg(sealed)]
    if has_own_process() {
        crate::isolated::report::fail(reason);
    }
    // A destructor of another thread-local may panic after this one is gone.
    let _ = REASON.try_with(|first| {
        first.borrow_mut().get_or_insert(reason);
    });
}

pub(crate) fn check_main(result: crate::Result) {
    if let Err(error) = result {
        report(format!("`main` returned an error: {}", explained(&*error)));
    }
}

/// Reports the task that was spawned at `place`, or else one of `main` and its local tasks.
pub(crate) fn never_waits(place: Option<&Location<'_>>, polls: usize) {
    let task = place.map_or_else(
        || String::from("`main` or one of its local tasks"),
        |place| format!("the task spawned at {}:{}", place.file(), place.line()),
    );
    report(format!(
        "{task} never waits: it is still ready after {polls} polls. Time passes only while all tasks wait, \
        so let its loop sleep or wait for input. If the work is finite, raise `App::POLLS`"
    ));
}

pub(crate) fn has_happened() -> bool {
    // A process ends at its first failure.
    !has_own_process() && REASON.try_with(|reason| reason.borrow().is_some()).unwrap_or(true)
}

pub(crate) fn note(text: String) {
    DETAIL.try_with(|last| *last = Some(Note { text, kind: None }));
}

pub(crate) fn forget_note() {
    DETAIL.try_with(Option::take);
}

pub(crate) fn note_path(path: &std::path::Path, error: &io::Error) {
    let path = path.display();
    let text = match error.kind() {
        ErrorKind::NotFound => {
            format!("`{path}` is not on the node's disk, which starts empty; see `App::REAL_FILES`")
        }
        kind => format!("`{path}`: {kind}"),
    };
    DETAIL.try_with(|last| *last = Some(Note { text, kind: Some(error.kind()) }));
}

/// An error with its causes, and with what is [known](note) about the last call that failed, if that may be its cause.
pub(crate) fn explained(error: &(dyn Error + 'static)) -> String {
    let mut text = error.to_string();
    for cause in successors(error.source(), |&it| it.source()).map(ToString::to_string) {
        if !text.contains(&cause) {
            text = format!("{text}: {cause}");
        }
    }
    match DETAIL.try_with(Option::take).flatten() {
        Some(note) if note.may_explain(error, &text) => {
            format!("{text} (the last call that failed: {})", note.text)
        }
        _ => text,
    }
}

/// Ends a turn.
pub(crate) fn check() -> Result<(), Failure> {
    forget_note();
    REASON.take().map_or(Ok(()), |reason| Err(Failure(NodeFailure::new(reason, true, vec![]))))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names_path(failed: ErrorKind, returned: impl Into<Box<dyn Error>>) -> bool {
        note_path("/store".as_ref(), &failed.into());
        explained(&*returned.into()).contains("/store")
    }

    #[test]
    fn an_error_names_the_path_that_caused_it() {
        assert!(names_path(ErrorKind::AlreadyExists, io::Error::from(ErrorKind::AlreadyExists)));
        assert!(names_path(ErrorKind::IsADirectory, "open: Is a directory (os error 21)"));
        assert!(names_path(ErrorKind::NotFound, "no configuration"));
        assert!(names_path(ErrorKind::NotFound, io::Error::other("no configuration")));
    }

    #[test]
    fn an_error_does_not_name_a_call_that_the_program_has_handled() {
        assert!(!names_path(ErrorKind::AlreadyExists, "wrong checksum"));
        assert!(!names_path(ErrorKind::DirectoryNotEmpty, io::Error::other("no leader")));
        assert!(!names_path(ErrorKind::NotFound, io::Error::from(ErrorKind::UnexpectedEof)));
    }
}
