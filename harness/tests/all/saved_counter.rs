//! A saved failure of a history, a panic or a goal fails while its bug is there, and passes only after a real fix.

use std::collections::{BTreeMap, BTreeSet};

use orrery_harness::Verdict;
use orrery_harness::property::prelude::*;
use orrery_search::saved::SavedFailure;
use orrery_sim::{Context, Node, NodeId, OperationId, Protocol, Start};
use serde::{Deserialize, Serialize};

const PRIMARY: NodeId = NodeId(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Bug {
    KeepsNoJournal,
    ExpectsOneReply,
    NeverResends,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Edit {
    None,
    NewMessage,
    Renamed,
    Slower,
    Silent,
    Refuses,
    AnswersOnce,
    DeadAfterRestart,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct Code {
    bug: Option<Bug>,
    edit: Edit,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Add(i64),
    Read,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Forward(OperationId, Operation),
    Execute(OperationId, Operation),
    Reply(OperationId, Option<usize>),
    Hello,
}

impl Protocol for Code {
    type Config = Self;
    type Message = Message;
    type Timer = ();
    type Record = OperationId;
    type Note = ();
    type Operation = Operation;
    type Output = Option<usize>;
}

/// A counter on the first node. The other nodes forward their requests to it.
#[derive(Clone, Serialize)]
struct Counter {
    code: Code,
    is_dead: bool,
    added: BTreeSet<OperationId>,
    open: BTreeMap<OperationId, Operation>,
}

impl Counter {
    fn execute(
        &mut self,
        id: OperationId,
        operation: Operation,
        ctx: &mut Context<'_, Code>,
    ) -> Option<usize> {
        self.is_dead = self.code.edit == Edit::AnswersOnce;
        if operation == Operation::Read {
            return Some(self.added.len());
        }
        if self.added.insert(id) && self.code.bug != Some(Bug::KeepsNoJournal) {
            ctx.append(id);
            ctx.sync();
        }
        None
    }

    fn forward(&self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Code>) {
        let edit = self.code.edit;
        if edit == Edit::NewMessage {
            ctx.broadcast(&Message::Hello);
        }
        let message = if edit == Edit::Renamed { Message::Execute } else { Message::Forward };
        ctx.send(PRIMARY, message(id, operation));
        ctx.set_timer((), ms(if edit == Edit::Slower { 150 } else { 100 }));
    }
}

impl Node for Counter {
    type Protocol = Code;

    fn on_start(start: Start<'_, Code>, _: &mut Context<'_, Code>) -> Self {
        let code = *start.config;
        let is_dead = code.edit == Edit::Silent
            || code.edit == Edit::DeadAfterRestart && start.incarnation > 0;
        let added = start.journal.records().copied().collect();
        Self { code, is_dead, added, open: BTreeMap::new() }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Code>) {
        if self.is_dead {
            return;
        }
        if self.code.edit == Edit::Refuses {
            ctx.fail(id);
        } else if ctx.id() == PRIMARY {
            let output = self.execute(id, operation, ctx);
            ctx.complete(id, output);
        } else {
            self.open.insert(id, operation);
            self.forward(id, operation, ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Code>) {
        match message {
            Message::Forward(id, operation) | Message::Execute(id, operation) if !self.is_dead => {
                let output = self.execute(id, operation, ctx);
                ctx.send(from, Message::Reply(id, output));
            }
            Message::Reply(id, output) => match self.open.remove(&id) {
                Some(_) => ctx.complete(id, output),
                None => assert!(self.code.bug != Some(Bug::ExpectsOneReply), "a second reply"),
            },
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Code>) {
        if self.code.bug != Some(Bug::NeverResends) {
            for (id, operation) in &self.open {
                self.forward(*id, *operation, ctx);
            }
        }
    }
}

fn counter(bug: Option<Bug>, edit: Edit) -> PropertyTest<Counter> {
    orrery_harness::sweep::<Counter>(Code { bug, edit })
        .clients(2, prop_oneof![Just(Operation::Add(1)), Just(Operation::Read)])
        .faults_for(ms(500))
        .linearizable(model::counter())
        .after_heal("drained", secs(1), |w| w.up().all(|node| node.open.is_empty()))
}

/// Saves the failure of `bug`, and replays it after each edit. The `useless` edits remove the bug, and the service with it.
fn is_a_regression_test(bug: Bug, useless: &[Edit]) {
    let case = crate::saved::hunted(counter(Some(bug), Edit::None));
    let subject = |bug, edit| counter(bug, edit).built().0;
    let saved = SavedFailure::of(&subject(Some(bug), Edit::None), &case).unwrap().unwrap();
    let verdict = |bug, edit| {
        let replay = saved.replay(&subject(bug, edit), &case).unwrap();
        let session = subject(bug, edit).showing(&replay).open(&replay.case).unwrap();
        assert_eq!(session.report().verdict, replay.report.verdict, "the debugger disagrees");
        replay.report.verdict
    };
    for edit in [Edit::NewMessage, Edit::Renamed, Edit::Slower] {
        assert_eq!(verdict(Some(bug), edit), Verdict::Fail, "{edit:?}");
    }
    assert_eq!(verdict(None, Edit::None), Verdict::Pass);
    for edit in useless {
        assert_ne!(verdict(None, *edit), Verdict::Pass, "{edit:?}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_lost_write_is_a_regression_test() {
    let useless = [Edit::Silent, Edit::Refuses, Edit::AnswersOnce, Edit::DeadAfterRestart];
    is_a_regression_test(Bug::KeepsNoJournal, &useless);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_panic_is_a_regression_test() {
    is_a_regression_test(Bug::ExpectsOneReply, &[Edit::Silent, Edit::Refuses, Edit::AnswersOnce]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_missed_goal_is_a_regression_test() {
    is_a_regression_test(Bug::NeverResends, &[]);
}
