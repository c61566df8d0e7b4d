//! Finds out whether a program takes turns. This must be known before a run, because it decides how time passes.

use orrery_maelstrom::Services;
use orrery_sandbox::{Process, Silence};
use orrery_sim::{Duration, NodeId};
use serde_json::Value as Json;

use crate::breach::Cause;
use crate::member::serve;
use crate::names::Names;
use crate::program::{Command, Mode, Program, deadline, stray_line};
use crate::uncaught;
use crate::wire::{self, Line, Offer, Output, SETUP, Stamp, TurnEnd};

/// How long a program is watched after `init_ok`, for a line that it must not write.
const STRAY: Duration = Duration::from_millis(10);
/// How long a program must survive `init_ok` to count as started.
const SURVIVAL: Duration = Duration::from_millis(300);
/// The most requests to services that are answered before `init_ok`.
const REQUESTS: usize = 1_000;

/// Starts the program as this node, and offers it turns.
pub(crate) fn program(command: Command, node: NodeId, names: &Names, config: &Json) -> Program {
    let mut answer = offer_turns(&command, node, names, config);
    // Some programs for Maelstrom exit, complain or stay silent at a key that they do not know. Unlike an accident, that
    // happens every time. Silence takes too long to be tried twice.
    // A library knows the keys, so its failure is the user's own.
    if answer.is_refusal
        && command.library().is_none()
        && starts_without_offer(&command, node, names)
    {
        if !answer.has_timed_out() {
            answer = offer_turns(&command, node, names, config);
        }
        if answer.is_refusal {
            answer.mode = Mode::RealTime;
        }
    }
    let program = Program::new(command, answer.mode);
    if let Some(process) = answer.reusable {
        program.release(process, 0);
    }
    program
}

/// How a program has answered the offer of turns.
struct Answer {
    mode: Mode,
    /// Whether it started, and gave no answer.
    is_refusal: bool,
    reusable: Option<Process>,
}

impl Answer {
    fn has_timed_out(&self) -> bool {
        matches!(&self.mode, Mode::Broken(Output { breach: Some(breach), .. }) if breach.is_at_limit)
    }
}

fn offer_turns(command: &Command, node: NodeId, names: &Names, config: &Json) -> Answer {
    let broken =
        |output, is_refusal| Answer { mode: Mode::Broken(output), is_refusal, reusable: None };
    let mut process = match command.start() {
        Ok(process) => process,
        Err(breach) => return broken(Output::of_breach(breach), false),
    };
    let offer = Offer { journal: vec![], restarts: 0, config };
    let (output, has_served) = initialize(command, &mut process, node, names, Some(offer));
    if output.breach.is_some() {
        return broken(output, true);
    }
    // A thread that fails while the program loads would not fail again in this process.
    let is_reusable = !has_served && uncaught::find(&output.stderr).is_none();
    let mode = mode(&mut process, output, has_served);
    Answer { mode, is_refusal: false, reusable: is_reusable.then_some(process) }
}

/// What the `output` for `init` shows the program to be.
fn mode(process: &mut Process, mut output: Output, has_served: bool) -> Mode {
    if output.lines.last().is_some_and(Line::repeats_offer) {
        return Mode::RealTime;
    }
    let Some(line) = output.lines.last() else { return Mode::RealTime };
    let features = match line.read() {
        Ok(TurnEnd { turns: Some(1..), features, .. }) => features,
        Ok(_) => return Mode::RealTime,
        Err(breach) => {
            let cause = Cause::Line(Box::new(line.clone()));
            return Mode::Broken(Output::of_breach(breach.caused_by(cause)));
        }
    };
    // The reply of a service begins another turn, whose lines are not stray.
    output.breach = stray_line(process, STRAY).filter(|_| !has_served);
    if output.breach.is_some() { Mode::Broken(output) } else { Mode::Turns(features) }
}

fn starts_without_offer(command: &Command, node: NodeId, names: &Names) -> bool {
    let names = Names { is_from_zero: true, ..names.clone() };
    // A second start is quick, and a program that never answers has been waited for already.
    let turn_limit = Duration::from_nanos(command.turn_limit.as_nanos() / 2);
    let command = &Command { turn_limit, ..command.clone() };
    command.start().is_ok_and(|mut process| {
        let (output, _) = initialize(command, &mut process, node, &names, None);
        // An adapter takes turns unasked. The offer is then not what made the program fail.
        let end = output.lines.last().and_then(|line| line.read::<TurnEnd>().ok());
        let takes_turns = end.is_some_and(|end| end.turns.is_some());
        output.breach.is_none() && !takes_turns && !ends(&mut process, SURVIVAL)
    })
}

fn ends(process: &mut Process, within: Duration) -> bool {
    matches!(process.receive(deadline(within)), Err(Silence::Ended { .. }))
}

/// Sends `init` and reads up to its answer. Also returns whether the program asked a service before.
fn initialize(
    command: &Command,
    process: &mut Process,
    node: NodeId,
    names: &Names,
    offer: Option<Offer<'_>>,
) -> (Output, bool) {
    let is_for_service = |line: &&Line| Services::NAMES.contains(&line.dest.as_str());
    let (name, stamp) = (names.of(node), offer.as_ref().map(|_| Stamp::default()));
    process.send(&wire::input(SETUP, &name, stamp, 0, &wire::init(&name, &names.all(), offer)));
    let mut services = Services::default();
    for served in 0..REQUESTS {
        let output = command.read(process, "init_ok", command.start_limit(), |line| {
            line.answers_init() || Services::NAMES.contains(&line.dest.as_str())
        });
        let Some(request) = output.lines.last().filter(is_for_service) else {
            return (output, 0 < served);
        };
        let reply = serve(&mut services, &request.dest, node, &request.body, &mut |_| 0);
        process.send(&wire::input(&request.dest, &name, stamp, 0, reply.text()));
    }
    (Output::default(), true)
}
