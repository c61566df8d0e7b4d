//! Shrinks a failing run to the smallest one that still fails in the same way, by delta debugging on all its inputs. A
//! run is data before it starts, and every random draw has an address. So removing one thing changes nothing else, and
//! the difference shows what it was needed for.
//!
//! First the run is made explicit ([`Witness`]) and ends where it fails. Then it loses items of its plan and operations
//! of its clients, in ever smaller chunks, and nodes from the last one on. Then its distributions and numbers become
//! simpler. These passes repeat until none finds anything. Each candidate is run, and kept only if it fails with the
//! same [`Fingerprint`]. A run that stays long is given to the shrinker of hunts.

mod deadline;
mod edit;
mod episodes;
mod explicit;
mod fairness;
mod fingerprint;
mod groups;
mod heal;
mod passes;
mod search;
mod stall;
mod steps;
mod values;

use orrery_run::Runnable;
use orrery_run::spec::{Case, CaseError, PlanItem, Swarm, starts_workload};
use orrery_run::verdict::{FailureKind, Report, Verdict};
use orrery_sim::SimTime;
use serde::Serialize;

pub use crate::witness::{Asked, Happened, Witness};
pub use deadline::{Deadline, Stop, TIME_LIMIT};
pub use explicit::draws;
pub use fingerprint::Fingerprint;

use explicit::Extent;
use search::{Control, Search};

pub(super) use fingerprint::are_same;

/// The default limit on the number of runs.
pub const RUNS: u64 = 2_000;

/// How a failure is shrunk.
#[derive(Clone, Copy)]
pub struct ShrinkOptions<'a> {
    /// The largest number of runs. The work on episodes is in proportion to it.
    pub runs: u64,
    /// Called after each run with the number of runs so far, and how many items and operations are left.
    pub progress: &'a dyn Fn(u64, usize),
}

impl Default for ShrinkOptions<'_> {
    fn default() -> Self {
        Self { runs: RUNS, progress: &|_, _| {} }
    }
}

/// What the caller knows about a test, beside its case.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default)]
pub struct Knowledge {
    /// Whether the planted bugs are treated like a user's, which no control run can switch off.
    pub lacks_control: bool,
    /// Whether the violated rule of a checker program holds for correct nodes under any delays.
    pub checker_judges_any_run: bool,
    /// The numbers of nodes to which a run may shrink, one bit for each. Without them, any will do.
    sizes: Option<u128>,
}

impl Knowledge {
    /// The nodes are right only in clusters of these `sizes`.
    #[must_use]
    pub fn with_sizes(self, sizes: &[u32]) -> Self {
        let bits = sizes.iter().filter_map(|size| 1_u128.checked_shl(*size));
        Self { sizes: Some(bits.fold(0, |all, bit| all | bit)), ..self }
    }

    fn allows_size(self, nodes: u32) -> bool {
        self.sizes.is_none_or(|all| all.checked_shr(nodes).is_some_and(|rest| rest & 1 == 1))
    }
}

/// The size of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Size {
    /// How many items of its plan are not requests. The items that only order the events of an episode do not count,
    /// nor do those with which a swarm ends its faults.
    pub items: usize,
    /// How many operations clients invoke.
    pub operations: usize,
    /// How many nodes it has.
    pub nodes: u32,
    /// How many events it has.
    pub events: u64,
    /// Its end, in nanoseconds.
    pub stop_at_ns: u64,
}

impl Size {
    /// The size of a case and its run.
    pub fn of(case: &Case, report: &Report) -> Self {
        Self::counted(case, report, case.is_episode())
    }

    /// The same. If the run `is_steered`, the items that only order its events do not count.
    fn counted(case: &Case, report: &Report, is_steered: bool) -> Self {
        let operations = case.plan.items.iter().filter(|item| edit::is_operation(item)).count();
        let mut items = case.plan.items.len() - operations;
        if is_steered {
            items -= case.plan.items.iter().filter(|item| edit::only_steers(item)).count();
        } else {
            items -= case.plan.items.iter().filter(|item| starts_workload(item)).count();
            items -= ends_of_faults(case);
        }
        Self {
            items,
            operations,
            nodes: case.nodes,
            events: report.events,
            stop_at_ns: case.stop_at.as_nanos(),
        }
    }

    /// The number of items and operations.
    pub const fn total(&self) -> usize {
        self.items + self.operations
    }

    /// What is left of a run of the size `first`, as in "2 of 3 nodes, 2 of 37 faults, 3 of 31 operations and 24 of 102
    /// events". A run with fewer faults can have more events, because its nodes are up for longer.
    pub fn left_of(&self, first: &Self) -> String {
        let events = if self.events <= first.events {
            format!("{} of {} events", self.events, first.events)
        } else {
            format!("{} events, where the first run had {}", self.events, first.events)
        };
        // An episode may need a fault or an operation more than the first run.
        let part = |left: usize, all: usize| {
            if left <= all { format!("{left} of {all}") } else { left.to_string() }
        };
        format!(
            "{} of {} nodes, {} faults, {} operations and {events}",
            self.nodes,
            first.nodes,
            part(self.items, first.items),
            part(self.operations, first.operations)
        )
    }
}

/// The number of items with which a swarm ends all faults, whether there were any or not.
fn ends_of_faults(case: &Case) -> usize {
    let items = &case.plan.items;
    let Some(quiet) = items.iter().find(|item| item.name.as_deref() == Some(Swarm::QUIET)) else {
        return 0;
    };
    let is_repair = |item: &PlanItem| !edit::is_fault(item) && !edit::is_operation(item);
    let at_the_end = items.iter().filter(|item| item.trigger == quiet.trigger);
    at_the_end.filter(|item| is_repair(item) && !starts_workload(item)).count()
}

/// The result of shrinking a failure.
#[derive(Clone, Debug)]
pub struct Shrunk {
    /// The smallest case that was found.
    pub case: Case,
    /// The report of its run.
    pub report: Report,
    /// What all smaller runs have in common with the first failure.
    pub fingerprint: Fingerprint,
    /// The original size, with the items of the plan and the operations before the end.
    pub before: Size,
    /// The size of the smallest case.
    pub after: Size,
    /// How many runs were made.
    pub runs: u64,
    /// Whether the limit on runs was reached, so that a smaller case may exist.
    pub is_spent: bool,
    /// Whether each smaller run was repeated without the planted bugs, and then did not fail in this way.
    pub has_control: bool,
    /// Whether every item has a fixed time and node. Otherwise the failure disappeared when they were made explicit.
    pub is_explicit: bool,
}

/// Shrinks the failing run of `case` as far as possible.
///
/// # Errors
/// If the case cannot be run, or does not fail.
pub fn shrink(
    subject: &Runnable,
    case: &Case,
    options: &ShrinkOptions<'_>,
) -> Result<Shrunk, CaseError> {
    shrink_until(subject, case, options, &|| false)
}

/// Like [`shrink`], but returns the smallest run so far once `is_due` returns true. It is asked between runs.
///
/// # Errors
/// If the case cannot be run, or does not fail.
pub fn shrink_until(
    subject: &Runnable,
    case: &Case,
    options: &ShrinkOptions<'_>,
    is_due: &dyn Fn() -> bool,
) -> Result<Shrunk, CaseError> {
    shrink_with(subject, case, options, Knowledge::default(), is_due)
}

/// Like [`shrink_until`], with what the caller knows about the test.
///
/// # Errors
/// If the case cannot be run, or does not fail.
#[doc(hidden)]
pub fn shrink_with(
    subject: &Runnable,
    case: &Case,
    options: &ShrinkOptions<'_>,
    knowledge: Knowledge,
    is_due: &dyn Fn() -> bool,
) -> Result<Shrunk, CaseError> {
    let witness = Witness::unexplained(subject.definition(), case)?;
    let failure = match (witness.report.violation.as_ref(), witness.report.verdict) {
        (Some(failure), _) if failure.kind == FailureKind::Purity => {
            let facts = failure.facts.join("\n  ");
            return Err(CaseError(format!("only a reproducible run can be shrunk:\n  {facts}")));
        }
        (Some(failure), Verdict::Fail) => failure,
        (_, verdict) => {
            return Err(CaseError(format!(
                "the run of seed {} ends {verdict}: only a failing one can be shrunk",
                case.seed
            )));
        }
    };
    let fingerprint = Fingerprint::of(failure);
    let is_goal = failure.is_goal();
    let control =
        if knowledge.lacks_control { None } else { control(subject, case, &fingerprint)? };
    let mut search = Search::new(subject, &witness, fingerprint, is_goal, control, options);
    search.runs += 1 + u64::from(!case.bugs.is_empty());
    let is_explicit = start(&mut search, &witness)?;
    let before = size(&witness, search.has_steps);
    // From here on there is a result.
    search.is_due = is_due;
    let first = witness.case.with_plan_only();
    search.set_limits(case, &first, knowledge);
    search.shorten();
    search.examine_stall(case);
    search.skip_beginning();
    search.only_causes();
    search.few_clients();
    let is_episode = search.shrink_by_all_means(&first);
    search.explain();
    let mut after =
        Size::counted(&search.best, &search.report, search.has_steps || search.best.is_episode());
    if search.best.clients.workload.is_some() {
        after.operations += Witness::unexplained(subject.definition(), &search.best)?.asked.len();
    }
    Ok(Shrunk {
        before,
        after,
        runs: search.runs,
        is_spent: search.is_out_of_runs()
            && (!is_episode || search.report.events > episodes::LONG_RUN),
        has_control: search.control.is_some(),
        is_explicit: is_explicit || is_episode,
        fingerprint: search.wanted,
        case: search.best.clone(),
        report: search.report,
    })
}

/// The size of a run, including the operations that its clients drew.
fn size(witness: &Witness, has_steps: bool) -> Size {
    let size =
        Size::counted(&witness.case, &witness.report, has_steps || witness.case.is_episode());
    Size { operations: size.operations + witness.asked.len(), ..size }
}

/// How the run ends without its planted bugs. `None` if they do not cause the failure.
fn control(
    subject: &Runnable,
    case: &Case,
    fingerprint: &Fingerprint,
) -> Result<Option<Control>, CaseError> {
    if case.bugs.is_empty() {
        return Ok(None);
    }
    let without = Case { bugs: vec![], ..case.clone() };
    let report = Witness::unexplained(subject.definition(), &without)?.report;
    Ok(match report.failing() {
        None => Some(Control::NoFailure),
        Some(other) => (Fingerprint::of(other) != *fingerprint).then_some(Control::OtherFailure),
    })
}

/// Finds the most explicit form of the run that still fails. Returns whether it is completely explicit.
fn start(search: &mut Search<'_>, witness: &Witness) -> Result<bool, CaseError> {
    const EXTENTS: [Extent; 7] = [
        Extent { operations: true, moments: true, effective: true },
        Extent { operations: true, moments: true, effective: false },
        Extent { operations: false, moments: true, effective: false },
        Extent { operations: true, moments: false, effective: true },
        Extent { operations: false, moments: false, effective: true },
        Extent { operations: true, moments: false, effective: false },
        Extent { operations: false, moments: false, effective: false },
    ];
    if search.start_with_steps(witness) {
        return Ok(true);
    }
    let keeps_workload = search.keeps_workload(&witness.case);
    for planned in EXTENTS {
        // The end of a fault may change nothing only because of another fault, which shrinking removes.
        let effective = planned.effective && !search.is_late_panic;
        let extent =
            Extent { operations: planned.operations && !keeps_workload, effective, ..planned };
        let mut case = explicit::explicit(witness, extent, search.heal.as_ref());
        search.judge_only_what_failed(&mut case);
        if search.attempt(case) {
            return Ok(planned.operations && planned.moments);
        }
    }
    Err(CaseError(format!(
        "the failure of seed {} is gone once its swarm is written down as a plan; please report this scenario",
        witness.case.seed
    )))
}

/// The end of a run that fails at `time`, late enough to include that moment.
const fn end_after(time: u64) -> SimTime {
    SimTime::from_nanos(time).saturating_add(explicit::NANOSECOND)
}
