//! Estimates from its source whether a loop in Go computes or waits.
//!
//! A busy wait must be paused early, because its rounds cost real time. A finite loop must not, because pauses cost simulated
//! time. No test can tell them apart in general. So each loop gets an allowance of rounds, which a busy wait spends only once
//! after each start of its node. All texts here are without comments and strings.
//!
//! A loop counts as a busy wait if the clock stands still for:
//!
//! - 20 000 rounds, if the loop reads the clock or cannot end by its own work;
//! - 300 000 more, if it uses a lock, an atomic value or `select` (in MIT's labs: no more);
//! - 20 million more otherwise. A `for` with three clauses or `range`, or one that counts to a bound, is never paused.

use std::collections::BTreeSet;

use super::overlay::{keywords, only_code};

/// The allowance of a loop that shows no contact with other goroutines.
const COMPUTING: u32 = 20_000_000;
/// The allowance of a loop that has such contact, but may also end by its own work.
const POLLING: u32 = 300_000;
/// Words with which a loop can notice what other goroutines do.
const POLLS: [&str; 12] = [
    "select",
    "Lock",
    "RLock",
    "TryLock",
    "TryRLock",
    "atomic",
    "Load",
    "Swap",
    "CompareAndSwap",
    "Err",
    "time",
    "Gosched",
];
/// Calls with which a loop waits for the clock or for the scheduler.
const WAITS: [&str; 4] = ["time.Now", "time.Since", "time.Until", "runtime.Gosched"];

/// What the functions of a program do, also through their calls. Methods of the same name count as one.
#[derive(Default)]
pub(super) struct Program {
    polling: BTreeSet<String>,
    assigning: BTreeSet<String>,
    polling_allowance: u32,
}

impl Program {
    pub(super) fn new<'a>(files: impl Iterator<Item = &'a str>) -> Self {
        let files: Vec<String> = files.map(only_code).collect();
        let functions: Vec<_> = files.iter().flat_map(|code| functions(code)).collect();
        Self {
            polling: with_callers(&functions, |body| has_any(body, &POLLS)),
            assigning: with_callers(&functions, assigns),
            polling_allowance: POLLING,
        }
    }

    /// A test of the Raft lab starts thousands of servers, and many solutions poll under their lock.
    pub(super) fn of_lab<'a>(files: impl Iterator<Item = &'a str>) -> Self {
        Self { polling_allowance: 0, ..Self::new(files) }
    }

    /// The allowance of the loop with this condition, whose body begins `rest`. `None` if it needs no pauses at all.
    pub(super) fn allowance(&self, condition: &str, rest: &str) -> Option<u32> {
        let body = block(rest);
        if is_counted(condition, body) {
            return None;
        }
        let whole = format!("{condition};{body}");
        let calls_any = |names: &BTreeSet<String>| calls(&whole).any(|name| names.contains(name));
        let leaves = has_any(body, &["break", "return", "goto"]);
        let changes_condition = words(condition).any(|word| has_any(body, &[word]))
            || calls_any(&self.assigning)
            || calls(condition).next().is_some() && !body.trim().is_empty();
        let can_end_itself =
            leaves || changes_condition && !["", "true"].contains(&condition.trim());
        Some(if !can_end_itself || has_any(&whole, &WAITS) {
            0
        } else if has_any(&whole, &POLLS) || calls_any(&self.polling) {
            self.polling_allowance
        } else {
            COMPUTING
        })
    }
}

/// Whether each round moves a variable that is compared to end the loop, as in a `for` with three clauses.
fn is_counted(condition: &str, body: &str) -> bool {
    let statements = statements(body);
    let certain =
        || statements.iter().take_while(|statement| !has_any(statement, &["continue", "goto"]));
    let mut bounds = Vec::new();
    if !condition.contains("||") {
        bounds.extend(condition.split("&&"));
    }
    let exits = certain().filter_map(|statement| exit_condition(statement));
    bounds.extend(exits.filter(|exit| !exit.contains("&&")).flat_map(|exit| exit.split("||")));
    let operands: Vec<&str> =
        bounds.iter().flat_map(|bound| bound.split(['<', '>', '=', '!'])).map(str::trim).collect();
    certain().filter_map(|statement| counter(statement)).any(|name| operands.contains(&name))
}

/// The variable that a statement such as `i++`, `i -= 2` or `i = i + 2` moves by a constant.
fn counter(statement: &str) -> Option<&str> {
    if let Some(name) = statement.strip_suffix("++").or(statement.strip_suffix("--")) {
        return Some(name.trim());
    }
    let (target, value) = statement.split_once('=')?;
    let (name, step) = match target.strip_suffix(['+', '-']) {
        Some(name) => (name, value),
        None => {
            (target, value.trim().strip_prefix(target.trim())?.trim().strip_prefix(['+', '-'])?)
        }
    };
    step.trim().parse::<u64>().is_ok_and(|step| step > 0).then_some(name.trim())
}

/// The condition of an `if` that leaves the loop.
fn exit_condition(statement: &str) -> Option<&str> {
    let (condition, rest) = statement.split_at(statement.find('{')?);
    let last = statements(block(rest)).pop()?;
    let leaves = matches!(words(last).next()?, "break" | "return");
    if leaves { condition.strip_prefix("if ") } else { None }
}

fn assigns(code: &str) -> bool {
    let is_assignment = |(at, _): (usize, &str)| {
        !code[..at].ends_with(['=', '!', '<', '>', ':']) && !code[at + 1..].starts_with('=')
    };
    code.contains("++") || code.contains("--") || code.match_indices('=').any(is_assignment)
}

/// The names of the functions whose body has a property, and of all that call them.
fn with_callers(
    functions: &[(&str, &str)],
    has_property: impl Fn(&str) -> bool,
) -> BTreeSet<String> {
    let found = functions.iter().filter(|(_, body)| has_property(body));
    let mut names: BTreeSet<String> = found.map(|(name, _)| (*name).to_owned()).collect();
    loop {
        let before = names.len();
        for &(name, body) in functions {
            if !names.contains(name) && calls(body).any(|callee| names.contains(callee)) {
                names.insert(name.to_owned());
            }
        }
        if names.len() == before {
            return names;
        }
    }
}

/// The name of each function, method and named closure, with the text from its first brace on.
fn functions(code: &str) -> impl Iterator<Item = (&str, &str)> {
    keywords(code, "func").filter_map(|at| {
        let text = first_statement(&code[at + "func".len()..]);
        let (signature, body) = text.split_at(text.find('{')?);
        let name = match code[..at].trim_end().strip_suffix('=') {
            Some(variable) => words(variable).next_back(),
            None => calls(signature).next(),
        };
        Some((name?, body))
    })
}

/// The content of the braces with which `code` begins.
fn block(code: &str) -> &str {
    until(&code[1..], &[])
}

fn first_statement(code: &str) -> &str {
    until(code, b"\n;")
}

/// The start of `code`, up to one of the `ends` outside of brackets, or to a bracket that it has not opened.
pub(super) fn until<'a>(code: &'a str, ends: &[u8]) -> &'a str {
    let mut depth = 0;
    let end = code.bytes().position(|byte| {
        match byte {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth -= 1,
            _ => {}
        }
        depth < 0 || depth == 0 && ends.contains(&byte)
    });
    &code[..end.unwrap_or(code.len())]
}

/// The statements of a block. An inner block belongs to its statement.
fn statements(mut block: &str) -> Vec<&str> {
    let mut statements = Vec::new();
    while !block.trim().is_empty() {
        let statement = first_statement(block);
        statements.push(statement.trim());
        block = block.get(statement.len() + 1..).unwrap_or_default();
    }
    statements
}

fn is_separator(letter: char) -> bool {
    !letter.is_alphanumeric() && letter != '_'
}

fn words(code: &str) -> impl DoubleEndedIterator<Item = &str> {
    code.split(is_separator).filter(|word| !word.is_empty())
}

/// The names before opening parentheses.
fn calls(code: &str) -> impl Iterator<Item = &str> {
    let names =
        code.match_indices('(').filter_map(|(at, _)| code[..at].rsplit(is_separator).next());
    names.filter(|name| !["", "len", "func"].contains(name))
}

fn has_any(code: &str, words: &[&str]) -> bool {
    words.iter().any(|word| keywords(code, word).next().is_some())
}

#[cfg(test)]
mod tests {
    use super::{COMPUTING, POLLING, Program};

    const FUNCTIONS: &str = "func (q *Queue) Size() int { q.Lock(); defer q.Unlock(); return q.n }\n\
                             func ready() bool { return q.Size() >= 1 }\n\
                             func step() bool { left--; return left > 0 }\n";

    #[test]
    fn a_loop_that_may_wait_is_never_left_without_pauses() {
        let program = Program::new([FUNCTIONS].into_iter());
        for (code, allowance) in [
            ("ok && left > 0 { sum += left\n left-- }", None),
            ("i < n { mu.Lock(); i = i + 2; mu.Unlock() }", None),
            ("{ i += 1; if i == n { break } }", None),
            ("len(queue) > 0 { queue = queue[1:] }", Some(COMPUTING)),
            ("lines.Scan() { count++ }", Some(COMPUTING)),
            ("step() {}", Some(COMPUTING)),
            ("!done[i%n] { i++ }", Some(COMPUTING)),
            ("i < n || !done { i++ }", Some(COMPUTING)),
            ("q.Size() > 0 { q.Pop() }", Some(POLLING)),
            ("i < n { if !ready() { continue }; i++ }", Some(POLLING)),
            ("i < n { select { case <-votes: i++; default: } }", Some(POLLING)),
            ("i < n { i += q.Size() }", Some(POLLING)),
            ("{ i++; if i > 9 && ready() { break } }", Some(POLLING)),
            ("!ready() {}", Some(0)),
            ("!done { spins++ }", Some(0)),
            ("time.Now().Before(end) { step() }", Some(0)),
            ("{ step() }", Some(0)),
        ] {
            let (condition, rest) = code.split_at(code.find('{').unwrap());
            assert_eq!(program.allowance(condition, rest), allowance, "for {code}");
        }
    }
}
