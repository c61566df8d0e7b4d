//! Finds submissions that resemble each other or a reference.
//!
//! Code is compared in runs of tokens, so the order of functions does not matter. A name or a string counts only by the
//! distance to its last use in the run, so renaming does not matter either (Baker, "Parameterized duplication in
//! strings", 1997).

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::ops::Range;

use orrery_process::libraries::PYTHON_FILES;
use orrery_run::text::{one_line, shown};

use super::Graded;
use crate::assignment::SOLUTIONS;
use crate::files::{self, Files};
use crate::solutions::REFERENCE;
use crate::{Assignment, Language};

/// The tokens in a run.
const RUN: usize = 12;
/// The most tokens of one submission that are compared.
const MAX_TOKENS: usize = 50_000;
/// The most references, and the most other submissions, that are named for one submission.
const NAMED: usize = 3;
/// The words that no renaming changes.
const KEYWORDS: &str = "and as break case catch class continue def del elif else except false False fn for from func if \
    impl import in is lambda let loop match mut new nil None not null or range return struct switch true True try while";

/// A resemblance to another text.
#[derive(Debug)]
pub(super) struct Resemblance {
    /// The student or the reference.
    other: String,
    /// Whether all of each is in the other.
    is_complete: bool,
    pub sentence: String,
    /// The passages that match, with their lines.
    passages: String,
}

/// The code of a submission or a reference.
#[derive(Default)]
struct Code {
    files: Vec<(String, String)>,
    /// The file and the line of each token.
    places: Vec<(usize, usize)>,
    /// The first token and the hash of each run that is not in the skeleton.
    runs: Vec<(usize, u64)>,
}

impl Code {
    fn of(files: &Files, skeleton: &BTreeSet<u64>) -> Self {
        let mut code = Self::default();
        // A library in a subfolder must not use up the tokens.
        let mut paths: Vec<_> = files.keys().filter(|path| is_code(path, &files[*path])).collect();
        paths.sort_by_key(|path| path.matches('/').count());
        for path in paths {
            let text = files::text(files, path).unwrap_or_default();
            let mut words = tokens(&text, has_hash_comments(path, &text));
            words.truncate(MAX_TOKENS - code.places.len());
            let runs = (code.places.len()..).zip(hashes(&words));
            code.runs.extend(runs.filter(|(_, hash)| !skeleton.contains(hash)));
            code.places.extend(words.iter().map(|(line, _)| (code.files.len(), *line)));
            code.files.push((path.clone(), text));
        }
        code
    }

    /// The lines of these tokens, each after its file and number.
    fn quoted(&self, tokens: Range<usize>, mark: char) -> String {
        let ((file, first), (_, last)) = (self.places[tokens.start], self.places[tokens.end - 1]);
        let (path, text) = &self.files[file];
        let mut quoted = String::new();
        for (number, line) in (1..).zip(text.lines()).take(last).skip(first - 1) {
            let line: String = line.replace('\t', "    ").chars().take(160).collect();
            let _ = writeln!(quoted, "  {mark} {}:{number:<4} {}", one_line(path), shown(&line));
        }
        quoted
    }

    /// Quotes each passage that `other` also has, and then its place there.
    fn passages(&self, other: &Self) -> String {
        let mut places = BTreeMap::<u64, Vec<usize>>::new();
        for (index, (_, hash)) in other.runs.iter().enumerate() {
            places.entry(*hash).or_default().push(index);
        }
        let (mut text, mut index) = (String::new(), 0);
        while let Some((start, hash)) = self.runs.get(index) {
            // The number of runs that match from here on. Those of the skeleton leave short gaps.
            let length = |there: &&usize| {
                let steps = self.runs[index..].windows(2).zip(other.runs[**there..].windows(2));
                let matching = steps.take_while(|(ours, its)| {
                    let step = ours[1].0 - ours[0].0;
                    ours[1].1 == its[1].1 && step == its[1].0 - its[0].0 && step < RUN
                });
                1 + matching.count()
            };
            let Some(there) =
                places.get(hash).and_then(|all| all.iter().take(50).max_by_key(length))
            else {
                index += 1;
                continue;
            };
            let tokens = self.runs[index + length(&there) - 1].0 + RUN - start;
            let from = other.runs[*there].0;
            // A single short statement is no evidence.
            if RUN + RUN / 2 <= tokens {
                text.extend([
                    self.quoted(*start..start + tokens, '<'),
                    other.quoted(from..from + tokens, '>'),
                ]);
                text.push('\n');
            }
            index += length(&there);
        }
        text
    }
}

/// Whether this is a source file or a script, outside of the usual folders for other people's code.
fn is_code(path: &str, content: &[u8]) -> bool {
    const EXTENSIONS: &[&str] = &[
        "c", "cc", "cjs", "cpp", "cs", "cxx", "go", "h", "hpp", "java", "js", "kt", "mjs", "py",
        "rb", "rs", "scala", "ts",
    ];
    const FOREIGN: [&str; 5] = ["node_modules", "third_party", "vendor", "gradlew", "mvnw"];
    // Students write no such file, but several may use the same library of one header.
    let is_library = files::has_extension(path, &["h", "hpp"]) && content.len() > 100 << 10;
    (files::has_extension(path, EXTENSIONS) || content.starts_with(b"#!"))
        && !is_library
        && !path.split('/').any(|name| FOREIGN.contains(&name))
}

fn has_hash_comments(path: &str, text: &str) -> bool {
    let first = text.lines().next().unwrap_or_default();
    files::has_extension(path, &["py", "rb"])
        || (first.starts_with("#!") && !first.contains("node"))
}

/// The line and the text of each token, without comments and Python's long strings.
fn tokens(text: &str, is_python: bool) -> Vec<(usize, &str)> {
    let comments: &[(&str, &str)] = if is_python {
        &[("#", "\n"), ("\"\"\"", "\"\"\""), ("'''", "'''")]
    } else {
        &[("//", "\n"), ("/*", "*/")]
    };
    let is_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let (mut tokens, mut rest, mut line) = (Vec::new(), text, 1);
    while let Some(first) = rest.chars().next().filter(|_| tokens.len() < MAX_TOKENS) {
        let comment = comments.iter().find(|(start, _)| rest.starts_with(start));
        let length = if let Some((start, end)) = comment {
            rest[start.len()..].find(end).map(|at| start.len() + at + end.len())
        } else if first == '"' || (first == '\'' && is_python) {
            let mut is_escaped = false;
            let is_end = |letter| {
                let was_escaped = is_escaped;
                is_escaped = letter == '\\' && !was_escaped;
                letter == '\n' || (letter == first && !was_escaped)
            };
            rest[1..].find(is_end).map(|at| at + 2)
        } else if is_word(first) {
            rest.find(|letter| !is_word(letter))
        } else {
            Some(first.len_utf8())
        };
        let token;
        (token, rest) = rest.split_at(length.unwrap_or(rest.len()));
        if comment.is_none() && !first.is_whitespace() {
            tokens.push((line, token));
        }
        line += token.matches('\n').count();
    }
    tokens
}

/// The hash of each run of tokens.
fn hashes(tokens: &[(usize, &str)]) -> Vec<u64> {
    let mix = |hash: u64, number: u64| {
        (hash ^ number).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29)
    };
    let (keywords, mut last): (BTreeSet<_>, _) = (KEYWORDS.split(' ').collect(), BTreeMap::new());
    // The kind of each token, and the distance to the last use of a name.
    let codes = tokens.iter().enumerate().map(|(at, (_, word))| {
        let first = word.chars().next().unwrap_or_default();
        let is_string = 1 < word.len() && (first == '"' || first == '\'');
        if first.is_ascii_digit() {
            (1, RUN)
        } else if is_string || ((first.is_alphabetic() || first == '_') && !keywords.contains(word))
        {
            let before = last.insert((is_string, word.trim_matches(['"', '\''])), at);
            (2 + u64::from(is_string), before.map_or(RUN, |before| at - before))
        } else {
            (word.bytes().map(u64::from).fold(4, mix), RUN)
        }
    });
    let hash = |run: &[(u64, usize)]| {
        run.iter().enumerate().fold(0, |hash, (at, (kind, distance))| {
            mix(mix(hash, *kind), if *distance <= at { *distance as u64 } else { 0 })
        })
    };
    codes.collect::<Vec<_>>().windows(RUN).map(hash).collect()
}

/// For each pair of texts, the number of tokens of the first that are in a run of the second.
fn shared_tokens(codes: &[Code]) -> Vec<Vec<usize>> {
    let mut owners = BTreeMap::<u64, Vec<usize>>::new();
    for (owner, code) in codes.iter().enumerate() {
        for hash in code.runs.iter().map(|(_, hash)| *hash).collect::<BTreeSet<_>>() {
            owners.entry(hash).or_default().push(owner);
        }
    }
    let of_code = |code: &Code| {
        let (mut counts, mut ends) = (vec![0; codes.len()], vec![0; codes.len()]);
        for (at, hash) in &code.runs {
            for owner in &owners[hash] {
                counts[*owner] += at + RUN - ends[*owner].max(*at);
                ends[*owner] = at + RUN;
            }
        }
        counts
    };
    codes.iter().map(of_code).collect()
}

/// The solutions of the assignment, and the examples of the library, each with its name in the report.
fn references(assignment: &Assignment) -> Vec<(String, Files)> {
    let examples = PYTHON_FILES
        .iter()
        .map(|(name, text)| (format!("examples/{name}"), text.as_bytes().to_vec()));
    let solutions =
        assignment.files.clone().into_iter().filter(|(path, _)| path.starts_with("solutions/"));
    let all = solutions
        .chain(examples)
        .filter(|(path, _)| !path.contains("/wrong") && !path.contains("/orrery"));
    let folder = format!("{SOLUTIONS}{REFERENCE}");
    let (whole, single): (Vec<_>, Vec<_>) = all.partition(|(path, _)| path.starts_with(&folder));
    let mut references = vec![(format!("the reference {folder}"), Files::from_iter(whole))];
    for (path, text) in single {
        references.push((format!("the reference {path}"), [(path, text)].into()));
    }
    references
}

/// Whether nine tenths of a file are in the skeleton, as with the library of another release.
fn is_mostly_given(path: &str, content: &[u8], skeleton: &BTreeSet<u64>) -> bool {
    let code = Code::of(&[(path.into(), content.into())].into(), skeleton);
    // A token is new if none of its runs is given. A line that only the newer library has thus costs nothing.
    let new = code.runs.windows(RUN).filter(|runs| runs[RUN - 1].0 - runs[0].0 == RUN - 1);
    10 * new.count() < code.places.len()
}

/// Compares the submissions to one assignment.
pub(super) fn compare(assignment: &Assignment, graded: &mut [&mut Graded<'_>]) {
    let mut given = Files::new();
    let mut libraries = Files::new();
    for language in Language::ALL {
        libraries.extend(assignment.library(Some(language)));
        given.extend(assignment.working_files(language).unwrap_or_default());
    }
    given.retain(|path, _| !path.starts_with("tests/"));
    let skeleton = Code::of(&given, &BTreeSet::new()).runs.iter().map(|(_, hash)| *hash).collect();
    let mut texts: Vec<_> = graded
        .iter()
        .map(|submission| (submission.entry.student.clone(), submission.sources.clone()))
        .collect();
    texts.extend(references(assignment));
    let code = |(_, files): &mut (String, Files)| {
        files.retain(|path, content| given.get(path) != Some(content));
        files.retain(|path, content| {
            !(libraries.contains_key(path) && is_mostly_given(path, content, &skeleton))
        });
        Code::of(&std::mem::take(files), &skeleton)
    };
    let codes: Vec<Code> = texts.iter_mut().map(code).collect();
    let shared = shared_tokens(&codes);
    let percent = |one: usize, other: usize| 100 * shared[one][other] / shared[one][one].max(1);
    for one in 0..graded.len() {
        // Either share counts, so that added code hides nothing. Short solutions are alike by nature.
        let resembles = |other: &usize| {
            let (shares, tokens) =
                ([percent(one, *other), percent(*other, one)], shared[one][*other]);
            (150 <= tokens && 70 <= shares[0].max(shares[1]))
                || (40 <= tokens && 90 <= shares[0].min(shares[1]))
        };
        let closest = |others: Range<usize>| {
            let is_other = |other: &usize| {
                graded
                    .get(*other)
                    .is_none_or(|submission| !submission.entry.shares_upload(&graded[one].entry))
            };
            let mut others: Vec<usize> = others.filter(resembles).filter(is_other).collect();
            others.sort_by_key(|other| std::cmp::Reverse(shared[one][*other]));
            others.into_iter().take(NAMED)
        };
        let others = closest(graded.len()..codes.len()).chain(closest(0..graded.len()));
        let resemblance = |other: usize| Resemblance {
            other: texts[other].0.clone(),
            is_complete: percent(one, other) == 100 && percent(other, one) == 100,
            sentence: format!(
                "resembles {}: {} % of this code is in that, and {} % of that in this",
                texts[other].0,
                percent(one, other),
                percent(other, one)
            ),
            passages: codes[one].passages(&codes[other]),
        };
        graded[one].resemblances = others.map(resemblance).collect();
    }
}

/// Lists each group of similar submissions to an assignment once. A resemblance is listed if it adds a member to its group.
pub(super) fn report(assignment: &str, graded: &[&Graded<'_>]) -> String {
    let mut pairs: Vec<(&str, &Resemblance)> = Vec::new();
    for Graded { entry, resemblances, .. } in graded {
        pairs.extend(resemblances.iter().map(|resemblance| (&*entry.student, resemblance)));
    }
    let mut text = String::new();
    while let Some((first, _)) = pairs.first() {
        let mut members = vec![*first];
        let mut evidence = String::new();
        while let Some((student, resemblance)) = pairs.iter().find(|(student, resemblance)| {
            members.contains(student) != members.contains(&&*resemblance.other)
        }) {
            let _ = writeln!(evidence, "{assignment}/{student} {}\n", resemblance.sentence);
            // A further complete copy has no lines of its own to show.
            if members.len() == 1 || !resemblance.is_complete {
                evidence += &resemblance.passages;
            }
            members.push(if members.contains(student) { &resemblance.other } else { student });
        }
        pairs.retain(|(student, _)| !members.contains(student));
        let _ = write!(text, "== {assignment}: {}\n\n{evidence}", members.join("; "));
    }
    text
}
