//! The tracks of a timeline that need the units of a run or its history: what is decided, and when requests are served.
//!
//! A *unit* is a ballot, a transaction, an update or a suspicion. Its *bar* lasts from its first step to its outcome.
//! The bar itself is neutral, because the outcome is true only at its end. Many like units share one bar.

use orrery_run::verdict::Answer;
use orrery_sim::client::HistoryKind;
use orrery_sim::figure::Tone;
use orrery_sim::units::Purpose;
use orrery_sim::{Duration, SimTime};

use super::outcomes;
use super::streaks::{self, Ending, UnitBar};
use crate::events::words::inflected;
use crate::report::Run;
use crate::report::service::Availability;
use crate::report::units::{Outcome, Unit, distinct};
use crate::story_view::timeline::{Bar, Track, TrackKind};

/// Two responses share a bar if so many of the gap between them fit into the run.
const GAPS_PER_RUN: u64 = 20;

impl Run<'_> {
    /// The bars of the units that decide or spread something. `None` if the protocol has no such units.
    pub(super) fn decision_track(&self, units: &[Unit<'_>]) -> Option<Track> {
        let label = self.log.kinds.iter().find_map(|kind| track_label(kind.purpose))?;
        let own_units = units.iter().filter(|unit| track_label(unit.kind.purpose) == Some(label));
        let unit_bars = own_units.map(|unit| self.unit_bar(unit)).collect();
        let bars = streaks::merge(unit_bars, self.length());
        Some(Track { kind: TrackKind::Decisions, label, bars })
    }

    fn length(&self) -> Duration {
        Duration::from_nanos(self.runner.world().now().as_nanos())
    }

    /// The bar of one unit. That of a transaction lasts until its last node has decided.
    fn unit_bar(&self, unit: &Unit<'_>) -> UnitBar {
        let from = unit.first().time;
        let mut until = self.until(unit).max(from);
        for outcome in outcomes(unit) {
            until = until.max(self.log.causality.time(outcome.event).unwrap_or(until));
        }
        let mut chosen_value = None;
        if let Some(end) = unit.end
            && unit.is_for(Purpose::Value)
            && unit.is_success()
        {
            chosen_value = Some(end.mark.taken.text.to_string());
        }
        UnitBar {
            from,
            until,
            name: self.with_names(&self.name(unit)),
            plural: plural(unit.kind.noun),
            ending: self.ending_of(unit, chosen_value.as_deref()),
            chosen_value,
        }
    }

    fn ending_of(&self, unit: &Unit<'_>, chosen_value: Option<&str>) -> Ending {
        let ending = |words: &str, tone| Ending { words: words.into(), tone, is_split: false };
        let outcomes = outcomes(unit);
        let has_success = outcomes.iter().any(|outcome| outcome.is_success);
        let has_failure = outcomes.iter().any(|outcome| !outcome.is_success);
        if has_success && has_failure {
            let words = distinct(outcomes.iter().map(|outcome| outcome.name)).join(" and ");
            return Ending { words, tone: Tone::Bad, is_split: true };
        }
        match (unit.outcome, chosen_value) {
            (Outcome::Step(step), Some(value)) => {
                ending(&format!("{value} {}", step.name), Tone::Good)
            }
            (Outcome::Step(step), None) if step.is_success => ending(step.name, Tone::Good),
            (Outcome::Step(step), None) => ending(step.name, Tone::Bad),
            (Outcome::Replaced, _) => ending("replaced", Tone::Plain),
            (Outcome::Lost, _) => ending("lost", Tone::Bad),
            (Outcome::Open, _) if self.is_under_way(unit) => ending("under way", Tone::Plain),
            (Outcome::Open, _) if unit.is_attempt() => ending("failed", Tone::Warning),
            (Outcome::Open, _) => ending("unfinished", Tone::Warning),
        }
    }

    /// When requests were served, and the gaps of the report. `None` if no client has made a request.
    pub(super) fn service_track(&self) -> Option<Track> {
        let gaps = self.gaps_in_service()?;
        let max_pause = Duration::from_nanos(self.length().as_nanos() / GAPS_PER_RUN);
        let mut bars: Vec<Bar> = vec![];
        for entry in self.runner.world().history() {
            let HistoryKind::Ok(_) = entry.what else { continue };
            let time = entry.time;
            let ends_gap = gaps.iter().any(|[_, until]| *until == time);
            match bars.last_mut() {
                Some(last) if time.since(last.until) <= max_pause && !ends_gap => last.until = time,
                _ => bars.push(Bar::new([time; 2], String::new(), Tone::Good)),
            }
        }
        for gap in gaps {
            bars.push(Bar::new(gap, String::from("none served"), Tone::Bad));
        }
        Some(Track { kind: TrackKind::Service, label: "served", bars })
    }

    /// The times in which clients have waited in vain. If service never came back, the last one lasts to the end.
    fn gaps_in_service(&self) -> Option<Vec<[SimTime; 2]>> {
        let service = Availability::of(self.runner, self.ending);
        let mut gaps = service.gaps.clone();
        if matches!(service.answer()?, Answer::No | Answer::NotToTheEnd) {
            let first_unserved = service.unsuccessful().into_iter().map(|(_, time)| time).min();
            if let Some(from) = first_unserved.max(service.last_success) {
                gaps.push([from, self.ending.time]);
            }
        }
        Some(gaps)
    }
}

/// The name of the track for units with this purpose.
const fn track_label(purpose: Purpose) -> Option<&'static str> {
    match purpose {
        Purpose::Value | Purpose::Transaction => Some("decided"),
        Purpose::Update => Some("updates"),
        Purpose::Crash | Purpose::Suspicion => Some("members"),
        _ => None,
    }
}

/// The plural of a noun. An irregular one has both forms in its template: `[crash|crashes]`.
pub(super) fn plural(noun: &str) -> String {
    if noun.contains('[') { inflected(noun, 2) } else { format!("{noun}s") }
}
