//! A shop with a transactional outbox: its model, its test, and a command line for that test.

#![allow(clippy::wildcard_imports, reason = "`orrery::node` is a prelude")]

mod nodes;
mod protocol;
#[cfg(test)]
mod tests;

use orrery::prelude::*;

use nodes::{Api, Carrier, Database, Worker};
use protocol::State::{Cancelled, Placed, Shipped, Shipping, Unknown};
use protocol::{Mistake, Op, Shop, State};

/// What an operation can do to one order: the next states, each with its response.
fn outcomes(state: State, op: Op) -> Vec<(State, State)> {
    // Workers move an order on at any time.
    let next = match (state, op) {
        (Unknown, Op::Cancel(_)) => vec![Cancelled],
        (Placed, Op::Cancel(_)) => vec![Cancelled, Shipping, Shipped],
        (Unknown, Op::Place(_)) | (Placed, _) => vec![Placed, Shipping, Shipped],
        (Shipping, _) => vec![Shipping, Shipped],
        _ => vec![state],
    };
    next.into_iter().map(|state| (state, state)).collect()
}

fn shop(mistake: Option<Mistake>) -> PropertyTest<Member<Shop>> {
    let operations = prop_oneof![
        (1..=8u32).prop_map(Op::Place),
        (1..=4u32).prop_map(Op::Cancel),
        (1..=8u32).prop_map(Op::Track),
    ];
    let order = model::nondeterministic("order", Unknown, |state, op| outcomes(*state, *op));
    orrery::sweep_groups::<Shop>(mistake)
        .group::<Api>("api", 2)
        .group::<Database>("db", 1)
        .group::<Worker>("worker", 2)
        .group::<Carrier>("carrier", 1)
        .faults_of("carrier", faults::none())
        .clients_ask("api")
        .clients(3, operations)
        .reads(|op| matches!(op, Op::Track(_)))
        .linearizable(order.per_key(|op| op.order()))
        .always("one parcel", |w| w.group("carrier").try_for_each(Carrier::check_parcels))
        .after_heal("no open orders", secs(3), |w| w.group("db").any(Database::is_settled))
}

fn main() -> std::process::ExitCode {
    orrery::Cli::new()
        .with_test("shop", shop(None))
        .with_test("dual-write", shop(Some(Mistake::DualWrite)))
        .with_test("key-per-attempt", shop(Some(Mistake::KeyPerAttempt)))
        .with_test("trusts-expiry", shop(Some(Mistake::TrustsExpiry)))
        .main()
}
