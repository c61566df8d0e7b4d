//! Scenarios: their file format with its errors and its schema, the catalogue, and the tokens that
//! repeat a run.
//!
//! Only the paths that Orrery's manual shows are stable. The other public items serve its other crates, and can change in any release.

#![forbid(unsafe_code)]

/// The README. Its example is tested here.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
pub struct Readme;

// A folder imports only those above it in this table, as `harness/tests/all/layers.rs` checks.
//
// | folder | what belongs there |
// |---|---|
// | `support` | usual words, exact numbers, text files, and the places of Orrery's own files |
// | `document` | a TOML document as a tree, its knobs, and errors with their places |
// | `format` | the keys of each table, and how cases and plan files are read and written |
// | `cases` | how a name, a file, a token or a lesson becomes a case: the catalogue, overrides and experiments |
// | `tools` | what commands make of whole scenarios: the worlds of hunts, known answers, golden digests, new files and the schema |
mod cases;
mod document;
mod format;
#[doc(hidden)]
pub mod internal;
mod support;
mod tools;

pub use cases::{lesson, topics};
#[doc(hidden)]
pub use support::usual;

pub use cases::catalogue::Catalogue;
pub use cases::overrides::{Override, OverrideError};
pub use cases::scenario::Scenario;
pub use cases::settings::{Choice, Number, Outcome, Setting};
pub use cases::token::{Resolved, Revised, Token, TokenError};
pub use document::error::{ScenarioError, ScenarioErrors};
pub use format::plan_file::{PlanFile, PlanFileError};
#[doc(hidden)]
pub use format::property_test::write_test_scenario;
#[doc(hidden)]
pub use format::saved::{read_test_failure, write_test_failure};
pub use orrery_sim::suggest::did_you_mean;
pub use support::digits::significant;
#[doc(hidden)]
pub use support::installed::installed_folder;
pub use support::sources::{git_address, local_sources};
pub use support::text::read_text;
pub use tools::answers::{Answer, AnswerRow, AnswerTable};
pub use tools::fitted::Fitted;
pub use tools::golden::Golden;
pub use tools::schema::schema;
pub use tools::starter::{
    starter_lesson, starter_protocol, starter_protocol_from, starter_scenario,
};
pub use tools::worlds::Worlds;
pub use tools::written::{WriteError, write_case};

pub use orrery_harness as harness;
pub use orrery_run::text::shell_word;

#[cfg(feature = "builtin")]
pub use orrery_registry::{bug_files, registry};
