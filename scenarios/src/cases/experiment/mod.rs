//! A person's own experiment: the name of a protocol or a short file, with options such as `--crash leader@2s`.
//!
//! Each module rewrites the document before it is read, so the reader knows only the full format.
//!
//! A protocol declares its usual setting, its *base*, so that `orrery run raft --crash` needs no file. A short file is filled from that
//! base. A file with the key `format` is complete, and takes nothing from a base. A base stands in its protocol's registration
//! (`base.rs`), or is a file in `scenarios/bases` (`named_base.rs`).
//!
//! A recording holds the rewritten document, so a correction in these modules changes no recording. A token holds only the options,
//! and means what they mean today.

mod base;
mod blame;
mod fault;
pub(crate) mod fault_model;
mod file;
mod moments;
mod named;
mod named_base;
mod names;
mod no_effect;
mod plan;
mod remarks;
mod script;
pub(crate) mod short;
mod spans;
pub(crate) mod trial;
mod who;

use orrery_harness::Subject;

use crate::cases::scenario::Origin;
use crate::document::error::Problems;
use crate::document::tree::Tree;

pub(crate) use base::{inherit_before, starts_from_base};
pub(crate) use fault::{Kind as FaultKind, first_time};
pub(crate) use named_base::{ALGORITHM_KEYS, history_of_base};
pub(crate) use names::{builtin_registry, protocol_named, variant_named};

/// The key that asks for the protocol's usual random faults.
pub(crate) const RANDOM_FAULTS: &str = "random_faults";
/// The key of the node or role that a fault hits if it names none.
pub(crate) const VICTIM: &str = "victim";
/// The key of the predicate at which a fault happens if it names no time.
pub(crate) const AT_WORK_KEY: &str = "at_work";

/// Adds the protocol's base to a document without knobs, and turns its short faults into items of its plan.
pub(crate) fn complete(
    document: &mut Tree,
    subject: Option<&Subject>,
    origin: Origin,
    problems: &mut Problems,
) {
    short::copy_misnamed(document);
    let mut faults = fault::read_all(document, problems);
    faults.retain(|fault| !fault.is_empty() || origin.kept_empty_faults());
    base::inherit(document, subject, fault::last_time(&faults), problems);
    crate::cases::adaptive::complete(document, subject);
    if starts_from_base(document) {
        short::restart_crashed_roles(document);
    }
    plan::add(document, &faults, subject, origin, problems);
    if origin == Origin::Typed {
        problems.refuse_tolerated_arguments();
    }
}
