//! Single events and states as values and as text. All views take their words from here.

pub mod describe;
pub mod fault;
pub(crate) mod marks;
pub(crate) mod messages;
pub(super) mod network;
pub(crate) mod recorded_text;
pub(crate) mod row;
pub(crate) mod snapshot;
pub mod words;

pub use marks::{FaultWord, Mark, MarkKind, News, leads};
pub use messages::{Fate, Message, MessageLog};
pub use row::{Row, RowKind, SentRow};
pub use snapshot::{FlightView, NodeView, OperationView, WorldView};
