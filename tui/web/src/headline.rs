//! The sentence below the picture. It comes with its time, because the picture moves on while the sentence stays.

use orrery_debugger::Sentence;
use orrery_debugger::model::Model;
use orrery_explain::events::{MarkKind, words};
use orrery_sim::plan::ActionKind;
use serde_json::{Value as Json, json};

/// The number of events after which a sentence is dimmed.
const FRESH: u64 = 50;

/// The debugger's last headline, or else the news that has followed that headline.
pub(crate) fn describe(model: &Model) -> Option<Json> {
    let told = model.last_sentence().map(|(event, _)| event);
    if let Some((event, text)) = news(model)
        && told < Some(event)
        && (told.is_none() || replaces_headline(model, event))
    {
        let when = words::seconds(model.mark(event)?.time);
        let is_old = event + FRESH < model.cursor();
        let lines = [[when, text]];
        return Some(
            json!({"event": null, "lines": lines, "isOld": is_old, "announcesJump": false}),
        );
    }
    let event = told?;
    let (jumps, sentences): (Vec<_>, Vec<_>) =
        model.sentences_at(event).into_iter().partition(|it| it.announces_jump);
    let has_news =
        !model.follows_report() && model.index().landmark_before(model.cursor() + 1) > Some(event);
    Some(json!({
        "event": event,
        "lines": sentences.into_iter().map(line).collect::<Vec<_>>(),
        "isOld": has_news || event + FRESH < model.cursor(),
        "announcesJump": !jumps.is_empty() && event == model.cursor() && !model.follows_picture,
    }))
}

fn line(Sentence { when, text, cause, .. }: Sentence) -> [String; 2] {
    if cause.is_empty() { [when, text] } else { [when, format!("{text}: {cause}")] }
}

/// Whether the news of an event is shown in place of an earlier headline.
///
/// A script's "n1 leads" is false once n1 has crashed, or once the user's change has led to another election.
/// A report tells every fault and every election itself.
fn replaces_headline(model: &Model, event: u64) -> bool {
    if model.follows_report() {
        return model.is_by_hand(event) && event == model.cursor();
    }
    let kind = model.mark(event).map(|mark| mark.kind);
    let is_fault = matches!(kind, Some(MarkKind::Fault(word)) if word.traits().is_told);
    let has_stopped_there = event == model.cursor() && !model.follows_picture;
    is_fault || has_stopped_there || !model.interventions().is_empty()
}

/// The last landmark up to the cursor with its sentence, if that landmark is a fault, a request or a change of role.
fn news(model: &Model) -> Option<(u64, String)> {
    let event = model.index().landmark_before(model.cursor() + 1)?;
    if let Some(fault) = model.session().fault(event) {
        return Some((event, fault.sentence()));
    }
    let row = model.row(event)?;
    let text = match model.mark(event)?.kind {
        MarkKind::Fault(word) => match word.kind()? {
            ActionKind::Request => "A client has a new request".into(),
            ActionKind::Fire => format!("A timer of {} fires early", row.node?),
            ActionKind::Reseed => "The rest of the run is drawn from another seed".into(),
            _ => return None,
        },
        _ => format!("{} is now {}", row.node?, row.new_role.as_ref()?),
    };
    Some((event, text))
}
