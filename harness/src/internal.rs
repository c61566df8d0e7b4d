//! What only Orrery's other crates need. Nothing here is promised: it can change or go in any release.

pub use crate::find::hunt::coverage::is_still_growing;
pub use crate::find::sweep::report::{idle_cost, slowest_recovery};
pub use crate::run::runner::drawn::drawn_case;
pub use crate::run::runner::idle::Cost;
pub use crate::run::spec::case::DrawnSwarm;
pub use crate::run::spec::options::{Gauge, Position};
pub use crate::run::verdict::migrate::current_rule_name;
pub use crate::support::atomic_file::{
    NewFiles, check_writable, has_content, lock_file, write_file, write_under_free_name,
};
pub use crate::support::counting_writer::CountingWriter;
pub use crate::support::interrupt::{cancel_on_interrupt, set_signal_ignored};
pub use crate::support::memory::address_limit;
pub use crate::support::parallel::{Cutoff, try_seeds};
pub use crate::view::events::messages::{Fate, Message, MessageLog};
pub use crate::view::events::words::faults::describe_network;
pub use crate::view::report::harm::InnerViolation;
pub use crate::view::report::{Explained, Narrative, Page, Tone, labelled};
pub use crate::view::story_view::traffic::Traffic;
pub use crate::view::story_view::{
    Headline, Reception, Spread, UnitOutcome, UnitView, Walkthrough, WalkthroughBuilder,
};
