//! Finds the event at which the nodes show what a line of the report says.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::SimTime;
use orrery_sim::units::Purpose;

use super::UnitView;
use crate::view::report::decision::Decision;
use crate::view::report::lines::{Line, Rank};
use crate::view::report::units::{Unit, UnitId};
use crate::view::report::{Run, Tone, select};

/// The lines are those of a report with this width and these rows, and one more row for each fault.
const PAGE: (usize, usize) = (80, 20);
/// More faults than this are one fold.
const MOST_FAULTS: usize = 60;

/// A line of the report.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Headline {
    /// The event at which it is shown.
    pub event: u64,
    /// The first event at which it gives nothing away about the rest of the run.
    pub known_from: u64,
    /// The time that it is about.
    pub times: [SimTime; 2],
    /// What has happened.
    pub text: String,
    /// Why. Empty if the run shows no reason.
    pub cause: String,
    /// What it is about.
    pub tone: Tone,
    /// The place of the unit that stands for it.
    pub unit: Option<usize>,
    /// The number of the fold that it is, or that it has come out of.
    pub fold: Option<usize>,
    /// Whether it has come out of that fold.
    pub is_unfolded: bool,
}

/// Turns lines into headlines.
struct Placer<'p, 'a> {
    run: &'p Run<'a>,
    units: &'p [Unit<'a>],
    views: &'p [UnitView],
    places: BTreeMap<UnitId, usize>,
}

impl<'a> Run<'a> {
    /// The headlines with these folds `opened`. Each of the `views` belongs to the unit at its place.
    pub(super) fn headlines(
        &self,
        (units, views): (&[Unit<'a>], &[UnitView]),
        decisions: &[Decision],
        opened: &BTreeSet<usize>,
    ) -> Vec<Headline> {
        if !self.log.notes.is_empty() {
            return vec![];
        }
        let faults = self.log.faults.len();
        let rows = PAGE.1 + if faults <= MOST_FAULTS { faults } else { 0 };
        let places = units.iter().map(Unit::id).zip(0..).collect();
        let placer = Placer { run: self, units, views, places };
        let mut headlines = vec![];
        for (number, line) in
            select::lines(self, units, decisions, (PAGE.0, rows)).iter().enumerate()
        {
            if opened.contains(&number) {
                let parts = placer.all(&placer.parts(line)).into_iter();
                headlines.extend(parts.map(|it| Headline {
                    fold: Some(number),
                    is_unfolded: true,
                    ..it
                }));
            } else if is_fold(line) {
                headlines.extend(placer.one(line).map(|it| Headline { fold: Some(number), ..it }));
            } else {
                headlines.extend(placer.all(std::slice::from_ref(line)));
            }
        }
        headlines.sort_by_key(|headline| headline.event);
        headlines
    }
}

impl<'a> Placer<'_, 'a> {
    fn units_of(&self, line: &Line) -> impl Iterator<Item = (usize, &Unit<'a>)> {
        let places = line.units.iter().filter_map(|id| self.places.get(id));
        places.map(|place| (*place, &self.units[*place]))
    }

    /// The lines that a fold stands for.
    fn parts(&self, fold: &Line) -> Vec<Line> {
        if fold.order.1 == Rank::Fault {
            return self.run.fault_lines();
        }
        let mut lines = vec![];
        for (_, unit) in self.units_of(fold) {
            let steps = self.run.steps(unit);
            let has_last_line = steps.last().is_some_and(|line| line.order.1 == Rank::Fold);
            let needs_outcome = steps.is_empty() || !(has_last_line || unit.is_success());
            lines.extend(steps);
            if needs_outcome {
                lines.push(self.run.fold(&[unit], false, false));
            }
        }
        lines
    }

    /// The headlines of these lines. The write of an update is followed by its rounds.
    fn all(&self, lines: &[Line]) -> Vec<Headline> {
        let mut headlines = vec![];
        for line in lines {
            headlines.extend(self.one(line));
            if let Some((place, unit)) = self.units_of(line).next()
                && line.order == (unit.first().event, Rank::Step)
            {
                headlines.extend(self.run.rounds(&self.views[place], place));
            }
        }
        headlines
    }

    /// `None` for a heading.
    fn one(&self, line: &Line) -> Option<Headline> {
        let run = self.run;
        let times = line.times?;
        let (event, unit) = self.moment(line, times[0]);
        let is_over = run.log.causality.time(event).is_none_or(|time| times[1] <= time);
        // A remark is true from its beginning.
        let known_from = if is_over || line.order.1 == Rank::Remark {
            event
        } else {
            run.log.causality.last_by(times[1])
        };
        Some(Headline {
            event,
            known_from,
            times,
            text: run.with_names(&line.text),
            cause: run.with_names(&line.cause),
            tone: line.tone,
            unit,
            fold: None,
            is_unfolded: false,
        })
    }

    /// The event of a line that begins at `time`, and the place of its unit.
    fn moment(&self, line: &Line, time: SimTime) -> (u64, Option<usize>) {
        if line.order.1 == Rank::Fault {
            // Several nodes that crash together do so in several events.
            let last = self.run.log.faults.iter().rfind(|fault| fault.time == time);
            return (last.map_or(line.order.0, |fault| fault.event), None);
        }
        let Some((place, first)) = self.units_of(line).next() else {
            return (line.shown_at, None);
        };
        if line.order.1 != Rank::Fold {
            return (line.shown_at, Some(place));
        }
        // What went well is shown when all of it is done, and a series of failures at its first one.
        if first.is_success() {
            let ends = self.units_of(line).filter_map(|(place, it)| Some((it.end?.event, place)));
            return ends.max().map_or((line.order.0, None), |(event, place)| (event, Some(place)));
        }
        let event = match first.end {
            Some(end) if !first.is_attempt() => end.event,
            _ if first.is_for(Purpose::Update) || first.is_for(Purpose::Crash) => {
                first.marks[first.marks.len() - 1].event
            }
            _ => self.end_of_last_request(first),
        };
        (event.max(line.order.0), Some(place))
    }

    /// The event by which the messages of a unit's last wait, and the replies to them, have arrived or are lost.
    fn end_of_last_request(&self, unit: &Unit<'_>) -> u64 {
        let causality = &self.run.log.causality;
        let waiting = unit.marks.iter().rfind(|mark| mark.taken.step.awaited.is_some());
        let mark = waiting.copied().unwrap_or(unit.first());
        let mut later =
            causality.messages().sent_between(mark.node, causality.origin(mark.event), u64::MAX);
        let Some(first) = later.next() else { return mark.event };
        // A request of a client may cause no message.
        if unit.is_for(Purpose::Request) && causality.origin_of(first) > mark.event {
            return mark.event;
        }
        let mut last = mark.event;
        for request in causality.sent_by(causality.origin_of(first)) {
            last = last.max(request.ended);
            if request.ended > request.sent {
                last = causality.sent_by(request.ended).map(|it| it.ended).fold(last, u64::max);
            }
        }
        last
    }
}

fn is_fold(line: &Line) -> bool {
    match line.order.1 {
        Rank::Fault => line.times.is_some_and(|[from, until]| from < until),
        _ => line.units.len() > 1,
    }
}
