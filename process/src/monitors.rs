//! The invariants that hold for any program.

use std::fmt::Display;

use orrery_run::spec::{Case, StateCheck};
use orrery_run::verdict::{is_same_rule, verbatim};
use orrery_sim::client::HistoryKind;
use orrery_sim::election::{Elections, Rival};
use orrery_sim::groups::Groups;
use orrery_sim::{Monitor, NodeId, Step, Violation, WorldRef};
use serde::Serialize;

use crate::body::Body;
use crate::breach::{Breach, shortened};
use crate::clients::request_before;
use crate::judges::{Judges, ProgramNode};
use crate::libraries::failure;
use crate::member::{Lines, Member};
use crate::node::ProcessNode;
use crate::traces;

/// The name of the invariant that no scenario can switch off.
pub const NODE_PROTOCOL: &str = "Node Protocol";
/// Its counterpart in the protocol `linux`.
pub(crate) const PROGRAMS_DO_NOT_FAIL: &str = "Programs Do Not Fail";
pub(crate) const ELECTION_SAFETY: &str = "Election Safety";

/// Whether a failure of this rule is one of [`NODE_PROTOCOL`]. For the user of a library, these have other names.
pub fn is_breach(rule: &str) -> bool {
    is_same_rule(NODE_PROTOCOL, rule) || rule == PROGRAMS_DO_NOT_FAIL
}

/// Adds an invariant to those that `case` names, unless it checks all.
pub(crate) fn require(case: &mut Case, invariant: &str) {
    if let Some(mut names) = case.checks.invariants.clone()
        && !names.iter().any(|name| name == invariant)
    {
        names.push(String::from(invariant));
        case.checks.invariants = Some(names);
    }
}

/// Programs keep the protocol, and their replies have the form that the workload requires.
#[derive(Clone, Default, Serialize)]
pub(crate) struct NodeProtocol {
    /// The number of entries of the history that are checked.
    checked: usize,
}

impl NodeProtocol {
    fn malformed_reply(
        &mut self,
        node: &ProcessNode,
        world: WorldRef<'_, Member>,
    ) -> Option<Breach> {
        let run = &node.run;
        if run.judges.test.is_none() && run.judges.replies.is_empty() {
            return None;
        }
        let history = world.history();
        let new = std::mem::replace(&mut self.checked, history.len())..history.len();
        new.clone().zip(history.range(new)).find_map(|(place, entry)| {
            let HistoryKind::Ok(reply) = entry.what else { return None };
            let request = request_before(history, place, entry.operation)?;
            let reply = reply.0;
            let breach = run.judges.check_reply(request, &reply)?;
            let library = node.program().command.library();
            let shown =
                |body: &Body| library.map_or_else(|| body.text().into(), |it| it.body(body));
            Some(breach.quoting("reply", shown(&reply)).quoting("request", shown(request)))
        })
    }
}

impl Monitor<Member> for NodeProtocol {
    fn name(&self) -> &'static str {
        NODE_PROTOCOL
    }

    fn after(&mut self, step: &Step<Lines>, world: WorldRef<'_, Member>) -> Result<(), Violation> {
        let Some(node) = step.handled_by.and_then(|id| world.node(id)?.process()) else {
            return Ok(());
        };
        let Some(mut breach) = node.breach.clone().or_else(|| self.malformed_reply(node, world))
        else {
            return Ok(());
        };
        let Some(library) = node.program().command.library() else {
            if node.breach.is_some() {
                breach = breach.quoting("last input", &node.input);
            }
            return Err(violation(node.id, step.when(), breach, &node.printed));
        };
        let found = |rule, source, breach| Violation {
            rule,
            source,
            ..violation(node.id, step.when(), breach, "")
        };
        if node.breach.is_none() {
            return Err(found(failure::VALID_REPLIES, "the task", breach));
        }
        let (rule, breach) = library.explain(node, breach);
        Err(found(rule, failure::SOURCE, breach))
    }
}

/// The verdict on a breach, with an excerpt of what the node `printed`. `time` is an event, or the time at which the run ends.
pub(crate) fn violation(
    node: NodeId,
    time: impl Display,
    breach: Breach,
    printed: &str,
) -> Violation {
    let mut facts = vec![format!("at {time}, {node} {}", verbatim(&breach.what))];
    facts.extend(breach.facts);
    facts.extend(traces::refusal(printed).map(String::from));
    facts.extend(traces::excerpt(printed).map(|line| format!("stderr: {}", shortened(&line))));
    Violation {
        rule: NODE_PROTOCOL,
        source: "docs/reference/node-protocol.md",
        facts,
        nodes: vec![node],
    }
}

/// The groups for which `case` checks the elections of a leader apart, such as shards.
pub(crate) fn groups_with_own_leader(case: &Case) -> Vec<String> {
    let of_leader = StateCheck::OnePerEpoch("leader".into());
    let groups = case.checks.state_checks.clone().into_iter().filter_map(|check| match check {
        StateCheck::InGroup(group, check) if *check == of_leader => Some(group),
        _ => None,
    });
    groups.collect()
}

/// The rule for elections, as every program gets it for the role `leader`.
#[derive(Clone, Serialize)]
pub(crate) struct ElectionSafety {
    elections: Elections,
    #[serde(skip)]
    exempt_groups: Vec<String>,
}

impl ElectionSafety {
    /// The monitor of a run with these judges. There is none if each of the `groups` has its own leader.
    pub(crate) fn of<N: ProgramNode>(
        judges: Option<&Judges>,
        groups: &Groups,
    ) -> Option<Box<dyn Monitor<N>>> {
        let exempt_groups = judges.map(|it| it.groups_with_own_leader.clone()).unwrap_or_default();
        if !groups.is_empty() && exempt_groups.len() == groups.all().len() {
            return None;
        }
        let elections = Elections::of_programs("leader").exempting_default();
        Some(Box::new(Self { elections, exempt_groups }))
    }
}

impl<N: ProgramNode> Monitor<N> for ElectionSafety {
    fn name(&self) -> &'static str {
        ELECTION_SAFETY
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let group = world.groups().of(id).map(|group| &group.name);
        if group.is_some_and(|name| self.exempt_groups.contains(name)) {
            return Ok(());
        }
        let Err(Rival { epoch, first, since, .. }) = self.elections.observe(id, world) else {
            return Ok(());
        };
        let fact = |node, time| format!("{node} became leader of epoch {epoch} at {time}");
        let mut facts = vec![fact(first, since), fact(id, step.when())];
        if let Some(name) = group
            && world.groups().of(first) != world.groups().of(id)
        {
            facts.push(format!(
                "if this group elects its own leader, write `check.groups.{name}.one_per_epoch = \"leader\"`"
            ));
        }
        Err(Violation {
            rule: ELECTION_SAFETY,
            source: "Raft, figure 3",
            facts,
            nodes: vec![first, id],
        })
    }

    fn why_not_checked(&self, _: WorldRef<'_, N>) -> Option<String> {
        if self.elections.has_judged() {
            return self.elections.why_not_held();
        }
        Some("no node reported the role `leader` with an epoch".into())
    }
}
