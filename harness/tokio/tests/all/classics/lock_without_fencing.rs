//! A worker checks its lease, does its work, and writes the result to a store. By then another worker may have the
//! lock. The twin's store rejects old fencing tokens (Kleppmann, "How to do distributed locking", 2016).

use std::rc::Rc;
use std::time::Duration;

use orrery_harness::Testable;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::disk::Durable;
use super::lock::{Begin, Lease, Lock};
use super::{Config, rpc};

pub(super) const RULE: &str = "no write after that of a later holder";
const WORK: Duration = Duration::from_millis(200);

struct Worker;

impl App for Worker {
    type Config = Config;
    type Operation = ();
    type Output = u64;
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        let lease = Lease::keep(host.id(), Begin::Request);
        host.answer(async move |()| {
            let token = lease.token()?;
            sleep(WORK).await;
            let is_written: bool = rpc::call("store", &token).await?;
            if is_written { Ok(token) } else { Err(Refusal::Failed.into()) }
        })
        .await
    }
}

/// The tokens of the writes. The wrong store keeps them only for the invariant.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
struct Tokens {
    last: u64,
    highest: u64,
}

struct Store;

impl App for Store {
    type Config = Config;
    type Operation = ();
    type Output = u64;
    type View = Tokens;

    async fn main(host: Host<Self>) -> Result {
        let is_wrong = host.config().is_wrong;
        let tokens = Durable::<Tokens>::open().await?;
        let shown = Rc::clone(&tokens);
        host.show(move || *shown.get());
        rpc::serve(async move |token: u64| {
            let write = |tokens: &mut Tokens| {
                let is_accepted = is_wrong || token >= tokens.highest;
                if is_accepted {
                    *tokens = Tokens { last: token, highest: tokens.highest.max(token) };
                }
                is_accepted
            };
            tokens.update(write).await
        })
        .await
    }
}

pub(super) fn test(is_wrong: bool) -> PropertyTest<impl Testable> {
    orrery_tokio::sweep_services(Config { is_wrong })
        .group::<Isolated<Lock>>("lock", 1)
        .group::<Isolated<Worker>>("worker", 2)
        .group::<Isolated<Store>>("store", 1)
        .clients_ask("worker")
        .clients(2, Just(()))
        .always(RULE, |w| {
            w.group::<Isolated<Store>>("store").all(|tokens| tokens.last == tokens.highest)
        })
        .after_heal("written", secs(45), |w| w.history().ok_since_heal(()) > 0)
}
