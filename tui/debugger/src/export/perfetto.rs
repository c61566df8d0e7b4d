//! A trace in the JSON format that Perfetto and `chrome://tracing` open. Each node has a track with its roles and
//! events, messages are arrows, and each client has a track with its operations. All times are simulated.
//!
//! Slices of a track must be nested or separate. An arrow is bound to the slice that began last on its track, so no two
//! events may begin at the same nanosecond. Simultaneous events are placed a nanosecond apart, in their order.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::ops::RangeInclusive;

use orrery_explain::events::{OperationView, Row, RowKind};
use orrery_explain::session::Session;
use orrery_sim::step::Arrival;
use orrery_sim::{ClientId, NodeId, SimTime};
use serde_json::{Value as Json, json};

use super::spans::{Being, Moment, Span, operations, spans};
use super::{ExportError, json_text};

/// The process of all nodes, and that of all clients.
const NODES: u32 = 1;
const CLIENTS: u32 = 2;
/// The length with which instantaneous events are drawn, in nanoseconds. Arrows can only begin and end at slices with a
/// length.
const INSTANT: u64 = 1_000;

pub(super) fn export(
    session: &mut dyn Session,
    range: RangeInclusive<u64>,
    out: &mut dyn Write,
) -> Result<(), ExportError> {
    let header = session.header().clone();
    // Perfetto does not show track 0.
    let world = header.nodes + 1;
    // These can fail, so they come before the first byte is written.
    let spans = spans(session, range.clone())?;
    let operations = operations(session, range.clone())?;
    let now = session.view().time.as_nanos();
    let places = Places::new(session, range.clone(), world);

    writeln!(out, "{{\"displayTimeUnit\":\"ms\",\"traceEvents\":[")?;
    write!(out, "{}", named(NODES, None, &header.scenario))?;
    add(out, &named(CLIENTS, None, "clients"))?;
    for node in 1..=header.nodes {
        add(out, &named(NODES, Some(node), &format!("n{node}")))?;
    }
    add(out, &named(NODES, Some(world), "world"))?;
    for role in spans.iter().filter_map(|span| role(span, &places)) {
        add(out, &role)?;
    }
    for row in super::rows(session, range) {
        add_event(&row, &places, out)?;
    }
    add_operations(&operations, world, now, out)?;
    Ok(writeln!(out, "\n]}}")?)
}

/// Writes a further element of the list `traceEvents`.
fn add(out: &mut dyn Write, element: &str) -> io::Result<()> {
    write!(out, ",\n{element}")
}

/// Where events are drawn.
struct Places {
    first: u64,
    /// For each event: its track, start and length.
    events: Vec<(u32, u64, u64)>,
}

impl Places {
    fn new(session: &dyn Session, range: RangeInclusive<u64>, world: u32) -> Self {
        let (first, mut free) = (*range.start(), 0);
        let marks = range.filter_map(|event| session.mark_of(event));
        let mut events: Vec<(u32, u64, u64)> = marks
            .map(|mark| {
                let begin = mark.time.as_nanos().max(free);
                free = begin + 1;
                (mark.node.map_or(world, |NodeId(node)| node), begin, INSTANT)
            })
            .collect();
        // Each ends where the next one of its track begins, or earlier.
        let mut next = BTreeMap::new();
        for (track, begin, length) in events.iter_mut().rev() {
            if let Some(next) = next.insert(*track, *begin) {
                *length = INSTANT.min(next - *begin);
            }
        }
        Self { first, events }
    }

    fn of(&self, event: u64) -> Option<(u32, u64, u64)> {
        self.events.get(event.checked_sub(self.first)? as usize).copied()
    }

    /// The time at which a change at that moment is drawn.
    fn time(&self, moment: Moment) -> u64 {
        match self.of(moment.event) {
            Some((_, begin, _)) => begin,
            None if moment.event < self.first => moment.time.as_nanos(),
            None => self.events.last().map_or(0, |(_, begin, _)| begin + INSTANT),
        }
    }
}

fn role(span: &Span, places: &Places) -> Option<String> {
    let name = match &span.being {
        Being::Role(role) => role,
        Being::Down => "down",
        Being::Paused => "paused",
    };
    let (from, to) = (places.time(span.from), places.time(span.to));
    (from < to).then(|| slice((NODES, span.node.0), name, "role", (from, to - from), None))
}

fn add_event(row: &Row, places: &Places, out: &mut dyn Write) -> io::Result<()> {
    let Some((track, begin, length)) = places.of(row.number) else { return Ok(()) };
    let category = match &row.kind {
        RowKind::Fault { .. } => "fault",
        RowKind::Panic => "panic",
        RowKind::Ask { .. } | RowKind::GiveUp { .. } => "client",
        RowKind::Start | RowKind::Arrive { .. } | RowKind::Timer | RowKind::Synced => "event",
    };
    let args = super::jsonl::event(row);
    add(out, &slice((NODES, track), &row.title, category, (begin, length), Some(&args)))?;
    // A message that waited in an inbox has two arrivals: from its sender, and from the inbox.
    if let RowKind::Arrive { sent_at, fate: Arrival::Handled | Arrival::Waits, .. } = &row.kind
        && let Some((sender, sent, _)) = places.of(*sent_at)
    {
        add(out, &arrow("s", sender, sent, row.number))?;
        add(out, &arrow("f", track, begin, row.number))?;
    }
    Ok(())
}

/// Operations of a client that are open at the same time get separate tracks.
fn add_operations(
    operations: &[OperationView],
    world: u32,
    now: u64,
    out: &mut dyn Write,
) -> io::Result<()> {
    // For each client: when its tracks are free again.
    let mut tracks: BTreeMap<ClientId, Vec<u64>> = BTreeMap::new();
    let clients = operations.iter().map(|operation| operation.client.0).max().unwrap_or(0);
    for operation in operations {
        let begin = operation.invoked.as_nanos();
        let end = operation.ended.map_or(now, SimTime::as_nanos).max(begin);
        let tracks = tracks.entry(operation.client).or_default();
        let free = tracks.iter().position(|free| *free <= begin).unwrap_or(tracks.len());
        let track = world + operation.client.0 + free as u32 * clients;
        if free == tracks.len() {
            add(out, &named(CLIENTS, Some(track), &operation.client.to_string()))?;
            tracks.push(end);
        }
        tracks[free] = end;
        let ending = operation.ending.as_deref().unwrap_or("still open");
        let args = json!({"operation": operation.id, "answer": ending});
        let time = (begin, end - begin);
        add(out, &slice((CLIENTS, track), &operation.asked, "operation", time, Some(&args)))?;
    }
    Ok(())
}

fn named(process: u32, track: Option<u32>, name: &str) -> String {
    let what = if track.is_some() { "thread_name" } else { "process_name" };
    let name = json_text(&json!({ "name": name }));
    format!(
        "{{\"ph\":\"M\",\"name\":\"{what}\",\"pid\":{process},\"tid\":{},\"args\":{name}}}",
        track.unwrap_or(0)
    )
}

fn slice(
    (process, track): (u32, u32),
    name: &str,
    category: &str,
    (begin, length): (u64, u64),
    args: Option<&Json>,
) -> String {
    let name = json_text(&json!(name));
    let args = args.map(|args| format!(",\"args\":{}", json_text(args))).unwrap_or_default();
    format!(
        "{{\"ph\":\"X\",\"name\":{name},\"cat\":\"{category}\",\"pid\":{process},\"tid\":{track},\"ts\":{},\"dur\":{}{args}}}",
        micros(begin),
        micros(length)
    )
}

/// One end of an arrow between nodes. Numbers are what Perfetto takes for its id.
fn arrow(phase: &str, track: u32, time: u64, id: u64) -> String {
    let end = if phase == "f" { ",\"bp\":\"e\"" } else { "" };
    format!(
        "{{\"ph\":\"{phase}\",\"name\":\"message\",\"cat\":\"message\",\"id\":{id},\"pid\":{NODES},\"tid\":{track},\"ts\":{}{end}}}",
        micros(time)
    )
}

/// The format counts microseconds, with decimals.
fn micros(nanos: u64) -> String {
    format!("{}.{:03}", nanos / 1_000, nanos % 1_000)
}
