//! Gives a client, an operation and a time one name each in the message of a test.
//!
//! A checker names the processes of a history, and an event shows an id as a struct. Recordings and saved failures are compared by
//! these texts, so they are translated only here.

use std::collections::BTreeMap;

use orrery_sim::{SimTime, Value};

use crate::run::runner::Runner;

/// The `message` about the run that `runner` has finished, with the names and times of its story.
pub(super) fn unified(message: &str, runner: &Runner) -> String {
    let mut message = message.to_string();
    let mut words = BTreeMap::new();
    for entry in runner.world().history() {
        let id = entry.operation;
        message = message.replace(&Value::of(&id).to_string(), &id.to_string());
        words.insert(entry.process.to_string(), id.client.to_string());
    }
    let of_history = runner.failure().filter(|failure| failure.is_of_history());
    for fact in of_history.iter().flat_map(|failure| &failure.facts) {
        message = message.replace(fact, &translated(fact, &words));
    }
    message
}

/// A checker's sentence with clients in place of processes, and with times in seconds.
fn translated(fact: &str, clients: &BTreeMap<String, String>) -> String {
    let words: Vec<&str> = fact.split(' ').collect();
    let translate = |(index, word): (usize, &&str)| {
        let before = words[index.saturating_sub(1)];
        let after = words.get(index + 1).copied().unwrap_or_default();
        // The user's values may look like processes and times, but stand elsewhere.
        if let Some(client) = clients.get(*word)
            && before != "->"
            && after.starts_with(char::is_alphabetic)
        {
            return client.clone();
        }
        let bare = word.trim_matches(['(', ')', ',']);
        match bare.parse() {
            Ok(time) if after == "to" || ["to", "(from", "since"].contains(&before) => {
                word.replace(bare, &SimTime::ZERO.saturating_add(time).to_string())
            }
            _ => (*word).to_string(),
        }
    };
    words.iter().enumerate().map(translate).collect::<Vec<_>>().join(" ")
}
