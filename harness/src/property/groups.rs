//! Tests with several kinds of node.
//!
//! The numbers of nodes in the groups are the parameters of such a test. So shrinking and `--set` can change them.

use std::ops::Range;

use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use orrery_run::protocol::Testable;
use orrery_sim::erased::MemberType;
use orrery_sim::groups::{Groups, NodeGroup};
use orrery_sim::registration::FaultModel;
use orrery_sim::{Member, NodeId, Protocol};

use super::faults::Faults;
use super::{PropertyTest, sweep};

/// The most nodes that `parameters` may give to a group.
const MAX_COUNT: u64 = 10_000;

/// A test of several kinds of node, which share the protocol `P` and this configuration. Add each kind with
/// [`group`](PropertyTest::group).
#[track_caller]
pub fn sweep_groups<P>(config: P::Config) -> PropertyTest<Member<P>>
where
    P: Protocol<Operation: DeserializeOwned>,
{
    sweep(config)
}

impl<P: Protocol<Operation: DeserializeOwned>> PropertyTest<Member<P>> {
    /// Adds `count` nodes of type `N`. A single one is called `store`, and several are `broker1`, `broker2` and so on. Nodes find
    /// them with [`Context::group`](orrery_sim::Context::group), and properties with [`Seen::group`](super::Seen::group).
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// # type Proxy = Server;
    /// orrery::sweep_groups::<Store>(config)
    ///     .group::<Proxy>("proxy", 1)
    ///     .group::<Server>("server", 3)
    ///     .clients(2, Just(Op::Read))
    ///     .clients_ask("proxy")
    ///     .after_heal("served", secs(5), |w| w.history().ok_since_heal(Op::Read) > 0)
    ///     .run(0..1_000);
    /// # }
    /// ```
    pub fn group<N: Testable<Protocol = P>>(mut self, name: &'static str, count: u32) -> Self {
        let design = &mut self.claims.design;
        design.declared.push(Declared {
            name,
            count,
            is_numbered: count > 1,
            member_type: MemberType::of::<N>(),
        });
        self.case.nodes = design.node_count();
        self.case.parameters = design.counts();
        self
    }

    /// Lets clients send their operations to the nodes of this group. Call it once for each such group.
    pub fn clients_ask(mut self, group: &'static str) -> Self {
        self.claims.design.asked.push(group);
        self
    }

    /// Sets the faults of the nodes in one group, in place of those of [`faults`](Self::faults). The network keeps its faults.
    pub fn faults_of(mut self, group: &'static str, faults: Faults) -> Self {
        self.claims.design.faults.push((group, faults));
        self
    }

    /// Applies the invariants that `add` states to one group. They see neither the nodes of other groups nor their events, so
    /// each shard can have its own leader and its own log.
    ///
    /// ```text
    /// .in_group("east", |test| test.one_per_epoch("leader").durable(["term"]))
    /// ```
    pub fn in_group(mut self, group: &'static str, add: impl FnOnce(Self) -> Self) -> Self {
        let earlier_checks = std::mem::take(&mut self.case.checks.state_checks);
        let earlier_monitors = self.claims.monitors.len();
        let earlier_scopes = self.claims.design.scopes.len();
        let others = self.case.checks.clone();

        let mut test = add(self);
        let checks = &mut test.case.checks;
        let added =
            std::mem::take(&mut checks.state_checks).into_iter().map(|check| check.in_group(group));
        let scopes = &mut test.claims.design.scopes;
        scopes.push(Scope {
            group,
            monitors: earlier_monitors..test.claims.monitors.len(),
            has_only_invariants: *checks == others && scopes.len() == earlier_scopes,
        });
        for check in earlier_checks.into_iter().chain(added) {
            checks.add_state_check(check);
        }
        test
    }
}

/// A call of [`PropertyTest::in_group`].
#[derive(Clone)]
struct Scope {
    group: &'static str,
    /// The indices of the monitors that it has added.
    monitors: Range<usize>,
    has_only_invariants: bool,
}

/// What a test says about its groups. Most tests have none.
#[derive(Clone, Default)]
pub(super) struct Design {
    declared: Vec<Declared>,
    asked: Vec<&'static str>,
    faults: Vec<(&'static str, Faults)>,
    scopes: Vec<Scope>,
}

#[derive(Clone)]
struct Declared {
    name: &'static str,
    count: u32,
    /// It stays true if the group shrinks to one node, which so keeps its name.
    is_numbered: bool,
    member_type: MemberType,
}

// In these methods, `common` are the faults of the whole test.
impl Design {
    pub(super) const fn is_empty(&self) -> bool {
        self.declared.is_empty()
    }

    fn node_count(&self) -> u32 {
        self.declared.iter().map(|group| group.count).fold(0, u32::saturating_add)
    }

    fn faults_of<'a>(&'a self, name: &str, common: &'a Faults) -> &'a Faults {
        self.faults.iter().rfind(|(group, _)| *group == name).map_or(common, |(_, own)| own)
    }

    /// The group of the monitor with this index, if it has one.
    pub(super) fn group_of_monitor(&self, index: usize) -> Option<&'static str> {
        self.scopes.iter().find(|scope| scope.monitors.contains(&index)).map(|scope| scope.group)
    }

    pub(super) fn types(&self) -> Vec<MemberType> {
        self.declared.iter().map(|group| group.member_type).collect()
    }

    pub(super) fn groups(&self, common: &Faults) -> Groups {
        let mut groups = vec![];
        for declared in &self.declared {
            let model = self.faults_of(declared.name, common).model_of_group(declared.count);
            let mut group = NodeGroup::default();
            group.name = declared.name.into();
            group.count = declared.count;
            group.is_numbered = declared.is_numbered;
            group.families = model.families;
            group.down_at_most = model.down_at_most;
            group.drift_ppb = model.drift_ppb;
            groups.push(group);
        }
        groups.into()
    }

    /// The faults of the network and of any group.
    pub(super) fn all_faults(&self, common: &Faults) -> Faults {
        if self.is_empty() {
            return common.clone();
        }
        let of_groups = self.declared.iter().map(|group| self.faults_of(group.name, common));
        common.with_nodes_of(&of_groups.collect::<Vec<_>>())
    }

    pub(super) fn fault_model(&self, common: &Faults, nodes: u32) -> FaultModel {
        let mut model = self.all_faults(common).model(nodes);
        if !self.is_empty() && common.stated_limit().is_none() {
            model.down_at_most = self.groups(common).all().iter().map(|it| it.down_at_most).sum();
        }
        model
    }

    /// Whether these nodes must make progress without the others.
    pub(super) fn is_core(&self, common: &Faults, nodes: u32, set: &[NodeId]) -> bool {
        let has_common_limit = self.is_empty() || common.stated_limit().is_some();
        if has_common_limit && nodes.saturating_sub(set.len() as u32) > common.down_for_good(nodes)
        {
            return false;
        }
        self.groups(common).all().iter().all(|group| {
            let missing = group.nodes().filter(|id| !set.contains(id)).count() as u32;
            missing <= self.faults_of(&group.name, common).lost_by_group(group.count)
        })
    }

    /// The nodes that clients ask.
    pub(super) fn entries(&self, groups: &Groups, nodes: u32) -> Vec<NodeId> {
        if self.asked.is_empty() {
            return NodeId::all(nodes).collect();
        }
        let asked = groups.all().iter().filter(|group| self.asked.contains(&group.name.as_str()));
        asked.flat_map(NodeGroup::nodes).collect()
    }

    /// The number of nodes in each group.
    pub(super) fn counts(&self) -> Json {
        if self.is_empty() {
            return Json::Null;
        }
        self.declared.iter().map(|group| (group.name, group.count)).collect()
    }

    /// The schema of the [counts](Self::counts). They have no type there, because a hunt would vary them.
    pub(super) fn schema(&self) -> Json {
        if self.is_empty() {
            return Json::Bool(true);
        }
        let count = json!({ "description": "The number of nodes in this group" });
        let counts: Json = self.declared.iter().map(|group| (group.name, count.clone())).collect();
        json!({ "type": "object", "properties": counts })
    }

    /// The same groups with other [counts](Self::counts).
    pub(super) fn with_counts(&self, counts: &Json) -> Result<Self, String> {
        let mut design = self.clone();
        for (name, count) in counts.as_object().into_iter().flatten() {
            let Some(group) = design.declared.iter_mut().find(|group| group.name == name) else {
                return Err(format!("the test has no group `{name}`"));
            };
            let Some(count @ 1..=MAX_COUNT) = count.as_u64() else {
                return Err(format!("`{name}` is a number of nodes, from 1 to {MAX_COUNT}"));
            };
            group.count = count as u32;
            group.is_numbered |= count > 1;
        }
        Ok(design)
    }

    pub(super) fn check_node_count(&self, nodes: u32) -> Result<(), String> {
        let total = self.node_count();
        match self.declared.iter().max_by_key(|group| group.count) {
            Some(Declared { name, count, .. }) if nodes != total => Err(format!(
                "the groups have {total} nodes, not {nodes}: leave `nodes` out, and set the size of a group, \
                in `.group` or with `--set parameters.{name}={}`",
                count.saturating_add(nodes).saturating_sub(total).max(1)
            )),
            _ => Ok(()),
        }
    }

    /// Returns an error if the settings contradict each other.
    pub(super) fn check(&self, common: &Faults, has_clients: bool) -> Result<(), String> {
        let groups = self.groups(common);
        groups.check()?;
        for name in &self.asked {
            groups.named(name).map_err(|problem| format!("in `.clients_ask`, {problem}"))?;
        }
        for Scope { group, has_only_invariants, .. } in &self.scopes {
            groups.named(group).map_err(|problem| format!("in `.in_group`, {problem}"))?;
            if !has_only_invariants {
                return Err(format!(
                    "`.in_group({group:?}, ..)` takes only invariants: move the rest out, and read the group with `w.group({group:?})`"
                ));
            }
        }
        for (name, faults) in &self.faults {
            let checked = groups.named(name).and_then(|_| faults.check_within(common));
            checked.map_err(|problem| format!("in `.faults_of({name:?}, ..)`, {problem}"))?;
        }
        if has_clients && self.asked.is_empty() && self.declared.len() > 1 {
            let name = self.declared[0].name;
            return Err(format!("say which group the clients ask, as in `.clients_ask({name:?})`"));
        }
        Ok(())
    }
}
