//! Sessions: work belongs to one incarnation of its participant.
//!
//! Work is not written to disk, so a crash releases its locks. A duplicate of `Work` must not take them again after the
//! restart, because that breaks two-phase locking. So `Work` and `Worked` name the participant's restart count. A
//! participant refuses work for another count, and reports its own. The coordinator then sends the work again, unless
//! it has begun the commit.
//!
//! The count travels as a last posting, for an account that no bank has. A count of 0 is left out.

use crate::bank::Posting;

/// The account whose amount is the restart count.
const RESTARTS: u32 = u32::MAX;
/// The same in a refusal.
const REFUSED: u32 = u32::MAX - 1;

/// What `Work` or `Worked` says about the participant's incarnation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Session {
    /// The work is for this incarnation, or was done by it.
    Of(u32),
    /// This incarnation has refused work that was for an earlier one.
    RefusedBy(u32),
}

impl Session {
    /// The postings of a message of this session.
    pub(super) fn attach(self, mut postings: Vec<Posting>) -> Vec<Posting> {
        let (account, restarts) = match self {
            Self::Of(0) => return postings,
            Self::Of(restarts) => (RESTARTS, restarts),
            Self::RefusedBy(restarts) => (REFUSED, restarts),
        };
        postings.push(Posting { account, amount: restarts.into() });
        postings
    }

    /// The session of a message, and its real postings.
    pub(super) fn detach(postings: &[Posting]) -> (Self, &[Posting]) {
        let count = |amount| u32::try_from(amount).unwrap_or(u32::MAX);
        match postings.split_last() {
            Some((&Posting { account: RESTARTS, amount }, rest)) => (Self::Of(count(amount)), rest),
            Some((&Posting { account: REFUSED, amount }, rest)) => {
                (Self::RefusedBy(count(amount)), rest)
            }
            _ => (Self::Of(0), postings),
        }
    }
}
