//! The counter under crashes, partitions, slow links and failing disks.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use counter::{Client, Keys};
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Add(u64),
    Read,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Config {
    uses_http2: bool,
    keeps_key: bool,
}

struct Counter;

impl App for Counter {
    type Config = Config;
    type Operation = Operation;
    type Output = Option<u64>;
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        if host.id() == NodeId(1) {
            return Ok(counter::serve("0.0.0.0:80", "keys.log").await?);
        }
        let Config { uses_http2, keeps_key } = *host.config();
        let keys = if keeps_key { Keys::PerRequest } else { Keys::PerAttempt };
        let client = Client { server: "n1:80".into(), uses_http2, keys };
        host.answer(async move |operation| match operation {
            Operation::Add(_) => client.add().await.map(|()| None),
            Operation::Read => client.count().await.map(Some),
        })
        .await
    }
}

fn under_faults(config: Config) -> PropertyTest<Isolated<Counter>> {
    orrery_tokio::sweep_processes::<Counter>(config)
        .nodes(3)
        .clients(1, prop_oneof![Just(Operation::Add(1)), Just(Operation::Read)])
        .faults(faults::all())
        .linearizable(model::counter())
        .after_heal("served", secs(2), |w| w.history().ok_since_heal(Operation::Read) > 0)
}

#[test]
fn each_request_counts_once() {
    under_faults(Config { uses_http2: false, keeps_key: true }).check();
}

#[test]
fn each_request_counts_once_over_http2() {
    under_faults(Config { uses_http2: true, keeps_key: true }).run(0..10);
}

fn with_new_keys() -> PropertyTest<Isolated<Counter>> {
    under_faults(Config { keeps_key: false, uses_http2: false })
}

#[test]
fn a_retry_with_a_new_key_counts_twice() {
    let failing = with_new_keys().find(0..100).unwrap().expect("this client is wrong");
    assert!(failing.summary().starts_with("linearizab"), "{failing}");
    assert!(failing.size[1].operations <= 3, "{failing}");
    println!("{failing}");
}

/// Fails, to show the report and the debugger: `ORRERY_TUI=1 cargo test -p counter -- --ignored`.
#[test]
#[ignore = "it fails on purpose"]
fn new_keys() {
    with_new_keys().run(0..100);
}
