//! The invariants, which are checked after every event.
//!
//! Each is a monitor with memory outside of the nodes. Transactions are identified by the client's operation, which is
//! unique whatever names the coordinators use.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`Decisions`] as AC1 | all that decide decide the same | BHG, §7.3, AC1 |
//! | [`Decisions`] as AC2 | nobody reverses its decision, crashes or not | BHG, §7.3, AC2 |
//! | [`Decisions`] as AC3 | commit only if all voted yes | BHG, §7.3, AC3 |
//! | [`Decisions`] as AC4 | if all voted yes in time and nothing failed, commit | BHG, §7.3, AC4 |
//! | [`LogBeforeSend`] | a vote, or a commit, is on the sender's disk before anybody acts on it | R\*, §2 |
//! | [`PreparedRemembered`] | who voted yes never forgets it before it knows the outcome | Gray 1978 |
//! | [`MoneyConserved`] | accounts and what is in flight add up to what there was | |
//! | [`Isolation`] | audits see all the money, and no account is overdrawn | BHG, §3 |
//!
//! BHG's AC5 is liveness: all decide, within [`decision_bound`] of the last fault.
//!
//! | monitor | all who are up decide if | where |
//! |---|---|---|
//! | [`EverybodyDecides`] as Decided without Faults | nothing fails | BHG, §7.3, AC5 |
//! | [`EverybodyDecides`] as Decided after Repair | every failure is repaired | BHG, §7.3, AC5 |
//! | [`EverybodyDecides`] as Non-Blocking | enough others are up, whoever is down | Skeen 1981; Gray & Lamport 2006, §4 |

mod deadlines;
mod decisions;
mod disks;
mod money;
mod progress;

use orrery_sim::Monitor;

use super::{Settings, Site};

pub use decisions::{Decisions, Rule};
pub use disks::{LogBeforeSend, PreparedRemembered};
pub use money::{Isolation, MoneyConserved};
pub use progress::{EverybodyDecides, Promise, decision_bound};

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
        Box::new(MoneyConserved::new(settings.participants.clone(), money)),
        Box::new(Isolation::new(money)),
        Box::new(EverybodyDecides::new(Promise::WithoutFaults, settings)),
        Box::new(EverybodyDecides::new(Promise::AfterRepair, settings)),
    ];
    if settings.protocol.is_non_blocking() {
        monitors.push(Box::new(EverybodyDecides::new(Promise::NonBlocking, settings)));
    }
    monitors
}
