//! A whole run on one time axis: its faults, who leads or what is decided, and its service.

use orrery_sim::SimTime;
use orrery_sim::figure::Tone;

/// The tracks of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    /// The end of its axis.
    pub end: SimTime,
    /// The time after which it shows nothing, if a part is hidden or not made yet.
    pub horizon: Option<SimTime>,
    /// The tracks, from the top.
    pub tracks: Vec<Track>,
}

/// One thing over time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Track {
    /// What the track shows.
    pub kind: TrackKind,
    /// Its name, in one word.
    pub label: &'static str,
    /// Its bars. They can overlap.
    pub bars: Vec<Bar>,
}

/// What a track shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TrackKind {
    /// Each fault, for as long as it lasts.
    Faults,
    /// Each node, for as long as it has a leading role.
    Leaders,
    /// Each ballot, transaction, update or suspicion, from its first step to its outcome.
    Decisions,
    /// The times in which requests are served, and those in which clients wait in vain.
    Service,
}

/// Something that lasts for a while, or happens at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Bar {
    /// Its beginning.
    pub from: SimTime,
    /// Its end.
    pub until: SimTime,
    /// What lasts, such as `n1 is down` or `tx1`.
    pub label: String,
    /// Its tone while it lasts. A faint fault is a state that the next fault has replaced at once.
    pub tone: Tone,
    /// How it ends, and its tone then.
    pub outcome: Option<(String, Tone)>,
    /// The events after which a fault is in effect.
    pub events: std::ops::Range<u64>,
}

impl Bar {
    pub(crate) const fn new([from, until]: [SimTime; 2], label: String, tone: Tone) -> Self {
        Self { from, until, label, tone, outcome: None, events: 0..0 }
    }

    /// Its label with its outcome, and the tone of both.
    pub fn words(&self) -> (String, Tone) {
        match &self.outcome {
            Some((outcome, tone)) => (format!("{}: {outcome}", self.label), *tone),
            None => (self.label.clone(), self.tone),
        }
    }
}

impl Timeline {
    /// The same without all that follows the `horizon`, on an axis that reaches at least to `end`.
    #[must_use]
    pub fn up_to(mut self, horizon: SimTime, end: SimTime) -> Self {
        for track in &mut self.tracks {
            track.bars.retain(|bar| bar.from <= horizon);
            for bar in track.bars.iter_mut().filter(|bar| bar.until > horizon) {
                bar.until = horizon;
                bar.outcome = None;
            }
        }
        Self { end: end.max(horizon), horizon: Some(horizon), ..self }
    }

    /// The labels of the faults that are in effect after `event`.
    pub fn faults_at(&self, event: u64) -> impl Iterator<Item = &str> {
        let bars = self.tracks.iter().flat_map(|track| &track.bars);
        bars.filter(move |bar| bar.events.contains(&event)).map(|bar| bar.label.as_str())
    }
}
