//! The text by which a recording describes an event.
//!
//! The reader of recordings takes some details from this text (`recording/migrate.rs`), and must go on understanding the text of earlier
//! releases. A stored recording has each kind of action. What people read is in `words`.

use orrery_run::notation::words::Words;
use orrery_run::protocol::host::OUTPUT;
use orrery_sim::plan::ActionKind;
use orrery_sim::step::{ActionOutcome, Arrival, Event, LinkSet};
use orrery_sim::{Labelled, NodeId, Protocol, Value};

use crate::events::row::{Row, RowKind};

/// The title of a timer's event begins so.
pub(crate) const TIMER: &str = "timer ";

/// The detail of an action that had nothing to act on.
pub(crate) const UNCHANGED: &str = "changed nothing";

/// Sets the row's kind, title and payload.
pub(crate) fn event<P: Protocol>(
    event: &Event<P>,
    cause: Option<u64>,
    words: &Words<'_, P>,
    row: &mut Row,
) {
    match event {
        Event::Start { .. } => {
            row.kind = RowKind::Start;
            row.title = String::from("start");
        }
        Event::Arrive { message, kind, is_copy, arrival, payload } => {
            let (sent_at, fate) = (cause.unwrap_or(0), *arrival);
            row.kind = RowKind::Arrive { message: *message, sent_at, fate, is_copy: *is_copy };
            row.title = kind.name.to_string();
            row.payload = payload.as_ref().map(|payload| words.of(Labelled::Message(payload)));
        }
        Event::Timer { timer, is_waiting, .. } => {
            row.kind = RowKind::Timer;
            let waits = if *is_waiting { " (waits)" } else { "" };
            if let Some(text) = output::<P>(timer) {
                row.title = text + waits;
            } else {
                let name = words.of(Labelled::Timer(timer)) + waits;
                row.title = Row::timer_title(&name);
                row.timer = Some(name);
            }
        }
        Event::Synced { is_waiting, .. } => {
            row.kind = RowKind::Synced;
            row.title = String::from(if *is_waiting { "synced (waits)" } else { "synced" });
        }
        Event::SyncFailed { error, is_waiting, .. } => {
            row.kind = RowKind::Fault { word: "sync", pairs: LinkSet::new() };
            let waits = if *is_waiting { ", waits" } else { "" };
            row.title = format!("sync failed ({error}{waits})");
        }
        Event::Ask { operation, attempt, arrival, payload, .. } => {
            row.kind = RowKind::Ask { client: operation.client, attempt: *attempt };
            let asked = payload.as_ref().map(|payload| words.of(Labelled::Operation(payload)));
            let asked = asked.unwrap_or_default();
            let lost = match arrival {
                Arrival::Handled => "",
                Arrival::Waits => " (waits)",
                Arrival::Clogged => " (kept back)",
                Arrival::Down | Arrival::CutOff | Arrival::Damaged => " (nobody there)",
            };
            let again = if 1 < *attempt { " again" } else { "" };
            row.title = format!("{operation}{again} {asked}{lost}");
            row.payload = Some(asked);
        }
        Event::GiveUp { operation } => {
            row.kind = RowKind::GiveUp { client: operation.client };
            row.title = format!("{operation} given up");
        }
        Event::Action(performed) => {
            row.kind = RowKind::Fault { word: word(performed), pairs: performed.pairs.clone() };
            row.title = action_title(performed);
        }
    }
}

/// What a program in real time has written, if the timer stands for that.
fn output<P: Protocol>(timer: &P::Timer) -> Option<String> {
    if P::kind(timer).name == OUTPUT
        && let Value::Variant(_, content) = Value::of(timer)
        && let Value::Text(text) = *content
    {
        return Some(text);
    }
    None
}

/// The word of an action. A restart or an upgrade that fails gets a word of its own, because the node stays as it is.
pub(crate) fn word(performed: &ActionOutcome) -> &'static str {
    let installs = performed.kind().and_then(ActionKind::version).is_some();
    if (installs || performed.kind() == Some(ActionKind::Restart)) && !performed.changed {
        "refused"
    } else {
        performed.word
    }
}

fn action_title(performed: &ActionOutcome) -> String {
    let mut parts = vec![String::from(performed.word)];
    match (performed.message, performed.node) {
        (Some(message), _) => parts.push(message.to_string()),
        (None, Some(node)) => parts.push(node.to_string()),
        (None, None) => {}
    }
    parts.extend(performed.client.map(|client| client.to_string()));
    if performed.node.is_none() && !performed.pairs.is_empty() {
        parts.push(sides(&performed.pairs));
    }
    if !performed.detail.is_empty() {
        parts.push(format!("({})", performed.detail));
    } else if !performed.changed {
        parts.push(format!("({UNCHANGED})"));
    }
    parts.join(" ")
}

/// Directed links in a few words. `n1 n2 | n3 n4` means both ways between two groups.
pub(crate) fn sides(pairs: &LinkSet) -> String {
    let senders = pairs.senders();
    let names =
        |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
    if let Some(first) = senders.first()
        && *pairs == pairs.reversed()
    {
        let other = pairs.receivers(*first);
        let mut side = senders.clone();
        side.retain(|id| other.binary_search(id).is_err());
        let groups = [side, other];
        let between = LinkSet::between_groups(&groups);
        let [side, other] = groups;
        let further_senders = pairs.without(&between).senders();
        if between.without(pairs).is_empty()
            && further_senders.iter().all(|id| side.binary_search(id).is_err())
        {
            return format!("{} | {}", names(&side), names(&other));
        }
    }
    let one =
        |from: &NodeId| format!("{from}>{}", names(&pairs.receivers(*from)).replace(' ', ","));
    senders.iter().map(one).collect::<Vec<_>>().join(" ")
}

impl Row {
    /// Its title, in which a cut names its sides: `cut n1 n2 | n3`. The title itself, which recordings compare, has only the node that
    /// is isolated or is a bridge.
    pub fn title_with_sides(&self) -> String {
        match (&self.kind, self.node) {
            (RowKind::Fault { word, pairs }, Some(node)) if !pairs.is_empty() => {
                let is_bridge = pairs.iter().all(|(from, to)| from != node && to != node);
                let bridge =
                    if is_bridge { format!(", with {node} as a bridge") } else { String::new() };
                let whole = format!("{word} {}{bridge}", sides(pairs));
                self.title.replacen(&format!("{word} {node}"), &whole, 1)
            }
            _ => self.title.clone(),
        }
    }

    /// The title of the event in which a timer fires.
    pub(crate) fn timer_title(timer: &str) -> String {
        format!("{TIMER}{timer}")
    }
}
