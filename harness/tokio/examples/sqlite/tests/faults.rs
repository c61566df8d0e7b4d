//! The service under crashes, partitions, slow links and failing disks.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Add(u64),
    Read,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Config {
    syncs: bool,
    retries_post: bool,
}

const RIGHT: Config = Config { syncs: true, retries_post: false };

struct Orders;

impl App for Orders {
    type Config = Config;
    type Operation = Operation;
    type Output = Option<u64>;
    type View = ();

    const HOSTS: &[(&str, NodeId)] = &[("orders.test", NodeId(1))];
    // Only `sweep` needs this.
    const RESET: Option<fn()> = Some(orrery_tokio::reset_sqlite);

    async fn main(host: Host<Self>) -> Result {
        let Config { syncs, retries_post } = *host.config();
        if host.id() == NodeId(1) {
            let synchronous = if syncs { "full" } else { "off" };
            return orders::serve("0.0.0.0:80", "orders.db", synchronous).await;
        }
        let client = orders::Client::new("orders.test")?;
        host.answer(async move |operation| match operation {
            Operation::Add(_) if retries_post => client.post().await.map(|()| None),
            Operation::Add(_) => client.put().await.map(|()| None),
            Operation::Read => client.count().await.map(Some),
        })
        .await
    }
}

fn under_faults(config: Config) -> PropertyTest<Isolated<Orders>> {
    orrery_tokio::sweep_processes::<Orders>(config)
        .clients(1, prop_oneof![Just(Operation::Add(1)), Just(Operation::Read)])
        .linearizable(model::counter())
        .after_heal("served", secs(3), |w| w.history().ok_since_heal(Operation::Read) > 0)
}

#[test]
fn each_order_counts_once() {
    under_faults(RIGHT).run(0..40);
}

#[test]
fn a_crash_loses_an_order_without_syncs() {
    let test = under_faults(Config { syncs: false, ..RIGHT });
    let failing = test.find(0..100).unwrap().expect("this setting is wrong");
    assert!(failing.summary().starts_with("linearizab"), "{failing}");
    assert!(failing.story.iter().any(|line| line.contains("crash n1")), "{failing}");
    println!("{failing}");
}

#[test]
fn a_retried_post_counts_twice() {
    let test = under_faults(Config { retries_post: true, ..RIGHT });
    // Runs that need random loss take long to shrink.
    let test = test.faults(faults::all().except(Message)).faults_for(secs(2));
    let failing = test.find(0..100).unwrap().expect("this client is wrong");
    assert!(failing.summary().starts_with("linearizab"), "{failing}");
    assert!(failing.story.iter().any(|line| line.contains("POST /orders")), "{failing}");
    println!("{failing}");
}

#[test]
#[cfg(tokio_unstable)]
fn runs_repeat_in_one_process_too() {
    orrery_tokio::sweep::<Orders>(RIGHT).clients(1, Just(Operation::Add(1))).run(0..3);
}
