//! The figure of an epidemic: one dot for each site, and the number of sites that know the rumor.

use orrery_sim::figure::{Cell, Combine, Sketch, Tone};

use crate::shared::figure::Facts;

use super::message::{Message, Note, Timer};
use super::parameters::Removal;
use super::site::{Site, State};

pub(super) fn sketch(site: &Site) -> Sketch {
    let state = match site.state {
        State::Susceptible => Tone::Faint.on("susceptible"),
        State::Infective => Tone::Warning.on("infective"),
        State::Removed => Tone::Good.on("removed"),
    };
    let mut sketch =
        Sketch::new().dot(state).column("learned in cycle", Cell::or_dash(site.learned));
    if site.settings.removal == Removal::Counter {
        sketch = sketch.column("counter", format!("{}/{}", site.counter, site.settings.k));
    }
    sketch
        .column("sent", site.sent)
        .curve("sites that know", Combine::Sum, site.state != State::Susceptible)
        .curve("rumors sent", Combine::Sum, site.sent)
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Push { counter: 0 } | Self::Reply { counter: 0 } => String::from("rumor"),
            Self::Push { counter } | Self::Reply { counter } => format!("rumor, counter {counter}"),
            Self::Feedback { necessary: true, .. } => String::from("needed"),
            Self::Feedback { counter: None, .. } => String::from("already known"),
            Self::Feedback { counter: Some(counter), .. } => {
                format!("already known, counter {counter}")
            }
            Self::Pull | Self::Rejected => String::new(),
        }
    }
}

impl Facts for Timer {}

impl Facts for Note {
    fn facts(&self) -> String {
        match self {
            Self::Learned { cycle } | Self::LostInterest { cycle } => format!("in cycle {cycle}"),
        }
    }
}
