//! What a session keeps of each event.

use orrery_run::verdict::Report;
use orrery_sim::Sequence;

use crate::events::fault::Fault;
use crate::events::marks::{Mark, News};

/// The number of events that free play keeps at least.
const KEPT: usize = 50_000;
/// The number of events that it forgets at a time.
const BATCH: usize = 10_000;

/// The marks of the events after `oldest`, and the news of each.
#[derive(Clone, Default)]
pub(super) struct Trail {
    pub(super) oldest: u64,
    pub(super) marks: Sequence<Mark>,
    news: Sequence<News>,
    /// The faults among them, with their events.
    faults: Sequence<(u64, Fault)>,
}

impl Trail {
    fn place(&self, event: u64) -> Option<usize> {
        Some(event.checked_sub(self.oldest + 1)? as usize)
    }

    pub(super) fn mark(&self, event: u64) -> Option<&Mark> {
        self.marks.get(self.place(event)?)
    }

    pub(super) fn news(&self, event: u64) -> Option<News> {
        self.news.get(self.place(event)?).copied()
    }

    pub(super) fn is_routine(&self, event: u64) -> bool {
        self.news(event) == Some(News::Routine)
            && self.mark(event).is_some_and(|mark| !mark.is_landmark() && !mark.loses())
    }

    pub(super) fn push(&mut self, mark: Mark, news: News) {
        self.marks.push(mark);
        self.news.push(news);
    }

    pub(super) fn fault(&self, event: u64) -> Option<&Fault> {
        let (at, fault) = self.faults.get(self.faults.partition_point(|(at, _)| *at < event))?;
        (*at == event).then_some(fault)
    }

    /// Notes that the last event is this fault.
    pub(super) fn add_fault(&mut self, fault: Fault) {
        self.faults.push((self.oldest + self.marks.len() as u64, fault));
    }

    /// Removes the events after `event`.
    pub(super) fn truncate(&mut self, event: u64) {
        self.oldest = self.oldest.min(event);
        self.marks.truncate((event - self.oldest) as usize);
        self.news.truncate(self.marks.len());
        self.faults.truncate(self.faults.partition_point(|(at, _)| *at <= event));
    }

    /// Forgets the oldest events, if there are too many.
    pub(super) fn trim(&mut self) {
        if KEPT + BATCH <= self.marks.len() {
            self.oldest += BATCH as u64;
            self.marks = self.marks.iter().skip(BATCH).copied().collect();
            self.news = self.news.iter().skip(BATCH).copied().collect();
            self.faults = self.faults.iter().filter(|(at, _)| *at > self.oldest).cloned().collect();
        }
    }

    pub(super) fn mark_violation(&mut self, report: &Report, is_on: bool) {
        mark_violation(&mut self.marks, self.oldest, report, is_on);
    }
}

/// Sets or removes the violation sign at the event at which the report has one. `marks` begin after the event `oldest`.
pub(crate) fn mark_violation(
    marks: &mut Sequence<Mark>,
    oldest: u64,
    report: &Report,
    is_on: bool,
) {
    let place = report.violation.as_ref().and_then(|failure| failure.event.checked_sub(oldest + 1));
    if let Some(mark) = place.and_then(|place| marks.get_mut(place as usize)) {
        *mark = mark.with_violation(is_on);
    }
}
