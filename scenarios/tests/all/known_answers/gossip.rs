//! Rumors and averaging: the numbers of the papers, which other conventions do not give.

use orrery_search::sweep::Summary;

use crate::known_answers::support::{measure, measure_table};

/// Whether runs vary no more than they should. With a large standard error, any mean would agree.
fn is_sharp(measured: &Summary, deviation: f64) -> bool {
    measured.sd <= 1.25 * deviation
}

#[test]
#[ignore = "needs an optimised build"]
fn table_1_of_demers() {
    // Of residue, traffic and the last arrival in a single run, for k from 1 to 5.
    let deviations = [
        [0.0154, 0.036, 1.25],
        [0.0064, 0.033, 1.10],
        [0.0034, 0.034, 1.15],
        [0.0019, 0.037, 1.16],
        [0.0011, 0.040, 1.21],
    ];
    let rows = measure_table("gossip", "residue", 40);
    for (measured, deviation) in rows.iter().zip(deviations).flat_map(|(a, b)| a.iter().zip(b)) {
        assert!(is_sharp(measured, deviation), "{measured:?}, not {deviation}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn other_conventions_leave_other_residues() {
    let (sequential, cumulative) = ("knowledge=sequential", "counting=cumulative");
    for (settings, bug, expected, tolerance) in [
        (&[sequential][..], None, 0.0466, 5e-5),
        (&[cumulative], None, 0.0483, 5e-5),
        (&[], Some("G6"), 0.0483, 5e-5),
        (&[sequential, "removal=coin"], None, 0.0593, 5e-5),
        // The roots of s = e^(-(k + 1)(1 - s)), which holds for infinite populations.
        (&[sequential, cumulative, "k=1"], None, 0.203_19, 1e-3),
        (&[sequential, cumulative, "k=3"], None, 0.019_83, 1e-3),
        (&[sequential, cumulative, "removal=coin"], None, 0.059_52, 1e-3),
    ] {
        let residue = measure("gossip/rumor", settings, bug, 25).stats["residue"];
        assert!(residue.agrees(expected, tolerance), "{settings:?}: {residue:?}");
        assert!(!residue.agrees(0.036_97, 5e-6), "{settings:?} gives table 1: {residue:?}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn simple_epidemics_take_as_many_rounds_as_the_markov_chain_says() {
    let rows = measure_table("gossip", "completion", 50).concat();
    for (measured, deviation) in rows.iter().zip([1.336, 1.373, 0.574, 1.332, 1.366, 0.570]) {
        assert!(is_sharp(measured, deviation), "{measured:?}, not {deviation}");
    }
    assert!(rows.windows(2).all(|modes| !modes[0].agrees(modes[1].mean, 0.0)), "{rows:?}");
    let in_turn = measure("gossip/simple", &["cycles=80"], Some("G5"), 5).stats["completion"];
    assert!((in_turn.mean - 63.0).abs() < 1e-9, "one site after the other: {in_turn:?}");
}

#[test]
#[ignore = "needs an optimised build"]
fn averaging_reduces_the_variance_by_the_factor_of_its_method() {
    // Jelasity, section 4: 1/(2 sqrt e) if each of many sites contacts another once per cycle.
    let sequential = 0.303_265;
    // The second moment of deviations, whose sum is zero, if partners are always other sites.
    let push_sum = |n: f64| 0.5 - 0.5 / (n - 1.0) - (n - 2.0) / (4.0 * (n - 1.0) * (n - 1.0));
    // Each site has the mean of the values of four different sites.
    let matching = |n: f64| (n - 4.0) / (4.0 * (n - 1.0));
    for (settings, runs, expected, tolerance, wrong) in [
        (["method=push-sum", "nodes=10", "cycles=1"], 600, push_sum(10.0), 1e-6, 0.5),
        (["method=push-sum", "nodes=100", "cycles=1"], 600, push_sum(100.0), 1e-6, 0.5),
        (["method=push-sum", "nodes=10", "cycles=3"], 600, push_sum(10.0).powi(3), 1e-6, 0.125),
        (["method=push-sum", "nodes=100", "cycles=3"], 600, push_sum(100.0).powi(3), 1e-6, 0.125),
        (["order=sequential", "nodes=500", "cycles=1"], 100, sequential, 2e-3, 0.367_879),
        // The number of exchanges has a Poisson distribution, and each removes 1/(n - 1) of the variance.
        (["order=random", "nodes=100", "cycles=1"], 400, 0.364_183, 1e-6, sequential),
        (["order=matching", "nodes=10", "cycles=1"], 2_000, matching(10.0), 1e-6, sequential),
        (["order=matching", "nodes=100", "cycles=1"], 200, matching(100.0), 1e-6, sequential),
        (["order=matching", "nodes=1000", "cycles=1"], 20, matching(1e3), 1e-6, sequential),
    ] {
        let left = measure("gossip/average", &settings, None, runs).stats["reduction"];
        assert!(left.agrees(expected, tolerance), "{settings:?}: {left:?}, not {expected}");
        assert!(!left.agrees(wrong, tolerance), "{settings:?}: {left:?}");
    }
}
