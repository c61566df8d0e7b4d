//! Selects the few events that the story shows between two sentences.
//!
//! It reads only marks, because the text of an event costs a replay.

use std::collections::{BTreeSet, VecDeque};
use std::iter::successors;
use std::rc::Rc;

use orrery_harness::{Mark, MarkKind};
use orrery_sim::step::Arrival;

use super::index::is_story_fault;
use crate::ui::state::model::Model;

/// The most direct causes that are followed back, and the most effects of those that are considered.
const CAUSES: usize = 8;
const EFFECTS: usize = 64;
/// The most faults of a passage, and the most losses and requests that are none of its causes.
const FAULTS: usize = 5;
const ASIDES: usize = 2;
/// How many events are searched for these, and for the loss behind a timeout.
const RECENT: usize = 2_000;
/// The most passages that are remembered.
const KEPT: usize = 64;

/// What the story shows of the events from one of its stops to the next.
#[derive(Debug)]
pub(in crate::ui) struct Passage {
    /// The stop before it.
    pub after: u64,
    /// The shown events, in order. The last one ends the passage.
    pub events: Vec<u64>,
    pub fold: Fold,
}

/// The messages that a passage leaves out.
#[derive(Debug, Default)]
pub(in crate::ui) struct Fold {
    /// The shown event that follows most of them.
    pub before: u64,
    pub messages: u64,
    pub repeats: u64,
    pub lost: u64,
}

impl Model {
    /// The passage that ends with the event `last`.
    pub(in crate::ui) fn passage(&self, last: u64) -> Rc<Passage> {
        let stop = self.told_within(0..last).rfind(|event| !self.is_repeated(*event));
        let after = stop.unwrap_or(self.session().oldest());
        let most = usize::from(self.size.1 / 3).clamp(4, 12);
        let mut kept = self.drawing.passages.borrow_mut();
        if kept.len() > KEPT {
            kept.clear();
        }
        let select = || Rc::new(Selection { model: self, after, last }.passage(most));
        Rc::clone(kept.entry((after, last, most)).or_insert_with(select))
    }

    /// Where the first messages of an event are lost. A counterexample names them only in the row of their sender.
    pub(in crate::ui) fn losses_of(&self, event: u64) -> impl Iterator<Item = u64> {
        let effects = self.index().effects_of(event);
        effects
            .filter(|effect| self.mark(*effect).is_some_and(|it| is_reaction(it) && is_loss(it)))
            .take(ASIDES)
    }

    /// The messages by which news has travelled up to its arrival in `event`, the last one first.
    pub(in crate::ui) fn way_of_news(&self, event: u64) -> impl Iterator<Item = u64> {
        successors(Some(event), |arrival| {
            let sent = self.mark(*arrival)?.cause().filter(|sent| sent < arrival)?;
            self.index().conversion_before(self.mark(sent)?.node?, sent + 1)
        })
    }
}

struct Selection<'a> {
    model: &'a Model,
    after: u64,
    last: u64,
}

impl Selection<'_> {
    fn passage(&self, most: usize) -> Passage {
        let mut shown = BTreeSet::from([self.last]);
        let is_selected = self.model.follows_counterexample()
            && self.model.session().counterexample().contains(&self.last);
        if is_selected {
            shown.extend(self.model.losses_of(self.after).filter(|event| *event < self.last));
        } else {
            for mut group in self.candidates(most) {
                group.retain(|event| self.can_show(*event) && !shown.contains(event));
                if shown.len() + group.len() <= most {
                    shown.extend(group);
                }
            }
        }
        let landmarks = self.landmarks().filter(|event| self.is(*event, is_story_fault));
        shown.extend(landmarks.take(FAULTS));
        let events = Vec::from_iter(shown);
        Passage { after: self.after, fold: self.fold(&events), events }
    }

    /// The events that may be shown, the most telling first. Those of a group are shown together or not at all.
    fn candidates(&self, most: usize) -> Vec<Vec<u64>> {
        let alone = |event: u64| vec![event];
        let causes = self.causes(self.last);
        let root = causes.last().copied().unwrap_or(self.last);
        let mut groups: Vec<Vec<u64>> = causes.iter().copied().map(alone).collect();
        groups.extend(self.loss_before_timeout(root).map(alone));

        // The events of a merged sentence, and the other replies of a quorum.
        let merged = self.landmarks().filter(|event| self.is(*event, Mark::is_narrated));
        groups.extend(merged.take(most).map(|event| self.causes(event)));
        let effects = self.effects(root);
        let node = self.model.mark(self.last).and_then(|mark| mark.node);
        let replies = effects.iter().filter(|event| self.is(**event, |mark| mark.node == node));
        groups.extend(replies.rev().map(|event| self.causes(*event)));

        let recent = || (self.after + 1..self.last).rev().take(RECENT);
        let news = || recent().filter(|event| !self.model.is_routine(*event));
        groups.extend(news().filter(|it| self.is(*it, is_loss)).take(ASIDES).map(alone));
        let is_request = |mark: &Mark| mark.kind == MarkKind::Ask;
        groups.extend(news().filter(|it| self.is(*it, is_request)).take(ASIDES).map(alone));
        groups.extend(effects.into_iter().map(|event| self.causes(event)));
        let roles = self.landmarks().filter(|event| self.is(*event, Mark::has_new_role));
        groups.extend(roles.take(most).map(|event| self.causes(event)));

        // Without a sentence to explain, all messages are the story.
        if !self.model.is_narrated() {
            let is_message = |mark: &Mark| matches!(mark.kind, MarkKind::Arrive(_));
            groups.extend(news().filter(|event| self.is(*event, is_message)).take(most).map(alone));
        }
        groups
    }

    fn is(&self, event: u64, is_so: impl Fn(&Mark) -> bool) -> bool {
        self.model.mark(event).is_some_and(is_so)
    }

    fn can_show(&self, event: u64) -> bool {
        let is_input = |mark: &Mark| {
            !matches!(mark.kind, MarkKind::Start | MarkKind::Synced | MarkKind::Fault(_))
        };
        event > self.after && self.is(event, |mark| is_input(mark) || mark.loses())
    }

    /// The landmarks before the last event, the newest first.
    fn landmarks(&self) -> impl Iterator<Item = u64> {
        let all = self.model.index().landmarks();
        let earlier = &all[..all.partition_point(|event| *event < self.last)];
        earlier.iter().rev().copied().take_while(|event| *event > self.after)
    }

    /// An event and its direct causes, back to a timeout or a request.
    fn causes(&self, event: u64) -> Vec<u64> {
        let cause = |event: &u64| {
            let mark = self.model.mark(*event)?;
            mark.cause()
                .filter(|cause| cause < event && (is_reaction(mark) || is_story_fault(mark)))
        };
        successors(Some(event), cause).take(CAUSES).collect()
    }

    /// The messages and syncs that follow from `root`, the nearest first.
    fn effects(&self, root: u64) -> Vec<u64> {
        let mut found = vec![];
        let mut open = VecDeque::from([root]);
        while let Some(event) = open.pop_front()
            && found.len() < EFFECTS
        {
            found.push(event);
            let effects = self.model.index().effects_of(event).take_while(|it| *it < self.last);
            open.extend(effects.filter(|effect| self.is(*effect, is_reaction)));
        }
        found
    }

    /// The last message from or to a node that was lost while its timer ran.
    fn loss_before_timeout(&self, event: u64) -> Option<u64> {
        let timer = self.model.mark(event).filter(|mark| mark.kind == MarkKind::Timer)?;
        let is_own = |mark: &Mark| {
            let sender = mark.cause().and_then(|sent| self.model.mark(sent)?.node);
            mark.node == timer.node || sender == timer.node
        };
        let mut waiting = (timer.cause()?..event).rev().take(RECENT);
        waiting.find(|it| self.is(*it, |mark| is_loss(mark) && is_own(mark)))
    }

    fn fold(&self, shown: &[u64]) -> Fold {
        let mut fold = Fold::default();
        let mut longest = 0;
        let mut previous = self.after;
        for &next in shown {
            let earlier = fold.messages;
            for event in previous + 1..next {
                let Some(mark) = self.model.mark(event) else { continue };
                let MarkKind::Arrive(fate) = mark.kind else { continue };
                fold.messages += 1;
                if is_lost(fate) {
                    fold.lost += 1;
                } else if self.model.is_routine(event) {
                    fold.repeats += 1;
                }
            }
            if fold.messages - earlier > longest {
                longest = fold.messages - earlier;
                fold.before = next;
            }
            previous = next;
        }
        fold
    }
}

const fn is_reaction(mark: &Mark) -> bool {
    matches!(mark.kind, MarkKind::Arrive(_) | MarkKind::Synced | MarkKind::Panic)
}

const fn is_lost(fate: Arrival) -> bool {
    matches!(fate, Arrival::CutOff | Arrival::Down | Arrival::Damaged)
}

const fn is_loss(mark: &Mark) -> bool {
    mark.loses() || matches!(mark.kind, MarkKind::Arrive(fate) if is_lost(fate))
}
