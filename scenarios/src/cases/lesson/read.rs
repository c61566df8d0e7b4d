//! The file of a lesson.

use orrery_run::verdict::{Verdict, current_rule_name};
use std::sync::Arc;

use orrery_sim::Predicate;

use crate::cases::overrides::Override;
use crate::document::error::{Place, Problem, Problems};
use crate::document::tree::{Tree, Value};
use crate::format::read::{Fields, list, lone_predicate, text, whole};
use orrery_sim::suggest::did_you_mean;

use super::schema::{CHOICE, LESSON, SOLUTION, STEP, TASK};
use super::task::{Aim, Solution};
use super::{At, Choice, Kind, Lesson, Question, Rule, Run, Step, Task, Written};

/// The panes that a step may point to, by the names of their actions.
pub(super) const PANES: [&str; 7] =
    ["figure", "space-time", "nodes", "pending", "event", "history", "network"];
/// The keys of a step that say how its question is answered.
const KINDS: [&str; 3] = ["node", "count", "choices"];
const VERDICTS: [Verdict; 3] = [Verdict::Pass, Verdict::Fail, Verdict::Unknown];

/// Reads a whole lesson, without its name and text. `None` only if there are errors.
pub(super) fn lesson(document: &Tree, problems: &mut Problems) -> Option<Lesson> {
    let start = Place { span: 0..0, ..document.place.clone() };
    let head = Tree::new(start, Value::Boolean(false));
    let mut fields = Fields::of(document, "a lesson", problems)?;
    match fields.get("format") {
        Some(Tree { value: Value::Integer(1), .. }) => {}
        Some(tree) => {
            let message = format!("this version of Orrery reads format 1, not {}", tree.shown());
            problems.push(tree.problem(message).help("write `format = 1`"));
        }
        None => {
            problems.push(missing(&head, "format", "write `format = 1` at the top of the file"));
        }
    }
    let mut line = |key, help: &str| needed_text(&mut fields, key, &head, help, problems);
    let title = line("title", "say what it is called: `title = \"Who leads?\"`");
    let idea = line("idea", "state the learning goal in one sentence");
    let scenario =
        line("scenario", "name the scenario of the lesson: `scenario = \"raft/election\"`");
    let minutes = fields.get("minutes").and_then(|tree| whole(tree, 1, problems));
    let run = Run {
        scenario: Written {
            value: scenario,
            tree: fields.get("scenario").unwrap_or(&head).clone(),
        },
        seed: fields.get("seed").and_then(|tree| whole(tree, 0, problems)),
        set: fields.get("set").map(|tree| overrides(tree, problems)).unwrap_or_default(),
        bugs: fields.get("bugs").map(|tree| texts(tree, "`bugs`", problems)).unwrap_or_default(),
    };
    let written = fields.get("steps").map(|tree| list(tree, "`steps`", problems));
    let task_tree = fields.get("task");
    fields.finish(&LESSON.names, problems);
    let (steps, points) =
        written.unwrap_or_default().iter().filter_map(|tree| step(tree, problems)).unzip();
    if written.is_none_or(<[Tree]>::is_empty) {
        let help = "write one: `[[steps]]`, and below it `text = \"..\"`";
        problems.push(missing(&head, "steps", help));
    }
    if task_tree.is_none() {
        let help = "write the final task: `[task]`, and below it `text = \"..\"`";
        problems.push(missing(&head, "task", help));
    }
    let task = task(task_tree?, problems)?;
    let (name, text) = (String::new(), Arc::from(""));
    Some(Lesson {
        name,
        text,
        title,
        idea,
        minutes: minutes.unwrap_or(5),
        steps,
        task,
        run,
        points,
    })
}

fn missing(tree: &Tree, key: &str, help: &str) -> Problem {
    tree.problem(format!("`{key}` is missing here")).help(help)
}

/// The text of the required `key` of `tree`.
fn needed_text(
    fields: &mut Fields<'_>,
    key: &'static str,
    tree: &Tree,
    help: &str,
    problems: &mut Problems,
) -> String {
    let found = fields.get(key);
    if found.is_none() {
        problems.push(missing(tree, key, help));
    }
    found.and_then(|tree| text(tree, problems)).unwrap_or_default().trim().to_string()
}

fn optional_text(fields: &mut Fields<'_>, key: &'static str, problems: &mut Problems) -> String {
    let found = fields.get(key).and_then(|tree| text(tree, problems));
    found.unwrap_or_default().trim().to_string()
}

fn texts(tree: &Tree, key: &str, problems: &mut Problems) -> Vec<String> {
    let all = list(tree, key, problems).iter();
    all.filter_map(|tree| text(tree, problems)).map(|text| text.trim().to_string()).collect()
}

/// Reads a table of overrides.
fn overrides(tree: &Tree, problems: &mut Problems) -> Vec<Override> {
    let Some(table) = tree.as_table() else {
        let message = format!("`set` is a table, not {}", tree.kind());
        problems.push(tree.problem(message).help("write `set = { servers = 7 }`"));
        return vec![];
    };
    let change = |entry: &crate::document::tree::Entry| {
        let value = match entry.value.as_text() {
            Some(text) => text.to_string(),
            None => entry.value.shown().trim_matches('`').to_string(),
        };
        Override { key: entry.key.clone(), value }
    };
    table.0.iter().map(change).collect()
}

fn predicate(tree: &Tree, problems: &mut Problems) -> Option<Written<Predicate>> {
    Some(Written { value: lone_predicate(tree, problems)?, tree: tree.clone() })
}

fn verdict(tree: &Tree, problems: &mut Problems) -> Option<Verdict> {
    let word = text(tree, problems)?;
    let found = VERDICTS.into_iter().find(|verdict| verdict.word() == word);
    if found.is_none() {
        let help = did_you_mean(word, &VERDICTS.map(Verdict::word), "verdicts");
        problems.push(tree.problem(format!("there is no verdict `{word}`")).help(help));
    }
    found
}

/// A step, and the parts of the figure that it highlights.
fn step(tree: &Tree, problems: &mut Problems) -> Option<(Step, Vec<Written<String>>)> {
    let mut fields = Fields::of(tree, "a step", problems)?;
    let at = match fields.get("at") {
        None => Some(At::Here),
        Some(tree) => match tree.as_text() {
            Some("end") => Some(At::End),
            Some("violation") => Some(At::Violation(Written { value: (), tree: tree.clone() })),
            _ => predicate(tree, problems).map(At::When),
        },
    };
    let told = needed_text(&mut fields, "text", tree, "describe what this step shows", problems);
    let pane = fields.get("pane").and_then(|tree| pane(tree, problems));
    let parts = fields.get("point").map(|tree| list(tree, "`point`", problems)).unwrap_or_default();
    let part = |tree: &Tree| {
        Some(Written { value: text(tree, problems)?.trim().into(), tree: tree.clone() })
    };
    let points = parts.iter().filter_map(part).collect();
    let question = question(&mut fields, tree, problems);
    fields.finish(&STEP.names, problems);
    Some((Step { at: at?, text: told, pane, question }, points))
}

fn pane(tree: &Tree, problems: &mut Problems) -> Option<String> {
    let name = text(tree, problems)?;
    if !PANES.contains(&name) {
        let problem = tree.problem(format!("there is no pane `{name}`"));
        problems.push(problem.help(did_you_mean(name, &PANES, "panes")));
    }
    Some(name.into())
}

fn question(fields: &mut Fields<'_>, tree: &Tree, problems: &mut Problems) -> Option<Question> {
    let asked = fields.get("ask");
    let given: Vec<(&str, &Tree)> =
        KINDS.into_iter().filter_map(|key| Some((key, fields.get(key)?))).collect();
    let until = fields.get("until").and_then(|tree| predicate(tree, problems));
    let near = fields.get("near").and_then(|tree| whole(tree, 0, problems)).unwrap_or(0);
    let why = optional_text(fields, "why", problems);
    let source = optional_text(fields, "source", problems);
    let Some(asked) = asked else {
        if let Some((key, answer)) = given.first() {
            let message = format!("this step has `{key}`, and asks nothing");
            problems.push(answer.problem(message).help("write the question: `ask = \"..?\"`"));
        }
        return None;
    };
    if why.is_empty() {
        let help = "explain the answer: `why = \"..\"` is shown after the answer";
        problems.push(missing(tree, "why", help));
    }
    let kind = match given.as_slice() {
        [] => Some(Kind::Thought),
        [("node", tree)] => predicate(tree, problems).map(Kind::Node),
        [("count", tree)] => {
            predicate(tree, problems).map(|counted| Kind::Count(counted, until, near))
        }
        [(_, tree)] => choices(tree, problems).map(|choices| Kind::Choice(choices, until)),
        [(first, _), (second, tree), ..] => {
            let message = format!("this question has `{first}` and `{second}`");
            problems.push(tree.problem(message).help("a question is answered in one way"));
            None
        }
    };
    let ask = text(asked, problems)?.trim().to_string();
    Some(Question { ask, kind: kind?, why, source })
}

fn choices(tree: &Tree, problems: &mut Problems) -> Option<Vec<Choice>> {
    let known = problems.len();
    let written = list(tree, "`choices`", problems);
    let choices: Vec<Choice> = written.iter().filter_map(|tree| choice(tree, problems)).collect();
    if known < problems.len() {
        return None;
    }
    let count = |is: fn(&Rule) -> bool| choices.iter().filter(|choice| is(&choice.rule)).count();
    let right = count(|rule| matches!(rule, Rule::Right));
    let otherwise = count(|rule| matches!(rule, Rule::Otherwise));
    let wrong = if choices.len() < 2 {
        Some("there is nothing to choose between")
    } else if 1 < right {
        Some("more than one choice is always right")
    } else if right == 1 && otherwise + 1 < choices.len() {
        Some("one choice is always right, and another waits for the run")
    } else if right == 0 && 1 < otherwise {
        Some("more than one choice does not say when it is right")
    } else {
        None
    };
    if let Some(wrong) = wrong {
        let help = "give each choice `when = \"note ..\"` or `verdict = \"..\"`, all but one at most; or one of them `right = true`";
        problems.push(tree.problem(wrong).help(help));
    }
    wrong.is_none().then_some(choices)
}

fn choice(tree: &Tree, problems: &mut Problems) -> Option<Choice> {
    let mut fields = Fields::of(tree, "a choice", problems)?;
    let help = "say what there is to choose: `{ text = \"n1\", when = \"note Elected on n1\" }`";
    let told = needed_text(&mut fields, "text", tree, help, problems);
    let why = optional_text(&mut fields, "why", problems);
    let when = fields.get("when");
    let ends = fields.get("verdict");
    let right = fields.get("right").and_then(|tree| crate::format::read::boolean(tree, problems));
    fields.finish(&CHOICE.names, problems);
    let rule = match (when, ends, right) {
        (Some(tree), None, None) => predicate(tree, problems).map(Rule::When),
        (None, Some(tree), None) => verdict(tree, problems).map(Rule::Verdict),
        (None, None, Some(true)) => Some(Rule::Right),
        (None, None, None | Some(false)) => Some(Rule::Otherwise),
        _ => {
            let help = "keep one of `when`, `verdict` and `right`";
            problems.push(tree.problem("this choice is right in two ways").help(help));
            None
        }
    };
    Some(Choice { text: told, why, rule: rule? })
}

fn task(tree: &Tree, problems: &mut Problems) -> Option<Task> {
    let mut fields = Fields::of(tree, "the task", problems)?;
    let told = needed_text(&mut fields, "text", tree, "describe the task", problems);
    let hints = fields.get("hints").map(|tree| texts(tree, "`hints`", problems));
    let most = fields.get("most").and_then(|tree| whole(tree, 1, problems));
    let why = optional_text(&mut fields, "why", problems);
    let source = optional_text(&mut fields, "source", problems);
    let aim = Aim {
        when: fields.get("when").and_then(|tree| predicate(tree, problems)),
        verdict: fields.get("verdict").and_then(|tree| verdict(tree, problems)),
        broken: fields
            .get("broken")
            .and_then(|tree| text(tree, problems))
            .map(current_rule_name)
            .map(String::from),
        place: tree.place.clone(),
    };
    if aim.when.is_none() && aim.verdict.is_none() && aim.broken.is_none() && problems.is_empty() {
        let help = "write `when = \"count(role = 'leader') >= 2\"`, `verdict = \"fail\"`, or the rule that is to be `broken`";
        problems.push(tree.problem("nothing says when the task is done").help(help));
    }
    let written = fields.get("solution");
    fields.finish(&TASK.names, problems);
    if written.is_none() {
        let help = "write one, so that it is known to be possible: `[task.solution]`, and below it `plan = [{ .. }]`";
        problems.push(missing(tree, "solution", help));
    }
    let solution = solution(written?, problems)?;
    let hints = hints.unwrap_or_default();
    Some(Task { text: told, hints, most, why, source, aim, solution })
}

fn solution(tree: &Tree, problems: &mut Problems) -> Option<Solution> {
    let mut fields = Fields::of(tree, "a solution", problems)?;
    let solution = Solution {
        seed: fields.get("seed").and_then(|tree| whole(tree, 0, problems)),
        set: fields.get("set").map(|tree| overrides(tree, problems)).unwrap_or_default(),
        plan: fields.get("plan").cloned(),
        place: tree.place.clone(),
    };
    if let Some(plan) = &solution.plan {
        list(plan, "`plan`", problems);
    }
    fields.finish(&SOLUTION.names, problems);
    Some(solution)
}
