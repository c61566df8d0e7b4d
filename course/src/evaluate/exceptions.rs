//! Finds the stack traces of Python, Java, Node.js, Go and Rust in what a program has printed.
//!
//! An assignment with its own command has no known language, so the form of each line decides.

use orrery_run::text::traceback::{self, Frame};

use crate::files::{self, Files};

/// The message of an exception stands at most so many lines before its calls.
const MESSAGE_LINES: usize = 6;
/// The most calls that are named, and the most characters of each that are quoted.
const CALLS: usize = 3;
const QUOTED: usize = 120;
/// Where a machine has the submission.
const FOLDER: &str = "/app/";

#[derive(Debug)]
pub(super) struct Exception<'a> {
    /// The index of the line with the message.
    pub line: usize,
    pub message: &'a str,
    /// The calls outside of libraries, the innermost first.
    calls: Vec<Frame<'a>>,
}

impl Exception<'_> {
    pub(super) fn is_of_network(&self) -> bool {
        traceback::is_of_network(self.message)
    }

    /// Its places, such as `at node.py:7, in serve: reply = data[key]`.
    pub(super) fn places(&self, submitted: &Files) -> Vec<String> {
        let mut places: Vec<_> = self.calls.iter().filter_map(|it| quoted(it, submitted)).collect();
        // A jar or a generated file has no source among the submitted files.
        if places.is_empty() {
            places.extend(self.calls.iter().map(|call| named(&call.place, call.function)));
        }
        places.dedup();
        let words = std::iter::once("at").chain(std::iter::repeat("from"));
        words.zip(places).take(CALLS).map(|(word, place)| format!("{word} {place}")).collect()
    }
}

/// The call at `path:line` or `path:line:column`.
fn call_at<'a>(place: &str, function: &'a str) -> Option<Frame<'a>> {
    let mut parts = place.trim_start_matches("file://").split(':');
    let path = parts.next()?;
    let number: usize = parts.next()?.parse().ok()?;
    Some(Frame::new(function, format!("{path}:{number}")))
}

/// Whether the path of a script is outside of the submission, or in a package that it has installed.
fn is_installed(call: &Frame<'_>) -> bool {
    (call.place.starts_with(['/', '<']) && !call.place.starts_with(FOLDER))
        || ["/site-packages/", "/node_modules/"].iter().any(|it| call.place.contains(it))
}

fn named(place: &str, function: &str) -> String {
    let place = place.trim_start_matches(FOLDER);
    if function.is_empty() { place.into() } else { format!("{place}, in {function}") }
}

/// The place with its code, if its file was submitted.
fn quoted(call: &Frame<'_>, submitted: &Files) -> Option<String> {
    let (own, number) = call.source()?;
    // A compiler knows a file by its path in the build's folder, in a module, or in a package.
    let own = own.trim_start_matches(FOLDER).trim_start_matches("./");
    let shared = |path: &&String| {
        path.rsplit('/').zip(own.rsplit('/')).take_while(|(one, other)| one == other).count()
    };
    let alike = submitted.keys().filter(|path| shared(path) > 0);
    let path = alike.max_by_key(|path| (shared(path), std::cmp::Reverse(path.len())))?;
    let text = files::text(submitted, path)?;
    let code = text.lines().nth(number.checked_sub(1)?)?.trim();
    let place = named(&format!("{path}:{number}"), call.function);
    Some(format!("{place}: {}", &code[..code.floor_char_boundary(QUOTED)]))
}

/// All exceptions among the lines of one machine, in their order.
pub(super) fn find<'a>(lines: &[&'a str]) -> Vec<Exception<'a>> {
    let mut all = of_python(lines);
    for index in 0..lines.len() {
        all.extend([of_java_or_node_js, of_go, of_rust].iter().find_map(|read| read(lines, index)));
    }
    all.sort_by_key(|exception| exception.line);
    all
}

/// Python prints the calls first. Other threads may print between them.
fn of_python<'a>(lines: &[&'a str]) -> Vec<Exception<'a>> {
    let mut all = vec![];
    let mut calls = vec![];
    for (line, text) in lines.iter().enumerate() {
        // The exceptions of a group stand behind a bar.
        let text = text.trim_start().strip_prefix("| ").unwrap_or(text);
        if let Some(call) = Frame::of_python(text).filter(|call| call.source().is_some()) {
            calls.push(call);
        } else if !calls.is_empty() && is_python_message(text) {
            let calls = calls.drain(..).rev().filter(|call| !is_installed(call)).collect();
            if !text.starts_with("ExceptionGroup") {
                all.push(Exception { line, message: text, calls });
            }
        }
    }
    all
}

/// Whether a line begins with the name of a class, such as `KeyError` or `struct.error`.
fn is_python_message(line: &str) -> bool {
    let name = line.split(':').next().unwrap_or_default();
    let is_word = name.chars().all(|letter| letter.is_alphanumeric() || "._".contains(letter));
    let has_two_parts = name.trim_matches('.').contains('.')
        || name.chars().filter(char::is_ascii_uppercase).count() > 1;
    is_word && name.contains(char::is_lowercase) && (has_two_parts || name == "Exception")
}

/// The exception whose first call is at `index`.
fn of_java_or_node_js<'a>(lines: &[&'a str], index: usize) -> Option<Exception<'a>> {
    let is_call = |line: &str| {
        line.starts_with(' ')
            && line.trim_start().starts_with("at ")
            && line.contains(['(', '/', ':'])
    };
    if !is_call(lines[index]) {
        return None;
    }
    let heading = (0..index).rev().take(MESSAGE_LINES).take_while(|at| !is_call(lines[*at]));
    let is_message = |line: &str| line.contains("Exception") || line.contains("Error");
    let line = heading.clone().find(|at| is_message(lines[*at]) && !lines[*at].starts_with(' '))?;
    let mut message = lines[line].trim_start_matches("Caused by: ");
    if let Some(rest) = message.strip_prefix("Exception in thread \"") {
        message = rest.split_once("\" ").map_or(message, |(_, message)| message);
    }
    let trace = lines[index..].iter().take_while(|line| is_call(line));
    let mut calls: Vec<_> = trace
        .filter_map(|line| {
            Frame::of_java(line).map_or_else(|| node_js_call(line), |call| java_call(&call))
        })
        .collect();
    // Node.js has the place of a syntax error only above the message.
    if calls.is_empty() {
        let places = heading.map(|at| lines[at]).filter(|line| line.contains(FOLDER));
        calls.extend(places.filter_map(|place| call_at(place, "")));
    }
    calls.retain(|call| !is_installed(call));
    Some(Exception { line, message, calls })
}

fn java_call<'a>(frame: &Frame<'a>) -> Option<Frame<'a>> {
    if ["java.", "javax.", "jdk.", "sun."].iter().any(|it| frame.function.starts_with(it)) {
        return None;
    }
    let (class, method) = frame.function.rsplit_once('.')?;
    let mut call = call_at(&frame.place, method)?;
    if let Some((package, _)) = class.rsplit_once('.') {
        call.place = format!("{}/{}", package.replace('.', "/"), call.place);
    }
    Some(call)
}

fn node_js_call(line: &str) -> Option<Frame<'_>> {
    let text = line.trim_start().strip_prefix("at ")?.trim_start_matches("async ");
    let Some((function, place)) = text.split_once('(') else { return call_at(text, "") };
    call_at(place.split(')').next()?, function.trim_end())
}

/// The panic whose first goroutine is at `index`. Each call has a line for its function, and one for its place.
fn of_go<'a>(lines: &[&'a str], index: usize) -> Option<Exception<'a>> {
    if !(lines[index].starts_with("goroutine ") && lines[index].ends_with("]:")) {
        return None;
    }
    let is_place = |line: &str| line.starts_with(' ') && line.contains(".go:");
    let mut heading = (0..index).rev().take(MESSAGE_LINES).take_while(|at| !is_place(lines[*at]));
    let line = heading.find(|at| !lines[*at].starts_with("[signal "))?;
    let mut calls = vec![];
    let (pairs, _) = lines[index + 1..].as_chunks::<2>();
    for [function, place] in pairs.iter().take_while(|[_, place]| is_place(place)) {
        let frame = Frame::of_go(function, place)?;
        let function = function.trim_start_matches("created by ");
        let package = function.split('.').next()?;
        let folder = frame.place.rsplit_once('/').map_or("", |(folder, _)| folder);
        // The files of `net/http` have names that students use too.
        let root = package.split('/').next()?;
        let is_standard = ["net", "runtime", "sync", "internal", "reflect"].contains(&root);
        if function.starts_with("panic(") {
            // The calls so far have only recovered.
            calls.clear();
        } else if !(is_standard && folder.ends_with(package)) {
            calls.extend(call_at(&frame.place, frame.function.rsplit('.').next()?));
        }
    }
    // The log of a server begins with a date.
    let start = ["runtime error", "panic"].iter().find_map(|word| lines[line].find(word));
    let start = start.or_else(|| lines[line].find(char::is_alphabetic));
    Some(Exception { line, message: &lines[line][start.unwrap_or(0)..], calls })
}

fn of_rust<'a>(lines: &[&'a str], index: usize) -> Option<Exception<'a>> {
    let (_, rest) = lines[index].split_once("thread '")?.1.split_once(" panicked at ")?;
    // Before version 1.73, the message comes first.
    let (line, message, place) = match rest.strip_prefix('\'').and_then(|it| it.rsplit_once("', "))
    {
        Some((message, place)) => (index, message, place),
        None => (index + 1, *lines.get(index + 1)?, rest),
    };
    let mut calls = vec![call_at(place, "")?];
    calls.retain(|call| !["/rustc/", "library/"].iter().any(|it| call.place.starts_with(it)));
    Some(Exception { line, message, calls })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The messages and places in `printed`, for a submission whose only file has the lines `one` and `two`.
    fn told(path: &str, printed: &str) -> Vec<String> {
        let submitted = files::of_texts(&[(path, "one\n  two")]);
        let all = find(&printed.lines().collect::<Vec<_>>());
        all.iter()
            .flat_map(|it| [vec![it.message.into()], it.places(&submitted)].concat())
            .collect()
    }

    #[test]
    fn python_has_its_message_after_the_calls_and_the_lines_of_other_threads() {
        let printed = r#"Traceback (most recent call last):
  File "/usr/lib/python3.11/http/server.py", line 1, in handle
  File "/app/server.py", line 2, in do_PUT
INFO: heartbeat
Leader: n2
    two
struct.error: bad char"#;
        assert_eq!(
            told("server.py", printed),
            ["struct.error: bad char", "at server.py:2, in do_PUT: two"]
        );
    }

    #[test]
    fn java_names_a_file_by_its_package_also_without_its_source() {
        let printed = r#"Exception in thread "pool-1" java.lang.NumberFormatException: x
 at java.base/java.lang.Integer.parseInt(Integer.java:1)
 at kv.Store$1.run(Store.java:2)"#;
        let message = "java.lang.NumberFormatException: x";
        assert_eq!(
            told("src/kv/Store.java", printed),
            [message, "at src/kv/Store.java:2, in run: two"]
        );
        assert_eq!(told("store.jar", printed), [message, "at kv/Store.java:2, in run"]);
    }

    #[test]
    fn node_js_has_calls_with_and_without_a_function() {
        let printed = "TypeError: no key
    at JSON.parse (<anonymous>)
    at Socket.put (/app/index.js:2:9)
    at next (/app/node_modules/router/index.js:1:1)
    at async file:///app/index.js:1:3
    at Socket.emit (node:events:517:28)";
        assert_eq!(
            told("index.js", printed),
            ["TypeError: no key", "at index.js:2, in Socket.put: two", "from index.js:1: one"]
        );
    }

    #[test]
    fn go_leaves_out_the_server_that_has_recovered() {
        let printed =
            "2026/01/01 00:00:00 http: panic serving 240.0.0.1:9: runtime error: index out of range
goroutine 6 [running]:
net/http.(*conn).serve.func1()
 /go/src/net/http/server.go:1 +0xbe
panic({0x6a0, 0xc00})
 /go/src/runtime/panic.go:770 +0x132
main.(*Store).put(...)
 /build/server.go:2
created by net/http.(*Server).Serve in goroutine 1
 /go/src/net/http/server.go:1 +0x4b4";
        assert_eq!(
            told("server.go", printed),
            ["runtime error: index out of range", "at server.go:2, in put: two"]
        );
    }

    #[test]
    fn rust_has_two_forms() {
        for printed in [
            "thread '<unnamed>' (7) panicked at src/main.rs:2:5:\nno term",
            "thread 'main' panicked at 'no term', src/main.rs:2:5",
        ] {
            assert_eq!(told("src/main.rs", printed), ["no term", "at src/main.rs:2: two"]);
        }
    }

    #[test]
    fn a_log_has_no_exceptions() {
        let printed = "KeyError: k0\nErrors: none\n  at term 3\ngoroutine 4 starts\nno panic";
        assert_eq!(told("node.py", printed), [""; 0]);
    }
}
