//! The invariants, which are checked after every event.
//!
//! Each is a monitor with memory outside of the nodes. Transactions are identified by the client's operation, which is
//! unique whatever names the coordinators use.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | `Decisions` as AC1 | all that decide decide the same | BHG, §7.3, AC1 |
//! | `Decisions` as AC2 | nobody reverses its decision, crashes or not | BHG, §7.3, AC2 |
//! | `Decisions` as AC3 | commit only if all voted yes | BHG, §7.3, AC3 |
//! | `Decisions` as AC4 | if all voted yes in time and nothing failed, commit | BHG, §7.3, AC4 |
//! | `LogBeforeSend` | a vote, or a commit, is on the sender's disk before anybody acts on it | R\*, §2 |
//! | `PreparedRemembered` | who voted yes never forgets it before it knows the outcome | Gray 1978 |
//! | `MoneyConserved` | accounts and what is in flight add up to what there was | |
//! | `Isolation` | audits see all the money, and no account is overdrawn | BHG, §3 |
//!
//! BHG's AC5 is liveness: all decide, within `decision_bound` of the last fault.
//!
//! | monitor | all who are up decide if | where |
//! |---|---|---|
//! | [`EverybodyDecides`] as Decided without Faults | nothing fails | BHG, §7.3, AC5 |
//! | [`EverybodyDecides`] as Decided after Repair | every failure is repaired | BHG, §7.3, AC5 |
//! | [`EverybodyDecides`] as Non-Blocking | enough others are up, whoever is down | Skeen 1981; Gray & Lamport 2006, §4 |
//!
//! These fail at the first wrong step. They are not checked with a planted bug, or after a disk has lost synced records.
//!
//! | monitor | property | file |
//! |---|---|---|
//! | Locking Assertions | work holds exactly its locks, and takes none after a release | `locks.rs` |
//! | Journal Assertions | balances, votes, outcomes and promises are those of the journal | `journal.rs` |
//! | Peer Assertions | what a node counts or acts on is on the sender's disk | `replies.rs` |
//! | Heuristic Assertions | with `heuristic`, the reports of damage are the true ones | `damage.rs` |

mod damage;
mod deadlines;
mod decisions;
mod disks;
mod journal;
mod locks;
mod money;
mod progress;
mod replies;

use orrery_sim::Monitor;

use crate::shared::assertion::assertion;

use super::{Settings, Site};

use decisions::{Decisions, Rule};
use disks::{LogBeforeSend, PreparedRemembered};
use money::{Isolation, MoneyConserved};
pub use progress::{EverybodyDecides, Promise};

/// All of them.
pub fn all(settings: &Settings) -> Vec<Box<dyn Monitor<Site>>> {
    let money = i64::from(settings.accounts) * settings.balance;
    let mut monitors: Vec<Box<dyn Monitor<Site>>> = vec![
        Box::new(Decisions::new(Rule::Agreement)),
        Box::new(Decisions::new(Rule::Irrevocable)),
        Box::new(Decisions::new(Rule::Unanimity)),
        Box::new(Decisions::new(Rule::NonTriviality)),
        Box::new(LogBeforeSend::new(settings)),
        Box::new(PreparedRemembered::default()),
        Box::new(MoneyConserved::new(settings.participants.to_vec(), money)),
        Box::new(Isolation::new(money)),
        Box::new(EverybodyDecides::new(Promise::WithoutFaults, settings)),
        Box::new(EverybodyDecides::new(Promise::AfterRepair, settings)),
    ];
    if settings.protocol.is_non_blocking() {
        monitors.push(Box::new(EverybodyDecides::new(Promise::NonBlocking, settings)));
    }
    monitors.extend([
        assertion(
            "Locking Assertions",
            "work holds its locks, and takes none after a release",
            locks::Locking::check,
        ),
        assertion(
            "Journal Assertions",
            "a node's state is what its journal implies",
            journal::check,
        ),
        assertion("Peer Assertions", "what a peer has said is on its disk", replies::check),
    ]);
    // In the other variants, no single disk has the true outcome.
    if settings.heuristic.is_some() && settings.protocol.is_presuming() {
        monitors.push(assertion(
            "Heuristic Assertions",
            "the reports of damage are the true ones",
            damage::check,
        ));
    }
    monitors
}
