//! Protocols whose nodes are programs outside of the simulator.

mod real_time;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use orrery_sim::borrowed::HistoryRef;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::{Duration, NodeId, OperationId, Sequence, SimTime, World};

use crate::histories::history::Judgement;
use crate::protocol::definition::Definition;
use crate::spec::case::Case;
use crate::verdict::report::{Failure, Report, Verdict};

pub use real_time::{Outside, Tape};

/// What such a protocol adds to its [`Definition`].
pub trait Host {
    /// Starts the program once, to learn how `case` will run.
    ///
    /// # Errors
    /// If the case names no program.
    fn hosting(&self, case: &Case) -> Result<Hosting, String>;

    /// Where the code and the data of the programs are that `case` runs.
    ///
    /// # Errors
    /// If the case names no program.
    fn sources(&self, case: &Case) -> Result<Sources, String>;

    /// Changes `case` so that its programs can read only `paths` and installed software. Returns false, and changes
    /// nothing, if they can read nothing but their [sources](Self::sources) anyway.
    fn confine(&self, _case: &mut Case, _paths: &[PathBuf]) -> bool {
        false
    }

    /// Writes into `case` what its parameters stand for, and returns the definition for this one run. Preparing the
    /// result again must not change it. The methods below are called on the returned definition.
    ///
    /// # Errors
    /// If the case cannot be run: what is wrong, and how to correct it.
    fn prepare(&self, case: &mut Case) -> Result<Arc<dyn Definition>, String>;

    /// Adjusts the new world. If the programs run in real time, it also runs them and returns what they did.
    fn begin(&self, case: &Case, world: &mut World<AnyNode>) -> Tape;

    /// Repeats the calls of a run that has ended. Returns a failure if a program answers differently, and an
    /// [undecided](crate::verdict::failure::FailureKind::Undecided) one if it has reached a limit.
    fn verify(&self, world: &World<AnyNode>) -> Option<Failure>;

    /// Like [`verify`](Self::verify), for programs that are too slow to repeat in every run. It is called after all checks, with the
    /// run's failure and its option [`check_purity`](crate::spec::options::RunOptions::check_purity).
    ///
    /// # Errors
    /// If a repetition could not be completed. The run then cannot pass.
    fn confirm(
        &self,
        _world: &World<AnyNode>,
        _failure: Option<&Failure>,
        _checks_purity: bool,
    ) -> Result<Option<Failure>, String> {
        Ok(None)
    }

    /// Why a run that has ended cannot pass, whatever its checks say.
    fn why_incomplete(&self, _case: &Case, _observed: &Observed) -> Option<String> {
        None
    }

    /// A gap in the simulation that may have caused this failure. The run then has no verdict.
    #[doc(hidden)]
    fn doubt(&self, _world: &World<AnyNode>, _failure: &Failure) -> Option<String> {
        None
    }

    /// What a report notes beside an invariant that has held.
    #[doc(hidden)]
    fn note_on(&self, _invariant: &str) -> Option<String> {
        None
    }

    /// The rules that a checker program has applied, once [`judge`](Self::judge) has found that they hold.
    #[doc(hidden)]
    fn passed_rules(&self) -> Vec<String> {
        vec![]
    }

    /// The name of what the history is checked for; `None` if nothing is.
    fn workload(&self) -> Option<&'static str>;

    /// Checks a history that may still continue.
    fn judge_prefix(&self, history: HistoryRef<'_, AnyProtocol>) -> Judgement;

    /// Whether [`judge`](Self::judge) has rules that [`judge_prefix`](Self::judge_prefix) cannot apply at all, such as those of
    /// a checker program.
    fn needs_whole_runs(&self) -> bool {
        false
    }

    /// The operations that each node that the clients of `case` ask must answer at the end of a run, before its history can be judged.
    fn final_requests(&self, _case: &Case) -> Vec<serde_json::Value> {
        vec![]
    }

    /// The time that a run without a stated length gets for these requests, after its clients have stopped.
    fn time_for_final_reads(&self) -> Duration {
        Duration::ZERO
    }

    /// Adds what [`judge`](Self::judge) must know about the last event.
    fn observe(&self, world: &World<AnyNode>, observed: &mut Observed);

    /// The states that a node has shown and left within its last event, in order.
    #[doc(hidden)]
    fn passed_states(&self, _node: &AnyNode) -> Vec<AnyNode> {
        vec![]
    }

    /// A sentence that quotes an error with which the last operation of this kind has ended at some node.
    #[doc(hidden)]
    fn last_error(&self, _world: &World<AnyNode>, _kind: &str) -> Option<String> {
        None
    }

    /// Why a run must end without a verdict, now that events of one instant have caused `reactions` more in that instant.
    fn standstill(&self, _world: &World<AnyNode>, _reactions: u64) -> Option<String> {
        None
    }

    /// Whether a run ends with its last operation, even if it has time left.
    fn ends_with_clients(&self) -> bool {
        false
    }

    /// Checks a run that has ended.
    fn judge(&self, world: &World<AnyNode>, observed: &Observed) -> Judgement;

    /// Tells the nodes that they run on real sockets. Such a run has no end and no way back, so they must forget their past.
    fn serve(&self) {}

    /// What a node has done against the protocol of programs, if anything. A run on real sockets asks this, as it has no monitors.
    fn breach(&self, _node: &AnyNode) -> Option<String> {
        None
    }

    /// Adds to the report of a run what only the host knows.
    fn amend(&self, world: &World<AnyNode>, observed: &Observed, report: &mut Report);
}

/// What a host remembers of a run. It is copied with the run.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    /// When a fault last began or ended.
    pub last_fault: SimTime,
    /// The last known role and epoch of each node that is up.
    pub roles: BTreeMap<NodeId, (&'static str, u64)>,
    /// For each node, the first request since its last output and since the last fault, with the time of its arrival.
    pub unanswered: BTreeMap<NodeId, (OperationId, SimTime)>,
    /// Whether a node has been a leader.
    pub had_leader: bool,
    /// The number of entries of the history that are observed.
    pub entries: usize,
    /// What happened, in a form that the host chooses.
    pub facts: Sequence<Arc<str>>,
    /// The first uncaught exception of a program that has not failed the run, in words.
    pub uncaught: Option<String>,
}

/// The code and the data of some programs.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    /// The files that their commands name.
    pub files: BTreeSet<PathBuf>,
    /// The folders in which they find further modules and data.
    pub folders: BTreeSet<PathBuf>,
    /// The digests of modules in WebAssembly, which can open no file of this machine.
    pub modules: BTreeSet<u128>,
}

/// How the programs of a case run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hosting {
    /// Whether they run in real time. The seed then does not reproduce the run.
    pub is_real_time: bool,
    /// The name of what the whole run is checked by, if anything.
    pub workload: Option<&'static str>,
    /// What people must know before the run, in sentences.
    pub remarks: Vec<String>,
}

/// The probe of a run in which a program has reached a limit of time or memory.
#[doc(hidden)]
pub const AT_LIMIT: &str = "a program reached a limit";

/// The property that a search lacks if it has stopped at such a limit. Each further run would take as long.
pub const WITHIN_LIMITS: &str = "the rest of the search";

impl Report {
    /// The limit that has kept this run from a verdict, as a sentence.
    #[doc(hidden)]
    pub fn reached_limit(&self) -> Option<String> {
        if self.verdict != Verdict::Unknown || !self.probes.contains_key(AT_LIMIT) {
            return None;
        }
        self.violation.as_ref()?.facts.first().cloned()
    }
}

/// The parameter that is true in the recording of a run in real time.
pub const REAL_TIME: &str = "real_time";

/// The kind of the timers that bring the output of programs in real time. Their content is the title of their event.
#[doc(hidden)]
pub const OUTPUT: &str = "output";

/// What a run with a host keeps.
#[derive(Clone)]
pub(crate) struct Hosted {
    tape: Tape,
    pub observed: Observed,
    /// The number of the last event that the host has seen.
    event: Option<u64>,
    /// The time of that event, and the first event of that time.
    instant: (SimTime, u64),
    /// The number of events of that time whose cause has the same time.
    reactions: u64,
    /// Whether the run was ended early, so that only safety can be judged.
    pub is_cut_short: bool,
    pub checks_purity: bool,
}

impl Hosted {
    pub(crate) fn new(tape: Tape, checks_purity: bool) -> Self {
        Self {
            tape,
            observed: Observed::default(),
            event: None,
            instant: (SimTime::ZERO, 1),
            reactions: 0,
            is_cut_short: false,
            checks_purity,
        }
    }

    /// Lets the host see the last event, unless it has.
    pub(crate) fn observe(&mut self, definition: &dyn Definition, world: &World<AnyNode>) {
        let is_new = self.event.replace(world.events()) != Some(world.events());
        if let Some(host) = definition.host().filter(|_| is_new) {
            host.observe(world, &mut self.observed);
            let step = world.last();
            if self.instant.0 < step.time {
                (self.instant, self.reactions) = ((step.time, step.number), 0);
            }
            self.reactions += u64::from(Some(self.instant.1) <= step.cause);
        }
    }

    /// Must be called between any two events, and after the last one. Returns whether the run continues.
    #[cold]
    pub(crate) fn between_events(
        &mut self,
        definition: &dyn Definition,
        case: &Case,
        world: &mut World<AnyNode>,
    ) -> Result<bool, String> {
        self.observe(definition, world);
        let host = definition.host();
        let standstill = host.and_then(|host| host.standstill(world, self.reactions));
        let played = standstill.map_or_else(|| self.tape.play(world), Err);
        self.is_cut_short = played.is_err();
        let ends_early =
            case.clients.workload.is_some() && host.is_some_and(Host::ends_with_clients);
        played.map(|()| !(ends_early && real_time::is_decided(world, case)))
    }

    /// Checks a run that has ended.
    pub(crate) fn judge(&self, host: &dyn Host, world: &World<AnyNode>) -> Judgement {
        if self.is_cut_short {
            return host.judge_prefix(world.history().into());
        }
        host.judge(world, &self.observed)
    }
}
