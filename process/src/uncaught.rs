//! Recognises an exception that has ended a thread or a task, but not its process.
//!
//! The runtimes of Python, Java and Rust only report such an exception on standard error. They do so under a heading of
//! their own, which the trace of a caught exception lacks. In Go and Node.js, the whole process ends.

use crate::breach::{Breach, Cause};
use crate::libraries::Library;
use crate::libraries::stack::Stack;
use crate::traces::stable;

/// How Python and Java begin their report about a thread.
const THREAD: &str = "Exception in thread ";

/// The breach of a program that has printed the report of an uncaught exception.
pub(crate) fn find(printed: &str) -> Option<Breach> {
    let (language, trace) = first_trace(printed)?;
    Some(of_trace(language, &trace))
}

/// Like [`find`], but only if the report already names its exception.
#[cfg(all(feature = "linux", not(target_family = "wasm")))]
pub(crate) fn find_whole(printed: &str) -> Option<Breach> {
    let (language, trace) = first_trace(printed)?;
    Stack::of(language, &trace).exception?;
    Some(of_trace(language, &trace))
}

/// Whether the text has the heading of such a report. The rest may be yet to come.
pub(crate) fn may_have_report(printed: &str) -> bool {
    ["Exception in ", " exception was never retrieved", " panicked at "]
        .iter()
        .any(|heading| printed.contains(heading))
}

/// The breach for the trace of an uncaught exception.
pub(crate) fn of_trace(language: Library, trace: &str) -> Breach {
    let stack = Stack::of(language, trace);
    let mut facts: Vec<String> = stack.facts().iter().map(|fact| stable(fact)).collect();
    facts.push(String::from("nothing caught it, so one of the node's threads or tasks has ended"));
    Breach {
        what: stack.exception.unwrap_or_else(|| String::from("reported an exception")),
        facts,
        expectation: None,
        is_at_limit: false,
        cause: Cause::Uncaught,
    }
}

/// The language and the trace of the first report.
fn first_trace(printed: &str) -> Option<(Library, String)> {
    if !may_have_report(printed) {
        return None;
    }
    let lines: Vec<&str> = printed.lines().collect();
    (0..lines.len()).find_map(|start| trace_at(&lines[start..]))
}

/// The language and the trace of the report that begins with the first line, if one does.
fn trace_at(lines: &[&str]) -> Option<(Library, String)> {
    let (heading, rest) = lines.split_first()?;
    let next = rest.first().copied().unwrap_or_default();
    if let Some((_, after)) = heading.split_once(THREAD) {
        // Java: `Exception in thread "worker" java.lang.IllegalStateException`, and then the calls.
        if let Some((_, exception)) = after.strip_prefix('"').and_then(|it| it.split_once("\" ")) {
            return Some((Library::Java, java_trace(exception, rest)?));
        }
        // Python: `Exception in thread worker:`. Only an exception that has left the program has this call in its trace.
        if let Some(call) = rest.iter().position(|line| line.ends_with(", in _bootstrap_inner")) {
            return Some((Library::Python, python_trace(&rest[call..])));
        }
    }
    // asyncio reports through `logging`, whose format can surround the heading with other text.
    let is_task =
        heading.contains("Task exception was never retrieved") && next.starts_with("future: <");
    let is_callback = heading.contains("Exception in callback ") && next.starts_with("handle: <");
    if is_task || is_callback {
        return Some((Library::Python, python_trace(rest)));
    }
    // Rust prints the same if the panic is caught. A process that outlives a panic of `main` has caught it.
    let is_panic = heading.starts_with("thread '") && heading.contains(" panicked at ");
    if is_panic && !heading.starts_with("thread 'main'") && !rest.is_empty() {
        return Some((Library::Rust, format!("{heading}\n{next}")));
    }
    None
}

/// The exception with its calls and its causes, if it has calls.
fn java_trace(exception: &str, rest: &[&str]) -> Option<String> {
    let first_call = rest.iter().position(|line| line.starts_with("\tat "))?;
    let is_part = |line: &&&str| line.starts_with('\t') || line.starts_with("Caused by: ");
    let calls: Vec<&str> = rest[first_call..].iter().take_while(is_part).copied().collect();
    Some(format!("{exception}\n{}", calls.join("\n")))
}

/// The calls and the exception of a trace, without what other threads have printed between them. Of a chain of
/// exceptions, whose parts are joined by "During handling of the above exception", it is the last part.
fn python_trace(lines: &[&str]) -> String {
    let mut trace = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        if line.starts_with("  ") {
            trace.push(*line);
        } else if !trace.is_empty() && is_python_exception(line) {
            let is_chained = matches!(lines[at + 1..], ["", sentence, ..] if sentence.contains("above exception"));
            if !is_chained {
                trace.push(line);
                break;
            }
            trace.clear();
        }
    }
    trace.join("\n")
}

/// Whether a line begins with the name of a class, as `KeyError: 3` and `queue.Empty` do.
fn is_python_exception(line: &str) -> bool {
    let name = line.split(':').next().unwrap_or_default();
    let is_word = name.chars().all(|letter| letter.is_alphanumeric() || "._<>".contains(letter));
    is_word && name.contains(char::is_lowercase)
}
