//! The guest list under faults, and two mistakes with deadlines.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::cell::Cell;
use std::rc::Rc;

use guests::{Client, DEADLINE};
use orrery_tokio::orrery::sim::testing::{cut, heal, item};
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Use {
    Right,
    /// Takes an expired deadline as proof that the call had no effect.
    ExpiredMeansFailed,
    /// Relies on `grpc-timeout` alone. tonic applies it neither to connecting nor to the body of a stream.
    OnlyGrpcTimeout,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Add(u32),
    Read,
}

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct Calls {
    expired: u32,
    longest_ms: u64,
}

struct Party;

impl App for Party {
    type Config = Use;
    type Operation = Operation;
    type Output = Option<Vec<u32>>;
    type View = Calls;

    async fn main(host: Host<Self>) -> Result {
        if host.id() == NodeId(1) {
            return guests::serve("0.0.0.0:50051", host.journal()).await;
        }
        let (usage, client) = (*host.config(), Client::new("http://n1:50051"));
        let calls = Rc::new(Cell::new(Calls::default()));
        let shown = Rc::clone(&calls);
        host.show(move || shown.get());
        host.answer(async move |operation| {
            let began = Instant::now();
            let answer = match usage {
                Use::OnlyGrpcTimeout => Ok(call(&client, operation).await),
                _ => timeout(DEADLINE, call(&client, operation)).await,
            };
            let (took, before) = (began.elapsed(), calls.get());
            calls.set(Calls {
                expired: before.expired + u32::from(DEADLINE <= took),
                longest_ms: before.longest_ms.max(took.as_millis() as u64),
            });
            if usage == Use::ExpiredMeansFailed && DEADLINE <= took {
                return Err(Refusal::Failed.into());
            }
            answer?
        })
        .await
    }
}

async fn call(client: &Client, operation: Operation) -> Result<Option<Vec<u32>>> {
    Ok(match operation {
        Operation::Add(guest) => client.invite(guest).await.map(|()| None)?,
        Operation::Read => Some(client.list().await?),
    })
}

fn under_faults(usage: Use) -> PropertyTest<Isolated<Party>> {
    // Threads are preempted, so a timer can be late.
    let limit = DEADLINE.as_millis() as u64 + 100;
    orrery_tokio::sweep_processes::<Party>(usage)
        .nodes(3)
        .clients(2, prop_oneof![(0..1_000_u32).prop_map(Operation::Add), Just(Operation::Read)])
        // A paused client would miss any deadline.
        .faults(faults::all().except(Pause))
        .linearizable(model::set())
        .always("calls end by their deadline", move |w| w.up().all(|node| node.longest_ms <= limit))
        .after_heal("served", secs(2), |w| w.history().ok_since_heal(Operation::Read) > 0)
}

/// Only one fault: the server is cut off for two seconds.
fn in_a_partition(usage: Use) -> PropertyTest<Isolated<Party>> {
    let plan = vec![item(500, cut(&[1])), item(2_500, heal())];
    under_faults(usage).faults(faults::none()).faults_for(secs(3)).plan(Just(plan))
}

#[test]
fn the_list_is_linearizable() {
    under_faults(Use::Right).run(0..20);
}

#[test]
fn deadlines_expire_in_a_partition_and_calls_succeed_after_it() {
    let test = in_a_partition(Use::Right);
    test.after_heal("expired", secs(1), |w| w.up().any(|node| 0 < node.expired)).run(0..5);
}

#[test]
fn a_call_whose_deadline_has_expired_may_have_taken_effect() {
    let failing = under_faults(Use::ExpiredMeansFailed).find(0..100).unwrap().expect("it is wrong");
    assert!(failing.summary().starts_with("linearizab"), "{failing}");
    println!("{failing}");
}

#[test]
fn grpc_timeout_alone_does_not_end_a_call_in_a_partition() {
    let failing = in_a_partition(Use::OnlyGrpcTimeout).find(0..10).unwrap().expect("it is wrong");
    assert!(failing.summary().starts_with("calls end by their deadline"), "{failing}");
    println!("{failing}");
}
