//! Sessions: work belongs to one incarnation of its participant.
//!
//! Work is not written to disk, so a crash releases its locks. A duplicate of `Work` must not take them again after the
//! restart, because that breaks two-phase locking. So `Work` and `Worked` name the participant's restart count. A
//! participant refuses work for another count, and reports its own. The coordinator then sends the work again, unless
//! it has begun the commit.
//!
//! The released [`Message`] cannot gain a field, so it holds the count as a last posting, for an account that no bank has.
//! Readable formats get the fields `restarts` and `is_refused` in its place. A count of 0 is left out.

use serde::{Serialize, Serializer};

use orrery_sim::OperationId;

use crate::bank::{Posting, TxId};

use super::Message;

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

/// The messages to and from a participant that has restarted, as people read them.
#[derive(Serialize)]
#[serde(rename = "Message")]
enum Readable<'a> {
    Work { tx: TxId, operation: OperationId, postings: &'a [Posting], restarts: u32 },
    Worked { tx: TxId, read: &'a [Posting], restarts: u32, is_refused: bool },
}

impl<'a> Readable<'a> {
    fn of(message: &'a Message) -> Option<Self> {
        let detach = |postings| match Session::detach(postings) {
            (Session::Of(0), _) => None,
            (Session::Of(restarts), rest) => Some((rest, restarts, false)),
            (Session::RefusedBy(restarts), rest) => Some((rest, restarts, true)),
        };
        if let &Message::Work { tx, operation, ref postings } = message {
            let (postings, restarts, _) = detach(postings.as_slice())?;
            return Some(Self::Work { tx, operation, postings, restarts });
        }
        let &Message::Worked { tx, ref read } = message else { return None };
        let (read, restarts, is_refused) = detach(read.as_slice())?;
        Some(Self::Worked { tx, read, restarts, is_refused })
    }
}

impl Serialize for Message {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if serializer.is_human_readable()
            && let Some(readable) = Readable::of(self)
        {
            return readable.serialize(serializer);
        }
        Self::serialize(self, serializer)
    }
}
