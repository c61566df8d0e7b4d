//! Accounts and locks in labels and figures. Account 0 is `a0`.

use std::collections::BTreeMap;

use orrery_sim::figure::{Cell, Tone};

use crate::shared::figure::{Facts, few, listed, when};

use super::{Bank, Ending, Lock, Operation, Output, Posting};

/// What is added to each account: `a0-5 a1+5`.
pub(crate) fn changes<'a>(postings: impl IntoIterator<Item = &'a Posting>) -> String {
    few(postings.into_iter().map(|Posting { account, amount }| format!("a{account}{amount:+}")))
}

/// What was read: `a0=95 a1=105`.
pub(crate) fn readings(read: &[Posting]) -> String {
    few(read.iter().map(|Posting { account, amount }| format!("a{account}={amount}")))
}

/// The first accounts with their balances.
pub(crate) fn accounts(balances: &BTreeMap<u32, i64>) -> String {
    few(balances.iter().map(|(account, balance)| format!("a{account}={balance}")))
}

/// The locked accounts. A shared lock ends in `r`.
pub(crate) fn locks(bank: &Bank) -> Cell {
    let locks = bank
        .locks
        .iter()
        .map(|(account, lock)| format!("a{account}{}", when(matches!(lock, Lock::Shared(_)), "r")));
    listed(Tone::Warning, locks)
}

impl Facts for Operation {
    fn facts(&self) -> String {
        match self {
            Self::Transfer { postings } => changes(postings),
            Self::Exchange { ending: Ending::Commit } => String::from("that commits"),
            Self::Exchange { ending: Ending::Abort } => String::from("that aborts"),
            Self::Exchange { ending: Ending::ReadOnly } => String::from("that only reads"),
            Self::Audit {} => String::new(),
        }
    }
}

impl Facts for Output {
    fn facts(&self) -> String {
        match self {
            Self::Committed { read } if read.is_empty() => String::new(),
            Self::Committed { read } => format!("read {}", readings(read)),
        }
    }
}
