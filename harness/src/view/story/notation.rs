//! Lets a story write values as the reader's programming language does.

use orrery_sim::erased::AnyProtocol;
use orrery_sim::{Labelled, Protocol, Value};

type Label = fn(&<AnyProtocol as Protocol>::Config, Labelled<'_, AnyProtocol>) -> Option<String>;

/// It takes the place of the protocol's labels, and of the compact form of states.
#[derive(Clone, Copy, Debug)]
pub struct Notation {
    pub(super) label: Label,
    pub(super) value: fn(&Value) -> String,
}

impl Notation {
    /// `label` writes messages, notes and records, and `value` the parts of a node's state.
    pub const fn new(label: Label, value: fn(&Value) -> String) -> Self {
        Self { label, value }
    }

    /// The state with a text for each field, except for the lists that a figure draws as boxes.
    pub(super) fn fields(self, mut state: Value) -> Value {
        if let Value::Struct(_, fields) = &mut state {
            for (_, field) in fields.iter_mut().filter(|(_, it)| !matches!(it, Value::List(_))) {
                *field = Value::Text((self.value)(field));
            }
        }
        state
    }
}
