//! The clients' history in Jepsen's format, for `orrery check` and other checkers.

use std::collections::BTreeSet;
use std::io::Write;
use std::ops::RangeInclusive;

use orrery_check::formats::write_edn;
use orrery_check::record::RecordKind;
use orrery_explain::session::Session;

use super::ExportError;

/// The operations invoked in `range`, with the answers that arrived by its end.
pub(super) fn export(
    session: &dyn Session,
    range: RangeInclusive<u64>,
    out: &mut dyn Write,
) -> Result<(), ExportError> {
    let mut records = match (session.case(), session.marks().last()) {
        // The history comes from a second run, which must not go further than this one has.
        (Some(case), Some(last)) if !session.is_complete() => {
            let so_far = orrery_run::spec::Case { stop_at: last.time, ..case.clone() };
            session.reopen(&so_far)?.history()?
        }
        _ => session.history()?,
    };
    let mut open = BTreeSet::new();
    records.retain(|record| {
        let is_within = record.event.is_some_and(|event| range.contains(&event));
        match record.kind {
            RecordKind::Invoke => is_within && open.insert(record.process),
            RecordKind::Ok | RecordKind::Fail | RecordKind::Info => {
                is_within && open.remove(&record.process)
            }
        }
    });
    Ok(write_edn(&records, out)?)
}
