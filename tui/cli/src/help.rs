//! Arranges the help: examples first, the commands in groups, and options only where they are of use.

use std::fmt::Write as _;

use clap::{Arg, Command, CommandFactory as _};
use orrery_harness::Subject;

use super::args::{Arguments, CONDITIONS, MAELSTROM, PROGRAM};

/// The headings, each with its commands.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Learn", &["list", "lesson", "assignment", "test", "hint", "hand-in"]),
    ("Run", &["run", "replay", "maelstrom", "compare", "answers", "new", "serve", "client"]),
    ("Find bugs", &["hunt", "sweep", "merge", "explore", "shrink", "check", "bugs"]),
    ("Inspect", &["tui", "web", "why", "inevitable", "export", "link"]),
    ("Teach", &["course", "grade"]),
    ("Other", &["verify-determinism", "schema", "completions", "man"]),
];

/// The commands of the brief help.
const FIRST: [&str; 7] = ["list", "lesson", "run", "tui", "web", "sweep", "hunt"];

/// Arguments, each with what it does.
type Examples = [(&'static str, &'static str); 3];

const BUILTIN_EXAMPLES: Examples = [
    ("run raft --crash leader", "run a protocol with a fault"),
    ("tui raft/figure-8 --bug R1", "step through a run that fails"),
    ("hunt raft --bug R13", "search for a bug, and print a counterexample"),
];
const FILE_EXAMPLES: Examples = [
    ("run FILE.toml", "run a scenario"),
    ("tui FILE.toml", "step through it"),
    ("hunt FILE.toml", "search for a bug, and print a counterexample"),
];

/// The commands that need the built-in protocols.
const NEED_BUILTIN: [&str; 10] = [
    "maelstrom",
    "answers",
    "link",
    "web",
    "assignment",
    "test",
    "hint",
    "hand-in",
    "course",
    "grade",
];

/// An option that is short for a parameter of a few protocols. All commands accept it.
struct ProtocolOption {
    id: &'static str,
    parameter: &'static str,
    /// The command whose help shows the option if no protocol is named.
    home: &'static str,
}

const PROTOCOL_OPTIONS: [ProtocolOption; 4] = [
    ProtocolOption { id: "fanout", parameter: "fanout", home: "run" },
    ProtocolOption { id: "quorum", parameter: "quorum", home: "run" },
    ProtocolOption { id: "vote_no", parameter: "votes_no", home: "run" },
    ProtocolOption { id: "as_maelstrom", parameter: "as_maelstrom", home: MAELSTROM_TEST },
];

/// The last word of `orrery maelstrom test`.
const MAELSTROM_TEST: &str = "test";

/// The command line of a program with or without the built-in protocols.
pub(super) fn command(is_builtin: bool) -> Command {
    command_for(is_builtin, None)
}

/// The same, with a help for the user who has named `protocol`, as in `orrery sweep gossip --help`.
pub(super) fn command_for(is_builtin: bool, protocol: Option<&Subject>) -> Command {
    let command = Arguments::command().mut_subcommands(|command| {
        let is_missing = !is_builtin && NEED_BUILTIN.contains(&command.get_name());
        let command = if is_missing { command.hide(true) } else { command };
        with_useful_options(command, is_builtin, protocol)
    });
    let header = command.get_styles().get_header();
    let options = format!("\n{header}Options:{header:#}\n{{options}}{{after-help}}");
    let template = template(&command, is_builtin, &GROUPS) + &options;
    command.help_template(template)
}

/// Hides the options that are of no use in `command` and in the commands below it.
fn with_useful_options(command: Command, is_builtin: bool, protocol: Option<&Subject>) -> Command {
    let name = command.get_name().to_string();
    let is_useful = |option: &Arg| {
        if let Some(special) = protocol_option(option) {
            return match protocol {
                Some(protocol) => applies_to(option, protocol),
                None => is_builtin && name == special.home,
            };
        }
        match option.get_help_heading() {
            Some(MAELSTROM) => name == MAELSTROM_TEST,
            Some(CONDITIONS) => name != "serve" || option.get_id() == "nodes",
            Some(PROGRAM) => is_builtin,
            _ if option.get_id() == "conformance" => matches!(&*name, "run" | "sweep" | "hunt"),
            _ => true,
        }
    };
    command
        .mut_args(|option| if is_useful(&option) { option } else { option.hide(true) })
        .mut_subcommands(|inner| with_useful_options(inner, is_builtin, protocol))
}

fn protocol_option(option: &Arg) -> Option<&'static ProtocolOption> {
    PROTOCOL_OPTIONS.iter().find(|special| option.get_id() == special.id)
}

/// Whether `option` is for all protocols, or for a parameter that `protocol` has.
pub(super) fn applies_to(option: &Arg, protocol: &Subject) -> bool {
    let Some(special) = protocol_option(option) else { return true };
    protocol.parameter_names().iter().any(|name| name == special.parameter)
}

/// The command line with a help that fits a small screen.
pub(super) fn brief(is_builtin: bool) -> Command {
    let command = command(is_builtin);
    let rest = "\n`orrery --help` shows all commands, also those for assignments and grading.\n\
                `orrery COMMAND -h` shows the options of one.";
    let template = template(&command, is_builtin, &[("First commands", &FIRST)]) + rest;
    command.help_template(template)
}

fn template(command: &Command, is_builtin: bool, groups: &[(&str, &[&'static str])]) -> String {
    let examples = if is_builtin { &BUILTIN_EXAMPLES } else { &FILE_EXAMPLES };
    let (header, literal) = (command.get_styles().get_header(), command.get_styles().get_literal());
    let width = examples.iter().map(|(arguments, _)| arguments.len()).max().unwrap_or(0);
    let mut text = format!("{header}Examples:{header:#}\n");
    for (arguments, about) in examples {
        let _ = writeln!(text, "  {literal}orrery {arguments:width$}{literal:#}  {about}");
    }
    text.push_str("\n{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in groups {
        let summary = |name: &&'static str| {
            let member = command.find_subcommand(name).filter(|member| !member.is_hide_set())?;
            Some(Command::new(name).about(member.get_about()?.clone()))
        };
        let members: Vec<Command> = names.iter().filter_map(summary).collect();
        if !members.is_empty() {
            let _ = write!(text, "\n{header}{heading}:{header:#}\n{}", table(members));
        }
    }
    text
}

/// The names and summaries of `commands`, wrapped for the terminal.
fn table(commands: Vec<Command>) -> String {
    let group = Command::new("group").subcommands(commands);
    let mut group = group.disable_help_subcommand(true).help_template("{subcommands}");
    group.render_help().ansi().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shown_command_is_in_one_group() {
        let command = command(true);
        let shown = command.get_subcommands().filter(|member| !member.is_hide_set());
        for name in shown.map(Command::get_name) {
            let groups = GROUPS.iter().filter(|(_, names)| names.contains(&name));
            assert_eq!(groups.count(), 1, "{name}");
        }
    }

    #[test]
    fn the_settings_of_maelstrom_are_in_its_own_help_and_accepted_everywhere() {
        let offers = |command: &mut Command| {
            command.render_long_help().to_string().contains("--nemesis-interval")
        };
        let mut all = command(true);
        assert!(!all.get_subcommands_mut().any(offers));
        assert!(all.find_subcommand_mut("maelstrom").unwrap().get_subcommands_mut().any(offers));
        let typed = ["orrery", "run", "maelstrom/echo", "--nodes", "n1,n2"];
        assert!(command(true).try_get_matches_from(typed).is_ok());
        let typed = ["orrery", "why", "maelstrom/echo", "--node-count", "3"];
        assert!(command(true).try_get_matches_from(typed).is_ok());
    }
}
