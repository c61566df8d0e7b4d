//! A command line, with its words sorted by their roles.

use std::fmt;

use clap::{Arg, Command};
use orrery_scenarios::usual::{is_slip, numbers};
use orrery_scenarios::{Override, ScenarioError};

use super::aliases::{COMMANDS, OPTIONS, lists, look_up};
use crate::resolve::is_protocol_or_topic;
use crate::{Cli, environment};

/// An option with its dashes.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Flag {
    pub name: String,
    pub value: Option<String>,
}

impl Flag {
    /// Reads an argument such as `--nodes 5`.
    pub(super) fn of(argument: &str) -> Self {
        let mut words = argument.splitn(2, ' ').map(String::from);
        Self { name: words.next().unwrap_or_default(), value: words.next() }
    }

    /// Makes `time` the part after the `@` or the `=`, or else the whole value.
    pub(super) fn at(self, time: Option<String>) -> Self {
        let joined = |who: String, time: String| {
            if who.ends_with('=') { who + &time } else { format!("{who}@{time}") }
        };
        let value = self.value.into_iter().chain(time).reduce(joined);
        Self { name: self.name, value }
    }

    /// What it sets, if its name is taken as a key.
    pub(super) fn setting(&self) -> Override {
        let value = self.value.clone().unwrap_or_else(|| "true".into());
        match value.parse() {
            Ok(change) if self.name == "--set" => change,
            _ => Override { key: self.name.trim_start_matches('-').replace('-', "_"), value },
        }
    }

    /// Takes the correction that an error offers for it, unless that has other numbers, another key or another bug.
    pub(super) fn respell(&mut self, error: &ScenarioError) -> bool {
        let Some((wrong, right)) = error.argument().zip(error.corrected_argument()) else {
            return false;
        };
        let old = Flag::of(wrong).setting();
        let new = Flag::of(right).setting();
        let is_same = old == self.setting()
            && numbers(&old.value) == numbers(&new.value)
            && new.key.split('.').chain([&*new.key]).any(|key| is_slip(&old.key, key))
            // A count of a swarm is only the most that a seed draws.
            && old.key.starts_with("swarm.") == new.key.starts_with("swarm.")
            && (old.key != "bug" || old.value.eq_ignore_ascii_case(&new.value));
        if is_same {
            *self = Flag::of(right);
        }
        is_same
    }

    /// Whether the error lies in this option.
    pub(super) fn has_caused(&self, error: &ScenarioError) -> bool {
        error.argument().is_some_and(|argument| Flag::of(argument).setting() == self.setting())
    }

    fn lacks_time(&self) -> bool {
        let who = self.value.as_deref().unwrap_or_default();
        lists("--partition --cut --crash --kill --restart --pause --wipe", &self.name)
            && !who.contains('@')
            && !who.starts_with(|first: char| !first.is_alphabetic())
    }
}

impl fmt::Display for Flag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.value {
            Some(value) => write!(f, "{} {}", self.name, environment::value(value)),
            None => f.write_str(&self.name),
        }
    }
}

#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Typed {
    /// The command and its subcommands.
    pub commands: Vec<String>,
    pub operands: Vec<String>,
    pub flags: Vec<Flag>,
}

impl Typed {
    /// The command decides which options take values, so its name is corrected here.
    pub(super) fn parse(cli: &Cli, mut command: &Command, mut words: Vec<String>) -> Self {
        let mut typed = Self::default();
        while let Some(inner) = take_command(cli, command, &mut words) {
            typed.commands.push(inner.get_name().into());
            command = inner;
        }
        let mut words = words.into_iter().peekable();
        while let Some(word) = words.next() {
            if !is_option(&word) {
                typed.operands.push(word);
                continue;
            }
            let mut parts = word.splitn(2, '=').map(String::from);
            let name = parts.next().unwrap_or_default();
            let known = option(command, &name);
            let is_value = |next: &String| match known.and_then(Arg::get_num_args) {
                _ if is_option(next) => false,
                Some(count) if count.min_values() == count.max_values() => count.takes_values(),
                _ => !typed.operands.is_empty() || !is_name(cli, next),
            };
            let value = parts.next().or_else(|| words.next_if(is_value));
            let is_time = known.is_none() && name == "--at";
            if known.is_none() && lists("--protocol --scenario --file", &name) {
                typed.operands.extend(value);
            } else if is_time && let Some(fault) = typed.flags.pop_if(|it| it.lacks_time()) {
                typed.flags.push(fault.at(value));
            } else {
                let name = known.and_then(Arg::get_long).map_or(name, |long| format!("--{long}"));
                typed.flags.push(Flag { name, value });
            }
        }
        typed
    }

    pub(super) fn proposal(&self) -> String {
        format!("  try:  {} {}", environment::command(), self.line())
    }

    /// The words, quoted for a shell.
    pub(super) fn line(&self) -> String {
        let words: Vec<String> = self.words().iter().map(|it| environment::value(it)).collect();
        words.join(" ")
    }

    pub(super) fn words(&self) -> Vec<String> {
        let mut words = [&self.commands[..], &self.operands[..]].concat();
        for Flag { name, value } in self.flags.clone() {
            match value {
                Some(value) if value.starts_with('-') => words.push(format!("{name}={value}")),
                value => words.extend([name].into_iter().chain(value)),
            }
        }
        words
    }
}

/// Takes the subcommand of `parent` from the words. It may be missing before the name of a scenario.
fn take_command<'c>(
    cli: &Cli,
    parent: &'c Command,
    words: &mut Vec<String>,
) -> Option<&'c Command> {
    let word = words.first()?;
    let alias = look_up(COMMANDS, word).next().unwrap_or(word);
    let meant = check_of_protocol(cli, words).and_then(|name| parent.find_subcommand(name));
    let command = match meant.or(parent.find_subcommand(word)).or(parent.find_subcommand(alias)) {
        Some(command) => command,
        None if is_name(cli, word) => {
            // The two words may be swapped, as in `raft run`.
            if let Some(command) = words.get(1).and_then(|next| parent.find_subcommand(next)) {
                words.remove(1);
                return Some(command);
            }
            return parent.find_subcommand("run").or(parent.find_subcommand("scenario"));
        }
        None => parent.get_subcommands().find(|it| is_slip(word, it.get_name()))?,
    };
    words.remove(0);
    Some(command)
}

/// The command that `check raft` or `verify raft --seeds 100` means. `check` itself reads a file, and `explore` has no seeds.
fn check_of_protocol(cli: &Cli, words: &[String]) -> Option<&'static str> {
    let [verb, name, options @ ..] = words else { return None };
    if !lists("check verify", verb) || !is_name(cli, name) || std::path::Path::new(name).is_file() {
        return None;
    }
    let asks_for_seeds = options.iter().any(|option| {
        let name = option.trim_start_matches('-').split('=').next().unwrap_or_default();
        look_up(OPTIONS, name).any(|meant| meant == "--seeds")
    });
    match verb.as_str() {
        _ if asks_for_seeds => Some("sweep"),
        "check" => Some("run"),
        _ => None,
    }
}

/// The option of `command` with this name, such as `--seed` or `-q`.
pub(super) fn option<'c>(command: &'c Command, name: &str) -> Option<&'c Arg> {
    command.get_arguments().find(|it| {
        let mut longs = it.get_long().into_iter().chain(it.get_all_aliases().unwrap_or_default());
        longs.any(|long| name == format!("--{long}"))
            || it.get_short().is_some_and(|short| name == format!("-{short}"))
    })
}

fn is_option(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|rest| rest.starts_with(|it: char| !it.is_ascii_digit()))
}

fn is_name(cli: &Cli, word: &str) -> bool {
    let is_file = std::path::Path::new(word).is_file();
    is_file || cli.catalogue.get(word).is_some() || is_protocol_or_topic(cli, word)
}
