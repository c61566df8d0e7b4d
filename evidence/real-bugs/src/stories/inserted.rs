
/// Prints the counterexample of a failing run, or the events in which its bug changed something. `cargo real-bugs` added this function.
fn measure_story(cli: &Cli, arguments: &Why, output: &mut Output) -> Result<Exit, CliError> {
    use orrery_run::runner::Runner;
    use orrery_explain::counterexample::{Counterexample, Style};
    use orrery_sim::{BUGS_ARE_OFF, Digest, Value, step::Event};

    let resolved = super::resolve::resolve(cli, &arguments.which)?;
    let session = resolved.subject.open(&resolved.case)?;
    let report = session.report();
    if std::env::var("ORRERY_MEASURE").unwrap() == "story" {
        // A terminal of 80 by 24 also has the command and the next prompt.
        let found = Counterexample::of(&resolved.subject, &resolved.case, report)?;
        let page = found.page(Style::screen(80, 22));
        let screen = format!("{page}\n  step it:  orrery tui {} --at violation\n", arguments.which.what);
        output.json(&json!({ "verdict": report.verdict, "screen": screen, "rows": found.rows() }))?;
        return Ok(Exit::AsExpected);
    }

    // What the next event does to its node, and its effects: as one text, and as single values.
    let step = |runner: &mut Runner| {
        runner.step().then(|| {
            let world = runner.world();
            let node = world.last().event.node().and_then(|id| world.last_state(id));
            // The digest of a program's node names the program, and not its state.
            let is_program = resolved.hosting.is_some();
            let state = if is_program { Digest::of(&Value::of(&node)) } else { Digest::of(&node) };
            let mut values = effect_values(runner);
            add_values("state", &Value::of(&node), &mut values);
            (format!("{state:?} {:?} {}", world.last().outcomes, runner.has_panicked()), values)
        })
    };

    // Each event runs twice from the same state: without the bug, and with it.
    let mut runner = session.rerun().unwrap();
    let mut wrong = BTreeMap::new();
    let mut results = vec![];
    let mut syncs = BTreeMap::new();
    let mut states = BTreeMap::new();
    loop {
        BUGS_ARE_OFF.set(true);
        let (right, right_values) = step(&mut runner.clone()).unwrap_or_default();
        BUGS_ARE_OFF.set(false);
        let Some((result, values)) = step(&mut runner) else { break };
        let before: &mut Values = states.entry(runner.world().last().event.node()).or_default();
        if right != result {
            let new = values.difference(&right_values).filter(|value| !before.contains(value));
            wrong.insert(runner.world().events(), json!({ "values": Vec::from_iter(new.map(|(_, text)| text)), "arrivals": [] }));
        }
        // A sync releases the messages of the event that has asked for it.
        let last = runner.world().last();
        let cause = last.cause.map(|cause| syncs.get(&cause).copied().unwrap_or(cause));
        match (&last.event, cause) {
            (Event::Synced { .. }, Some(cause)) => _ = syncs.insert(last.number, cause),
            (Event::Arrive { .. }, Some(cause)) if wrong.contains_key(&cause) => {
                wrong.get_mut(&cause).unwrap()["arrivals"].as_array_mut().unwrap().push(last.number.into());
            }
            _ => {}
        }
        *before = values.into_iter().filter(|(path, _)| path.starts_with("state")).collect();
        if resolved.hosting.is_some() {
            results.push(result);
        }
    }
    output.json(&json!({ "wrong": wrong, "results": results }))?;
    Ok(Exit::AsExpected)
}

/// Numbers, texts and names of variants, each after its path.
type Values = std::collections::BTreeSet<(String, String)>;

fn effect_values(runner: &orrery_run::runner::Runner) -> Values {
    use orrery_sim::context::{Effect, Ending};
    use orrery_sim::{Value, journal::Change, step::Outcome};
    let mut values = Values::new();
    for outcome in &runner.world().last().outcomes {
        let (path, value) = match outcome {
            Outcome::Sent { payload: message, .. } | Outcome::Waits(Effect::Send { message, .. }) => ("send", Value::of(message)),
            Outcome::Done(Effect::Write(Change::Append(record))) => ("write", Value::of(record)),
            Outcome::Completed { ending, operation, .. } | Outcome::Waits(Effect::Complete { ending, operation }) => match ending {
                Ending::Ok(output) => ("answer", Value::of(&(operation.to_string(), output))),
                _ => ("refusal", Value::Text(operation.to_string())),
            },
            _ => continue,
        };
        add_values(path, &value, &mut values);
    }
    values
}

fn add_values(path: &str, value: &orrery_sim::Value, values: &mut Values) {
    use orrery_sim::Value;
    match value {
        Value::List(items) => items.iter().for_each(|item| add_values(path, item, values)),
        Value::Map(entries) => entries.iter().for_each(|(key, it)| add_values(&format!("{path}.{key}"), it, values)),
        Value::Struct(_, fields) => fields.iter().for_each(|(name, it)| add_values(&format!("{path}.{name}"), it, values)),
        Value::Variant(name, content) => {
            values.insert((path.into(), (*name).into()));
            add_values(&format!("{path}.{name}"), content, values);
        }
        // A position in the journal only says that something was written.
        Value::Id("Position", _) => {}
        // The name of its field stands for such a value.
        Value::Null | Value::Bool(_) => _ = values.insert((format!("{path}={value}"), path.rsplit('.').next().unwrap().into())),
        _ => _ = values.insert((path.into(), value.to_string())),
    }
}
