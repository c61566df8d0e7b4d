//! The imports and declarations that computation, learning and ledgers share.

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

pub(crate) use crate::numbers::{BILLION, check_range, decimal, decimal_in, happens, ratio};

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
        /// The parameters that a scenario may set.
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

/// The bounds of a setting that is the length of a timer.
pub(crate) const TIMER: RangeInclusive<Duration> =
    Duration::from_millis(1)..=Duration::from_secs(3_600);

/// One configuration for each node. All point to the same copy of the parameters.
pub(crate) fn shared<T: Clone>(parameters: &T, nodes: u32) -> Vec<Arc<T>> {
    std::iter::repeat_n(Arc::new(parameters.clone()), nodes as usize).collect()
}
