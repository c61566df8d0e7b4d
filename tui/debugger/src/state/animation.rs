//! Moves the cursor to the next headline, so that each of its messages takes the same time to arrive.
//!
//! It only moves the cursor, and ends where a jump would. Without a terminal, Enter jumps.
//!
//! Playing repeats two phases: a *motion*, in which the messages fly below the last headline, and a
//! *pause*, in which the audience reads the new one. Space freezes a motion, and resumes it.

use std::collections::VecDeque;

use orrery_explain::events::MarkKind;
use orrery_explain::figure::Figure;
use orrery_run::verdict::PropertyResult;
use orrery_sim::SimTime;

use super::model::{Model, SPEEDS};
use super::update::TICK_MILLIS;
use crate::input::action::Action;

/// The progress of an event that is drawn completely.
pub(crate) const WHOLE: u64 = 1_000;
/// The pause at a headline, before any of its words: the eye must find it first.
const PAUSE: u64 = 3 * WHOLE;
/// Each word adds the time of one event. At the usual speed, that is 240 words a minute.
const PAUSE_PER_WORD: u64 = WHOLE;
/// With more events for each node between two shown ones, the cursor jumps: no eye could follow them.
const PLAYED_PER_NODE: u64 = 20;
/// The most events that are shown one by one on the way to a headline.
const ANIMATED: usize = 10;

#[derive(Default)]
pub(crate) struct Animation {
    /// Whether ticks arrive, so that Enter may take time.
    pub is_enabled: bool,
    /// What is left of the pause after a sentence.
    pause: u64,
    motion: Option<Motion>,
}

struct Motion {
    /// The cursor and the figure at its start.
    origin: (u64, Figure),
    /// What had held at its start. A check for each frame would cost too much.
    safety: Vec<PropertyResult>,
    /// The events that have yet to be drawn. The first is being drawn.
    events: VecDeque<u64>,
    /// The time of the event before that.
    since: SimTime,
    progress: u64,
    has_begun: bool,
    frozen: Option<Frozen>,
}

/// What a motion must remember while Space has stopped it.
#[derive(Clone, Copy)]
struct Frozen {
    /// Whether the story was playing. After Enter, it stops at the next headline instead.
    was_playing: bool,
}

impl Animation {
    pub(super) fn cancel(&mut self) {
        self.motion = None;
        self.pause = 0;
    }

    /// Whether the messages stand still in mid-flight.
    pub(crate) fn is_frozen(&self) -> bool {
        self.motion.as_ref().is_some_and(|motion| motion.frozen.is_some())
    }

    /// The event at which it has begun.
    pub(crate) fn origin(&self) -> Option<u64> {
        let (event, _figure) = &self.motion.as_ref()?.origin;
        Some(*event)
    }

    /// The event at which it will end.
    pub(crate) fn target(&self) -> Option<u64> {
        self.motion.as_ref()?.events.back().copied()
    }

    /// The event that is being drawn, and its progress.
    pub(crate) fn current(&self) -> Option<(u64, u64)> {
        let motion = self.motion.as_ref()?;
        Some((*motion.events.front()?, motion.progress))
    }
}

impl Model {
    /// Whether an animation is playing, so that the next tick draws another frame.
    pub const fn is_animating(&self) -> bool {
        self.animation.motion.is_some()
    }

    /// The time on the screen. During an animation, it also passes between events.
    pub(crate) fn shown_time(&self) -> SimTime {
        let between = |motion: &Motion| {
            let whole = self.mark(*motion.events.front()?)?.time.since(motion.since).as_nanos();
            Some(SimTime::from_nanos(motion.since.as_nanos() + whole / WHOLE * motion.progress))
        };
        self.animation.motion.as_ref().and_then(between).unwrap_or(self.session().view().time)
    }

    /// The results of the safety properties on the screen.
    pub(crate) fn shown_safety(&self) -> Vec<PropertyResult> {
        let motion = self.animation.motion.as_ref();
        motion.map_or_else(|| self.session().safety(), |motion| motion.safety.clone())
    }

    /// Goes forward to `target`, and draws its causes on the way.
    pub(crate) fn tell(&mut self, target: u64) {
        let origin = self.moment();
        if !self.animation.is_enabled && !self.play.is_on {
            return self.end_at(target, origin);
        }
        let mut events = self.exchange(target).events();
        events.insert(target);
        let coming = events.into_iter().rev().take_while(|event| *event > self.cursor());
        let mut events = VecDeque::new();
        for event in coming.take(ANIMATED) {
            events.push_front(event);
        }
        self.drawing.since = self.cursor();
        self.drawing.before = Some(origin.1.clone());
        let safety = self.session().safety();
        let since = self.session().view().time;
        self.animation.motion = Some(Motion {
            origin,
            safety,
            events,
            since,
            progress: 0,
            has_begun: false,
            frozen: None,
        });
    }

    fn end_at(&mut self, target: u64, origin: (u64, Figure)) {
        self.go(self.after_sync(target));
        self.mark_since(origin);
        if self.play.is_on {
            self.animation.pause = self.reading_time(target);
            self.stop_playing_at_end();
        }
    }

    /// The pause in which the headlines at `event` can be read, with their causes.
    fn reading_time(&self, event: u64) -> u64 {
        let mut words = 0;
        for sentence in self.sentences_at(event) {
            words += sentence.text.split_whitespace().count();
            words += sentence.cause.split_whitespace().count();
        }
        PAUSE + words as u64 * PAUSE_PER_WORD
    }

    /// Free play offers the messages of an event, and these may wait for the disk. So it stops after their sync.
    pub(super) fn after_sync(&self, event: u64) -> u64 {
        let is_sync =
            |effect: &u64| self.mark(*effect).is_some_and(|it| it.kind == MarkKind::Synced);
        let sync = self.index().effects_of(event).find(is_sync).filter(|_| self.is_free_play());
        sync.filter(|sync| self.told_within(event + 1..sync + 1).next().is_none()).unwrap_or(event)
    }

    /// Freezes, resumes or ends the motion for the user's `action`. Returns whether that was all that the user wanted.
    pub(crate) fn skip_animation(&mut self, action: &Action) -> bool {
        use Action::{Accept, NextLandmark, PageDown, Type};
        use Action::{Copy, Faster, Redraw, Resize, Slower, Theme, Tick};
        if matches!(action, Tick | Resize(..) | Redraw | Faster | Slower | Copy | Theme) {
            return false;
        }
        let Some(target) = self.animation.target() else { return false };
        if *action == Action::Play {
            self.toggle_freeze();
            return true;
        }
        if self.animation.is_frozen() && !matches!(action, NextLandmark | PageDown) {
            // A user who freezes the picture and crashes a node means this moment, not the next headline.
            self.go(self.cursor());
            return false;
        }
        let Some(motion) = self.animation.motion.take() else { return false };
        self.end_at(target, motion.origin);
        // A key that was typed ahead is meant for the next screen.
        motion.has_begun && matches!(action, NextLandmark | PageDown | Accept | Type('0'..='9'))
    }

    fn toggle_freeze(&mut self) {
        let Some(motion) = &mut self.animation.motion else { return };
        if let Some(frozen) = motion.frozen.take() {
            self.play.is_on = frozen.was_playing;
            self.status = None;
        } else {
            motion.frozen = Some(Frozen { was_playing: self.play.is_on });
            motion.has_begun = true;
            self.play.is_on = false;
            self.say("frozen: Space goes on, Enter jumps to the next headline");
        }
    }

    const fn progress_per_tick(&self) -> u64 {
        SPEEDS[self.play.speed] * TICK_MILLIS
    }

    /// Continues the animation for one tick.
    pub(super) fn animate(&mut self) {
        if self.animation.is_frozen() {
            return;
        }
        let step = self.progress_per_tick();
        let Some((event, progress)) = self.animation.current() else { return };
        let Some(mut motion) = self.animation.motion.take() else { return };
        motion.has_begun = true;
        motion.progress = progress + step;
        if event - self.cursor() > PLAYED_PER_NODE * u64::from(self.session().header().nodes) {
            motion.since = self.mark(event - 1).map_or(motion.since, |mark| mark.time);
        }
        let is_drawn = motion.progress >= WHOLE;
        if is_drawn {
            motion.events.pop_front();
            motion.progress = 0;
            motion.since = self.mark(event).map_or(motion.since, |mark| mark.time);
        }
        if motion.events.is_empty() {
            return self.end_at(event, motion.origin);
        }
        self.animation.motion = Some(motion);
        let passed = self.session().last_by(self.shown_time()).min(event - 1);
        let next = if is_drawn { event } else { passed };
        // `go` would describe the world twice, so it only reports the error.
        if self.session_mut().seek(next).is_err() {
            self.go(next);
        }
    }

    /// Plays the story for one tick. Returns false if single events must play: the details show each of them, no sentence
    /// follows, or there are breakpoints.
    pub(super) fn play_story(&mut self) -> bool {
        if self.has_details || self.watches.stops.iter().any(|stop| stop.is_on) {
            return false;
        }
        if self.animation.pause > 0 {
            self.animation.pause = self.animation.pause.saturating_sub(self.progress_per_tick());
            return true;
        }
        if self.needs_walkthrough() || (self.is_predicting() && !self.is_free_play()) {
            self.make_next_sentence();
        }
        let Some(target) = self.landmark(true) else { return self.is_making() };
        self.tell(target);
        true
    }

    fn stop_playing_at_end(&mut self) {
        let is_last = self.cursor() == self.last() && self.session().is_complete();
        if is_last || self.index().violation() == Some(self.cursor()) {
            self.play.is_on = false;
        }
    }
}
