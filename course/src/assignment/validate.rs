//! The rules of `assignment.toml` that its types do not express.

use orrery_scenarios::{ScenarioErrors, did_you_mean};
use serde_json::Value as Json;
use toml::de::{DeTable, DeValue};

use super::{
    Answer, Assignment, Corners, HANDOUT, HIDDEN, Hunt, Kind, Requirement, SOLUTIONS, TESTS,
    builtin, is_private, is_public,
};
use crate::{Error, Language, Marker, files};

const MAX_POINTS: u32 = 10_000;
const NAME: &str = "a name consists of letters, digits, `-` and `_`";

/// A mistake at a path such as `requirements.2.needs`.
pub(super) struct Mistake {
    path: String,
    message: String,
}

impl Mistake {
    /// Returns the error, located at the last value on the path that exists in the file.
    pub(super) fn located(&self, name: &str, text: &str) -> Error {
        let document = DeValue::Table(DeTable::parse_recoverable(text).0.into_inner());
        let (mut value, mut span) = (&document, 0..0);
        for step in self.path.split('.') {
            let next = step.parse::<usize>().map_or_else(|_| value.get(step), |at| value.get(at));
            let Some(next) = next else { break };
            (value, span) = (next.get_ref(), next.span());
        }
        ScenarioErrors::in_file(name, text, span, &self.message).into()
    }
}

fn ensure(holds: bool, path: &str, message: &str) -> Result<(), Mistake> {
    if holds { Ok(()) } else { Err(Mistake { path: path.into(), message: message.into() }) }
}

fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter))
}

pub(super) fn assignment(assignment: &Assignment) -> Result<(), Mistake> {
    let Assignment { format, files, requests, notes, requirements, .. } = assignment;
    ensure(*format == 1, "format", "this version of Orrery reads `format = 1`")?;
    ensure(files.contains_key(HANDOUT), "title", "the task is missing: write it in handout.md")?;
    ensure(!requirements.is_empty(), "requirements", "write at least one requirement")?;
    shared_files(assignment)?;
    commands(assignment)?;
    if let Some((key, message)) = assignment.limits.mistake() {
        return Err(Mistake { path: format!("limits.{key}"), message: message.into() });
    }
    if assignment.answer == Answer::Checker {
        let has_nodes =
            files.contains_key("tests/reference.py") && files.contains_key("tests/wrong.py");
        ensure(
            has_nodes,
            "answer",
            "a checker needs nodes: write tests/reference.py and tests/wrong.py",
        )?;
    }
    let requests =
        requests.iter().enumerate().map(|(at, request)| ("requests", at, &request.example));
    let notes = notes.iter().enumerate().map(|(at, note)| ("notes", at, &note.example));
    for (list, at, body) in requests.chain(notes) {
        let has_type = body.get("type").and_then(Json::as_str).is_some_and(is_name);
        ensure(
            has_type,
            &format!("{list}.{at}.example"),
            &format!("write a name as `type`: {NAME}"),
        )?;
    }
    for (at, requirement) in assignment.requirements.iter().enumerate() {
        names(requirement, &requirements[..at])
            .and_then(|()| runs(requirement, assignment))
            .and_then(|()| kind(requirement, assignment.answer))
            .and_then(|()| hunt(requirement, assignment))
            .and_then(|()| searches(requirement, assignment))
            .and_then(|()| corners(requirement, assignment))
            .and_then(|()| points(requirement))
            .map_err(|mistake| Mistake {
                path: format!("requirements.{at}.{}", mistake.path),
                ..mistake
            })?;
    }
    for (name, rule) in &assignment.rules {
        if let Some(error) = rule.except.iter().find_map(|it| assignment.requirement(it).err()) {
            return Err(Mistake {
                path: format!("rules.{name}.except"),
                message: error.to_string(),
            });
        }
    }
    reruns(assignment)?;
    manual_requirements(assignment)?;
    starter_files(assignment)
}

fn reruns(assignment: &Assignment) -> Result<(), Mistake> {
    let Some(reruns) = &assignment.reruns else { return Ok(()) };
    ensure(reruns.seeds > 0, "reruns.seeds", "write a number from 1")?;
    ensure(!reruns.set.is_empty(), "reruns.set", "write an override such as `link.fifo=false`")?;
    for (index, name) in reruns.scenarios.iter().enumerate() {
        let path = format!("reruns.scenarios.{index}");
        let message = "students can read this list: name a scenario in tests/";
        ensure(!name.starts_with(HIDDEN), &path, message)?;
        let is_rerun = assignment.requirements.iter().any(|requirement| {
            requirement.scenarios.contains(name)
                && assignment.reruns_of(requirement, name).is_some()
        });
        ensure(is_rerun, &path, "name a scenario of a requirement with `kind = \"safety\"`")?;
    }
    Ok(())
}

fn commands(assignment: &Assignment) -> Result<(), Mistake> {
    for (key, value) in [("build", &assignment.build), ("command", &assignment.command)] {
        let message = "this is for the program of a node: leave it out";
        ensure(value.is_none() || assignment.answer == Answer::Node, key, message)?;
    }
    if let Some(command) = &assignment.command {
        ensure(!command.trim().is_empty(), "command", "write a command such as `./server`")?;
        let is_variable = |rest: &str| rest.starts_with(|it: char| it.is_alphabetic() || it == '_');
        let message = "`$NAME` is a variable of a scenario: write the shell's as `${NAME}`";
        ensure(!command.split('$').skip(1).any(is_variable), "command", message)?;
    }
    let are_names = assignment.packages.iter().all(|name| is_name(&name.replace(['+', '.'], "-")));
    ensure(are_names, "packages", "write the names of Ubuntu's packages, such as `python3-flask`")
}

fn manual_requirements(assignment: &Assignment) -> Result<(), Mistake> {
    let mut names: Vec<_> = assignment.requirements.iter().map(|tested| &tested.name).collect();
    for (at, manual) in assignment.manual_requirements.iter().enumerate() {
        let path = |key| format!("manual_requirements.{at}.{key}");
        ensure(is_name(&manual.name), &path("name"), NAME)?;
        let message = "another requirement has this name: choose another";
        ensure(!names.contains(&&manual.name), &path("name"), message)?;
        names.push(&manual.name);
        let message = format!("write a number from 1 to {MAX_POINTS}");
        ensure((1..=MAX_POINTS).contains(&manual.points), &path("points"), &message)?;
        let is_plain = |name: &str| {
            !name.is_empty() && !files::is_litter(name) && !name.contains(['\\', ':', '*'])
        };
        let are_plain = manual.files.iter().flat_map(|file| file.split('/')).all(is_plain);
        ensure(
            are_plain,
            &path("files"),
            "write paths inside the working folder, such as `report.pdf`",
        )?;
    }
    Ok(())
}

fn starter_files(assignment: &Assignment) -> Result<(), Mistake> {
    for language in Language::ALL {
        for path in assignment.starter_files(language).keys() {
            let message = format!(
                "a starter file cannot have the path {path} in a working folder: rename it"
            );
            ensure(!is_public(path) && path != Marker::FILE, "title", &message)?;
        }
    }
    Ok(())
}

fn names(requirement: &Requirement, earlier: &[Requirement]) -> Result<(), Mistake> {
    let is_earlier = |name: &String| earlier.iter().any(|other| other.name == *name);
    ensure(is_name(&requirement.name), "name", NAME)?;
    ensure(
        !is_earlier(&requirement.name),
        "name",
        "an earlier requirement has this name: choose another",
    )?;
    for (at, name) in requirement.needs.iter().enumerate() {
        ensure(
            is_earlier(name),
            &format!("needs.{at}"),
            "write the name of an earlier requirement",
        )?;
    }
    ensure(requirement.rejects.iter().all(|name| is_name(name)), "rejects", NAME)?;
    ensure(requirement.detects.iter().all(|name| is_name(name)), "detects", NAME)
}

fn runs(requirement: &Requirement, assignment: &Assignment) -> Result<(), Mistake> {
    let most = Requirement::MAX_SEEDS;
    ensure(
        (1..=most).contains(&requirement.seeds),
        "seeds",
        &format!("write a number from 1 to {most}"),
    )?;
    ensure(!requirement.scenarios.is_empty(), "scenarios", "name at least one scenario")?;
    ensure(
        requirement.scenarios.iter().any(|name| !name.starts_with(HIDDEN)),
        "scenarios",
        "students could not test this: name at least one scenario that is not hidden",
    )?;
    let is_for_students = !assignment.files.keys().any(|path| is_private(path));
    for (at, name) in requirement.scenarios.iter().enumerate() {
        if is_for_students && name.starts_with(HIDDEN) {
            continue;
        }
        let mistake =
            |error: Error| Mistake { path: format!("scenarios.{at}"), message: error.to_string() };
        assignment.scenario(name).map_err(mistake)?;
    }
    Ok(())
}

fn kind(requirement: &Requirement, answer: Answer) -> Result<(), Mistake> {
    let (needed, word) = match requirement.kind {
        Kind::Safety | Kind::Liveness | Kind::Budget => (Answer::Node, "node"),
        Kind::Task => (Answer::Run, "run"),
        Kind::Detection => (Answer::Checker, "checker"),
    };
    ensure(answer == needed, "kind", &format!("this kind needs `answer = \"{word}\"` at the top"))?;
    for (key, is_present, kind, word) in [
        ("bands", !requirement.bands.is_empty(), Kind::Budget, "budget"),
        ("task", requirement.task.is_some(), Kind::Task, "task"),
        ("detects", !requirement.detects.is_empty(), Kind::Detection, "detection"),
    ] {
        let message = format!("write both `{key}` and `kind = \"{word}\"`, or neither");
        ensure(is_present == (requirement.kind == kind), key, &message)?;
    }
    for (key, is_present) in
        [("explore", requirement.explore.is_some()), ("crash_points", requirement.crash_points)]
    {
        ensure(answer == Answer::Node || !is_present, key, "this tests a node: leave it out")?;
    }
    let Some(task) = &requirement.task else { return Ok(()) };
    ensure(requirement.scenarios.len() == 1, "scenarios", "a task has exactly one scenario")?;
    let has_aim = task.when.is_some() || task.verdict.is_some() || task.broken.is_some();
    ensure(has_aim, "task", "nothing says when it is done: write `when`, `verdict` or `broken`")
}

fn hunt(requirement: &Requirement, assignment: &Assignment) -> Result<(), Mistake> {
    let Some(hunt) = &requirement.hunt else { return Ok(()) };
    ensure(requirement.kind == Kind::Safety, Hunt::KEY, "a hunt needs `kind = \"safety\"`")?;
    let message = format!("write a number from 1 to {}", Hunt::MAX_EVENTS);
    ensure((1..=Hunt::MAX_EVENTS).contains(&hunt.events), "hunt.events", &message)?;
    let is_hidden = hunt.scenario.as_ref().is_some_and(|name| name.starts_with(HIDDEN));
    ensure(!is_hidden, "hunt.scenario", "students run the hunt too: name a scenario in tests/")?;
    let Some(Err(error)) = hunt.scenario.as_ref().map(|name| assignment.scenario(name)) else {
        return Ok(());
    };
    Err(Mistake { path: String::from("hunt.scenario"), message: error.to_string() })
}

fn searches(requirement: &Requirement, assignment: &Assignment) -> Result<(), Mistake> {
    for (key, is_present) in
        [(Hunt::KEY, requirement.hunt.is_some()), ("explore", requirement.explore.is_some())]
    {
        let message = "the programs of `linux` cannot be copied for a search: use more `seeds`";
        ensure(!is_present || !assignment.is_for_servers(), key, message)?;
    }
    Ok(())
}

fn corners(requirement: &Requirement, assignment: &Assignment) -> Result<(), Mistake> {
    let Some(corners) = &requirement.corners else { return Ok(()) };
    let is_judged = matches!(requirement.kind, Kind::Safety | Kind::Liveness);
    ensure(is_judged, Corners::KEY, "corners need the kind `safety` or `liveness`")?;
    let message =
        "corners need limits: add a table `[limits]`, with a line such as `outage = \"1s\"`";
    ensure(!assignment.limits().is_empty(), Corners::KEY, message)?;
    let message = format!("write a number from 1 to {}", Corners::MAX_COUNT);
    ensure((1..=Corners::MAX_COUNT).contains(&corners.count), "corners.count", &message)?;
    let message = format!("write a number up to {}", Corners::MAX_COUNT);
    ensure(corners.short <= Corners::MAX_COUNT, "corners.short", &message)?;
    ensure(!corners.scenarios.is_empty(), "corners.scenarios", "name at least one scenario")?;
    for (at, name) in corners.scenarios.iter().enumerate() {
        let path = format!("corners.scenarios.{at}");
        assignment.scenario(name).map_err(|error| Mistake { path, message: error.to_string() })?;
    }
    match requirement.corner_files(assignment, None) {
        Ok(_) => Ok(()),
        Err(message) => Err(Mistake { path: Corners::KEY.into(), message }),
    }
}

fn points(requirement: &Requirement) -> Result<(), Mistake> {
    let message = format!("write a number from 1 to {MAX_POINTS}");
    ensure((1..=MAX_POINTS).contains(&requirement.points), "points", &message)?;
    let Some(best) = requirement.bands.iter().map(|band| band.points).max() else { return Ok(()) };
    ensure(
        best == requirement.points,
        "bands",
        &format!("the best band must have all {} points", requirement.points),
    )?;
    let statistics = orrery_process::subject().statistics();
    let known: Vec<&str> = statistics.iter().map(|statistic| statistic.name).collect();
    for (at, band) in requirement.bands.iter().enumerate() {
        if let Some(name) = band.most.keys().find(|name| !known.contains(&name.as_str())) {
            let hint = did_you_mean(name, &known, "statistics");
            let message = format!("there is no statistic `{name}`: {hint}");
            return Err(Mistake { path: format!("bands.{at}.most.{name}"), message });
        }
    }
    Ok(())
}

fn shared_files(assignment: &Assignment) -> Result<(), Mistake> {
    for (path, source) in &assignment.shared {
        let is_inside =
            (path.starts_with(TESTS) || is_private(path)) && path.split(['/', '.']).all(is_name);
        let message = format!("`{path}` must be a file in tests/, hidden/ or solutions/");
        ensure(is_inside, "shared", &message)?;
        // The program for students has no solutions.
        let is_withheld = path.starts_with(SOLUTIONS) && !builtin::has_solutions();
        let message = format!(
            "`{source}` is no file of a built-in assignment, such as `raft/tests/votes.toml`"
        );
        ensure(assignment.files.contains_key(path) || is_withheld, "shared", &message)?;
    }
    Ok(())
}
