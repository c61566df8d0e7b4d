//! Quotes stack traces, without what differs between two processes.

use orrery_run::text::traceback::{self, exception};

/// The lines of standard error that a verdict quotes if they have no trace.
const QUOTED: usize = 12;
/// The most lines of a trace. A longer one loses its middle.
const TRACE: usize = 80;

/// The lines of standard error that say why a program ended: the exception, and then its trace.
pub(crate) fn excerpt(printed: &str) -> impl Iterator<Item = String> {
    let mut lines: Vec<&str> = printed.lines().collect();
    let start = traceback::start(&lines);
    lines.drain(..start.unwrap_or(lines.len().saturating_sub(QUOTED)));
    lines.retain(|line| !is_frame_of_node_js(line));
    if TRACE < lines.len() {
        lines.splice(TRACE / 2..lines.len() - TRACE / 2, [".."]);
    }
    exception(printed).into_iter().chain(lines).map(stable)
}

/// Whether a line is a call within Node.js or within the adapter.
fn is_frame_of_node_js(line: &str) -> bool {
    line.starts_with("    at ")
        && line
            .split([' ', '('])
            .any(|word| word.starts_with("node:") || word.starts_with("orrery:"))
}

/// Explains an error of the system on standard error that the isolation may have caused.
pub(crate) fn refusal(printed: &str) -> Option<&'static str> {
    let printed = printed.to_lowercase();
    let errors =
        ["permission denied", "operation not permitted", "accessdenied", "eacces", "eperm"];
    (cfg!(target_os = "linux") && errors.iter().any(|error| printed.contains(error))).then_some(
        "nodes are isolated: they open no socket, and write files only in their working directory. \
         Log to standard error, or to a relative path (docs/reference/isolation.md)",
    )
}

/// The line without memory addresses, Java's identity hashes, Rust's thread ids, and the folder in which the sandbox
/// provides modules.
pub fn stable(line: &str) -> String {
    // Go marks arguments that may be leftovers on the stack with `?`.
    let digits = if line.contains('?') { 1 } else { 8 };
    let line = without_numbers(&without_numbers(line, "0x", digits), "@", 6);
    let mut line =
        if line.contains(") panicked at ") { without_numbers(&line, "' (", 1) } else { line };
    if let Some(end) = line.find("/files/orrery_").or_else(|| line.find(r"\files\orrery_"))
        && let Some(quote) = line[..end].rfind('"')
    {
        line.replace_range(quote + 1..end + "/files/".len(), "");
    }
    line
}

/// Replaces each number that follows `prefix` and has at least `digits` hexadecimal digits.
fn without_numbers(line: &str, prefix: &str, digits: usize) -> String {
    let mut parts = line.split(prefix);
    let mut result = String::from(parts.next().unwrap_or_default());
    for part in parts {
        let rest = part.trim_start_matches(|letter: char| letter.is_ascii_hexdigit());
        let is_number = rest.len() + digits <= part.len();
        result.extend(if is_number { [prefix, "..", rest] } else { [prefix, "", part] });
    }
    result
}
