//! The table of nodes that declare no sketch, and what the figure of a report costs.

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::Relaxed;

use orrery_explain::figure::{Figure, Layout};
use orrery_harness::RunOptions;
use orrery_harness::counterexample::Counterexample;
use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_sim::figure::{Combine, Sketch};
use serde_json::{Value as Json, json};

#[derive(Clone, Debug, PartialEq, Eq)]
struct Given;

impl Protocol for Given {
    /// The state of each node, as JSON.
    type Config = String;
    type Message = ();
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

/// Takes the given state at its first timeout, as a program would report it.
#[derive(Clone, Serialize)]
#[serde(transparent)]
struct Holder {
    state: Json,
    #[serde(skip)]
    next: Json,
}

impl Node for Holder {
    type Protocol = Given;

    fn on_start(start: Start<'_, Given>, ctx: &mut Context<'_, Given>) -> Self {
        ctx.set_timer((), ms(1));
        Self { state: json!({}), next: serde_json::from_str(start.config).unwrap() }
    }

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Given>) {
        self.state = self.next.clone();
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Given>) {}
}

fn holders(state: &Json) -> PropertyTest<Holder> {
    orrery_harness::sweep::<Holder>(state.to_string()).nodes(3).faults(faults::none())
}

fn last_figure<N: orrery_harness::Testable>(test: PropertyTest<N>) -> Figure {
    let (subject, case) = test.built();
    subject.illustrate(&case, &|_, _| false, &mut drop).unwrap().figure
}

fn sketch_of(state: &Json) -> Sketch {
    last_figure(holders(state)).nodes[0].sketch.clone()
}

#[test]
fn a_pair_is_a_cell_and_a_list_of_like_entries_is_a_strip() {
    for pair in [
        json!([[3, "n1"], "x"]),
        json!([[3, "n1"], {"op": "write"}]),
        json!([[3, "n1"], ["write", 1]]),
        json!([{"round": 3, "by": "n1"}, {"op": "write"}]),
        json!([[0, 0], null]),
        json!([3, "n1", {"op": "write"}]),
    ] {
        let sketch = sketch_of(&json!({"accepted": pair}));
        assert!(sketch.strips.is_empty() && sketch.columns[0].0 == "accepted", "{sketch:?}");
    }
    for entries in [
        json!([[1, "x"], [2, {"op": "write"}]]),
        json!([{"term": 1}, {"term": 2, "op": "write"}]),
        json!([[1, "x"], null, [2, "y"]]),
        json!([[1, "x"]]),
    ] {
        let sketch = sketch_of(&json!({"entries": entries}));
        assert!(sketch.columns.is_empty() && sketch.strips[0].name == "entries", "{sketch:?}");
    }
}

#[test]
fn a_log_with_a_dummy_entry_is_numbered_from_zero() {
    let last_number = |log: Vec<Json>| {
        let strip = sketch_of(&json!({"log": log})).strips.remove(0);
        strip.first + strip.slots.len() as u64 - 1
    };
    // The longer log is shortened before it is drawn.
    for length in [2, 300] {
        let entries = vec![json!({"term": 1, "value": "x"}); length];
        for dummy in [json!({"term": 0}), json!(null), json!([0, null]), json!({})] {
            assert_eq!(last_number([vec![dummy], entries.clone()].concat()), length as u64);
        }
        assert_eq!(last_number(entries), length as u64);
    }
    assert_eq!(last_number(vec![json!({"term": 0, "value": "x"}); 2]), 2);
}

#[derive(Clone, Serialize)]
enum Lock {
    Idle,
    Holding(u32),
    Waiting { since: u32 },
}

impl Node for Lock {
    type Protocol = Given;

    fn on_start(start: Start<'_, Given>, _: &mut Context<'_, Given>) -> Self {
        match start.id {
            NodeId(1) => Self::Idle,
            NodeId(2) => Self::Holding(7),
            _ => Self::Waiting { since: 3 },
        }
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Given>) {}
}

#[test]
fn a_node_that_is_an_enum_shows_its_variant() {
    let locks = || orrery_harness::sweep::<Lock>(String::new()).nodes(3).faults(faults::none());
    assert_eq!(
        last_figure(locks()).text(&[]),
        ["    state       since", "n1  Idle", "n2  Holding(7)", "n3  Waiting     3"]
    );
    let shown = counterexample(locks().always("two nodes", |world| world.up().count() < 3));
    assert!(shown.contains("n1  Idle\n"), "{shown}");
}

fn counterexample<N: orrery_harness::Testable>(test: PropertyTest<N>) -> String {
    let (subject, case) = test.built();
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    Counterexample::of(&subject, &case, &report).unwrap().to_string()
}

#[test]
fn the_table_of_a_counterexample_keeps_the_fields_that_the_violation_names() {
    let long = |letter: &str| letter.repeat(30);
    let state = json!({
        "accepted": long("a"), "ballot": long("b"), "chosen": long("c"), "decided": long("d"),
        "log": [[1, long("e")], [1, long("f")]], "promised": long("p"),
    });
    let test = holders(&state).always("agreement", |world| {
        if world.up().all(|node| node.state == json!({})) {
            return Ok(());
        }
        Err(String::from("accepted, chosen and decided contradict promised"))
    });
    let shown = counterexample(test);
    let rows: Vec<&str> = shown.lines().filter(|line| line.starts_with("  n")).collect();
    for letter in ["a", "c", "d", "p"] {
        assert!(rows.iter().any(|row| row.contains(&long(letter))), "{letter}:\n{shown}");
    }
    assert!(shown.contains("no room for ballot\n"), "{shown}");
}

#[test]
fn a_long_cell_is_cut_only_as_far_as_the_other_columns_need() {
    let long = "x".repeat(70);
    let figure = last_figure(holders(&json!({"state": long, "term": 12})));
    let row =
        |width| figure.grid(&Layout { width, height: 10, ..Layout::default() }).text().remove(1);
    assert_eq!(row(120), format!("n1  {long}  12"));
    assert_eq!(row(60), format!("n1  {}~  12", &long[..49]));
}

static SKETCHES: AtomicU64 = AtomicU64::new(0);

/// Has sixty timeouts, and counts how often it is sketched.
#[derive(Clone, Serialize)]
struct Ticker {
    ticks: u32,
}

impl Node for Ticker {
    type Protocol = Given;

    fn on_start(_: Start<'_, Given>, ctx: &mut Context<'_, Given>) -> Self {
        ctx.set_timer((), ms(10));
        Self { ticks: 0 }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Given>) {
        self.ticks += 1;
        if self.ticks < 60 {
            ctx.set_timer((), ms(10));
        }
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Given>) {}

    fn sketch(&self) -> Option<Sketch> {
        SKETCHES.fetch_add(1, Relaxed);
        Some(Sketch::new().dot("ticking").curve("ticks", Combine::Sum, self.ticks))
    }
}

#[test]
fn the_report_of_a_large_run_makes_few_sketches_and_has_the_true_last_value() {
    let test = orrery_harness::sweep::<Ticker>(String::new()).nodes(1_200).faults(faults::none());
    let (subject, case) = test.built();
    let (report, _, narrative) = subject.narrate(&case, &RunOptions::default(), true).unwrap();
    let figure = narrative.figure(76).join("\n");
    assert!(figure.contains("1200 ticking") && figure.contains("ticks: 72000"), "{figure}");
    let sketches = SKETCHES.load(Relaxed);
    assert!(2 * sketches < report.events, "{sketches} sketches in {} events", report.events);
}
