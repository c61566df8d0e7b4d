//! The four kinds of node.

use std::collections::{BTreeMap, BTreeSet};

use orrery::node::*;

use crate::protocol::{Message, Mistake, Op, Order, Shop, State, Timer, Transaction};

type Ctx<'a> = Context<'a, Shop>;

const POLL: Duration = ms(100);
const LEASE: Duration = ms(150);

/// Passes the operations of clients to the database. It keeps no state.
#[derive(Clone, Serialize)]
pub(crate) struct Api;

impl Node for Api {
    type Protocol = Shop;

    fn on_start(_: Start<'_, Shop>, _: &mut Ctx<'_>) -> Self {
        Self
    }

    fn on_operation(&mut self, id: OperationId, op: Op, ctx: &mut Ctx<'_>) {
        ctx.send(ctx.node("db"), Message::Execute(id, op));
    }

    fn on_message(&mut self, db: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Executed(id, state) => ctx.complete(id, state),
            Message::Inserted(order) => ctx.send(db, Message::Enqueue(order)),
            _ => {}
        }
    }
}

/// Has the orders, and in its outbox those that the carrier must still get.
#[derive(Clone, Default, Serialize)]
pub(crate) struct Database {
    config: Option<Mistake>,
    orders: BTreeMap<Order, State>,
    outbox: BTreeSet<Order>,
    /// The request that has placed each order.
    placed_by: BTreeMap<Order, OperationId>,
    /// A crash ends all leases.
    leases: BTreeMap<Order, NodeId>,
}

impl Database {
    pub(crate) fn is_settled(&self) -> bool {
        self.orders.values().all(|state| matches!(state, State::Shipped | State::Cancelled))
    }

    fn state(&self, order: Order) -> State {
        self.orders.get(&order).copied().unwrap_or(State::Unknown)
    }

    /// The retry of a request that has placed its order gets the first response again, even if the order was cancelled since.
    fn response(&self, id: OperationId, order: Order) -> State {
        if self.placed_by.get(&order) == Some(&id) { State::Placed } else { self.state(order) }
    }

    fn apply(&mut self, Transaction { order, state, in_outbox, placed_by }: Transaction) {
        self.orders.insert(order, state);
        self.placed_by.extend(placed_by.map(|id| (order, id)));
        if in_outbox {
            self.outbox.insert(order);
        } else {
            self.outbox.remove(&order);
        }
    }

    /// Later messages wait until the transaction is durable.
    fn commit(&mut self, transaction: Transaction, ctx: &mut Ctx<'_>) {
        self.apply(transaction);
        ctx.append(transaction);
        ctx.sync();
    }

    fn execute(&mut self, api: NodeId, id: OperationId, op: Op, ctx: &mut Ctx<'_>) {
        match op {
            Op::Place(order) if self.state(order) == State::Unknown => {
                let in_outbox = self.config != Some(Mistake::DualWrite);
                let insert = Transaction::new(order, State::Placed, in_outbox);
                self.commit(Transaction { placed_by: Some(id), ..insert }, ctx);
                if !in_outbox {
                    ctx.send(api, Message::Inserted(order));
                }
            }
            Op::Cancel(order) if self.can_cancel(order) => {
                self.commit(Transaction::new(order, State::Cancelled, false), ctx);
            }
            _ => {}
        }
    }

    fn can_cancel(&self, order: Order) -> bool {
        match self.state(order) {
            State::Unknown | State::Placed => true,
            State::Shipping if self.config == Some(Mistake::TrustsExpiry) => {
                !self.leases.contains_key(&order)
            }
            State::Shipping | State::Shipped | State::Cancelled => false,
        }
    }

    /// The row stays in the outbox, so another worker gets it when the lease expires.
    fn lease(&mut self, worker: NodeId, ctx: &mut Ctx<'_>) {
        let Some(&order) = self.outbox.iter().find(|order| !self.leases.contains_key(order)) else {
            return;
        };
        self.commit(Transaction::new(order, State::Shipping, true), ctx);
        self.leases.insert(order, worker);
        ctx.set_timer(Timer::LeaseExpires(order), LEASE);
        ctx.send(worker, Message::Lease(order));
    }
}

impl Node for Database {
    type Protocol = Shop;

    fn on_start(start: Start<'_, Shop>, _: &mut Ctx<'_>) -> Self {
        let mut database = Self { config: *start.config, ..Self::default() };
        for transaction in start.journal.records() {
            database.apply(*transaction);
        }
        database
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Execute(id, op) => {
                self.execute(from, id, op, ctx);
                ctx.send(from, Message::Executed(id, self.response(id, op.order())));
            }
            Message::Enqueue(order) if self.state(order) == State::Placed => {
                self.commit(Transaction::new(order, State::Placed, true), ctx);
            }
            Message::Claim => self.lease(from, ctx),
            Message::Done(order) => {
                self.commit(Transaction::new(order, State::Shipped, false), ctx);
                self.leases.remove(&order);
                ctx.cancel_timer(Timer::LeaseExpires(order));
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, _: &mut Ctx<'_>) {
        if let Timer::LeaseExpires(order) = timer {
            self.leases.remove(&order);
        }
    }
}

/// Takes orders from the outbox to the carrier.
#[derive(Clone, Serialize)]
pub(crate) struct Worker {
    config: Option<Mistake>,
}

impl Node for Worker {
    type Protocol = Shop;

    fn on_start(start: Start<'_, Shop>, ctx: &mut Ctx<'_>) -> Self {
        ctx.set_timer(Timer::Poll, POLL);
        Self { config: *start.config }
    }

    fn on_message(&mut self, _: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Lease(order) => {
                let key = match self.config {
                    Some(Mistake::KeyPerAttempt) => ctx.below(1_000_000),
                    _ => order.into(),
                };
                ctx.send(ctx.node("carrier"), Message::Ship { order, key });
            }
            Message::Accepted(order) => ctx.send(ctx.node("db"), Message::Done(order)),
            _ => {}
        }
    }

    fn on_timer(&mut self, _: Timer, ctx: &mut Ctx<'_>) {
        ctx.send(ctx.node("db"), Message::Claim);
        ctx.set_timer(Timer::Poll, POLL);
    }
}

/// Another company's service. It sends one parcel for each idempotency key.
#[derive(Clone, Default, Serialize)]
pub(crate) struct Carrier {
    keys: BTreeSet<u64>,
    parcels: BTreeMap<Order, u32>,
}

impl Carrier {
    pub(crate) fn check_parcels(&self) -> Result<(), String> {
        match self.parcels.iter().find(|(_, count)| **count > 1) {
            Some((order, count)) => Err(format!("order {order} has {count} parcels")),
            None => Ok(()),
        }
    }
}

impl Node for Carrier {
    type Protocol = Shop;

    fn on_start(_: Start<'_, Shop>, _: &mut Ctx<'_>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let Message::Ship { order, key } = message else { return };
        if self.keys.insert(key) {
            *self.parcels.entry(order).or_default() += 1;
        }
        ctx.send(from, Message::Accepted(order));
    }
}
