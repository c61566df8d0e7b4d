//! What judges a run of programs, whichever way they run: a workload, the forms of replies, and a checker program.

use orrery_maelstrom::{Extent, Test, is_definite};
use orrery_run::histories::Judgement;
use orrery_run::protocol::host::Observed;
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::erased::AnyNode;
use orrery_sim::step::Event;
use orrery_sim::{Context, Node, OperationId, Protocol, World, WorldRef};
use serde_json::{Value as Json, json};

use crate::body::{Body, OfBodies, Reply};
use crate::breach::Breach;
use crate::checker::Checker;
use crate::clients;
use crate::replies::{self, Replies};

/// A node that runs a program.
pub(crate) trait ProgramNode: Node<Protocol: OfBodies> {
    /// What a record adds to the `journal_bytes` that a checker is told.
    fn record_bytes(record: &<Self::Protocol as Protocol>::Record) -> usize;
}

/// The judges of one run.
pub(crate) struct Judges {
    /// The workload, if there is one.
    pub test: Option<Test>,
    /// The numbers of the nodes that get the workload's final reads, in order. `None` stands for all nodes.
    pub entries: Option<Vec<u32>>,
    pub checker: Option<Checker>,
    /// Election Safety does not apply to them.
    pub groups_with_own_leader: Vec<String>,
    pub replies: Replies,
    /// The types of the requests that the workload does not know.
    pub administrative: Vec<Json>,
}

impl Judges {
    /// The name of what checks the whole run, if anything does.
    pub(crate) fn name(&self) -> Option<&'static str> {
        let workload = self.test.as_ref().map(|test| test.workload.name());
        workload.or(self.checker.as_ref().map(|_| "checker"))
    }

    pub(crate) fn passed_rules(&self) -> Vec<String> {
        self.checker.as_ref().map(Checker::passed_rules).unwrap_or_default()
    }

    pub(crate) fn need_whole_runs(&self) -> bool {
        self.checker.is_some()
            || self.test.as_ref().is_some_and(|test| !test.final_requests().is_empty())
    }

    /// The workload that must know this request of a plan. An administrative request has none.
    pub(crate) fn test_of(&self, written: &Json) -> Option<&Test> {
        let request = clients::request(None, written);
        if request.is_ok_and(|it| self.is_administrative(it.json())) {
            return None;
        }
        self.test.as_ref()
    }

    fn is_administrative(&self, request: &Json) -> bool {
        self.administrative.contains(&request["type"])
    }

    /// What is wrong with the form of a reply.
    pub(crate) fn check_reply(&self, request: &Body, reply: &Body) -> Option<Breach> {
        if reply.kind == "error" {
            return None;
        }
        // Under Maelstrom's rules, a malformed reply only makes the outcome of its operation unknown.
        let is_administrative = self.is_administrative(request.json());
        let test = self.test.as_ref().filter(|test| !test.as_maelstrom && !is_administrative);
        replies::check(&self.replies, request, reply).or_else(|| {
            let expected = test?.check_reply(request.json(), reply.json()).err()?;
            Some(Breach::new("gave a malformed reply", expected))
        })
    }

    /// Ends the operation `id`, whose request has the type `kind`. `code` is present if the reply is an error.
    pub(crate) fn end_operation<P: OfBodies>(
        &self,
        id: OperationId,
        kind: &str,
        is_retry: bool,
        reply: Body,
        code: Option<i64>,
        ctx: &mut Context<'_, P>,
    ) {
        let is_answer = |code| {
            self.test.as_ref().is_some_and(|test| test.is_answer(&json!({"type": kind}), code))
        };
        let Some(code) = code.filter(|code| !is_answer(*code)) else {
            return ctx.complete(id, Reply(reply));
        };
        // The outcome has no place for the code and the text.
        ctx.note(reply);
        if is_definite(code) && !is_retry {
            ctx.fail(id);
        } else {
            ctx.give_up(id);
        }
    }

    pub(crate) fn observe<N: ProgramNode>(&self, world: &World<AnyNode>, observed: &mut Observed) {
        let step = world.last();
        if matches!(&step.event, Event::Action(outcome) if outcome.changed && outcome.client.is_none())
        {
            observed.last_fault = step.time;
        }
        if let Some(checker) = &self.checker {
            checker.observe::<N>(world, observed);
        }
    }

    pub(crate) fn judge_history<P: OfBodies>(
        &self,
        history: HistoryRef<'_, P>,
        extent: Extent,
    ) -> Judgement {
        let Some(test) = &self.test else { return Judgement::Holds };
        let mut operations = clients::operations(history);
        operations.retain(|operation| !self.is_administrative(&operation.request));
        clients::judge(test, &operations, extent, self.entries.as_deref())
    }

    /// Judges a run that has ended.
    pub(crate) fn judge<N: ProgramNode>(
        &self,
        world: &World<AnyNode>,
        observed: &Observed,
    ) -> Judgement {
        let healed_at = if is_healed(world) { Some(observed.last_fault.as_nanos()) } else { None };
        let history = WorldRef::from(world).known::<N>().history();
        let of_workload = self.judge_history(history, Extent::Whole { healed_at });
        let of_checker =
            self.checker.as_ref().map_or(Judgement::Holds, |it| it.judge::<N>(world, observed));
        match (of_workload, of_checker) {
            (first @ Judgement::Violated(_), _) | (first, Judgement::Holds) => first,
            (_, second) => second,
        }
    }
}

pub(crate) fn is_healed(world: &World<AnyNode>) -> bool {
    !world.has_lasting_fault() && world.up().count() == world.node_count() as usize
}
