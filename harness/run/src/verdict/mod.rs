//! The result of a run: its report, its failure, and what became of each property.

pub(crate) mod answers;
pub(crate) mod fact;
pub(crate) mod failure;
pub(crate) mod migrate;
pub(crate) mod node_protocol;
pub(crate) mod properties;
pub(crate) mod report;
pub(crate) mod rows;
pub mod safety;

pub use answers::{Answer, Answers, Question, Status};
pub use fact::{Fact, is_output, place_of_call, verbatim};
pub use failure::{Failure, FailureKind, FailureTitle, GOAL_NOT_REACHED, HISTORY, LINEARIZABILITY};
pub use migrate::current_rule_name;
pub use node_protocol::is_same_rule;
pub use properties::{PropertyKind, PropertyResult, PropertyStatus, Recovery};
pub use report::{GoalReport, Measured, Report, Verdict};
pub use rows::{Marks, plain_facts, titled_rows, unmarked_verdict, verdict_rows};
