//! What each method of a property test does in `.run`, `.hunt` and `.explore`.

use orrery_harness::case::Swarm;
use orrery_harness::prelude::*;
use orrery_harness::property::strategies::PlanItem;
use orrery_harness::sim::plan::{Action, Cut, Target, Trigger};
use orrery_harness::sim::{
    ClientId, Clock, Disk, Law, Links, Monitor, NodeId, SimTime, Step, Topology, Violation,
    WorldRef,
};
use serde::Serialize;

use super::witness::Operation::{Endless, Ignored, Read, Write};
use super::witness::{BUG, Witness};
use Use::{Always, Effect, Error, Named};

pub(super) type Test = PropertyTest<Witness>;

/// What a search makes of a setting.
#[derive(Clone, Copy, Debug)]
pub(super) enum Use {
    /// The test fails either with the setting or without it.
    Effect,
    /// The search behaves so even without the setting.
    Always,
    /// The test ends with an error that has this text.
    Error(&'static str),
    /// The search leaves it out, and prints a line that has this text.
    Named(&'static str),
}

pub(super) struct Row {
    pub method: &'static str,
    /// A test whose verdict depends on the setting.
    pub test: fn() -> Test,
    pub set: fn(Test) -> Test,
    pub uses: [Use; 3],
}

pub(super) const ROWS: &[Row] = &[
    Row {
        method: "nodes",
        test: || never("third node"),
        set: |test| test.nodes(3),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "clients",
        test: || never("second client").clients(2, Just(Write(1))),
        set: |test| test.clients(1, Just(Write(1))),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "workload",
        test: || never("read"),
        set: |test| test.workload(1, ["read"]),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "administration",
        test: || never("read"),
        set: |test| test.administration([Read]),
        uses: [Effect, Effect, Named("`.administration`")],
    },
    Row {
        method: "converges",
        test: base,
        set: |test| test.converges(["id"], ms(100)),
        uses: [Effect, Effect, Named("`.converges`")],
    },
    Row {
        method: "patience",
        test: || never("retry").clients(1, Just(Ignored)),
        set: |test| test.patience(ms(300)),
        uses: [Effect, Effect, Always],
    },
    Row {
        method: "completed",
        test: || never("read"),
        set: |test| {
            test.completed(|write, answers| answers.answered().last().map_or(write, |_| Read))
        },
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "configs",
        test: || never("new version"),
        set: |test| test.configs(Just(true)),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "configured",
        test: || never("new version"),
        set: |test| test.configured(|id, is_new| *is_new = id.0 == 1),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "upgrade_to",
        test: || never("new version"),
        set: |test| test.upgrade_to(true),
        uses: [Effect, Effect, Error("`.upgrade_to`")],
    },
    Row {
        method: "without_rollbacks",
        test: || never("rollback").upgrade_to(true),
        set: |test| test.without_rollbacks(),
        uses: [Effect, Effect, Error("`.upgrade_to`")],
    },
    Row {
        method: "faults",
        test: || never("restart"),
        set: |test| test.faults(crashes()),
        uses: [Effect, Effect, Named("`Crash`")],
    },
    Row {
        method: "faults_for",
        test: short_run,
        set: |test| test.faults_for(secs(2)),
        uses: [Effect, Effect, Named("`.faults_for`")],
    },
    Row {
        method: "outages",
        test: no_quick_restart,
        set: |test| test.outages(ms(100)..ms(150)),
        uses: [Effect, Effect, Named("`.outages`")],
    },
    Row {
        method: "hangs_after",
        test: || base().clients(1, Just(Endless)),
        set: |test| test.hangs_after(secs(1)),
        uses: [Error("has not returned for 1s"); 3],
    },
    // It changes no verdict. `keep_going_reports_each_violated_property` tests what it reports.
    Row {
        method: "keep_going",
        test: || never("message"),
        set: |test| test.keep_going(),
        uses: [Always, Always, Always],
    },
    Row {
        method: "aimed",
        test: || never("restart").faults(crashes()).swarm(no_swarm()),
        set: |test| test.aimed(20),
        uses: [Effect, Effect, Named("`.aimed`")],
    },
    Row {
        method: "aim_at",
        test: || never("restart").faults(crashes()).swarm(no_swarm()),
        set: |test| test.aim_at("deliver"),
        uses: [Effect, Effect, Named("`.aim_at`")],
    },
    Row {
        method: "heals_only_a_core",
        test: || {
            base()
                .nodes(3)
                .after_heal("all", ms(500), |w| w.core().count() == w.world().node_count() as usize)
        },
        set: |test| test.heals_only_a_core(),
        uses: [Effect, Effect, Named("`.heals_only_a_core`")],
    },
    Row {
        method: "bug",
        test: || never("bug"),
        set: |test| test.bug(&BUG),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "links",
        test: || never("missing link").nodes(3),
        set: |test| test.links(Just(Links { topology: Topology::Star, ..Links::default() })),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "connections",
        test: || never("broken connection").faults(crashes()),
        set: |test| test.connections(),
        uses: [Effect, Effect, Error("`.connections`")],
    },
    Row {
        method: "connection_timeouts",
        test: || {
            never("broken connection").faults(faults::none()).connections().plan(short_partition())
        },
        set: |test| test.connection_timeouts(Just(ms(1))),
        uses: [Effect, Effect, Error("`.connection_timeouts`")],
    },
    Row {
        method: "disks",
        test: || never("message").faults(faults::none()),
        set: |test| test.disks(Just(Disk { sync: Law::Constant(secs(3_600)), ..Disk::default() })),
        // The first message waits for a sync, so it never leaves.
        uses: [Error("no message arrived"), Error("no message arrived"), Named("`.disks`")],
    },
    Row {
        method: "clocks",
        test: || never("late clock"),
        set: |test| test.clocks(Just(vec![Clock::new(2_000_000_000_000, 0); 2])),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "swarm",
        test: || never("restart").faults(crashes()),
        set: |test| test.swarm(no_swarm()),
        uses: [Effect, Effect, Named("`.swarm`")],
    },
    Row {
        method: "plan",
        test: || never("read"),
        set: |test| test.plan(one_read()),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "always",
        test: base,
        set: |test| test.always("empty", |w| w.up().all(|node| node.value.is_none())),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "monitor",
        test: base,
        set: |test| test.monitor(NoResponse),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "oracles",
        test: base,
        set: |test| test.oracles(),
        uses: [Effect, Effect, Named("`.oracles`")],
    },
    Row {
        method: "harmless",
        test: || base().oracles(),
        set: |test| test.harmless("epoch"),
        uses: [Effect, Effect, Named("`.oracles`")],
    },
    Row {
        method: "linearizable",
        test: || base().clients(2, prop_oneof![Just(Read), (1..9_u8).prop_map(Write)]),
        set: |test| test.linearizable(model::register()),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "sometimes",
        test: base,
        set: |test| test.sometimes("impossible", |_| false),
        uses: [Error("never came true"), Named("left out `impossible`"), Named("`.sometimes`")],
    },
    Row {
        method: "after_heal",
        test: base,
        set: |test| test.after_heal("impossible", ms(200), |_| false),
        uses: [Effect, Effect, Named("`.after_heal`")],
    },
    Row {
        method: "stays_after_heal",
        test: base,
        set: |test| test.stays_after_heal("impossible", ms(200), |_| false),
        uses: [Effect, Effect, Named("`.stays_after_heal`")],
    },
    Row {
        method: "recurs_after_heal",
        test: base,
        set: |test| test.recurs_after_heal("impossible", ms(200), |_| false),
        uses: [Effect, Effect, Named("`.recurs_after_heal`")],
    },
    Row {
        method: "agrees_on_log",
        test: two_writers,
        set: |test| {
            test.agrees_on_log("id", |node| if node.value.is_some() { &node.id } else { &[] })
        },
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "agrees_on_entries",
        test: two_writers,
        set: |test| test.agrees_on_entries("id", |node| node.value.map(|value| (value, node.id))),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "agrees_on_value",
        test: two_writers,
        set: |test| test.agrees_on_value("id", |node| node.value.map(|_| node.id)),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "agrees_on_state",
        test: two_writers,
        set: |test| test.agrees_on_state("id", "value"),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "one_per_epoch",
        test: two_writers,
        set: |test| test.one_per_epoch("leader"),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "leader_has_committed",
        test: two_writers,
        set: |test| test.leader_has_committed(LogFields::new("id", "committed")),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "never_decreases",
        test: two_writers,
        set: |test| test.never_decreases(["epoch"]),
        uses: [Effect, Effect, Effect],
    },
    Row {
        method: "durable",
        test: base,
        set: |test| test.durable(["value"]),
        uses: [Effect, Effect, Effect],
    },
];

/// A hunt has episodes only if messages may be late.
pub(super) fn base() -> Test {
    orrery_harness::sweep::<Witness>(false)
        .nodes(2)
        .clients(1, Just(Write(1)))
        .faults(faults::none().and(Message))
        .faults_for(ms(300))
}

/// From the first request on, no node has seen this.
pub(super) fn never(what: &'static str) -> Test {
    base().always(what, move |w| {
        w.world().history().is_empty() || w.up().all(|node| !node.seen.contains(what))
    })
}

pub(super) fn crashes() -> faults::Faults {
    faults::none().and(Message).and(Crash)
}

fn two_writers() -> Test {
    base().clients(2, Just(Write(1)))
}

const fn at(millis: u64) -> SimTime {
    SimTime::from_nanos(millis * 1_000_000)
}

fn short_run() -> Test {
    base().faults(faults::none()).always("early", |w| w.world().now() < at(2_000))
}

fn no_quick_restart() -> Test {
    base().faults(crashes()).always("slow", |w| {
        let world = w.world();
        let mut crashes = world.up().filter_map(|(id, _)| world.last_crash(id));
        // All nodes start when the faults end.
        world.now() >= at(400) || crashes.all(|crash| world.now().since(crash) >= ms(100))
    })
}

fn no_swarm() -> Just<Swarm> {
    Just(Swarm { outage: ms(50), ..Swarm::new(SimTime::ZERO, SimTime::ZERO) })
}

const fn item(millis: u64, action: Action<serde_json::Value>) -> PlanItem {
    PlanItem { name: None, trigger: Trigger::At(at(millis)), within: None, action }
}

fn one_read() -> Just<Vec<PlanItem>> {
    Just(vec![item(
        10,
        Action::Request { client: ClientId(1), operation: "Read".into(), to: None },
    )])
}

fn short_partition() -> Just<Vec<PlanItem>> {
    let cut = Action::Cut(Cut::Isolate(Target::Node(NodeId(1))));
    Just(vec![item(100, cut), item(300, Action::Heal(None))])
}

#[derive(Clone, Serialize)]
struct NoResponse;

impl Monitor<Witness> for NoResponse {
    fn name(&self) -> &'static str {
        "no response"
    }

    fn after(&mut self, step: &Step<Witness>, _: WorldRef<'_, Witness>) -> Result<(), Violation> {
        if step.ended.is_empty() {
            return Ok(());
        }
        Err(Violation {
            rule: self.name(),
            source: "",
            facts: vec!["a response".into()],
            nodes: vec![],
        })
    }
}
