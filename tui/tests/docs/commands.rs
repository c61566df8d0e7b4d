//! The tables of `docs/reference/commands.md`, from the declarations that the help shows.

use clap::{Arg, Command};
use orrery_cli::grammar;
use orrery_debugger::export::Format;
use serde_json::Value as Json;

use super::generated::{assert_current, code, codes, sentence, table};
use crate::support::{orrery, printed};

/// A group of options that many commands have. The page lists it once.
struct SharedOptions {
    /// The name of its block.
    name: &'static str,
    /// How its heading in the help begins.
    heading: &'static str,
    link: &'static str,
}

const SHARED: [SharedOptions; 3] = [
    SharedOptions {
        name: "faults",
        heading: "Nodes, network and faults",
        link: "[nodes, network and faults](#nodes-network-and-faults)",
    },
    SharedOptions {
        name: "programs",
        heading: "Nodes in any language",
        link: "[nodes in any language](#nodes-in-any-language)",
    },
    SharedOptions {
        name: "maelstrom",
        heading: "Maelstrom's settings",
        link: "[Maelstrom's settings](#maelstroms-settings)",
    },
];

const HEADINGS: [&str; 3] = ["option", "meaning", "default"];

impl SharedOptions {
    fn has(&self, option: &Arg) -> bool {
        option.get_help_heading().is_some_and(|heading| heading.starts_with(self.heading))
    }

    /// `orrery run` accepts all shared options, also those that its help hides.
    fn rows(&self, program: &Command) -> Vec<[String; 3]> {
        let run = program.find_subcommand("run").unwrap();
        run.get_arguments().filter(|option| self.has(option)).map(row).collect()
    }
}

fn program() -> Command {
    let mut program = grammar().disable_help_subcommand(true);
    program.build();
    program
}

/// The commands below `parent` that the help shows, each followed by those below it.
fn commands_below(parent: &Command) -> Vec<&Command> {
    let mut commands = Vec::new();
    for command in parent.get_subcommands().filter(|command| !command.is_hide_set()) {
        commands.push(command);
        commands.extend(commands_below(command));
    }
    commands
}

fn shown_options(command: &Command) -> Vec<&Arg> {
    let is_shown = |option: &&Arg| !option.is_hide_set() && option.get_id() != "help";
    let mut options: Vec<&Arg> = command.get_arguments().filter(is_shown).collect();
    options.sort_by_key(|option| !option.is_positional());
    options
}

fn section(command: &Command, program: &Command) -> String {
    let name = command.get_bin_name().unwrap();
    let about = command.get_long_about().or(command.get_about()).expect(name);
    let mut parts = vec![format!("### `{name}`")];
    parts.extend(about.to_string().split("\n\n").map(sentence));

    let options = shown_options(command);
    let mut rows: Vec<[String; 3]> = options.iter().copied().map(row).collect();
    let mut links = Vec::new();
    for shared in &SHARED {
        // A single option of a group is shorter than the link to that group.
        if options.iter().filter(|option| shared.has(option)).count() > 1 {
            let shared_rows = shared.rows(program);
            rows.retain(|row| !shared_rows.contains(row));
            links.push(shared.link);
        }
    }
    if !rows.is_empty() {
        parts.push(table(HEADINGS, rows).trim_end().to_string());
    }
    if !links.is_empty() {
        parts.push(format!("It also takes the options for {}.", links.join(", and for ")));
    }
    parts.join("\n\n")
}

fn row(option: &Arg) -> [String; 3] {
    let mut names = Vec::new();
    names.extend(option.get_short().map(|letter| format!("-{letter}")));
    names.push(option.to_string());
    let aliases = option.get_visible_aliases().unwrap_or_default();
    names.extend(aliases.iter().map(|alias| format!("--{alias}")));

    let help = option.get_long_help().or(option.get_help()).expect(&names[0]).to_string();
    let (help, described_default) = split_default(&help);
    let paragraphs = help.replace(" (repeatable)", "");
    let mut meaning: Vec<String> = paragraphs.split("\n\n").map(sentence).collect();
    if help.contains(" (repeatable)") {
        meaning.push(String::from("You can repeat this option."));
    }
    meaning.extend(possible_values(option));
    [codes(&names), meaning.join(" "), described_default.unwrap_or_else(|| default_value(option))]
}

/// A default that is no fixed value ends the help, as in `The seed [default: the scenario's]`.
fn split_default(help: &str) -> (String, Option<String>) {
    match help.split_once("[default: ") {
        Some((text, rest)) => (text.into(), Some(rest.strip_suffix(']').expect(help).into())),
        None => (help.into(), None),
    }
}

fn default_value(option: &Arg) -> String {
    if !option.get_action().takes_values() {
        return String::new();
    }
    codes(option.get_default_values().iter().map(|value| value.to_string_lossy()))
}

fn possible_values(option: &Arg) -> Option<String> {
    let values = option.get_possible_values();
    if values.is_empty() {
        return None;
    }
    if option.get_id() == "format" {
        return Some(String::from("[A table](#formats-of-exports) lists the formats."));
    }
    let names = codes(values.iter().map(clap::builder::PossibleValue::get_name));
    Some(format!("The possible values are {names}."))
}

#[test]
fn the_commands_are_current() {
    let program = program();
    let sections = commands_below(&program).into_iter().map(|command| section(command, &program));
    let text = sections.collect::<Vec<_>>().join("\n\n");
    assert_current("commands", |_| text.clone());
}

#[test]
fn the_shared_options_are_current() {
    let program = program();
    let names = assert_current("options", |name| {
        let shared = SHARED.iter().find(|shared| shared.name == name).expect(name);
        table(HEADINGS, shared.rows(&program))
    });
    assert_eq!(names, SHARED.map(|shared| shared.name));
}

#[test]
fn the_formats_of_exports_are_current() {
    let row = |format: &Format| {
        let (name, summary) = format.name_and_summary();
        let limit = format.event_limit().map_or("no limit".into(), |limit| limit.to_string());
        [code(name), sentence(summary), limit]
    };
    assert_current("formats", |_| {
        table(["format", "what it writes", "most events"], Format::ALL.iter().map(row))
    });
}

#[test]
fn the_models_of_histories_are_current() {
    let list = printed(&orrery(&["check", "--model", "list", "--json"]), 0);
    let models: Vec<Json> = serde_json::from_str(&list).unwrap();
    let row = |model: &Json| {
        let consistencies = model["consistencies"].as_array().unwrap();
        [
            code(model["name"].as_str().unwrap()),
            sentence(model["summary"].as_str().unwrap()),
            codes(consistencies.iter().filter_map(Json::as_str)),
        ]
    };
    assert_current("models", |_| {
        table(["model", "its history", "consistencies, the default first"], models.iter().map(row))
    });
}

#[test]
fn the_manual_page_has_each_command_with_its_options() {
    let page = printed(&orrery(&["man"]), 0).replace("\\-", "-");
    let program = program();
    for command in commands_below(&program) {
        let name = command.get_bin_name().unwrap();
        let heading = format!("\"{}\"\n", name.to_uppercase());
        let section = page.split("\n.SH ").find(|text| text.starts_with(&heading)).expect(name);
        for option in shown_options(command).into_iter().filter_map(Arg::get_long) {
            assert!(section.contains(&format!("\\fB--{option}\\fR")), "{name} --{option}");
        }
    }
    assert!(page.contains("ORRERY_HUNT") && !page.contains("ORRERY BENCH"));
}
