//! Linear regression in integers: examples, their loss, and gradient descent.

use orrery_sim::random::{Domain, Randomness, StreamId};
use orrery_sim::text::decimal;

use super::average::{Dataset, ONE, Parameters};
use crate::prelude::*;

const MILLION: i128 = 1_000_000;
/// A client with more examples has the same ones several times.
const DISTINCT: u32 = 200;
/// The bound of a weight. It keeps all products in range.
const LIMIT: i128 = 1_000 * ONE as i128;

/// The intercept, and a slope for each feature, with 15 decimal places.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Model(pub(super) Vec<i64>);

impl Model {
    /// The mean of models, each weighted by its number of examples.
    pub(super) fn average(models: &[(u32, Self)]) -> Self {
        let total: i128 = models.iter().map(|(examples, _)| i128::from(*examples)).sum();
        let mean = |place: usize| {
            let terms = models.iter().map(|(n, model)| i128::from(*n) * i128::from(model.0[place]));
            (terms.sum::<i128>() / total) as i64
        };
        Self((0..models[0].1.0.len()).map(mean).collect())
    }
}

/// A model without features is a number in predicates.
impl Serialize for Model {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        if let [only] = self.0[..] { only.serialize(to) } else { self.0.serialize(to) }
    }
}

impl fmt::Display for Model {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let places = if self.0.len() == 1 { 6 } else { 2 };
        f.write_str(&few(self.0.iter().map(|weight| {
            let size = rounded(Millionths((weight.unsigned_abs() + BILLION / 2) / BILLION), places);
            format!("{}{size}", when(*weight < 0, "-"))
        })))
    }
}

/// The number with exactly that many decimal places, from one to six.
pub(super) fn rounded(number: Millionths, places: u32) -> String {
    let unit = 10_u64.pow(6 - places);
    decimal(number.0.saturating_add(unit / 2) / unit, places)
}

/// The raw data of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Examples {
    pub(super) count: u32,
    curvature: Millionths,
    /// In millionths: 1 for the intercept, the features, and the label.
    rows: Vec<Vec<i64>>,
}

impl Examples {
    /// Each client has slopes of its own, the same in every run. Features have at most the length 1, so a rate that suits
    /// the intercept suits the slopes. They come in opposite pairs, so the intercept is learned independently.
    pub(super) fn of(client: NodeId, data: &Dataset, features: u32) -> Self {
        let mut draw = Randomness::new(0).at(StreamId::new(Domain::Config, client.0, 0), 0);
        let mut uniform = || draw.below(2_000_001).cast_signed() - 1_000_000;
        let slopes: Vec<_> = (0..features).map(|_| 2_000_000 + uniform()).collect();
        let dot = |a: &[i64], b: &[i64]| a.iter().zip(b).map(|(a, b)| a * b).sum::<i64>();
        let mut rows = vec![];
        for left in (1..=data.examples.min(DISTINCT)).rev().step_by(2) {
            let x: Vec<_> = slopes.iter().map(|_| uniform()).collect();
            let x: Vec<_> = x.iter().map(|it| it * 1_000_000 / (dot(&x, &x).isqrt() + 1)).collect();
            for sign in if left == 1 { &[0][..] } else { &[1, -1] } {
                let label = data.optimum.0.cast_signed() + sign * dot(&x, &slopes) / 1_000_000;
                let features = x.iter().map(|it| sign * it);
                rows.push([1_000_000].into_iter().chain(features).chain([label]).collect());
            }
        }
        Self { count: data.examples, curvature: data.curvature, rows }
    }

    pub(super) fn loss(&self) -> Loss {
        let moments = matrix(self.rows[0].len(), |i, j| {
            let products = self.rows.iter().map(|row| i128::from(row[i] * row[j]));
            products.sum::<i128>() / self.rows.len() as i128
        });
        Loss { examples: self.count.into(), curvature: self.curvature.0.into(), moments }
    }
}

fn matrix(size: usize, entry: impl Fn(usize, usize) -> i128) -> Vec<Vec<i128>> {
    (0..size).map(|i| (0..size).map(|j| entry(i, j)).collect()).collect()
}

/// Half the mean squared error on some examples, times `curvature`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Loss {
    examples: i128,
    curvature: i128,
    /// The mean product of each two columns, with 12 decimal places. So a step need not visit each example.
    moments: Vec<Vec<i128>>,
}

impl Loss {
    /// The loss on all examples of at least one part.
    pub(super) fn pooled(parts: &[Self]) -> Self {
        let sum = |term: &dyn Fn(&Self) -> i128| parts.iter().map(term).sum::<i128>();
        let (examples, total) = (sum(&|it| it.examples), sum(&|it| it.examples * it.curvature));
        let share = |it: &Self| it.examples * it.curvature * 10_000 * MILLION / total;
        let mean = |i: usize, j: usize| sum(&|it| share(it) * it.moments[i][j]) / sum(&share);
        Self {
            examples,
            curvature: total / examples,
            moments: matrix(parts[0].moments.len(), mean),
        }
    }

    /// The mean of the model's error times a column. For the column of a weight, this is its gradient.
    fn error_times(&self, column: usize, model: &Model) -> i128 {
        let terms = model.0.iter().chain(&[-ONE]).zip(&self.moments[column]);
        terms.map(|(weight, moment)| i128::from(*weight) * moment).sum::<i128>() / MILLION.pow(2)
    }

    pub(super) fn of(&self, model: &Model) -> Millionths {
        let weights = model.0.iter().chain(&[-ONE]).enumerate();
        let terms = weights.map(|(i, it)| i128::from(*it) / MILLION * self.error_times(i, model));
        let twice = terms.sum::<i128>() / MILLION.pow(2) * self.curvature / MILLION.pow(2);
        Millionths(((twice.max(0) + 1) / 2).try_into().unwrap_or(u64::MAX))
    }

    /// `ClientUpdate` of algorithm 1, with all examples in one batch.
    pub(super) fn train(&self, mut model: Model, parameters: &Parameters) -> Model {
        let (stride, mut next) = (parameters.stride(self.curvature), model.clone());
        for _ in 0..parameters.steps {
            for (i, weight) in next.0.iter_mut().enumerate() {
                let change = stride * self.error_times(i, &model) / i128::from(ONE);
                *weight = (i128::from(model.0[i]) - change).clamp(-LIMIT, LIMIT) as i64;
            }
            std::mem::swap(&mut model, &mut next);
        }
        model
    }
}
