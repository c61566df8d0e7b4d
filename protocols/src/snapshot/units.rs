//! Lets a report tell the snapshot of a run. `commit/units.rs` explains units, steps and their sentences.

use orrery_sim::base::Base;
use orrery_sim::units::{
    Fact, FactKind, Key, Moment, Purpose, TakenStep, Topic, UnitKind, UnitStep,
};

use super::bank::{Bank, Message, Note};
use super::{Algorithm, INITIATOR, Snapshot};

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base
};

const UNITS: &[UnitKind] = &[UnitKind::new("snapshot", "the snapshot", Purpose::Round, snapshot)
    .told_in_full()
    .or_else("[is|are] never completed")
    .with_moments(&[Moment::new("recorded", "n1 has begun the snapshot", "note Recorded")])];

/// Snapshots have no numbers. There is a second one only if `n1` restarts.
const KEY: Key = Key::group(0);

const fn records(sentence: &'static str) -> UnitStep {
    UnitStep::new("recorded").says(sentence).waits_for("the end of each channel's recording")
}

const fn finishes(sentence: &'static str) -> UnitStep {
    UnitStep::new("finished").says(sentence).stops_waiting()
}

static COLLECTS: UnitStep = UnitStep::new("collected")
    .says("{who} adds up the parts: {text}")
    .succeeds("[is|are] completed after {took}");

/// The step that a bank takes by this message, note or new role, if any.
fn snapshot(fact: &Fact<'_>) -> Option<TakenStep> {
    if let Some(Note::Collected { balances, in_transit, total }) = fact.note() {
        let sum = format!("{balances} in the banks + {in_transit} in transit = {total}");
        return Some(COLLECTS.of(KEY).text(sum));
    }
    let step = match fact.config::<Snapshot>()?.algorithm {
        Algorithm::ChandyLamport => with_markers(fact)?,
        Algorithm::LaiYang => with_colours(fact)?,
    };
    let text = match fact.note() {
        Some(Note::Recorded { balance }) => balance.to_string(),
        Some(Note::InTransit { sender, amount, .. }) => {
            format!("{amount} from {sender} to {}", fact.node)
        }
        _ => String::new(),
    };
    Some(step.of(KEY).text(text))
}

static STARTS_WITH_MARKERS: UnitStep = records(
    "{who} starts the snapshot: it records its balance of {text}, and then sends a marker on each channel",
)
.opens();
static GETS_FIRST_MARKER: UnitStep = records(
    "{who} [gets its first marker, records its balance of|get their first marker, record their balances of] {texts}, and then [sends its|send their] own markers",
);
static SENDS_MARKERS_LATE: UnitStep =
    UnitStep::new("late").says("{who} [sends its|send their] markers only now");
static RECORDS_BEFORE_MARKER: UnitStep = UnitStep::new("in transit").says(
    "Money that arrives after the recording, but before its channel's marker, is recorded as in transit: {texts}",
);
static HAS_ALL_MARKERS: UnitStep = finishes(
    "{who} [has|have] a marker from every channel, and [reports its part|report their parts]",
);

fn with_markers(fact: &Fact<'_>) -> Option<&'static UnitStep> {
    match (fact.note(), fact.sent()) {
        (Some(Note::Recorded { .. }), _) if fact.node == INITIATOR => Some(&STARTS_WITH_MARKERS),
        (Some(Note::Recorded { .. }), _) => Some(&GETS_FIRST_MARKER),
        (Some(Note::InTransit { .. }), _) => Some(&RECORDS_BEFORE_MARKER),
        (_, Some(Message::Marker)) if fact.former_role != "unrecorded" => Some(&SENDS_MARKERS_LATE),
        _ => has_reported(fact).then_some(&HAS_ALL_MARKERS),
    }
}

static STARTS_WITH_COLOURS: UnitStep = records(
    "{who} starts the snapshot: it records its balance of {text}, turns red, and tells each neighbour how many white transfers it has sent",
)
.opens();
static GETS_CONTROL: UnitStep = records(
    "{who} [gets a control message, records its balance of|get a control message, record their balances of] {texts}, and [turns|turn] red",
);
static GETS_RED_TRANSFER: UnitStep = records(
    "{who} [gets a red transfer, and records its balance of|get a red transfer, and record their balances of] {texts} before accepting it",
);
static RECORDS_WHITE: UnitStep = UnitStep::new("in transit")
    .says("White money that arrives at a red bank is recorded as in transit: {texts}");
static HAS_CLOSED_CHANNELS: UnitStep = finishes(
    "{who} [expects|expect] no further white transfer, and [reports its part|report their parts]",
);

fn with_colours(fact: &Fact<'_>) -> Option<&'static UnitStep> {
    match fact.note() {
        Some(Note::Recorded { .. }) if fact.node == INITIATOR => Some(&STARTS_WITH_COLOURS),
        Some(Note::Recorded { .. }) => {
            let bank = fact.state::<Bank>()?;
            let has_control = bank.channels.get(&bank.parent?)?.white_expected.is_some();
            Some(if has_control { &GETS_CONTROL } else { &GETS_RED_TRANSFER })
        }
        Some(Note::InTransit { .. }) => Some(&RECORDS_WHITE),
        _ => has_reported(fact).then_some(&HAS_CLOSED_CHANNELS),
    }
}

/// The initiator reports to nobody, and goes on waiting for the parts of the others.
fn has_reported(fact: &Fact<'_>) -> bool {
    matches!(fact.kind, FactKind::Became("recorded")) && fact.node != INITIATOR
}

fn topic(fact: &Fact<'_>) -> Option<Topic> {
    match fact.sent()? {
        Message::Marker | Message::Control { .. } | Message::Report { .. } => Some(Topic::of(KEY)),
        Message::Transfer { .. } => None,
    }
}
