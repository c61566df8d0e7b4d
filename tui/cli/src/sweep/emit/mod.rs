//! `orrery sweep --emit`: writes a sweep as a job for a batch system or a CI service. The job consists of shards and a
//! last step that merges them.

mod github;
mod kubernetes;
mod slurm;

use std::path::Path;

use orrery_run::text::{is_hidden, shell_word};
use orrery_scenarios::Token;

use crate::args::{Sweep, System};
use crate::output::Output;
use crate::resolve::Resolved;
use crate::{Cli, CliError, Exit, environment};

/// What is written into the jobs.
struct Job {
    /// `raft/chaos --bug R1 --seeds 0..100000`.
    sweep: String,
    /// A name for jobs, folders and volumes: `sweep-raft-chaos`.
    name: String,
    shards: u64,
    /// The name and the text of the scenario's file, unless the job finds it by its name or in place. Jobs run
    /// elsewhere and later, so they need a copy.
    file: Option<(String, String)>,
}

/// Prints the job for `system`.
pub(super) fn emit(
    cli: &Cli,
    resolved: &Resolved,
    arguments: &Sweep,
    system: System,
    output: &mut Output,
) -> Result<Exit, CliError> {
    let mut token = Token::of(&resolved.scenario, 0, &resolved.overrides, &resolved.bugs);
    let name = name(resolved);
    let is_named = cli.catalogue.get(&token.scenario).is_some()
        || crate::resolve::is_protocol_or_topic(cli, &token.scenario);
    // A scenario finds its programs in its own folder. Only the jobs of Slurm can see that folder.
    let has_programs = resolved.subject.runs_programs() && !is_named;
    let stays_in_place = has_programs && matches!(system, System::Slurm);
    if stays_in_place {
        Output::aside(&format!("note: the job reads {} and its programs in place", token.scenario));
    } else if has_programs {
        Output::aside(&format!(
            "note: the job has a copy of {}, but of no file beside it. Name its programs by absolute paths",
            token.scenario
        ));
    }
    let file = (!is_named && !stays_in_place).then(|| {
        let file = file_name(&token.scenario);
        // In the folder of the job.
        token.scenario = format!("{name}/{file}");
        (file, resolved.scenario.text().to_string())
    });
    let seeds = &arguments.seeds.0;
    let sweep = format!("{} --seeds {}..{}", token.without_seed(), seeds.start, seeds.end);
    let job = Job { sweep, name, shards: arguments.shards, file };
    let text = match (system, &arguments.image) {
        (System::Slurm, _) => job.slurm(&environment::program()),
        (System::K8s, Some(image)) => job.kubernetes(image),
        (System::K8s, None) => {
            return Err(CliError::Input(String::from(
                "a Kubernetes job needs an image that has this program as `orrery`: name it by `--image NAME`",
            )));
        }
        (System::Github, _) => job.github()?,
    };
    output.writer().write_all(text.as_bytes())?;
    Ok(Exit::AsExpected)
}

/// A name that all systems accept: lower-case letters, digits and single dashes, at most 52 characters.
fn name(resolved: &Resolved) -> String {
    let parts = [std::slice::from_ref(&resolved.case.scenario), resolved.bugs.as_slice()]
        .concat()
        .join("-");
    let plain = parts.trim_end_matches(".toml").to_lowercase();
    let words: Vec<&str> =
        plain.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let name = format!("sweep-{}", words.join("-"));
    name.chars().take(52).collect::<String>().trim_end_matches('-').to_string()
}

/// The name of a scenario's file, with characters that all systems accept in file names.
fn file_name(path: &str) -> String {
    let stem = Path::new(path).file_stem().unwrap_or_default().to_string_lossy();
    let plain = |c: char| if c.is_ascii_alphanumeric() { c } else { '-' };
    format!("{}.toml", stem.chars().map(plain).collect::<String>())
}

/// The lines of a text with `blanks` blanks before each, as in a YAML block.
fn indented(text: &str, blanks: usize) -> String {
    let blanks = " ".repeat(blanks);
    let line = |line: &str| if line.is_empty() { String::new() } else { format!("{blanks}{line}") };
    text.split('\n').map(line).collect::<Vec<_>>().join("\n")
}

impl Job {
    /// Shell commands that write the scenario's file, if there is one.
    fn write_file(&self) -> String {
        let Some((file, text)) = &self.file else { return String::new() };
        let path = format!("{}/{file}", self.name);
        // The text must not contain the end marker, or anything that GitHub would replace.
        let is_plain = text.ends_with('\n')
            && !text.contains(is_hidden)
            && !text.contains("${{")
            && text.lines().all(|line| line != "SCENARIO");
        if is_plain {
            format!("cat >{path} <<'SCENARIO'\n{text}SCENARIO\n")
        } else {
            format!("printf %s {} >{path}\n", shell_word(text).replace("${{", "$''{{"))
        }
    }
}
