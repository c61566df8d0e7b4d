//! Compares the replies of a run that has not passed with the examples in `[[requests]]`.
//!
//! A run that passes is not compared, so the points never depend on this. An example cannot say that a field is optional.

use std::collections::BTreeMap;

use orrery_run::spec::Case;

use super::bench::{Bench, Recipe};
use super::trials::Trial;
use crate::{Assignment, Error};

/// The parameter that makes a run fail at a reply of another form.
pub(super) const REPLIES: &str = "replies";

/// The types of the replies to one type of request, each with its fields.
type Forms = BTreeMap<String, Vec<String>>;

/// The same run up to its first reply with a wrong type, or without a field that no such reply has.
pub(super) fn first_wrong<'a>(
    bench: &Bench<'_>,
    trial: &Trial<'a>,
) -> Result<Option<Trial<'a>>, Error> {
    if trial.mishap.is_some() || bench.assignment.requests.is_empty() {
        return Ok(None);
    }
    let violated = violated(bench, &bench.case(&trial.recipe)?)?;
    if violated.is_empty() {
        return Ok(None);
    }
    let recipe =
        Recipe::clone(&trial.recipe).with(REPLIES, &toml::Value::from(violated).to_string());
    let checked = Trial::make(bench, &recipe, false)?;
    Ok(Some(checked).filter(|it| it.fails() && it.report.violation != trial.report.violation))
}

/// The forms that the replies of a run do not have, by the types of their requests.
pub(super) fn violated(bench: &Bench<'_>, case: &Case) -> Result<BTreeMap<String, Forms>, Error> {
    let mut violated = BTreeMap::new();
    for ((request, reply), seen) in bench.pool.replies(case)? {
        let mut forms = forms(bench.assignment, &request);
        let is_wrong = match forms.get_mut(&reply) {
            Some(fields) => {
                fields.retain(|field| !seen.contains(field));
                !fields.is_empty()
            }
            None => !forms.is_empty() && !is_alternative(bench.assignment, &reply),
        };
        if is_wrong {
            violated.insert(request, forms);
        }
    }
    Ok(violated)
}

/// A reply needs the fields that all examples of its type have.
fn forms(assignment: &Assignment, request: &str) -> Forms {
    let mut forms = Forms::new();
    for example in assignment.requests.iter().filter(|it| it.example["type"] == request) {
        let Some(kind) = example.reply.get("type").and_then(|it| it.as_str()) else { continue };
        let fields =
            forms.entry(kind.into()).or_insert_with(|| example.reply.keys().cloned().collect());
        fields.retain(|field| field != "type" && example.reply.contains_key(field));
    }
    forms
}

/// Whether only the text of the task names this type, as in "or `busy` if the lock is held".
fn is_alternative(assignment: &Assignment, kind: &str) -> bool {
    let requests = || assignment.requests.iter();
    let mut bodies = requests().flat_map(|it| [&it.example, &it.reply]);
    let is_in_example =
        bodies.any(|it| it.contains_key(kind) || it.get("type").is_some_and(|it| it == kind));
    let text = requests().fold(assignment.handout(), |text, request| text + &request.about);
    let is_named = !kind.is_empty() && text.split(['`', '"']).any(|word| word == kind);
    kind == "error" || (is_named && !is_in_example)
}
