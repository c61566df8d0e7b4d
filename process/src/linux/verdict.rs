//! Why a machine has ended its run, and what that means for the verdict.

use orrery_kernel::{Effect, Input};
use orrery_linux::{Cause, End, Source, Turn};
use orrery_run::text::traceback;
use orrery_sim::{Ending, Monitor, Step, Violation, WorldRef};
use serde::Serialize;

use super::execution::depends_on_real_resources;
use super::node::{LinuxNode, Sockets};
use super::transcript::RecordedTurn;
use super::{MANUAL, text};
use crate::breach::shortened;
use crate::monitors::PROGRAMS_DO_NOT_FAIL;
use crate::uncaught;

/// The statuses with which a shell says that it could not start a program.
const NOT_EXECUTABLE: u8 = 126;
const NOT_FOUND: u8 = 127;
/// A line that no trace has followed within so many bytes only looked like the heading of one.
const REPORT_BYTES: usize = 16 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HaltKind {
    /// The program is at fault.
    Failure,
    /// It has used more time or memory than Orrery allows. That is its fault only in grading.
    Limit,
    /// It has sent more messages than an assignment allows by default.
    Flood,
    /// The program may be correct, but the run cannot go on.
    Unknown,
    /// A second machine has taken a turn in another way.
    Difference,
}

/// The reason why a node takes no more turns.
#[derive(Clone, Debug)]
pub(super) struct Halt {
    pub kind: HaltKind,
    /// A sentence without the name of the node.
    pub reason: String,
    pub facts: Vec<String>,
}

impl Halt {
    pub(super) fn new(kind: HaltKind, reason: impl Into<String>) -> Self {
        Self { kind, reason: reason.into(), facts: vec![] }
    }

    pub(super) fn of_end(end: &End) -> Self {
        let mut halt =
            Self { kind: HaltKind::Unknown, reason: end.reason.clone(), facts: end.facts.clone() };
        match end.cause {
            Cause::CommandFailed(NOT_FOUND) => {
                halt.reason = "a program or library was not found: install it, or add its folder to `readable`".into();
            }
            Cause::CommandFailed(NOT_EXECUTABLE) => {
                halt.reason =
                    "a program could not be started: make it executable with `chmod +x`".into();
            }
            Cause::CommandFailed(_) => halt.kind = HaltKind::Failure,
            Cause::Limit | Cause::Spins => halt.kind = HaltKind::Limit,
            _ => {}
        }
        halt
    }

    /// The failure of a command whose thread or task has ended with an exception. A runtime can take several turns to
    /// print that, so `report` keeps the lines from the heading on.
    pub(super) fn of_uncaught(turn: &Turn, report: &mut String) -> Option<Self> {
        for line in turn.lines.iter().filter(|line| matches!(line.source, Source::Command)) {
            if report.len() > REPORT_BYTES {
                report.clear();
            }
            if !report.is_empty() || uncaught::may_have_report(&line.text) {
                report.extend([&line.text, "\n"]);
            }
        }
        let breach = uncaught::find_whole(report)?;
        // A correct server may let the thread of a connection end with that connection.
        if traceback::is_of_network(&std::mem::take(report)) {
            return None;
        }
        Some(Self { kind: HaltKind::Failure, reason: breach.what, facts: breach.facts })
    }

    pub(super) fn of_difference(first: &RecordedTurn, again: &Turn) -> Self {
        if let Some(end) = &again.end
            && depends_on_real_resources(again)
        {
            return Self::of_end(end);
        }
        let outputs = [&first.turn, again].map(outputs);
        let same = outputs[0].iter().zip(&outputs[1]).take_while(|(a, b)| a == b).count();
        // A sweep shows only this sentence, and a difference may not come again.
        let [before, now] =
            outputs.map(|lines| shortened(lines.get(same).map_or("nothing more", String::as_str)));
        let reason = if before == now {
            String::from("a repetition differed from the run within a long message, write or line")
        } else {
            format!("a repetition gave `{now}`, where the run had `{before}`")
        };
        let mut facts = Vec::from_iter(first.inputs.iter().find_map(input));
        facts.push("look for a file that changed meanwhile, or for random numbers from the processor itself".into());
        Self { kind: HaltKind::Difference, reason, facts }
    }
}

fn input(input: &Input) -> Option<String> {
    match input {
        Input::Packet(from, packet) => {
            Some(format!("input: {} from {from}", text::of_packet(packet)))
        }
        Input::Operation(id, _) => Some(format!("input: the request {id}")),
        _ => None,
    }
}

/// What a turn has done, in words.
fn outputs(turn: &Turn) -> Vec<String> {
    let mut lines: Vec<_> = turn.lines.iter().map(|line| format!("print {}", line.text)).collect();
    lines.extend(turn.effects.iter().filter_map(|effect| match effect {
        Effect::Send(to, packet) => Some(format!("send {} to {to}", text::of_packet(packet))),
        Effect::Append(record) => Some(format!("write {}", text::of_record(record))),
        Effect::Answer(id, Ending::Ok(line)) => {
            Some(format!("reply {} to {id}", line.get::<String>()))
        }
        _ => None,
    }));
    lines.extend(turn.end.iter().map(|end| end.reason.clone()));
    lines.extend(turn.sleep.map(|time| format!("wait for {time:?}")));
    lines
}

/// No command ends with an error or, in grading, exceeds a limit, and replies have the required form.
#[derive(Clone, Serialize)]
pub(super) struct ProgramsDoNotFail;

impl Monitor<LinuxNode> for ProgramsDoNotFail {
    fn name(&self) -> &'static str {
        PROGRAMS_DO_NOT_FAIL
    }

    fn after(
        &mut self,
        step: &Step<Sockets>,
        world: WorldRef<'_, LinuxNode>,
    ) -> Result<(), Violation> {
        let Some(node) = step.handled_by.and_then(|id| world.last_state(id)) else { return Ok(()) };
        let Some(halt) = node.failure() else { return Ok(()) };
        let mut facts = vec![format!("{} at {}: {}", node.id(), step.when(), halt.reason)];
        facts.extend(halt.facts.iter().cloned());
        facts.extend(node.last_output());
        Err(Violation { rule: self.name(), source: MANUAL, facts, nodes: vec![node.id()] })
    }
}
