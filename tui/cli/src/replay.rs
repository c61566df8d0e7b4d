//! `orrery replay`: repeats a run, and verifies that it is the same.

use std::path::Path;

use orrery_explain::recording::{
    Comparison, Difference, Likeness, OtherValue, Reader, RecordingEnd, Source, engine,
};
use orrery_scenarios::{Revised, Token};
use serde_json::{Map, Value as Json, json};

use super::args::{Replay, Run, Which};
use super::output::{Output, Tone};
use super::resolve::{is_recording, is_token, recorded, resolve};
use super::{Cli, CliError, Exit, run};

pub(super) fn replay(cli: &Cli, arguments: &Replay, output: &mut Output) -> Result<Exit, CliError> {
    let what = &arguments.what;
    if arguments.debug {
        return debug(cli, arguments, output);
    }
    if is_recording(cli, what) {
        return recording(cli, arguments, output);
    }
    if !is_token(what) && super::plans::load(cli, what)?.is_none() {
        let is_there = Path::new(what).exists();
        let problem = if is_there { "" } else { " that exists" };
        return Err(CliError::Input(format!(
            "`{what}` is neither a token, as in raft/figure-8@42~3f2a91bc, nor a recording{problem}; `orrery run SCENARIO --record FILE` writes one"
        )));
    }
    let which = Which { what: what.clone(), ..Which::default() };
    let resolved = resolve(cli, &which)?.repeatable()?.announced();
    let run = Run {
        which,
        json: arguments.json,
        quiet: arguments.quiet,
        verbose: arguments.verbose,
        record: None,
        history: None,
        shrink: false,
        tui: false,
    };
    output.set_verbose(arguments.verbose);
    run::execute(cli, &resolved, &run, output)
}

#[cfg(feature = "builtin")]
fn debug(cli: &Cli, arguments: &Replay, output: &mut Output) -> Result<Exit, CliError> {
    let which = Which { what: arguments.what.clone(), ..Which::default() };
    let resolved = resolve(cli, &which)?.repeatable()?.announced();
    super::replay_node::replay(&resolved, arguments, output)
}

#[cfg(not(feature = "builtin"))]
fn debug(_: &Cli, _: &Replay, _: &mut Output) -> Result<Exit, CliError> {
    Err(CliError::Input(String::from(
        "the nodes are a part of this program: leave `--debug` out, and start it in your debugger",
    )))
}

fn recording(cli: &Cli, arguments: &Replay, output: &mut Output) -> Result<Exit, CliError> {
    let path = &arguments.what;
    let reader = Reader::open(Path::new(path))?;
    let resolved = recorded(cli, path, reader.header())?.announced();
    let lines = resolved.subject.record(&resolved.case, &Source::default())?;
    let (likeness, reader) = Comparison::new(reader, lines).finish()?;
    let end = reader.end().expect("a comparison reads the whole recording");
    let made_by = &reader.header().engine;
    let token = reader.header().token.parse::<Token>().ok();
    let revised = token.and_then(|token| token.revised(&resolved.scenario));
    let (tone, word) = match likeness {
        Likeness::Same => (Tone::Good, "the same"),
        Likeness::SameEvents(_) => (Tone::Good, "the same events"),
        Likeness::Different(_) => (Tone::Bad, "different"),
    };
    if arguments.json {
        output.json(&as_json(&likeness, end, made_by, revised))?;
    } else if arguments.quiet {
        output.line(word)?;
    } else {
        let word = output.paint(tone, word);
        let RecordingEnd { end: events, digest, verdict, .. } = end;
        match &likeness {
            Likeness::Same if reader.header().is_of_this_release() => {
                output
                    .line(format!("{word}: {events} events, digest {digest}, verdict {verdict}"))?;
            }
            Likeness::Same => output.line(format!("{word}: {events} events, verdict {verdict}"))?,
            Likeness::SameEvents(other) => {
                output.line(format!("{word}: {events} events, verdict {verdict}"))?;
                tell_other_value(other, output)?;
            }
            Likeness::Different(difference) => tell_difference(&word, difference, output)?,
        }
        if !reader.header().is_of_this_release() {
            output.line(format!("  it was recorded by orrery {made_by}; this is {}", engine()))?;
        }
    }
    let is_same = !matches!(likeness, Likeness::Different(_));
    Ok(if is_same { Exit::AsExpected } else { Exit::NotAsExpected })
}

fn as_json(
    likeness: &Likeness,
    end: &RecordingEnd,
    made_by: &str,
    revised: Option<Revised>,
) -> Json {
    let engines = json!({ "recorded": made_by, "now": engine() });
    if let Likeness::Different(Difference { event, recorded, now }) = likeness {
        return json!({
            "same": false, "event": event, "recorded": recorded, "now": now, "engine": engines,
            "corrections": revised.map(|revised| revised.changes).unwrap_or_default(),
        });
    }
    let mut json = json!({
        "same": true, "events": end.end, "digest": end.digest, "verdict": end.verdict, "engine": engines,
    });
    if let Likeness::SameEvents(other) = likeness {
        json["other_value"] = json!(other);
    }
    json
}

fn tell_other_value(other: &OtherValue, output: &mut Output) -> Result<(), CliError> {
    output.line(format!("  the first other value is at event {}: {}", other.event, other.place))?;
    output.line(format!("    recorded: {}", other.recorded))?;
    output.line(format!("    now:      {}", other.now))?;
    Ok(())
}

/// Prints the fields in which the first different event, or else the result, differs.
fn tell_difference(
    word: &str,
    difference: &Difference,
    output: &mut Output,
) -> Result<(), CliError> {
    let Difference { event, recorded, now } = difference;
    match event {
        Some(event) => output.line(format!("{word}: first at event {event}"))?,
        None => {
            output.line(format!("{word}: the events are the same, but the result differs"))?;
        }
    }
    let nothing = Map::new();
    let (old, new) =
        (recorded.as_object().unwrap_or(&nothing), now.as_object().unwrap_or(&nothing));
    let text = |json: Option<&Json>| json.map_or(String::from("-"), ToString::to_string);
    match (old.is_empty(), new.is_empty()) {
        (true, false) => output.line("  recorded: the run has already ended")?,
        (false, true) => output.line("  now:      the run has already ended")?,
        (false, false) | (true, true) => {}
    }
    let keys = old.keys().chain(new.keys().filter(|key| !old.contains_key(*key)));
    for key in keys.filter(|key| old.get(*key) != new.get(*key)) {
        output.line(format!("  {key}"))?;
        output.line(format!("    recorded: {}", text(old.get(key))))?;
        output.line(format!("    now:      {}", text(new.get(key))))?;
    }
    Ok(())
}
