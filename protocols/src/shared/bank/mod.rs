//! The bank: accounts at several nodes, transfers between them, and locks that isolate transactions.
//!
//! It shows why atomic commit is needed. A transfer withdraws money at one node and deposits it at another. If only one
//! half happens, money is lost or created. Locks are held from the start of a transaction's work until its outcome is
//! known. So while a transaction is undecided, all other transactions that need its accounts wait.
//!
//! **Source** of the locking rule: P. A. Bernstein, V. Hadzilacos and N. Goodman, *Concurrency Control and Recovery in
//! Database Systems*, 1987, chapter 3, strict two-phase locking.

pub(crate) mod figure;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::shared::node_list::NodeList;
use orrery_sim::NodeId;
use orrery_sim::client::Generator;
use orrery_sim::registration::Workload;

/// The largest number of accounts. The banks create all of them when they start.
const ACCOUNTS_MAX: u32 = 1_000_000;

/// The number of accounts for the parameter `accounts`: by default, two for each bank.
pub(crate) fn account_count(accounts: Option<u32>, banks: u32) -> Result<u32, String> {
    match accounts {
        Some(count) if count > ACCOUNTS_MAX => {
            Err(format!("`accounts` is {count}: write at most {ACCOUNTS_MAX}"))
        }
        Some(count) => Ok(count),
        None => Ok(2 * banks),
    }
}

/// The name of a transaction: its coordinator, the coordinator's restart count, and a number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct TxId {
    /// Its coordinator.
    pub coordinator: NodeId,
    /// The coordinator's restart count, so that no name is reused after a crash.
    pub incarnation: u32,
    /// The number, from 1.
    pub number: u64,
}

impl fmt::Debug for TxId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{}:{}.{}", self.coordinator, self.incarnation, self.number))
    }
}

/// `tx3`. A coordinator other than `n1` is added, and its restart count if it has restarted: `tx3@n2`, `tx3@n1.1`.
impl fmt::Display for TxId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { coordinator, incarnation, number } = self;
        f.pad(&match (coordinator, incarnation) {
            (NodeId(1), 0) => format!("tx{number}"),
            (_, 0) => format!("tx{number}@{coordinator}"),
            _ => format!("tx{number}@{coordinator}.{incarnation}"),
        })
    }
}

/// What a transaction does to one account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Posting {
    /// Which, from 0.
    pub account: u32,
    /// The amount to add; 0 if the account is only read.
    pub amount: i64,
}

/// The intended outcome of a transaction over all accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Ending {
    /// All banks can commit.
    Commit,
    /// One cannot.
    Abort,
    /// None has anything to commit.
    ReadOnly,
}

/// What a client requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema, strum::VariantNames)]
#[serde(deny_unknown_fields)]
pub enum Operation {
    /// Moves money. In a scenario: `{ Transfer = { postings = [{ account = 0, amount = -5 }, { account = 1, amount = 5 }] } }`.
    Transfer {
        /// Each account once. The amounts add up to 0.
        postings: Vec<Posting>,
    },
    /// A transaction over all accounts with this outcome, unless a fault occurs. It shows the
    /// outcome's cost. In a scenario: `{ Exchange = { ending = "commit" } }`.
    Exchange {
        /// `commit`: account 0 pays 1 to each other one. `abort`: its balance is too low. `read-only`: all are read.
        ending: Ending,
    },
    /// Reads every account. In a scenario: `{ Audit = {} }`.
    Audit {},
}

impl Operation {
    /// The changes to the accounts of a bank with `accounts` accounts; `None` if the operation is invalid.
    pub(crate) fn postings(&self, accounts: u32) -> Option<Vec<Posting>> {
        match self {
            Self::Audit {} => {
                Some((0..accounts).map(|account| Posting { account, amount: 0 }).collect())
            }
            Self::Exchange { ending } => {
                let each = match ending {
                    Ending::Commit => 1,
                    Ending::Abort => 1_000_000_000,
                    Ending::ReadOnly => 0,
                };
                let others = i64::from(accounts) - 1;
                let amount = |account| if account == 0 { -others * each } else { each };
                let posting = |account| Posting { account, amount: amount(account) };
                (2 <= accounts).then(|| (0..accounts).map(posting).collect())
            }
            Self::Transfer { postings } => {
                let named: BTreeSet<u32> = postings.iter().map(|posting| posting.account).collect();
                let sum: i64 = postings.iter().map(|posting| posting.amount).sum();
                let is_sound = !postings.is_empty()
                    && named.len() == postings.len()
                    && sum == 0
                    && named.iter().all(|account| *account < accounts);
                is_sound.then(|| postings.clone())
            }
        }
    }
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Output {
    /// The transaction committed.
    Committed {
        /// The accounts that it read, with their balances.
        read: Vec<Posting>,
    },
}

/// The node that has an account. Accounts are assigned to nodes in turn.
pub(crate) fn home(account: u32, banks: &[NodeId]) -> NodeId {
    banks[account as usize % banks.len()]
}

/// Those of the first `count` accounts whose [`home`] is `node`.
pub(crate) fn accounts_at(node: NodeId, count: u32, banks: &NodeList) -> impl Iterator<Item = u32> {
    let first = banks.position(node).map_or(count, |index| index as u32);
    (first..count).step_by(banks.len())
}

/// The holders of an account's lock.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Lock {
    Shared(BTreeSet<TxId>),
    Exclusive(TxId),
}

/// The accounts of one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Bank {
    balances: BTreeMap<u32, i64>,
    locks: BTreeMap<u32, Lock>,
}

impl Bank {
    /// A bank with these accounts and this balance on each.
    pub fn new(accounts: impl IntoIterator<Item = u32>, balance: i64) -> Self {
        let balances = accounts.into_iter().map(|account| (account, balance)).collect();
        Self { balances, locks: BTreeMap::new() }
    }

    /// A bank with the balances from a disk, and without locks.
    pub const fn restored(balances: BTreeMap<u32, i64>) -> Self {
        Self { balances, locks: BTreeMap::new() }
    }

    /// Locks all accounts of a transaction, or none if another transaction holds a conflicting lock.
    pub(crate) fn lock(&mut self, tx: TxId, postings: &[Posting]) -> bool {
        if !self.is_free(tx, postings) {
            return false;
        }
        for posting in postings {
            if posting.amount != 0 {
                self.locks.insert(posting.account, Lock::Exclusive(tx));
                continue;
            }
            match self.locks.entry(posting.account).or_insert_with(|| Lock::Shared(BTreeSet::new()))
            {
                Lock::Shared(by) => drop(by.insert(tx)),
                Lock::Exclusive(_) => {}
            }
        }
        true
    }

    /// Whether no other transaction holds a conflicting lock.
    pub(crate) fn is_free(&self, tx: TxId, postings: &[Posting]) -> bool {
        postings.iter().all(|posting| match self.locks.get(&posting.account) {
            None => true,
            Some(Lock::Shared(by)) => posting.amount == 0 || by.iter().all(|holder| *holder == tx),
            Some(Lock::Exclusive(by)) => *by == tx,
        })
    }

    /// Whether a transaction has the lock that a posting needs.
    pub(crate) fn holds(&self, tx: TxId, posting: &Posting) -> bool {
        self.locks.get(&posting.account).is_some_and(|lock| match lock {
            Lock::Shared(by) => posting.amount == 0 && by.contains(&tx),
            Lock::Exclusive(by) => *by == tx,
        })
    }

    /// A transaction that holds a lock and meets a condition.
    pub(crate) fn find_holder(&self, is_wanted: impl Fn(&TxId) -> bool) -> Option<TxId> {
        self.locks.values().find_map(|lock| match lock {
            Lock::Shared(by) => by.iter().copied().find(&is_wanted),
            Lock::Exclusive(by) => Some(*by).filter(&is_wanted),
        })
    }

    /// Releases all locks of a transaction.
    pub(crate) fn unlock(&mut self, tx: TxId) {
        self.locks.retain(|_, lock| match lock {
            Lock::Exclusive(by) => *by != tx,
            Lock::Shared(by) => {
                by.remove(&tx);
                !by.is_empty()
            }
        });
    }

    /// Whether the balances suffice.
    pub fn covers(&self, postings: &[Posting]) -> bool {
        let covers = |posting: &Posting| {
            let balance = self.balances.get(&posting.account);
            balance.is_some_and(|balance| 0 <= balance + posting.amount)
        };
        postings.iter().all(covers)
    }

    /// The balances of the accounts that are only read.
    pub fn read(&self, postings: &[Posting]) -> Vec<Posting> {
        let read = postings.iter().filter(|posting| posting.amount == 0);
        let balance = |account| self.balances.get(&account).copied().unwrap_or(0);
        read.map(|posting| Posting { amount: balance(posting.account), ..*posting }).collect()
    }

    /// Adds the amounts to the accounts.
    pub fn apply(&mut self, postings: &[Posting]) {
        for posting in postings {
            *self.balances.entry(posting.account).or_default() += posting.amount;
        }
    }

    /// The sum of all balances.
    pub fn total(&self) -> i64 {
        self.balances.values().sum()
    }

    /// The balance of each account.
    pub const fn balances(&self) -> &BTreeMap<u32, i64> {
        &self.balances
    }
}

/// The kinds of operation that a workload may contain.
const KINDS: [&str; 2] = ["transfer", "audit"];

/// Clients that transfer small amounts between two of the first `keys` accounts, or read all of them.
///
/// # Errors
/// If the workload has fewer than two accounts, no kinds of operation, or unknown ones.
pub(crate) fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
    if let Some(kind) = workload.mix.keys().find(|kind| !KINDS.contains(&kind.as_str())) {
        return Err(format!("the bank has no operation `{kind}`: it has {}", KINDS.join(", ")));
    }
    let weight = |kind: &str| u64::from(workload.mix.get(kind).copied().unwrap_or(0));
    let (transfers, audits) = (weight("transfer"), weight("audit"));
    if transfers + audits == 0 {
        return Err(format!(
            "a mix needs a kind of weight above 0: there are {}",
            KINDS.join(", ")
        ));
    }
    let accounts = u64::from(workload.keys);
    if accounts < 2 {
        return Err(format!("`keys` is {accounts}: a transfer needs at least 2 accounts"));
    }
    Ok(Arc::new(move |_, _, draw| {
        let is_transfer = draw.below(transfers + audits) < transfers;
        let from = draw.below(accounts);
        let to = (from + 1 + draw.below(accounts - 1)) % accounts;
        let amount = draw.below(60).cast_signed() + 1;
        if !is_transfer {
            return Some(Operation::Audit {});
        }
        let posting = |account: u64, amount| Posting { account: account as u32, amount };
        Some(Operation::Transfer { postings: vec![posting(from, -amount), posting(to, amount)] })
    }))
}
