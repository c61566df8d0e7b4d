//! Says where each thread of a node is, and what it waits for.

use orrery_kernel::Cause;
use orrery_seal::scheduler::Gate;

use super::child;
use crate::local::Shared;
use crate::stack::Stack;

/// The most frames that a thread shows.
const FRAMES: usize = 4;

/// What a thread does.
pub(super) enum Activity<'a> {
    Runs,
    Ready,
    Waits { causes: &'a [Cause], has_timeout: bool },
}

#[derive(Default)]
pub(super) struct Place {
    pub(super) name: Option<String>,
    stack: Stack,
}

impl Place {
    pub(super) fn of_this_thread() -> Self {
        Self { name: std::thread::current().name().map(String::from), stack: Stack::capture() }
    }

    /// That of the thread which waits at this gate.
    pub(super) fn behind(gate: &dyn Gate) -> Self {
        static FOUND: Shared<Option<Place>> = Shared::new(None);
        gate.visit(|| FOUND.with(|found| *found = Some(Self::of_this_thread())));
        FOUND.with(Option::take).unwrap_or_default()
    }
}

/// A line for each thread, or for several equal ones. Those in code of the program come first.
pub(super) fn describe(mut threads: Vec<(Place, Activity<'_>)>) -> Vec<String> {
    threads.sort_by_key(|(place, activity)| {
        (!matches!(activity, Activity::Runs), place.stack.own().next().is_none())
    });
    let lines: Vec<_> =
        threads.iter().filter_map(|(place, activity)| line(place, activity)).collect();
    let mut described = vec![];
    for (index, line) in lines.iter().enumerate() {
        if !lines[..index].contains(line) {
            described.push(match lines.iter().filter(|other| *other == line).count() {
                1 => format!("a thread {line}"),
                count => format!("each of {count} threads {line}"),
            });
        }
    }
    described
}

/// `None` for an idle thread of Orrery.
fn line(Place { name, stack }: &Place, activity: &Activity<'_>) -> Option<String> {
    let name = name.as_ref().map(|name| format!("`{name}` ")).unwrap_or_default();
    let action = match activity {
        Activity::Runs => String::from("runs"),
        Activity::Ready => String::from("is ready to run"),
        Activity::Waits { causes: [], .. } if stack.has("scheduler::preempt") => {
            String::from("is preempted")
        }
        Activity::Waits { causes: [], .. } => String::from("sleeps"),
        Activity::Waits { causes: [cause, ..], has_timeout } => {
            format!(
                "waits for {}{}",
                awaited(*cause, stack)?,
                if *has_timeout { ", with a timeout" } else { "" }
            )
        }
    };
    let frames = stack.shown(FRAMES);
    let lead = if frames.is_empty() { "" } else { ", in " };
    Some(format!("{name}{action}{lead}{}", frames.join(", called by ")))
}

/// All of these wait at a futex, so only the stack tells them apart. The first that fits applies.
const PRIMITIVES: [(&str, &str); 14] = [
    ("::park_condvar", "a task"),
    ("::blocking_recv", "a channel"),
    ("CachedParkThread::park", "a future"),
    ("Barrier", "a barrier"),
    ("Condvar", "a condition variable"),
    ("pthread_cond_", "a condition variable"),
    ("RwLock", "a read-write lock"),
    ("pthread_rwlock_", "a read-write lock"),
    ("Mutex", "a mutex"),
    ("pthread_mutex_", "a mutex"),
    ("::mpmc::", "a channel"),
    ("_channel::", "a channel"),
    ("sem_wait", "a semaphore"),
    ("::park", "another thread to unpark it"),
];

fn awaited(cause: Cause, stack: &Stack) -> Option<String> {
    let text = match cause {
        Cause::Address(_) | Cause::Futex(..) => {
            PRIMITIVES.iter().find(|(name, _)| stack.has(name)).map_or("a futex", |(_, text)| text)
        }
        Cause::Descriptor(fd) => return Some(child::with_kernel(|kernel| kernel.awaited_at(fd))),
        Cause::End(_) => "the end of a thread",
        Cause::Disk => "a sync",
        Cause::FileLock => "the lock of a file",
        Cause::Main => "a future",
        Cause::Notification | Cause::View => return None,
    };
    Some(text.into())
}
