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
        "format": json!({ "const": 1, "description": "The version of this format." }),
        "title": text("The title of the lesson."),
        "idea": text("The learning goal, in one sentence."),
        "minutes": whole("The approximate duration in minutes."),
        "scenario": text("The scenario of the run: a name, or a path relative to this file."),
        "seed": whole("The seed of the run. The default is the scenario's seed."),
        "set": settings("Changes to the scenario, as with `--set`."),
        "bugs": texts("The planted bugs that are enabled in the run."),
        "steps": list(STEP.schema(), "The steps, in the order of the run."),
        "task": TASK.schema(),
    };
    STEP("One step of the lesson.", "text") = keys! {
        "at": predicate("The position in the run: a predicate, `violation` or `end`. The default is where the previous step ended."),
        "text": text("The explanation. Blank lines separate paragraphs, and backquotes mark code."),
        "pane": json!({ "enum": PANES, "description": "The pane to highlight." }),
        "point": texts("Parts of the figure to highlight: a node (`n1`), a heading (`log`) or both (`n1 log`)."),
        "ask": text("A question. Without `node`, `count` or `choices`, the learner enters no answer."),
        "node": predicate("The answer is the node where this happens next."),
        "count": predicate("The answer is the number of times that this happens after the question."),
        "choices": list(CHOICE.schema(), "The choices of a multiple-choice question."),
        "until": predicate("Events after this one do not affect the answer. The default is the end of the run."),
        "near": whole("The tolerance of `count`: an answer is correct if it differs by at most this much."),
        "why": text("The explanation, shown after the answer."),
        "source": text("The source of the explanation: a rule, or a section of a paper."),
    };
    CHOICE("One choice of a multiple-choice question.", "text") = keys! {
        "text": text("The text of the choice."),
        "why": text("The message for a learner who selects this choice when it is wrong."),
        "when": predicate("The choice is correct if this happens before the events of the other choices."),
        "verdict": verdict("The choice is correct if the run ends with this verdict."),
        "right": json!({ "type": "boolean", "description": "The choice is always correct. Use this for questions that the run cannot decide." }),
    };
    TASK("The task at the end of the lesson.", "text", "solution") = keys! {
        "text": text("The description of the task."),
        "hints": texts("Hints, shown one after the other."),
        "most": whole("The maximum number of interventions."),
        "when": predicate("An event or condition that must occur in the run."),
        "verdict": verdict("The verdict that the run must have."),
        "broken": text("The rule that must be violated or the goal that must be missed, named as in a report: `Election Safety`."),
        "why": text("The explanation, shown when the task is done."),
        "source": text("The source of the explanation."),
        "solution": SOLUTION.schema(),
    };
    SOLUTION("A run that solves the task.") = keys! {
        "seed": whole("The seed of the run."),
        "set": settings("Changes to the scenario, as with `--set`."),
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
