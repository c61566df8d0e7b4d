//! The master assigns tasks, detects lost workers and commits the output.

use super::{Counts, Ctx, File, MapReduce, Message, Note, Parameters, Task, Timer};
use super::{LOST_MAPS_STAY_DONE, NO_ATOMIC_RENAME, add, seconds};
use crate::prelude::*;

const PING_INTERVAL: Duration = Duration::from_millis(400);
/// A worker is lost when it has not answered this many pings in a row.
const MISSED_PINGS: u32 = 3;

/// What the master knows about a task (section 3.2).
#[derive(Clone, Debug, Serialize)]
struct Entry {
    task: Task,
    running_on: Vec<NodeId>,
    is_late: bool,
    is_done: bool,
    /// The worker that has the output of a completed map task.
    holder: Option<NodeId>,
}

impl Entry {
    const fn idle(task: Task) -> Self {
        Self { task, running_on: vec![], is_late: false, is_done: false, holder: None }
    }
}

#[derive(Clone, Debug, Serialize)]
pub struct Master {
    #[serde(skip)]
    parameters: Arc<Parameters>,
    maps: Vec<Entry>,
    reduces: Vec<Entry>,
    /// The number of unanswered pings of each node.
    missed: Vec<u32>,
    pub(super) output: Counts,
}

impl Master {
    pub(super) fn recover(start: &Start<'_, MapReduce>, ctx: &mut Ctx<'_>) -> Self {
        let mut master = Self {
            parameters: start.config.clone(),
            maps: (0..start.config.maps).map(Task::Map).map(Entry::idle).collect(),
            reduces: (0..start.config.reduces).map(Task::Reduce).map(Entry::idle).collect(),
            missed: vec![0; ctx.node_count() as usize],
            output: Counts::default(),
        };
        for File(reduce, counts) in start.journal.records() {
            master.reduces[*reduce as usize].is_done = true;
            add(&mut master.output, counts);
        }
        ctx.set_timer(Timer::Ping, PING_INTERVAL);
        master.schedule(ctx);
        master
    }

    /// An assertion: the reduce tasks that are done are those with an output file, and each has only one.
    pub(super) fn compare(&self, files: Records<'_, File>) -> Option<String> {
        let mut counts = BTreeMap::new();
        files.for_each(|File(reduce, _)| *counts.entry(*reduce).or_insert(0) += 1);
        let done = (0..).zip(&self.reduces).filter(|(_, entry)| entry.is_done);
        differs("the number of files of reduce task", done.map(|(reduce, _)| (reduce, 1)), counts)
    }

    pub(super) fn receive(&mut self, worker: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Done { task, output } => self.complete(worker, task, output, ctx),
            Message::Pong { computing, holds } => {
                self.missed[worker.index()] = 0;
                self.rerun_maps(worker, &holds, ctx);
                // Any message of a task may have been lost. The worker resumes from its current state.
                for entry in self.maps.iter().chain(&self.reduces) {
                    if entry.running_on.contains(&worker) && !computing.contains(&entry.task) {
                        self.send_run(entry.task, worker, ctx);
                    }
                }
            }
            _ => {}
        }
        self.schedule(ctx);
    }

    /// Worker failure (section 3.3): the tasks of a silent worker become idle.
    pub(super) fn ping(&mut self, ctx: &mut Ctx<'_>) {
        if self.is_finished() {
            return;
        }
        for worker in ctx.others() {
            self.missed[worker.index()] += 1;
            if self.missed[worker.index()] == MISSED_PINGS + 1 {
                ctx.note(Note::Lost { worker });
            }
            // A late `Done` can make a lost worker the holder of a map task again.
            if MISSED_PINGS < self.missed[worker.index()] {
                self.rerun_maps(worker, &[], ctx);
                for entry in self.maps.iter_mut().chain(&mut self.reduces) {
                    entry.running_on.retain(|other| *other != worker);
                }
            }
        }
        ctx.broadcast(&Message::Ping);
        ctx.set_timer(Timer::Ping, PING_INTERVAL);
        self.schedule(ctx);
    }

    /// Backup tasks (section 3.6): a late task gets further executions on other workers.
    pub(super) fn back_up(&mut self, task: Task, ctx: &mut Ctx<'_>) {
        self.entry(task).is_late = true;
        self.schedule(ctx);
    }

    /// Completed map tasks run again if their worker no longer has the output (section 3.3).
    fn rerun_maps(&mut self, worker: NodeId, holds: &[u32], ctx: &mut Ctx<'_>) {
        for (map, entry) in (0..).zip(&mut self.maps) {
            if entry.holder == Some(worker) && !holds.contains(&map) {
                *entry = Entry::idle(entry.task);
                bug!(ctx, LOST_MAPS_STAY_DONE, {
                    entry.is_done = true;
                    continue;
                });
                ctx.note(Note::Rerun { map });
            }
        }
    }

    /// The first execution that completes is used. One record commits its whole output, as an atomic rename does.
    fn complete(&mut self, worker: NodeId, task: Task, output: Option<Counts>, ctx: &mut Ctx<'_>) {
        let entry = self.entry(task);
        let mut is_repeated = entry.is_done;
        bug!(ctx, NO_ATOMIC_RENAME, is_repeated = false);
        if is_repeated {
            return;
        }
        entry.is_done = true;
        entry.holder = output.is_none().then_some(worker);
        for other in entry.running_on.drain(..).filter(|other| *other != worker) {
            ctx.send(other, Message::Cancel { task });
        }
        ctx.cancel_timer(Timer::Late(task));
        if let (Task::Reduce(reduce), Some(counts)) = (task, output) {
            add(&mut self.output, &counts);
            ctx.append(File(reduce, counts));
            ctx.sync();
            ctx.note(Note::Committed { reduce, worker });
            if self.is_finished() {
                ctx.note(Note::Finished);
            }
        }
    }

    /// Fills free slots with idle tasks first, and then with backups. Reduce tasks start when all map tasks are done.
    fn schedule(&mut self, ctx: &mut Ctx<'_>) {
        if self.is_finished() {
            return;
        }
        let phase = if self.is_mapped() { &mut self.reduces } else { &mut self.maps };
        let (mut load, mut started) = (vec![0; self.missed.len()], vec![]);
        phase.iter().flat_map(|entry| &entry.running_on).for_each(|id| load[id.index()] += 1);
        for running in 0..=self.parameters.backups() as usize {
            for entry in phase.iter_mut() {
                let is_wanted = !entry.is_done && (running == 0 || entry.is_late);
                if !is_wanted || entry.running_on.len() != running {
                    continue;
                }
                let free = ctx.others().filter(|id| {
                    self.missed[id.index()] <= MISSED_PINGS
                        && load[id.index()] < self.parameters.slots
                        && !entry.running_on.contains(id)
                });
                let Some(worker) = free.min_by_key(|id| load[id.index()]) else { continue };
                load[worker.index()] += 1;
                entry.running_on.push(worker);
                started.push((entry.task, worker));
                if running == 0 {
                    entry.is_late = false;
                    ctx.set_timer(Timer::Late(entry.task), seconds(self.parameters.patience));
                } else {
                    ctx.note(Note::Backup { task: entry.task, worker });
                }
            }
        }
        for (task, worker) in started {
            self.send_run(task, worker, ctx);
        }
    }

    fn send_run(&self, task: Task, worker: NodeId, ctx: &mut Ctx<'_>) {
        let holders = (0..).zip(&self.maps).filter_map(|(map, entry)| Some((map, entry.holder?)));
        let sources = match task {
            Task::Map(_) => vec![],
            Task::Reduce(_) if self.is_mapped() => holders.collect(),
            Task::Reduce(_) => return,
        };
        ctx.send(worker, Message::Run { task, sources });
    }

    fn entry(&mut self, task: Task) -> &mut Entry {
        match task {
            Task::Map(map) => &mut self.maps[map as usize],
            Task::Reduce(reduce) => &mut self.reduces[reduce as usize],
        }
    }

    fn is_mapped(&self) -> bool {
        self.maps.iter().all(|entry| entry.is_done)
    }

    fn is_finished(&self) -> bool {
        self.reduces.iter().all(|entry| entry.is_done)
    }

    pub(super) fn sketch(&self) -> Sketch {
        let tasks = || self.maps.iter().chain(&self.reduces);
        let running = tasks().filter(|entry| !entry.running_on.is_empty());
        let committed = self.reduces.iter().filter(|entry| entry.is_done);
        Sketch::new()
            .column("running", listed(Tone::Warning, running.map(|entry| entry.task)))
            .column("has output of", listed(Tone::Good, committed.map(|entry| entry.task)))
            .curve("tasks done", Combine::Sum, tasks().filter(|entry| entry.is_done).count())
    }
}
