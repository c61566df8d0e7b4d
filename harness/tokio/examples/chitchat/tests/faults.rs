//! Five members under faults.
#![cfg(all(target_os = "linux", target_env = "gnu"))]

use members::{Generation, Member};
use orrery_tokio::orrery::sim::testing::{at, crash, item, restart};
use orrery_tokio::prelude::*;

fn all_know_all(w: &Seen<'_, Isolated<Member>>) -> bool {
    w.up().all(|one| w.up().all(|other| one.live.get(&other.name) == Some(&other.port)))
}

fn under_faults(generation: Generation) -> PropertyTest<Isolated<Member>> {
    orrery_tokio::sweep_processes::<Member>(generation).nodes(5).faults(faults::all()).after_heal(
        "all know all ports",
        secs(8),
        all_know_all,
    )
}

#[test]
fn members_find_each_other_after_any_faults() {
    under_faults(Generation::Counted).outages(ms(0)..secs(8)).faults_for(secs(16)).run(0..10);
}

#[test]
fn members_notice_a_crash_and_a_return() {
    under_faults(Generation::Counted)
        .faults(faults::none())
        .plan(Just(vec![item(5_000, crash(3)), item(15_000, restart(3))]))
        .faults_for(secs(15))
        .always("n3 is missed", |w| {
            let is_late = (at(14_000)..at(15_000)).contains(&w.world().now());
            !is_late || w.up().all(|member| member.live.keys().eq(["n1", "n2", "n4", "n5"]))
        })
        .run(0..3);
}

#[test]
fn a_constant_generation_leaves_stale_ports() {
    let failing = under_faults(Generation::Constant).find(0..50).unwrap().expect("it is wrong");
    assert!(failing.summary().contains("all know all ports"), "{failing}");
    assert!(failing.story.iter().any(|line| line.contains("restart")), "{failing}");
    println!("{failing}");
}
