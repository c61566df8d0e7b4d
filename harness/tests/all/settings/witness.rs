//! A node that remembers what a test has done to it.

use std::collections::BTreeSet;

use orrery_harness::sim::{Bug, Context, Node, NodeId, OperationId, Protocol, Start};
use serde::{Deserialize, Serialize};

pub(super) const BUG: Bug = crate::support::STALE;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Operation {
    Read,
    Write(u8),
    /// It gets no response.
    Ignored,
    /// Its handler does not return.
    Endless,
}

/// Each node has a register of its own, and forgets it in a crash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Witness {
    pub seen: BTreeSet<&'static str>,
    pub id: [u32; 1],
    pub value: Option<u8>,
    /// The second write commits `id`.
    pub committed: u8,
}

impl Witness {
    fn see(&mut self, what: &'static str, has_happened: bool) {
        if has_happened {
            self.seen.insert(what);
        }
    }
}

impl Protocol for Witness {
    /// Whether it is the new version.
    type Config = bool;
    type Message = ();
    type Timer = ();
    type Record = bool;
    type Note = ();
    type Operation = Operation;
    type Output = Option<u8>;
}

impl Node for Witness {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        let mut node = Self { seen: BTreeSet::new(), id: [ctx.id().0], value: None, committed: 0 };
        let is_new = *start.config;
        node.see("new version", is_new);
        node.see("rollback", !is_new && start.journal.records().any(|was_new| *was_new));
        node.see("restart", start.incarnation > 0);
        node.see("third node", ctx.node_count() == 3);
        node.see("missing link", ctx.neighbours().count() < ctx.others().count());
        node.see("late clock", ctx.now().as_nanos() > 1_000_000_000_000);
        node.see("bug", ctx.bug(&BUG));
        ctx.append(is_new);
        ctx.sync();
        node
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Self>) {
        self.see("retry", !ctx.is_first_attempt());
        self.see("second client", id.client.0 > 1);
        ctx.broadcast(&());
        match operation {
            Operation::Read => self.see("read", true),
            Operation::Write(value) => {
                self.see("second write", self.value.is_some());
                self.committed = self.value.is_some().into();
                self.value = Some(value);
            }
            Operation::Ignored => return,
            Operation::Endless => loop {
                std::thread::park();
            },
        }
        ctx.complete(id, self.value);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {
        self.see("message", true);
    }

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Self>) {}

    fn on_disconnected(&mut self, _: NodeId, _: &mut Context<'_, Self>) {
        self.see("broken connection", true);
    }

    fn role(&self) -> &'static str {
        if self.value.is_some() || self.seen.contains("message") { "leader" } else { "" }
    }

    /// It falls at the second write.
    fn epoch(&self) -> u64 {
        if self.seen.contains("second write") { 1 } else { 2 }
    }
}
