//! A shop repeats a charge after a timeout, and the bank takes it for a new one. The twin's bank uses the order as an
//! idempotency key.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_harness::Testable;
use orrery_tokio::prelude::*;
use tokio::time::error::Elapsed;

use super::disk::Durable;
use super::{Config, rpc};

pub(super) const RULE: &str = "one charge for each order";
const ATTEMPTS: u32 = 3;

struct Shop;

impl App for Shop {
    type Config = Config;
    type Operation = ();
    type Output = ();
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        let incarnation = host.incarnation();
        let orders = Cell::new(0);
        host.answer(async move |()| {
            orders.set(orders.get() + 1);
            let order = format!("{incarnation}.{}", orders.get());
            for _ in 0..ATTEMPTS {
                match rpc::call("bank", &order).await {
                    Err(error) if error.is::<Elapsed>() => {}
                    result => return result,
                }
            }
            Err("the bank does not respond".into())
        })
        .await
    }
}

struct Bank;

impl App for Bank {
    type Config = Config;
    type Operation = ();
    type Output = ();
    /// The most charges that an order has.
    type View = u32;

    async fn main(host: Host<Self>) -> Result {
        let is_wrong = host.config().is_wrong;
        let charges = Durable::<BTreeMap<String, u32>>::open().await?;
        let shown = Rc::clone(&charges);
        host.show(move || shown.get().values().copied().max().unwrap_or(0));
        rpc::serve(async move |order: String| {
            let charge = |charges: &mut BTreeMap<String, u32>| {
                if is_wrong || !charges.contains_key(&order) {
                    *charges.entry(order).or_default() += 1;
                }
            };
            charges.update(charge).await
        })
        .await
    }
}

pub(super) fn test(is_wrong: bool) -> PropertyTest<impl Testable> {
    orrery_tokio::sweep_services(Config { is_wrong })
        .group::<Isolated<Shop>>("shop", 1)
        .group::<Isolated<Bank>>("bank", 1)
        .clients_ask("shop")
        .clients(1, Just(()))
        .always(RULE, |w| w.group::<Isolated<Bank>>("bank").all(|most| ***most <= 1))
        .after_heal("charged", secs(15), |w| w.history().ok_since_heal(()) > 0)
}
