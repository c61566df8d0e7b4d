//! `orrery new`: creates files from a template.

use std::path::{Path, PathBuf};

use orrery_run::files::NewFiles;
use orrery_run::text::{shell_path, shell_word};
use orrery_scenarios::{git_address, local_sources, starter_protocol_from};

use super::args::{New, NewScenario, NewWhat};
use super::environment::THEN;
use super::output::Output;
use super::output_files::cannot_write;
use super::resolve::{is_protocol_or_topic, load};
use super::{Cli, CliError, Exit, environment};

pub(super) fn new(cli: &Cli, arguments: &New, output: &mut Output) -> Result<Exit, CliError> {
    let command = environment::command();
    match &arguments.what {
        NewWhat::Scenario(arguments) => {
            let name = arguments.name.strip_suffix(".toml").unwrap_or(&arguments.name);
            let path = PathBuf::from(format!("{name}.toml"));
            write([(&path, scenario(cli, name, arguments)?)], output)?;
            let path = if path.is_absolute() { path } else { Path::new(".").join(path) };
            output.line(format!("run it:  {command} run {}", shell_path(path)))?;
        }
        NewWhat::Lesson { name } => {
            let name = name.strip_suffix(".toml").unwrap_or(name);
            let path = PathBuf::from(format!("{name}.toml"));
            write([(&path, orrery_scenarios::starter_lesson(name))], output)?;
            output.line(format!("take it:  {command} lesson {}", shell_path(path)))?;
        }
        #[cfg(feature = "course")]
        NewWhat::Assignment(arguments) => {
            return super::student::author::new_assignment(cli, arguments, output);
        }
        #[cfg(feature = "builtin")]
        NewWhat::Node { name, language } => node(Path::new(name), *language, output)?,
        #[cfg(feature = "builtin")]
        NewWhat::Server { name, redis, postgres } => {
            use orrery_process::starter::{POSTGRES, REDIS, STORE};

            let files: &[_] = if *postgres {
                POSTGRES
            } else if *redis {
                &REDIS
            } else {
                &STORE
            };
            server(Path::new(name), files, output)?;
        }
        NewWhat::Protocol { name, git } => {
            let folder = Path::new(name);
            let address = git_address(git.as_deref());
            let name = folder.file_name().unwrap_or_default().to_string_lossy();
            write_folder(folder, starter_protocol_from(&name, &address), output)?;
            let (folder, local) = (shell_path(folder), with_local_sources(&address));
            if local.is_empty() && git.is_none() {
                Output::aside(&format!(
                    "note: Cargo.toml takes Orrery from {address}; correct that if it is not Orrery's repository"
                ));
            }
            output.line(format!(
                "run it:  cd {folder}{THEN}cargo run{local} -- run scenarios/first.toml"
            ))?;
        }
    }
    Ok(Exit::AsExpected)
}

/// The file of an experiment. Without a protocol or an option, it is a commented example of a script.
fn scenario(cli: &Cli, name: &str, arguments: &NewScenario) -> Result<String, CliError> {
    let NewScenario { protocol, seed, set, bugs, conditions, .. } = arguments;
    let mut overrides = [&conditions.overrides()[..], set].concat();
    let start = match protocol {
        Some(protocol) => protocol,
        None if cli.catalogue.get(name).is_some() || is_protocol_or_topic(cli, name) => name,
        None if overrides.is_empty() && bugs.is_empty() && seed.is_none() => {
            return Ok(orrery_scenarios::starter_scenario(name));
        }
        None => cli.added.first().copied().unwrap_or("raft"),
    };
    let scenario = load(cli, start, &mut overrides)?;
    Ok(scenario.file_with(&cli.registry, *seed, &overrides, bugs)?)
}

#[cfg(feature = "builtin")]
fn node(
    folder: &Path,
    language: super::args::Language,
    output: &mut Output,
) -> Result<(), CliError> {
    use orrery_process::starter::Starter;

    use super::args::Language;

    let starter = match language {
        Language::Python => Starter::PYTHON,
        Language::Java => Starter::JAVA,
        Language::Go => Starter::GO,
        Language::Rust => Starter::RUST,
    };
    write_folder(folder, starter.files(), output)?;
    if let Some(build) = starter.build {
        let folder = shell_path(folder);
        output.line(if cfg!(windows) {
            format!("build it:    pushd {folder}; {build}; popd")
        } else {
            format!("build it:    (cd {folder} && {build})")
        })?;
    }
    tell_commands(folder, 100, output)
}

#[cfg(feature = "builtin")]
fn server(folder: &Path, files: &[(&str, &str)], output: &mut Output) -> Result<(), CliError> {
    write_folder(folder, files.iter().copied(), output)?;
    tell_commands(folder, 20, output)
}

#[cfg(feature = "builtin")]
fn tell_commands(folder: &Path, seeds: u32, output: &mut Output) -> Result<(), CliError> {
    let command = environment::command();
    let scenario = shell_path(folder.join(orrery_process::starter::Starter::SCENARIO));
    output.line(format!("run it:      {command} run {scenario}"))?;
    Ok(output.line(format!("many seeds:  {command} sweep {scenario} --seeds 0..{seeds}"))?)
}

/// The option that makes cargo use Orrery from the folder in which this program was built, if it still exists. It needs
/// no network and is not written to any file.
fn with_local_sources(address: &str) -> String {
    let text = |text: &str| serde_json::Value::from(text).to_string();
    local_sources().map_or_else(String::new, |folder| {
        let path = text(&folder.to_string_lossy());
        let patch = format!("patch.{}.orrery.path={path}", text(address));
        format!(" --config {}", shell_word(&patch))
    })
}

pub(super) fn exists(path: &Path) -> CliError {
    CliError::Input(format!("{} exists: choose another name, or remove it first", path.display()))
}

/// Writes a new folder with these files, and reports them.
fn write_folder(
    folder: &Path,
    files: impl IntoIterator<Item = (impl AsRef<Path>, impl AsRef<[u8]>)>,
    output: &mut Output,
) -> Result<(), CliError> {
    if folder.exists() {
        return Err(exists(folder));
    }
    write(files.into_iter().map(|(path, text)| (folder.join(path), text)), output)
}

/// Writes new files and reports them. If one cannot be written, none remains, so that the same command can be tried again.
fn write(
    files: impl IntoIterator<Item = (impl AsRef<Path>, impl AsRef<[u8]>)>,
    output: &mut Output,
) -> Result<(), CliError> {
    let mut new = NewFiles::default();
    let mut lines = Vec::new();
    for (path, text) in files {
        let path = path.as_ref();
        if path.exists() {
            return Err(exists(path));
        }
        new.write(path, text).map_err(|error| cannot_write(path, error))?;
        lines.push(format!("wrote {}", path.display()));
    }
    new.keep();
    Ok(output.line(lines.join("\n"))?)
}
