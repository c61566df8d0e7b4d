//! Tries other random endings of the run, step by step between keys: some from the cursor, or many from the whole run,
//! which shows when a failure became inevitable.

use orrery_explain::inevitable::{Draws, Endings, Inevitability, Inquiry, decider, failure};

use crate::panes::words;
use crate::state::model::Model;

/// The number of endings from the cursor.
const OUTCOMES: u64 = 10;
/// The number of moments from which a failing run is continued, and the same number for the closer examination.
const POINTS: u64 = 12;
/// The number of endings from each moment.
const RUNS: u64 = 10;
const ENDLESS: &str = "free play has no endings to compare: E explores what can follow";

/// The current or last examination.
#[derive(Default)]
pub struct Drawn {
    outcomes: Option<Draws>,
    inquiry: Option<Inquiry>,
    /// Whether the inquiry is still in progress.
    is_inquiring: bool,
}

impl Drawn {
    /// The results so far about when the failure became inevitable; `None` if nobody asked.
    pub fn curve(&self) -> Option<&Inevitability> {
        self.inquiry.as_ref().map(Inquiry::curve)
    }

    /// Whether there is something to draw.
    pub const fn is_under_way(&self) -> bool {
        self.outcomes.is_some() || self.is_inquiring
    }
}

impl Model {
    /// Starts to try other endings from the cursor, and reports their outcomes.
    pub fn outcomes(&mut self) {
        if self.is_free_play() {
            return self.problem(ENDLESS);
        }
        let failed = failure(self.session());
        let seed = self.session().header().seed.wrapping_add(1);
        self.drawn.outcomes = Some(Draws::new(self.cursor(), failed, seed, OUTCOMES));
        self.draw_on(0);
    }

    /// Starts an inquiry into a failing run, or removes its results.
    pub(crate) fn inquire(&mut self) {
        if self.is_free_play() {
            return self.problem(ENDLESS);
        }
        if self.drawn.inquiry.is_some() {
            self.drawn = Drawn::default();
            return self.say("the other endings are discarded");
        }
        if !self.session().is_complete() {
            return self
                .problem("the run is not finished: wait until the first line shows its verdict");
        }
        match Inquiry::new(self.session(), POINTS, RUNS) {
            Ok(inquiry) => {
                self.drawn =
                    Drawn { inquiry: Some(inquiry), is_inquiring: true, ..Drawn::default() };
                self.draw_on(0);
            }
            Err(error) => self.problem(error.to_string()),
        }
    }

    /// Stops the examination. Returns whether there was one.
    pub(crate) fn stop_drawing(&mut self) -> bool {
        let was_drawing = self.drawn.is_under_way();
        self.drawn.outcomes = None;
        self.drawn.is_inquiring = false;
        was_drawing
    }

    /// Makes up to `events` more events of other endings, and reports the progress.
    pub(crate) fn draw_on(&mut self, events: u64) {
        let here = self.cursor();
        let mut drawn = std::mem::take(&mut self.drawn);
        let session = self.session_mut();
        let went_on = match (&mut drawn.outcomes, &mut drawn.inquiry) {
            (Some(outcomes), _) => outcomes.advance(session, events),
            (None, Some(inquiry)) => inquiry.advance(session, events),
            (None, None) => Ok(false),
        };
        let back = session.seek(here);
        let more = match went_on.and_then(|more| back.map(|()| more)) {
            Ok(more) => more,
            Err(error) => {
                self.drawn = Drawn::default();
                return self.problem(error.to_string());
            }
        };
        let text = match (&drawn.outcomes, &drawn.inquiry) {
            (Some(outcomes), _) => told(outcomes, more),
            (None, Some(inquiry)) => curve_told(inquiry, more, decider(self.session())),
            (None, None) => return,
        };
        if drawn.outcomes.is_none() {
            drawn.is_inquiring = more;
        } else if !more {
            drawn.outcomes = None;
        }
        self.drawn = drawn;
        self.say(text);
    }
}

/// Describes the outcomes of the endings from one event.
fn told(draws: &Draws, has_more: bool) -> String {
    let Endings { passed, same, other, unknown } = draws.endings();
    let count = draws.endings().all();
    if has_more {
        return format!(
            "other endings from event {}: {count} of {OUTCOMES}; Esc stops",
            draws.event()
        );
    }
    let mut parts = vec![format!("{passed} pass")];
    if let Some(failed) = draws.failed() {
        parts.push(format!("{same} fail by {failed}"));
    }
    parts.extend((0 < other).then(|| format!("{other} fail otherwise")));
    parts.extend((0 < unknown).then(|| format!("{unknown} are undecided")));
    format!("of {count} other endings from here, {}", parts.join(", "))
}

/// Describes when the failure became inevitable.
fn curve_told(inquiry: &Inquiry, has_more: bool, decider: &str) -> String {
    if has_more {
        let (done, all) = inquiry.progress();
        return format!("other endings from all along the run: {done} of {all}; Esc stops");
    }
    let Inevitability { failed, moments, .. } = inquiry.curve();
    match inquiry.curve().decided() {
        Some(moment) if moment.event == 0 => {
            format!("{decider} decides the result: all other endings fail by {failed}")
        }
        Some(moment) => {
            let time = orrery_sim::SimTime::from_nanos(moment.time_ns);
            let time = words::short_time(time);
            format!(
                "from event {} ({time}) on, all of {RUNS} other endings fail by {failed}; I hides the line",
                moment.event
            )
        }
        None => {
            let most = moments.iter().map(|moment| moment.endings.same).max().unwrap_or(0);
            format!("nowhere do all endings fail by {failed}: at most {most} of {RUNS}")
        }
    }
}
