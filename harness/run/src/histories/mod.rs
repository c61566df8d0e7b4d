//! The history of the clients' operations, and the models against which it is checked.

pub(crate) mod consistency;
pub(crate) mod history;
pub mod model;
pub(crate) mod reads;
pub(crate) mod replies;
pub(crate) mod service;
pub(crate) mod vacuity;

pub use consistency::HistoryCheck;
pub use history::{Judgement, MODELS, all_models, consistencies, judge_consistency, linearizable};
pub use reads::Reads;
