//! Gives one node the inputs of a run again, in an ordinary process that a debugger can stop.
//!
//! The line of a turn has its time and its random seed, and that of a start has the journal. So the lines are all that a node needs.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;

use orrery_harness::Subject;
use orrery_run::files::write_file;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{Failure, FailureKind};
use orrery_sim::groups::Groups;
use orrery_sim::{NodeId, SimTime};
use serde_json::json;

use crate::libraries::Library;
use crate::lock;
use crate::member::{Member, Run};

/// The variable that makes the libraries of Java, Go and Rust read a file of inputs.
pub const VARIABLE: &str = "ORRERY_REPLAY";
/// The file of inputs. No hand-in has its folder.
pub const INPUTS: &str = "failures/replay.jsonl";
/// The program that gives the inputs to a node in Python, with the library of any release.
pub const SCRIPT: &str = "failures/replay.py";

const NEEDS_LIBRARY: &str = "`--debug` needs a node that uses Orrery's library for Python, Java, Go or Rust. `orrery tui` steps through any run";

struct Input {
    event: u64,
    time: SimTime,
    line: String,
}

/// The inputs of all nodes in one run.
pub struct Inputs {
    run: Arc<Run>,
    groups: Groups,
    by_node: BTreeMap<NodeId, Vec<Input>>,
    /// The node of each event that has one. Not all of these events are inputs.
    places: BTreeMap<u64, NodeId>,
    failure: Option<Failure>,
}

impl Inputs {
    /// Makes the run.
    ///
    /// # Errors
    /// If the case cannot be run, or its nodes take no turns.
    pub fn of(subject: &Subject, case: &Case) -> Result<Self, CaseError> {
        let unfit = || CaseError(NEEDS_LIBRARY.into());
        if !subject.runs_programs() || subject.node_kind(case).has_kernel() {
            return Err(unfit());
        }
        let definition = subject.definition();
        let mut runner = Runner::new(definition, case, &RunOptions::default())?;
        runner.trace();
        let mut run = None;
        let mut by_node: BTreeMap<NodeId, Vec<Input>> = BTreeMap::new();
        let mut places = BTreeMap::new();
        while runner.step() {
            let world = runner.world();
            let step = world.last();
            for id in NodeId::all(case.nodes) {
                if step.handled_by.or(step.event.node()) == Some(id) {
                    places.insert(step.number, id);
                }
                let node = world.node(id).and_then(|node| node.get::<Member>().process());
                run = run.or_else(|| Some(Arc::clone(&node?.run)));
                let Some(run) = &run else { continue };
                let inputs = by_node.entry(id).or_default();
                let conversation = lock(&run.conversations[id.index()]);
                // A start can take two turns, and the runner may have looked ahead.
                let later = || conversation.inputs_from(inputs.len());
                let count = match node {
                    Some(node) => later().position(|it| it == node.input).map_or(0, |at| at + 1),
                    // A node can crash within its event.
                    None => usize::from(step.handled_by == Some(id)),
                };
                for line in later().take(count) {
                    inputs.push(Input { event: step.number, time: step.time, line: line.into() });
                }
            }
        }
        by_node.retain(|_, inputs| !inputs.is_empty());
        let run = run.ok_or_else(unfit)?;
        let failure = runner.finish().violation;
        Ok(Self { run, groups: subject.groups(case), by_node, places, failure })
    }

    /// The nodes that have started, each with its name in stories.
    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, String)> {
        self.by_node.keys().map(|id| (*id, self.groups.name_of(*id)))
    }

    /// The node with this name or id.
    pub fn node_named(&self, text: &str) -> Option<NodeId> {
        self.nodes().find(|(id, name)| name == text || id.to_string() == text).map(|(id, _)| id)
    }

    /// The events in which a node gets an input.
    pub fn events(&self, node: NodeId) -> impl Iterator<Item = u64> {
        self.by_node.get(&node).into_iter().flatten().map(|input| input.event)
    }

    /// The node at which the failure shows, or else the first one.
    pub fn suspect(&self) -> NodeId {
        let found = self.failure.as_ref().and_then(|failure| {
            let mut events: Vec<u64> = failure.cited_events().collect();
            if failure.kind == FailureKind::Invariant {
                events.push(failure.event);
            }
            let last = events.iter().filter_map(|event| self.places.get_key_value(event)).max();
            let facts = failure.plain_facts().join(" ");
            let mut words = facts.split(|letter: char| !letter.is_alphanumeric());
            last.map(|(_, node)| *node).or_else(|| words.find_map(|word| self.node_named(word)))
        });
        found.unwrap_or(NodeId(1))
    }

    /// The library of a node.
    ///
    /// # Errors
    /// If it has none, or one that would wait for standard input.
    pub fn library(&self, node: NodeId) -> Result<Library, String> {
        let program = &self.run.programs[node.index()];
        let library = program.command.library().ok_or(NEEDS_LIBRARY)?;
        if program.embedded.is_some() {
            return Err(String::from(
                "`--debug` needs a native program: build the node, and name its binary in `--command`",
            ));
        }
        let file = match library {
            Library::Python => return Ok(library),
            Library::Java => "Node.java",
            Library::Go => "orrery/orrery.go",
            Library::Rust => "src/orrery.rs",
        };
        let knows_variable = program.command.launch.command.iter().any(|word| {
            let code = fs::read(Path::new(word).join("Node.class")).or_else(|_| fs::read(word));
            code.is_ok_and(|code| code.windows(VARIABLE.len()).any(|it| it == VARIABLE.as_bytes()))
        });
        if knows_variable {
            return Ok(library);
        }
        Err(format!(
            "your {file} is from an earlier release, and cannot replay inputs. Delete it, and get the current one with \
             `orrery assignment start ASSIGNMENT --out .`. Outside of an assignment, `orrery new node` writes one"
        ))
    }

    /// Writes the files of a replay below the current folder, and returns the command that runs it.
    ///
    /// # Errors
    /// If the node has no [library](Self::library), or a file cannot be written.
    pub fn prepare(&self, node: NodeId) -> Result<std::process::Command, String> {
        let library = self.library(node)?;
        let inputs = self.by_node.get(&node).into_iter().flatten();
        write(INPUTS, &inputs.map(|input| self.titled(node, library, input)).collect::<String>())?;
        let mut words = self.run.programs[node.index()].command.launch.command.clone();
        let is_script = |word: &String| Path::new(word).extension().is_some_and(|it| it == "py");
        if let Some(at) = words.iter().position(is_script) {
            let line = format!("COMMAND: list[str] = {}", json!(words.split_off(at)));
            let script = include_str!("../adapter/replay.py");
            write(SCRIPT, &script.replacen("COMMAND: list[str] = []", &line, 1))?;
            if words.is_empty() || words == ["python3"] {
                words = vec![orrery_sandbox::python().display().to_string()];
            }
            words.push(SCRIPT.into());
        }
        let mut command = std::process::Command::new(&words[0]);
        command.args(&words[1..]).env(VARIABLE, INPUTS).env("PYTHONHASHSEED", "0");
        Ok(command)
    }

    /// The line with the keys `event` and `title`. The rest stays as it is, so that no number loses digits.
    fn titled(
        &self,
        node: NodeId,
        library: Library,
        Input { event, time, line }: &Input,
    ) -> String {
        let what = library.input(line).unwrap_or_else(|| String::from("its start"));
        let title = format!("#{event} at {time}, {} handles {what}", self.groups.name_of(node));
        format!("{{\"event\":{event},\"title\":{},{}\n", json!(title), &line[1..])
    }
}

fn write(path: &str, text: &str) -> Result<(), String> {
    let created = Path::new(path).parent().map_or(Ok(()), fs::create_dir_all);
    created
        .and_then(|()| write_file(Path::new(path), text))
        .map_err(|error| format!("cannot write {path}: {error}"))
}
