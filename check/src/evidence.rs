//! A finding and its evidence: a witness, an explanation, or the reason why there is neither.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::{self, Write as _};

use serde::Serialize;

use crate::diagram;
use crate::history::{History, OperationId};
use crate::interval::{Band, WindowOperation};
use crate::model::Model;
use crate::sorting;

/// The limit on the work of a check. Work is counted, not timed, so that a finding depends on the history alone. Each
/// key has this budget. The explanation of a violation has a smaller one, which grows with the history and never
/// exceeds this one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Budget {
    /// How many times the checker may try an operation. A million tries take about a tenth of a second.
    pub steps: u64,
    /// How many configurations the checker may store, at about 50 bytes each. Stored states count by their size.
    pub configurations: u64,
}

impl Default for Budget {
    /// At worst this takes some seconds and 400 MB. Histories of a typical workload need a thousandth of it.
    fn default() -> Self {
        Self { steps: 20_000_000, configurations: 4_000_000 }
    }
}

/// Whether a history satisfies a rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Finding {
    /// The history satisfies the rule. The witness shows this.
    Holds(Witness),
    /// The history violates the rule. The explanation says why.
    Violated(Box<Explanation>),
    /// The check reached no verdict. This never counts as a pass.
    Unknown(Unknown),
}

impl Finding {
    /// Returns the finding in one or two sentences.
    pub fn summary(&self) -> String {
        match self {
            Self::Holds(witness) => witness.summary(),
            Self::Violated(explanation) => explanation.summary(),
            Self::Unknown(reason) => format!("Unknown: {reason}."),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violated(explanation) => explanation.fmt(f),
            Self::Holds(_) | Self::Unknown(_) => f.write_str(&self.summary()),
        }
    }
}

/// Why a check has no result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Unknown {
    /// A history without operations proves nothing. Usually the workload never ran, or a reader
    /// recognized no line of its input.
    NoOperations,
    /// No operation has completed, so no response could have been wrong.
    NoneCompleted,
    /// Operations have completed, but none of the reads, so no response could have been wrong.
    NoneObserved,
    /// The budget was exhausted on these keys. No other key has a violation.
    BudgetSpent {
        /// The budget of each key.
        #[serde(skip)]
        budget: Budget,
        /// The undecided keys, from the smallest. `None` if the model has no keys.
        undecided: Vec<Option<String>>,
        /// The number of keys.
        keys: usize,
        /// The total number of steps.
        steps: u64,
    },
    /// The history lacks information that the check needs, such as which of two equal writes a
    /// read saw. The text says what is missing, and what would help.
    Ambiguous(String),
    /// Nothing rules out the level, but the version order is not known, and there are too many
    /// possible orders to try them all.
    NoOrderFound {
        /// The level that was asked for.
        level: &'static str,
        /// The number of transactions.
        transactions: usize,
    },
}

impl Unknown {
    /// Whether the history has operations and no violation, but only because no response could have been wrong: no
    /// operation completed, or no read did. A caller that judges a part of a longer history may accept that.
    pub const fn is_vacuous(&self) -> bool {
        matches!(self, Self::NoneCompleted | Self::NoneObserved)
    }
}

impl fmt::Display for Unknown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoOperations => f.write_str("a history without operations proves nothing"),
            Self::NoneCompleted => f.write_str("no operation completed, so nothing was checked"),
            Self::NoneObserved => f.write_str("no read returned a value, so nothing was checked"),
            Self::Ambiguous(what) => f.write_str(what),
            Self::NoOrderFound { level, transactions } => write!(
                f,
                "nothing rules out {level}, but the write order of the {transactions} transactions \
                 is unknown, and the budget is too small to try every order"
            ),
            Self::BudgetSpent { budget, undecided, keys, steps } => {
                let names: Vec<&str> =
                    undecided.iter().take(5).map(|key| key.as_deref().unwrap_or("all")).collect();
                let keys = counted(*keys as u64, "key");
                let more = if undecided.len() > 5 { ", ..." } else { "" };
                write!(
                    f,
                    "the budget of {} steps and {} configurations per key was spent on {} of {keys} \
                     ({}{more}) after {steps} steps",
                    budget.steps,
                    budget.configurations,
                    undecided.len(),
                    names.join(", "),
                )
            }
        }
    }
}

/// Evidence that a history satisfies a rule. It can be verified without the checker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Witness {
    /// An order of the operations of each key.
    Orders(Orders),
    /// A serial order of all transactions. Each reads what those before it wrote.
    Commits(Vec<OperationId>),
    /// An order of the starts and commits of all transactions. Each reads what was committed when it started.
    Snapshots(Vec<Happening>),
    /// An order of the commits that no read contradicts. A read of a key returns the last write
    /// in this order that the reader has seen, as far as the level requires.
    Versions(Vec<OperationId>),
    /// An order of all writes that no operation contradicts. A read of a key returns the last write in
    /// this order that the reader must know of by the rule, or a later one if the rule allows that.
    Writes(Vec<OperationId>),
    /// The history has this many independent keys. Each was judged alone, and has its own evidence.
    EachKey(usize),
    /// There is no order to show. The rule names patterns that a history must not contain, and
    /// the checker found none of them.
    NoPattern {
        /// The patterns that the checker looked for, such as `WriteCORead`.
        patterns: Vec<&'static str>,
        /// The number of completed operations.
        completed: usize,
        /// Counts that the checker made, as text, if the rule has something to count.
        #[serde(skip_serializing_if = "Option::is_none")]
        counts: Option<String>,
    },
}

/// The start or the commit of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Happening {
    /// The transaction starts, and sees what was committed before.
    Begins(OperationId),
    /// The transaction commits its writes.
    Commits(OperationId),
}

impl Witness {
    /// Returns the orders, if the witness consists of orders.
    pub fn orders(&self) -> Option<&Orders> {
        if let Self::Orders(orders) = self { Some(orders) } else { None }
    }

    /// Returns one sentence.
    pub fn summary(&self) -> String {
        match self {
            Self::Orders(orders) => orders.summary(),
            Self::Commits(order) => {
                format!("Holds: a serial order explains all {} transactions.", order.len())
            }
            Self::Snapshots(order) => format!(
                "Holds: an order of their beginnings and commits explains all {} transactions.",
                order.len() / 2
            ),
            Self::Versions(order) => {
                format!("Holds: no read contradicts an order of all {} commits.", order.len())
            }
            Self::Writes(order) => {
                format!("Holds: no operation contradicts an order of all {} writes.", order.len())
            }
            Self::EachKey(keys) => {
                format!("Holds: none of the {keys} independent keys has a violation.")
            }
            Self::NoPattern { patterns, completed, counts } => {
                let counts = counts.as_ref().map(|counts| format!(" ({counts})"));
                format!(
                    "Holds: none of {} is in the {completed} completed operations{}.",
                    patterns.join(", "),
                    counts.unwrap_or_default()
                )
            }
        }
    }
}

/// An order in which the operations may have taken effect, for each key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Orders {
    /// The orders of all keys. The key with the fewest operations comes first, equal ones by name.
    pub keys: Vec<KeyOrder>,
    /// The number of completed operations.
    pub completed: usize,
}

/// The order of one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct KeyOrder {
    /// The key. `None` if the model has no keys.
    pub key: Option<String>,
    /// Every completed operation, and those of unknown outcome that took effect.
    pub order: Vec<OperationId>,
}

impl Orders {
    /// Returns one sentence.
    pub fn summary(&self) -> String {
        let keys = counted(self.keys.len() as u64, "key");
        format!("Holds: an order explains all {} completed operations on {keys}.", self.completed)
    }

    /// Replays the orders against the model, independently of the search that found them. Every result must be right.
    /// No completed operation may be missing, no operation may be duplicated, and none may have failed. An operation
    /// that had returned when another was invoked must come before it. Each process must keep its own order.
    ///
    /// # Errors
    /// Returns a description of the first error in the orders.
    pub fn recheck<M: Model>(
        &self,
        history: &History<M::Input, M::Output>,
        model: &M,
    ) -> Result<(), String> {
        let mut seen = BTreeSet::new();
        let mut order_of = BTreeMap::new();
        for (number, KeyOrder { key, order }) in self.keys.iter().enumerate() {
            let mut state = model.initial();
            let (mut latest, mut latest_of) = (0, BTreeMap::new());
            for &id in order {
                let operation = history.operation(id).ok_or(format!("{id} does not exist"))?;
                let input = &operation.input;
                let is_other =
                    |touched| key.is_some() && *order_of.entry(touched).or_insert(number) != number;
                if model.keys(input).into_iter().any(is_other) {
                    return Err(format!("{id} is in the order of another key"));
                }
                if operation.is_failed() || !seen.insert(id) {
                    return Err(format!("{id} failed, or takes effect twice"));
                }
                if operation.completed().is_some_and(|returned| returned.time < latest) {
                    return Err(format!("{id} returned before one placed earlier was invoked"));
                }
                let previous = latest_of.insert(operation.process, operation.invoked.position);
                if previous > Some(operation.invoked.position) {
                    return Err(format!("{id} comes after a later one of its process"));
                }
                latest = latest.max(operation.invoked.time);
                state = model
                    .step(&state, input, operation.output())
                    .ok_or_else(|| format!("{id} cannot answer so in state {state:?}"))?;
            }
        }
        let mut completed = history.operations().iter().filter(|o| o.output().is_some());
        match completed.find(|operation| !seen.contains(&operation.id)) {
            Some(missing) => Err(format!("{} is in no order", missing.id)),
            None => Ok(()),
        }
    }
}

/// Where the best attempt to order a window ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Stuck {
    /// The operation that no attempt could place before it returned.
    pub operation: OperationId,
    /// The other operations of an attempt that came this far, in the order in which it placed them.
    pub prefix: Vec<OperationId>,
    /// Every state that an attempt can have reached here, as the model names it. The operation is
    /// impossible in each of them. Empty if the budget was exhausted, or if an earlier response needs another result of
    /// this operation.
    pub states: Vec<String>,
    /// The state before and after each operation of the prefix, and then the state at the operation that is stuck.
    #[serde(skip)]
    pub around: Vec<Around>,
}

/// The states before and after an operation, as the model names them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Around {
    /// The state before the operation.
    pub before: String,
    /// The state after the operation. `None` if the operation is impossible in the state before.
    pub after: Option<String>,
}

/// A dependency between two operations, with its proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Edge {
    /// The operation that comes first.
    pub from: OperationId,
    /// The operation that comes after it.
    pub to: OperationId,
    /// The relation, such as `ww`, `wr`, `rw`, `process`, `real-time`.
    pub relation: &'static str,
    /// The two steps that prove it, as text: `T1 appended 1 to x, and T2 read [1]`.
    pub reason: String,
}

/// Why a history violates a rule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Explanation {
    /// The rule, such as `linearizability`.
    pub rule: &'static str,
    /// The key. `None` if the model has no keys.
    pub key: Option<String>,
    /// The number of operations on this key.
    pub operations: usize,
    /// The kind of contradiction, by its name in the literature: `stale`, `G-single`, `WriteCORead`.
    pub pattern: &'static str,
    /// The contradiction in one sentence.
    pub sentence: String,
    /// Operations that already violate the rule, in the order of their invocations. No operation that is left out
    /// would remove the violation. An operation whose result shows the effect of others ([`Model::may_see`]) is kept
    /// together with all operations that it can have seen in real time, or with one representative of equal ones. For
    /// a dirty or future read, the operation whose effect it shows is included too.
    ///
    /// If that would be a long list, the operations that lead to a state are replaced by fewer that lead to the same
    /// state, or are left out. The sentence then says so, and [`Stuck::around`] begins with the state before the window.
    pub window: Vec<WindowOperation>,
    /// Whether the window would satisfy the rule without any one of its operations and the operations that depend on
    /// it. False if the budget was exhausted while operations were removed.
    pub is_minimal: bool,
    /// Where the best attempt to order the window ended, if there were attempts.
    pub stuck: Option<Stuck>,
    /// For a cycle or another pattern of several operations: its edges, in the order of the cycle.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub edges: Vec<Edge>,
    /// The operation that cannot be placed, and the one that it contradicts most directly, such as a
    /// stale read and the write that it should have seen. `None` for a read of a value that nobody wrote.
    pub conflict: Option<(WindowOperation, WindowOperation)>,
}

impl Explanation {
    /// Returns the contradiction in one sentence, with the size of the window.
    pub fn summary(&self) -> String {
        let (shown, all) = (self.window.len(), self.operations);
        format!("{} (Operations that show it: {shown} of {all}.)", self.sentence)
    }

    /// Returns the operation that cannot be placed, which a picture marks.
    pub fn marked(&self) -> Option<OperationId> {
        let stuck = self.stuck.as_ref().map(|stuck| stuck.operation);
        stuck.or(self.conflict.as_ref().map(|(operation, _)| operation.id))
    }

    /// Draws the window as lanes, with these bands below them.
    pub fn diagram_with(&self, bands: &[Band]) -> String {
        diagram::lanes_with(&self.window, self.marked(), bands)
    }

    /// Draws the window as lanes: one row per process, with time to the right and at most 100
    /// columns. Columns are moments and not to scale. `[1==]` is an interval, `[1~~>` one of
    /// unknown outcome and `[1xx]` one that failed. `!` marks the operation that cannot be placed.
    pub fn diagram(&self) -> String {
        diagram::lanes(&self.window, self.marked())
    }

    /// Returns one line for each operation of the window, with the numbers of the diagram.
    pub fn legend(&self) -> String {
        diagram::legend(&self.window, self.uses_ids(), &|process| process.to_string())
    }

    /// Returns whether the text names operations by their ids, which the legend must then explain.
    pub(crate) fn uses_ids(&self) -> bool {
        let texts = self.edges.iter().map(|edge| &edge.reason).chain([&self.sentence]);
        let mut words = texts.flat_map(|text| text.split(|c: char| !c.is_alphanumeric()));
        let mut ids: Vec<String> = self.window.iter().map(|it| it.id.to_string()).collect();
        sorting::sort(&mut ids);
        words.any(|word| ids.binary_search_by(|id| id.as_str().cmp(word)).is_ok())
    }

    /// Returns the whole explanation as text, with these bands below the lanes.
    pub fn text(&self, bands: &[Band]) -> String {
        self.text_below(&self.summary(), bands)
    }

    /// Like [`text`](Self::text), with another summary.
    pub(crate) fn text_below(&self, summary: &str, bands: &[Band]) -> String {
        let mut text = format!("{summary}\n\n{}\n{}", self.diagram_with(bands), self.legend());
        text.push_str(&diagram::band_legend(bands, diagram::clock(&self.window)));
        // Operations have the numbers of the diagram, if it shows them.
        let number = |id: OperationId| {
            let place = self.window.iter().position(|operation| operation.id == id);
            place.map_or_else(|| id.to_string(), |place| (place + 1).to_string())
        };
        for Edge { from, to, relation, reason } in &self.edges {
            let (from, to) = (number(*from), number(*to));
            write!(text, "\n{from} -{relation}-> {to}: {reason}")
                .expect("writing to a string cannot fail");
        }
        if !self.is_minimal {
            text.push_str("\nThe budget was spent before the window was as small as it can be.");
        }
        text
    }
}

impl fmt::Display for Explanation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text(&[]))
    }
}

/// Returns `1 key` or `2 keys`.
pub(crate) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
