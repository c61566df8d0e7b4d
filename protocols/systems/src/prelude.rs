//! The imports that computation, learning and ledgers share.

pub(crate) use std::{collections::BTreeMap, fmt, ops::RangeInclusive, sync::Arc};

pub(crate) use schemars::JsonSchema;
pub(crate) use serde::{Deserialize, Serialize};
pub(crate) use strum::VariantNames;

pub(crate) use orrery_protocols::shared::assertion::{differs, journal_assertions};
pub(crate) use orrery_protocols::shared::figure::{author, few, listed, when};
pub(crate) use orrery_protocols::shared::kit::{
    BILLION, Facts, FirstEvents, Invariant, count, decimal, decimal_in, label, sent, successor,
    time,
};
pub(crate) use orrery_sim::borrowed::Records;
pub(crate) use orrery_sim::figure::{Cell, Combine, Slot, Stage, Tone};
pub(crate) use orrery_sim::registration::{Measurements, NoteEntry, Statistic};
pub(crate) use orrery_sim::{
    Bug, Context, Duration, DurationRange, Labelled, Law, LocalTime, Millionths, Monitor, Node,
    NodeId, Probability, Registration, Sketch, Start, Step, Topology, Vocabulary, WorldRef, bug,
    bugs, protocol,
};

pub(crate) use crate::backoff::Backoff;
pub(crate) use crate::numbers::{check_range, happens, ratio};

/// The bounds of a setting that is the length of a timer.
pub(crate) const TIMER: RangeInclusive<Duration> =
    Duration::from_millis(1)..=Duration::from_secs(3_600);

/// One configuration for each node. All point to the same copy of the parameters.
pub(crate) fn shared<T: Clone>(parameters: &T, nodes: u32) -> Vec<Arc<T>> {
    std::iter::repeat_n(Arc::new(parameters.clone()), nodes as usize).collect()
}
