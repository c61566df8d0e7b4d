//! The commands of the manual of 0.2.0 still work, and so does every option that its `--help` listed.

use std::path::Path;

use clap::builder::PossibleValue;
use clap::error::ErrorKind;
use clap::{Arg, Command};
use orrery_cli::grammar;

use crate::support::{err, scratch};

/// The lines of a stored file.
fn stored(name: &str) -> Vec<String> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../examples/manual-0.2.0/commands");
    let text = std::fs::read_to_string(folder.join(name)).expect(name);
    assert!(!text.is_empty(), "{name} is empty");
    text.lines().map(String::from).collect()
}

/// The command lines that must run, each with its exit code.
fn runs() -> Vec<(i32, String)> {
    let split = |line: &String| {
        let (code, command) = line.split_once(' ').expect(line);
        (code.parse().expect(line), command.to_string())
    };
    stored("run.txt").iter().map(split).collect()
}

/// What a user can type for an option or an argument: `-w`, `--workload`, `--workload=echo`, or a value alone.
fn spellings(argument: &Arg) -> Vec<String> {
    let shorts = argument.get_short().into_iter();
    let shorts = shorts.chain(argument.get_all_short_aliases().unwrap_or_default());
    let longs = argument.get_long().into_iter();
    let longs = longs.chain(argument.get_all_aliases().unwrap_or_default());
    let longs: Vec<String> = longs.map(|name| format!("--{name}")).collect();

    let mut spellings: Vec<String> = shorts.map(|letter| format!("-{letter}")).collect();
    let values = argument.get_possible_values();
    for value in values.iter().flat_map(PossibleValue::get_name_and_aliases) {
        if argument.is_positional() {
            spellings.push(value.to_string());
        }
        spellings.extend(longs.iter().map(|long| format!("{long}={value}")));
    }
    spellings.extend(longs);
    spellings
}

#[test]
fn no_option_is_gone() {
    let mut program = grammar();
    // This adds `--help` and `--version`.
    program.build();
    for line in stored("options.txt") {
        let (path, options) = line.split_once(": ").expect(&line);
        let mut command: &Command = &program;
        for name in path.split(' ').skip(1) {
            command = command.find_subcommand(name).unwrap_or_else(|| panic!("`{path}` is gone"));
        }
        let accepted: Vec<String> = command.get_arguments().flat_map(spellings).collect();
        for option in options.split(' ') {
            assert!(accepted.iter().any(|it| it == option), "`{path} {option}` is gone");
        }
    }
}

#[test]
fn every_command_line_is_accepted() {
    let mut program = grammar();
    let mut refused = Vec::new();
    let run_lines = runs().into_iter().map(|(_, line)| line);
    for line in stored("parse.txt").into_iter().chain(run_lines) {
        if let Err(error) = program.try_get_matches_from_mut(shlex::split(&line).expect(&line))
            && error.kind() != ErrorKind::DisplayHelp
        {
            refused.push(format!("{line}\n{error}"));
        }
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}

#[test]
#[ignore = "needs an optimised build"]
fn the_commands_that_need_no_files_keep_their_exit_codes() {
    let mut failed = Vec::new();
    for (code, line) in runs() {
        let output = scratch("manual-0.2.0").typed(line.strip_prefix("orrery ").expect(&line));
        if output.status.code() != Some(code) {
            failed.push(format!("{line}\n{}, expected {code}\n{}", output.status, err(&output)));
        }
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}
