//! A machine as a node. Each handler is one turn.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use orrery_kernel::driver::{self, Driver, Rules};
use orrery_kernel::wire::{Packet, Record, Wake};
use orrery_kernel::{Effect, Input, Recovered};
use orrery_linux::{Risk, Source, Turn};
use orrery_maelstrom::numbers;
use orrery_run::verdict::verbatim;
use orrery_sim::election::ReportedRoles;
use orrery_sim::journal::{Damaged, DiskError};
use orrery_sim::{
    Context, Ending, Labelled, Node, NodeId, OperationId, Position, Protocol, Sketch, Start,
};
use serde::ser::SerializeStruct;
use serde::{Serialize, Serializer};
use serde_json::{Value as Json, json};

use super::faults::CrashKind;
use super::fields::{Fields, Values};
use super::flood::Allowance;
use super::host::Run;
use super::supervisor::Supervisor;
use super::text::{self, plain};
use super::transcript::Place;
use super::verdict::{Halt, HaltKind};
use crate::body::{Body, Reply, Shown};
use crate::breach::shortened;
use crate::judges::ProgramNode;
use crate::member::Config;
use crate::{figure, lock, traces};

/// The type of the note that a printed line becomes.
pub(super) const PRINT: &str = "print";
/// The type of the note that says why a supervisor stops the programs.
const STOP: &str = "stop";
/// So many of the last lines are kept for a verdict.
const KEPT_LINES: usize = 60;
/// The most threads of a node, and the most denials, that a verdict can name.
const NAMED: usize = 4;
/// So many bytes of a line fit into the figure.
const CELL: usize = 38;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Sockets;

impl Protocol for Sockets {
    type Config = Config<Run>;
    type Message = Packet;
    type Timer = Wake;
    type Record = Record;
    type Note = Body;
    type Operation = Body;
    type Output = Reply;
}

/// The line that a program has printed, if the note stands for one.
pub(super) fn printed_line(note: &Body) -> Option<String> {
    if note.kind == PRINT { note.json()["text"].as_str().map(shortened) } else { None }
}

type Ctx<'a> = Context<'a, Sockets>;

#[derive(Clone)]
pub(super) struct LinuxNode {
    pub run: Arc<Run>,
    driver: Driver,
    place: Place,
    allowance: Allowance,
    pub halt: Option<Halt>,
    /// Whether its command has ended.
    pub has_exited: bool,
    /// Whether it has got `SIGTERM`.
    is_terminating: bool,
    roles: ReportedRoles,
    /// The epoch that recordings show.
    epoch: u64,
    fields: Fields,
    /// The requests that the client has yet to answer.
    requests: BTreeMap<OperationId, Body>,
    /// The client's last reply to each type of request, if that was an error. The latest comes first.
    errors: Vec<(&'static str, Body)>,
    /// The last lines of the command and the client.
    output: VecDeque<Arc<str>>,
    /// The lines of the last event that are no notes.
    printed: String,
    /// The beginning of the report of an exception, while the command prints it.
    report: String,
}

impl LinuxNode {
    pub(super) fn id(&self) -> NodeId {
        self.place.transcript.boot.id
    }

    /// Whether the last event has made it the leader of an epoch.
    pub(super) fn was_elected(&self) -> bool {
        self.roles.changes().iter().any(|change| change.role == "leader" && change.epoch.is_some())
    }

    /// Why it has halted, if that is the fault of its programs.
    pub(super) fn failure(&self) -> Option<&Halt> {
        self.halt.as_ref().filter(|halt| {
            halt.kind == HaltKind::Failure || (halt.kind == HaltKind::Limit && self.run.is_grading)
        })
    }

    /// The facts that quote the end of the output.
    pub(super) fn last_output(&self) -> Vec<String> {
        let text = Vec::from(self.output.clone()).join("\n");
        traces::excerpt(&text).map(|line| format!("output: {line}")).collect()
    }

    pub(super) fn last_line(&self) -> Option<String> {
        self.output.back().map(|line| format!("the last printed line is: {}", verbatim(line)))
    }

    pub(super) fn last_error(&self, kind: &str) -> Option<String> {
        let (_, error) = self.errors.iter().find(|(other, _)| *other == kind)?;
        Some(format!("the client last replied {} to `{kind}`", shortened(error.text())))
    }

    /// The error of the request that has failed last, unless a later one of its type has succeeded.
    pub(super) fn latest_error(&self) -> Option<String> {
        self.last_error(self.errors.first()?.0)
    }

    /// Its disk with all that it has written, if that was empty at its start.
    pub(super) fn disk_after_shutdown(&self) -> Recovered {
        let turns = self.place.turns();
        let effects = turns.iter().flat_map(|taken| &taken.turn.effects);
        let records = effects.filter_map(|effect| match effect {
            Effect::Append(record) => Some(record),
            _ => None,
        });
        Recovered::after_shutdown(records)
    }

    /// What was denied since the start, the latest first.
    pub(super) fn denials(&self) -> Vec<String> {
        let turns = self.place.turns();
        turns.iter().flat_map(|taken| &taken.turn.denied).rev().take(NAMED).cloned().collect()
    }

    /// What its programs wait for in vain, or for very long.
    pub(super) fn hangs(&self) -> Vec<String> {
        self.place.last_turn().map(|taken| taken.turn.hangs.clone()).unwrap_or_default()
    }

    /// The states that it has printed and left in the last event.
    pub(super) fn passed_states(&self) -> Vec<Self> {
        if self.fields.passed.is_empty() {
            return vec![];
        }
        let blank = Self { fields: Fields::default(), ..self.clone() };
        let with = |values: &Values| Self {
            fields: Fields { values: values.clone(), passed: vec![] },
            ..blank.clone()
        };
        self.fields.passed.iter().map(with).collect()
    }

    fn begin_event(&mut self) {
        self.roles.begin_event();
        self.fields.passed.clear();
    }

    fn turn(&mut self, input: Input, ctx: &mut Ctx<'_>) {
        self.printed.clear();
        self.begin_event();
        if self.halt.is_some() {
            return;
        }
        let Some(inputs) = self.driver.begin_turn(input, ctx) else { return };
        let after = lock(&self.run.execution).turn(&self.place, driver::clocks(ctx), inputs);
        match after {
            Ok(place) => {
                let taken = place.last_turn().expect("a turn has led here");
                self.place = place;
                self.carry_out(&taken.turn, ctx);
                if self.halt.is_none() {
                    self.halt = self.allowance.spend(&self.run, &taken);
                }
            }
            Err(halt) => self.halt = Some(halt),
        }
    }

    fn carry_out(&mut self, turn: &Turn, ctx: &mut Ctx<'_>) {
        // The lines of one turn stay together, because an error of Node.js can have hundreds.
        if !turn.lines.is_empty() {
            self.output.drain(..self.output.len().saturating_sub(KEPT_LINES));
        }
        for line in &turn.lines {
            self.take_line(line.source, &line.text, ctx);
        }
        self.has_exited |= turn.has_exited;
        if turn.has_finished {
            self.roles.report("finished", self.roles.epoch());
        }
        for denial in &turn.denied {
            self.take_line(Source::Orrery, denial, ctx);
        }
        for declined in turn.declined.iter().filter(|it| it.risk != Risk::Routine) {
            self.take_line(Source::Orrery, &super::declined::sentence(declined), ctx);
        }
        let mut effects = vec![];
        let mut replies = vec![];
        for effect in &turn.effects {
            match effect {
                Effect::Answer(id, Ending::Ok(line)) => replies.push((*id, line.get::<String>())),
                other => effects.push(other.clone()),
            }
        }
        self.driver.end_turn(effects, turn.sleep, turn.program_sleep, ctx);
        let is_supervised = self.run.specs[self.id().index()].is_supervised;
        self.halt = match &turn.end {
            Some(end) => Some(Halt::of_end(end)),
            // The exception may be about to end the command, and a supervisor is there for that.
            None if is_supervised => None,
            None => Halt::of_uncaught(turn, &mut self.report),
        };
        for (id, line) in replies {
            if let Err(halt) = self.reply(id, line, ctx) {
                self.halt.get_or_insert(halt);
            }
        }
        if turn.has_terminated {
            self.restart("its programs have ended", ctx);
        } else if let Some(status) = turn.exit_status
            && is_supervised
            && self.supervisor().restarts(status)
        {
            self.restart(&format!("its command ended with status {status}"), ctx);
        }
    }

    fn supervisor(&self) -> Supervisor {
        self.run.supervisors[self.id().index()]
    }

    /// Kills what still runs, and starts the command again later.
    fn restart(&mut self, reason: &str, ctx: &mut Ctx<'_>) {
        if self.halt.is_none() {
            let delay = self.supervisor().delay;
            // A note outlives the node, and its printed text does not.
            let text = format!("{reason}; the next start is in {delay}");
            ctx.note(Body::of(json!({"type": STOP, "text": text})));
            self.driver.stop_for(delay, ctx);
        }
    }

    fn take_line(&mut self, source: Source, text: &str, ctx: &mut Ctx<'_>) {
        let text = plain(text);
        match source {
            _ if text.is_empty() => return,
            Source::Command => {
                self.take_role(&text);
                self.fields.take_line(&text, &self.run.fields);
                ctx.note(Body::of(json!({"type": PRINT, "text": text})));
            }
            Source::Client => self.printed.extend(["client: ", &text, "\n"]),
            _ => return self.printed.extend([&text, "\n"]),
        }
        self.output.push_back(shortened(&text).into());
    }

    fn take_role(&mut self, line: &str) {
        let mut roles = self.run.roles.iter();
        if let Some((role, groups)) =
            roles.find_map(|(role, pattern)| Some((role, pattern.captures(line)?)))
        {
            // Each alternative of a pattern may have its own group.
            let epoch =
                groups.iter().skip(1).flatten().find_map(|group| group.as_str().parse().ok());
            self.roles.report(role, epoch);
            self.epoch = epoch.unwrap_or(self.epoch);
        }
    }

    fn reply(&mut self, id: OperationId, line: &str, ctx: &mut Ctx<'_>) -> Result<(), Halt> {
        let Some(request) = self.requests.remove(&id) else { return Ok(()) };
        let wrong = |kind, reason: String, expected: Vec<String>| {
            let mut facts = vec![
                format!("request: {}", request.text()),
                format!("reply: {}", shortened(&plain(line))),
            ];
            facts.extend(expected);
            Halt { kind, reason, facts }
        };
        let Some(reply) = parse_reply(line) else {
            let expected = format!(
                r#"expected one line of JSON, such as {{"type":"{}_ok"}} or {{"type":"error","code":11}}; other text belongs on standard error"#,
                request.kind
            );
            return Err(wrong(
                HaltKind::Unknown,
                "the client printed a line that is no reply".into(),
                vec![expected],
            ));
        };
        if let Some(breach) = self.run.judges.check_reply(&request, &reply) {
            return Err(wrong(
                HaltKind::Failure,
                format!("the client {}", breach.what),
                breach.facts,
            ));
        }
        self.errors.retain(|(kind, _)| *kind != request.kind);
        let mut code = None;
        if reply.kind == "error" {
            self.errors.insert(0, (request.kind, reply.clone()));
            code = Some(reply.json()["code"].as_i64().unwrap_or(0));
        }
        self.run.judges.end_operation(id, request.kind, false, reply, code, ctx);
        Ok(())
    }
}

fn parse_reply(line: &str) -> Option<Body> {
    let json = numbers::parse(line).ok().filter(|json| json["type"].is_string())?;
    Some(Body::of(Body::of(json).content()))
}

impl ProgramNode for LinuxNode {
    fn record_bytes(record: &Record) -> usize {
        if let Record::Write { bytes, .. } = record { bytes.0.len() } else { 0 }
    }
}

impl Node for LinuxNode {
    type Protocol = Sockets;

    fn on_start(start: Start<'_, Sockets>, ctx: &mut Ctx<'_>) -> Self {
        let run = &start.config.run;
        let (mut driver, mut boot) = Driver::start(&start, Rules::traced(run.file_system), ctx);
        if let Some(kind) = run.crash_kind {
            driver.set_machine_survives(kind != CrashKind::Power);
        }
        if let Some(disk) = run.prepared.disks.get(start.id.index())
            && start.journal.as_written().is_empty()
        {
            boot.recovered = disk.clone();
        }
        let losses = boot.recovered.losses.clone();
        let place = lock(&run.execution).transcripts.start(&run.specs[start.id.index()], boot);
        let mut node = Self {
            run: Arc::clone(run),
            driver,
            place,
            allowance: Allowance::default(),
            halt: None,
            has_exited: false,
            is_terminating: false,
            roles: ReportedRoles::default(),
            epoch: 0,
            fields: Fields::default(),
            requests: BTreeMap::new(),
            errors: vec![],
            output: VecDeque::new(),
            printed: String::new(),
            report: String::new(),
        };
        node.turn(Input::Time, ctx);
        node.printed.insert_str(0, &losses);
        node
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, ctx: &mut Ctx<'_>) {
        self.turn(Input::Packet(from, packet), ctx);
    }

    fn on_timer(&mut self, timer: Wake, ctx: &mut Ctx<'_>) {
        let grace = self.supervisor().grace;
        match timer {
            Wake::Wake => {
                let input = self.driver.on_timer();
                self.turn(input, ctx);
            }
            Wake::Terminate => {
                if !std::mem::replace(&mut self.is_terminating, true) {
                    ctx.set_timer(Wake::Kill, grace);
                }
                self.turn(Input::Terminate, ctx);
            }
            Wake::Kill => {
                self.printed.clear();
                self.begin_event();
                self.restart(
                    &format!("its programs still run {grace} after SIGTERM, and are killed"),
                    ctx,
                );
            }
        }
    }

    fn termination_timer(&self) -> Option<Wake> {
        Some(Wake::Terminate)
    }

    fn is_recovering(&self) -> bool {
        self.is_terminating
    }

    fn on_operation(&mut self, id: OperationId, request: Body, ctx: &mut Ctx<'_>) {
        let changed =
            self.run.judges.test.as_ref().and_then(|test| test.on_the_wire(request.json()));
        let mut body = changed.unwrap_or_else(|| Json::clone(request.json()));
        body["msg_id"] = id.number.into();
        body["src"] = id.client.to_string().into();
        if ctx.is_first_attempt() {
            self.requests.insert(id, request);
        }
        self.turn(driver::operation(id, numbers::write(body.to_string()), ctx), ctx);
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Ctx<'_>) {
        self.begin_event();
        if let Some(input) = self.driver.on_synced(through, ctx) {
            self.turn(input, ctx);
        }
    }

    fn on_sync_failed(&mut self, through: Position, error: DiskError, ctx: &mut Ctx<'_>) {
        self.begin_event();
        if let Some(input) = self.driver.on_sync_failed(through, error, ctx) {
            self.turn(input, ctx);
        }
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Ctx<'_>) {
        self.turn(Input::Connected(peer), ctx);
    }

    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Ctx<'_>) {
        self.turn(Input::Disconnected(peer), ctx);
    }

    fn recovers_from(_: &Config<Run>, damage: &[Damaged]) -> bool {
        driver::recovers_from(damage)
    }

    fn is_datagram(_: &Config<Run>, packet: &Packet) -> bool {
        packet.is_datagram()
    }

    fn stream_of(_: &Config<Run>, packet: &Packet) -> Option<u64> {
        packet.stream()
    }

    fn crash_message(&self) -> Option<Packet> {
        self.driver.crash_message()
    }

    fn keeps_unsynced_writes(&self) -> bool {
        self.driver.keeps_unsynced_writes()
    }

    fn crash_probe(&self) -> Option<&'static str> {
        self.driver.crash_probe()
    }

    fn thread_waits(&self) -> Vec<String> {
        let mut waits = lock(&self.run.execution).thread_waits(&self.place);
        if waits.len() > NAMED + 1 {
            let more = waits.split_off(NAMED).len();
            waits.push(format!("{more} more threads wait"));
        }
        waits
    }

    fn role(&self) -> &'static str {
        self.roles.role()
    }

    fn epoch(&self) -> u64 {
        self.epoch
    }

    fn reported_roles(&self) -> Option<&ReportedRoles> {
        Some(&self.roles)
    }

    fn sketch(&self) -> Option<Sketch> {
        let mut sketch = Sketch::new();
        if self.epoch > 0 {
            sketch = sketch.column("epoch", self.epoch.to_string());
        }
        for (name, value) in &self.fields.values {
            if !value.is_object() {
                sketch = sketch.column(name, shortened(&value.to_string()));
            }
        }
        if let Some(line) = self.output.back() {
            // A line of a log begins with its time, so its end says more.
            let cut = line.ceil_char_boundary(line.len().saturating_sub(CELL));
            let gap = if cut > 0 { ".." } else { "" };
            sketch = sketch.column("last line", format!("{gap}{}", &line[cut..]));
        }
        Some(sketch)
    }

    fn label(data: Labelled<'_, Sockets>) -> Option<String> {
        Some(match data {
            Labelled::Message(packet) => text::of_packet(packet),
            Labelled::Record(record) => text::of_record(record),
            Labelled::Note(note) if note.kind == PRINT => format!("print: {}", printed_line(note)?),
            Labelled::Note(note) if note.kind == STOP => {
                format!("supervisor: {}", note.json()["text"].as_str()?)
            }
            Labelled::Note(error) => format!("client: {}", figure::body(error)),
            Labelled::Operation(body) | Labelled::Output(Reply(body)) => figure::body(body),
            Labelled::Timer(_) => return None,
        })
    }

    fn printed(&self) -> &str {
        &self.printed
    }
}

impl Serialize for LinuxNode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut state = serializer.serialize_struct("Machine", 2 + self.run.fields.len())?;
        state.serialize_field("epoch", &self.epoch())?;
        for (name, _) in &self.run.fields {
            state.serialize_field(name, &self.fields.values.get(name).map(|value| Shown(value)))?;
        }
        state.serialize_field("last_line", &self.output.back())?;
        state.end()
    }
}
