//! Says which rule is violated at the cursor, and which facts conflict.

use orrery_explain::report::Standing;
use orrery_explain::session::why;
use orrery_run::verdict::Question;
use orrery_sim::NodeId;
use orrery_sim::internal::seconds;

use crate::render::text::Line;
use crate::render::theme::Tone;
use crate::state::model::Model;

/// The letters of the facts that are shown. `!` shows all.
const LETTERS: [&str; 4] = ["A", "B", "C", "D"];

/// A fact of the violation. Its letter marks its node in the figure.
pub(super) struct Fact {
    pub letter: &'static str,
    pub text: String,
    pub event: Option<u64>,
    pub node: Option<NodeId>,
}

/// The facts of the violation at the cursor.
pub(super) fn facts(model: &Model) -> Vec<Fact> {
    if model.reached_violation() != Some(model.cursor()) || model.is_animating() {
        return vec![];
    }
    let fact = |(text, event): (String, Option<u64>)| {
        let node = super::labels::named_nodes(&text).next().or_else(|| model.mark(event?)?.node);
        Fact { letter: "", text, event, node }
    };
    let mut facts: Vec<Fact> =
        why::facts(model.session()).into_iter().take(LETTERS.len()).map(fact).collect();
    // As in the printed counterexample, the letters follow the order of the events.
    let mut in_order: Vec<&mut Fact> = facts.iter_mut().collect();
    in_order.sort_by_key(|fact| fact.event.unwrap_or(u64::MAX));
    for (fact, letter) in in_order.into_iter().zip(LETTERS) {
        fact.letter = letter;
    }
    facts
}

/// The rule that is violated at the cursor, and its facts. Each line has a label.
pub(super) fn violation(model: &Model) -> Vec<(Line, Line)> {
    let theme = &model.theme();
    if model.reached_violation() != Some(model.cursor()) || model.is_animating() {
        return vec![];
    }
    let Some(failure) = &model.session().report().violation else { return vec![] };
    let rule = theme.line(Tone::Violation, format!("NO. Violated: {}.", failure.rule));
    let mut lines = vec![(
        theme.line(Tone::Title, failed_question(model)),
        rule.then(Tone::Faint, " Press ! to see why."),
    )];
    for fact in facts(model) {
        let mark = fact.event.and_then(|event| model.mark(event));
        let time = mark.map(|mark| format!(" {}", seconds(mark.time))).unwrap_or_default();
        let label = theme.line(Tone::Violation, fact.letter).then(Tone::Faint, time);
        lines.push((label, theme.line(Tone::Plain, fact.text)));
    }
    lines
}

/// The label of the question that the violation answers with no.
fn failed_question(model: &Model) -> &'static str {
    let is_of_liveness = match model.walkthrough() {
        Some(walkthrough) => {
            walkthrough.answers().iter().any(|answer| answer.question == Question::Live)
        }
        // A recording does not say which of its rules are of liveness.
        None if model.session().recorded().is_some() => return "Correct?",
        None => matches!(Standing::of(model.session()), Standing::Stalled(_)),
    };
    if is_of_liveness { Question::Live.label() } else { Question::Safe.label() }
}
