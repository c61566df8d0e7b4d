//! MapReduce counts the words of a text, although workers are lost or slow.
//!
//! **Source:** J. Dean and S. Ghemawat, "MapReduce: Simplified Data Processing on Large Clusters", OSDI 2004.
//!
//! `n1` is the master. Its journal also stands for the global file system, so a restarted master keeps the committed
//! output. The output of a map task stays in the memory of its worker. Data locality is left out.

mod master;
mod worker;

use orrery_sim::internal::{Results, listed};

use super::COORDINATOR as MASTER;
use crate::prelude::*;
use master::Master;
use worker::Worker;

/// How often each of the [`WORDS`] occurs.
type Counts = [u32; WORDS.len()];

const WORDS: [&str; 12] =
    ["the", "sun", "moon", "and", "mars", "orbit", "earth", "turns", "a", "gear", "ring", "star"];

use Y2 as NO_ATOMIC_RENAME;
use Y3 as LOST_MAPS_STAY_DONE;

bugs! {
    Y2: Easy, "every execution of a reduce task adds to the output, without an atomic rename",
        breaks ["Sequential Output"] of "Dean and Ghemawat 2004, 3.3",
        found by ["compute/mapreduce-chaos"];
    Y3: Easy, "the master does not run the completed map tasks of a lost worker again",
        breaks ["Sequential Output"] of "Dean and Ghemawat 2004, 3.3",
        found by ["compute/lost-worker", "compute/mapreduce-chaos"];
}

/// MapReduce and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MapReduce;

type Ctx<'a> = Context<'a, MapReduce>;

protocol!(MapReduce {
    Config = Arc<Parameters>,
    Message = Message,
    Timer = Timer,
    Record = File,
    Note = Note,
});

/// The number of backup executions of a late task. `true` is 1, and `false` is 0.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "`backups` is a whole number, `true` or `false`")]
enum Backups {
    Count(u32),
    Switch(bool),
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The number of map tasks. Each reads one split of the text.
    maps: u32,
    /// The number of reduce tasks. Each writes one partition of the output.
    reduces: u32,
    /// A worker runs at most this many map tasks at a time, and as many reduce tasks.
    slots: u32,
    /// The probability that an execution of a task is slow. A normal one takes one second.
    stragglers: Probability,
    /// The seconds that a slow execution takes.
    slowdown: Millionths,
    /// The number of backup executions of a late task.
    backups: Backups,
    /// The seconds after which a task is late.
    patience: Millionths,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            maps: 6,
            reduces: 3,
            slots: 1,
            stragglers: Probability::NEVER,
            slowdown: Millionths(10_000_000),
            backups: Backups::Count(1),
            patience: Millionths(1_500_000),
        }
    }
}

impl Parameters {
    fn backups(&self) -> u32 {
        match self.backups {
            Backups::Count(count) => count,
            Backups::Switch(is_on) => is_on.into(),
        }
    }

    /// The reduce task that counts a word.
    const fn partition(&self, word: usize) -> u32 {
        word as u32 % self.reduces
    }
}

const fn seconds(number: Millionths) -> Duration {
    Duration::from_micros(number.0)
}

/// The words of one split of the input, as positions in [`WORDS`].
fn split(map: u32) -> impl Iterator<Item = usize> {
    (0..20 + map % 7).map(move |place| (map + place * place / 3) as usize % WORDS.len())
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Task {
    Map(u32),
    Reduce(u32),
}

impl fmt::Display for Task {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Map(number) => write!(f, "m{number}"),
            Self::Reduce(number) => write!(f, "r{number}"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    /// A reduce task gets the map tasks and the workers that hold their output.
    Run {
        task: Task,
        sources: Vec<(u32, NodeId)>,
    },
    Fetch {
        map: u32,
        reduce: u32,
    },
    Data {
        map: u32,
        reduce: u32,
        counts: Counts,
    },
    /// Only a reduce task reports its output.
    Done {
        task: Task,
        output: Option<Counts>,
    },
    Cancel {
        task: Task,
    },
    Ping,
    /// The tasks that the worker computes, and the map tasks whose output it holds.
    Pong {
        computing: Vec<Task>,
        holds: Vec<u32>,
    },
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Run { task, .. } => write!(f, "Run {task}"),
            Self::Fetch { map, reduce } => write!(f, "Fetch m{map} for r{reduce}"),
            Self::Data { map, reduce, .. } => write!(f, "Data of m{map} for r{reduce}"),
            Self::Done { task, .. } => write!(f, "Done {task}"),
            Self::Cancel { task } => write!(f, "Cancel {task}"),
            Self::Ping => f.write_str("Ping"),
            Self::Pong { .. } => f.write_str("Pong"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Timer {
    Ping,
    Late(Task),
    Work(Task),
}

/// A committed file of the output: its partition and its content.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct File(u32, Counts);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Straggling { task: Task },
    Backup { task: Task, worker: NodeId },
    Lost { worker: NodeId },
    Rerun { map: u32 },
    Committed { reduce: u32, worker: NodeId },
    Finished,
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Straggling { task } => write!(f, "Straggling at {task}"),
            Self::Backup { task, worker } => write!(f, "Backup of {task} on {worker}"),
            Self::Lost { worker } => write!(f, "Lost {worker}"),
            Self::Rerun { map } => write!(f, "Rerun m{map}"),
            Self::Committed { reduce, worker } => write!(f, "Committed r{reduce} of {worker}"),
            Self::Finished => f.write_str("Finished"),
        }
    }
}

impl Registration for MapReduce {
    type Node = Machine;
    type Parameters = Parameters;

    const NAME: &'static str = "mapreduce";
    const SUMMARY: &'static str = "MapReduce with lost workers and backup tasks (Dean, Ghemawat)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["master", "worker"],
        messages: Message::VARIANTS,
        timers: &["Ping", "Late", "Work"],
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[Y2, Y3];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[
        decimal_in("makespan", "s", "the time until the output is complete"),
        count("backup_tasks", "backup executions that the master started"),
        count("reruns", "completed map tasks whose output was lost"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Sequential Output", "The output has the same word counts that one machine finds in the whole text."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Arc<Parameters>>, String> {
        check_range("nodes", nodes, 2..=500)?;
        check_range("maps", parameters.maps, 1..=500)?;
        check_range("reduces", parameters.reduces, 1..=WORDS.len() as u32)?;
        check_range("slots", parameters.slots, 1..=1_000)?;
        check_range("slowdown", parameters.slowdown, Millionths::ONE..=Millionths(100_000_000))?;
        check_range("patience", parameters.patience, Millionths::ONE..=Millionths(100_000_000))?;
        check_range("backups", parameters.backups(), 0..=nodes - 2)
            .map_err(|error| format!("{error}, or use more `nodes`: each needs another worker"))?;
        Ok(shared(parameters, nodes))
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Machine>>> {
        let source = "Dean and Ghemawat 2004, 3.3";
        vec![
            Invariant::when_applicable(
                "Sequential Output",
                source,
                sequential_output,
                "no output was committed",
            ),
            journal_assertions(|machine, files| match machine {
                Machine::Master(master) => master.compare(files),
                Machine::Worker(_) => None,
            }),
        ]
    }

    /// The master runs the tasks of lost workers again, so one worker is enough.
    fn has_core(world: WorldRef<'_, Machine>) -> Option<bool> {
        Some(world.node(MASTER).is_some() && 1 < world.up().count())
    }

    fn measure(_: WorldRef<'_, Machine>, notes: &[NoteEntry<Self>]) -> Measurements {
        let count = |is_counted: fn(&Note) -> bool| {
            notes.iter().filter(|entry| is_counted(&entry.note)).count().try_into().ok()
        };
        let end = notes.iter().find(|entry| entry.note == Note::Finished);
        vec![
            ("makespan", end.and_then(|entry| entry.time.as_nanos().try_into().ok())),
            ("backup_tasks", count(|note| matches!(note, Note::Backup { .. }))),
            ("reruns", count(|note| matches!(note, Note::Rerun { .. }))),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Machine>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        if results.value("makespan").is_none() {
            results.add("the job is not finished");
        }
        results.fill("the job is finished after <makespan>");
        let mut lost = vec![];
        for entry in notes {
            if let Note::Lost { worker } = entry.note {
                lost.push(worker);
            }
        }
        if !lost.is_empty() {
            let workers = listed(&lost);
            results.add(format!("the master gives up on {workers}, and assigns the work again"));
        }
        results.fill_or(
    "reruns",
    "<reruns> finished map [task loses its output and has|tasks lose their output and have] to run again",
    "no finished task loses its output",
);
        results.fill_if_any("backup_tasks", "<backup_tasks> [backup copy of a running task is|backup copies of running tasks are] started");
        results.finish()
    }
}

/// A committed partition has the counts that one machine finds in the whole text. At the end, all partitions do.
fn sequential_output(
    (): &mut (),
    step: &Step<MapReduce>,
    world: WorldRef<'_, Machine>,
) -> Option<Facts> {
    let Machine::Master(master) = world.node(MASTER)? else { return None };
    let parameters = world.config(MASTER);
    let is_final = |word| {
        step.notes.iter().any(|note| match note {
            Note::Committed { reduce, .. } => *reduce == parameters.partition(word),
            _ => *note == Note::Finished,
        })
    };
    let wrong = |word: usize| {
        let right = (0..parameters.maps).flat_map(split).filter(|read| *read == word).count();
        let (name, found) = (WORDS[word], master.output[word] as usize);
        let fact = || {
            format!(
                "has `{name}` {found} times in the output at {}; one machine counts {right}",
                step.when()
            )
        };
        (found != right).then(|| (MASTER, fact()))
    };
    let mut words = (0..WORDS.len()).filter(|word| is_final(*word)).peekable();
    words.peek()?;
    Some(words.find_map(wrong).into_iter().collect())
}

fn add(sum: &mut Counts, part: &Counts) {
    sum.iter_mut().zip(part).for_each(|(sum, part)| *sum += part);
}

#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum Machine {
    Master(Master),
    Worker(Worker),
}

impl Node for Machine {
    type Protocol = MapReduce;

    fn on_start(start: Start<'_, MapReduce>, ctx: &mut Ctx<'_>) -> Self {
        match start.id {
            MASTER => Self::Master(Master::recover(&start, ctx)),
            _ => Self::Worker(Worker::new(start.config.clone())),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match self {
            Self::Master(master) => master.receive(from, message, ctx),
            Self::Worker(worker) => worker.receive(from, message, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match (self, timer) {
            (Self::Master(master), Timer::Ping) => master.ping(ctx),
            (Self::Master(master), Timer::Late(task)) => master.back_up(task, ctx),
            (Self::Worker(worker), Timer::Work(task)) => worker.finish(task, ctx),
            _ => {}
        }
    }

    fn role(&self) -> &'static str {
        if matches!(self, Self::Master(_)) { "master" } else { "worker" }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(match self {
            Self::Master(master) => master.sketch(),
            Self::Worker(worker) => worker.sketch(),
        })
    }

    fn label(data: Labelled<'_, MapReduce>) -> Option<String> {
        label(data)
    }
}
