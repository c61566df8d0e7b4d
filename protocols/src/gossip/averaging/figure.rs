//! The figure of averaging: each site's estimate, and how far the estimates are apart.

use std::cmp::Ordering;

use orrery_sim::figure::{Combine, Sketch, Tone};

use crate::shared::figure::{Facts, or};

use super::message::{Mass, Message, Timer};
use super::site::ONE;
use super::site::Site;

pub(super) fn sketch(site: &Site) -> Sketch {
    let Mass { sum, weight } = site.mass;
    let estimate = thousandths(sum, weight);
    let state = match estimate.map(|estimate| Some(estimate).cmp(&thousandths(site.initial, ONE))) {
        Some(Ordering::Greater) => Tone::Good.on("rose"),
        Some(Ordering::Less) => Tone::Warning.on("fell"),
        Some(Ordering::Equal) => Tone::Faint.on("unchanged"),
        None => Tone::Plain.on("without weight"),
    };
    let sketch = Sketch::new()
        .dot(state)
        .column("estimate", quotient(sum, weight))
        .column("began with", quotient(site.initial, ONE))
        .column("sum", quotient(sum, ONE))
        .column("weight", quotient(weight, ONE));
    match estimate {
        Some(estimate) => sketch.curve("spread in thousandths", Combine::Spread, estimate),
        None => sketch,
    }
}

fn thousandths(dividend: u64, divisor: u64) -> Option<u128> {
    (u128::from(dividend) * 1_000).checked_div(divisor.into())
}

fn quotient(dividend: u64, divisor: u64) -> String {
    or(
        thousandths(dividend, divisor)
            .map(|value| format!("{}.{:03}", value / 1_000, value % 1_000)),
        "-",
    )
}

impl Facts for Message {
    fn facts(&self) -> String {
        match self {
            Self::Share { mass } => {
                format!("sum {}, weight {}", quotient(mass.sum, ONE), quotient(mass.weight, ONE))
            }
            Self::Request { number, value } | Self::Answer { number, value } => {
                format!("{}, exchange {number}", quotient(*value, ONE))
            }
            Self::Busy { number } => format!("for exchange {number}"),
        }
    }
}

impl Facts for Timer {}
