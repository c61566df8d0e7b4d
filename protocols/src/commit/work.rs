//! Work belongs to one incarnation of its participant.
//!
//! Work is not written to disk, so a crash releases its locks. A duplicate of `Work` must not take them again after the
//! restart, because that breaks two-phase locking. So `Work` and `Worked` name the participant's restart count. A
//! participant refuses work for another count, and reports its own. The coordinator then sends the work again, unless
//! it has begun the commit.

use serde::Serialize;

use orrery_sim::OperationId;

use crate::shared::bank::{Posting, TxId};

/// To a participant: lock these accounts for the transaction.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Work {
    /// The transaction.
    pub tx: TxId,
    /// The client's operation.
    pub operation: OperationId,
    /// The participant's part.
    pub postings: Vec<Posting>,
    /// The participant's restart count, as far as the coordinator knows.
    pub restarts: u32,
}

/// To the coordinator: the locks are held, or the work is refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Worked {
    /// The transaction.
    pub tx: TxId,
    /// What was read.
    pub read: Vec<Posting>,
    /// The participant's restart count.
    pub restarts: u32,
    /// Whether the work was for an earlier incarnation.
    pub is_refused: bool,
}
