//! The Go labs of MIT 6.824 and 6.5840. See docs/learn/mit-raft-lab.md.
//!
//! `wasm::lab` builds a solution with the package in `adapter/lab`, which is its network and its service. That package reports
//! what `server` reads. `plans` draws the runs, `safety` and `progress` check the `rules`, and `story` tells a failure.
//! `kv` has modules of the same names for the key/value labs.
//!
//! A server reports its state after every event, because asking only for the debugger would change the schedule of its
//! goroutines. The rules are monitors, so students need no Python.
//!
//! One Go program hosts the students' code for all labs. Its clients are Go code on a node of their own, which reports each
//! operation for the history. The plan steers that node by requests, such as a reconfiguration, so the shrinker can remove them.

mod kv;
mod layout;
mod moments;
mod part;
mod plan;
mod plans;
mod progress;
mod rules;
mod safety;
mod server;
mod stacks;
mod storm;
mod story;

use std::path::Path;

use orrery_harness::Subject;
use orrery_run::checks::Checklist;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{PropertyKind, PropertyResult, Report, Verdict};
use orrery_sim::step::Event;
use orrery_sim::{Monitor, WorldRef};
use serde_json::Value as Json;

use crate::member::Member;
pub use layout::Layout;
#[cfg(not(target_family = "wasm"))]
pub(crate) use layout::go_files;
pub(crate) use part::Lab;
pub use part::Part;
use progress::Progress;
pub use rules::Rule;
pub(crate) use server::Server;
pub use story::{Explanation, story};

impl Part {
    pub(crate) fn monitors(self, config: &Json) -> Vec<Box<dyn Monitor<Member>>> {
        let mut monitors = safety::monitors(self);
        if self.is_of_raft() {
            monitors.push(Box::new(Progress::new(self)));
        } else {
            monitors.insert(0, Box::new(kv::NoPanic::default()));
            monitors.extend(kv::monitors(self));
            monitors.push(Box::new(kv::Progress::new(self)));
        }
        if let Some(limit) = config["storm_limit"].as_u64() {
            monitors.push(Box::new(storm::Storm::new(limit)));
        }
        monitors
    }

    /// Refuses a cluster that no solution was written for. Shrinking must not reach one.
    pub(crate) fn check_cluster(self, nodes: u32, config: &Json) -> Result<(), String> {
        if self.is_of_raft() {
            if nodes < 3 || nodes.is_multiple_of(2) {
                return Err(format!(
                    "the Raft lab has no cluster of {nodes}: write 3, 5 or 7 nodes"
                ));
            }
            return Ok(());
        }
        let servers = kv::groups(config).iter().map(|(_, size)| *size).fold(0, u64::saturating_add);
        if servers == 0 || config["keys"][0].is_null() {
            return Err(String::from(
                r#"a key/value lab needs a `config` with `groups = [{ gid = 0, servers = 3 }]` and `keys = ["a"]`"#,
            ));
        }
        let needed = servers.saturating_add(1);
        if u64::from(nodes) != needed {
            return Err(format!(
                "these `groups` and their clients need {needed} nodes, not {nodes}"
            ));
        }
        Ok(())
    }

    /// Refuses the folder of another lab.
    pub(crate) fn check_folder(self, folder: &str) -> Result<(), String> {
        let parts = Lab::of(Path::new(folder)).parts();
        if parts.iter().any(|(part, _)| *part == self) {
            return Ok(());
        }
        let names: Vec<_> = parts.iter().map(|(part, _)| part.name()).collect();
        Err(format!("`{folder}` has no part `{}`: it has {}", self.name(), names.join(", ")))
    }
}

/// The result of one run.
#[non_exhaustive]
pub struct Trial {
    /// It passes only if all servers have caught up after the faults.
    pub report: Report,
    /// The results of the rules.
    pub properties: Vec<PropertyResult>,
    /// Whether the servers of Raft, or the clerks, send nothing, as in the lab's skeleton.
    pub is_idle: bool,
}

impl Trial {
    /// Runs a case of `part` until it fails, or until all servers have caught up.
    ///
    /// # Errors
    /// If the solution cannot be built.
    pub fn of(subject: &Subject, part: Part, case: &Case) -> Result<Self, CaseError> {
        Self::until(subject, part, case, &|_| false)
    }

    /// Like [`of`](Self::of). `is_due` gets the number of events before each one. If it ends the run, that has no verdict.
    ///
    /// # Errors
    /// If the solution cannot be built.
    pub fn until(
        subject: &Subject,
        part: Part,
        case: &Case,
        is_due: &dyn Fn(u64) -> bool,
    ) -> Result<Self, CaseError> {
        let mut runner = runner(subject, case)?;
        let Reached { has_recovered, has_sent } = run_until_recovered(&mut runner, part, is_due);
        let mut report = runner.conclude();
        let goal = if part.is_of_raft() { rules::CATCH_UP } else { rules::CALLS_RETURN };
        let mut checklist = Checklist::default();
        checklist.require(PropertyKind::Goal, goal.name, "the run ended before that");
        if has_recovered {
            checklist.record(PropertyKind::Goal.held(goal.name));
        }
        match report.verdict {
            Verdict::Fail => checklist.record_failure(),
            Verdict::Error => checklist.record_incomplete("the run ended with an error"),
            // A plan has faults for more elections than most runs have, so some of its triggers never fire.
            Verdict::Pass | Verdict::Unknown => {}
        }
        report.verdict = checklist.verdict();
        let rule = report.violation.as_ref().map(|failure| failure.rule.as_str());
        let of_skeletons = [
            rules::LEADER_ELECTED,
            rules::CATCH_UP,
            rules::CALLS_RETURN,
            rules::CLERKS_RETRY,
            rules::LINEARIZABLE,
        ];
        let is_idle = !has_sent && of_skeletons.iter().any(|it| rule == Some(it.name));
        Ok(Self { report, properties: runner.properties().to_vec(), is_idle })
    }
}

/// How far a run has come.
#[derive(Default)]
struct Reached {
    has_recovered: bool,
    /// Whether a server of the Raft lab, or a clerk, has sent anything.
    has_sent: bool,
}

fn run_until_recovered(runner: &mut Runner, part: Part, is_due: &dyn Fn(u64) -> bool) -> Reached {
    let mut reached = Reached::default();
    let mut raft = Progress::new(part);
    let mut service = kv::Progress::new(part);
    while !reached.has_recovered && !is_due(runner.world().events()) && runner.step() {
        let step = runner.world().last();
        let world = WorldRef::from(runner.world()).known();
        if part.is_of_raft() {
            raft.observe(&step.event, &server::notes_of(step), world);
        } else {
            service.observe(&step.event, &server::notes_of(step), world);
        }
        if let Event::Arrive { message, .. } = &step.event {
            reached.has_sent |= part.is_of_raft() || message.from.0 == world.node_count();
        }
        reached.has_recovered = raft.is_reached || service.is_reached;
    }
    reached
}

fn runner(subject: &Subject, case: &Case) -> Result<Runner, CaseError> {
    let definition = subject.definition();
    Runner::new(definition, case, &RunOptions::default())
}
