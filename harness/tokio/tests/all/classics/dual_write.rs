//! A shop stores an order, and then tells the warehouse once. The twin keeps the order in an outbox, and repeats it
//! until the warehouse has acknowledged it.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use orrery_harness::Testable;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::disk::Durable;
use super::{Config, rpc};

pub(super) const RULE: &str = "the warehouse has every order";
const RETRY: Duration = Duration::from_secs(2);

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Database {
    /// Orders are numbered from 1.
    orders: usize,
    outbox: BTreeSet<usize>,
}

/// Sends the whole outbox. What the warehouse has not acknowledged stays in it.
async fn relay(database: &Durable<Database>) -> Result {
    let batch = database.get().outbox.clone();
    if !batch.is_empty() && rpc::call::<()>("warehouse", &batch).await.is_ok() {
        database.update(|database| database.outbox.retain(|order| !batch.contains(order))).await?;
    }
    Ok(())
}

async fn relay_periodically(database: Rc<Durable<Database>>) -> Result {
    loop {
        relay(&database).await?;
        sleep(RETRY).await;
    }
}

struct Shop;

impl App for Shop {
    type Config = Config;
    type Operation = ();
    type Output = ();
    /// The number of its orders.
    type View = usize;

    async fn main(host: Host<Self>) -> Result {
        let is_wrong = host.config().is_wrong;
        let database = Durable::<Database>::open().await?;
        let shown = Rc::clone(&database);
        host.show(move || shown.get().orders);
        let relaying = relay_periodically(Rc::clone(&database));
        let answering = host.answer(async move |()| {
            let place = |database: &mut Database| {
                database.orders += 1;
                if !is_wrong {
                    database.outbox.insert(database.orders);
                }
                database.orders
            };
            let order = database.update(place).await?;
            if is_wrong { rpc::call("warehouse", &[order]).await } else { relay(&database).await }
        });
        tokio::try_join!(relaying, answering)?;
        Ok(())
    }
}

struct Warehouse;

impl App for Warehouse {
    type Config = Config;
    type Operation = ();
    type Output = ();
    /// The number of its orders.
    type View = usize;

    async fn main(host: Host<Self>) -> Result {
        let orders = Durable::<BTreeSet<usize>>::open().await?;
        let shown = Rc::clone(&orders);
        host.show(move || shown.get().len());
        rpc::serve(async move |batch: Vec<usize>| {
            orders.update(|orders| orders.extend(batch)).await
        })
        .await
    }
}

pub(super) fn test(is_wrong: bool) -> PropertyTest<impl Testable> {
    orrery_tokio::sweep_services(Config { is_wrong })
        .group::<Isolated<Shop>>("shop", 1)
        .group::<Isolated<Warehouse>>("warehouse", 1)
        .clients_ask("shop")
        .clients(1, Just(()))
        .after_heal(RULE, secs(15), |w| {
            let shops = w.group::<Isolated<Shop>>("shop");
            let warehouses = w.group::<Isolated<Warehouse>>("warehouse");
            // A node that has not yet read its disk shows no orders.
            shops.zip(warehouses).any(|(placed, known)| ***placed > 0 && ***placed == ***known)
        })
}
