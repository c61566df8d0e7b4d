//! Reads the keys of one part. A value that is wrong reads as absent, and [`Keys::finish`] reports the first mistake.
//! Messages have the form `what is wrong: how to correct it`.

use std::ops::RangeInclusive;

use serde::Deserialize;
use serde_json::{Map, Value as Json};

use orrery_sim::suggest::did_you_mean;
use orrery_sim::text::quoted_list;
use orrery_sim::{Duration, Law, Millionths, Probability};

/// One, in millionths.
pub(super) const MILLION: u64 = Millionths::ONE.0;
/// The limit that a file writes as `"unlimited"`.
pub(super) const UNLIMITED: u64 = u64::MAX;
/// The longest duration. Multiples of it must fit a clock.
pub(super) const LONGEST: Duration = Duration::from_secs(10_000_000);

const SIZES: [(&str, u64); 4] = [("kB", 1_000), ("MB", 1_000_000), ("GB", 1_000_000_000), ("B", 1)];

type Table = Map<String, Json>;

pub(super) struct Keys<'a> {
    /// What the table describes, as in ``the server `web` ``.
    place: String,
    table: &'a Table,
    /// The table that provides the keys which this one lacks.
    defaults: Option<&'a Table>,
    known: Vec<&'static str>,
    mistake: Option<String>,
}

impl<'a> Keys<'a> {
    pub(super) const fn new(place: String, table: &'a Table) -> Self {
        Self { place, table, defaults: None, known: vec![], mistake: None }
    }

    /// The value of a key. `"none"` counts as absent, so that a knob can switch a key off.
    pub(super) fn get(&mut self, key: &'static str) -> Option<&'a Json> {
        if !self.known.contains(&key) {
            self.known.push(key);
        }
        let value = self.table.get(key).or_else(|| self.defaults?.get(key))?;
        (value != "none").then_some(value)
    }

    /// Notes a mistake if `is_wrong`. The text continues the name of the part.
    pub(super) fn refuse(&mut self, is_wrong: bool, text: &str) {
        if is_wrong && self.mistake.is_none() {
            self.mistake = Some(format!("{} {text}", self.place));
        }
    }

    /// Refuses a table that has both keys.
    pub(super) fn exclude(&mut self, one: &'static str, other: &'static str) {
        let has_both = self.get(one).is_some() && self.get(other).is_some();
        self.refuse(has_both, &format!("has both `{one}` and `{other}`: remove one of them"));
    }

    /// Refuses a table that has `key` without `needed`.
    pub(super) fn depend(&mut self, key: &'static str, needed: &'static str) {
        let is_alone = self.get(key).is_some() && self.get(needed).is_none();
        self.refuse(is_alone, &format!("has `{key}` but no `{needed}`: add it, or remove `{key}`"));
    }

    /// Refuses a table without `key`.
    pub(super) fn require(&mut self, key: &'static str, example: &str) {
        let is_absent = self.get(key).is_none();
        self.refuse(is_absent, &format!("has no `{key}`: write one, as in `{key} = {example}`"));
    }

    /// The value of a key as `parse` reads it. `wanted` describes the values that it accepts.
    pub(super) fn read<T>(
        &mut self,
        key: &'static str,
        wanted: &str,
        parse: impl FnOnce(&'a Json) -> Option<T>,
    ) -> Option<T> {
        let value = self.get(key)?;
        let parsed = parse(value);
        if parsed.is_none() {
            let shown = value.to_string().replace(": ", " ");
            self.refuse(true, &format!("cannot have `{key} = {shown}`: write {wanted}"));
        }
        parsed
    }

    pub(super) fn count(&mut self, key: &'static str, range: RangeInclusive<u64>) -> Option<u64> {
        let wanted = format!("a whole number from {} to {}", range.start(), range.end());
        self.read(key, &wanted, |value| whole(value).filter(|count| range.contains(count)))
    }

    /// A count from `least` on, or [`UNLIMITED`].
    pub(super) fn limit(&mut self, key: &'static str, least: u64) -> Option<u64> {
        let wanted = format!("a whole number from {least} to {MILLION}, or \"unlimited\"");
        self.read(key, &wanted, |value| {
            let count = whole(value).filter(|count| (least..=MILLION).contains(count));
            count.or((value == "unlimited").then_some(UNLIMITED))
        })
    }

    /// A decimal or a percentage, in millionths.
    pub(super) fn number(&mut self, key: &'static str, range: RangeInclusive<u64>) -> Option<u64> {
        let (least, most) = (Millionths(*range.start()), Millionths(*range.end()));
        let wanted = format!("a number from {least} to {most}, with at most six decimals");
        self.read(key, &wanted, |value| millionths(value).filter(|number| range.contains(number)))
    }

    pub(super) fn chance(&mut self, key: &'static str) -> Option<Probability> {
        let wanted = "a probability, as in \"5%\" or 0.05";
        self.read(key, wanted, |value| text(value).parse().ok())
    }

    pub(super) fn duration(&mut self, key: &'static str) -> Option<Duration> {
        self.read(key, &format!("a duration up to {LONGEST}, as in \"150ms\""), duration)
    }

    /// A duration above zero.
    pub(super) fn period(&mut self, key: &'static str) -> Option<Duration> {
        let wanted = format!("a duration above 0s and up to {LONGEST}, as in \"150ms\"");
        self.read(key, &wanted, |value| duration(value).filter(|time| Duration::ZERO < *time))
    }

    pub(super) fn law(&mut self, key: &'static str) -> Option<Law> {
        let wanted = "a duration or a distribution, as in \"10ms\" or { exponential = \"10ms\" }";
        self.read(key, wanted, |value| match duration(value) {
            Some(time) => Some(Law::Constant(time)),
            None => Law::deserialize(value).ok().filter(|law| law.check().is_ok()),
        })
    }

    /// A size in bytes.
    pub(super) fn size(&mut self, key: &'static str) -> Option<u64> {
        self.read(key, "a size in B, kB, MB or GB up to 1000GB, as in \"64kB\"", |value| {
            let text = value.as_str()?;
            let unit = |(name, bytes)| Some((text.strip_suffix(name)?, bytes));
            let (number, unit) = SIZES.into_iter().find_map(unit)?;
            let number = u128::from(number.parse::<Millionths>().ok()?.0);
            let bytes = u64::try_from(number * u128::from(unit) / u128::from(MILLION)).ok()?;
            (bytes <= MILLION * MILLION).then_some(bytes)
        })
    }

    pub(super) fn flag(&mut self, key: &'static str) -> Option<bool> {
        self.read(key, "true or false", Json::as_bool)
    }

    pub(super) fn word<T: Copy>(&mut self, key: &'static str, words: &[(&str, T)]) -> Option<T> {
        let wanted = format!(
            "one of {}",
            quoted_list(&words.iter().map(|(word, _)| *word).collect::<Vec<_>>())
        );
        self.read(key, &wanted, |value| {
            let written = value.as_str()?;
            let found = words.iter().find(|(word, _)| word.eq_ignore_ascii_case(written));
            found.map(|(_, meaning)| *meaning)
        })
    }

    /// Reads the table under `key`.
    pub(super) fn table<T>(
        &mut self,
        key: &'static str,
        read: impl FnOnce(&mut Self) -> T,
    ) -> Option<T> {
        let table = self.read(key, "a table, as in { .. }", Json::as_object)?;
        Some(self.inner(key, table, None, read))
    }

    /// Reads each table of the list under `key`.
    pub(super) fn tables<T>(
        &mut self,
        key: &'static str,
        mut read: impl FnMut(&mut Self) -> T,
    ) -> Vec<T> {
        let tables: Option<Vec<_>> = self.read(key, "a list of tables, as in [{ .. }]", |value| {
            value.as_array()?.iter().map(Json::as_object).collect()
        });
        tables.into_iter().flatten().map(|table| self.inner(key, table, None, &mut read)).collect()
    }

    /// Reads a table under `key` that inherits the keys of this one.
    pub(super) fn heir<T>(
        &mut self,
        key: &'static str,
        table: &'a Table,
        read: impl FnOnce(&mut Self) -> T,
    ) -> T {
        self.inner(key, table, Some(self.table), read)
    }

    fn inner<T>(
        &mut self,
        key: &str,
        table: &'a Table,
        defaults: Option<&'a Table>,
        read: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let mut keys = Self { defaults, ..Self::new(format!("`{key}` of {}", self.place), table) };
        let value = read(&mut keys);
        self.mistake = self.mistake.take().or(keys.finish().err());
        value
    }

    /// An unknown key is reported first, because a misspelled key causes other mistakes.
    pub(super) fn finish(self) -> Result<(), String> {
        match self.table.keys().find(|key| !self.known.contains(&key.as_str())) {
            Some(key) => Err(format!(
                "{} has no key `{key}`: {}",
                self.place,
                did_you_mean(key, &self.known, "keys")
            )),
            None => self.mistake.map_or(Ok(()), Err),
        }
    }
}

/// A text as it is, and a number as its decimal digits.
fn text(value: &Json) -> String {
    match (value.as_str(), value.as_f64()) {
        (Some(text), _) => text.trim().into(),
        (None, Some(number)) => number.to_string(),
        (None, None) => String::new(),
    }
}

pub(super) fn whole(value: &Json) -> Option<u64> {
    text(value).parse().ok()
}

pub(super) fn millionths(value: &Json) -> Option<u64> {
    let text = text(value);
    let (number, divisor) = text.strip_suffix('%').map_or((&*text, 1), |number| (number, 100));
    let Millionths(number) = number.parse().ok()?;
    number.is_multiple_of(divisor).then_some(number / divisor)
}

/// A plain number counts seconds.
pub(super) fn duration(value: &Json) -> Option<Duration> {
    let text = text(value);
    text.parse().or_else(|_| format!("{text}s").parse()).ok().filter(|time| *time <= LONGEST)
}
