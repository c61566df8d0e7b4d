//! The invariants that hold for any program.

use std::fmt::Display;

use orrery_harness::Case;
use orrery_harness::report::{is_same_rule, verbatim};
use orrery_sim::client::HistoryKind;
use orrery_sim::election::{Elections, Rival};
use orrery_sim::{Monitor, NodeId, Step, Violation, WorldRef};
use serde::Serialize;

use crate::body::Body;
use crate::breach::{Breach, shortened};
use crate::clients::request_before;
use crate::judges::ProgramNode;
use crate::libraries::failure;
use crate::member::{Lines, Member, Run};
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
    if let Some(mut names) = case.checks.invariants()
        && !names.iter().any(|name| name == invariant)
    {
        names.push(String::from(invariant));
        case.checks.set_invariants(Some(names));
    }
}

/// Programs keep the protocol, and their replies have the form that the workload requires.
#[derive(Clone, Default, Serialize)]
pub(crate) struct NodeProtocol {
    /// The number of entries of the history that are checked.
    checked: usize,
}

impl NodeProtocol {
    fn malformed_reply(&mut self, run: &Run, world: WorldRef<'_, Member>) -> Option<Breach> {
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
            let library = run.program.command.library();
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
        let Some(mut breach) =
            node.breach.clone().or_else(|| self.malformed_reply(&node.run, world))
        else {
            return Ok(());
        };
        let Some(library) = node.run.program.command.library() else {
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

/// The rule for elections, as every program gets it for the role `leader`.
#[derive(Clone, Serialize)]
pub(crate) struct ElectionSafety(Elections);

impl Default for ElectionSafety {
    fn default() -> Self {
        Self(Elections::of("leader").exempting_default())
    }
}

impl<N: ProgramNode> Monitor<N> for ElectionSafety {
    fn name(&self) -> &'static str {
        ELECTION_SAFETY
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let Err(Rival { epoch, first, since, .. }) = self.0.observe(id, world) else {
            return Ok(());
        };
        let fact = |node, time| format!("{node} became leader of epoch {epoch} at {time}");
        Err(Violation {
            rule: ELECTION_SAFETY,
            source: "Raft, figure 3",
            facts: vec![fact(first, since), fact(id, step.when())],
            nodes: vec![first, id],
        })
    }

    fn why_not_checked(&self, _: WorldRef<'_, N>) -> Option<String> {
        if self.0.has_judged() {
            return self.0.why_not_held();
        }
        Some("no node reported the role `leader` with an epoch".into())
    }
}
