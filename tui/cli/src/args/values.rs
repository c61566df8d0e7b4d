//! Values of options that are parsed from text.

use std::str::FromStr;

use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use orrery_debugger::export::Format;
use orrery_search::sweep::Shard;

/// The most threads of a command. A system soon refuses to start many more.
const MAX_JOBS: u64 = 4_096;

/// Reads the value of `--jobs`.
pub(crate) fn jobs(least: u64) -> impl TypedValueParser<Value = usize> {
    clap::builder::RangedU64ValueParser::new().range(least..=MAX_JOBS)
}

/// Reads the value of `--jobs` where 0 has no meaning.
#[cfg(feature = "course")]
pub(crate) fn nonzero_jobs() -> impl TypedValueParser<Value = std::num::NonZero<usize>> {
    jobs(1).try_map(std::num::NonZero::try_from)
}

/// Reads the format of an export.
pub(crate) fn format() -> impl TypedValueParser<Value = Format> {
    let offered = Format::ALL.map(|format| {
        let (name, summary) = format.name_and_summary();
        PossibleValue::new(name).help(summary)
    });
    PossibleValuesParser::new(offered).map(|name| {
        let named = Format::ALL.into_iter().find(|format| format.name_and_summary().0 == name);
        named.expect("the parser accepts only these names")
    })
}

/// The part of a sweep to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ShardChoice {
    /// The one that the environment of the process names.
    Auto,
    /// This one.
    Own(Shard),
}

impl FromStr for ShardChoice {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == "auto" { Ok(Self::Auto) } else { text.parse().map(Self::Own) }
    }
}

/// A half-open range of seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Seeds(pub std::ops::Range<u64>);

impl FromStr for Seeds {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let number = |text: &str| text.replace('_', "").parse::<u64>().ok();
        let range = text.split_once("..").and_then(|(from, to)| Some(number(from)?..number(to)?));
        match range {
            None => Err(String::from("write two numbers, as in 0..1000")),
            Some(range) if range.end <= range.start => Err(format!(
                "the range is empty: the second number must be greater, as in {}..{}",
                range.start,
                range.start.saturating_add(1_000)
            )),
            Some(range) => Ok(Self(range)),
        }
    }
}
