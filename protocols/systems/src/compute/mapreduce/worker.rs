//! A worker runs map and reduce tasks, and serves the output of its map tasks.

use super::{Counts, Ctx, MASTER, Message, Note, Parameters, Task, Timer, add, seconds, split};
use crate::prelude::*;

/// One execution of a task.
#[derive(Clone, Debug, Serialize)]
struct Execution {
    task: Task,
    /// The map tasks whose output a reduce task still needs.
    missing: Vec<u32>,
    sum: Counts,
    is_slow: bool,
}

#[derive(Clone, Debug, Serialize)]
pub struct Worker {
    #[serde(skip)]
    parameters: Arc<Parameters>,
    running: Vec<Execution>,
    /// The completed map tasks and their output.
    holds: Vec<(u32, Counts)>,
}

impl Worker {
    pub(super) const fn new(parameters: Arc<Parameters>) -> Self {
        Self { parameters, running: vec![], holds: vec![] }
    }

    pub(super) fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Run { task, sources } => self.run(task, &sources, ctx),
            Message::Fetch { map, reduce } => {
                let Some(all) = self.output_of(map) else { return };
                let is_wanted = |word| self.parameters.partition(word) == reduce;
                let counts = std::array::from_fn(|word| all[word] * u32::from(is_wanted(word)));
                ctx.send(from, Message::Data { map, reduce, counts });
            }
            Message::Data { map, reduce, counts } => {
                let Some(place) = self.place_of(Task::Reduce(reduce)) else { return };
                let execution = &mut self.running[place];
                if execution.missing.contains(&map) {
                    add(&mut execution.sum, &counts);
                    self.narrow(place, &|missing| missing != map, ctx);
                }
            }
            Message::Cancel { task } => {
                self.running.retain(|execution| execution.task != task);
                ctx.cancel_timer(Timer::Work(task));
            }
            Message::Ping => {
                let computing = self.running.iter().filter(|task| task.missing.is_empty());
                let computing = computing.map(|execution| execution.task).collect();
                let holds = self.holds.iter().map(|(map, _)| *map).collect();
                ctx.send(from, Message::Pong { computing, holds });
            }
            Message::Done { .. } | Message::Pong { .. } => {}
        }
    }

    /// Starts a task. If it already runs, the worker fetches what it lacks from the given sources.
    fn run(&mut self, task: Task, sources: &[(u32, NodeId)], ctx: &mut Ctx<'_>) {
        if matches!(task, Task::Map(map) if self.output_of(map).is_some()) {
            return ctx.send(MASTER, Message::Done { task, output: None });
        }
        let place = match self.place_of(task) {
            Some(place) if self.running[place].missing.is_empty() => return,
            Some(place) => place,
            None => {
                let missing = sources.iter().map(|(map, _)| *map).collect();
                let (sum, is_slow) = (Counts::default(), false);
                self.running.push(Execution { task, missing, sum, is_slow });
                self.running.len() - 1
            }
        };
        self.narrow(place, &|map| sources.iter().any(|source| source.0 == map), ctx);
        let Task::Reduce(reduce) = task else { return };
        for &(map, holder) in sources {
            if self.running[place].missing.contains(&map) {
                ctx.send(holder, Message::Fetch { map, reduce });
            }
        }
    }

    /// Keeps only the inputs that are still needed, and begins to compute if there are none.
    fn narrow(&mut self, place: usize, is_needed: &dyn Fn(u32) -> bool, ctx: &mut Ctx<'_>) {
        let Execution { task, missing, is_slow, .. } = &mut self.running[place];
        missing.retain(|map| is_needed(*map));
        if missing.is_empty() {
            *is_slow = happens(self.parameters.stragglers, ctx);
            if *is_slow {
                ctx.note(Note::Straggling { task: *task });
            }
            let time = if *is_slow { self.parameters.slowdown } else { Millionths::ONE };
            ctx.set_timer(Timer::Work(*task), seconds(time));
        }
    }

    pub(super) fn finish(&mut self, task: Task, ctx: &mut Ctx<'_>) {
        let Some(place) = self.place_of(task) else { return };
        let mut sum = self.running.remove(place).sum;
        let Task::Map(map) = task else {
            return ctx.send(MASTER, Message::Done { task, output: Some(sum) });
        };
        split(map).for_each(|word| sum[word] += 1);
        self.holds.push((map, sum));
        ctx.send(MASTER, Message::Done { task, output: None });
    }

    fn place_of(&self, task: Task) -> Option<usize> {
        self.running.iter().position(|execution| execution.task == task)
    }

    fn output_of(&self, map: u32) -> Option<&Counts> {
        self.holds.iter().find(|(held, _)| *held == map).map(|(_, counts)| counts)
    }

    pub(super) fn sketch(&self) -> Sketch {
        let running = self.running.iter().map(|Execution { task, missing, is_slow, .. }| {
            format!("{task}{}{}", when(*is_slow, ":slow"), when(!missing.is_empty(), ":fetch"))
        });
        let holds = self.holds.iter().map(|(map, _)| Task::Map(*map));
        Sketch::new()
            .column("running", listed(Tone::Plain, running))
            .column("has output of", listed(Tone::Good, holds))
    }
}
