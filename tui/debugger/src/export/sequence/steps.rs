//! What a sequence diagram shows: the events that matter, with equal neighbours in one step.

use std::ops::RangeInclusive;
use std::rc::Rc;

use orrery_explain::events::{Row, RowKind, SentRow, words};
use orrery_explain::session::Session;
use orrery_run::notation::EffectKind;
use orrery_sim::NodeId;
use orrery_sim::plan::ActionKind;

/// The kinds of messages and the first words of notes that are left out.
#[derive(Clone, Copy)]
pub(super) struct Hidden<'a>(pub(super) &'a [String]);

impl Hidden<'_> {
    pub(super) fn has(self, text: &str) -> bool {
        self.0.iter().any(|word| word == first_word(text))
    }

    /// The messages of this event that are shown.
    pub(super) fn sent(self, row: &Row) -> impl Iterator<Item = &SentRow> {
        row.sent.iter().filter(move |sent| !self.has(&sent.kind))
    }
}

pub(super) fn first_word(text: &str) -> &str {
    text.split([' ', ',', ':', '(', '{']).next().unwrap_or(text)
}

/// Events with the same label, which are drawn at the same height.
pub(super) struct Step {
    pub(super) label: String,
    /// At least one.
    pub(super) rows: Vec<Rc<Row>>,
    /// What followed, each with the nodes at which it did.
    pub(super) results: Vec<(String, Vec<NodeId>)>,
}

impl Step {
    /// Whether the event can join without seeming to precede its cause, or what its node did earlier.
    fn takes(&self, row: &Row, label: &str) -> bool {
        let must_precede = |other: &Rc<Row>| {
            let has_acted = !other.sent.is_empty() || !other.notes.is_empty();
            row.cause == Some(other.number)
                || (other.node == row.node && other.time < row.time && has_acted)
        };
        self.label == label && !self.rows.iter().any(must_precede)
    }

    fn add(&mut self, row: Rc<Row>, results: Vec<String>) {
        for result in results {
            match self.results.iter_mut().find(|(text, _)| *text == result) {
                Some((_, nodes)) => nodes.extend(row.node),
                None => self.results.push((result, row.node.into_iter().collect())),
            }
        }
        self.rows.push(row);
    }
}

pub(super) fn steps(
    session: &dyn Session,
    range: RangeInclusive<u64>,
    hidden: Hidden<'_>,
) -> Vec<Step> {
    let mut steps: Vec<Step> = Vec::new();
    for row in crate::export::rows(session, range) {
        let results = results(&row, hidden);
        let matters = match row.kind {
            RowKind::Arrive { .. } => !hidden.has(&row.title),
            RowKind::Start | RowKind::Timer | RowKind::Synced => false,
            // The client's own event follows a request of the plan.
            RowKind::Fault { word, .. } => word != ActionKind::Request.word(),
            RowKind::Ask { .. } | RowKind::GiveUp { .. } | RowKind::Panic => true,
        };
        let has_effect = !results.is_empty() || hidden.sent(&row).next().is_some();
        if !matters && !has_effect && row.violation.is_none() {
            continue;
        }
        let label = label(&row);
        let joined = steps.pop_if(|step| step.takes(&row, &label));
        let mut step = joined.unwrap_or(Step { label, rows: vec![], results: vec![] });
        step.add(row, results);
        steps.push(step);
    }
    steps
}

fn label(row: &Row) -> String {
    let content = row.payload.as_ref().unwrap_or(&row.title);
    match &row.kind {
        RowKind::Arrive { .. } => content.clone(),
        RowKind::Ask { client, .. } => format!("{client} requests {content}"),
        RowKind::Synced => String::from("on disk"),
        _ => row.title.clone(),
    }
}

fn results(row: &Row, hidden: Hidden<'_>) -> Vec<String> {
    let notes = row.note_lines().into_iter().filter(|note| !hidden.has(note));
    let role = row.new_role.iter().filter(|_| row.kind != RowKind::Start);
    let responses = row.effects_of(EffectKind::Answer).map(|text| format!("response {text}"));
    let lost = hidden.sent(row).filter(|sent| sent.is_lost);
    let fate = match row.kind {
        RowKind::Arrive { fate, .. } if !hidden.has(&row.title) => words::fate(fate),
        _ => None,
    };
    notes
        .chain(fate.map(String::from))
        .chain(role.map(|role| format!("now {role}")))
        .chain(responses)
        .chain(lost.map(|sent| format!("{} to {} is lost", sent.kind, sent.message.to)))
        .collect()
}
