//! Corrects a command that a person has guessed.

use clap::error::{ContextKind, ErrorKind};
use clap::{Arg, Command, FromArgMatches as _};
use orrery_scenarios::usual::{meant, path_meant, synonym};
use orrery_scenarios::{Override, Scenario, ScenarioError, ScenarioErrors};
use orrery_sim::{Duration, NodeId};

use super::args::Shorthands;
use super::resolve::is_protocol_or_topic;
use super::{Cli, environment};

/// The most mistakes that are corrected in one command.
const MISTAKES: usize = 8;
/// The options for faults, each with the bound of `explore` that allows such faults at any moment.
pub(super) const BOUNDS: [(&str, Option<&str>); 6] = [
    ("crash", Some("--crashes")),
    ("restart", Some("--crashes")),
    ("partition", Some("--drops")),
    ("clock", None),
    ("pause", None),
    ("wipe", None),
];

/// The words after the name of the program, with `--option=value` as two.
fn typed() -> Vec<String> {
    let mut words = vec![];
    for word in std::env::args_os().skip(1) {
        let word = word.to_string_lossy();
        match word.split_once('=') {
            Some((option, value)) if option.starts_with("--") && !value.starts_with('-') => {
                words.extend([option.into(), value.into()]);
            }
            _ => words.push(word.into()),
        }
    }
    words
}

fn proposal(words: &[String]) -> String {
    let words: Vec<String> = words.iter().map(|word| environment::value(word)).collect();
    format!("  try:  {} {}", environment::command(), words.join(" "))
}

/// The lines that propose a command for one that clap has refused, and say what could not be corrected.
pub(super) fn after_usage_error(cli: &Cli) -> Option<String> {
    let mut guess = Guess::new(cli);
    let proposed = guess.correct().map(|()| proposal(&guess.words));
    let remarks = guess.remarks.iter().map(|it| super::output::wrap(&format!("  {it}"), 80, 2));
    let lines: Vec<String> = remarks.chain(proposed).collect();
    (!lines.is_empty()).then(|| lines.join("\n"))
}

/// The line that proposes a command for one with wrong values.
pub(super) fn after_errors(cli: &Cli, errors: &ScenarioErrors) -> Option<String> {
    let mut guess = Guess::new(cli);
    guess.compare_values().or_else(|| guess.correct_values(errors))?;
    guess.correct()?;
    Some(proposal(&guess.words))
}

/// The line that proposes the typed `explore` with bounds in place of faults.
pub(super) fn with_bounds() -> String {
    let mut words = typed();
    for (fault, bound) in BOUNDS {
        while let Some(index) = words.iter().position(|word| word.strip_prefix("--") == Some(fault))
        {
            take_option(&mut words, index);
            if let Some(bound) = bound.filter(|bound| words.iter().all(|word| word != bound)) {
                words.extend([bound.into(), "1".into()]);
            }
        }
    }
    proposal(&words)
}

fn as_setting(option: &str, value: &str) -> String {
    format!("--set {}={value}", option.trim_start_matches('-').replace('-', "_"))
}

fn is_fault(option: &str) -> bool {
    BOUNDS.iter().any(|(fault, _)| option.strip_prefix("--") == Some(fault))
}

/// Removes the option at `index`, and returns its value.
fn take_option(words: &mut Vec<String>, index: usize) -> Option<String> {
    words.remove(index);
    let has_value = words.get(index).is_some_and(|word| !word.starts_with("--"));
    has_value.then(|| words.remove(index))
}

struct Guess<'a> {
    cli: &'a Cli,
    command: Command,
    words: Vec<String>,
    /// What the proposal leaves out or adds, or why there is none.
    remarks: Vec<String>,
}

impl<'a> Guess<'a> {
    fn new(cli: &'a Cli) -> Self {
        Self { cli, command: cli.command().no_binary_name(true), words: typed(), remarks: vec![] }
    }

    /// Corrects one mistake after the other. `None` if one remains: a proposal must run.
    fn correct(&mut self) -> Option<()> {
        for _ in 0..MISTAKES {
            match self.command.try_get_matches_from_mut(&self.words) {
                Err(error) => self.correct_usage(&error)?,
                Ok(matches) => match self.errors(&matches) {
                    Some(errors) => {
                        if self.compare_values().or_else(|| self.correct_values(&errors)).is_none()
                        {
                            let error = errors.errors().first()?;
                            let typed = error.argument().unwrap_or(errors.name());
                            self.remarks.push(format!("With `{typed}`, {}", explained(error)));
                            return None;
                        }
                    }
                    None => return Some(()),
                },
            }
        }
        None
    }

    /// The errors in the scenario and the settings of a command that makes runs. No program is started for this.
    fn errors(&self, matches: &clap::ArgMatches) -> Option<ScenarioErrors> {
        let (name, matches) = matches.subcommand()?;
        if !["run", "tui", "sweep", "explore", "export"].contains(&name) {
            return None;
        }
        let what: &String = matches.get_one("what")?;
        if what.contains(['@', '*']) || super::resolve::is_recording(self.cli, what) {
            return None;
        }
        let set: Vec<Override> = matches.get_many("set").into_iter().flatten().cloned().collect();
        let bugs: Vec<String> = matches.get_many("bugs").into_iter().flatten().cloned().collect();
        let overrides = Shorthands::from_arg_matches(matches).ok()?.and(&set);
        self.load(what).and_then(|it| it.case(&self.cli.registry, None, &overrides, &bugs)).err()
    }

    fn load(&self, what: &str) -> Result<Scenario, ScenarioErrors> {
        let catalogue = &self.cli.catalogue;
        let is_topic = is_protocol_or_topic(self.cli, what) && catalogue.base(what).is_none();
        catalogue.load(if is_topic { catalogue.introduction(what).unwrap_or(what) } else { what })
    }

    fn is_scenario(&self, word: &str) -> bool {
        is_protocol_or_topic(self.cli, word) || !super::resolve::is_query(self.cli, word)
    }

    /// Turns a list of values, as in `--nodes 3,5,7`, into a comparison.
    fn compare_values(&mut self) -> Option<()> {
        let index = self.words.windows(2).position(|pair| {
            ["--nodes", "--clients", "--loss", "--latency"].contains(&pair[0].as_str())
                && pair[1].contains(',')
                && pair[1].starts_with(|first: char| first.is_ascii_digit())
        })?;
        self.words[0] = "compare".into();
        self.words[index + 1] = format!("{}={}", &self.words[index][2..], self.words[index + 1]);
        self.words[index] = "--vary".into();
        Some(())
    }

    fn correct_values(&mut self, errors: &ScenarioErrors) -> Option<()> {
        let error = errors.errors().iter().find(|error| error.corrected_argument().is_some())?;
        let right = error.corrected_argument()?;
        let Some(wrong) = error.argument() else {
            *self.words.iter_mut().find(|word| *word == errors.name())? = right.into();
            return Some(());
        };
        let index = self.words.windows(2).position(|pair| match pair[1].parse::<Override>() {
            Ok(change) if pair[0] == "--set" => *change.argument() == *wrong,
            // An option of Maelstrom, such as `--time-limit`, is short for a setting.
            _ => pair.join(" ") == wrong || as_setting(&pair[0], &pair[1]) == wrong,
        })?;
        let right =
            if right.starts_with("--set random_faults=") { "--random-faults" } else { right };
        self.words.splice(index..index + 2, right.splitn(2, ' ').map(String::from));
        Some(())
    }

    fn correct_usage(&mut self, error: &clap::Error) -> Option<()> {
        let context = |kind| error.get(kind).map(ToString::to_string);
        let position = |word: String| self.words.iter().rposition(|it| *it == word);
        match error.kind() {
            ErrorKind::InvalidSubcommand => {
                self.correct_command(position(context(ContextKind::InvalidSubcommand)?)?)
            }
            ErrorKind::UnknownArgument => {
                let index = position(context(ContextKind::InvalidArg)?)?;
                if self.words[index].starts_with('-') {
                    self.correct_option(index)
                } else {
                    self.correct_word(index)
                }
            }
            ErrorKind::ValueValidation
                if context(ContextKind::InvalidArg)?.starts_with("--seeds") =>
            {
                let index = position("--seeds".into())? + 1;
                let seeds = self.words.get_mut(index)?;
                *seeds = if seeds.contains('-') {
                    seeds.replace('-', "..")
                } else {
                    format!("0..{seeds}")
                };
                Some(())
            }
            // As in `export raft`, which lacks the format.
            ErrorKind::InvalidValue
                if self.words[0] == "export" && self.is_scenario(self.words.get(1)?) =>
            {
                self.words.insert(1, "html".into());
                Some(())
            }
            _ => None,
        }
    }

    /// The command that the first words name.
    fn subcommand(&self) -> &Command {
        let mut command = &self.command;
        for word in &self.words {
            match command.find_subcommand(word) {
                Some(inner) => command = inner,
                None => break,
            }
        }
        command
    }

    fn correct_command(&mut self, index: usize) -> Option<()> {
        let known: Vec<String> =
            self.subcommand().get_subcommands().map(|it| it.get_name().into()).collect();
        let word = &self.words[index];
        if synonym(word, &known).is_some() || !self.is_scenario(word) {
            self.words[index] = meant(word, &known)?.into();
        } else if self.words.get(index + 1).is_some_and(|next| known.contains(next)) {
            self.words.swap(index, index + 1);
        } else {
            self.words.insert(index, if index == 0 { "run" } else { "scenario" }.into());
        }
        Some(())
    }

    /// Corrects a word that belongs to no option.
    fn correct_word(&mut self, index: usize) -> Option<()> {
        let word = self.words[index].clone();
        if index >= 2 && is_fault(&self.words[index - 2]) {
            let separator = if word.parse::<NodeId>().is_ok() { ',' } else { ' ' };
            self.words.remove(index);
            self.words[index - 1] = format!("{}{separator}{word}", self.words[index - 1]);
        } else if word.contains('=') {
            self.words.insert(index, "--set".into());
        } else if word.parse::<u32>().is_ok() {
            self.words.insert(index, "--nodes".into());
        } else if index == 3 && self.words[..2] == ["new", "scenario"] {
            if is_protocol_or_topic(self.cli, &self.words[2]) {
                self.words.swap(2, 3);
            }
            self.words.insert(3, "--protocol".into());
        } else if index == 2 {
            self.words.remove(index);
            self.words[1] = format!("{}/{word}", self.words[1]);
        } else {
            return None;
        }
        Some(())
    }

    fn correct_option(&mut self, index: usize) -> Option<()> {
        let name = self.words[index].trim_start_matches('-').to_string();
        let known = options(self.subcommand());
        if known.iter().any(|option| option == "set") && self.set(index, &name, true).is_some() {
            return Some(());
        }
        if self.words[0] == "sweep" && name == "seed" {
            self.words[0] = "run".into();
        } else if self.words[0] == "sweep" && name == "shrink" {
            self.leave_out(index, "the command `shrink` takes the token of a failed run");
        } else if synonym(&name, &["check"]).is_some() && known.iter().any(|it| it == "set") {
            self.leave_out(index, "the name of a protocol switches on all its checks");
        } else if self.words[0] == "export" && name == "format" {
            let format = take_option(&mut self.words, index)?;
            self.words.insert(1, format);
        } else if ["protocol", "scenario", "file"].contains(&name.as_str()) {
            self.words.remove(index);
        } else if ["at", "heal"].contains(&name.as_str())
            && let Some(fault) = self.fault_before(index)
        {
            let time = take_option(&mut self.words, index)?;
            let value = &mut self.words[fault];
            // An end needs a beginning.
            if name == "heal" && !value.split(['@', ' ']).any(|it| it.parse::<Duration>().is_ok()) {
                value.push_str(" 1s");
            }
            *value = format!("{value} {time}");
        } else if let Some(right) = synonym(&name, &known) {
            self.rename(index, right);
        } else if let Some(path) = path_meant(&name) {
            self.set(index, path, false)?;
        } else if let Some((fault, who)) = name.split_once('-')
            && let Some(fault) = synonym(fault, &["crash", "restart", "partition", "pause"])
        {
            // As in `--kill-leader 2s` and `--crash-at 2s`.
            let value = take_option(&mut self.words, index);
            let who =
                if ["at", "node", "nodes"].contains(&who) { None } else { Some(who.to_string()) };
            let parts: Vec<String> = who.into_iter().chain(value).collect();
            self.words.splice(index..index, [format!("--{fault}"), parts.join("@")]);
        } else if self
            .change_command(index, &name)
            .or_else(|| self.switch_off(index, &name))
            .is_none()
        {
            match meant(&name, &known) {
                Some(right) => self.rename(index, right),
                None => self.set(index, &name, false)?,
            }
        }
        Some(())
    }

    fn leave_out(&mut self, index: usize, reason: &str) {
        self.remarks.push(format!("`{}` is left out below: {reason}", self.words[index]));
        take_option(&mut self.words, index);
    }

    fn rename(&mut self, index: usize, option: &str) {
        let found = self.subcommand().get_arguments().find(|it| it.get_long() == Some(option));
        let is_switch = found.is_some_and(|it| !it.get_action().takes_values());
        // The word after a switch is its value, unless it is the scenario.
        if is_switch && index > 1 {
            take_option(&mut self.words, index);
        } else {
            self.words.remove(index);
        }
        self.words.insert(index, format!("--{option}"));
    }

    /// The index of the value of the last fault before `index`.
    fn fault_before(&self, index: usize) -> Option<usize> {
        Some(self.words[..index].iter().rposition(|word| is_fault(word))? + 1)
            .filter(|value| *value < index)
    }

    /// Goes to the command that has the option `name`, or that has this name.
    fn change_command(&mut self, index: usize, name: &str) -> Option<()> {
        const COMMANDS: [&str; 4] = ["run", "sweep", "tui", "explore"];
        if !self.is_scenario(self.words.get(1)?) {
            return None;
        }
        let has_it = |command: &&str| {
            self.command
                .find_subcommand(command)
                .is_some_and(|it| synonym(name, &options(it)).is_some())
        };
        if let Some(command) = COMMANDS.into_iter().find(has_it) {
            self.words[0] = command.into();
        } else {
            self.words[0] = synonym(name, &COMMANDS)?.into();
            self.words.remove(index);
        }
        Some(())
    }

    fn scenario(&self) -> Option<Scenario> {
        self.load(self.words.iter().skip(1).find(|word| self.is_scenario(word))?).ok()
    }

    /// Turns an option that switches something off, such as `--no-fsync`, into its parameter or into a planted bug.
    fn switch_off(&mut self, index: usize, name: &str) -> Option<()> {
        let rule =
            ["no-", "skip-", "disable-", "without-"].iter().find_map(|it| name.strip_prefix(it))?;
        let scenario = self.scenario()?;
        let off = [Override { key: rule.replace('-', "_"), value: "false".into() }];
        if scenario.case(&self.cli.registry, None, &off, &[]).is_ok() {
            self.words.splice(index..=index, ["--set".into(), off[0].to_string()]);
            return Some(());
        }
        let errors = scenario.case(&self.cli.registry, None, &[], &[rule.into()]).err()?;
        let error = errors.errors().first()?;
        self.words.splice(index..=index, error.corrected_argument()?.split(' ').map(String::from));
        self.remarks.extend(error.help()?.lines().map(|bug| format!("planted bug {bug}")));
        Some(())
    }

    /// Turns an option into `--set`, if the scenario has such a setting. Unless it `is_exact`, a similar one counts too, and
    /// an option without any is left out.
    fn set(&mut self, index: usize, name: &str, is_exact: bool) -> Option<()> {
        let scenario = self.scenario()?;
        let mut words = self.words.clone();
        let value = take_option(&mut words, index).unwrap_or_else(|| "true".into());
        let table = if is_fault(&self.words[index]) { "faults." } else { "" };
        let change = Override { key: format!("{table}{}", name.replace('-', "_")), value };
        let registry = &self.cli.registry;
        if let Err(errors) = scenario.case(registry, None, std::slice::from_ref(&change), &[]) {
            let error = &errors.errors()[0];
            if is_exact {
                return None;
            }
            if error.corrected_argument().is_none() {
                self.leave_out(index, &explained(error));
                return Some(());
            }
        }
        words.splice(index..index, ["--set".into(), change.to_string()]);
        self.words = words;
        Some(())
    }
}

/// The message of an error with the first line of its help.
fn explained(error: &ScenarioError) -> String {
    match error.help().and_then(|help| help.lines().next()) {
        Some(help) => format!("{}; {help}", error.message()),
        None => error.message().into(),
    }
}

/// The options that the help of a command shows.
fn options(command: &Command) -> Vec<String> {
    let shown = command.get_arguments().filter(|it| !it.is_hide_set());
    shown.filter_map(Arg::get_long).map(String::from).collect()
}
