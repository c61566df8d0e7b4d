//! All turns that one node has taken in a run and in its branches.
//!
//! The turns form a forest, with a root for each `init`. A node's state is a position in it, so a copy of a node costs
//! nothing, and a turn that was taken before needs no process. For a new turn, the node's process is brought
//! to the position before it: from where it is, from a save, or from `init`.
//!
//! `Replayed` would need a process for each copy, and the explorer keeps thousands of copies. What else programs need
//! from a run is in the trait `orrery_run::protocol::host::Host`.

use std::collections::BTreeMap;
use std::iter::successors;
use std::sync::Arc;

use orrery_sandbox::Process;
use orrery_sim::Digest;

use crate::body::Raw;
use crate::breach::Breach;
use crate::conversions::Conversion;
use crate::libraries::Library;
use crate::program::{Mode, Program, TakeTurn};
use crate::uncaught;
use crate::wire::{self, Line, ORRERY, Output, SETUP, Stamp, TurnEnd};

/// A replay sends this many turns at once, and saves the state after them.
const BATCH: usize = 128;
/// The most states of a node that are kept for display.
const SHOWN: usize = 256;

/// The state of a node after one of its turns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Position(usize);

struct Turn {
    before: Option<Position>,
    /// The `init` that it descends from.
    root: Position,
    /// How often the node had restarted before that `init`.
    restarts: u32,
    input: String,
    stamp: Stamp,
    output: Arc<Output>,
    /// The digest of all lines since `init`, in both directions.
    digest: Digest,
    /// The digest of the inputs since `init`, without their stamps. In an exploration, equal inputs have equal stamps.
    /// The run that shows its result has others, and must be recognized.
    inputs: Digest,
    /// The size of all output since `init`.
    bytes: usize,
    saved: Option<Raw>,
}

impl Turn {
    fn compare(&self, again: &Output, program: &Program) -> Result<(), Breach> {
        // A busy machine can bring a repetition to a limit. That is no difference of the program.
        if let Some(breach) = &again.breach
            && breach.is_at_limit
        {
            return Err(breach.clone());
        }
        let is_same = again.breach.is_none() && again.lines == self.output.lines;
        if is_same { Ok(()) } else { Err(difference(self, again, program.command.library())) }
    }
}

pub(crate) struct Conversation {
    program: Arc<Program>,
    /// The name of the node in the program.
    name: String,
    turns: Vec<Turn>,
    /// The turns, by the digest of the turn before and of their input.
    known: BTreeMap<u128, Position>,
    /// The newest turn of each root.
    newest: BTreeMap<Position, Position>,
    shown: BTreeMap<Position, Result<Option<Raw>, Breach>>,
    process: Option<Process>,
    /// The restart count that the process serves.
    restarts: u32,
    /// It takes the place of the process if the program is embedded.
    instance: Option<TakeTurn>,
    /// The state of the process.
    at: Option<Position>,
    /// Whether a process has lost a thread to an exception. It serves no other run, which would miss that exception.
    has_lost_thread: bool,
    /// Whether the node runs on real sockets. It then only moves forward, and no turn is kept.
    pub is_served: bool,
}

impl Conversation {
    pub(crate) fn new(program: Arc<Program>, name: String) -> Self {
        let (known, newest, shown) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
        Self {
            program,
            name,
            turns: vec![],
            known,
            newest,
            shown,
            process: None,
            restarts: 0,
            instance: None,
            at: None,
            has_lost_thread: false,
            is_served: false,
        }
    }

    /// The turn that answers `input` in the state `before`. Without a state, the input is the `init` after so many `restarts`.
    pub(crate) fn call(
        &mut self,
        before: Option<Position>,
        restarts: u32,
        input: &str,
        stamp: Stamp,
    ) -> (Position, Arc<Output>) {
        let position = Position(self.turns.len());
        let start = before.is_none().then_some(restarts);
        if self.is_served {
            return (position, Arc::new(self.exchange(input, start, position)));
        }
        let (root, mut digest, mut bytes) = before.map_or((position, Digest::default(), 0), |at| {
            let turn = &self.turns[at.0];
            (turn.root, turn.digest, turn.bytes)
        });
        feed(&mut digest, input);
        let known = *self.known.entry(digest.bits()).or_insert(position);
        if known != position {
            return (known, Arc::clone(&self.turns[known.0].output));
        }
        let mut output = match before.map_or(Ok(()), |before| self.seek(before)) {
            Ok(()) => self.exchange(input, start, position),
            Err(breach) => Output::of_breach(breach),
        };
        bytes += output.size();
        let limit = self.program.command.run_bytes();
        if bytes > limit {
            output = Output::of_breach(Breach::too_much_output(limit, "since it started"));
        }
        for line in &output.lines {
            feed(&mut digest, &line.dest);
            feed(&mut digest, line.body.text());
        }
        if output.breach.is_none() {
            self.newest.insert(root, position);
        }
        let mut inputs = before.map_or_else(Digest::default, |at| self.turns[at.0].inputs);
        for part in wire::without_stamp(input) {
            feed(&mut inputs, part);
        }
        let (input, output) = (input.to_string(), Arc::new(output));
        let answer = (position, Arc::clone(&output));
        self.turns.push(Turn {
            before,
            root,
            restarts,
            input,
            stamp,
            output,
            digest,
            inputs,
            bytes,
            saved: None,
        });
        answer
    }

    pub(crate) fn stamp(&self, at: Position) -> Stamp {
        self.turns[at.0].stamp
    }

    /// The inputs of the turns from the `first` on, in the order in which they were first taken.
    pub(crate) fn inputs_from(&self, first: usize) -> impl Iterator<Item = &str> {
        self.turns.iter().skip(first).map(|turn| turn.input.as_str())
    }

    /// Asks the Python library what JSON has converted. That of an earlier release answers with nothing.
    pub(crate) fn conversions(&mut self, at: Position) -> Result<Vec<Conversion>, Breach> {
        self.seek(at)?;
        Ok(self.ask(at, r#"{"type":"conversions"}"#)?.conversions)
    }

    /// The state for display, if the program has the feature `show`.
    pub(crate) fn show(&mut self, at: Position) -> Result<Option<Raw>, Breach> {
        if !self.program.has("show") {
            return Ok(None);
        }
        if let Some(state) = self.shown.get(&at) {
            return state.clone();
        }
        if self.shown.len() == SHOWN {
            self.shown.clear();
        }
        let state = self.seek(at).and_then(|()| Ok(self.ask(at, r#"{"type":"show"}"#)?.state));
        self.shown.insert(at, state.clone());
        state
    }

    /// A digest that two states share only if the node behaves the same from both.
    pub(crate) fn identity(&mut self, at: Position) -> u128 {
        if self.program.has("save") && self.turns[at.0].saved.is_none() {
            // Without a save, the state is identified by the turns that led to it.
            let _ = self.seek(at).and_then(|()| self.save(at));
        }
        let Turn { saved, inputs, .. } = &self.turns[at.0];
        saved.as_ref().and_then(|saved| Digest::of(saved).ok()).unwrap_or(*inputs).bits()
    }

    /// Takes the newest turns again, from their `init`, and compares the answers.
    pub(crate) fn verify(&mut self) -> Result<(), Breach> {
        for newest in self.newest.clone().into_values() {
            let digest = self.turns[newest.0].digest.bits();
            if !self.program.is_verified(digest) {
                let mut path: Vec<Position> = self.back_from(newest).collect();
                path.reverse();
                path.chunks(BATCH).try_for_each(|batch| self.repeat_all(batch))?;
                self.program.set_verified(digest);
            }
        }
        Ok(())
    }

    fn back_from(&self, last: Position) -> impl Iterator<Item = Position> {
        successors(Some(last), |at| self.turns[at.0].before)
    }

    /// Brings the process to `target`.
    fn seek(&mut self, target: Position) -> Result<(), Breach> {
        let is_start = |at: &Position| self.at == Some(*at) || self.turns[at.0].saved.is_some();
        let mut path: Vec<Position> =
            self.back_from(target).take_while(|at| !is_start(at)).collect();
        let start = path.last().map_or(Some(target), |first| self.turns[first.0].before);
        if let Some(start) = start.filter(|start| self.at != Some(*start))
            && let Some(Raw(saved)) = self.turns[start.0].saved.clone()
        {
            self.repeat(self.turns[start.0].root)?;
            self.ask(start, &format!(r#"{{"type":"load","saved":{saved}}}"#))?;
        }
        path.reverse();
        for batch in path.chunks(BATCH) {
            self.repeat_all(batch)?;
            if batch.len() == BATCH && self.program.has("save") {
                self.save(batch[BATCH - 1])?;
            }
        }
        Ok(())
    }

    fn save(&mut self, at: Position) -> Result<(), Breach> {
        self.turns[at.0].saved = self.ask(at, r#"{"type":"save"}"#)?.saved;
        Ok(())
    }

    /// Takes a turn that has no effects, and after which the process is in the state `at`.
    fn ask(&mut self, at: Position, body: &str) -> Result<TurnEnd, Breach> {
        let input = wire::input(ORRERY, &self.name, Some(self.turns[at.0].stamp), 0, body);
        let Output { lines, stderr, breach } = self.exchange(&input, None, at);
        if let Some(breach) = breach {
            let printed = stderr.lines().next_back().unwrap_or_default();
            return Err(breach.quoting("it printed", printed).quoting("it was asked", input));
        }
        lines.last().map_or_else(|| Ok(TurnEnd::default()), Line::read)
    }

    /// Takes consecutive turns again. With the feature `batch`, their inputs do not wait for the answers, which saves
    /// two context switches for each.
    fn repeat_all(&mut self, turns: &[Position]) -> Result<(), Breach> {
        if turns.len() < 2 || !self.program.has("batch") {
            return turns.iter().try_for_each(|turn| self.repeat(*turn));
        }
        if self.turns[turns[0].0].before.is_none() {
            self.repeat(turns[0])?;
            return self.repeat_all(&turns[1..]);
        }
        self.at = None;
        let mut process = self.process.take().expect("a process is in the state before the turns");
        let command = &self.program.command;
        let inputs: Vec<&str> = turns.iter().map(|at| &*self.turns[at.0].input).collect();
        process.send(&inputs.join("\n"));
        for at in turns {
            let again = command.read(&mut process, "turn_ok", command.turn_limit, Line::ends_turn);
            self.turns[at.0].compare(&again, &self.program)?;
        }
        (self.process, self.at) = (Some(process), turns.last().copied());
        Ok(())
    }

    /// Takes a turn again. The process must be in the state before it.
    fn repeat(&mut self, position: Position) -> Result<(), Breach> {
        let Turn { input, before, restarts, .. } = &self.turns[position.0];
        let start = before.is_none().then_some(*restarts);
        let again = self.exchange(&input.clone(), start, position);
        self.turns[position.0]
            .compare(&again, &self.program)
            .inspect_err(|_| (self.process, self.at) = (None, None))
    }

    /// Lets the process take a turn, which leads to the state `after`. A process that breaks the protocol is ended.
    ///
    /// If the input is `init`, `start` has its restart count.
    fn exchange(&mut self, input: &str, start: Option<u32>, after: Position) -> Output {
        let is_init = start.is_some();
        if let Mode::Broken(output) = &self.program.mode {
            return output.clone();
        }
        self.at = None;
        if let Some(embedded) = &self.program.embedded {
            let running = self.instance.take().filter(|_| !is_init);
            let mut turn = running.unwrap_or_else(|| Arc::clone(embedded).start());
            let output =
                self.program.command.overdue().map_or_else(|| turn(input), Output::of_breach);
            if output.breach.is_none() {
                (self.instance, self.at) = (Some(turn), Some(after));
            }
            return output;
        }
        let mut process = match self.process_for(start) {
            Ok(process) => process,
            Err(breach) => return Output::of_breach(breach),
        };
        let output = self.program.command.turn(&mut process, input, is_init);
        self.has_lost_thread |= uncaught::find(&output.stderr).is_some();
        if output.breach.is_none() {
            (self.process, self.at) = (Some(process), Some(after));
        }
        output
    }

    /// Takes the process for the next turn. An `init` with another restart count needs [another one](Program::process).
    fn process_for(&mut self, start: Option<u32>) -> Result<Process, Breach> {
        if let Some(mut process) = self.process.take() {
            let Some(restarts) = start else { return Ok(process) };
            if restarts == self.restarts && self.program.has("reuse") {
                process.reset();
                return Ok(process);
            }
            self.release(process);
        }
        self.restarts = start.unwrap_or(self.restarts);
        self.program.process(self.restarts)
    }

    fn release(&self, process: Process) {
        if !self.has_lost_thread {
            self.program.release(process, self.restarts);
        }
    }
}

impl Drop for Conversation {
    fn drop(&mut self) {
        if let Some(process) = self.process.take() {
            self.release(process);
        }
    }
}

fn feed(digest: &mut Digest, text: &str) {
    digest.feed(text).expect("a text has a digest");
}

/// The first line in which a repeated turn differs.
fn difference(turn: &Turn, again: &Output, library: Option<Library>) -> Breach {
    let same = turn.output.lines.iter().zip(&again.lines).take_while(|(a, b)| a == b).count();
    let shown = |output: &Output| match (output.lines.get(same), &output.breach) {
        (Some(line), _) => library.map_or_else(|| line.to_string(), |it| it.line(line)),
        (None, Some(breach)) => format!("it {}", breach.what),
        (None, None) => String::from("nothing"),
    };
    let handler = Line::parse(&turn.input).map(|line| handler(&line)).unwrap_or_default();
    let expected = "the same output for the same input; look for a global variable, a thread, the system's clock \
                    or random numbers, or the order of a hash table";
    let input = match library {
        Some(library) => library.input(&turn.input).unwrap_or_default(),
        None => turn.input.clone(),
    };
    Breach::new(format!("is not deterministic in {handler}"), expected)
        .quoting("again", shown(again))
        .quoting("first", shown(&turn.output))
        .quoting("input", input)
}

/// The handler that the libraries call for a line.
fn handler(Line { src, body, .. }: &Line) -> String {
    match (src.as_str(), body.kind) {
        (SETUP, "init") => String::from("on_start"),
        (ORRERY, "timer") => format!("on_timer({})", body.json()["name"]),
        (client, kind) if client.starts_with('c') => format!("on_request({kind})"),
        (_, kind) => format!("on_message({kind})"),
    }
}
