//! Reads what a program printed when it ended with an exception.

/// The first line of a trace of Python.
pub const PYTHON: &str = "Traceback (most recent call last):";

/// The exception that ends the last trace of Python. Go, Java and Rust print theirs before the trace.
pub fn exception(printed: &str) -> Option<&str> {
    printed.rsplit_once(PYTHON)?.1.lines().find(|line| !line.is_empty() && !line.starts_with(' '))
}

/// The line at which a trace of Python, Go, Java, Rust or Node.js begins.
pub fn start(lines: &[&str]) -> Option<usize> {
    const STARTS: [&str; 4] = [PYTHON, "panic: ", "fatal error: ", "Exception in thread \""];
    let is_start = |line: &&str| {
        STARTS.iter().any(|start| line.starts_with(start)) || line.contains(" panicked at ")
    };
    // Node.js begins with the place, the source line and a mark below it.
    let mark = lines.iter().rposition(|line| line.trim_start().starts_with('^'));
    // Java's `printStackTrace` has no heading.
    let call =
        lines.iter().position(|it| it.trim_start().starts_with("at ") && it.contains(".java:"));
    lines
        .iter()
        .position(is_start)
        .or_else(|| call?.checked_sub(1))
        .or_else(|| mark?.checked_sub(2))
}
