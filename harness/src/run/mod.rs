//! Running: makes one run of a case, and judges it. A folder imports only those above it in this table.
//!
//! | folder | job |
//! |---|---|
//! | `notation` | writes a protocol's values for people |
//! | `verdict` | holds the result of a run |
//! | `histories` | checks the clients' operations against a model |
//! | `spec` | describes a run as data |
//! | `protocol` | says what the harness knows about a protocol |
//! | `faults` | draws the random faults |
//! | `checks` | watches a run, judges it and measures it |
//! | `runner` | makes the run |

pub(crate) mod checks;
pub(crate) mod faults;
pub(crate) mod histories;
pub(crate) mod notation;
pub(crate) mod protocol;
pub(crate) mod runner;
pub(crate) mod spec;
pub(crate) mod verdict;
