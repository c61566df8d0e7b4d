//! Causal consistency of single reads and writes, decided by patterns that a history must not contain.
//!
//! **Source:** Bouajjani, Enea, Guerraoui & Hamza, *On Verifying Causal Consistency* (POPL 2017).
//! An operation precedes another in causal order (`co`) if its process executed it earlier, if
//! the other one read the value that it wrote, or by a chain of these steps. There are three
//! rules. The first is the weakest, and the other two are not comparable:
//!
//! - **CC**, causal consistency: no read returns a value that was overwritten in its causal past.
//!   Patterns: `ThinAirRead`, `CyclicCO`, `WriteCOInitRead`, `WriteCORead`.
//! - **`CCv`**, causal convergence: in addition, all processes agree on one order of the writes
//!   of each key. Pattern: `CyclicCF`.
//! - **CM**, causal memory: in addition, each process has one order of the operations in its
//!   causal past that explains all its reads. Patterns: `CyclicHB`, `WriteHBInitRead`.
//!
//! Real time has no influence. Each write of a key needs its own value: if two writes of a key have the same value,
//! the finding is *unknown*. If the order of the invocations explains a history, one pass is enough. Otherwise, with
//! n operations and p processes, CC and `CCv` take O(n p) steps and up to 2 n p bytes: 100 000 operations of 300
//! processes take 60 MB. CM orders the writes separately for each process, so it suits histories of some thousand
//! operations and tens of processes. For longer ones it may exhaust the budget and leave the history undecided.
//!
//! ```
//! use orrery_check::memory::{Access, Reply};
//! use orrery_check::{Budget, Finding, HistoryBuilder, causal};
//!
//! // Ann posts, Bob reads the post and replies; Cid sees the reply but not the post.
//! let (ann, bob, cid) = (1, 2, 3);
//! let mut history = HistoryBuilder::new();
//! for (process, access, reply) in [
//!     (ann, Access::write("post", 1), Reply::Written),
//!     (bob, Access::read("post"), Reply::Value(1.into())),
//!     (bob, Access::write("reply", 2), Reply::Written),
//!     (cid, Access::read("reply"), Reply::Value(2.into())),
//!     (cid, Access::read("post"), Reply::Value(orrery_check::record::Value::Nil)),
//! ] {
//!     let operation = history.invoke(process, 0, access)?;
//!     history.ok(operation, 0, reply)?;
//! }
//! let report = causal::check(&history.finish(), causal::Level::Cc, &Default::default(), Budget::default());
//! let Finding::Violated(explanation) = &report.finding else { panic!("{report}") };
//! assert_eq!(explanation.pattern, "WriteCOInitRead");
//! assert_eq!(explanation.edges.len(), 4); // from the post to the read that missed it
//! # Ok::<(), orrery_check::HistoryError>(())
//! ```

mod clocks;
mod explain;
mod patterns;
mod saturation;

use crate::checker::{Checker, Options};
use crate::finding::{Budget, Finding, Report, Unknown, Witness};
use crate::keys::read_keyed;
use crate::memory::{Access, Memory, MemoryHistory, MemoryOperation, Words};
use crate::record::{ReadError, Records, Value};
use crate::shown::drawn;

use patterns::{Found, Pattern, Search, Spent};

/// A rule of causal consistency.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// Causal consistency.
    Cc,
    /// Causal convergence: all processes agree on one order of writes.
    Ccv,
    /// Causal memory: each process has its own order of operations.
    Cm,
}

impl Level {
    /// All rules.
    pub const ALL: [Self; 3] = [Self::Cc, Self::Ccv, Self::Cm];

    /// Returns the abbreviation that papers use.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Cc => "CC",
            Self::Ccv => "CCv",
            Self::Cm => "CM",
        }
    }

    const fn rule(self) -> &'static str {
        match self {
            Self::Cc => "causal consistency",
            Self::Ccv => "causal convergence",
            Self::Cm => "causal memory",
        }
    }

    /// Returns the patterns that a history must not contain to satisfy the rule.
    const fn patterns(self) -> &'static [Pattern] {
        match self {
            Self::Cc => &Pattern::OF_CC,
            Self::Ccv => &Pattern::OF_CCV,
            Self::Cm => &Pattern::OF_CM,
        }
    }
}

/// The result of a search for the patterns of one rule.
enum Answer {
    Kept,
    Violated(Pattern, Found),
    Spent,
}

/// Decides whether the history satisfies `level`, and which of the other rules it satisfies.
///
/// `initial` is the value of every key before the first write.
pub fn check(history: &MemoryHistory, level: Level, initial: &Value, budget: Budget) -> Report {
    let operations: Vec<&MemoryOperation> = history.operations().iter().collect();
    let report = |finding, keys, steps| Report::new(finding, history.len(), keys, steps);
    if operations.is_empty() {
        return report(Finding::Unknown(Unknown::NoOperations), 0, 0);
    }
    let memory = match Memory::new(&operations, initial) {
        Ok(memory) => memory,
        Err(why) => return report(Finding::Unknown(Unknown::Ambiguous(why)), 0, 0),
    };
    let mut search = Search::new(&memory, budget);
    let answers = if memory.is_explained_in_order() {
        search.order = Some((0..memory.nodes.len() as u32).collect());
        Level::ALL.map(|_| Answer::Kept)
    } else {
        Level::ALL.map(|level| look_for(&mut search, level.patterns()))
    };
    let asked = Level::ALL.iter().position(|&other| other == level).expect("all are there");
    let finding = match &answers[asked] {
        Answer::Kept => {
            let completed = operations.iter().filter(|o| o.output().is_some()).count();
            let patterns = level.patterns().iter().map(|pattern| pattern.name()).collect();
            // The order on which all processes agree explains what each of them can have seen. It
            // does not explain the order that causal memory gives each process for itself.
            let order = search.order.as_ref().filter(|_| level != Level::Cm);
            let order = order.and_then(|order| memory.witness(order));
            Finding::Holds(order.unwrap_or(Witness::NoPattern {
                patterns,
                completed,
                counts: None,
            }))
        }
        Answer::Violated(pattern, found) => Finding::Violated(Box::new(explain::explain(
            &memory, level, *pattern, found, initial, budget,
        ))),
        Answer::Spent => {
            let (undecided, steps) = (vec![None], search.steps());
            Finding::Unknown(Unknown::BudgetSpent { budget, undecided, keys: 1, steps })
        }
    };
    let mut report = report(finding, memory.keys, search.steps());
    place(&mut report, &answers);
    report
        .requiring_evidence(history.operations(), |access, _| matches!(access, Access::Read { .. }))
}

/// Returns the first of `patterns` that the history contains.
fn look_for(search: &mut Search<'_, '_>, patterns: &[Pattern]) -> Answer {
    for &pattern in patterns {
        match search.find(pattern) {
            Ok(Some(found)) => return Answer::Violated(pattern, found),
            Ok(None) => {}
            Err(Spent) => return Answer::Spent,
        }
    }
    Answer::Kept
}

/// CC is weaker than the other two, which are not comparable.
fn place(report: &mut Report, [cc, ccv, cm]: &[Answer; 3]) {
    let upper = [(ccv, Level::Ccv), (cm, Level::Cm)];
    let named = |is: fn(&Answer) -> bool| {
        upper.iter().filter(move |(answer, _)| is(answer)).map(|(_, level)| level.name())
    };
    if matches!(cc, Answer::Violated(..)) {
        report.weakest_violated = vec![Level::Cc.name()];
        return;
    }
    report.weakest_violated = named(|answer| matches!(answer, Answer::Violated(..))).collect();
    report.strongest_kept = named(|answer| matches!(answer, Answer::Kept)).collect();
    if report.strongest_kept.is_empty() && matches!(cc, Answer::Kept) {
        report.strongest_kept = vec![Level::Cc.name()];
    }
}

/// The checkers for causal consistency.
pub static SUBJECTS: [Checker; 1] = [Checker {
    name: "causal",
    summary: "Causal consistency of keys with `read` and `write`. Each write of a key must have its own value. Real \
              time does not count.",
    consistencies: &["CC", "CCv", "CM"],
    judge,
    live: None,
}];

fn judge(records: &mut Records<'_>, options: &Options) -> Result<Report, ReadError> {
    let name = options.consistency_among(SUBJECTS[0].consistencies)?;
    options.only_settings(&[])?;
    let level = Level::ALL.into_iter().find(|level| level.name() == name).expect("all are listed");
    let history = read_keyed(records, &Words)?;
    let initial = options.initial.clone().unwrap_or_default();
    let report = check(&history, level, &initial, options.budget);
    Ok(drawn(report, &history, options, Access::describe))
}
