//! Says what has held up to the cursor, and which facts conflict at a violation.

use orrery_harness::properties::{PropertyKind, PropertyResult, PropertyStatus};
use orrery_harness::why;
use orrery_sim::NodeId;

use crate::ui::render::text::Line;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// The letters of the facts that are shown. `!` shows all.
const LETTERS: [&str; 4] = ["A", "B", "C", "D"];

/// A fact of the violation. Its letter marks its event in the lanes, and its node in the figure.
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

/// The standing at the cursor, in a few words.
pub(in crate::ui) fn headline(model: &Model, theme: &Theme) -> Line {
    let violated =
        |rule| Line::of(Tone::Violation, format!("{} Violated: {rule}", theme.signs.bad));
    if let Some(failure) = &model.session().report().violation
        && model.reached_violation().is_some()
    {
        return violated(&failure.rule);
    }
    let results = model.shown_safety();
    let first = |status| results.iter().find(|result| result.status == status);
    match (first(PropertyStatus::Violated), first(PropertyStatus::Held)) {
        // A lesson may be asking about it.
        (Some(_), _) if model.is_held => Line::of(Tone::Key, "hidden"),
        (Some(result), _) => violated(&result.name),
        (None, Some(_)) => Line::of(Tone::Good, format!("{} Safe so far", theme.signs.good)),
        (None, None) => Line::of(Tone::Faint, "nothing checked so far"),
    }
}

/// As many properties as fit: the violated ones, those of the history, and the invariants that hold.
pub(super) fn properties(model: &Model, theme: &Theme, width: usize) -> Line {
    // The names could give away the answer to a lesson's question.
    if model.is_held {
        return Line::of(Tone::Faint, "The rest of the run is hidden until you have answered.");
    }
    let has_operations = !model.session().view().operations.is_empty();
    let mut results = model.shown_safety();
    results.retain(|result| match result.kind {
        PropertyKind::History => has_operations,
        _ => result.status != PropertyStatus::NotChecked,
    });
    results.sort_by_key(|it| {
        (it.status != PropertyStatus::Violated, it.kind != PropertyKind::History)
    });
    let mut line = Line::default();
    for (place, result) in results.iter().enumerate() {
        let longer = line.clone().and(property(result, theme));
        let rest = results.len() - place;
        let more = format!("and {rest} more");
        if place > 0 && longer.width() + if rest > 1 { more.len() } else { 0 } > width {
            return line.then(Tone::Faint, more);
        }
        line = longer;
    }
    line
}

fn property(result: &PropertyResult, theme: &Theme) -> Line {
    let name = &result.name;
    match result.status {
        PropertyStatus::Held => {
            Line::of(Tone::Good, theme.signs.good).then(Tone::Faint, format!(" {name}"))
        }
        PropertyStatus::Violated => {
            Line::of(Tone::Violation, format!("{} {name}", theme.signs.bad))
        }
        _ => Line::of(Tone::Faint, "? history not judged"),
    }
    .then(Tone::Plain, "  ")
}
