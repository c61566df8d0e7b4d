//! The keys of lessons, and their JSON Schema for editors.

use serde_json::{Value as Json, json};

use crate::format::keys::declare::{keys, list, tables, text, texts};

use super::read::PANES;

/// The schema of a lesson's file.
pub fn schema() -> Json {
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Orrery lesson",
        "description": LESSON.about,
        "type": "object",
        "additionalProperties": false,
        "required": LESSON.required,
        "properties": LESSON.properties(),
    })
}

tables! {
    LESSON("A run explained step by step, with questions to answer before it continues, and a task at the end.", "format", "title", "idea", "scenario", "steps", "task") = keys! {
        "format": json!({ "const": 1, "description": "The version of the file format." }),
        "title": text("The title of the lesson."),
        "idea": text("One sentence that says what the learner knows afterwards."),
        "minutes": whole("The minutes that the lesson takes. The default is 5."),
        "scenario": text("The scenario of the run, which is a built-in name or a path relative to this file."),
        "seed": whole("The seed of the run. The default is the scenario's seed."),
        "set": settings("Changes to the scenario. `{ servers = 7 }` means `--set servers=7`."),
        "bugs": texts("The planted bugs that are switched on in the run."),
        "steps": list(STEP.schema(), "The steps, in the order of the run."),
        "task": TASK.schema(),
    };
    STEP("One step of the lesson.", "text") = keys! {
        "at": predicate("The position in the run, which is a predicate, `violation` or `end`. Steps only go forward. The default is where the previous step ended."),
        "text": text("The text of the step. Blank lines separate paragraphs, backquotes mark code, and `{node}` is the node at which the event happens."),
        "pane": json!({ "enum": PANES, "description": "The pane of the debugger's details to show. `figure` and `space-time` show none." }),
        "point": texts("The parts of the figure to mark with arrows. Each is a node (`n1`), a heading (`log`) or both (`n1 log`)."),
        "ask": text("A question for the learner. Without `node`, `count` or `choices`, the learner only thinks about it, and enters no answer."),
        "node": predicate("The correct answer is the node at which this predicate matches next."),
        "count": predicate("The correct answer is the number of times that this predicate matches, from the question up to `until`."),
        "choices": list(CHOICE.schema(), "The choices of a multiple-choice question. A choice without `when`, `verdict` or `right` is correct if no other choice is."),
        "until": predicate("Events after this one do not affect the answer. The default is the end of the run."),
        "near": whole("An answer to `count` is also correct if it differs by at most this much."),
        "why": text("The explanation that is shown after the answer. `{answer}` stands for the correct answer."),
        "source": text("The source of the explanation, such as a section of a paper."),
    };
    CHOICE("One choice of a multiple-choice question.", "text") = keys! {
        "text": text("The text of the choice."),
        "why": text("The message for a learner who selects this choice when it is wrong."),
        "when": predicate("The choice is correct if this predicate matches before those of the other choices."),
        "verdict": verdict("The choice is correct if the run ends with this verdict."),
        "right": json!({ "type": "boolean", "description": "With `true`, the choice is always correct. Use this for questions that the run cannot decide." }),
    };
    TASK("The task at the end of the lesson. If it has several conditions, all must hold.", "text", "solution") = keys! {
        "text": text("The description of the task."),
        "hints": texts("The hints, which are shown one after the other."),
        "most": whole("The largest number of interventions that the learner may make."),
        "when": predicate("The event or condition that must occur in the learner's run."),
        "verdict": verdict("The verdict that the learner's run must have."),
        "broken": text("The property that must be violated, or the goal that must be missed. Name it as a report does, such as `Election Safety`."),
        "why": text("The explanation that is shown when the task is done."),
        "source": text("The source of the explanation."),
        "solution": SOLUTION.schema(),
    };
    SOLUTION("A run that solves the task. It is never shown, but `--check` runs it. The task starts where its plan first intervenes.") = keys! {
        "seed": whole("The seed of the run that solves the task."),
        "set": settings("Changes to the scenario. `{ servers = 7 }` means `--set servers=7`."),
        "plan": list(json!({ "type": "object" }), "The interventions, in the format of a scenario's plan."),
    };
}

fn whole(about: &str) -> Json {
    json!({ "type": "integer", "minimum": 0, "description": about })
}

fn predicate(about: &str) -> Json {
    json!({ "type": "string", "description": about, "examples": ["note Elected #2", "count(role = 'leader') >= 2"] })
}

fn settings(about: &str) -> Json {
    json!({ "type": "object", "description": about, "additionalProperties": { "type": ["string", "number", "boolean"] } })
}

fn verdict(about: &str) -> Json {
    json!({ "enum": ["pass", "fail", "unknown"], "description": about })
}
