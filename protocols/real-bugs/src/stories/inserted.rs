
/// Prints the story of a failing run, and the events in which its bug changed something. `cargo real-bugs` added this function.
fn measure_story(cli: &Cli, arguments: &Why, output: &mut Output) -> Result<Exit, CliError> {
    use orrery_harness::Runner;
    use orrery_sim::{BUGS_ARE_OFF, Digest, Value};

    // What the next event does to its node, and its effects.
    let step = |runner: &mut Runner| {
        runner.step().then(|| {
            let world = runner.world();
            let node = world.last().event.node().and_then(|id| world.last_state(id));
            let effects = format!("{:?} {}", world.last().outcomes, runner.has_panicked());
            Digest::of(&(Value::of(&node), effects)).unwrap().to_string()
        })
    };
    let resolved = super::resolve::resolve(cli, &arguments.which)?;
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
    let mut digests = vec![];
    loop {
        BUGS_ARE_OFF.set(true);
        let right = step(&mut runner.clone());
        BUGS_ARE_OFF.set(false);
        let Some(digest) = step(&mut runner) else { break };
        if right.as_ref() != Some(&digest) {
            wrong.push(runner.world().events());
        }
        digests.push(digest);
    }
    output.json(&json!({ "wrong": wrong, "digests": digests }))?;
    Ok(Exit::AsExpected)
}
