//! The workloads of `cargo measure speed` on other simulators: `peers ENGINE WORKLOAD MESSAGES`.

mod by_hand;
mod calendar;
mod on_madsim;
mod on_nexosim;
mod on_turmoil;
mod work;

use work::Workload;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const USAGE: &str = "usage: peers hand-written|nexosim|madsim|turmoil ring|flood|echo MESSAGES";

fn main() -> Result {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [engine, workload, messages] = &words[..] else { return Err(USAGE.into()) };
    let workload = match workload.as_str() {
        "ring" => Workload::Ring,
        "flood" => Workload::Flood,
        "echo" => Workload::Echo,
        _ => return Err(USAGE.into()),
    };
    let run = match engine.as_str() {
        "hand-written" => by_hand::run,
        "nexosim" => on_nexosim::run,
        "madsim" => on_madsim::run,
        "turmoil" => on_turmoil::run,
        _ => return Err(USAGE.into()),
    };
    run(workload, messages.parse().map_err(|_| USAGE)?)
}
