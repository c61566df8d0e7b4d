//! Every way to a failure prints the same kind of counterexample, and saves it as a regression test.
//!
//! A store has three mistakes, in Rust and in Python. A new command or search gets a row in `python.rs` or `rust.rs`.

#[cfg(unix)]
mod python;
mod rust;

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
enum Mistake {
    /// A timer applies the last append again.
    Doubles,
    /// That timer deletes the value.
    Expires,
    /// A restart ignores the journal.
    Forgets,
}

const MISTAKES: [Mistake; 3] = [Mistake::Doubles, Mistake::Expires, Mistake::Forgets];

/// Requires that `text` shows the wrong step, that each fact marks its own event, and that the rows fit.
#[track_caller]
fn check(way: &str, mistake: Mistake, text: &str) {
    let context = format!("{way}, {mistake:?}:\n{text}");
    let events = events(text);
    let wrong_step = match mistake {
        Mistake::Doubles => ["timer", "value", "redred"],
        Mistake::Expires => ["timer", "value", "None"],
        Mistake::Forgets => ["restart n1", "value", "-> None"],
    };
    let is_wrong = |event: &String| wrong_step.iter().all(|part| event.contains(part));
    assert!(events.iter().any(is_wrong), "no event has {wrong_step:?} in {context}");

    let facts: Vec<_> = text.lines().filter_map(marked_fact).collect();
    assert!(facts.iter().any(|(_, fact)| fact.contains(" read ")), "{context}");
    for (mark, fact) in facts {
        let client = fact.split(' ').find(|word| word.len() == 2 && word.starts_with('c'));
        let operation = format!(" {}.", client.expect(&context));
        let event = events.iter().find(|event| event.starts_with(mark)).expect(&context);
        assert!(event.contains(&operation), "{fact} marks {event} in {context}");
        let is_read = event.contains("get_ok") || event.contains("Value");
        assert_eq!(is_read, fact.contains(" read "), "{fact} marks {event} in {context}");
    }

    // The first line of a panic, paths and commands are never wrapped.
    for line in text.lines().skip(1) {
        let is_whole = ["orrery ", "cargo test", ".toml"].iter().any(|part| line.contains(part));
        assert!(is_whole || line.chars().count() <= 100, "{line} is too wide in {context}");
    }
}

/// The rows of each event, joined.
fn events(text: &str) -> Vec<String> {
    let is_first = |line: &str| line.split_whitespace().take(3).any(|word| word.starts_with('#'));
    let mut events: Vec<String> = vec![];
    for line in text.lines().skip_while(|line| !is_first(line)).take_while(|it| !it.is_empty()) {
        match events.last_mut() {
            Some(event) if line.starts_with("      ") => event.extend([" ", line.trim()]),
            _ => events.push(line.into()),
        }
    }
    events
}

fn marked_fact(line: &str) -> Option<(&str, &str)> {
    let (mark, fact) = line.strip_prefix("  ")?.split_once("  ")?;
    matches!(mark, "A" | "B" | "C").then_some((mark, fact))
}
