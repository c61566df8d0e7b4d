//! Moves the cursor to the next headline, so that each of its messages takes the same time to arrive.
//!
//! It only moves the cursor, and ends where a jump would. Without a terminal, Enter jumps.

use std::collections::VecDeque;

use orrery_harness::MarkKind;
use orrery_harness::figure::Figure;
use orrery_harness::properties::PropertyResult;
use orrery_sim::SimTime;

use super::model::{Model, SPEEDS};
use super::update::TICK_MILLIS;
use crate::ui::input::action::Action;

/// The progress of an event that is drawn completely.
pub(in crate::ui) const WHOLE: u64 = 1_000;
/// Playing waits after a sentence as long as three events take, and one more for so many letters.
const PAUSE: u64 = 3 * WHOLE;
const LETTERS_PER_EVENT: u64 = 6;
/// With more events for each node between two shown ones, the cursor jumps: no eye could follow them.
const PLAYED_PER_NODE: u64 = 20;
/// The most events that are shown one by one on the way to a headline.
const ANIMATED: usize = 10;

#[derive(Default)]
pub(in crate::ui) struct Animation {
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
}

impl Animation {
    pub(super) fn cancel(&mut self) {
        self.motion = None;
        self.pause = 0;
    }

    /// The event at which it will end.
    pub(in crate::ui) fn target(&self) -> Option<u64> {
        self.motion.as_ref()?.events.back().copied()
    }

    /// The event that is being drawn, and its progress.
    pub(in crate::ui) fn current(&self) -> Option<(u64, u64)> {
        let motion = self.motion.as_ref()?;
        Some((*motion.events.front()?, motion.progress))
    }
}

impl Model {
    pub(crate) const fn is_animating(&self) -> bool {
        self.animation.motion.is_some()
    }

    /// The time on the screen. During an animation, it also passes between events.
    pub(in crate::ui) fn shown_time(&self) -> SimTime {
        let between = |motion: &Motion| {
            let whole = self.mark(*motion.events.front()?)?.time.since(motion.since).as_nanos();
            Some(SimTime::from_nanos(motion.since.as_nanos() + whole / WHOLE * motion.progress))
        };
        self.animation.motion.as_ref().and_then(between).unwrap_or(self.session().view().time)
    }

    /// The results of the safety properties on the screen.
    pub(in crate::ui) fn shown_safety(&self) -> Vec<PropertyResult> {
        let motion = self.animation.motion.as_ref();
        motion.map_or_else(|| self.session().safety(), |motion| motion.safety.clone())
    }

    /// Goes forward to `target` in the story view, and draws its causes on the way.
    pub(in crate::ui) fn tell(&mut self, target: u64) {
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
        self.animation.motion =
            Some(Motion { origin, safety, events, since, progress: 0, has_begun: false });
    }

    fn end_at(&mut self, target: u64, origin: (u64, Figure)) {
        self.go(self.after_sync(target));
        self.mark_since(origin);
        if self.play.is_on {
            let letters = self.told(target).map_or(0, |sentence| sentence.len() as u64);
            self.animation.pause = PAUSE + letters * WHOLE / LETTERS_PER_EVENT;
            self.stop_playing_at_end();
        }
    }

    /// Free play offers the messages of an event, and these may wait for the disk. So it stops after their sync.
    pub(super) fn after_sync(&self, event: u64) -> u64 {
        let is_sync =
            |effect: &u64| self.mark(*effect).is_some_and(|it| it.kind == MarkKind::Synced);
        let sync = self.index().effects_of(event).find(is_sync).filter(|_| self.is_free_play());
        sync.filter(|sync| self.told_within(event + 1..sync + 1).next().is_none()).unwrap_or(event)
    }

    /// Ends the animation for the user's `action`. Returns whether that was all that the user wanted.
    pub(in crate::ui) fn skip_animation(&mut self, action: &Action) -> bool {
        use Action::{Accept, Faster, NextLandmark, PageDown, Redraw, Resize, Slower, Tick, Type};
        if matches!(action, Tick | Resize(..) | Redraw | Faster | Slower) {
            return false;
        }
        let Some(target) = self.animation.target() else { return false };
        let Some(motion) = self.animation.motion.take() else { return false };
        self.end_at(target, motion.origin);
        // A key that was typed ahead is meant for the next screen.
        motion.has_begun && matches!(action, NextLandmark | PageDown | Accept | Type('0'..='9'))
    }

    const fn progress_per_tick(&self) -> u64 {
        SPEEDS[self.play.speed] * TICK_MILLIS
    }

    /// Continues the animation for one tick.
    pub(super) fn animate(&mut self) {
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

    /// Plays the story for one tick. Returns false if single events must play: no sentence follows, or there are breakpoints.
    pub(super) fn play_story(&mut self) -> bool {
        if !self.is_projecting() || self.watches.stops.iter().any(|stop| stop.is_on) {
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
