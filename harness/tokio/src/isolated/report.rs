//! Ends a node's process with a failure that says where: with the thread's stack, and the log of this event.

use std::cell::Cell;

use orrery_run::support::panics::NodeFailure;
use orrery_seal::system::bypass;
use orrery_seal::template::{Signal, exit};

use super::messages::Reply;
use super::{child, scheduler};
use crate::posix::refusal;
use crate::print;
use crate::stack::Stack;

/// The most frames and lines that a failure shows.
const FRAMES: usize = 12;
const LINES: usize = 10;

pub(super) const SEGFAULT: &str = "The usual causes are a stack overflow and unsafe code";

thread_local! {
    /// Whether this thread has called `resume_unwind`, during which it counts as panicking too.
    static HAS_RESUMED: Cell<bool> = const { Cell::new(false) };
}

pub(crate) fn fail(reason: String) -> ! {
    end(reason, false)
}

pub(crate) fn panic(message: String) -> ! {
    end(message, true)
}

fn end(reason: String, is_panic: bool) -> ! {
    bypass(|| {
        let mut facts = vec![];
        for frame in Stack::capture().shown(FRAMES) {
            facts.push(format!("{} {frame}", if facts.is_empty() { "in" } else { "called by" }));
        }
        facts.extend(log());
        child::reply(&Reply::Failure(NodeFailure::new(reason, is_panic, facts)));
        exit()
    })
}

fn log() -> Vec<String> {
    print::last_lines(LINES).iter().map(|line| format!("logged: {line}")).collect()
}

pub(super) fn signal(signal: Signal) -> ! {
    match signal {
        Signal::Refused(call) => fail(refusal::of_system_call(&call)),
        Signal::Interrupt => {
            child::reply(&Reply::Threads([scheduler::describe_while_running(), log()].concat()));
            exit()
        }
        _ => fail(format!("its process has ended (signal: 11 (SIGSEGV)). {SEGFAULT}")),
    }
}

/// Whether the standard library is reporting a panic on this thread. `None` if the program has no symbols.
fn is_in_panic() -> Option<bool> {
    let stack = Stack::capture();
    if stack.has("::") { Some(stack.has("panic_with_hook")) } else { None }
}

/// Returns whether a panic unwinds, which a hook of the program has hidden.
pub(crate) fn begin_unwinding(is_resumed: bool) -> bool {
    HAS_RESUMED.set(true);
    // The seal does not recognise `resume_unwind` where it is inlined.
    !is_resumed && is_in_panic() != Some(false)
}

pub(super) fn is_in_panic_hook() -> bool {
    std::thread::panicking() && (!HAS_RESUMED.get() || is_in_panic() == Some(true))
}

/// Fails the run if this thread is in a panic hook of the program. After this `action`, the panic may never unwind.
pub(crate) fn check_panic_hook(action: &str) {
    if is_in_panic_hook() {
        let printed = print::last_line().map(|line| format!(", after printing: {line}"));
        panic(format!("its panic hook {action}{}", printed.unwrap_or_default()));
    }
}
