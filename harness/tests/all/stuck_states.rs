//! The counterexample of a missed goal shows the state in which the run is stuck, and how it got there.

use std::collections::{BTreeMap, VecDeque};

use orrery_harness::case::Clients;
use orrery_harness::counterexample::{Counterexample, Style};
use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_harness::{RunOptions, sweep_groups};
use orrery_sim::SimTime;
use orrery_sim::plan::{Action, Item, Target, Trigger};
use orrery_sim::testing::{crash, restart};
use serde_json::Value as Json;

const RETRY: Duration = secs(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Mistake {
    RestartSetsNoTimer,
    IdleUserStopsTimer,
    RestartedServerIgnoresRelease,
}

/// A user does each task under the lock of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Locks;

protocol!(Locks { Config = Option<Mistake>, Message = Message, Timer = (), Record = Record, Operation = u32 });

type Ctx<'a> = Context<'a, Locks>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Message {
    Acquire(u32),
    Granted(u32),
    Release(u32),
    Released(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Phase {
    Waiting,
    Releasing,
    Done,
}

/// A task has reached a phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct Record(u32, Phase);

#[derive(Clone, Default, Serialize)]
struct User {
    #[serde(skip)]
    mistake: Option<Mistake>,
    tasks: BTreeMap<u32, Phase>,
}

impl User {
    fn enter(&mut self, task: u32, phase: Phase, ctx: &mut Ctx<'_>) {
        self.tasks.insert(task, phase);
        ctx.append(Record(task, phase));
        ctx.sync();
    }
}

impl Node for User {
    type Protocol = Locks;

    fn on_start(start: Start<'_, Locks>, ctx: &mut Ctx<'_>) -> Self {
        let mistake = *start.config;
        if start.incarnation == 0 || mistake != Some(Mistake::RestartSetsNoTimer) {
            ctx.set_timer((), RETRY);
        }
        let tasks = start.journal.records().map(|record| (record.0, record.1));
        Self { mistake, tasks: tasks.collect() }
    }

    fn on_operation(&mut self, id: OperationId, task: u32, ctx: &mut Ctx<'_>) {
        if !self.tasks.contains_key(&task) {
            self.enter(task, Phase::Waiting, ctx);
            ctx.send(ctx.node("server"), Message::Acquire(task));
        }
        ctx.complete(id, ());
    }

    fn on_message(&mut self, server: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Granted(task) if self.tasks[&task] == Phase::Waiting => {
                self.enter(task, Phase::Releasing, ctx);
                ctx.send(server, Message::Release(task));
            }
            Message::Released(task) if self.tasks[&task] == Phase::Releasing => {
                self.enter(task, Phase::Done, ctx);
            }
            _ => {}
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Ctx<'_>) {
        for (task, phase) in &self.tasks {
            match phase {
                Phase::Waiting => ctx.send(ctx.node("server"), Message::Acquire(*task)),
                Phase::Releasing => ctx.send(ctx.node("server"), Message::Release(*task)),
                Phase::Done => {}
            }
        }
        let is_idle =
            !self.tasks.is_empty() && self.tasks.values().all(|phase| *phase == Phase::Done);
        if !is_idle || self.mistake != Some(Mistake::IdleUserStopsTimer) {
            ctx.set_timer((), RETRY);
        }
    }
}

/// The first task of the queue has the lock.
#[derive(Clone, Default, Serialize)]
struct Server {
    #[serde(skip)]
    ignores_release: bool,
    queue: VecDeque<u32>,
    served: Vec<u32>,
}

impl Server {
    fn apply(&mut self, Record(task, phase): Record) {
        if phase == Phase::Waiting {
            self.queue.push_back(task);
        } else {
            self.queue.pop_front();
            self.served.push(task);
        }
    }

    fn commit(&mut self, record: Record, ctx: &mut Ctx<'_>) {
        self.apply(record);
        ctx.append(record);
        ctx.sync();
        if let Some(first) = self.queue.front() {
            ctx.send(ctx.node("user"), Message::Granted(*first));
        }
    }
}

impl Node for Server {
    type Protocol = Locks;

    fn on_start(start: Start<'_, Locks>, _: &mut Ctx<'_>) -> Self {
        let has_mistake = *start.config == Some(Mistake::RestartedServerIgnoresRelease);
        let mut server =
            Self { ignores_release: has_mistake && start.incarnation > 0, ..Self::default() };
        for record in start.journal.records() {
            server.apply(*record);
        }
        server
    }

    fn on_message(&mut self, user: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Acquire(task) if self.queue.contains(&task) => {
                if self.queue[0] == task {
                    ctx.send(user, Message::Granted(task));
                }
            }
            Message::Acquire(task) => {
                if !self.served.contains(&task) {
                    self.commit(Record(task, Phase::Waiting), ctx);
                }
            }
            Message::Release(task) => {
                if self.queue.front() == Some(&task) && !self.ignores_release {
                    self.commit(Record(task, Phase::Done), ctx);
                }
                ctx.send(user, Message::Released(task));
            }
            Message::Granted(_) | Message::Released(_) => {}
        }
    }
}

fn locks(mistake: Option<Mistake>) -> PropertyTest<Member<Locks>> {
    sweep_groups::<Locks>(mistake)
        .group::<User>("user", 1)
        .group::<Server>("server", 1)
        .clients_ask("user")
        .faults(faults::none())
        .faults_for(secs(4))
        .after_heal("all tasks are done", secs(20), |seen| {
            let is_done = |user: &User| user.tasks.values().all(|phase| *phase == Phase::Done);
            seen.group::<User>("user").all(is_done)
                && seen.group::<Server>("server").all(|server| server.queue.is_empty())
        })
}

const TASKS: u64 = 30;

/// The failure of a run with a task every 100 ms. The server is down when task 15 asks for the lock, and the user restarts after that.
fn failure(mistake: Option<Mistake>, restarts_user: bool) -> Option<Counterexample> {
    failure_with(TASKS, mistake, restarts_user)
}

fn failure_with(
    tasks: u64,
    mistake: Option<Mistake>,
    restarts_user: bool,
) -> Option<Counterexample> {
    let mut actions = vec![(1540, crash(2)), (1600, restart(2))];
    if restarts_user {
        actions.extend([(1610, crash(1)), (1620, restart(1))]);
    }
    for task in 1..=tasks {
        let to = Some(Target::Node(NodeId(1)));
        let request = Action::Request { client: ClientId(1), to, operation: Json::from(task) };
        actions.push((100 * task + 50, request));
    }
    let (subject, mut case) = locks(mistake).built();
    case.clients = Clients { count: 1, ..Clients::default() };
    for (millis, action) in actions {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(millis)));
        case.plan.items.push(Item { name: None, trigger, within: None, action });
    }
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    report.violation.as_ref()?;
    Some(Counterexample::of(&subject, &case, &report).unwrap())
}

#[test]
fn the_correct_design_is_not_stuck() {
    assert!(failure(None, true).is_none() && failure(None, false).is_none());
}

#[test]
fn the_stuck_entry_names_the_row_that_last_changed_it() {
    let text = failure(Some(Mistake::RestartSetsNoTimer), true).unwrap().to_string();
    let (trace, state) = text.split_once("The stuck state").expect(&text);
    let line = state.lines().find(|line| line.contains("tasks[15]")).expect(&text);
    assert!(line.contains("Waiting"), "{text}");
    let number = format!("{} ", line.split(' ').next_back().unwrap());
    let row = trace.lines().find(|row| row.contains(&number)).expect(&text);
    assert!(row.contains("tasks[15] = Waiting"), "{text}");
    assert!(trace.contains("sets no timer"), "{text}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_large_stuck_state_is_abridged_and_keeps_its_cause() {
    for (mistake, cause) in [
        (Mistake::IdleUserStopsTimer, "does not set the timer again"),
        (Mistake::RestartedServerIgnoresRelease, "changes nothing"),
    ] {
        let found = failure_with(180, Some(mistake), false).unwrap();
        let text = found.page(Style::TEST).to_string();
        let whole = found.unabridged().page(Style::TEST).to_string();
        assert!(text.lines().count() <= 68 && text.contains(cause), "{text}");
        assert!(whole.lines().count() > 68 && whole.contains(cause), "{whole}");
    }
}

#[test]
fn the_stuck_state_is_whole_on_every_screen() {
    let found = failure(Some(Mistake::RestartSetsNoTimer), true).unwrap().unabridged();
    for columns in [48, 80, 160] {
        let text = found.page(Style::screen(columns, 24)).to_string();
        assert!(text.lines().all(|row| row.chars().count() <= columns), "{text}");
        let (_, state) = text.split_once("The stuck state").expect(&text);
        for task in 1..=TASKS {
            assert!(state.contains(&format!("[{task}]")), "{task}\n{text}");
        }
    }
}

#[test]
fn a_periodic_timer_that_ends_has_a_row() {
    let text = failure(Some(Mistake::IdleUserStopsTimer), false).unwrap().to_string();
    assert_eq!(text.matches("does not set the timer again").count(), 1, "{text}");
}

#[test]
fn a_message_without_its_usual_effect_says_so() {
    let text = failure(Some(Mistake::RestartedServerIgnoresRelease), false).unwrap().to_string();
    let is_ignored_release =
        |row: &str| row.contains("Release(16)") && row.contains("changes nothing");
    assert!(text.lines().any(is_ignored_release), "{text}");
}

#[test]
fn the_head_of_a_blocked_queue_has_its_history() {
    let text = failure(Some(Mistake::RestartedServerIgnoresRelease), false).unwrap().to_string();
    for change in ["queue += [16]", "tasks[16] = Releasing", "tasks[16] = Done"] {
        assert!(text.contains(change), "{change}\n{text}");
    }
}

/// A worker reports to the next node after each step of work, and begins another step when it gets a report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Worker {
    next: NodeId,
    steps: u32,
}

protocol!(Worker { Message = u32 });

impl Node for Worker {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), ms(100));
        Self { next: NodeId(3 - start.id.0), steps: 0 }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        self.steps += 1;
        ctx.send(self.next, self.steps);
    }

    fn on_message(&mut self, _from: NodeId, step: u32, ctx: &mut Context<'_, Self>) {
        // The mistake: the third report begins no step.
        if step < 3 {
            ctx.set_timer((), ms(100));
        }
    }
}

#[test]
fn a_timer_that_waits_for_a_message_is_not_blamed() {
    let (subject, case) = orrery_harness::sweep::<Worker>(())
        .nodes(2)
        .faults(faults::none())
        .after_heal("ten steps", secs(5), |seen| seen.up().all(|worker| worker.steps >= 10))
        .built();
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    let text = Counterexample::of(&subject, &case, &report).unwrap().to_string();
    assert!(text.contains("The stuck state"), "{text}");
    assert!(!text.contains("does not set the timer again"), "{text}");
}
