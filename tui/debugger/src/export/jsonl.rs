//! JSON Lines for scripts: one object per line. The first line describes the run, and the last one contains its report.

use std::io::{self, Write};
use std::ops::RangeInclusive;

use orrery_explain::events::{Row, RowKind};
use orrery_explain::session::Session;
use orrery_sim::step::Arrival;
use serde_json::{Map, Value as Json, json};

use super::json_text;

pub(super) fn export(
    session: &dyn Session,
    range: RangeInclusive<u64>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let header = session.header();
    let first_line = json!({
        "scenario": header.scenario,
        "title": header.title,
        "protocol": header.protocol,
        "seed": header.seed,
        "nodes": header.nodes,
        "clients": header.clients,
        "bugs": header.bugs,
        "interventions": header.interventions,
        "token": header.token,
        "from": range.start(),
        "to": range.end(),
    });
    writeln!(out, "{}", json_text(&first_line))?;
    for row in super::rows(session, range) {
        writeln!(out, "{}", json_text(&event(&row)))?;
    }
    let report = session.report();
    let mut end = Map::new();
    end.insert("verdict".into(), report.verdict.word().into());
    if session.is_complete() {
        end.insert("digest".into(), report.digest.as_str().into());
        end.insert("events".into(), report.events.into());
    } else {
        end.insert("events".into(), session.events().into());
    }
    if let Some(failure) = &report.violation {
        end.insert("violation".into(), json!(failure));
    }
    writeln!(out, "{}", json_text(&Json::Object(end)))
}

/// One event. Empty fields are omitted.
pub(super) fn event(row: &Row) -> Json {
    let mut event = Map::new();
    event.insert("event".into(), row.number.into());
    event.insert("time_ns".into(), row.time.as_nanos().into());
    let mut put = |name: &str, value: Option<Json>| {
        if let Some(value) = value {
            event.insert(name.into(), value);
        }
    };
    let all = |texts: &[String]| (!texts.is_empty()).then(|| json!(texts));
    put("node", row.node.map(|node| node.to_string().into()));
    put("kind", Some(kind(&row.kind).into()));
    put("title", Some(row.title.as_str().into()));
    put("cause", row.cause.map(Json::from));
    if let RowKind::Arrive { message, sent_at, fate, is_copy } = &row.kind {
        put("message", Some(message.to_string().into()));
        put("sent_at", Some((*sent_at).into()));
        put("fate", Some(self::fate(*fate).into()));
        put("copy", is_copy.then(|| true.into()));
    }
    if let RowKind::Ask { client, .. } | RowKind::GiveUp { client } = &row.kind {
        put("client", Some(client.to_string().into()));
    }
    put("payload", row.payload.as_deref().map(Json::from));
    put("effects", all(&row.effect_lines()));
    let sent = row.sent.iter().map(|sent| {
        json!({
            "message": sent.message.to_string(),
            "kind": sent.kind,
            "arrives_ns": sent.arrives.map(orrery_sim::SimTime::as_nanos),
            "lost": sent.is_lost,
        })
    });
    let sent: Vec<Json> = sent.collect();
    put("sent", (!sent.is_empty()).then_some(Json::Array(sent)));
    put("notes", all(&row.note_lines()));
    put("role", row.new_role.as_deref().map(Json::from));
    put("narration", all(&row.narration));
    put("violation", row.violation.as_ref().map(|title| title.to_string().into()));
    Json::Object(event)
}

const fn kind(kind: &RowKind) -> &'static str {
    match kind {
        RowKind::Start => "start",
        RowKind::Arrive { .. } => "arrive",
        RowKind::Timer => "timer",
        RowKind::Synced => "synced",
        RowKind::Ask { .. } => "ask",
        RowKind::GiveUp { .. } => "give-up",
        RowKind::Fault { .. } => "fault",
        RowKind::Panic => "panic",
    }
}

const fn fate(fate: Arrival) -> &'static str {
    match fate {
        Arrival::Handled => "handled",
        Arrival::Waits => "waits",
        Arrival::Down => "down",
        Arrival::CutOff => "cut-off",
        Arrival::Clogged => "clogged",
        Arrival::Damaged => "damaged",
    }
}
