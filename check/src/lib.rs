//! Checks whether a system kept its consistency guarantees, based on what its clients observed.
//!
//! A [`History`] lists the operations of the clients of a system: when each was invoked, and when
//! and how it returned. Each rule has its checker, and each checker returns a [`Finding`]:
//!
//! - *holds*, with a [`Witness`]: an order of the operations that anyone can check again, or the
//!   patterns that the checker looked for and did not find;
//! - *violated*, with an [`Explanation`]: the few operations that already contradict each other,
//!   the one that fits into no order, one sentence and a picture;
//! - *unknown*, with the reason: the budget was exhausted, the history lacks something that the rule needs, or there
//!   was nothing to judge.
//!
//! | guarantee | checker |
//! |---|---|
//! | The system behaves like a single object, in real time or for each process: a register, a key-value store, a set, a counter, a lock, a queue, a stack, or a [`Model`] of your own | [`linearizability::check`], [`linearizability::sequential::check`] |
//! | Nobody sees an effect without its cause | [`causal::check`] |
//! | Each session sees its own writes and never goes back to an older state | [`sessions::check`] |
//! | Transactions are isolated, from read uncommitted to strict serializable | [`transactions`] |
//! | Replicas converge to one state, and nothing is lost | [`convergence::check`] |
//! | No acknowledged element, no money and no order of writes is lost | [`aggregates`] |
//!
//! [`file::judge`] reads and judges a recorded file of Jepsen, Elle, Porcupine and others in one step.
//! It takes the name of a [checker](subject::subjects) and reads every supported [format](formats).
//!
//! The crate does not depend on a simulator or a protocol, so it can judge any history. A finding
//! depends only on the history, the rule and the budget, never on a clock or on hash order.
//!
//! # Examples
//!
//! A history built by hand, checked against a model:
//!
//! ```
//! use orrery_check::{Budget, Finding, HistoryBuilder, kv, linearizability};
//!
//! // One client writes twice, another then reads the first value: a stale read.
//! let mut history = HistoryBuilder::new();
//! let put = history.invoke(1, 1_000, kv::Input::put("x", "1"))?;
//! history.ok(put, 2_000, kv::Output::Written)?;
//! let put = history.invoke(1, 3_000, kv::Input::put("x", "2"))?;
//! history.ok(put, 4_000, kv::Output::Written)?;
//! let get = history.invoke(2, 5_000, kv::Input::get("x"))?;
//! history.ok(get, 6_000, kv::Output::value("1"))?;
//! let history = history.finish();
//!
//! let report = linearizability::check(&history, &kv::Model, Budget::default());
//! let Finding::Violated(explanation) = &report.finding else { panic!("{report}") };
//! assert!(explanation.summary().starts_with("The history is not linearizable on key x: p2"));
//! assert_eq!(explanation.window.len(), 3);
//! assert_eq!(
//!     explanation.diagram(),
//!     "    1us       2us       3us       4us       5us       6us
//! p1  [1========]         [2========]
//! p2                                          [3!=======]
//! "
//! );
//! # Ok::<(), orrery_check::HistoryError>(())
//! ```
//!
//! A file of transactions, checked at an isolation level:
//!
//! ```
//! use orrery_check::file::{self, Asked};
//!
//! // Each reads what the other writes: both doctors go home, since each saw the other on call.
//! let text = r#"
//! {:process 0, :type :invoke, :f :txn, :value [[:r x nil] [:append y 1]]}
//! {:process 1, :type :invoke, :f :txn, :value [[:r y nil] [:append x 1]]}
//! {:process 0, :type :ok,     :f :txn, :value [[:r x []]  [:append y 1]]}
//! {:process 1, :type :ok,     :f :txn, :value [[:r y []]  [:append x 1]]}
//! "#;
//! let mut asked = Asked::about("list-append");
//! asked.options.consistency = Some("serializable".to_owned());
//! let judged = file::judge(text.as_bytes(), &asked)?;
//! assert_eq!(judged.verdict(), "violated");
//! assert_eq!(judged.report.strongest_kept, ["strong-snapshot-isolation"]);
//! # Ok::<(), orrery_check::file::FileError>(())
//! ```
//!
//! Only the paths that Orrery's manual shows are stable. The other public items serve its other crates, and can change in any release.

/// The README. Its example is tested here.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
pub struct Readme;

// A module imports only those before it in this table, as `harness/tests/all/layers.rs` checks.
//
// | modules | what belongs there |
// |---|---|
// | `history`, `record`, `model`, `vocabulary`, `models` | histories, and the objects that they are checked against |
// | `interval`, `formats` | what a diagram shows; the readers of files |
// | `diagram`, `evidence`, `fact`, `clients`, `picture`, `html`, `finding` | the result of a check, and its pictures |
// | `online`, `checker`, `keys`, `shown`, `memory` | what the checkers share |
// | `aggregates`, `causal`, `convergence`, `linearizability`, `sessions`, `transactions` | the checkers |
// | `subject`, `file` | their list, and the check of a whole file |
pub mod aggregates;
pub mod causal;
mod checker;
mod clients;
pub mod convergence;
mod cycle;
mod diagram;
#[doc(hidden)]
pub mod encoding;
mod evidence;
mod fact;
pub mod file;
pub mod finding;
pub mod formats;
pub mod history;
mod html;
mod interval;
mod keys;
pub mod linearizability;
pub mod memory;
pub mod model;
pub mod models;
mod online;
pub mod picture;
mod pool;
pub mod record;
pub mod sessions;
mod shown;
mod sorting;
pub mod subject;
mod table;
#[doc(hidden)]
pub mod text;
pub mod transactions;
pub mod vocabulary;
mod writers;
#[doc(hidden)]
pub mod xml;

pub use clients::ClientNames;
pub use fact::Fact;
pub use finding::{Budget, Edge, Explanation, Finding, Happening, Report, Unknown, Witness};
pub use history::{
    Clock, Entry, EntryKind, History, HistoryBuilder, HistoryError, Moment, Operation, OperationId,
    Outcome, ProcessId,
};
pub use model::Model;
pub use models::{
    bag, container, counter, keyed, kv, multi_register, power_set, register, semaphore, set, token,
};
