//! Words the main result of a run from the protocol's statistics, so that a report and `--json` cannot disagree.
//!
//! A *template* is a sentence with three kinds of gaps:
//!
//! - `<hops>` is the value of the statistic `hops`, with its unit and three digits: `1.74`, `22.3 ms`.
//! - `<stale%>` is a fraction as a percentage: `5.4%`.
//! - `[hop|hops]` is the singular or the plural, as the last value before it requires.

use std::collections::BTreeMap;

use crate::monitors::registration::{NoteEntry, ProtocolOf, Registration, Statistic};
use crate::monitors::words::{inflected, number, rough};
use crate::monitors::world_ref::WorldRef;
use crate::support::id::NodeId;
use crate::time::Duration;

/// The sentences of [`Registration::describe_outcome`], while they are being written.
#[derive(Debug)]
pub struct Results {
    statistics: &'static [Statistic],
    /// The value of each statistic; `None` if it does not apply to the run.
    values: Vec<Option<i64>>,
    sentences: Vec<String>,
}

impl Results {
    /// Measures the statistics of a run.
    pub fn of<R: Registration>(
        world: WorldRef<'_, R::Node>,
        notes: &[NoteEntry<ProtocolOf<R>>],
    ) -> Self {
        Self { statistics: R::STATISTICS, values: R::statistics(world, notes), sentences: vec![] }
    }

    /// The unscaled value of a statistic; `None` if it does not apply to the run.
    pub fn value(&self, name: &str) -> Option<i64> {
        self.measured(name).map(|(_, value)| value)
    }

    /// Whether a statistic applies to the run and is above zero.
    pub fn is_positive(&self, name: &str) -> bool {
        self.value(name).is_some_and(|value| value > 0)
    }

    /// Adds a sentence as it is.
    pub fn add(&mut self, sentence: impl Into<String>) {
        self.sentences.push(sentence.into());
    }

    /// Adds the filled template, unless one of its statistics does not apply to the run.
    pub fn fill(&mut self, template: &str) {
        self.sentences.extend(self.filled(template));
    }

    /// Like [`fill`](Self::fill), but only if the statistic `name` is above zero.
    pub fn fill_if_any(&mut self, name: &str, template: &str) {
        if self.is_positive(name) {
            self.fill(template);
        }
    }

    /// Like [`fill`](Self::fill), with the template `if_zero` if the statistic `name` is zero.
    pub fn fill_or(&mut self, name: &str, template: &str, if_zero: &str) {
        self.fill(if self.value(name) == Some(0) { if_zero } else { template });
    }

    /// The sentences, in the order in which they were added.
    pub fn finish(self) -> Vec<String> {
        self.sentences
    }

    fn measured(&self, name: &str) -> Option<(Statistic, i64)> {
        let index = self.statistics.iter().position(|statistic| statistic.name == name);
        debug_assert!(index.is_some(), "there is no statistic `{name}`");
        let index = index?;
        Some((self.statistics[index], (*self.values.get(index)?)?))
    }

    fn filled(&self, template: &str) -> Option<String> {
        let mut pieces = template.split('<');
        let mut sentence = pieces.next()?.to_string();
        for piece in pieces {
            let (name, words) = piece.split_once('>')?;
            let value = self.value_text(name)?;
            let count = if value == "1" { 1 } else { 2 };
            sentence.extend([value, inflected(words, count)]);
        }
        Some(sentence)
    }

    /// The text for the gap `<name>`.
    fn value_text(&self, name: &str) -> Option<String> {
        if let Some(fraction) = name.strip_suffix('%') {
            let (statistic, value) = self.measured(fraction)?;
            return Some(number(i128::from(value) * 100, statistic.scale) + "%");
        }
        let (Statistic { scale, unit, .. }, value) = self.measured(name)?;
        let as_duration = |unit: Duration| {
            let nanos = u128::from(value.unsigned_abs()) * u128::from(unit.as_nanos());
            let nanos = u64::try_from(nanos.checked_div(scale.into())?).ok()?;
            let sign = if value < 0 { "-" } else { "" };
            Some(format!("{sign}{}", rough(Duration::from_nanos(nanos))))
        };
        match unit {
            "ms" => as_duration(Duration::from_millis(1)),
            "s" => as_duration(Duration::from_secs(1)),
            "" | "%" => Some(number(value.into(), scale) + unit),
            _ => Some(format!("{} {unit}", number(value.into(), scale))),
        }
    }
}

/// Groups nodes by a value, such as their decision.
pub fn nodes_by<V: Ord>(values: impl IntoIterator<Item = (NodeId, V)>) -> BTreeMap<V, Vec<NodeId>> {
    let mut groups: BTreeMap<V, Vec<NodeId>> = BTreeMap::new();
    for (node, value) in values {
        let group = groups.entry(value).or_default();
        if let Err(index) = group.binary_search(&node) {
            group.insert(index, node);
        }
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    const STATISTICS: &[Statistic] = &[
        Statistic { name: "hops", scale: 1_000, unit: "", about: "" },
        Statistic { name: "wait", scale: 1_000_000, unit: "ms", about: "" },
    ];

    fn filled(template: &str, hops: i64, wait: Option<i64>) -> Option<String> {
        Results { statistics: STATISTICS, values: vec![Some(hops), wait], sentences: vec![] }
            .filled(template)
    }

    #[test]
    fn a_noun_follows_the_value_as_it_is_printed() {
        let texts = [0, 1_000, 1_001, 1_738, 12_345_600]
            .map(|hops| filled("<hops> [hop|hops]", hops, None).unwrap());
        assert_eq!(texts, ["0 hops", "1 hop", "1 hop", "1.74 hops", "12,346 hops"]);
    }

    #[test]
    fn values_have_their_units_and_a_missing_one_withholds_the_sentence() {
        let template = "<hops%> wait for <wait>";
        assert_eq!(filled(template, 54, Some(22_340_000)).unwrap(), "5.4% wait for 22.3 ms");
        assert_eq!(filled(template, -2, Some(1_500_000_000)).unwrap(), "-0.2% wait for 1.5 s");
        assert_eq!(filled(template, 54, None), None);
    }
}
