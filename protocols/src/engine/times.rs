//! Distributions of times as a scenario writes them: a word, or any distribution of the engine.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::{Duration, DurationRange, Law};

/// The mean of the distributions that are given by name: one unit of time.
const UNIT: Duration = Duration::from_secs(1);

/// A distribution of the times between arrivals, or of service times.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(
    untagged,
    expecting = "this is not a distribution: write `exponential`, `constant` or `uniform`, or a table such as `{ exponential = \"2s\" }`"
)]
pub enum Times {
    /// The distribution of that shape with a mean of one second.
    Shape(Shape),
    /// A constant time.
    Always(Duration),
    /// Any distribution.
    Law(Law),
}

/// The shape of a distribution whose mean is set elsewhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Shape {
    /// Memoryless: M in Kendall's notation.
    Exponential,
    /// Constant: D in Kendall's notation.
    Constant,
    /// Uniform from zero to twice the mean.
    Uniform,
}

impl Times {
    /// The distribution that this describes.
    pub fn law(&self) -> Law {
        match self {
            Self::Shape(Shape::Exponential) => Law::Exponential(UNIT),
            Self::Shape(Shape::Constant) => Law::Constant(UNIT),
            Self::Shape(Shape::Uniform) => {
                Law::Uniform(DurationRange::new(Duration::ZERO, UNIT * 2))
            }
            Self::Always(time) => Law::Constant(*time),
            Self::Law(law) => law.clone(),
        }
    }
}
