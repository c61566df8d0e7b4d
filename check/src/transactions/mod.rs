//! Decides which isolation levels a history of transactions over lists or registers satisfies.
//!
//! A transaction is a sequence of steps. Each step reads or writes one key. A value is written to a key at most
//! once, so a read identifies the write that it saw. This determines the dependencies between transactions. A cycle
//! of dependencies is an anomaly with a name in the literature. It violates every level that does not allow it.
//!
//! - [`list-append`](LIST_APPEND): a list that was read shows the order of its appends, so every
//!   level is decided. Appends that nobody read come after those that somebody read.
//! - [`rw-register`](RW_REGISTER): a register shows only its last write. The version order is the commit
//!   order that the system reported, if the records have it. Otherwise the checker searches for one.
//!
//! # Examples
//!
//! Two transactions each read the key that the other appends to. This is write skew, which snapshot isolation allows.
//!
//! ```
//! use orrery_check::formats;
//! use orrery_check::subject::{Options, subject};
//!
//! let history = r#"
//! {"index": 0, "time": 1, "type": "invoke", "process": 0, "f": "txn", "value": [["r", "x", null], ["append", "y", 1]]}
//! {"index": 1, "time": 2, "type": "invoke", "process": 1, "f": "txn", "value": [["r", "y", null], ["append", "x", 1]]}
//! {"index": 2, "time": 3, "type": "ok", "process": 0, "f": "txn", "value": [["r", "x", []], ["append", "y", 1]]}
//! {"index": 3, "time": 4, "type": "ok", "process": 1, "f": "txn", "value": [["r", "y", []], ["append", "x", 1]]}
//! "#;
//! let mut records = formats::read(history.as_bytes(), None)?;
//! let report = (subject("list-append").unwrap().judge)(&mut records, &Options::default())?;
//! assert!(report.is_violated());
//! assert_eq!(report.weakest_violated, ["serializable"]);
//! assert_eq!(report.strongest_kept, ["strong-snapshot-isolation"]);
//! # Ok::<(), orrery_check::record::ReadError>(())
//! ```
//!
//! Registers, in the format of the tools for weak isolation. The second session sees one write of
//! a transaction and misses its other write.
//!
//! ```
//! use orrery_check::formats;
//! use orrery_check::subject::{Options, subject};
//!
//! let history = "w 0 1\nw 1 1\n=====\nr 0 1\nr 1 nil\n";
//! let mut records = formats::read(history.as_bytes(), None)?;
//! let options = Options { consistency: Some("read-atomic".to_owned()), ..Options::default() };
//! let report = (subject("rw-register").unwrap().judge)(&mut records, &options)?;
//! assert!(report.is_violated());
//! # Ok::<(), orrery_check::record::ReadError>(())
//! ```

mod causal;
mod cycles;
mod dependencies;
mod explain;
mod facts;
mod graph;
mod history;
mod isolation;
mod judge;
mod lattice;
mod lists;
mod past;
mod polygraph;
mod read;
mod registers;
mod repair;
mod topological;
mod weak;
mod words;

use crate::checker::{Checker, Options};
use crate::finding::{Budget, Finding, Happening, Report, Unknown, Witness};
use crate::keys;
use crate::picture::Picture;
use crate::record::{Place, ReadError, Records};

use history::{Family, Names, Status, Transactions, Txn};
use judge::Shown;
use lattice::{LEVEL_NAMES, Level, Rule};

pub use isolation::{Isolation, NAMES};
pub use lattice::Order;

/// Transactions that append to lists and read them.
pub const LIST_APPEND: &str = "list-append";
/// Transactions that write and read registers.
pub const RW_REGISTER: &str = "rw-register";

/// The checkers that judge histories of transactions.
pub static SUBJECTS: [Checker; 2] = [
    Checker {
        name: LIST_APPEND,
        summary: "Transactions over lists. The value of one is a list of steps, such as `[[append x 1] [r x [1]]]`.",
        consistencies: &LEVEL_NAMES,
        judge: |records, options| judge_family(records, options, false),
        live: None,
    },
    Checker {
        name: RW_REGISTER,
        summary: "Transactions over registers. The value of one is a list of steps, such as `[[w x 1] [r x 1]]`. Each \
                  value must be written only once.",
        consistencies: &LEVEL_NAMES,
        judge: |records, options| judge_family(records, options, true),
        live: None,
    },
];

fn judge_family(
    records: &mut Records<'_>,
    options: &Options,
    registers: bool,
) -> Result<Report, ReadError> {
    options.only_settings(&[])?;
    let level = match &options.consistency {
        None => Rule::Serializable.with(Order::RealTime),
        Some(name) => Level::named(name).ok_or_else(|| {
            at_start(format!(
                "no isolation level is called `{name}`: there are {}",
                LEVEL_NAMES.join(", ")
            ))
        })?,
    };
    let mut records = keys::with_keys(records, &read::is_transaction).peekable();
    // The key of a single read or write is one of the database. The key of a whole transaction names a database.
    if matches!(records.peek(), Some(Ok(first)) if first.key.is_some() && read::has_steps(first)) {
        return keys::judge_each(&mut records, &read::is_transaction, &mut |part| {
            judge_database(part, options, registers, level)
        });
    }
    judge_database(&mut records, options, registers, level)
}

fn judge_database(
    records: &mut Records<'_>,
    options: &Options,
    registers: bool,
    level: Level,
) -> Result<Report, ReadError> {
    let mut names = Names::new();
    let family = match &options.initial {
        initial if registers => {
            Family::Registers(names.atom(initial.as_ref().unwrap_or(&crate::record::Value::Nil)))
        }
        None => Family::Lists,
        Some(_) => {
            return Err(at_start("lists start empty: leave the initial value out".to_owned()));
        }
    };
    let history = read::read(records, family, names)?;
    if level.order == Order::RealTime && !history.has_invocations {
        return Err(at_start(format!(
            "{} needs to know when transactions began, and no `invoke` says so here: ask for {} or weaker",
            level.name(),
            Rule::Serializable.with(Order::Session).name(),
        )));
    }
    let mut report = check(&history, level, options.budget);
    if options.picture {
        let shown = (0..history.txns.len() as Txn).map(|txn| history.window(txn));
        report.picture = Some(Box::new(Picture::of_finding(&report.finding, shown)));
    }
    Ok(report)
}

/// Returns an error about the options, or about the file as a whole.
fn at_start(message: String) -> ReadError {
    ReadError::new(Place { line: 1, column: 1 }, message)
}

/// Judges a history at one level. The report also names the strongest levels that the history
/// satisfies and the weakest that it violates.
fn check(history: &Transactions, level: Level, budget: Budget) -> Report {
    let facts = judge::facts(history);
    let mut judgement = judge::judge(history, &facts, level, budget.steps);
    // A level that is too costly to decide for the whole history may be violated where a stronger one is.
    if judgement.standing.of(level).is_none()
        && let Some(stronger) = judgement.against(Rule::Serializable.with(level.order))
        && let Some(anomaly) = explain::in_part(history, &facts, level, stronger)
    {
        judgement.standing.violate(anomaly.level());
        judgement.anomalies.push(anomaly);
    }
    let standing = &judgement.standing;
    let finding = match standing.of(level) {
        Some(true) => Finding::Holds(witness(history, &judgement, level)),
        Some(false) => {
            let anomaly = judgement.against(level).expect("a violation has an anomaly");
            Finding::Violated(Box::new(explain::explain(history, &facts, level, anomaly)))
        }
        None => Finding::Unknown(Unknown::NoOrderFound {
            level: level.name(),
            transactions: history.txns.len(),
        }),
    };
    let mut report = Report::new(finding, history.txns.len(), history.keys(), judgement.steps);
    report.strongest_kept = standing.strongest_kept();
    report.weakest_violated = standing.weakest_violated();
    let has_completed = history.txns.iter().any(|txn| txn.status == Status::Ok);
    if history.lacks_reads() || !has_completed {
        report.without_evidence(has_completed)
    } else {
        report
    }
}

fn witness(history: &Transactions, judgement: &judge::Judgement, level: Level) -> Witness {
    let completed = history.txns.iter().filter(|txn| txn.status == Status::Ok).count();
    let shows = |(shown, _): &&(Level, Shown)| {
        // If a direct anomaly violates the level of an order, the order proves nothing: it does
        // not explain that read.
        judgement.standing.of(*shown) == Some(true) && shown.implies(level)
    };
    let orders = judgement.orders.iter().filter(shows);
    // A serial order is the easiest to follow.
    let best = orders.min_by_key(|(_, order)| !matches!(order, Shown::Serial(_)));
    let ids = |order: &[Txn]| order.iter().map(|&txn| history.id(txn)).collect();
    match best {
        Some((_, Shown::Serial(order))) => Witness::Commits(ids(order)),
        Some((_, Shown::Versions(order))) => Witness::Versions(ids(order)),
        Some((_, Shown::Events(order))) => {
            let happening = |&(txn, is_commit): &(Txn, bool)| {
                let id = history.id(txn);
                if is_commit { Happening::Commits(id) } else { Happening::Begins(id) }
            };
            Witness::Snapshots(order.iter().map(happening).collect())
        }
        _ => {
            Witness::NoPattern { patterns: lattice::patterns(level.rule), completed, counts: None }
        }
    }
}
