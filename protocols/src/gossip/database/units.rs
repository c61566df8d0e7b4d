//! The units in which a run of gossip is told: updates.

use orrery_sim::erased::AnyNode;
use orrery_sim::units::{Fact, Key, Moment, Need, Purpose, TakenStep, UnitKind, UnitStep};
use orrery_sim::{Digest, Duration};

use super::parameters::Distribution;
use super::{Entry, Means, Note, Site};

pub(super) const UNITS: &[UnitKind] =
    &[UnitKind::new("update", "update {number}", Purpose::Update, update)
        .with_held(entries)
        .with_epidemic(epidemic)
        .or_else("[reaches|reach] only {reach}")
        .with_moments(MOMENTS)];

#[rustfmt::skip]
const MOMENTS: &[Moment] = &[
    Moment::new("written", "an update is on the disk of its first site", r#"complete where name in ["Put", "Delete"]"#),
    Moment::new("half", "a value has spread to half of the sites", "note Adopted where count(payload.key in entries and entries ~ payload.entry.item.Value) >= {half}"),
    Moment::new("spread", "a value has spread to all running sites", "note Adopted where all(payload.key in entries and entries ~ payload.entry.item.Value)"),
];

/// The updates of one database key are a group, in the order of their timestamps.
fn key(name: &str, entry: &Entry) -> Key {
    let group = Digest::of(name).map_or(0, |digest| digest.bits() as u64);
    Key::group(group).at(entry.timestamp.time.abs_diff(i64::MIN)).of(entry.timestamp.site)
}

static WRITTEN: UnitStep = UnitStep::new("written").says("A client writes {unit} at {who}").opens();
static DELETED: UnitStep =
    UnitStep::new("deleted").says("A client writes {unit}, a deletion, at {who}").opens().deletes();
static SPREAD: UnitStep = UnitStep::new("spread")
    .says("{unit} has reached {all}, in {took}{tally}")
    .needs(Need::All)
    .succeeds("[reaches|reach] {all} in {took}");

fn update(fact: &Fact<'_>) -> Option<TakenStep> {
    match fact.note()? {
        Note::Updated { key: name, entry, .. } => {
            let step = if entry.is_death() { &DELETED } else { &WRITTEN };
            Some(step.of(key(name, entry)))
        }
        Note::Adopted { key: name, entry, by, .. } => {
            Some(SPREAD.of(key(name, entry)).text(match by {
                Means::Mail => "by mail",
                Means::Rumor => "by rumor",
                Means::AntiEntropy => "by anti-entropy",
            }))
        }
        Note::Expired { .. } | Note::Reactivated { .. } => None,
    }
}

fn entries(node: &AnyNode) -> Vec<TakenStep> {
    let entries = node.try_get::<Site>().into_iter().flat_map(|site| &site.entries);
    entries.map(|(name, entry)| SPREAD.of(key(name, entry))).collect()
}

/// A round is one cycle of rumors, or else one of anti-entropy.
fn epidemic(node: &AnyNode) -> Option<(Duration, Vec<Key>)> {
    let site = node.try_get::<Site>()?;
    let settings = &site.settings;
    let round = match settings.anti_entropy {
        Some(period) if settings.distribute != Distribution::Rumor => period,
        _ => settings.rumor_cycle,
    };
    let hot = site.hot.keys().filter_map(|name| Some(key(name, site.entries.get(name)?)));
    Some((round, hot.collect()))
}
