//! Reads what a program printed when it ended with an exception.

/// The first line of a trace of Python.
pub const PYTHON: &str = "Traceback (most recent call last):";

/// Parts of the names of errors that correct programs also get while a peer is down, without spaces and capitals.
const OF_NETWORK: [&str; 18] = [
    "connectionrefused",
    "connectionreset",
    "connectionaborted",
    "connectionerror",
    "remotedisconnected",
    "brokenpipe",
    "timedout",
    "timeouterror",
    "timeoutexception",
    "socketexception",
    "eoferror",
    "eofexception",
    "unexpectedeof",
    "incompleteread",
    "noroutetohost",
    "isunreachable",
    "econnrefused",
    "econnreset",
];

/// A call in a trace. Which calls matter, and how they are named, depends on who shows them.
#[derive(Debug)]
pub struct Frame<'a> {
    /// Its function without the arguments. It is empty if the trace does not name one.
    pub function: &'a str,
    /// `path:line`, or a remark such as `Native Method`.
    pub place: String,
}

impl<'a> Frame<'a> {
    /// A call of `function` at `place`.
    pub fn new(function: &'a str, place: String) -> Self {
        Self { function, place }
    }

    /// Reads `  File "node.py", line 7, in serve`.
    pub fn of_python(line: &'a str) -> Option<Self> {
        let (path, rest) = line.split_once("  File \"")?.1.split_once("\", line ")?;
        let (number, function) = rest.split_once(", in ").unwrap_or((rest, ""));
        Some(Self { function, place: format!("{path}:{number}") })
    }

    /// Reads `at kv.Store.put(Store.java:7)`. Only Node.js has a space before the place.
    pub fn of_java(line: &'a str) -> Option<Self> {
        let text = line.trim_start().strip_prefix("at ")?;
        let (function, rest) = text.split_once('(').filter(|(name, _)| !name.ends_with(' '))?;
        Some(Self { function, place: rest.split(')').next()?.into() })
    }

    /// Reads the two lines `main.put(0x1)` and `main.go:7 +0x1d`. `created by` has no function.
    pub fn of_go(first: &'a str, second: &str) -> Option<Self> {
        let call = first.strip_suffix(')').and_then(|it| it.rsplit_once('('));
        let place = second.trim_start().split(" +0x").next()?.split(" fp=").next()?;
        Some(Self { function: call.map_or("", |(name, _)| name), place: place.into() })
    }

    /// The path and the number of the line, if the place has them.
    pub fn source(&self) -> Option<(&str, usize)> {
        let (path, number) = self.place.rsplit_once(':')?;
        Some((path, number.parse().ok()?))
    }
}

/// Whether an exception with this message comes from a broken connection, such as `ConnectionResetError`.
pub fn is_of_network(message: &str) -> bool {
    let message = message.to_lowercase().replace(' ', "");
    OF_NETWORK.iter().any(|name| message.contains(name))
}

/// Why a program in Go has ended, if this line says so.
pub fn reason_of_go(line: &str) -> Option<&str> {
    line.strip_prefix("panic: ").or(line.strip_prefix("fatal error: "))
}

/// The exception that ends the last trace of Python. Go, Java and Rust print theirs before the trace.
pub fn exception(printed: &str) -> Option<&str> {
    printed.rsplit_once(PYTHON)?.1.lines().find(|line| !line.is_empty() && !line.starts_with(' '))
}

/// The line at which a trace of Python, Go, Java, Rust or Node.js begins.
pub fn start(lines: &[&str]) -> Option<usize> {
    let is_start = |line: &&str| {
        [PYTHON, "Exception in thread \""].iter().any(|start| line.starts_with(start))
            || reason_of_go(line).is_some()
            || line.contains(" panicked at ")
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
