//! Reads what a program printed when it ended with an exception.

/// The first line of a trace of Python.
pub const PYTHON: &str = "Traceback (most recent call last):";

/// The exception that ends the last trace of Python. Go, Java and Rust print theirs before the trace.
pub fn exception(printed: &str) -> Option<&str> {
    printed.rsplit_once(PYTHON)?.1.lines().find(|line| !line.is_empty() && !line.starts_with(' '))
}
