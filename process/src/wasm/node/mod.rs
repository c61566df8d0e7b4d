//! Speaks the protocol of turns for one instance of a module. See docs/reference/node-protocol.md.

mod lab;

use orrery_wasi::{Instance, Stop};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use super::Shared;
use crate::body::{Body, Raw};
use crate::breach::Breach;
use crate::wire::{self, INIT, Line, ORRERY, Output, SETUP};

/// Limits of time become limits of steps at this rate, which is about that of an optimised build.
const NANOSECONDS_PER_STEP: u64 = 2;
/// The name of the timer for the deadline that the program waits for.
const TIMER: &str = "wake";
/// The most calls of a stack that a verdict quotes.
const CALLS: usize = 8;

#[derive(Deserialize)]
struct Input {
    src: String,
    dest: String,
    now: i64,
    draw: u64,
    id: u64,
    body: Raw,
}

impl Input {
    fn parse(line: &str) -> Self {
        serde_json::from_str(line).expect("`wire::input` has written the line")
    }

    /// The line as Maelstrom would send it, with this body.
    fn without_stamp(&self, body: &str) -> String {
        wire::input(&self.src, &self.dest, None, self.id, body) + "\n"
    }
}

pub(super) struct Node {
    instance: Instance,
    name: String,
    is_first_turn: bool,
    /// The lines that wait for the program's `init_ok`; `None` after it.
    held: Option<String>,
    /// The time of the node at which its timer is due.
    timer: Option<i64>,
    /// In a Go lab: the time of the node that the program has reached.
    reached: i64,
    /// In a Go lab: whether to drop what the adapter's calls of `GetState` print.
    is_get_state_silent: bool,
    steps_of_run: u64,
}

impl Node {
    pub(super) fn start(shared: &Shared, init: &str) -> Result<Self, Breach> {
        let (input, limits) = (Input::parse(init), shared.command.launch.limits);
        let draw = if shared.command.is_lab { lab::seed(&input) } else { input.draw };
        let instance = Instance::new(&shared.module, &shared.arguments, draw, limits.memory);
        Ok(Self {
            instance: instance.map_err(|stop| breach(shared, stop))?,
            name: input.dest,
            reached: input.now,
            is_get_state_silent: false,
            is_first_turn: true,
            held: Some(String::new()),
            timer: None,
            steps_of_run: limits.cpu_seconds * (1_000_000_000 / NANOSECONDS_PER_STEP),
        })
    }

    pub(super) fn turn(&mut self, shared: &Shared, line: &str) -> Output {
        let (input, mut output) = (Input::parse(line), Output::default());
        let result = if shared.command.is_lab {
            self.serve_lab(shared, &input, &mut output)
        } else if shared.knows_turns {
            self.instance.set_clock(input.now);
            self.pass_on(shared, line, &mut output)
        } else {
            self.instance.set_clock(input.now);
            self.adapt(shared, &input, &mut output)
        };
        self.is_first_turn = false;
        Output { breach: result.err(), ..output }
    }

    /// Takes a turn of a program that knows turns.
    fn pass_on(&mut self, shared: &Shared, line: &str, output: &mut Output) -> Result<(), Breach> {
        self.instance.send(format!("{line}\n").as_bytes());
        self.run(shared, output)?;
        let awaited = if self.is_first_turn { "init_ok" } else { "turn_ok" };
        if output.lines.last().is_some_and(|line| line.body.kind == awaited) {
            return Ok(());
        }
        let expected = format!("`{awaited}` as the last line, and standard output flushed");
        Err(Breach::new("waits without having ended its turn", expected))
    }

    /// Takes a turn of a program that knows only Maelstrom's protocol.
    fn adapt(&mut self, shared: &Shared, input: &Input, output: &mut Output) -> Result<(), Breach> {
        self.deliver(input);
        self.run(shared, output)?;
        let mut init_ok = json!({"type": "init_ok", "in_reply_to": INIT});
        if let Some(place) = output.lines.iter().position(Line::answers_init)
            && let Some(held) = self.held.take()
        {
            init_ok = Json::clone(output.lines.remove(place).body.json());
            self.instance.send(held.as_bytes());
            self.run(shared, output)?;
        }
        output.lines.extend(self.move_timer(input.now, 0).map(|effect| self.line(ORRERY, effect)));
        let (dest, mut end) = if self.is_first_turn {
            (SETUP, init_ok)
        } else {
            (ORRERY, json!({"type": "turn_ok"}))
        };
        end["starting"] = self.held.is_some().into();
        output.lines.push(self.line(dest, end));
        Ok(())
    }

    fn deliver(&mut self, input: &Input) {
        if self.is_first_turn {
            let offer = input.body.parse();
            let keys = ["type", "msg_id", "node_id", "node_ids"].into_iter();
            // Maelstrom sends neither of these, so only a program that uses them gets them.
            let own = ["journal", "config"]
                .into_iter()
                .filter(|key| offer[key] != json!([]) && offer[key] != json!({}));
            let init: Json = keys.chain(own).map(|key| (key, offer[key].clone())).collect();
            self.instance.send(input.without_stamp(&init.to_string()).as_bytes());
        } else if input.src == ORRERY {
            if input.body.parse()["type"] == "timer" && self.timer.take().is_some() {
                self.instance.expire();
            }
        } else if let Some(held) = self.held.as_mut().filter(|_| input.src.starts_with('c')) {
            held.push_str(&input.without_stamp(&input.body.0));
        } else {
            self.instance.send(input.without_stamp(&input.body.0).as_bytes());
        }
    }

    /// Runs the program until it waits, and collects what it writes.
    fn run(&mut self, shared: &Shared, output: &mut Output) -> Result<(), Breach> {
        let result = self.instance.run(steps_of_turn(shared));
        output.stderr.push_str(&self.instance.take_stderr());
        result.map_err(|stop| breach(shared, stop))?;
        for line in self.instance.take_lines().split(|byte| *byte == b'\n') {
            let text = str::from_utf8(line)
                .map_err(|_| Breach::not_text(&String::from_utf8_lossy(line)))?;
            output.add(text);
            output.breach.take().map_or(Ok(()), Err)?;
        }
        if self.instance.has_exceeded(self.steps_of_run) {
            let breach =
                Breach::new("used up the steps of a run", "less work, or a higher `cpu_limit`");
            return Err(Breach { is_at_limit: true, ..breach });
        }
        Ok(())
    }

    /// The effect that makes the timer follow the program's deadline, if that has changed.
    fn move_timer(&mut self, now: i64, shortest: u64) -> Option<Json> {
        let timeout = self.instance.timeout().map(|after| after.max(shortest));
        let due = timeout.map(|after| now.saturating_add_unsigned(after));
        (std::mem::replace(&mut self.timer, due) != due).then(|| match timeout {
            Some(after) => json!({"type": "set_timer", "name": TIMER, "after": after}),
            None => json!({"type": "cancel_timer", "name": TIMER}),
        })
    }

    fn line(&self, dest: &str, body: Json) -> Line {
        Line { src: self.name.clone(), dest: dest.into(), body: Body::of(body) }
    }
}

fn steps_of_turn(shared: &Shared) -> u64 {
    shared.command.turn_limit.as_nanos() / NANOSECONDS_PER_STEP
}

/// The innermost `calls`. If these are all in libraries, half of them give way to those of the program.
fn quoted_calls(calls: &[String]) -> Vec<&String> {
    let is_own = |call: &&String| {
        call.starts_with("main.") || (call.starts_with("lab/") && !call.starts_with("lab/labrpc."))
    };
    let mut quoted: Vec<_> = calls.iter().take(CALLS).collect();
    let own: Vec<_> = calls.iter().filter(is_own).take(CALLS / 2).collect();
    if !quoted.iter().any(is_own) && !own.is_empty() {
        quoted.truncate(CALLS / 2);
        quoted.extend(own);
    }
    quoted
}

fn breach(shared: &Shared, stop: Stop) -> Breach {
    let breach = match stop {
        Stop::OutOfSteps(calls) => {
            let what = format!("never waits: it ran {} steps in one turn", steps_of_turn(shared));
            let expected = "a loop that sleeps or blocks, or a higher `turn_limit`; \
                            Orrery pauses the busy loops of a Go program if `--bin` names its folder";
            let calls = quoted_calls(&calls).into_iter().rev();
            calls
                .fold(Breach::new(what, expected), |breach, call| breach.quoting("it was in", call))
        }
        Stop::OutOfMemory => {
            let limit = shared.command.launch.limits.memory >> 20;
            Breach::new(
                format!("needs more than {limit} MiB of memory"),
                "less, or a higher `memory_limit`",
            )
        }
        Stop::TooMuchOutput(bytes) => Breach::too_much_output(bytes, "in one turn"),
        _ => return Breach::ended(stop.to_string()),
    };
    Breach { is_at_limit: true, ..breach }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deep_stack_keeps_a_call_of_the_program() {
        let mut calls = vec![String::from("encoding/json.encode"); 3 * CALLS];
        assert_eq!(quoted_calls(&calls).len(), CALLS);
        calls.push("main.retry".into());
        assert_eq!(quoted_calls(&calls).last(), calls.last().as_ref());
    }
}
