//! The same test for Orrery, and then with other faults.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

mod program;

use std::time::Duration;

use orrery_tokio::net;
use orrery_tokio::orrery::sim::plan::Action;
use orrery_tokio::orrery::sim::testing::{between, crash, heal, hold_all, item, restart};
use orrery_tokio::prelude::*;
use tokio::time::{Instant, sleep_until};

struct Echo;

impl App for Echo {
    type Config = ();
    type Operation = ();
    type Output = ();
    type View = Option<()>;

    async fn main(host: Host<Self>) -> Result {
        if host.id() == NodeId(1) {
            return Ok(program::serve().await?);
        }
        let start = Instant::now();
        for (second, is_expected) in [(0, true), (2, false), (5, true)] {
            sleep_until(start + Duration::from_secs(second)).await;
            assert_eq!(program::is_echoed().await, is_expected);
        }
        host.show(|| Some(()));
        Ok(())
    }
}

fn test(plan: Vec<strategies::PlanItem>) {
    orrery_tokio::sweep_processes::<Echo>(())
        .nodes(2)
        .faults(faults::none())
        .plan(Just(plan))
        .after_heal("done", secs(2), |w| w.up().any(|node| node.is_some()))
        .run(0..10);
}

#[test]
fn a_partition_stops_the_echo() {
    test(vec![item(1_500, between(&[1], &[2])), item(4_000, heal())]);
}

#[test]
fn a_hold_stops_the_echo() {
    test(vec![item(1_500, hold_all(2, 1)), item(4_000, Action::Release(None))]);
}

#[test]
fn a_crash_stops_the_echo() {
    test(vec![item(1_500, crash(1)), item(4_000, restart(1))]);
}
