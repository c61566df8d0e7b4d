//! Actions on clocks and disks, whose keys differ from the parts of the action.

use serde_json::Value as Json;

use orrery_sim::plan::{Action, DiskFault};

use crate::document::error::Problems;
use crate::document::tree::Tree;
use crate::format::keys;

use super::super::ReadContext;
use super::super::fields::{Fields, boolean, drift, needed, signed_duration, whole};
use super::parts::word;
use super::target::target;

const CLOCK_HELP: &str = "write `{ node = \"n1\", drift = \"200ppm\" }`, `{ node = \"n1\", freeze = true }`, \
    or `{ node = \"n1\", jump = \"-5s\" }` for its wall clock";

/// `{ node = "n1" }` with one of `drift`, `freeze` and `jump`.
pub(super) fn clock(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Action<Json>> {
    let mut fields = Fields::of(tree, "`clock`", problems)?;
    let node = needed(&mut fields, "node", tree, CLOCK_HELP, problems);
    let (rate, freeze, jump) = (fields.get("drift"), fields.get("freeze"), fields.get("jump"));
    fields.finish(&keys::CLOCK_ACTION.names, problems);
    let node = node.and_then(|tree| target(tree, context, problems));
    match (rate, freeze, jump) {
        (Some(rate), None, None) => {
            let ppb = drift(rate, problems);
            Some(Action::ClockRate { node: node?, ppb: ppb? })
        }
        (None, Some(freeze), None) => {
            let is_frozen = boolean(freeze, problems)?;
            if !is_frozen {
                let help = "write `drift = \"0ppm\"` to remove the drift";
                problems
                    .push(freeze.problem("this says only what the clock does not do").help(help));
                return None;
            }
            Some(Action::ClockRate { node: node?, ppb: -1_000_000_000 })
        }
        (None, None, Some(jump)) => {
            let by = signed_duration(jump, problems);
            Some(Action::ClockJump { node: node?, by: by? })
        }
        _ => {
            let message = "this is not exactly one of `drift`, `freeze` and `jump`";
            problems.push(tree.problem(message).help(CLOCK_HELP));
            None
        }
    }
}

/// The faults of disks, by their word in files.
pub(super) const DISK_FAULTS: [(&str, DiskFault); 6] = [
    ("stall", DiskFault::Stall),
    ("full", DiskFault::Full),
    ("error", DiskFault::Error),
    ("lie", DiskFault::Lie),
    ("corrupt", DiskFault::Corrupt(None)),
    ("misdirect", DiskFault::Misdirect(None)),
];

/// `{ node = "n1", fault = "corrupt", record = 3 }`.
pub(super) fn disk(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Action<Json>> {
    const HELP: &str = "write `disk = { node = \"n1\", fault = \"stall\" }`";
    let mut fields = Fields::of(tree, "`disk`", problems)?;
    let node = needed(&mut fields, "node", tree, HELP, problems);
    let fault = needed(&mut fields, "fault", tree, HELP, problems);
    let record_tree = fields.get("record");
    fields.finish(&keys::DISK_ACTION.names, problems);
    let node = node.and_then(|tree| target(tree, context, problems));
    if let Some(tree) = fault.filter(|tree| tree.as_text() == Some("mend")) {
        problems.push(tree.problem("a repair is not a fault").help("write `mend = \"n1\"`"));
        return None;
    }
    let fault = fault.and_then(|tree| word(tree, &DISK_FAULTS, "fault", problems));
    let record = record_tree.and_then(|tree| whole::<u64>(tree, 0, problems));
    let fault = match (fault?, record_tree) {
        (fault, None) => fault,
        (DiskFault::Corrupt(_), Some(_)) => DiskFault::Corrupt(Some(record?)),
        (DiskFault::Misdirect(_), Some(_)) => DiskFault::Misdirect(Some(record?)),
        (
            DiskFault::Stall
            | DiskFault::Full
            | DiskFault::Error
            | DiskFault::Lie
            | DiskFault::Answer
            | DiskFault::Mend,
            Some(tree),
        ) => {
            let help = "leave `record` out; only `corrupt` and `misdirect` affect one record";
            problems.push(tree.problem("this fault affects the whole disk").help(help));
            return None;
        }
    };
    Some(Action::Disk { node: node?, fault })
}

/// `"n1"`: repairs its disk.
pub(super) fn mend(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Action<Json>> {
    Some(Action::Disk { node: target(tree, context, problems)?, fault: DiskFault::Mend })
}

/// `"n1"`: makes its disk answer the earliest open sync.
pub(super) fn sync(
    tree: &Tree,
    context: &ReadContext<'_>,
    problems: &mut Problems,
) -> Option<Action<Json>> {
    Some(Action::Disk { node: target(tree, context, problems)?, fault: DiskFault::Answer })
}
