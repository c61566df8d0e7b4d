//! What happens before and after a run of programs.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use orrery_maelstrom::{EVERY_ECHO, Extent};
use orrery_run::histories::Judgement;
use orrery_run::protocol::host::{Host, Hosting, Observed, Sources, Tape};
use orrery_run::protocol::{Definition, erased};
use orrery_run::spec::Case;
use orrery_run::verdict::{Failure, FailureKind, Report};
use orrery_sandbox::internal::Stopwatch;
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::{Duration, DurationRange, Law, Node, NodeId, SimTime, World, WorldRef};

use crate::breach::Breach;
use crate::checker::Checker;
use crate::conversation::Conversation;
use crate::definition::Processes;
use crate::judges::{Judges, is_healed};
use crate::libraries::{Library, failure};
use crate::member::{Lines, Member, Run};
use crate::monitors::{ELECTION_SAFETY, NODE_PROTOCOL, require, violation};
use crate::names::Names;
use crate::node::Stage;
use crate::parameters::Parameters;
use crate::program::{Command, Mode, Program};
use crate::real_time::RealTime;
use crate::{AT_LIMIT, lock, phases, probe, silence, sources, uncaught};

/// A node on real sockets ends beyond so many names, so that no peer can fill the memory with them.
const SERVED_NAMES: usize = 1_000_000;

/// What all runs share.
#[derive(Default)]
pub(crate) struct Shared {
    /// The programs, by their command and their `config`.
    programs: Mutex<BTreeMap<(Command, String), Arc<Program>>>,
    /// The last run in real time, with the text of its case and its lag. A command that makes a run again, to describe it or to
    /// write its history, must see the same run.
    tape: Mutex<Option<(String, Tape, Duration)>>,
    #[cfg(all(feature = "linux", not(target_family = "wasm")))]
    pub linux: crate::linux::Cache,
    /// The moment after which no program is waited for.
    #[expect(clippy::disallowed_types, reason = "a submission has a limit of real time")]
    pub end: OnceLock<orrery_sandbox::Instant>,
    /// They add up the time for which the processes of nodes and of checkers compute or sleep.
    pub time_of_nodes: OnceLock<Stopwatch>,
    pub time_of_checkers: OnceLock<Stopwatch>,
    /// Whether the limits are part of a task, so that a program fails at them.
    pub is_grading: AtomicBool,
}

impl Shared {
    pub(crate) fn is_grading(&self) -> bool {
        self.is_grading.load(Ordering::Relaxed)
    }

    fn limited(&self, command: Command, stopwatch: &OnceLock<Stopwatch>) -> Command {
        Command { end: self.end.get().copied(), stopwatch: stopwatch.get().cloned(), ..command }
    }

    pub(crate) fn judges(&self, parameters: &Parameters, case: &Case) -> Result<Judges, String> {
        let checker = parameters.checker()?.map(|command| {
            let command = self.limited(command, &self.time_of_checkers);
            let mut programs = lock(&self.programs);
            let program = programs.entry((command.clone(), String::new()));
            Checker::new(program.or_insert_with(|| Checker::program(command)), parameters, case)
        });
        let listed = case.checks.administration.clone().requests;
        let requests = listed.iter().flat_map(|request| crate::clients::request(None, request));
        Ok(Judges {
            test: parameters.test(case.nodes, case.clients.count)?,
            entries: phases::entries_of(case),
            checker,
            groups_with_own_leader: crate::monitors::groups_with_own_leader(case),
            replies: parameters.replies.clone().unwrap_or_default(),
            administrative: requests.map(|request| request.json()["type"].clone()).collect(),
        })
    }
}

impl Processes {
    /// What the nodes of `case` share. The first call for a program starts it once.
    fn run_of(&self, case: &Case) -> Result<Run, String> {
        let parameters = &self.parameters;
        let judges = self.shared.judges(parameters, case)?;
        let mut names = Names {
            nodes: case.nodes,
            clients: case.clients.count,
            has_services: parameters.services.unwrap_or(judges.test.is_some()),
            is_from_zero: parameters.turns == Some(true) || parameters.as_maelstrom == Some(true),
        };
        let programs = self.programs(&names)?;
        names.is_from_zero |= programs.iter().any(|program| {
            program.is_real_time()
                || program.embedded.as_ref().is_some_and(|module| !module.knows_turns())
        });
        names.is_from_zero = parameters.is_from_zero()?.unwrap_or(names.is_from_zero);
        let mut configs = vec![];
        let mut conversations = vec![];
        for (id, program) in NodeId::all(case.nodes).zip(&programs) {
            configs.push(parameters.config_of_init(id, &names));
            conversations.push(Mutex::new(Conversation::new(Arc::clone(program), names.of(id))));
        }
        Ok(Run { programs, names, judges, configs, conversations, lag: OnceLock::new() })
    }

    /// The program of each node.
    fn programs(&self, names: &Names) -> Result<Vec<Arc<Program>>, String> {
        let groups = self.parameters.node_groups();
        if groups.is_empty() {
            return Ok(vec![self.program(NodeId(1), names)?; names.nodes as usize]);
        }
        self.parameters.check_node_count(names.nodes)?;
        let mut programs = vec![];
        let mut in_turns = None;
        let mut in_real_time = None;
        for group in groups.all() {
            let program = self.program(NodeId::from_index(programs.len()), names)?;
            match program.mode {
                Mode::Turns(_) => in_turns = Some(&group.name),
                Mode::RealTime => in_real_time = Some(&group.name),
                Mode::Broken(_) => {}
            }
            programs.extend(std::iter::repeat_n(program, group.count as usize));
        }
        if let Some((in_turns, in_real_time)) = in_turns.zip(in_real_time) {
            return Err(format!(
                "`{in_turns}` takes turns, but `{in_real_time}` runs in real time: add `--turns`, or `--set real_time=true`"
            ));
        }
        Ok(programs)
    }

    fn judges(&self) -> Option<&Judges> {
        Some(&self.run.as_ref()?.judges)
    }

    fn checker(&self) -> Option<&Checker> {
        self.judges()?.checker.as_ref()
    }

    fn program(&self, node: NodeId, names: &Names) -> Result<Arc<Program>, String> {
        let command =
            self.shared.limited(self.parameters.command(node)?, &self.shared.time_of_nodes);
        let config = &self.parameters.config_of_init(node, names);
        if self.parameters.real_time == Some(true) {
            #[cfg(not(target_family = "wasm"))]
            crate::wasm::check_real_time(&command)?;
            return Ok(Arc::new(Program::new(command, Mode::RealTime)));
        }
        let mut programs = lock(&self.shared.programs);
        // A program in turns gets its `config` with each `init`, so its processes serve any.
        let mut known = programs.values();
        if let Some(program) = known.find(|program| {
            program.command == command && (program.has("reuse") || program.embedded.is_some())
        }) {
            return Ok(Arc::clone(program));
        }
        #[cfg(not(target_family = "wasm"))]
        if let Some(program) = crate::wasm::program(&command, node, names, config)? {
            return Ok(Arc::clone(
                programs.entry((command, config.to_string())).or_insert(program.into()),
            ));
        }
        let program = programs
            .entry((command.clone(), config.to_string()))
            .or_insert_with(|| Arc::new(probe::program(command, node, names, config)));
        if program.is_real_time() && self.parameters.turns == Some(true) {
            return Err(String::from(
                "this program cannot take turns: `--turns` needs Python, Node.js, a module for WASI, or the folder of a Go program \
                 in place of its binary. A script that starts the node must keep PYTHONPATH and NODE_OPTIONS, \
                 and no child process or native addon may write its messages. \
                 Leave `--turns` out to run in real time",
            ));
        }
        Ok(Arc::clone(program))
    }
}

impl Host for Processes {
    fn hosting(&self, case: &Case) -> Result<Hosting, String> {
        let run = self.run_of(case)?;
        let Run { programs, names, judges, .. } = &run;
        let mut remarks = Vec::new();
        if programs.iter().any(|it| it.embedded.is_none()) || judges.checker.is_some() {
            let gaps = orrery_sandbox::gaps();
            remarks.extend(gaps.iter().map(|gap| format!("not isolated: {gap}")));
        }
        remarks.extend(
            programs.iter().find_map(|it| it.embedded.as_ref()?.remark()).map(String::from),
        );
        if self.parameters.kv_lab.is_some() {
            remarks.push(format!(
                "server 0 is the last node of its group, and the clients run on n{}",
                case.nodes
            ));
        } else if self.parameters.raft_lab.is_some() {
            remarks.push(format!("server 1 is shown as n1, and server 0 as n{}", case.nodes));
        } else if names.is_from_zero {
            remarks.push(format!("the node that the program calls n0 is shown as n{}", case.nodes));
        }
        let workload = judges.name();
        Ok(Hosting { is_real_time: run.is_real_time(), workload, remarks })
    }

    fn sources(&self, case: &Case) -> Result<Sources, String> {
        let mut all = Sources::default();
        for program in self.run_of(case)?.programs {
            match program.module {
                Some(digest) => _ = all.modules.insert(digest),
                None => sources::add_command(&mut all, &program.command.launch.command),
            }
        }
        if let Some(checker) = self.parameters.checker()? {
            sources::add_command(&mut all, &checker.launch.command);
        }
        let Parameters { readable, checker_readable, .. } = &self.parameters;
        for path in readable.iter().chain(checker_readable).flatten() {
            sources::add_path(&mut all, path.clone());
        }
        Ok(all)
    }

    fn confine(&self, case: &mut Case, paths: &[PathBuf]) -> bool {
        let nodes = NodeId::all(case.nodes).filter_map(|node| self.parameters.command(node).ok());
        let mut readable: BTreeSet<PathBuf> = paths.iter().cloned().collect();
        for command in nodes.chain(self.parameters.checker().ok().flatten()) {
            readable.extend(sources::installation(&command.launch.command));
        }
        let readable: Vec<_> = readable.iter().map(|path| path.to_string_lossy()).collect();
        case.parameters["readable"] = serde_json::json!(readable);
        case.parameters["checker_readable"] = serde_json::json!(readable);
        true
    }

    fn needs_whole_runs(&self) -> bool {
        self.judges().is_some_and(Judges::need_whole_runs)
    }

    fn final_requests(&self, case: &Case) -> Vec<serde_json::Value> {
        let test = self.run_of(case).ok().and_then(|run| run.judges.test);
        test.map(|test| test.final_requests()).unwrap_or_default()
    }

    fn time_for_final_reads(&self) -> Duration {
        phases::time_for_final_reads(self.parameters.test(1, 1).ok().flatten().as_ref())
    }

    fn prepare(&self, case: &mut Case) -> Result<Arc<dyn Definition>, String> {
        let (run, mut parameters) = (self.run_of(case)?, self.parameters.clone());
        phases::write_into(case, &mut parameters, &run.judges)?;
        require(case, NODE_PROTOCOL);
        parameters.real_time = run.is_real_time().then_some(true);
        let prepared =
            Self { shared: Arc::clone(&self.shared), parameters, run: Some(Arc::new(run)) };
        case.parameters = prepared.parameters()?;
        Ok(erased(Arc::new(prepared)))
    }

    fn begin(&self, case: &Case, world: &mut World<AnyNode>) -> Tape {
        let Some(run) = &self.run else { return Tape::default() };
        world.set_services(run.names.has_services.into());
        if self.parameters.bound_clients.unwrap_or(run.judges.test.is_some()) {
            world.bind_clients();
        }
        if self.parameters.as_maelstrom == Some(true)
            && let Some(pause) = case.clients.think.mean()
        {
            // As in `jepsen.generator/stagger`.
            let longest = pause.as_nanos().saturating_mul(2) / u64::from(case.clients.count.max(1));
            let gaps = DurationRange::new(Duration::ZERO, Duration::from_nanos(longest.max(2)));
            world.stagger_clients(Law::Uniform(gaps)).expect("a new queue has room for a client");
        }
        if !run.is_real_time() {
            return Tape::default();
        }
        let text = format!("{case:?}");
        let kept = lock(&self.shared.tape).clone().filter(|(kept, ..)| *kept == text);
        let (_, tape, lag) = kept.unwrap_or_else(|| {
            let limit = self.parameters.lag_limit.unwrap_or(Duration::from_secs(1));
            let mut outside = RealTime::new(&run.programs, limit);
            let tape = Tape::record(world, case, &mut outside);
            lock(&self.shared.tape).insert((text, tape, outside.lag)).clone()
        });
        run.lag.get_or_init(|| lag);
        tape
    }

    fn standstill(&self, world: &World<AnyNode>, reactions: u64) -> Option<String> {
        // A correct node may catch up on all operations in one instant, with a few messages on each link for each.
        let links = u64::from(world.node_count()).pow(2);
        let most = 10_000 + 10 * links * (world.counters().invoked + 1);
        (most < reactions && self.parameters.real_time != Some(true)).then(|| {
            format!(
                "the clock stands still at {}: {most} messages and timers have caused each other, and none took time. \
                 A node that polls without a pause needs `--latency 10`. Otherwise look for a message that is passed on for ever",
                world.now()
            )
        })
    }

    /// Maelstrom stops its nodes after the final reads. Later messages would count in `msgs_per_op`.
    fn ends_with_clients(&self) -> bool {
        self.test().is_some_and(|test| test.as_maelstrom)
    }

    fn verify(&self, world: &World<AnyNode>) -> Option<Failure> {
        let run = self.run.as_ref()?;
        let fails_at_limits = self.shared.is_grading() || run.programs[0].command.is_lab;
        if !fails_at_limits && let Some(undecided) = reached_limit(world) {
            return Some(undecided);
        }
        if self.parameters.verify == Some(false) {
            return None;
        }
        let mut conversations = NodeId::all(run.names.nodes).zip(&run.conversations);
        let (node, breach) = conversations
            .find_map(|(node, conversation)| Some((node, lock(conversation).verify().err()?)))?;
        if !fails_at_limits && breach.is_at_limit {
            return Some(undecided(vec![format!(
                "when the run was repeated, {node} {}",
                breach.with_key().what
            )]));
        }
        let Breach { what, mut facts, .. } = breach;
        facts.insert(0, format!("{node} {what}"));
        let failure = Failure::new(
            FailureKind::Purity,
            "same inputs, same effects",
            "docs/test/processes.md",
        );
        Some(failure.with_facts(facts).at(world.events(), world.now().as_nanos()))
    }

    fn passed_rules(&self) -> Vec<String> {
        self.run.as_ref().map(|run| run.judges.passed_rules()).unwrap_or_default()
    }

    fn workload(&self) -> Option<&'static str> {
        self.test().map(|test| test.workload.name())
    }

    fn judge_prefix(&self, history: HistoryRef<'_, AnyProtocol>) -> Judgement {
        self.judges().map_or(Judgement::Holds, |judges| {
            judges.judge_history::<Lines>(history.known(), Extent::Prefix)
        })
    }

    fn observe(&self, world: &World<AnyNode>, observed: &mut Observed) {
        let step = world.last();
        if let Some(judges) = self.judges() {
            judges.observe::<Member>(world, observed);
        }
        if self.parameters.real_time == Some(true) && self.parameters.as_maelstrom != Some(true) {
            silence::observe(world, observed);
        }
        let node = step.handled_by.and_then(|id| world.node(id));
        observed.had_leader |= node.is_some_and(|node| node.role() == "leader");
        if observed.uncaught.is_none()
            && let Some(node) = node.and_then(|node| node.get::<Member>().process())
            && let Some(breach) = &node.tolerated
        {
            let found = violation(node.id, step.when(), Breach::clone(breach), "");
            observed.uncaught = Some(found.facts.join("\n"));
        }
    }

    fn judge(&self, world: &World<AnyNode>, observed: &Observed) -> Judgement {
        let typed = WorldRef::from(world).known::<Member>();
        if let Some(failure) = unfinished_start(typed) {
            return Judgement::Violated(Box::new(failure));
        }
        if self.parameters.as_maelstrom != Some(true)
            && let Some(failure) = dead_task(typed)
        {
            return Judgement::Violated(Box::new(failure));
        }
        let judgement = self
            .judges()
            .map_or(Judgement::Holds, |judges| judges.judge::<Member>(world, observed));
        // That a node hangs says more than that its echo is missing.
        let may_hang = is_healed(world)
            && !matches!(&judgement, Judgement::Violated(failure) if failure.rule != EVERY_ECHO);
        silence::of_a_node(world, observed)
            .filter(|_| may_hang)
            .map_or(judgement, Judgement::Unknown)
    }

    fn serve(&self) {
        for conversation in self.run.iter().flat_map(|run| &run.conversations) {
            lock(conversation).is_served = true;
        }
    }

    fn breach(&self, node: &AnyNode) -> Option<String> {
        if SERVED_NAMES < lock(&crate::body::NAMES).len() {
            return Some(format!("messages and timers may have at most {SERVED_NAMES} names"));
        }
        let node = node.get::<Member>().process()?;
        let found = violation(node.id, SimTime::ZERO, node.breach.clone()?, &node.printed);
        let what = format!("{} {}", node.id, node.breach.as_ref()?.what);
        Some([&[what][..], &found.facts[1..]].concat().join("\n  "))
    }

    fn amend(&self, world: &World<AnyNode>, observed: &Observed, report: &mut Report) {
        if !observed.had_leader {
            report.invariants.remove(ELECTION_SAFETY);
        }
        let world = WorldRef::from(world).known::<Member>();
        if self.parameters.as_maelstrom == Some(true) {
            let at_end = || Some(dead_task(world)?.facts.join("\n"));
            report.uncaught = observed.uncaught.clone().or_else(at_end);
        }
        let mut breaches = world.up().filter_map(|(_, member)| member.process()?.breach.as_ref());
        if breaches.any(|breach| breach.is_at_limit)
            || self.checker().is_some_and(Checker::is_at_limit)
        {
            report.probes.insert(String::from(AT_LIMIT), 1);
        }
        if let Some(failure) = &mut report.violation {
            failure.facts.extend(paused_loops(world));
        }
    }
}

fn undecided(facts: Vec<String>) -> Failure {
    Failure::new(FailureKind::Undecided, AT_LIMIT, "docs/test/processes.md").with_facts(facts)
}

/// Says which limit a node has reached, if one has. It may be correct, and only need more than Orrery allows.
fn reached_limit(world: &World<AnyNode>) -> Option<Failure> {
    let world = WorldRef::from(world).known::<Member>();
    let mut nodes = world.up().filter_map(|(_, member)| member.process());
    let node = nodes.find(|node| node.breach.as_ref().is_some_and(|it| it.is_at_limit))?;
    let breach = node.breach.clone()?;
    let found = match node.program().command.library() {
        Some(library) => {
            violation(node.id, world.when(), library.explain(node, breach).1.with_key(), "")
        }
        None => violation(node.id, world.when(), breach.with_key(), &node.printed),
    };
    Some(undecided(found.facts))
}

/// A fact for each loop that was taken for a busy wait. Its pauses may have caused the failure.
fn paused_loops(world: WorldRef<'_, Member>) -> impl Iterator<Item = String> {
    let nodes = world.up().filter_map(|(_, member)| member.process());
    let places: BTreeSet<_> = nodes.flat_map(|node| &node.paused_loops).collect();
    places.into_iter().map(|place| {
        format!(
            "the loop at {place} was paused as a busy wait, for 10ms after every 20 rounds: \
             if it waits for nothing, write it as `for i := 0; condition; i++`"
        )
    })
}

/// The failure of a node that has had the whole run to answer `init` and the greeting, and has not.
fn unfinished_start(world: WorldRef<'_, Member>) -> Option<Failure> {
    let mut nodes = world.up().filter_map(|(_, member)| member.process());
    let node = nodes.find(|node| {
        (node.stage != Stage::Ready || node.is_starting) && world.incarnation(node.id) == 0
    })?;
    let greeting = node.greeting().filter(|_| node.stage == Stage::Greeted && !node.is_starting);
    let kind = greeting.as_ref().and_then(|body| body["type"].as_str()).unwrap_or("init");
    let expected = format!("`{kind}_ok` with a line break, and standard output flushed");
    let breach = Breach::new(format!("has still not answered `{kind}`"), expected);
    let mut violation = violation(node.id, world.now(), breach, "");
    if node.program().command.library().is_some() {
        violation.rule = failure::VALID_REPLIES;
        violation.source = failure::SOURCE;
    }
    Some(Failure::of_violation(violation).at(world.events(), world.now().as_nanos()))
}

/// The failure of a node that has had the rest of the run to ask for the exception of a task, and has not.
fn dead_task(world: WorldRef<'_, Member>) -> Option<Failure> {
    let mut nodes = world.up().filter_map(|(_, member)| member.process());
    let (node, trace) = nodes.find_map(|node| Some((node.id, node.dead_task.as_ref()?)))?;
    let breach = uncaught::of_trace(Library::Python, trace);
    let violation = violation(node, "some time before the end", breach, "");
    Some(Failure::of_violation(violation).at(world.events(), world.now().as_nanos()))
}
