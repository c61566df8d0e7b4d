//! `orrery bugs ID`: shows a planted bug beside the rule that it violates.

use orrery_scenarios::shell_word;
use orrery_sim::Bug;
use serde::Serialize;

use super::code::{self, Place};
use super::harms::{self, KnownHarm};
use super::{Entry, chosen, entry, token_of};
use crate::args::Bugs;
use crate::output::{Output, Tone};
use crate::{Cli, CliError, Exit, environment};

#[derive(Serialize)]
struct Details {
    #[serde(flatten)]
    entry: Entry,
    name: Option<&'static str>,
    places: Vec<Place>,
    /// A command that fails because of the bug.
    command: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    harm: Option<KnownHarm>,
}

pub(super) fn show(cli: &Cli, arguments: &Bugs, output: &mut Output) -> Result<Exit, CliError> {
    let details = |(protocol, bug): (&'static str, Bug)| Details {
        entry: entry(protocol, &bug),
        name: code::name(cli, protocol, bug.id),
        places: code::places(cli, protocol, bug.id),
        command: command(&bug),
        harm: harms::of(&bug),
    };
    let bugs: Vec<Details> = chosen(cli, arguments)?.into_iter().map(details).collect();
    if arguments.json {
        output.json(&bugs)?;
    } else {
        let texts: Vec<String> = bugs.iter().map(|bug| text(bug, output)).collect();
        output.line(texts.join("\n\n"))?;
    }
    Ok(Exit::AsExpected)
}

fn command(bug: &Bug) -> String {
    let program = environment::command();
    if let Some(token) = token_of(bug) {
        return format!("{program} replay {}", shell_word(token));
    }
    let scenario = bug.found_by.first().unwrap_or(&"SCENARIO");
    format!("{program} sweep {} --bug {}", shell_word(scenario), shell_word(bug.id))
}

fn text(Details { entry, name, places, command, harm }: &Details, output: &Output) -> String {
    let title = format!("{} {}", entry.id, name.unwrap_or_default());
    let title = output.paint(Tone::Strong, title.trim_end());
    let mut lines = vec![
        format!("{title} in {}: {}", entry.protocol, entry.summary),
        format!("  violates:  {}", entry.breaks.join(", ")),
        format!("  source:    {}", entry.source),
    ];
    match harm {
        Some(KnownHarm::Run { harm, .. }) => lines.push(format!("  harm:      {harm}")),
        Some(KnownHarm::Harmless { reason }) => lines.push(format!("  harmless:  {reason}")),
        None => {}
    }
    for place in places {
        lines.push(format!("\n{}:{}", place.file, place.line));
        lines.extend(place.code.iter().map(|line| {
            let text = format!("{:>4}  {}", line.number, line.text);
            if line.is_bug {
                output.paint(Tone::Bad, &format!(">{text}"))
            } else {
                format!(" {text}")
            }
        }));
    }
    lines.push(String::new());
    if let Some(KnownHarm::Run { command, .. }) = harm {
        lines.push(format!("  see the harm: {command}"));
    }
    lines.push(format!("  see it fail:  {command}"));
    lines.join("\n")
}
