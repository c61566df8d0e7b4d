//! The evidence that a run has tested its new version. A version that is installed has not yet run, and one that runs has
//! not yet served a client.

use std::collections::BTreeMap;

use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::plan::Version;
use orrery_sim::step::Event;
use orrery_sim::{NodeId, OperationId, Protocol, World};

use crate::histories::reads::has_usual_name;
use crate::histories::vacuity::Classes;
use crate::spec::case::Case;
use crate::verdict::properties::{NEW_VERSION_RUNS, PropertyKind, PropertyResult};

/// What the nodes have done while they ran one version.
#[derive(Clone, Default)]
struct Activity {
    /// How often the version was installed.
    installs: u64,
    has_run: bool,
    has_sent: bool,
    has_got_request: bool,
    /// The operations that it has completed.
    served: u64,
    /// Whether reads and writes have reached it, and whether it has completed any.
    requested: Classes,
    completed: Classes,
}

impl Activity {
    /// Why the version has not shown that it serves clients who ask for the `expected` classes of operations.
    fn why_unserved(&self, case: &Case, expected: Classes) -> Option<&'static str> {
        // The other version can give the history all its reads. Then nothing shows that this one can read the data.
        let needs_both = case.checks.judged().next().is_some() && case.clients.workload.is_some();
        if self.has_got_request && self.served == 0 {
            Some("it got requests, and completed none")
        } else if needs_both && !self.completed.covers(expected) {
            Some("it completed no read, or no write")
        } else {
            None
        }
    }
}

/// Follows the versions through a run that has a new one.
#[derive(Clone)]
pub(super) struct Upgrades {
    old: Activity,
    new: Activity,
    /// The version of each node.
    versions: Vec<Version>,
    /// Whether a request has arrived while no node had the old version.
    was_new_asked_alone: bool,
    /// Whether any node has completed an operation since the first request reached the new version.
    has_served_since_request: bool,
    /// The classes of operations that clients have invoked.
    requested: Classes,
    /// The name of each open operation.
    open: BTreeMap<OperationId, &'static str>,
    /// The length of the history, and the number of messages sent, before the last event.
    history_len: usize,
    sent: u64,
}

impl Upgrades {
    pub(super) fn new(nodes: u32) -> Self {
        Self {
            old: Activity::default(),
            new: Activity::default(),
            versions: vec![Version::Old; nodes as usize],
            was_new_asked_alone: false,
            has_served_since_request: false,
            requested: Classes::default(),
            open: BTreeMap::new(),
            history_len: 0,
            sent: 0,
        }
    }

    /// Credits the last event to the version of its node.
    #[inline(never)]
    pub(super) fn observe(&mut self, world: &World<AnyNode>) {
        let step = world.last();
        if let Event::Action(outcome) = &step.event
            && let Some(node) = outcome.node
            && let Some(installed) = world.installed(node)
            && let Some(version) = self.versions.get_mut(node.index())
            && *version != installed
        {
            *version = installed;
            self.activity(node).installs += 1;
        }
        if let Some(node) = step.handled_by {
            self.activity(node).has_run = true;
        }
        // A message can leave without a handler, when the sync that has held it completes.
        let sent = world.counters().total().sent;
        if let Some(node) = step.event.node() {
            self.activity(node).has_sent |= sent > self.sent;
        }
        self.sent = sent;

        self.observe_operations(world);
    }

    /// One event can invoke an operation, bring its request to a node, and complete it.
    fn observe_operations(&mut self, world: &World<AnyNode>) {
        let history = world.history();
        let new_entries = self.history_len..history.len();
        self.history_len = history.len();
        for entry in history.range(new_entries.clone()) {
            if let HistoryKind::Invoke(operation) = &entry.what {
                let name = AnyProtocol::kind(operation).name;
                self.requested.add(has_usual_name(name));
                self.open.insert(entry.operation, name);
            }
        }
        if let Event::Ask { operation, .. } = &world.last().event
            && let Some(node) = world.last().handled_by
            && let Some(&name) = self.open.get(operation)
        {
            self.activity(node).has_got_request = true;
            self.activity(node).requested.add(has_usual_name(name));
            self.was_new_asked_alone |= !self.versions.contains(&Version::Old);
        }
        for entry in history.range(new_entries) {
            if !matches!(entry.what, HistoryKind::Invoke(_))
                && let Some(name) = self.open.remove(&entry.operation)
                && let (HistoryKind::Ok(_), Some(node)) = (&entry.what, entry.node)
            {
                self.activity(node).served += 1;
                self.activity(node).completed.add(has_usual_name(name));
                self.has_served_since_request |= self.new.has_got_request;
            }
        }
    }

    fn activity(&mut self, node: NodeId) -> &mut Activity {
        if self.versions.get(node.index()) == Some(&Version::New) {
            &mut self.new
        } else {
            &mut self.old
        }
    }

    /// Whether the new version has run and, under random upgrades, whether each version has served clients.
    pub(super) fn results(&self, case: &Case) -> Vec<PropertyResult> {
        let kind = PropertyKind::NewVersion;
        let has_swarm = case.swarm.is_some() && !case.only_interventions;
        let mut runs = match self.why_new_is_untested(case, has_swarm) {
            Some(reason) => kind.not_checked(NEW_VERSION_RUNS, reason),
            None => kind.held(NEW_VERSION_RUNS),
        };
        let counts = [
            ("upgrades", self.new.installs),
            ("rollbacks", self.old.installs),
            ("operations of the old version", self.old.served),
            ("operations of the new version", self.new.served),
        ];
        runs.counts = counts.into_iter().map(|(name, count)| (name.into(), count)).collect();

        // One run may upgrade only followers, so it does not need these. Some run of a sweep must have each.
        let mut results = vec![runs];
        for (version, activity) in [(Version::Old, &self.old), (Version::New, &self.new)] {
            if has_swarm && activity.has_got_request {
                let name = format!("the {version} version serves");
                // A version that ran only for a moment may have got no read. That run must not speak for the sweep.
                let result = match activity.why_unserved(case, self.requested) {
                    Some(reason) => kind.not_checked(&name, reason),
                    None => kind.held(&name),
                };
                results.push(PropertyResult { is_required: true, ..result });
            }
        }
        results
    }

    fn why_new_is_untested(&self, case: &Case, has_swarm: bool) -> Option<&'static str> {
        if self.new.installs == 0 {
            return Some(if has_swarm {
                "no node was upgraded"
            } else {
                "no node runs `new_version`: add an `upgrade` to the plan, or a `swarm`"
            });
        }
        if !self.new.has_run {
            return Some("it was installed on a node that was down, and never started");
        }
        // A follower serves no client itself. It takes part while the old version serves them.
        let is_follower =
            self.new.has_sent && self.has_served_since_request && !self.was_new_asked_alone;
        if is_follower { None } else { self.new.why_unserved(case, self.new.requested) }
    }
}
