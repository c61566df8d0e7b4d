//! Turns the lines that a program wrote into effects.

use std::fmt::Write;
use std::sync::Arc;

use orrery_sim::{ClientId, Duration, OperationId};
use serde::Deserialize;

use crate::body::{Body, Raw, intern};
use crate::breach::{Breach, Cause};
use crate::member::{Ctx, Message, Timer};
use crate::names::Address;
use crate::node::{ProcessNode, Request, Stage};
use crate::uncaught;
use crate::wire::{GREETING, INIT, Line, Output, TurnEnd};

/// The longest timer in nanoseconds, about thirty years. A longer one could overflow the clock.
const LONGEST: u64 = 1_000_000_000_000_000_000;

#[derive(Deserialize)]
struct Named {
    name: String,
}

#[derive(Deserialize)]
struct SetTimer {
    name: String,
    after: u64,
}

#[derive(Deserialize)]
struct Append {
    record: Raw,
}

#[derive(Deserialize)]
struct Checkpoint {
    records: Vec<Raw>,
}

#[derive(Deserialize)]
struct InReplyTo {
    in_reply_to: u64,
}

#[derive(Deserialize)]
struct Error {
    /// Maelstrom's Go library leaves out the code 0, which is a timeout.
    #[serde(default)]
    code: i64,
}

impl ProcessNode {
    /// Carries out the lines in order, up to the first breach.
    pub(crate) fn carry_out(&mut self, output: &Output, ctx: &mut Ctx<'_>) {
        self.take_stderr(&output.stderr);
        for line in &output.lines {
            let Err(breach) = self.carry_out_line(line, ctx) else { continue };
            // Maelstrom reads nothing more from a node that has used an unknown name.
            let is_known =
                [&line.src, &line.dest].iter().all(|name| self.run.names.find(name).is_some());
            // A second `init_ok` can come before the node is ready.
            let is_second_init_ok = self.stage != Stage::Init && line.body.kind == "init_ok";
            let is_ignorable = self.stage == Stage::Ready || is_second_init_ok;
            if self.program().command.is_lenient && is_ignorable && is_known {
                let _ = writeln!(self.printed, "ignored: the node {}: {line}", breach.what);
            } else {
                let cause = Cause::Line(Box::new(line.clone()));
                self.breach = Some(breach.quoting("it wrote", line).caused_by(cause));
                return;
            }
        }
        self.breach.clone_from(&output.breach);
        if self.breach.is_none()
            && let Some(breach) = uncaught::find(&output.stderr)
        {
            // Maelstrom does not read standard error.
            if self.program().command.is_lenient {
                self.tolerated.get_or_insert(Arc::new(breach));
            } else {
                self.breach = Some(breach);
            }
        }
    }

    /// Separates the lines of `adapter/pause.go` from what the program has printed.
    fn take_stderr(&mut self, stderr: &str) {
        let mut parts = stderr.split("orrery paused the loop at ");
        self.printed.extend(parts.next());
        for part in parts {
            let (place, printed) = part.split_once('\n').unwrap_or((part, ""));
            self.paused_loops.push(place.to_owned());
            self.printed.push_str(printed);
        }
    }

    fn carry_out_line(&mut self, line: &Line, ctx: &mut Ctx<'_>) -> Result<(), Breach> {
        let (names, body) = (&self.run.names, || line.body.clone());
        let is_in_turns = !self.program().is_real_time();
        match (names.find(&line.src), names.find(&line.dest)) {
            (Some(Address::Client(client)), Some(Address::Node(to))) => {
                ctx.send(to, Message::Forwarded(client, body()));
            }
            (Some(_), Some(Address::Client(client))) if self.program().command.is_lenient => {
                self.reply(client, line, ctx)?;
            }
            // Maelstrom delivers a line whatever known name it has as `src`.
            (Some(Address::Node(_) | Address::Service(_)), Some(Address::Node(to)))
                if line.src != self.name && self.program().command.is_lenient =>
            {
                ctx.send(to, Message::Service(intern(&line.src), body()));
            }
            _ if line.src != self.name => {
                let expected = format!("`{}` as `src`, the `node_id` of `init`", self.name);
                return Err(Breach::new("wrote in the name of another", expected));
            }
            (_, Some(Address::Node(to))) => ctx.send(to, Message::Peer(body())),
            (_, Some(Address::Service(name))) => {
                ctx.send(names.services(), Message::Service(name, body()));
            }
            (_, Some(Address::Client(client))) => self.reply(client, line, ctx)?,
            (_, Some(Address::Setup)) => self.reply_to_setup(line, ctx)?,
            (_, Some(Address::Orrery)) if is_in_turns => self.control(line, ctx)?,
            (_, Some(Address::Orrery) | None) => {
                return Err(Breach::new("wrote to an unknown address", names.described()));
            }
        }
        Ok(())
    }

    /// Carries out a line to `orrery`.
    fn control(&mut self, line: &Line, ctx: &mut Ctx<'_>) -> Result<(), Breach> {
        match line.body.kind {
            "turn_ok" => self.end_turn(line, ctx)?,
            "set_timer" => {
                let SetTimer { name, after } = line.read()?;
                ctx.set_timer(Timer::Named(name), Duration::from_nanos(after.min(LONGEST)));
            }
            "cancel_timer" => ctx.cancel_timer(Timer::Named(line.read::<Named>()?.name)),
            "append" => _ = ctx.append(line.read::<Append>()?.record),
            "checkpoint" => {
                let Checkpoint { records } = line.read()?;
                self.checkpoint = records.first().cloned();
                self.marks.checkpoint = ctx.checkpoint(records);
            }
            "sync" => ctx.sync(),
            "note" => {
                let mut fields = line.body.without(&["name"]);
                fields.insert(String::from("type"), line.read::<Named>()?.name.into());
                ctx.note(Body::of(fields.into()));
            }
            _ => {
                let known = "set_timer, cancel_timer, append, checkpoint, sync, note or turn_ok";
                return Err(Breach::new("asked `orrery` for an unknown effect", known));
            }
        }
        Ok(())
    }

    fn end_turn(&mut self, line: &Line, ctx: &mut Ctx<'_>) -> Result<(), Breach> {
        let TurnEnd { role, epoch, state, starting, dead_task, raft_lab, drew, .. } =
            line.read()?;
        // A node that does not report its draws may have made some.
        if drew || !self.program().has("drew") {
            ctx.record_unvaried_draw();
        }
        self.server = raft_lab.map(Into::into).or(self.server.take());
        self.is_starting = starting;
        self.dead_task = dead_task;
        self.role = role.map_or(self.role, |role| intern(&role.to_lowercase()));
        self.epoch = epoch.unwrap_or(self.epoch);
        self.state = state.or(self.state.take());
        Ok(())
    }

    fn reply_to_setup(&mut self, line: &Line, ctx: &mut Ctx<'_>) -> Result<(), Breach> {
        let wrong = |expected: String| Breach::new("gave a wrong reply while it started", expected);
        match (self.stage, line.read::<InReplyTo>()?.in_reply_to) {
            (Stage::Init, INIT) if line.body.kind == "init_ok" => {
                self.stage = Stage::Initialized;
                self.end_turn(line, ctx)
            }
            (Stage::Init, _) => Err(wrong(format!("`init_ok`, with {INIT} as `in_reply_to`"))),
            (Stage::Greeted, GREETING) => {
                if let Some((test, greeting)) = self.run.judges.test.as_ref().zip(self.greeting()) {
                    test.check_reply(&greeting, &line.body.content()).map_err(wrong)?;
                }
                self.stage = Stage::Ready;
                Ok(())
            }
            (Stage::Greeted, INIT) | (Stage::Initialized | Stage::Ready, _) => {
                Err(answered_twice())
            }
            (Stage::Greeted, _) => Err(wrong(format!("{GREETING} as `in_reply_to`"))),
        }
    }

    fn reply(&mut self, client: ClientId, line: &Line, ctx: &mut Ctx<'_>) -> Result<(), Breach> {
        let id = OperationId { client, number: line.read::<InReplyTo>()?.in_reply_to };
        let Request { kind, is_retry, .. } = self.take_request(id)?;
        let reply = Body::of(line.body.content());
        let error = (reply.kind == "error").then(|| line.read::<Error>()).transpose()?;
        let code = error.map(|error| error.code);
        self.run.judges.end_operation(id, kind, is_retry, reply, code, ctx);
        Ok(())
    }

    /// Counts a reply. A node may also answer a request that it has only heard of from another node.
    fn take_request(&mut self, id: OperationId) -> Result<Request, Breach> {
        if let Some(current) = self.current.filter(|current| current.client == id.client)
            && !(1..=current.number).contains(&id.number)
        {
            let expected = format!("the request's `msg_id` as `in_reply_to`: {}", current.number);
            return Err(Breach::new("answered a request that was never made", expected));
        }
        if self.conversation().is_served {
            // A forgotten request may have been a retry. The merge finds second answers.
            let forgotten = Request { is_retry: true, ..Request::default() };
            return Ok(self.requests.get(&id).copied().unwrap_or(forgotten));
        }
        let request =
            self.requests.entry(id).or_insert(Request { unanswered: 1, ..Request::default() });
        request.unanswered = request.unanswered.checked_sub(1).ok_or_else(answered_twice)?;
        Ok(*request)
    }
}

fn answered_twice() -> Breach {
    Breach::new("answered a request twice", "one reply to each request")
}
