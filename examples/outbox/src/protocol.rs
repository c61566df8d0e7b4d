//! What all nodes of the shop share.

use orrery::node::*;

/// The number of an order. Its client chooses it, so a repeated request changes nothing.
pub(crate) type Order = u32;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Shop;

impl Protocol for Shop {
    type Config = Option<Mistake>;
    type Message = Message;
    type Timer = Timer;
    type Record = Transaction;
    type Note = ();
    type Operation = Op;
    type Output = State;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Mistake {
    /// The order and its row in the outbox are written by two transactions.
    DualWrite,
    /// Each attempt to ship an order has a new idempotency key.
    KeyPerAttempt,
    /// An order whose lease has expired counts as not begun, so it can be cancelled.
    TrustsExpiry,
}

/// Each operation returns the state of its order afterwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Op {
    Place(Order),
    Cancel(Order),
    Track(Order),
}

impl Op {
    pub(crate) const fn order(self) -> Order {
        let (Self::Place(order) | Self::Cancel(order) | Self::Track(order)) = self;
        order
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub(crate) enum State {
    Unknown,
    Placed,
    /// A worker has begun, so it is too late to cancel.
    Shipping,
    Shipped,
    Cancelled,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) enum Message {
    // Between an API server and the database.
    Execute(OperationId, Op),
    Executed(OperationId, State),
    /// Only with [`Mistake::DualWrite`]: the first transaction has ended, and the second begins.
    Inserted(Order),
    Enqueue(Order),

    // Between a worker and the database.
    Claim,
    Lease(Order),
    Done(Order),

    // Between a worker and the carrier.
    Ship {
        order: Order,
        key: u64,
    },
    Accepted(Order),
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) enum Timer {
    Poll,
    LeaseExpires(Order),
}

/// Changes an order and the outbox together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Transaction {
    pub order: Order,
    pub state: State,
    pub in_outbox: bool,
    /// The request that has placed the order, if this transaction does so.
    pub placed_by: Option<OperationId>,
}

impl Transaction {
    pub(crate) const fn new(order: Order, state: State, in_outbox: bool) -> Self {
        Self { order, state, in_outbox, placed_by: None }
    }
}
