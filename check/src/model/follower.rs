//! Followers: online checkers that judge the history of an object entry by entry, without a search.

/// Judges the operations on one object as they happen.
///
/// Operations are numbered from 0 in the order of their invocations.
///
/// ```
/// use std::collections::BTreeSet;
///
/// use orrery_check::linearizability::Stream;
/// use orrery_check::model::{End, Flaw, Follower, Model};
/// use orrery_check::{Entry, EntryKind, OperationId};
///
/// /// Hands out each number once, in any order.
/// struct Tickets;
///
/// impl Model for Tickets {
///     type State = BTreeSet<u64>;
///     type Input = ();
///     type Output = u64;
///
///     fn initial(&self) -> BTreeSet<u64> {
///         BTreeSet::new()
///     }
///
///     fn step(&self, gone: &BTreeSet<u64>, (): &(), ticket: Option<&u64>) -> Option<BTreeSet<u64>> {
///         let mut gone = gone.clone();
///         ticket.is_none_or(|ticket| gone.insert(*ticket)).then_some(gone)
///     }
///
///     fn follower(&self) -> Option<Box<dyn Follower<(), u64>>> {
///         Some(Box::new(Gone(BTreeSet::new())))
///     }
/// }
///
/// struct Gone(BTreeSet<u64>);
///
/// impl Follower<(), u64> for Gone {
///     fn invoke(&mut self, _: u32, (): &()) -> Result<(), Flaw> {
///         Ok(())
///     }
///
///     fn end(&mut self, _: u32, end: End<'_, u64>) -> Result<(), Flaw> {
///         match end {
///             End::Ok(ticket) if !self.0.insert(*ticket) => {
///                 Err(Flaw::Violated("somebody has it".to_owned()))
///             }
///             End::Ok(_) | End::Fail | End::Info => Ok(()),
///         }
///     }
/// }
///
/// let mut stream = Stream::new(Tickets);
/// for (process, is_refused) in [(1, false), (2, true)] {
///     let entry = |kind| Entry::new(process, OperationId(process), process, kind);
///     stream.push(entry(EntryKind::Invoke(())))?;
///     assert_eq!(stream.push(entry(EntryKind::Ok(7))).is_err(), is_refused);
/// }
/// # Ok::<(), orrery_check::linearizability::Refusal>(())
/// ```
pub trait Follower<I, O>: Send + Sync {
    /// Processes an invocation.
    ///
    /// # Errors
    /// Returns an error if the follower cannot judge this history.
    fn invoke(&mut self, operation: u32, input: &I) -> Result<(), Flaw>;

    /// Processes the end of an operation.
    ///
    /// # Errors
    /// Returns an error if no order explains the responses so far, or if the follower cannot judge
    /// this history.
    fn end(&mut self, operation: u32, end: End<'_, O>) -> Result<(), Flaw>;
}

/// How an operation ends.
#[derive(Debug)]
pub enum End<'a, O> {
    /// It returned this response.
    Ok(&'a O),
    /// It failed: it never took effect.
    Fail,
    /// Its outcome is unknown: it may take effect at any time, or never.
    Info,
}

/// Why a follower stops.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// The history is no longer linearizable, for this reason.
    Violated(String),
    /// The follower cannot judge such a history. A search takes over.
    Unfollowed,
}
