//! The JSON Schema of lessons, for editors.

use serde_json::{Value as Json, json};

use crate::schema::{list, table, text};

use super::read::PANES;

/// The schema of a lesson's file.
pub fn schema() -> Json {
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Orrery lesson",
        "description": "A run explained step by step, with questions to answer before it continues, and a task at the end.",
        "type": "object",
        "additionalProperties": false,
        "required": ["format", "title", "idea", "scenario", "steps", "task"],
        "properties": {
            "format": { "const": 1, "description": "The version of this format." },
            "title": text("The title of the lesson."),
            "idea": text("The learning goal, in one sentence."),
            "minutes": whole("The approximate duration in minutes."),
            "scenario": text("The scenario of the run: a name, or a path relative to this file."),
            "seed": whole("The seed of the run. The default is the scenario's seed."),
            "set": settings("Changes to the scenario, as with `--set`."),
            "bugs": list(json!({ "type": "string" }), "The planted bugs that are enabled in the run."),
            "steps": list(step(), "The steps, in the order of the run."),
            "task": task(),
        },
    })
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

fn step() -> Json {
    let choice = table(
        "One choice of a multiple-choice question.",
        &["text"],
        json!({
            "text": text("The text of the choice."),
            "why": text("The message for a learner who selects this choice when it is wrong."),
            "when": predicate("The choice is correct if this happens before the events of the other choices."),
            "verdict": verdict("The choice is correct if the run ends with this verdict."),
            "right": { "type": "boolean", "description": "The choice is always correct. Use this for questions that the run cannot decide." },
        }),
    );
    table(
        "One step of the lesson.",
        &["text"],
        json!({
            "at": predicate("The position in the run: a predicate, `violation` or `end`. The default is where the previous step ended."),
            "text": text("The explanation. Blank lines separate paragraphs, and backquotes mark code."),
            "pane": { "enum": PANES, "description": "The pane to highlight." },
            "point": list(json!({ "type": "string" }), "Parts of the figure to highlight: a node (`n1`), a heading (`log`) or both (`n1 log`)."),
            "ask": text("A question. Without `node`, `count` or `choices`, the learner enters no answer."),
            "node": predicate("The answer is the node where this happens next."),
            "count": predicate("The answer is the number of times that this happens after the question."),
            "choices": list(choice, "The choices of a multiple-choice question."),
            "until": predicate("Events after this one do not affect the answer. The default is the end of the run."),
            "near": whole("The tolerance of `count`: an answer is correct if it differs by at most this much."),
            "why": text("The explanation, shown after the answer."),
            "source": text("The source of the explanation: a rule, or a section of a paper."),
        }),
    )
}

fn task() -> Json {
    let plan =
        list(json!({ "type": "object" }), "The interventions, in the format of a scenario's plan.");
    table(
        "The task at the end of the lesson.",
        &["text", "solution"],
        json!({
            "text": text("The description of the task."),
            "hints": list(json!({ "type": "string" }), "Hints, shown one after the other."),
            "most": whole("The maximum number of interventions."),
            "when": predicate("An event or condition that must occur in the run."),
            "verdict": verdict("The verdict that the run must have."),
            "broken": text("The rule that must be violated or the goal that must be missed, named as in a report: `Election Safety`."),
            "why": text("The explanation, shown when the task is done."),
            "source": text("The source of the explanation."),
            "solution": table("A run that solves the task.", &[], json!({
                "seed": whole("The seed of the run."),
                "set": settings("Changes to the scenario, as with `--set`."),
                "plan": plan,
            })),
        }),
    )
}
