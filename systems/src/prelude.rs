//! What computation, learning and ledgers share: imports, declarations, bounds of settings, random decisions and fractions.

pub(crate) use std::{collections::BTreeMap, fmt, ops::RangeInclusive, sync::Arc};

pub(crate) use schemars::JsonSchema;
pub(crate) use serde::{Deserialize, Serialize};

pub(crate) use orrery_protocols::easy_bugs;
pub(crate) use orrery_protocols::figure::{author, few, listed, when};
pub(crate) use orrery_protocols::kit::{Facts, Invariant, count, label, sent, successor, time};
pub(crate) use orrery_sim::figure::{Cell, Combine, Slot, Stage, Tone};
pub(crate) use orrery_sim::registration::{NoteEntry, Statistic};
pub(crate) use orrery_sim::{
    Bug, Context, Duration, DurationRange, Labelled, Law, LocalTime, Millionths, Monitor, Node,
    NodeId, Probability, Protocol, Registration, Sketch, Start, Step, Vocabulary, WorldRef,
};

/// Declares a protocol without clients, and its `Ctx`. It uses the caller's `Parameters`, `Message` and `Note`.
macro_rules! protocol {
    ($name:ident, timers: $timer:ty, records: $record:ty, $about:literal) => {
        #[doc = $about]
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $name;

        type Ctx<'a> = Context<'a, $name>;

        impl Protocol for $name {
            type Config = Arc<Parameters>;
            type Message = Message;
            type Timer = $timer;
            type Record = $record;
            type Note = Note;
            type Operation = ();
            type Output = ();
        }
    };
}

/// Declares the `Parameters` that a scenario may set, each with its default.
macro_rules! parameters {
    ($($(#[$doc:meta])* $scope:vis $name:ident: $type:ty = $default:expr,)+) => {
        /// What a scenario may set.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields, default)]
        pub struct Parameters { $($(#[$doc])* $scope $name: $type,)+ }

        impl Default for Parameters {
            fn default() -> Self { Self { $($name: $default,)+ } }
        }
    };
}

/// Declares messages or notes. A variant prints as its name and the format after it. `KINDS` lists the names.
macro_rules! labelled {
    ($name:ident: $($(#[$doc:meta])* $kind:ident $({ $($field:ident: $type:ty),+ })? $($facts:literal)?,)+) => {
        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        pub enum $name { $($(#[$doc])* $kind $({ $($field: $type),+ })?,)+ }

        impl $name {
            pub(crate) const KINDS: &[&str] = &[$(stringify!($kind)),+];
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self {
                    $(Self::$kind $({ $($field),+ })? => {
                        $($(let _ = $field;)+)?
                        f.write_str(stringify!($kind))?;
                        $(write!(f, " {}", format_args!($facts))?;)?
                    })+
                }
                Ok(())
            }
        }
    };
}
pub(crate) use {labelled, parameters, protocol};

/// The scale of a [`fraction`].
pub(crate) const BILLION: u64 = 1_000_000_000;

/// The bounds of a setting that is the length of a timer.
pub(crate) const TIMER: RangeInclusive<Duration> =
    Duration::from_millis(1)..=Duration::from_secs(3_600);

/// Refuses a setting outside of `range`.
pub(crate) fn within<T: Copy + fmt::Display + PartialOrd>(
    key: &str,
    value: T,
    range: RangeInclusive<T>,
) -> Result<(), String> {
    let (least, most) = range.into_inner();
    if least <= value && value <= most {
        return Ok(());
    }
    Err(format!("`{key}` is {value}: write a value from {least} to {most}"))
}

/// Reads a probability. The whole numbers 0 and 1 are accepted too.
pub(crate) fn probability<'de, D: serde::Deserializer<'de>>(
    from: D,
) -> Result<Probability, D::Error> {
    let written = serde_json::Value::deserialize(from)?.to_string();
    written.trim_matches('"').parse().map_err(serde::de::Error::custom)
}

/// Draws whether an event of this probability happens.
pub(crate) fn happens<P: Protocol>(probability: Probability, ctx: &mut Context<'_, P>) -> bool {
    !probability.is_never() && probability.holds(ctx.below(1 << 32) as u32)
}

/// A statistic with nine decimal places.
pub(crate) const fn fraction(name: &'static str, about: &'static str) -> Statistic {
    Statistic { name, scale: BILLION, unit: "", about }
}

/// The value of a [`fraction`], rounded to the nearest. `None` if `whole` is 0.
pub(crate) fn ratio(part: usize, whole: usize) -> Option<i64> {
    let (part, whole) = (part as u128, whole as u128);
    (part * u128::from(BILLION) + whole / 2).checked_div(whole)?.try_into().ok()
}

/// One configuration for each node. All point to the same copy of the parameters.
pub(crate) fn shared<T: Clone>(parameters: &T, nodes: u32) -> Vec<Arc<T>> {
    std::iter::repeat_n(Arc::new(parameters.clone()), nodes as usize).collect()
}
