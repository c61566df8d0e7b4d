//! Finds a planted bug in the source files that the program contains. It relies on rustfmt's layout.
//!
//! The program contains these files, so that it shows the code that runs. A parser of Rust would lengthen the build.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::sync::OnceLock;

use serde::Serialize;

use crate::Cli;

/// A function with code of a bug. The statements of other bugs are left out.
#[derive(Serialize)]
pub(super) struct Place {
    pub file: &'static str,
    /// The first line of the bug's code.
    pub line: usize,
    pub code: Vec<Line>,
}

#[derive(Serialize)]
pub(super) struct Line {
    pub number: usize,
    pub text: &'static str,
    pub is_bug: bool,
}

/// The path and the text of each file that may have bugs of this protocol. A user's has none.
fn files(cli: &Cli, protocol: &str) -> Vec<(&'static str, &'static str)> {
    if !cli.added.contains(&protocol) {
        #[cfg(feature = "builtin")]
        return orrery_scenarios::bug_files();
    }
    vec![]
}

/// The name that `use ID as NAME;` gives to a bug. No two bugs have the same name.
pub(super) fn name(cli: &Cli, protocol: &str, id: &str) -> Option<&'static str> {
    // Every selection of bugs needs all names, so the sources are searched only once.
    static NAMES: OnceLock<BTreeMap<&str, &str>> = OnceLock::new();
    let files = files(cli, protocol);
    if files.is_empty() {
        return None;
    }
    let aliases = || files.iter().flat_map(|(_, text)| text.lines()).filter_map(alias).collect();
    NAMES.get_or_init(aliases).get(id).copied()
}

/// The two names in a line `use OLD as NEW;`.
fn alias(line: &str) -> Option<(&str, &str)> {
    let (_, names) = line.strip_suffix(';')?.split_once("use ")?;
    names.split_once(" as ")
}

/// The rules that a bug changes, and then the functions that it calls in the `variants.rs` beside them.
pub(super) fn places(cli: &Cli, protocol: &str, id: &str) -> Vec<Place> {
    let Some(name) = name(cli, protocol, id) else { return vec![] };
    let argument = format!(" {name},");
    let files = files(cli, protocol);
    let mut places = vec![];
    for (path, text) in files.iter().filter(|(_, text)| text.contains(name)) {
        let file = File::new(path, text);
        let is_own = |lines: &Range<usize>| file.lines[lines.clone()].concat().contains(&argument);
        let (own, others): (Vec<_>, Vec<_>) = file.bug_statements().partition(is_own);
        let is_bug = |at| covers(&own, at);
        places.extend(file.functions().filter_map(|(_, lines)| file.place(lines, is_bug, &others)));
    }
    let lines = places.iter().flat_map(|place| &place.code);
    let wrong: String = lines.filter(|line| line.is_bug).map(|line| line.text).collect();
    let Some(first) = places.first() else { return places };
    let variants = Path::new(first.file).with_file_name("variants.rs");
    if let Some((path, text)) = files.iter().find(|(path, _)| Path::new(path) == variants) {
        let file = File::new(path, text);
        let words = wrong.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
        let called = file.functions().filter(|(name, _)| words.clone().any(|word| word == *name));
        places.extend(called.filter_map(|(_, lines)| file.place(lines, |_| true, &[])));
    }
    places
}

struct File {
    path: &'static str,
    lines: Vec<&'static str>,
}

impl File {
    fn new(path: &'static str, text: &'static str) -> Self {
        Self { path, lines: text.lines().collect() }
    }

    /// The line after the function or statement that begins in line `first`.
    fn end(&self, first: usize) -> usize {
        let depth = indentation(self.lines[first]);
        let is_last = |line: &&str| indentation(line) == depth && line.ends_with([';', '}']);
        first + self.lines[first..].iter().position(is_last).unwrap_or(0) + 1
    }

    fn bug_statements(&self) -> impl Iterator<Item = Range<usize>> {
        let is_first = |at: &usize| self.lines[*at].trim_start().starts_with("bug!(");
        (0..self.lines.len()).filter(is_first).map(|first| first..self.end(first))
    }

    /// The name and the lines of each function, with its comment.
    fn functions(&self) -> impl Iterator<Item = (&'static str, Range<usize>)> {
        let is_comment = |line: &str| line.trim_start().starts_with(['/', '#']);
        self.lines.iter().enumerate().filter_map(move |(at, line)| {
            let (_, signature) = line.split_once("fn ").filter(|_| !is_comment(line))?;
            let comment = self.lines[..at].iter().rev().take_while(|line| is_comment(line)).count();
            Some((signature.split_once(['(', '<'])?.0, at - comment..self.end(at)))
        })
    }

    /// These lines without the `hidden` ones, if the bug is among them.
    fn place(
        &self,
        lines: Range<usize>,
        is_bug: impl Fn(usize) -> bool,
        hidden: &[Range<usize>],
    ) -> Option<Place> {
        let line = lines.clone().find(|at| is_bug(*at))? + 1;
        let margin = " ".repeat(indentation(self.lines[lines.start]));
        let code = lines.filter(|at| !covers(hidden, *at)).map(|at| Line {
            number: at + 1,
            text: self.lines[at].strip_prefix(&margin).unwrap_or(self.lines[at]),
            is_bug: is_bug(at),
        });
        Some(Place { file: self.path, line, code: code.collect() })
    }
}

fn covers(ranges: &[Range<usize>], line: usize) -> bool {
    ranges.iter().any(|range| range.contains(&line))
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start().len()
}
