//! Chord, Kademlia, the swarm and placement: exact models and wrong variants.

use orrery_search::sweep::Summary;

use crate::known_answers::support::{agrees, measure, measure_words};

fn mean(name: &str, settings: &str, bug: Option<&str>, runs: u64, statistic: &str) -> Summary {
    measure_words(name, settings, bug, runs).stats[statistic]
}

#[test]
#[ignore = "needs an optimised build"]
fn chord_agrees_with_the_mean_over_all_rings() {
    // A ring is a set of four of eight identifiers. Look-ups begin at 0.
    let rings = (0..256_u32).filter(|ring| ring & 1 == 1 && ring.count_ones() == 4);
    let hops = |ring: u32, key: u32| {
        let last = (ring % (1 << key)).ilog2();
        let finger = |at: u32| at + (1 << (last - at).ilog2());
        let next =
            |at: &u32| (*at < last).then(|| finger(*at) + (ring >> finger(*at)).trailing_zeros());
        std::iter::successors(Some(0), next).count() - 1
    };
    let all: Vec<_> = rings.flat_map(|ring| (1..=8).map(move |key| hops(ring, key))).collect();
    let exact = all.iter().sum::<usize>() as f64 / all.len() as f64;
    assert!(agrees(&mean("peers/chord", "nodes=4 bits=3", None, 100, "hops"), exact));
    assert!(!agrees(&mean("peers/chord", "nodes=4 bits=3", Some("Y81"), 100, "hops"), exact));
    assert!(agrees(&mean("peers/chord", "nodes=32 full=true", None, 20, "hops"), 2.5));
}

/// The mean hops from the best of `known` among `nodes` random identifiers to the best of all, with buckets of `k`.
fn kademlia(nodes: u32, known: u32, k: u32) -> f64 {
    // A set says which nodes agree with the key in the next bit that divides them.
    let rest = |set: u32| match (set.count_ones(), (set % (1 << known)).count_ones()) {
        (near, 0) => 1.0 + kademlia(near, near.min(k), k),
        (near, known) => kademlia(near, known, k),
    };
    let sets = (1 << nodes) - 2;
    if nodes == known { 0.0 } else { (1..=sets).map(rest).sum::<f64>() / f64::from(sets) }
}

#[test]
#[ignore = "needs an optimised build"]
fn kademlia_agrees_with_the_recursion_over_tries() {
    let hops = mean("peers/kademlia", "nodes=7 bucket=1", None, 100, "hops");
    assert!(agrees(&hops, kademlia(7, 1, 1)) && !agrees(&hops, kademlia(7, 1, 2)));
}

fn is_below(low: &Summary, high: &Summary) -> bool {
    low.mean + 4.0 * (low.se * low.se + high.se * high.se).sqrt() < high.mean
}

#[test]
#[ignore = "needs an optimised build"]
fn keys_move_at_a_join_and_survive_churn_only_with_repair() {
    let moved = |settings| mean("peers/chord-keys", settings, None, 40, "moved");
    assert!(agrees(&moved("joiners=1 replicas=3"), 3.0 / 8.0));
    assert!(!agrees(&moved("joiners=1 replicas=1"), 3.0 / 8.0));
    for algorithm in ["chord", "kademlia"] {
        let of = |name, more, statistic| {
            mean(name, &format!("algorithm={algorithm} {more}"), None, 20, statistic)
        };
        let found = |more| of("peers/chord-keys", more, "found");
        assert!(is_below(&found("repair=false check.always=[]"), &found("")));
        // Each of three replicas leaves within one mean session with probability 1 - 1/e.
        assert!(agrees(&of("peers/churn", "repair=false", "lost"), 0.252_580));
        assert!(of("peers/churn", "", "lost").mean < 0.05);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn choking_delays_a_free_rider_and_rarest_first_saves_time() {
    let [on, off, in_order] = ["choking=true", "choking=false", "pick=in-order"].map(|setting| {
        measure("peers/swarm", &["pieces=16", "free_riders=1", setting], None, 60).stats
    });
    assert!(is_below(&on["sharer_time"], &on["rider_time"]));
    assert!(agrees(&off["rider_time"], off["sharer_time"].mean));
    assert!(is_below(&on["completion"], &in_order["completion"]));
    assert!(on["lower_bound"].max <= on["completion"].min);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_plan_of_a_swarm_is_optimal_for_any_number_of_peers() {
    for (peers, pieces) in (1..=33_u32).flat_map(|peers| [(peers, 1), (peers, 7)]) {
        let settings = format!("strategy=optimal peers={peers} pieces={pieces}");
        let time = mean("peers/swarm", &settings, None, 1, "completion");
        assert!((time.mean - 1.0 - f64::from(peers.ilog2()) / f64::from(pieces)).abs() < 1e-8);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_ring_moves_few_keys_and_bounded_loads_limit_the_peak() {
    let of =
        |more, bug| measure_words("placement/ring", &format!("keys=120 {more}"), bug, 100).stats;
    let (plain, bounded) = (of("", None), of("scheme=bounded", None));
    assert!(agrees(&of("virtual=3", None)["variance"], 5.0 / 19.0 * 119.0 / 120.0 + 5.0 / 120.0));
    assert!(is_below(&bounded["spread"], &plain["spread"]));
    // Without full servers the two schemes are the same, and so is their measure.
    assert_eq!(of("scheme=bounded bound=6", None)["spread"], plain["spread"]);
    assert!(agrees(&plain["moved"], 1.0 / 7.0));
    assert!(!agrees(&of("", Some("Y86"))["moved"], 1.0 / 7.0));
    assert!(bounded["peak"].max <= 1.25 && 1.25 < plain["peak"].mean);
}
