
/// Prints the story of a failing run, and the events in which its bug changed something. `cargo real-bugs` added this function.
fn measure_story(cli: &Cli, arguments: &Why, output: &mut Output) -> Result<Exit, CliError> {
    use orrery_harness::Runner;
    use orrery_sim::{BUGS_ARE_OFF, Digest, Value};

    let resolved = super::resolve::resolve(cli, &arguments.which)?;
    // What the next event does to its node, and its effects.
    let step = |runner: &mut Runner| {
        runner.step().then(|| {
            let world = runner.world();
            let node = world.last().event.node().and_then(|id| world.last_state(id));
            // The digest of a program's node names the program, and not its state.
            let is_program = resolved.hosting.is_some();
            let state = if is_program { Digest::of(&Value::of(&node)) } else { Digest::of(&node) };
            format!("{state:?} {:?} {}", world.last().outcomes, runner.has_panicked())
        })
    };
    let session = resolved.subject.open(&resolved.case)?;
    let report = session.report();
    if std::env::var("ORRERY_MEASURE").unwrap() == "story" {
        let story = orrery_harness::shrink::story(&*resolved.subject, &resolved.case, report)?;
        output.json(&json!({ "verdict": report.verdict, "story": story, "failure": report.violation }))?;
        return Ok(Exit::AsExpected);
    }

    // Each event runs twice from the same state: without the bug, and with it.
    let mut runner = session.rerun().unwrap();
    let mut wrong = vec![];
    let mut results = vec![];
    loop {
        BUGS_ARE_OFF.set(true);
        let right = step(&mut runner.clone());
        BUGS_ARE_OFF.set(false);
        let Some(result) = step(&mut runner) else { break };
        if right.as_ref() != Some(&result) {
            wrong.push(runner.world().events());
        }
        if resolved.hosting.is_some() {
            results.push(result);
        }
    }
    output.json(&json!({ "wrong": wrong, "results": results }))?;
    Ok(Exit::AsExpected)
}
