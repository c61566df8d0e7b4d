//! The tracks of a timeline that need the units of a run or its history.

use std::collections::BTreeMap;

use orrery_sim::client::HistoryKind;
use orrery_sim::figure::Tone;
use orrery_sim::units::Purpose;
use orrery_sim::{Duration, SimTime};

use super::outcomes;
use crate::view::events::words::inflected;
use crate::view::report::Run;
use crate::view::report::progress::Answer;
use crate::view::report::service::Availability;
use crate::view::report::units::{Outcome, Unit, distinct};
use crate::view::story_view::timeline::{Bar, Track, TrackKind};

/// Two responses that are closer than this part of the run are in one bar. So are units with one outcome, unless there are few.
const PARTS: u64 = 20;
const FEW: usize = 8;

impl Run<'_> {
    /// A bar for each unit that decides or spreads something. `None` if the protocol has no such units.
    pub(super) fn decision_track(&self, units: &[Unit<'_>]) -> Option<Track> {
        let label = self.log.kinds.iter().find_map(|kind| label(kind.purpose))?;
        let own: Vec<&Unit<'_>> =
            units.iter().filter(|unit| self::label(unit.kind.purpose) == Some(label)).collect();
        let near = Duration::from_nanos(self.runner.world().now().as_nanos() / PARTS);
        let mut bars: Vec<Bar> = vec![];
        // For each outcome, the place of its last bar.
        let mut latest: BTreeMap<String, usize> = BTreeMap::new();
        for unit in &own {
            let from = unit.first().time;
            let ends =
                outcomes(unit).into_iter().filter_map(|it| self.log.causality.time(it.event));
            let until = ends.fold(self.until(unit).max(from), SimTime::max);
            let outcome = self.outcome_of_bar(unit);
            match latest.get(&outcome.0).map(|place| &mut bars[*place]) {
                Some(bar) if own.len() > FEW && from.since(bar.until.min(from)) <= near => {
                    bar.until = bar.until.max(until);
                    bar.label = plural(unit.kind.noun);
                }
                _ => {
                    latest.insert(outcome.0.clone(), bars.len());
                    let bar =
                        Bar::new([from, until], self.with_names(&self.name(unit)), Tone::Plain);
                    bars.push(Bar { outcome: Some(outcome), ..bar });
                }
            }
        }
        Some(Track { kind: TrackKind::Decisions, label, bars })
    }

    fn outcome_of_bar(&self, unit: &Unit<'_>) -> (String, Tone) {
        let outcomes = outcomes(unit);
        let is_split =
            outcomes.iter().any(|it| it.is_success) && outcomes.iter().any(|it| !it.is_success);
        match (unit.outcome, unit.end) {
            _ if is_split => (distinct(outcomes.iter().map(|it| it.name)).join(" and "), Tone::Bad),
            (Outcome::Step(step), Some(end)) if unit.is_for(Purpose::Value) => {
                (format!("{} {}", end.mark.taken.text, step.name), Tone::Good)
            }
            (Outcome::Step(step), _) if step.is_success => (step.name.into(), Tone::Good),
            (Outcome::Step(step), _) => (step.name.into(), Tone::Bad),
            (Outcome::Replaced, _) => (String::from("replaced"), Tone::Plain),
            (Outcome::Lost, _) => (String::from("lost"), Tone::Bad),
            _ if self.is_under_way(unit) => (String::from("under way"), Tone::Plain),
            _ if unit.is_attempt() => (String::from("failed"), Tone::Warning),
            _ => (String::from("unfinished"), Tone::Warning),
        }
    }

    /// When requests were served, and the gaps of the report. `None` if no client has made a request.
    pub(super) fn service_track(&self) -> Option<Track> {
        let service = Availability::of(self.runner, self.ending);
        let answer = service.answer()?;
        let mut gaps = service.gaps.clone();
        if matches!(answer, Answer::No | Answer::NotToTheEnd) {
            let since = service.unsuccessful().into_iter().map(|(_, time)| time).min();
            let from = since.max(service.last_success);
            gaps.extend(from.map(|from| [from, self.ending.time]));
        }
        let near = Duration::from_nanos(self.runner.world().now().as_nanos() / PARTS);
        let mut bars: Vec<Bar> = vec![];
        for entry in self.runner.world().history() {
            let HistoryKind::Ok(_) = entry.what else { continue };
            let time = entry.time;
            match bars.last_mut() {
                Some(last)
                    if time.since(last.until) <= near
                        && !gaps.iter().any(|[_, until]| *until == time) =>
                {
                    last.until = time;
                }
                _ => bars.push(Bar::new([time; 2], String::new(), Tone::Good)),
            }
        }
        let unserved = |gap| Bar::new(gap, String::from("none served"), Tone::Bad);
        bars.extend(gaps.into_iter().map(unserved));
        Some(Track { kind: TrackKind::Service, label: "served", bars })
    }
}

/// The name of the track for units with this purpose.
const fn label(purpose: Purpose) -> Option<&'static str> {
    match purpose {
        Purpose::Value | Purpose::Transaction => Some("decided"),
        Purpose::Update => Some("updates"),
        Purpose::Crash | Purpose::Suspicion => Some("members"),
        _ => None,
    }
}

fn plural(noun: &str) -> String {
    if noun.contains('[') { inflected(noun, 2) } else { format!("{noun}s") }
}
