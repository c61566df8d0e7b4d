//! A work queue with leases. A job is delivered at least once, and fencing lets it take effect at most once.
//!
//! **Sources:** C. Gray and D. Cheriton, "Leases", SOSP 1989; M. Kleppmann, "Designing Data-Intensive Applications", 2017,
//! chapter 8.
//!
//! `n1` is the queue, `n2` is the store in which jobs take effect, and all other nodes are workers. A worker reads from
//! the store whether its job was applied, works, and writes the result. The read raises the job's fence to the worker's
//! token, so no earlier holder of the job can write afterwards.

mod assertions;
mod nodes;

use orrery_sim::internal::{Results, counted, of_count};

use orrery_protocols::shared::assertion::assertion;

use super::COORDINATOR as QUEUE;
use crate::prelude::*;
use nodes::{Member, Message, Note, Record, State, Timer};

const STORE: NodeId = NodeId(2);

use Y60 as IGNORES_FENCING_TOKEN;
use Y61 as ACK_BEFORE_RESULT;

bugs! {
    Y60: Easy, "the store accepts a write with an old fencing token",
        breaks ["Effect Once"] of "Kleppmann 2017, chapter 8",
        found by ["compute/fencing", "compute/queue-chaos"];
    Y61: Easy, "a worker acknowledges a job before its result is stored",
        breaks ["No Job Lost"] of "at-least-once delivery", found by ["compute/queue-chaos"];
}

/// The work queue and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkQueue;

type Ctx<'a> = Context<'a, WorkQueue>;

protocol!(WorkQueue {
    Config = Arc<Parameters>,
    Message = Message,
    Timer = Timer,
    Record = Record,
    Note = Note,
});

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of jobs. All are in the queue at the start.
    jobs: u32,
    /// How long a worker needs for a job.
    work: DurationRange,
    /// The time after which the queue takes back a job that was not acknowledged.
    lease: Duration,
    /// The number of leases after which a job is parked as a dead letter.
    attempts: u32,
    /// The probability that a worker fails at a job and does not report it.
    failure: Probability,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            jobs: 20,
            work: DurationRange::new(Duration::from_millis(100), Duration::from_millis(300)),
            lease: Duration::from_secs(1),
            attempts: 3,
            failure: Probability::NEVER,
        }
    }
}

impl Registration for WorkQueue {
    type Node = Member;
    type Parameters = Parameters;

    const NAME: &'static str = "work-queue";
    const SUMMARY: &'static str = "a work queue with leases, fencing tokens and dead letters";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["queue", "store", "worker"],
        messages: Message::VARIANTS,
        timers: &["Expire", "Retry", "Work"],
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[Y60, Y61];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal("deliveries", "leases per job"),
        decimal("parked", "the share of jobs that end as dead letters"),
        count("fenced", "reads and writes that the store refused for their token"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Effect Once", "Each job takes effect at the store at most once."),
        ("No Job Lost", "Each acknowledged job has a stored result."),
        ("Peer Assertions", "No crash of the queue or of the store takes back a token or a fence that a worker was told of."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Arc<Parameters>>, String> {
        check_range("nodes", nodes, 3..=1_000)?;
        check_range("jobs", parameters.jobs, 1..=10_000)?;
        check_range("attempts", parameters.attempts, 1..=100)?;
        check_range("work", parameters.work.max, TIMER)?;
        check_range("lease", parameters.lease, TIMER)?;
        Ok(shared(parameters, nodes))
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Member>>> {
        vec![
            Invariant::always("Effect Once", "Kleppmann 2017, chapter 8", effect_once),
            Invariant::always("No Job Lost", "at-least-once delivery", no_job_lost),
            assertion("Peer Assertions", "what a peer has said is on its disk", assertions::check),
        ]
    }

    fn is_measured(note: &Note) -> bool {
        matches!(note, Note::Fenced { .. })
    }

    fn measure(world: WorldRef<'_, Member>, notes: &[NoteEntry<Self>]) -> Measurements {
        let Some(Member::Queue(queue)) = world.node(QUEUE) else { return vec![] };
        let leases = queue.jobs.iter().map(|job| job.token as usize).sum();
        let parked = queue.jobs.iter().filter(|job| job.state == State::Parked).count();
        let jobs = queue.jobs.len();
        vec![
            ("deliveries", ratio(leases, jobs)),
            ("parked", ratio(parked, jobs)),
            ("fenced", notes.len().try_into().ok()),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Member>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        if let Some(Member::Queue(queue)) = world.node(QUEUE) {
            let in_state = |state| queue.jobs.iter().filter(|job| job.state == state).count();
            let jobs = counted(queue.jobs.len() as u64, "job");
            results.add(format!("of {jobs}, {}", of_count(in_state(State::Done), "[is|are] done")));
            let repeated = queue.jobs.iter().filter(|job| job.token > 1).count();
            results.add(of_count(repeated, "[is|are] delivered more than once"));
            if results.is_positive("parked") {
                results.add(of_count(
                    in_state(State::Parked),
                    "[is parked as a dead letter|are parked as dead letters]",
                ));
            }
        } else {
            results.add("the queue is down");
        }
        results.fill_or(
            "fenced",
            "the store refuses <fenced> [request|requests] with an old fencing token",
            "the store sees no old fencing token",
        );
        results.finish()
    }
}

fn effect_once(
    events: &mut FirstEvents<(usize, usize)>,
    step: &Step<WorkQueue>,
    world: WorldRef<'_, Member>,
) -> Facts {
    let ([Note::Applied { job, .. }], Some(Member::Store(store))) =
        (&step.notes[..], world.node(STORE))
    else {
        return vec![];
    };
    let tokens = &store.rows[*job].applied;
    events.record((*job, tokens.len()), step.when());
    let fact = |(count, token)| {
        (STORE, events.cite(&(*job, count), format!("applied job {job} with token {token}")))
    };
    if tokens.len() == 1 { vec![] } else { (1..).zip(tokens).map(fact).collect() }
}

fn no_job_lost((): &mut (), step: &Step<WorkQueue>, world: WorldRef<'_, Member>) -> Facts {
    let Some(&Note::Done { job }) = step.notes.first() else { return vec![] };
    let mut records = world.journal(STORE).records().rev();
    if records.any(|record| matches!(*record, Record::Applied(applied, _) if applied == job)) {
        return vec![];
    }
    vec![
        (QUEUE, format!("removed job {job}, at {}", step.when())),
        (STORE, "has no result of it".into()),
    ]
}
