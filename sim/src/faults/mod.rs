//! Faults as data: plans, the predicates that trigger them, planted bugs, and their counts. `world` executes them.

pub mod bug;
pub mod buggify;
pub mod groups;
pub mod ledger;
pub mod plan;
pub mod predicate;
pub mod vocabulary;
