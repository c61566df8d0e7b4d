//! The lines of the story up to the cursor: events, counts of left-out messages, and sentences.

use std::collections::BTreeSet;
use std::rc::Rc;

use orrery_harness::MarkKind;
use orrery_harness::session::{Row, RowKind};

use super::labels;
use super::safety::Fact;
use crate::ui::navigation::index::is_story_fault;
use crate::ui::navigation::passage::Passage;
use crate::ui::panes::{space_time, words};
use crate::ui::render::text::Line;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// The most responses of one event, and the most nodes on the way of some news.
const RESPONSES: usize = 2;
const HOPS: usize = 7;

/// What a line has in the lanes.
pub(super) enum Sign {
    Nothing,
    /// The text takes the place of the lanes.
    Covered,
    Event(Rc<Row>),
    /// The message of this event has come so many thousandths of its way.
    Flight(Rc<Row>, u64),
    /// The messages of this event that the links have lost at once.
    Losses(Rc<Row>),
    Response(Rc<Row>),
}

pub(super) struct Entry {
    /// The lanes are as they were after this event.
    pub event: u64,
    pub sign: Sign,
    pub text: Line,
}

pub(super) struct Script<'a> {
    pub model: &'a Model,
    pub theme: &'a Theme,
    /// The columns beside the lanes, and all columns.
    pub text_width: usize,
    pub width: usize,
    pub height: usize,
    pub has_lanes: bool,
}

impl Script<'_> {
    /// The last lines that fit.
    pub(super) fn entries(&self) -> Vec<Entry> {
        let model = self.model;
        let mut blocks = vec![];
        let mut last = model.animation.target().unwrap_or(model.cursor());
        while last > model.session().oldest()
            && blocks.iter().map(Vec::len).sum::<usize>() < self.height
        {
            let passage = model.passage(last);
            blocks.splice(..0, self.blocks(&passage, last));
            last = passage.after;
        }
        if let Some(note) = model.note(model.cursor()) {
            blocks
                .push(self.paragraph(model.cursor(), Line::of(Tone::Key, format!("Note: {note}"))));
        }
        // A sentence leaves the screen as a whole.
        let mut entries = vec![];
        for block in blocks.into_iter().rev() {
            if !entries.is_empty() && entries.len() + block.len() > self.height {
                break;
            }
            entries.splice(..0, block);
        }
        entries
    }

    /// The lines of a passage that the cursor has reached, in groups that belong together.
    fn blocks(&self, passage: &Passage, last: u64) -> Vec<Vec<Entry>> {
        let model = self.model;
        let mut blocks = vec![];
        for &event in &passage.events {
            if passage.fold.before == event {
                let text = labels::fold(&passage.fold, self.theme);
                blocks.push(vec![Entry { event: event - 1, sign: Sign::Nothing, text }]);
            }
            if event > model.cursor() {
                blocks.extend(self.flight().map(|entry| vec![entry]));
                break;
            }
            let Some(row) = model.row(event) else { continue };
            let sentence = if event == last { self.sentence(event) } else { None };
            let mut lines = self.event_lines(&row, event == last && self.needs_line(passage, &row));
            let mut told = vec![];
            if let Some(sentence) = sentence {
                told = self.paragraph(event, self.spoken(event, &sentence));
                // A sentence that repeats the words of a fault takes its line.
                if labels::fault(model, &row).is_some_and(|words| repeats(&sentence, &words))
                    && matches!(told[0].sign, Sign::Nothing)
                    && !lines.is_empty()
                {
                    told[0].sign = lines.remove(0).sign;
                }
            }
            if event == last {
                lines.extend(self.way_of_news(&row));
            }
            blocks.extend(lines.into_iter().map(|line| vec![line]));
            blocks.push(told);
        }
        blocks
    }

    /// Whether the last event of a passage has a line even if it is a sync, a start or a step of the plan.
    fn needs_line(&self, passage: &Passage, row: &Row) -> bool {
        let model = self.model;
        let is_stepping = model.drawing.since + 1 == row.number && row.number == model.cursor();
        match row.kind {
            RowKind::Synced if model.is_told(row.number) => {
                passage.events.iter().rev().nth(1) != row.cause.as_ref()
            }
            _ => is_stepping && self.sentence(row.number).is_none(),
        }
    }

    fn event_lines(&self, row: &Rc<Row>, is_needed: bool) -> Vec<Entry> {
        let Some(mark) = self.model.mark(row.number) else { return vec![] };
        let entry = |sign, text| Entry { event: row.number, sign, text };
        let is_input =
            !matches!(mark.kind, MarkKind::Start | MarkKind::Synced | MarkKind::Fault(_));
        let mut lines = vec![];
        if is_needed || is_input || is_story_fault(mark) {
            lines.push(entry(
                Sign::Event(Rc::clone(row)),
                labels::event(self.model, row, self.theme),
            ));
        }
        if mark.loses() {
            lines.push(entry(Sign::Losses(Rc::clone(row)), space_time::lost_line(row)));
        }
        for text in labels::responses(row).take(RESPONSES) {
            lines.push(entry(Sign::Response(Rc::clone(row)), text));
        }
        lines
    }

    /// The message that is being drawn.
    fn flight(&self) -> Option<Entry> {
        let (event, progress) = self.model.animation.current()?;
        let row = self.model.row(event).filter(|row| matches!(row.kind, RowKind::Arrive { .. }))?;
        let text = Line::of(Tone::Plain, &row.title);
        Some(Entry { event, sign: Sign::Flight(row, progress), text })
    }

    /// Who told whom, in a crowd.
    fn way_of_news(&self, row: &Row) -> Option<Entry> {
        if self.has_lanes || row.new_role.is_none() || !matches!(row.kind, RowKind::Arrive { .. }) {
            return None;
        }
        let model = self.model;
        let sender = |arrival| model.mark(model.mark(arrival)?.cause()?)?.node;
        let nodes = row.node.into_iter().chain(model.way_of_news(row.number).map_while(sender));
        let mut names: Vec<String> = nodes.take(HOPS).map(|node| node.to_string()).collect();
        if names.len() == HOPS {
            names[HOPS - 1] = self.theme.signs.ellipsis.into();
        }
        names.reverse();
        let way = names.join(&format!(" {} ", self.theme.signs.to));
        let text = Line::of(Tone::Faint, "who told whom: ").then(Tone::Message, way);
        (names.len() > 2).then_some(Entry { event: row.number, sign: Sign::Nothing, text })
    }

    fn sentence(&self, event: u64) -> Option<String> {
        let mark = self.model.mark(event)?;
        // The arrow that follows says what the user has delivered.
        let is_steering = matches!(mark.kind, MarkKind::Fault(_)) && !is_story_fault(mark);
        if is_steering && !mark.is_narrated() && event < self.model.cursor() {
            return None;
        }
        self.model.told(event)
    }

    fn spoken(&self, event: u64, sentence: &str) -> Line {
        let signs = &self.theme.signs;
        let sign = if event <= self.model.drawing.since { signs.dot } else { signs.story };
        let is_failure = self.model.index().violation() == Some(event);
        let tone = if is_failure { words::failure(self.model).1 } else { Tone::Story };
        Line::of(tone, format!("{sign} {sentence}"))
    }

    /// A text beside the lanes, or across them if it would take most of their lines.
    fn paragraph(&self, event: u64, text: Line) -> Vec<Entry> {
        let lines = text.clone().wrap(self.text_width, 2);
        if lines.len() > (self.height / 3).max(1) {
            return self.across(event, text);
        }
        lines.into_iter().map(|text| Entry { event, sign: Sign::Nothing, text }).collect()
    }

    fn across(&self, event: u64, text: Line) -> Vec<Entry> {
        let lines = text.wrap(self.width, 2);
        lines.into_iter().map(|text| Entry { event, sign: Sign::Covered, text }).collect()
    }

    /// The violation at the cursor: the events of its counterexample, its sentence and its facts.
    pub(super) fn failure(&self, facts: &[Fact]) -> Vec<Entry> {
        let model = self.model;
        let here = model.cursor();
        let mut ending = vec![];
        if let Some(sentence) = model.told(here) {
            ending = self.across(here, self.spoken(here, &sentence));
        }
        for fact in facts {
            let text =
                Line::of(Tone::Violation, fact.letter).then(Tone::Plain, format!(" {}", fact.text));
            ending.extend(
                self.across(here, text.clipped(self.width * 7 / 4, self.theme.signs.ellipsis)),
            );
        }

        let cited = facts.iter().filter_map(|fact| fact.event);
        let mut others = model.session().counterexample().to_vec();
        if others.is_empty() {
            others.clone_from(&model.passage(here).events);
        }
        // A sync says nothing without the input that it saves.
        let with_input = |event: u64| {
            let sync = model.mark(event).filter(|mark| mark.kind == MarkKind::Synced);
            [event].into_iter().chain(sync.and_then(orrery_harness::Mark::cause))
        };
        let central: Vec<u64> = [here].into_iter().chain(cited).flat_map(with_input).collect();
        let losses = central.iter().flat_map(|event| model.losses_of(*event));
        let ranked = central.iter().copied().chain(losses).chain(others.into_iter().rev());
        let mut seen = BTreeSet::new();
        let mut entries = vec![];
        for event in ranked.filter(|event| *event <= here && seen.insert(*event)) {
            let lines =
                model.row(event).map(|row| self.event_lines(&row, true)).unwrap_or_default();
            if entries.len() + lines.len() + ending.len() > self.height {
                break;
            }
            entries.extend(lines);
        }
        entries.sort_by_key(|entry| entry.event);
        entries.extend(ending);
        entries
    }
}

/// Whether a sentence contains the `words` for a fault, or begins as they do.
fn repeats(sentence: &str, words: &str) -> bool {
    sentence.contains(words) || sentence.split(' ').take(2).eq(words.split(' ').take(2))
}
