//! Changes of members as faults, and fields that converge.

use std::collections::BTreeSet;

use orrery_harness::prelude::*;
use orrery_harness::sim::plan::Action;
use orrery_harness::sim::{Context, Node, NodeId, OperationId, Protocol, Start};
use serde::{Deserialize, Serialize};

const PRIMARY: NodeId = NodeId(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Mistake {
    None,
    /// A removal empties the register.
    LosesValue,
    /// A node that was removed ignores the primary, even when it is added again.
    StaysRemoved,
    RefusesRemovals,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Read,
    Write(u8),
    Add(NodeId),
    Remove(NodeId),
}

/// A register on the primary, which sends copies to the members. The first members are n1 and n2.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Server {
    mistake: Mistake,
    is_primary: bool,
    is_retired: bool,
    version: u64,
    members: BTreeSet<NodeId>,
    value: Option<u8>,
    done: BTreeSet<OperationId>,
}

type Replica = (u64, BTreeSet<NodeId>, Option<u8>);

impl Server {
    fn replica(&self) -> Replica {
        (self.version, self.members.clone(), self.value)
    }
}

impl Protocol for Server {
    type Config = Mistake;
    type Message = Replica;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = Op;
    type Output = Option<u8>;
}

impl Node for Server {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        let is_primary = ctx.id() == PRIMARY;
        if is_primary {
            ctx.set_timer((), ms(50));
        }
        Self {
            mistake: *start.config,
            is_primary,
            is_retired: false,
            version: 0,
            members: [PRIMARY, NodeId(2)].into(),
            value: None,
            done: BTreeSet::new(),
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Op, ctx: &mut Context<'_, Self>) {
        if !self.is_primary {
            return ctx.redirect(id, Some(PRIMARY));
        }
        match operation {
            Op::Read => return ctx.complete(id, self.value),
            Op::Remove(PRIMARY) => return ctx.fail(id),
            Op::Remove(_) if self.mistake == Mistake::RefusesRemovals => return ctx.fail(id),
            _ if !self.done.insert(id) => return ctx.complete(id, None),
            Op::Write(value) => self.value = Some(value),
            Op::Add(node) => drop(self.members.insert(node)),
            Op::Remove(node) => {
                self.members.remove(&node);
                ctx.send(node, (self.version + 1, self.members.clone(), self.value));
                if self.mistake == Mistake::LosesValue {
                    self.value = None;
                }
            }
        }
        self.version += 1;
        ctx.complete(id, None);
    }

    fn on_message(&mut self, _: NodeId, replica: Replica, ctx: &mut Context<'_, Self>) {
        if replica.0 > self.version && !self.is_retired {
            (self.version, self.members, self.value) = replica;
            let is_member = self.members.contains(&ctx.id());
            self.is_retired = self.mistake == Mistake::StaysRemoved && !is_member;
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        for member in self.members.iter().filter(|id| **id != PRIMARY) {
            ctx.send(*member, self.replica());
        }
        ctx.set_timer((), ms(50));
    }

    fn role(&self) -> &'static str {
        if self.is_primary { "leader" } else { "" }
    }
}

fn base(mistake: Mistake) -> PropertyTest<Server> {
    orrery_harness::sweep::<Server>(mistake).faults(faults::none().and(Message)).faults_for(ms(600))
}

/// The example of the manual.
fn with_changes(mistake: Mistake) -> PropertyTest<Server> {
    base(mistake)
        .clients(2, prop_oneof![Just(Op::Read), (1..100_u8).prop_map(Op::Write)])
        .administration([Op::Add(NodeId(1)), Op::Remove(NodeId(1))])
        .members(["members"])
        .linearizable(model::register())
        .converges(["members"], secs(1))
}

#[test]
fn the_manual_has_this_example() {
    let lines = |text: &str| text.lines().map(str::trim).collect::<Vec<_>>().join("\n");
    let page = include_str!("../../../docs/test/membership.md");
    let example =
        page.split("```rust\ntest\n").nth(1).unwrap().split("    .check();").next().unwrap();
    assert!(lines(include_str!("administration.rs")).contains(&lines(example)));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_right_store_passes_runs_and_hunts() {
    let found = with_changes(Mistake::None).find(0..300).unwrap();
    assert!(found.is_none(), "{}", found.unwrap());
    let hunted = with_changes(Mistake::None).find_by_hunting(200_000);
    assert!(hunted.unwrap().is_none());
}

#[test]
fn shrinking_keeps_only_the_removal_that_loses_a_value() {
    let failing = with_changes(Mistake::LosesValue).find(0..30).unwrap().unwrap();
    let is_change = |action: &&Action<serde_json::Value>| matches!(action, Action::Request { operation, .. } if operation.get("Remove").or(operation.get("Add")).is_some());
    let actions = failing.case.plan.items.iter().map(|item| &item.action);
    assert_eq!(actions.filter(is_change).count(), 1, "{failing}");
}

#[test]
#[ignore = "needs an optimised build"]
fn runs_and_hunts_find_a_member_that_does_not_converge() {
    let failing = with_changes(Mistake::StaysRemoved).find(0..60).unwrap().unwrap();
    assert_eq!(failing.report.violation.unwrap().rule, "convergence (members)");
    assert!(with_changes(Mistake::StaysRemoved).find_by_hunting(100_000).unwrap().is_some());
}

#[test]
fn removed_nodes_need_not_converge() {
    let test = || {
        let test = base(Mistake::None).administration([Op::Add(PRIMARY), Op::Remove(PRIMARY)]);
        test.converges(["version"], secs(1))
    };
    assert!(test().find(0..20).unwrap().is_some());
    assert!(test().members(["members"]).find(0..20).unwrap().is_none());
}

#[test]
fn goals_see_the_members() {
    let test = || {
        let test = base(Mistake::None).administration([Op::Remove(PRIMARY)]);
        test.after_heal("two at most", secs(1), |w| w.members().count() <= 2)
    };
    assert!(test().find(0..8).unwrap().is_some());
    assert!(test().members(["members"]).find(0..8).unwrap().is_none());
}

#[test]
fn goals_need_a_majority_of_the_members() {
    let test = || {
        let test = base(Mistake::None).heals_only_a_core();
        test.after_heal("both", secs(1), |w| w.node(1).is_some() && w.node(2).is_some())
    };
    assert!(test().find(0..20).unwrap().is_some());
    assert!(test().members(["members"]).find(0..20).unwrap().is_none());
}

#[test]
fn a_request_that_never_completes_is_no_pass() {
    let error = with_changes(Mistake::RefusesRemovals).find(0..8).unwrap_err();
    assert!(error.0.contains("no such request completed"), "{error}");
}

#[test]
fn misspelt_fields_are_refused() {
    for test in [
        base(Mistake::None).members(["member"]),
        base(Mistake::None).converges(["member"], secs(1)),
    ] {
        let error = test.find(0..1).unwrap_err();
        assert!(error.0.contains("`members`"), "{error}");
    }
}
