//! Runs a workload under turmoil, with its default tick of 1 ms.

use std::time::Duration;

use turmoil::net;

use crate::Workload;

#[path = "programs.rs"]
mod programs;

pub(crate) fn run(Workload { program, latency, millis, .. }: Workload) {
    let latency = Duration::from_millis(latency);
    let mut sim = turmoil::Builder::new()
        .rng_seed(1)
        .simulation_duration(Duration::MAX)
        .min_message_latency(latency)
        .max_message_latency(latency)
        .build();
    for id in 1..=program.nodes() {
        sim.host(format!("n{id}"), move || async move { Ok(programs::run(program, id).await?) });
    }
    for _ in 0..millis {
        sim.step().expect("the programs do not fail");
    }
}
