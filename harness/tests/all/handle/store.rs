//! A number that only grows. `n1` stores it, and the other nodes pass requests on.

use orrery_harness::node::*;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Op {
    Read,
    /// Raises the number to this value, and responds with that value.
    Write(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Config {
    /// The bug: after so long without an answer, a node responds to a read with the last value that it has seen.
    pub fallback: Option<Duration>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Call {
    Ask(OperationId, Op),
    Answer(OperationId, u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Server {
    pub value: u64,
    is_primary: bool,
    fallback: Option<Duration>,
}

impl Protocol for Server {
    type Config = Config;
    type Message = Call;
    type Timer = OperationId;
    type Record = u64;
    type Note = ();
    type Operation = Op;
    type Output = u64;
}

impl Node for Server {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        let value = start.journal.records().copied().max().unwrap_or(0);
        Self { value, is_primary: start.id == NodeId(1), fallback: start.config.fallback }
    }

    fn on_operation(&mut self, id: OperationId, operation: Op, ctx: &mut Context<'_, Self>) {
        if let (Op::Read, Some(fallback)) = (&operation, self.fallback) {
            ctx.set_timer(id, fallback);
        }
        ctx.send(NodeId(1), Call::Ask(id, operation));
    }

    fn on_message(&mut self, from: NodeId, call: Call, ctx: &mut Context<'_, Self>) {
        match call {
            Call::Ask(id, operation) => {
                let output = if let Op::Write(value) = operation { value } else { self.value };
                self.value = self.value.max(output);
                ctx.append(self.value);
                ctx.sync();
                ctx.send(from, Call::Answer(id, output));
            }
            Call::Answer(id, value) => {
                self.value = self.value.max(value);
                ctx.cancel_timer(id);
                ctx.complete(id, value);
            }
        }
    }

    fn on_timer(&mut self, id: OperationId, ctx: &mut Context<'_, Self>) {
        ctx.complete(id, self.value);
    }

    fn role(&self) -> &'static str {
        if self.is_primary { "primary" } else { "proxy" }
    }
}
