//! Judges a `history.edn` that Maelstrom has written.
//!
//! Such a file has Jepsen's operations, not messages, and names no nodes. `orrery-check` reads those of `lin-kv` and of
//! transactions as they are. The others are turned back into requests and replies, and get the rules of [`Test::judge`].

mod kafka;
mod read;

use std::io::Read;

use orrery_check::file::{self, Asked, FileError, Judged};
use orrery_check::finding::WindowOperation;
use orrery_check::formats::Reader;
use orrery_check::linearizability::{Detail, Examined, examine_records};
use orrery_check::record::{Place, ReadError, Record, RecordKind};
use orrery_check::subject::{Options, subject};
use orrery_check::transactions::{LIST_APPEND, RW_REGISTER};
use orrery_check::{Clock, Explanation, Fact, OperationId, ProcessId, Report, Unknown, Witness};

use crate::check::{call, describe, is_update};
use crate::json::{entries, kind, list};
use crate::settings::BILLION;
use crate::{Extent, Finding, Moment, Operation, Outcome, Test, Violation, Workload, isolation};

use read::Recorded;

/// The setting for the seconds between the last update and the final reads.
const SETTLE: &str = "settle";
/// The place of an error in the options.
const START: Place = Place { line: 1, column: 1 };

/// Describes the histories of a workload in one line.
pub const fn summary(workload: Workload) -> &'static str {
    match workload {
        Workload::Echo => {
            "Maelstrom's workload with `echo VALUE`. Each value must return unchanged."
        }
        Workload::UniqueIds => "Maelstrom's workload with `generate`. No id may be returned twice.",
        Workload::Broadcast => {
            "Maelstrom's workload with `broadcast VALUE` and `read`. A read without a mark counts as final after the seconds of the setting `settle`, by default 10."
        }
        Workload::GSet | Workload::GCounter | Workload::PnCounter => {
            "Maelstrom's workload with `add VALUE` and `read`. The setting `settle` is as for `broadcast`."
        }
        Workload::LinKv => {
            "Maelstrom's workload with `read [k v]`, `write [k v]` and `cas [k [expected new]]`. Each key is a `cas-register`."
        }
        Workload::Kafka => {
            "Maelstrom's workload with `send`, `poll`, `assign` and `crash`. The setting `settle` is as for `broadcast`."
        }
        Workload::TxnListAppend => {
            "Maelstrom's workload for `list-append`, with Maelstrom's names of the isolation levels."
        }
        Workload::TxnRwRegister => {
            "Maelstrom's workload for `rw-register`, with Maelstrom's names of the isolation levels."
        }
    }
}

/// Returns the consistencies that can be checked for a workload. The first is the default.
pub fn consistencies(workload: Workload) -> Vec<&'static str> {
    match workload {
        Workload::Echo => vec!["exact"],
        Workload::UniqueIds => vec!["unique"],
        Workload::Broadcast | Workload::GSet | Workload::GCounter | Workload::PnCounter => {
            vec!["eventual"]
        }
        Workload::LinKv => vec!["linearizable", "sequential"],
        Workload::Kafka => vec!["ordered"],
        Workload::TxnListAppend | Workload::TxnRwRegister => isolation::models(),
    }
}

/// Reads and judges a history of this workload. The model in `asked` is ignored.
///
/// # Errors
/// Returns an error if the file is no history of this workload, or if an option does not suit it.
pub fn judge(input: impl Read, workload: Workload, asked: &Asked) -> Result<Judged, FileError> {
    examine(input, workload, asked).map(|(judged, _)| judged)
}

/// Like [`judge`], but also returns a violation of linearizability in plain words.
///
/// # Errors
/// Those of [`judge`].
pub fn examine(
    input: impl Read,
    workload: Workload,
    asked: &Asked,
) -> Result<(Judged, Vec<Fact>), FileError> {
    let options = &asked.options;
    let consistency = options.consistency_among(&consistencies(workload))?;
    let mut facts = Vec::new();
    let judged = file::judge_with(input, asked, workload.name(), consistency, |records| {
        let level = || isolation::level(consistency).map_err(|why| ReadError::new(START, why));
        let (model, level) = match workload {
            Workload::LinKv => ("cas-register", consistency),
            Workload::TxnListAppend => (LIST_APPEND, level()?),
            Workload::TxnRwRegister => (RW_REGISTER, level()?),
            _ => return by_rules(records, workload, options),
        };
        let options = Options { consistency: Some(level.to_owned()), ..options.clone() };
        let examined = by_model(records, model, &options)?;
        facts = examined.facts;
        Ok(examined.report)
    })?;
    Ok((judged, facts))
}

fn by_model(
    records: &mut Reader<'_>,
    model: &str,
    options: &Options,
) -> Result<Examined, ReadError> {
    let mut has_read = false;
    let mut records =
        records.inspect(|record| has_read |= record.as_ref().is_ok_and(is_answered_read));
    let checker = subject(model).expect("these models exist");
    let mut examined = examine_records(checker, &mut records, options, Detail::Explanation)?;
    let report = &mut examined.report;
    // A model accepts clients that only write, but these workloads always read.
    if report.holds() && !has_read {
        *report = Report::new(
            orrery_check::Finding::Unknown(Unknown::NoneObserved),
            report.operations,
            report.keys,
            report.steps,
        );
    }
    Ok(examined)
}

fn is_answered_read(record: &Record) -> bool {
    let steps = record.value.list().unwrap_or_default().iter();
    let mut names = steps.filter_map(|step| step.list()?.first()?.name());
    record.kind == RecordKind::Ok
        && (matches!(&*record.function, "read" | "cas") || names.any(|name| name == "r"))
}

fn by_rules(
    records: &mut Reader<'_>,
    workload: Workload,
    options: &Options,
) -> Result<Report, ReadError> {
    options.without_initial("the nodes of a workload begin empty")?;
    let settles = !matches!(workload, Workload::Echo | Workload::UniqueIds);
    options.only_settings(if settles { &[SETTLE] } else { &[] })?;
    let mut test = Test::new(workload, 1);
    if let Some(seconds) = options.setting_int(SETTLE)? {
        let negative = |_| ReadError::new(START, "`settle` is a number of seconds, from 0");
        test.settle = u64::try_from(seconds).map_err(negative)?.saturating_mul(BILLION).max(1);
    }
    let recorded = read::read(records, &test)?;
    let healed_at = records.faults().iter().try_fold(0, |last, fault| Some(fault.to?.max(last)));
    let operations = &recorded.operations;
    let report = |finding| Report::new(finding, operations.len(), 1, operations.len() as u64);
    if !operations.iter().any(Operation::is_ok) {
        return Ok(report(orrery_check::Finding::Unknown(Unknown::NoneCompleted)));
    }
    let finding = match finding(test, &recorded, healed_at) {
        Finding::Holds => orrery_check::Finding::Holds(Witness::NoPattern {
            patterns: patterns(workload).to_vec(),
            completed: operations.iter().filter(|operation| operation.is_ok()).count(),
            counts: recorded.omits_polls.then(|| String::from("the file omits what the final polls returned, so each log was checked up to its last polled offset")),
        }),
        Finding::Unknown(why) => orrery_check::Finding::Unknown(Unknown::Ambiguous(why)),
        Finding::Violated(violation) => {
            orrery_check::Finding::Violated(Box::new(explanation(workload, &recorded, &violation)))
        }
    };
    Ok(report(finding))
}

fn finding(mut test: Test, recorded: &Recorded, mut healed_at: Option<u64>) -> Finding {
    let operations = &recorded.operations;
    let last_update = operations.iter().rfind(|operation| is_update(operation));
    let updated_at = last_update.map_or(0, |update| update.invoked.time);
    if let Some(time) = recorded.first_final {
        // The rules take a read as final by its time, so the mark becomes a time.
        test.settle = time.saturating_sub(updated_at).max(1);
        healed_at = Some(0);
    }
    let finding = test.judge(operations, Extent::Whole { healed_at });
    let has_messages =
        |poll: &Operation| entries(&poll.reply()["msgs"]).any(|(_, log)| !list(log).is_empty());
    if matches!(finding, Finding::Unknown(_))
        && recorded.omits_polls
        && operations.iter().any(has_messages)
    {
        return test.judge(operations, Extent::Prefix);
    }
    if finding != Finding::Holds || !test.workload.operations().contains(&"read") {
        return finding;
    }
    // Each final read may be the only one of its node, so all must have an answer.
    let final_from = updated_at.max(healed_at.unwrap_or(0)).saturating_add(test.settle);
    let is_final =
        |read: &&Operation| kind(&read.request) == "read" && read.invoked.time >= final_from;
    let mut finals = operations.iter().filter(is_final).peekable();
    if finals.peek().is_none() {
        return Finding::Unknown(format!(
            "there is no final read, so updates may be lost: a read is final if it has `:final? true`, \
             or begins `{SETTLE}` seconds after the last update and fault"
        ));
    }
    finals.find(|read| !read.is_ok()).map_or(Finding::Holds, |read| {
        Finding::Unknown(format!(
            "the final read of p{} has no result, so its node may lack updates",
            read.client
        ))
    })
}

/// Returns what the rules of a workload look for.
const fn patterns(workload: Workload) -> &'static [&'static str] {
    match workload {
        Workload::Echo => &["changed echoes", "missing echoes"],
        Workload::UniqueIds => &["duplicated ids"],
        Workload::GCounter | Workload::PnCounter => &["lost adds", "impossible sums"],
        Workload::Kafka => &["lost", "unexpected", "duplicated", "skipped", "reordered"],
        _ => &["lost", "unexpected"],
    }
}

/// Returns a violation in the form of `orrery-check`. Its window has the operations that its facts describe.
fn explanation(workload: Workload, recorded: &Recorded, violation: &Violation) -> Explanation {
    let Violation { rule, facts, .. } = violation;
    let operations = (0..).zip(&recorded.operations);
    let named = operations.filter(|(_, operation)| facts.contains(&describe(operation)));
    Explanation {
        rule: workload.name(),
        key: None,
        operations: recorded.operations.len(),
        pattern: "wrong-reply",
        sentence: format!("The history violates `{rule}`: {}.", facts[0]),
        window: named
            .map(|(id, operation)| shown(OperationId(id), operation, recorded.clock))
            .collect(),
        is_minimal: true,
        stuck: None,
        edges: Vec::new(),
        conflict: None,
    }
}

fn shown(id: OperationId, operation: &Operation, clock: Clock) -> WindowOperation {
    let moment = |Moment { time, position, .. }| orrery_check::Moment {
        time,
        clock,
        position,
        node: None,
        event: None,
    };
    WindowOperation {
        id,
        process: ProcessId(operation.client.into()),
        description: call(operation),
        outcome: match (&operation.outcome, operation.ended) {
            (Outcome::Ok(_), _) => orrery_check::Outcome::Ok(()),
            (Outcome::Fail, _) => orrery_check::Outcome::Fail,
            (Outcome::Unknown, Some(_)) => orrery_check::Outcome::Info,
            (Outcome::Unknown, None) => orrery_check::Outcome::Open,
        },
        invoked: moment(operation.invoked),
        returned: operation.ended.map(moment),
    }
}
