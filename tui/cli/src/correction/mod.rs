//! Corrects a command that a person has guessed. A proposal means what was typed, and its scenario has no error.

mod aliases;
mod typed;

use clap::{Arg, Command, FromArgMatches as _};
use orrery_scenarios::usual::{is_slip, path_meant};
use orrery_scenarios::{Override, ScenarioError, ScenarioErrors};

use super::args::{MAELSTROM, Shorthands};
use super::output::{Output, wrap};
use super::resolve::{is_recording, scenario_named};
use super::{Cli, CliError};
use aliases::{ADDING, ADVICE, COUNTS, OPTIONS, lists, look_up};
use typed::{Flag, Typed, option};

/// The most values that are corrected in one command.
const MISTAKES: usize = 8;

/// The error says why no command is proposed, if there is something to say.
type Corrected<T> = Result<T, Option<String>>;

/// The line that proposes a command for one that clap has refused, or the reason why there is none.
pub(super) fn advice(cli: &Cli) -> Option<String> {
    let wrapped = |remark: String| wrap(&format!("  {}", remark.replace('\n', "\n  ")), 80, 2);
    Correction::new(cli)
        .propose()
        .map_or_else(|remark| remark.map(wrapped), |it| Some(it.proposal()))
}

/// Shows the errors of the typed command, and proposes one without them.
pub(super) fn report(cli: &Cli, errors: &ScenarioErrors) {
    let correction = Correction::new(cli);
    let has_names = |it: &Flag| it.name == "--nodes" && it.setting().value.starts_with('n');
    // The errors would be about the settings that a list of names is short for.
    if correction.typed.flags.iter().any(has_names)
        && correction.has_key(&Flag::of("--node-count 1").setting()) == Some(false)
    {
        Output::complain("`--nodes` takes a number here: only Maelstrom's workloads take names");
    } else {
        Output::report(errors);
    }
    if let Ok(typed) = correction.propose() {
        Output::aside(&typed.proposal());
    }
}

/// The line that proposes a command for these arguments of the program, if there is one.
pub(super) fn proposal(cli: &Cli, words: &[String]) -> Option<String> {
    let correction = Correction::of(cli, cli.command().no_binary_name(true), words.to_vec());
    correction.propose().ok().map(|typed| typed.proposal())
}

/// The arguments that `words` mean. The first word is a command of `root`, and is left out.
pub(super) fn arguments(cli: &Cli, root: Command, words: Vec<String>) -> Corrected<String> {
    let typed = Correction::of(cli, root, words).propose()?;
    Ok(Typed { commands: vec![], ..typed }.line())
}

struct Correction<'a> {
    cli: &'a Cli,
    root: Command,
    /// The command line as it was typed.
    words: Vec<String>,
    typed: Typed,
}

impl<'a> Correction<'a> {
    /// The correction of this program's arguments.
    fn new(cli: &'a Cli) -> Self {
        let words = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
        Self::of(cli, cli.command().no_binary_name(true), words.collect())
    }

    fn of(cli: &'a Cli, mut root: Command, words: Vec<String>) -> Self {
        root.build();
        Self { cli, typed: Typed::parse(cli, &root, words.clone()), root, words }
    }

    fn propose(mut self) -> Corrected<Typed> {
        let parsed = self.typed.clone();
        self.correct_teaching()?;
        self.correct_name();

        // An option without a correction is set aside, so that the others still get theirs.
        let mut originals = vec![];
        let mut reasons = vec![];
        self.typed.flags.clear();
        for flag in &parsed.flags {
            match self.meant(flag.clone()) {
                Ok(meant) => {
                    self.typed.flags.push(with_right_value(meant));
                    originals.push(flag);
                }
                Err(reason) => reasons.push((flag, reason)),
            }
        }
        self.choose_comparison();
        let errors = self.correct_values();
        if reasons.is_empty() && errors.as_ref().is_some_and(Vec::is_empty) {
            // Parsing has already corrected a wrong command, such as `simulate`.
            let was_refused = self.root.clone().try_get_matches_from(&self.words).is_err();
            return if was_refused || self.typed != parsed { Ok(self.typed) } else { Err(None) };
        }
        Err(self.explain(&originals, reasons, &errors.unwrap_or_default()))
    }

    /// Takes `compare` for many runs of a command that has one. Unlike a sweep, a comparison adds no faults.
    fn choose_comparison(&mut self) {
        let is_of_many = self.typed.flags.iter().any(|it| lists("--vary --seeds", &it.name));
        let is_varied = self.typed.flags.iter().any(|it| it.name == "--vary");
        if (is_of_many && self.typed.commands == ["run"])
            || (is_varied && self.typed.commands == ["sweep"])
        {
            self.typed.commands = vec!["compare".into()];
        }
    }

    /// Takes the corrections that the scenario's errors offer. Returns the errors that remain, unless clap refuses the command.
    fn correct_values(&mut self) -> Option<Vec<ScenarioError>> {
        let mut errors = self.try_out()?;
        for _ in 0..MISTAKES {
            let flags = &mut self.typed.flags;
            if !errors.iter().any(|error| flags.iter_mut().any(|flag| flag.respell(error))) {
                break;
            }
            errors = self.try_out()?;
        }
        Some(errors)
    }

    /// Says why no command is proposed, after the corrections that were found. A proposal without the wrong option would
    /// mean something else. For `run 2pc --participants 4 --colour blue`:
    ///
    /// ```text
    /// Write `--nodes 5` for `--participants 4`.
    /// With `--colour blue`: there is neither a variable nor a parameter `colour`
    /// ```
    ///
    /// `originals` are the corrected flags as they were typed, and `set_aside` are the other ones with their reasons.
    fn explain(
        &self,
        originals: &[&Flag],
        set_aside: Vec<(&Flag, Option<String>)>,
        errors: &[ScenarioError],
    ) -> Option<String> {
        let pairs = || originals.iter().zip(&self.typed.flags);
        let mut lines = vec![];
        if let Some((command, word)) = self.typed.commands.first().zip(self.words.first())
            && command != word
        {
            lines.push(format!("The command is `{command}`."));
        }
        for (original, flag) in pairs() {
            if *original != flag && !errors.iter().any(|error| flag.has_caused(error)) {
                lines.push(format!("Write `{flag}` for `{original}`."));
            }
        }
        let has_corrections = !lines.is_empty();

        if let Some((flag, reason)) = set_aside.into_iter().next() {
            match reason {
                Some(reason) if has_corrections => lines.push(format!("With `{flag}`: {reason}")),
                Some(reason) => lines.push(reason),
                None if has_corrections => lines.push(format!("`{flag}` has no correction.")),
                // Clap's own message says more.
                None => return None,
            }
        } else {
            let error = errors.first()?;
            let typed = pairs().find(|(_, flag)| flag.has_caused(error));
            let cause = typed.map(|(original, _)| format!("With `{original}`: "));
            let help = error.help().map(|help| format!("; {help}")).unwrap_or_default();
            lines.push(format!("{}{}{help}", cause.unwrap_or_default(), error.message()));
        }
        Some(lines.join("\n"))
    }

    /// Corrects `assignment new NAME`, and explains `course add`.
    fn correct_teaching(&mut self) -> Corrected<()> {
        let Typed { commands, operands, .. } = &mut self.typed;
        let verb = operands.first().map_or("", String::as_str);
        if *commands == ["assignment"] && lists("new create init add", verb) {
            operands.remove(0);
            commands.insert(0, "new".into());
        } else if *commands == ["course"] && verb == "add" {
            return Err(Some(ADDING.into()));
        }
        Ok(())
    }

    fn command(&self) -> &Command {
        let names = self.typed.commands.iter();
        names.fold(&self.root, |outer, name| outer.find_subcommand(name).unwrap_or(outer))
    }

    /// The name or file of the scenario, if the command makes runs of one.
    fn name(&self) -> Option<&str> {
        let name = self.typed.operands.last()?.as_str();
        let runs = self.typed.commands.len() == 1 && option(self.command(), "--turns").is_some();
        (runs && !name.contains(['@', '*']) && !is_recording(self.cli, name)).then_some(name)
    }

    /// The errors of the whole command, unless clap refuses it.
    fn try_out(&self) -> Option<Vec<ScenarioError>> {
        let matches = self.root.clone().try_get_matches_from(self.typed.words()).ok()?;
        let Some((_, (_, given))) = self.name().zip(matches.subcommand()) else {
            return Some(vec![]);
        };
        let set: Vec<Override> = given.get_many("set").into_iter().flatten().cloned().collect();
        let bugs = given.try_get_many::<String>("bugs").into_iter().flatten().flatten();
        let set = Shorthands::from_arg_matches(given).ok()?.and(&set);
        self.errors(&set, &bugs.cloned().collect::<Vec<_>>())
    }

    /// The errors of the scenario with these settings, if there is a scenario. No program is started for this.
    fn errors(&self, set: &[Override], bugs: &[String]) -> Option<Vec<ScenarioError>> {
        let scenario = scenario_named(self.cli, self.name()?);
        match scenario.and_then(|it| Ok(it.case(&self.cli.registry, None, set, bugs)?)) {
            Err(CliError::Scenario(errors)) => Some(errors.errors().to_vec()),
            _ => Some(vec![]),
        }
    }

    /// Whether the scenario has the key of `change`, whatever its value.
    fn has_key(&self, change: &Override) -> Option<bool> {
        let argument = change.argument();
        let value = argument.len() - change.value.len();
        let errors = self.errors(std::slice::from_ref(change), &[])?;
        Some(!errors.iter().any(|it| it.argument() == Some(&*argument) && it.span().end < value))
    }

    fn correct_name(&mut self) -> Option<()> {
        let joined = self.typed.operands.join("/");
        if self.cli.catalogue.get(&joined).is_some() {
            self.typed.operands = vec![joined];
        }
        let errors = self.errors(&[], &[])?;
        let right = errors.first()?.corrected_argument()?;
        let name = self.typed.operands.last_mut()?;
        // What only a search has found may be about something else.
        let is_meant = right.split('/').chain([right]).any(|part| is_slip(name, part));
        is_meant.then(|| *name = right.into())
    }

    /// The option that is meant, if the command or its scenario does not have this one.
    fn meant(&self, flag: Flag) -> Corrected<Flag> {
        let command = self.command();
        let change = flag.setting();
        let word = change.key.replace('_', "-");
        match option(command, &flag.name) {
            Some(it) if it.get_id() != "set" && it.get_help_heading() != Some(MAELSTROM) => {
                return Ok(flag);
            }
            Some(_) if self.has_key(&change) != Some(false) => return Ok(flag),
            None if let Some(counted) = self.counted(&word, &change.value) => return Ok(counted),
            // `-n` counts nodes, even where a parameter has that name.
            None if flag.name != "-n" && self.has_key(&change) == Some(true) => {
                return Ok(Flag::of(&change.argument()));
            }
            _ => {}
        }
        let value = if flag.name == "--set" { Some(change.value.clone()) } else { flag.value };
        let fits = |it: &Flag| option(command, &it.name).is_some() || it.name == "--seeds";
        if let Some(alias) = look_up(OPTIONS, &word).map(Flag::of).find(fits) {
            return Ok(alias.at(value));
        }
        if let Some(advice) = look_up(ADVICE, &word).next() {
            return Err(Some(advice.into()));
        }
        let shown = command.get_arguments().filter(|it| !it.is_hide_set());
        if let Some(name) = shown.filter_map(Arg::get_long).find(|it| is_slip(&word, it)) {
            // Only `--set` takes a list.
            if flag.name == "--set" && change.value.starts_with('[') {
                return Err(None);
            }
            return Ok(Flag { name: format!("--{name}"), value });
        }
        self.name().ok_or(None)?;
        let key = path_meant(&word).unwrap_or(&change.key);
        match ["no_", "disable_", "without_"].into_iter().find_map(|it| key.strip_prefix(it)) {
            Some(_) if value.is_some() => Err(None),
            Some(rule) => Ok(Flag::of(&format!("--set {rule}=false"))),
            None => Ok(Flag::of(&format!("--set {key}={}", change.value))),
        }
    }

    /// The option for a number of nodes with one task, or for the one seed of a sweep.
    fn counted(&self, word: &str, value: &str) -> Option<Flag> {
        let number: u64 = value.parse().ok()?;
        if word == "seed" {
            return Some(Flag::of(&format!("--seeds {number}..{}", number.checked_add(1)?)));
        }
        let base = self.cli.catalogue.base(self.name()?)?;
        let row = COUNTS.iter().find(|row| lists(row.0, word) && lists(row.1, base.name()))?;
        Some(Flag::of(&format!("--nodes {}", number.checked_add(row.2)?)))
    }
}

/// Corrects a number of seeds, and turns a list as in `--nodes 3,5` into a comparison.
fn with_right_value(flag: Flag) -> Flag {
    let Override { key, value } = flag.setting();
    let is_list = value.contains(',') && value.split(',').all(|it| it.parse::<u32>().is_ok());
    match flag.name.as_str() {
        "--seeds" if value.parse::<u64>().is_ok() => Flag::of(&format!("--seeds 0..{value}")),
        "--nodes" | "--clients" | "--fanout" | "--quorum" if is_list => {
            Flag::of(&format!("--vary {key}={value}"))
        }
        _ => flag,
    }
}
