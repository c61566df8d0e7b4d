//! Two servers share a storage, which accepts only the writes of the latest epoch. The leader answers reads from its
//! cache, although the standby may have taken over. The twin first lets the storage confirm its epoch.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use orrery_harness::Testable;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep};

use super::disk::Durable;
use super::{Config, rpc};

pub(super) const RULE: &str = "linearizability";
const HEARTBEAT: Duration = Duration::from_secs(3);
const TAKEOVER: Duration = Duration::from_secs(15);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Read,
    Write(u64),
}

#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
struct Register {
    epoch: u64,
    /// Orders the writes of one epoch.
    version: u64,
    value: Option<u64>,
}

/// The storage responds to each with its register afterwards.
#[derive(Clone, Copy, Serialize, Deserialize)]
enum Request {
    Claim,
    Store(Register),
    Confirm,
}

struct Storage;

impl App for Storage {
    type Config = Config;
    type Operation = Op;
    type Output = Option<u64>;
    type View = ();

    async fn main(_: Host<Self>) -> Result {
        let register = Durable::<Register>::open().await?;
        rpc::serve(async move |request| {
            let execute = |old: &mut Register| {
                match request {
                    Request::Claim => *old = Register { epoch: old.epoch + 1, version: 0, ..*old },
                    Request::Store(new) if new.epoch == old.epoch && new.version > old.version => {
                        *old = new;
                    }
                    Request::Store(_) | Request::Confirm => {}
                }
                *old
            };
            register.update(execute).await
        })
        .await
    }
}

struct State {
    /// Only a leader has one.
    cache: Cell<Option<Register>>,
    writes: Cell<u64>,
    heard: Cell<Instant>,
}

impl State {
    /// Learns that some server leads in this epoch.
    fn observe(&self, epoch: u64) {
        if self.cache.get().is_none_or(|cache| epoch > cache.epoch) {
            self.cache.set(None);
            self.heard.set(Instant::now());
        }
    }

    async fn claim(&self) {
        if let Ok(register) = rpc::call("storage", &Request::Claim).await {
            self.cache.set(Some(register));
        }
    }

    /// Returns the cache if this server still leads in `epoch`.
    async fn ask_storage(&self, request: Request, epoch: u64) -> Result<Register> {
        let stored: Register = rpc::call("storage", &request).await?;
        self.observe(stored.epoch);
        let cache = self.cache.get().filter(|cache| cache.epoch == epoch).ok_or("deposed")?;
        let newer = if stored.version > cache.version { stored } else { cache };
        self.cache.set(Some(newer));
        Ok(newer)
    }

    async fn execute(&self, op: Op, is_wrong: bool) -> Result<Option<u64>> {
        let cache = self.cache.get().ok_or(Refusal::Elsewhere(None))?;
        match op {
            Op::Read if is_wrong => Ok(cache.value),
            Op::Read => Ok(self.ask_storage(Request::Confirm, cache.epoch).await?.value),
            Op::Write(value) => {
                self.writes.set(self.writes.get() + 1);
                let new = Register { version: self.writes.get(), value: Some(value), ..cache };
                // A write that a later one has overtaken counts as overwritten.
                self.ask_storage(Request::Store(new), cache.epoch).await?;
                Ok(None)
            }
        }
    }

    async fn lead_or_stand_by(&self, peer: &str, takeover: Duration) -> Result {
        loop {
            if self.cache.get().is_none() && self.heard.get().elapsed() >= takeover {
                self.claim().await;
            }
            if let Some(cache) = self.cache.get() {
                // The next heartbeat makes up for a lost one.
                rpc::call::<()>(peer, &cache.epoch).await.ok();
            }
            sleep(HEARTBEAT).await;
        }
    }
}

struct Server;

impl App for Server {
    type Config = Config;
    type Operation = Op;
    type Output = Option<u64>;
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        let is_wrong = host.config().is_wrong;
        let is_first = host.group("server")[0] == host.id();
        // Different timeouts keep the servers from claiming at once.
        let takeover = if is_first { TAKEOVER } else { TAKEOVER + 2 * HEARTBEAT };
        let peer = if is_first { "server2" } else { "server1" };
        let state = Rc::new(State {
            cache: Cell::new(None),
            writes: Cell::new(0),
            heard: Cell::new(Instant::now()),
        });
        if is_first && host.incarnation() == 0 {
            state.claim().await;
        }
        let listener = Rc::clone(&state);
        spawn_local(rpc::serve(async move |epoch| {
            listener.observe(epoch);
            Ok(())
        }));
        let watcher = Rc::clone(&state);
        spawn_local(async move { watcher.lead_or_stand_by(peer, takeover).await });
        host.answer(async move |op| state.execute(op, is_wrong).await).await
    }
}

pub(super) fn test(is_wrong: bool) -> PropertyTest<impl Testable> {
    orrery_tokio::sweep_services(Config { is_wrong })
        .group::<Isolated<Storage>>("storage", 1)
        .group::<Isolated<Server>>("server", 2)
        .clients_ask("server")
        .workload(3, ["read", "write"])
        .linearizable(model::register())
        .after_heal("served", secs(45), |w| w.history().answered_since_heal().next().is_some())
}
