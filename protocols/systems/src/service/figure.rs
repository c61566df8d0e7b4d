//! The figure and the labels.

use orrery_protocols::shared::figure::{Facts, when};
use orrery_sim::figure::{Cell, Combine, Tone};
use orrery_sim::{Duration, Sketch};

use super::node::{Member, State};
use super::route::{Circuit, Route};
use super::wire::{Answer, Message, Note, Record, Request, Status, Timer};

/// More nodes than this are drawn as dots.
pub(super) const CROWD: u32 = 16;
/// The longest bar for a queue.
const BAR: u64 = 6;
/// The most characters of the last column. A wider one would not fit a terminal.
const STATE: usize = 24;
const BUFFERED: &str = "buffered readings";

/// What a kind of part shows.
#[derive(Default)]
pub(super) struct Row {
    /// The requests that it is working on or waiting for, and the most that it may have.
    pub(super) busy: u64,
    pub(super) limit: Option<u64>,
    pub(super) queue: Option<u64>,
    pub(super) state: String,
}

pub(super) fn sketch(member: &Member, row: Row) -> Sketch {
    let Row { busy, limit, queue, state } = row;
    let counted = |count: u64, tone: Tone| if count == 0 { Tone::Faint } else { tone }.on(count);
    let mut sketch = Sketch::new()
        .tier(member.part.0.address.index, &member.part.0.address.name)
        .queue(queue.unwrap_or(0))
        .column("part", &member.part.0.address.name)
        .column(
            "busy",
            limit.map_or(counted(busy, Tone::Plain), |limit| format!("{busy}/{limit}").into()),
        )
        .column("queue", queue.map_or_else(Cell::default, bar))
        .column("ok", counted(member.common.ok, Tone::Good))
        .column("failed", counted(member.common.failed, Tone::Bad));
    let links: Vec<String> = member.calls.routes.iter().filter_map(link).collect();
    let mut state = if links.is_empty() { state } else { links.join(", ") };
    if let State::Server(server) = &member.state
        && let Some((offload, uplink)) = server.offload.as_ref().zip(member.calls.routes.last())
    {
        let word = if uplink.is_closed() { "uplink" } else { "no uplink" };
        state = format!("{word}, {} away", offload.away);
        sketch = sketch
            .column("offloaded", counted(offload.answered, Tone::Good))
            .column("fell back", counted(offload.taken_back, Tone::Warning))
            .curve("offloaded", Combine::Sum, offload.answered)
            .curve("fell back", Combine::Sum, offload.taken_back);
    }
    sketch = sketch.column("state", clipped(&state));
    let part = &member.part.0;
    if let State::Device(device) = &member.state {
        return sketch.curve(BUFFERED, Combine::Sum, device.buffered()).dot(device.dot());
    }
    if part.has_fleet {
        // The first curve of the first node is the one that the figure shows.
        sketch = sketch.curve(BUFFERED, Combine::Sum, 0);
    }
    if matches!(member.state, State::Source(_) | State::Rollout(_)) {
        sketch = sketch.curve("open requests", Combine::Sum, busy);
        sketch = sketch.curve("failed requests", Combine::Sum, member.common.failed);
    }
    if let Some(queue) = queue {
        sketch = sketch.curve("queued", Combine::Sum, queue);
        sketch = sketch.curve("longest queue", Combine::Highest, queue);
    }
    for autoscaler in member.calls.routes.iter().flat_map(|route| &route.autoscaler) {
        sketch = sketch.curve("servers", Combine::Sum, autoscaler.active);
    }
    match (busy, queue) {
        _ if part.has_fleet => sketch.dot(Tone::Faint.on(&part.address.name)),
        _ if !member.is_in_crowd => sketch,
        (_, Some(1..)) => sketch.dot(Tone::Warning.on("with a queue")),
        (1.., _) => sketch.dot(Tone::Good.on("busy")),
        _ => sketch.dot(Tone::Faint.on("idle")),
    }
}

fn bar(queue: u64) -> Cell {
    match queue {
        0 => Tone::Faint.on('-'),
        1..=BAR => Tone::Warning.on("#".repeat(queue as usize)),
        _ => Tone::Bad.on(format!("{:#<1$}", format!("{queue} "), BAR as usize)),
    }
}

fn clipped(text: &str) -> String {
    if text.chars().count() <= STATE {
        return text.into();
    }
    let kept: String = text.chars().take(STATE - 2).collect();
    format!("{} ..", kept.rsplit_once(' ').map_or(&*kept, |(words, _)| words))
}

/// What is unusual about a route. It takes the place of the part's own state.
fn link(route: &Route) -> Option<String> {
    match (route.circuit, &route.autoscaler) {
        (Circuit::Open { .. }, _) => Some("breaker open".into()),
        (Circuit::HalfOpen { .. }, _) => Some("breaker half-open".into()),
        (_, Some(autoscaler)) if autoscaler.active < autoscaler.wanted => Some(format!(
            "{} active, {} booting",
            autoscaler.active,
            autoscaler.wanted - autoscaler.active
        )),
        (_, Some(autoscaler)) => Some(format!("{} active", autoscaler.active)),
        _ if route.bytes() == 0 => None,
        _ => {
            let (megabytes, cents) = (route.bytes() / 1_000_000, route.cost() / 10_000_000);
            let name = &route.policy.to.name;
            Some(format!("{name} {megabytes}MB ${}.{:02}", cents / 100, cents % 100))
        }
    }
}

/// A duration with three significant digits.
pub(super) fn short(duration: Duration) -> Duration {
    let unit = 10_u64.pow(duration.as_nanos().max(1).ilog10().saturating_sub(2));
    Duration::from_nanos(duration.as_nanos() / unit * unit)
}

fn request(request: &Request) -> String {
    format!("{} {} k{}", request.id, if request.is_write { "write" } else { "read" }, request.key)
}

const fn word(status: Status) -> &'static str {
    match status {
        Status::Ok => "ok",
        Status::Refused => "refused",
        Status::Failed => "failed",
        Status::TimedOut => "timed out",
        Status::Denied => "denied",
        Status::SoldOut => "sold out",
    }
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Recall | Self::Reverted => String::new(),
            Self::Request { request: id, left: None, .. } | Self::Offload { request: id, .. } => {
                request(id)
            }
            Self::Request { request: id, left: Some(left), .. } => {
                format!("{}, {} left", request(id), short(*left))
            }
            Self::Reply { id, answer: Answer { status, version, is_hit, is_cold, .. }, .. } => {
                let version = if *version == 0 { String::new() } else { format!(" v{version}") };
                let (hit, cold) = (when(*is_hit, ", hit"), when(*is_cold, ", cold"));
                format!("{id} {}{version}{hit}{cold}", word(*status))
            }
            Self::Purge { key, version } => format!("k{key} below v{version}"),
        }
    }
}

impl Facts for Timer {}

impl Facts for Record {
    fn facts(&self) -> String {
        match self {
            Self::Applied(id) | Self::Accepted(id) => request(id),
            Self::Reading { number } => format!("#{number}"),
            Self::Slot { firmware, .. } => format!("{firmware:?}"),
            Self::Reached { devices } => format!("{devices} devices"),
            Self::Decided { is_halted } => if *is_halted { "to halt" } else { "to keep" }.into(),
            Self::Delivered { sequence } => format!("message {sequence}"),
            Self::Revoked { token } => format!("token of {token}"),
        }
    }
}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Unserved { number, status } => format!("#{number} {}", word(*status)),
            Self::Finished { requests, succeeded } => format!("{succeeded} of {requests} ok"),
            Self::Retried { number, attempt } => format!("#{number}, attempt {attempt}"),
            Self::Hedged { number }
            | Self::Expired { number }
            | Self::Offloaded { number }
            | Self::FellBack { number }
            | Self::Repeated { number }
            | Self::Redelivered { number } => format!("#{number}"),
            Self::BreakerOpened
            | Self::BreakerHalfOpen
            | Self::BreakerClosed
            | Self::Offline
            | Self::Updated
            | Self::Bricked => String::new(),
            Self::Queued { length } => format!("{length}, the most so far"),
            Self::Scaled { before, servers } => format!("from {before} to {servers}"),
            Self::ColdStart { instances } | Self::Reclaimed { instances } => {
                format!("now {instances}")
            }
            Self::Written { key, version } => format!("k{key} v{version}"),
            Self::SoldOut { sold } => format!("after {sold}"),
            Self::Hit { key, is_stale, .. } => format!("k{key}{}", when(*is_stale, ", stale")),
            Self::Evicted { key } => format!("k{key}"),
            Self::Purged { key, version } => format!("k{key} below v{version}"),
            Self::Admitted { id, token, .. } => format!("{id}, token of {token}"),
            Self::Denied { number, reason } => format!("#{number} {reason:?}").to_lowercase(),
            Self::Revoked { token } => format!("token of {token}"),
            Self::Recalled { device } => device.to_string(),
            Self::Settled { recalled } => format!("{recalled} recalled"),
            Self::Online { buffered } => format!("with {buffered} buffered"),
            Self::RolledBack { by } => format!("by {by}"),
            Self::Wave { devices, .. } => format!("of {devices}"),
            Self::Halted { updated, failed } => format!("{failed} of {updated} failed"),
        }
    }
}
