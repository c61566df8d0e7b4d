//! What happens before and after a run of machines.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use orrery_kernel::crash;
use orrery_linux::Spec;
use orrery_maelstrom::Extent;
use orrery_run::histories::Judgement;
use orrery_run::protocol::host::{Host, Hosting, Observed, Sources, Tape};
use orrery_run::protocol::{Definition, erased};
use orrery_run::spec::motif::Motif;
use orrery_run::spec::{Case, Never};
use orrery_run::verdict::{Failure, FailureKind, Report};
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::{Duration, Links, NodeId, Order, World, WorldRef};
use regex_lite::Regex;
use serde_json::Value as Json;

use super::definition::Machines;
use super::execution::Execution;
use super::faults::CrashKind;
use super::node::{LinuxNode, PRINT, Sockets};
use super::parameters::FileSystem;
use super::setup::Prepared;
use super::supervisor::{self, Supervisor};
use super::verdict::{Halt, HaltKind};
use super::{MANUAL, software, spec};
use crate::checker::Checker;
use crate::judges::Judges;
use crate::monitors::{ELECTION_SAFETY, PROGRAMS_DO_NOT_FAIL, require};
use crate::parameters::Words;
use crate::{AT_LIMIT, lock, phases, sources};

/// The kernel times out each stream by itself, and an idle one outlasts any partition.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(365 * 24 * 3600);
/// A verdict has at most so many denials, and as many hints of each other sort.
const HINTS: usize = 3;

/// What all nodes of one run share.
pub(super) struct Run {
    /// One for each node.
    pub specs: Vec<Spec>,
    pub supervisors: Vec<Supervisor>,
    /// What `setup` has left. Empty without one.
    pub prepared: Arc<Prepared>,
    pub crash_kind: Option<CrashKind>,
    pub file_system: crash::FileSystem,
    pub roles: Vec<(&'static str, Regex)>,
    pub fields: Vec<(&'static str, Regex)>,
    pub judges: Judges,
    pub is_grading: bool,
    pub event_budget: u64,
    pub message_budget: Option<u64>,
    pub execution: Mutex<Execution>,
}

/// Makes all links connections, because TCP needs them. Datagrams are still lost and reordered.
pub(super) fn connect(links: &mut Links) {
    for link in links.overrides.values_mut().chain([&mut links.default]) {
        if !matches!(link.order, Order::Connection(_)) {
            link.order = Order::Connection(CONNECTION_TIMEOUT);
        }
    }
}

impl Machines {
    fn run_of(&self, case: &Case) -> Result<Run, String> {
        let Self { shared, parameters, .. } = self;
        orrery_linux::check_system()?;
        let specs = spec::of_nodes(parameters, case.nodes, &shared.linux.shims)?;
        if case.clients.count > 0 && parameters.client.is_none() {
            return Err(format!(
                "the scenario has `clients`, but no program for their requests: write `client = \"python3 client.py\"` ({MANUAL})"
            ));
        }
        let transcripts = shared.linux.transcripts.of_seed(case.seed);
        let judges = shared.judges(&parameters.common, case)?;
        Ok(Run {
            specs,
            supervisors: NodeId::all(case.nodes).map(|id| parameters.supervisor_of(id)).collect(),
            prepared: Arc::default(),
            crash_kind: parameters.crash_kind,
            file_system: match parameters.file_system {
                Some(FileSystem::Posix) => crash::FileSystem::Posix,
                Some(FileSystem::Ext4) | None => crash::FileSystem::Ext4,
            },
            roles: parameters.role_patterns()?,
            fields: super::fields::patterns(&parameters.fields)?,
            judges,
            is_grading: shared.is_grading(),
            event_budget: case.event_budget,
            message_budget: parameters.message_budget,
            execution: Mutex::new(Execution::new(transcripts, shared.end.get().copied())),
        })
    }

    fn judges(&self) -> Option<&Judges> {
        Some(&self.run.as_ref()?.judges)
    }
}

impl Host for Machines {
    fn hosting(&self, case: &Case) -> Result<Hosting, String> {
        let Run { judges, .. } = self.run_of(case)?;
        let gaps = if judges.checker.is_some() { orrery_sandbox::gaps() } else { vec![] };
        let remarks =
            gaps.iter().map(|gap| format!("the checker is not isolated: {gap}")).collect();
        Ok(Hosting { is_real_time: false, workload: judges.name(), remarks })
    }

    fn sources(&self, case: &Case) -> Result<Sources, String> {
        let parameters = &self.parameters;
        let mut commands = BTreeSet::new();
        for node in NodeId::all(case.nodes) {
            let (_, folder) = parameters.common.program_of(node);
            commands.insert((parameters.command_of(node)?, folder));
            commands.extend(parameters.setup.clone().map(|setup| (setup, folder)));
        }
        commands.extend(
            parameters.client.clone().map(|client| (client, parameters.client_folder.as_deref())),
        );
        let mut all = Sources::default();
        if let Some(checker) = parameters.common.checker()? {
            sources::add_command(&mut all, &checker.launch.command);
        }
        for path in parameters.common.readable.iter().flatten() {
            sources::add_path(&mut all, path.clone());
        }
        for (command, folder) in commands {
            let words = Words::List(software::words(&command).map(String::from).collect());
            let mut words = words.as_command(folder)?;
            // An absolute path in the command itself, such as `/tmp`, is one of the machine.
            words.retain(|word| {
                !(word.starts_with('/') && command.contains(word))
                    || std::path::Path::new(word).is_file()
            });
            sources::add_command(&mut all, &words);
            sources::add_path(&mut all, folder.unwrap_or(".").into());
        }
        Ok(all)
    }

    fn prepare(&self, case: &mut Case) -> Result<Arc<dyn Definition>, String> {
        let mut run = self.run_of(case)?;
        let mut parameters = self.parameters.clone();
        if let Some(setup) = &parameters.setup {
            run.prepared = self.prepared_by(setup, self.run_of(case)?)?;
        }
        // A plan cannot give one crash a kind, so all crashes of this run get it.
        if case.has_power_failure() {
            run.crash_kind = Some(*parameters.crash_kind.get_or_insert(CrashKind::Power));
        }
        if run.crash_kind == Some(CrashKind::Term) {
            supervisor::terminate_in_place_of_crashes(case);
        }
        let planned = case.plan.items.len();
        phases::write_into(case, &mut parameters.common, &run.judges)?;
        phases::repeat_final_reads(case, planned);
        require(case, PROGRAMS_DO_NOT_FAIL);
        connect(&mut case.links);
        case.parameters = parameters.to_json()?;
        let shared = Arc::clone(&self.shared);
        Ok(erased(Arc::new(Self { shared, parameters, run: Some(Arc::new(run)) })))
    }

    fn begin(&self, _: &Case, world: &mut World<AnyNode>) -> Tape {
        if self.parameters.common.bound_clients.unwrap_or(self.test().is_some()) {
            world.bind_clients();
        }
        world.wake_kernels_at_jumps();
        Tape::default()
    }

    fn verify(&self, _: &World<AnyNode>) -> Option<Failure> {
        None
    }

    fn confirm(
        &self,
        world: &World<AnyNode>,
        failure: Option<&Failure>,
        checks_purity: bool,
    ) -> Result<Option<Failure>, String> {
        let Some(run) = &self.run else { return Ok(None) };
        let execution = lock(&run.execution);
        if let Some(failure) = failure {
            self.shared.linux.transcripts.note_failure(failure.event, &execution.transcripts);
        }
        if !self.parameters.verify.unwrap_or(failure.is_some() || checks_purity) {
            return Ok(None);
        }
        let Some((node, Halt { kind, reason, mut facts })) = execution.repeat() else {
            return Ok(None);
        };
        if kind != HaltKind::Difference {
            return Err(format!("{node}, when the run was repeated: {reason}"));
        }
        facts.insert(0, format!("{node}: {reason}"));
        let failure = Failure::new(FailureKind::Purity, "same inputs, same effects", MANUAL);
        Ok(Some(failure.with_facts(facts).at(world.events(), world.now().as_nanos())))
    }

    fn why_incomplete(&self, case: &Case, observed: &Observed) -> Option<String> {
        if let Some(reason) = lock(&self.run.as_ref()?.execution).open_busy_wait() {
            return Some(reason);
        }
        let calm = case.stop_at.since(observed.last_fault);
        if let Some((node, text)) = lock(&self.run.as_ref()?.execution).crash_loop(calm) {
            let name = self.parameters.common.node_groups().name_of(node);
            return Some(format!("on {name}, {text}"));
        }
        let checks = &case.checks;
        if let Some(rule) = checks.never.iter().find(|rule| reads_lines(rule))
            && !lock(&self.run.as_ref()?.execution).has_printed()
        {
            return Some(format!("`{}` was not checked: no command printed a line", rule.name()));
        }
        let has_check = self.judges()?.name().is_some()
            || observed.had_leader
            || checks.judged().next().is_some()
            || checks.invariants.is_some()
            || !checks.goals.is_empty()
            || !checks.never.is_empty()
            || !checks.state_checks.is_empty();
        if has_check {
            None
        } else if self.parameters.roles.is_some() {
            Some(
                "nothing was checked: no printed line gave a node the role `leader` with an epoch"
                    .into(),
            )
        } else {
            Some(format!(
                "nothing was checked: add `check.history`, a goal, a `checker` or `roles` ({MANUAL})"
            ))
        }
    }

    fn doubt(&self, world: &World<AnyNode>, failure: &Failure) -> Option<String> {
        self.run.as_ref()?.suspect(world, failure)
    }

    fn note_on(&self, invariant: &str) -> Option<String> {
        if invariant != PROGRAMS_DO_NOT_FAIL {
            return None;
        }
        let groups = self.parameters.common.node_groups();
        let mut notes = vec![];
        for (text, nodes) in self.run.as_ref()?.incidents() {
            let nodes: Vec<_> = nodes.iter().map(NodeId::to_string).collect();
            notes.push(format!("on {}, {text}", groups.with_names(&nodes.join(" "))));
        }
        if notes.is_empty() { None } else { Some(notes.join("; ")) }
    }

    fn passed_rules(&self) -> Vec<String> {
        self.judges().map(Judges::passed_rules).unwrap_or_default()
    }

    fn workload(&self) -> Option<&'static str> {
        self.test().map(|test| test.workload.name())
    }

    fn judge_prefix(&self, history: HistoryRef<'_, AnyProtocol>) -> Judgement {
        self.judges().map_or(Judgement::Holds, |it| {
            it.judge_history::<Sockets>(history.known(), Extent::Prefix)
        })
    }

    fn needs_whole_runs(&self) -> bool {
        self.judges().is_some_and(Judges::need_whole_runs)
    }

    fn final_requests(&self, case: &Case) -> Vec<Json> {
        let test = self.parameters.common.test(case.nodes, case.clients.count);
        test.ok().flatten().map(|test| test.final_requests()).unwrap_or_default()
    }

    fn time_for_final_reads(&self) -> Duration {
        phases::time_for_final_reads(self.parameters.common.test(1, 1).ok().flatten().as_ref())
    }

    fn observe(&self, world: &World<AnyNode>, observed: &mut Observed) {
        let typed = WorldRef::from(world).known::<LinuxNode>();
        let node = world.last().handled_by.and_then(|id| typed.node(id));
        observed.had_leader |= node.is_some_and(LinuxNode::was_elected);
        if let Some(judges) = self.judges() {
            judges.observe::<LinuxNode>(world, observed);
        }
    }

    fn passed_states(&self, node: &AnyNode) -> Vec<AnyNode> {
        node.get::<LinuxNode>().passed_states().into_iter().map(AnyNode::of).collect()
    }

    fn last_error(&self, world: &World<AnyNode>, kind: &str) -> Option<String> {
        hints(world, |node| Vec::from_iter(node.last_error(kind))).into_iter().next()
    }

    fn standstill(&self, world: &World<AnyNode>, _: u64) -> Option<String> {
        match halted(world) {
            Some((node, halt)) => Some(format!("{}: {}", node.id(), halt.reason)),
            None => self.run.as_ref()?.spent_budget(world),
        }
    }

    fn judge(&self, world: &World<AnyNode>, observed: &Observed) -> Judgement {
        self.judges().map_or(Judgement::Holds, |judges| judges.judge::<LinuxNode>(world, observed))
    }

    fn amend(&self, world: &World<AnyNode>, observed: &Observed, report: &mut Report) {
        let counts_epochs =
            |(role, pattern): &(&str, Regex)| *role == "leader" && pattern.captures_len() > 1;
        if !observed.had_leader && !self.run.iter().flat_map(|run| &run.roles).any(counts_epochs) {
            report.invariants.remove(ELECTION_SAFETY);
        }
        // A sweep lists its probes.
        for (text, nodes) in self.run.iter().flat_map(|run| run.incidents()) {
            report.probes.insert(text, nodes.len() as u64);
        }
        let halted = halted(world);
        if halted.is_some_and(|(_, halt)| halt.kind == HaltKind::Limit)
            || self.judges().and_then(|it| it.checker.as_ref()).is_some_and(Checker::is_at_limit)
        {
            report.probes.insert(String::from(AT_LIMIT), 1);
        }
        if let Some(run) = &self.run {
            run.report_flood(world, halted.map(|(_, halt)| halt.kind), report);
        }
        let Some(failure) = &mut report.violation else { return };
        let is_unknown = failure.kind == FailureKind::Undecided;
        match halted {
            Some((_, halt)) if halt.kind == HaltKind::Flood => {}
            Some((node, halt)) if is_unknown && node.failure().is_none() => {
                failure.facts.extend(halt.facts.iter().cloned().chain(node.last_output()));
            }
            None if is_unknown => {
                failure.facts.extend(hints(world, |node| Vec::from_iter(node.latest_error())));
                // The other hints are for programs that do not work at all.
                if has_served(world) {
                    return;
                }
                failure.facts.extend(hints(world, |node| Vec::from_iter(node.last_line())));
            }
            _ => {}
        }
        // A missed goal has such facts already.
        if failure.kind == FailureKind::History {
            failure.facts.extend(hints(world, LinuxNode::hangs));
        }
        // A denial can keep a program from working, but hardly explains a wrong result.
        if is_unknown || failure.is_goal() || failure.rule == PROGRAMS_DO_NOT_FAIL {
            failure.facts.extend(hints(world, LinuxNode::denials));
        }
    }
}

/// Whether any request of a client has succeeded.
pub(super) fn has_served(world: &World<AnyNode>) -> bool {
    world.history().iter().any(|entry| matches!(entry.what, HistoryKind::Ok(_)))
}

/// Whether a rule has a condition on printed lines.
fn reads_lines(rule: &Never) -> bool {
    let Ok(motif) = Motif::parse(rule.text()) else { return false };
    let conditional = motif.steps().iter().filter(|step| step.condition.is_some());
    conditional.filter_map(|step| step.event.as_ref()?.name.as_deref()).any(|name| name == PRINT)
}

/// The node that has ended the run in the last event.
fn halted(world: &World<AnyNode>) -> Option<(&LinuxNode, &Halt)> {
    let node = WorldRef::from(world).known::<LinuxNode>().last_state(world.last().handled_by?)?;
    Some((node, node.halt.as_ref()?))
}

/// The first few sentences about the nodes. Nodes with the same sentence share its line.
fn hints(world: &World<AnyNode>, of_node: impl Fn(&LinuxNode) -> Vec<String>) -> Vec<String> {
    let world = WorldRef::from(world).known::<LinuxNode>();
    let mut sentences = vec![];
    let mut nodes: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for node in NodeId::all(world.node_count()).filter_map(|id| world.last_state(id)) {
        for sentence in of_node(node) {
            if !nodes.contains_key(&sentence) {
                sentences.push(sentence.clone());
            }
            nodes.entry(sentence).or_default().push(node.id().to_string());
        }
    }
    sentences
        .iter()
        .take(HINTS)
        .map(|text| format!("on {}, {text}", nodes[text].join(" ")))
        .collect()
}
