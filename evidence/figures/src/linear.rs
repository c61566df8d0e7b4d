//! Linearizability: registers, key-value stores, explanations, streams.

use std::collections::VecDeque;
use std::hint::black_box;
use std::time::{Duration, Instant};

use orrery_check::container::{self, Order};
use orrery_check::linearizability::{self, Stream};
use orrery_check::model::Model;
use orrery_check::{
    Budget, Entry, EntryKind, Finding, History, OperationId, Report, bag, counter, kv, register,
    semaphore, set,
};

use crate::histories::{self, Random, Registers, Stores};
use crate::{Row, Task};

pub(crate) fn rows() -> Vec<Row> {
    let row = |name, target, prepare| Row { name, target, prepare };
    vec![
        row("etcd-logs", "15 ms for 102", etcd_logs),
        row("etcd-logs-explained", "", etcd_logs_explained),
        row("etcd-log-worst", "10 ms", etcd_log_worst),
        row("kv-c50-ok", "2 ms", kv_c50_ok),
        row("kv-2000-stale", "50 ms", kv_stale),
        row("unique-register-10000", "2 ms", unique_register),
        row("unique-register-10000-stale", "", unique_register_stale),
        row("cas-register-1000", "10 ms", cas_register),
        row("register-1000-no-shortcut", "10 ms", plain_register),
        row("explain-etcd", "12 operations, 1 s", explain_etcd),
        row("explain-knossos", "12 operations, 1 s", explain_knossos),
        row("explain-kv", "12 operations, 1 s", explain_kv),
        row("explain-synthetic", "12 operations, 1 s", explain_synthetic),
        row("stream-3-open", "", || stream(3)),
        row("stream-5-open", "", || stream(5)),
        row("stream-10-open", "5 us an entry", || stream(10)),
        row("stream-10-open (kv)", "5 us an entry", stream_kv),
        row("stream-10-open (set)", "5 us an entry", stream_set),
        row("stream-10-open (counter)", "5 us an entry", stream_counter),
        row("stream-10-open (queue)", "5 us an entry", stream_queue),
        row("stream-10-open (bag)", "5 us an entry", stream_bag),
        row("stream-10-open (stack)", "5 us an entry", stream_stack),
        row("stream-10-open (mutex)", "5 us an entry", stream_mutex),
        row("register-small", "", || SMALL.task()),
        #[cfg(feature = "porcupine")]
        row("register-small (porcupine)", "", || crate::porcupine::task(SMALL)),
        row("register-medium", "", || MEDIUM.task()),
        #[cfg(feature = "porcupine")]
        row("register-medium (porcupine)", "", || crate::porcupine::task(MEDIUM)),
        row("register-crowded-unique", "", || CROWDED_UNIQUE.task()),
        #[cfg(feature = "porcupine")]
        row("register-crowded-unique (porcupine)", "", || crate::porcupine::task(CROWDED_UNIQUE)),
        row("register-crowded", "", || CROWDED.task()),
        #[cfg(feature = "porcupine")]
        row("register-crowded (porcupine)", "", || crate::porcupine::task(CROWDED)),
    ]
}

/// A model without everything that makes the search faster, except for its pure operations.
struct Plain<M>(M);

impl<M: Model> Model for Plain<M> {
    type State = M::State;
    type Input = M::Input;
    type Output = M::Output;

    fn initial(&self) -> M::State {
        self.0.initial()
    }

    fn step(
        &self,
        state: &M::State,
        input: &M::Input,
        output: Option<&M::Output>,
    ) -> Option<M::State> {
        self.0.step(state, input, output)
    }

    fn is_pure(&self, input: &M::Input, output: Option<&M::Output>) -> bool {
        self.0.is_pure(input, output)
    }
}

const NIL: register::Model<i64> = register::Model { initial: None };
const ZERO: register::Model<i64> = register::Model { initial: Some(0) };

fn empty() -> kv::From {
    kv::From { initial: Some(String::new()) }
}

fn judge<M: Model>(history: &History<M::Input, M::Output>, model: &M) -> Report {
    let report = linearizability::check(black_box(history), model, Budget::default());
    assert!(report.holds() || report.is_violated(), "{report}");
    report
}

/// Returns only the verdict.
fn decide<M: Model>(history: &History<M::Input, M::Output>, model: &M) -> bool {
    linearizability::decide(black_box(history), model, Budget::default()).expect("a verdict")
}

fn etcd() -> Result<Vec<(String, Registers)>, String> {
    let files = histories::files("porcupine-etcd", ".log")?;
    let read =
        |(name, text): (String, Vec<u8>)| Ok((name, histories::read_register(&text, true, true)?));
    files.into_iter().map(read).collect()
}

fn etcd_logs() -> Result<Task, String> {
    let logs = etcd()?;
    let note = format!("verdicts of {} logs", logs.len());
    let all = move || logs.iter().for_each(|(_, log)| _ = black_box(decide(log, &NIL)));
    Ok(Task::new(all).noting(note))
}

fn etcd_logs_explained() -> Result<Task, String> {
    let logs = etcd()?;
    let note = format!("{} logs", logs.len());
    Ok(Task::new(move || logs.iter().for_each(|(_, log)| drop(judge(log, &NIL)))).noting(note))
}

fn etcd_log_worst() -> Result<Task, String> {
    let mut slowest: Option<(Duration, String, Registers)> = None;
    for (name, log) in etcd()? {
        let start = Instant::now();
        black_box(decide(&log, &NIL));
        let time = start.elapsed();
        if slowest.as_ref().is_none_or(|(most, ..)| time > *most) {
            slowest = Some((time, name, log));
        }
    }
    let (_, name, log) = slowest.ok_or("no log")?;
    Ok(Task::new(move || _ = black_box(decide(&log, &NIL))).noting(name))
}

fn kv_c50_ok() -> Result<Task, String> {
    let (_, text) = histories::files("porcupine-kv", "c50-ok")?.remove(0);
    let store = histories::read_store(&text)?;
    if !judge(&store, &empty()).holds() {
        return Err("the wrong verdict".to_owned());
    }
    let note = format!("{} operations", store.len());
    Ok(Task::new(move || drop(judge(&store, &empty()))).noting(note))
}

/// Judges and explains every key. A check would end at the first one in violation.
fn kv_stale() -> Result<Task, String> {
    let keys = histories::by_key(&histories::stale_store(7, 2_000, 50));
    let violated = keys.iter().filter(|key| judge(key, &empty()).is_violated()).count();
    let note = format!("{violated} of {} keys violated, all decided and explained", keys.len());
    let all = move || keys.iter().for_each(|key| drop(judge(key, &empty())));
    Ok(Task::new(all).noting(note))
}

fn unique(seed: u64, count: u64, clients: u64) -> Registers {
    let entries = histories::register(seed, count, clients, None);
    History::from_entries(entries).expect("a history")
}

fn unique_register() -> Result<Task, String> {
    let history = unique(11, 10_000, 30);
    assert!(judge(&history, &NIL).holds());
    Ok(Task::new(move || drop(judge(&history, &NIL))).noting("30 clients"))
}

fn unique_register_stale() -> Result<Task, String> {
    let mut entries = histories::register(11, 10_000, 30, None);
    let middle = entries.len() / 2;
    let stale = entries[middle..].iter_mut().find_map(|entry| match &mut entry.kind {
        EntryKind::Ok(register::Output::Value(value)) => Some(value),
        _ => None,
    });
    *stale.ok_or("no read")? = Some(0);
    let first = entries.iter().find_map(|entry| match &entry.kind {
        EntryKind::Invoke(register::Input::Write(value)) => Some(*value),
        _ => None,
    });
    for entry in &mut entries {
        if let EntryKind::Ok(register::Output::Value(value @ Some(0))) = &mut entry.kind {
            *value = first;
        }
    }
    let history: Registers = History::from_entries(entries).map_err(|error| error.to_string())?;
    let report = judge(&history, &NIL);
    let Finding::Violated(explanation) = &report.finding else {
        return Err("the wrong verdict".to_owned());
    };
    let note = format!("30 clients; explained in {} operations", explanation.window.len());
    Ok(Task::new(move || drop(judge(&history, &NIL))).noting(note))
}

fn cas_register() -> Result<Task, String> {
    let entries = histories::register(3, 1_000, 10, Some(5));
    let history: Registers = History::from_entries(entries).expect("a history");
    let report = judge(&history, &NIL);
    assert!(report.holds());
    let note = format!("10 clients, 5 values, {} steps", report.steps);
    Ok(Task::new(move || drop(judge(&history, &NIL))).noting(note))
}

fn plain_register() -> Result<Task, String> {
    let history = unique(5, 1_000, 10);
    let report = judge(&history, &Plain(NIL));
    assert!(report.holds());
    let note = format!("10 clients, {} steps", report.steps);
    Ok(Task::new(move || drop(judge(&history, &Plain(NIL)))).noting(note))
}

/// Measures the slowest explanation and the largest window.
fn explanations(histories: Vec<(String, Box<dyn Fn() -> Report>)>) -> Result<Task, String> {
    let mut largest = (0, String::new());
    let mut slowest = (Duration::ZERO, 0);
    let mut violated = 0;
    for (number, (name, judge)) in histories.iter().enumerate() {
        let start = Instant::now();
        let report = judge();
        let time = start.elapsed();
        let Finding::Violated(explanation) = &report.finding else { continue };
        violated += 1;
        let is_minimal = if explanation.is_minimal { "" } else { " (not minimal)" };
        largest = largest.max((explanation.window.len(), format!("{name}{is_minimal}")));
        slowest = slowest.max((time, number));
    }
    if violated == 0 {
        return Err("nothing to explain".to_owned());
    }
    let (size, name) = largest;
    let slow = &histories[slowest.1].0;
    let note = format!(
        "{violated} explained; the largest has {size} operations ({name}); slowest: {slow}"
    );
    let index = slowest.1;
    Ok(Task::new(move || drop(histories[index].1())).noting(note))
}

type Judged = Vec<(String, Box<dyn Fn() -> Report>)>;

fn registers(files: Vec<(String, Registers)>, model: &'static register::Model<i64>) -> Judged {
    let one = |(name, history): (String, Registers)| {
        let judged: Box<dyn Fn() -> Report> = Box::new(move || judge(&history, model));
        (name, judged)
    };
    files.into_iter().map(one).collect()
}

fn explain_etcd() -> Result<Task, String> {
    explanations(registers(etcd()?, &NIL))
}

fn explain_knossos() -> Result<Task, String> {
    let files = histories::files("knossos-cas-register", "bad")?;
    let read = |(name, text): (String, Vec<u8>)| {
        Ok((name, histories::read_register(&text, false, false)?))
    };
    explanations(registers(files.into_iter().map(read).collect::<Result<_, String>>()?, &ZERO))
}

fn explain_synthetic() -> Result<Task, String> {
    let mut all = Vec::new();
    for folder in ["synth-cas", "synth-uniqreg"] {
        for (name, text) in histories::files(folder, "_bad")? {
            all.push((name, histories::read_register(&text, true, true)?));
        }
    }
    explanations(registers(all, &NIL))
}

fn explain_kv() -> Result<Task, String> {
    let mut keys: Vec<(String, Stores)> = Vec::new();
    if let Ok(files) = histories::files("porcupine-kv", "bad") {
        for (name, text) in files {
            let of_file = histories::by_key(&histories::read_store(&text)?);
            keys.extend(of_file.into_iter().map(|key| (name.clone(), key)));
        }
    }
    let made = histories::by_key(&histories::stale_store(7, 2_000, 50));
    keys.extend(made.into_iter().map(|key| ("kv-2000-stale".to_owned(), key)));
    let one = |(name, history): (String, Stores)| {
        let judged: Box<dyn Fn() -> Report> = Box::new(move || judge(&history, &empty()));
        (name, judged)
    };
    explanations(keys.into_iter().map(one).collect())
}

/// Judges a register with unique writes, entry by entry. Its clients are always busy.
fn stream(clients: u64) -> Result<Task, String> {
    let note = format!("{clients} clients always busy, unique writes");
    Ok(followed(NIL, histories::register(17, 5_000, clients, None))?.noting(note))
}

/// Judges a history entry by entry.
fn followed<M>(model: M, entries: Vec<Entry<M::Input, M::Output>>) -> Result<Task, String>
where
    M: Model<Output: Clone> + Clone + 'static,
{
    let parts = entries.len() as u64;
    let run = move || {
        let mut stream = Stream::new(model.clone());
        entries.iter().try_for_each(|entry| stream.push(entry.clone()))
    };
    run().map_err(|refusal| refusal.to_string())?;
    Ok(Task { parts, ..Task::new(move || run().expect("as before")) })
}

/// Judges the history of ten clients that are always busy with an object.
fn busy_with<M>(
    model: M,
    input: impl FnMut(&mut Random, u64) -> M::Input,
    answers: impl Fn(&M::State, &M::Input) -> M::Output,
) -> Result<Task, String>
where
    M: Model<Output: Clone> + Clone + 'static,
{
    let mut state = model.initial();
    let effect = |input: &M::Input| {
        let output = answers(&state, input);
        state = model.step(&state, input, Some(&output)).expect("the right answer");
        output
    };
    let entries = histories::busy(&mut Random(17), 5_000, 10, input, effect);
    Ok(followed(model, entries)?.noting("10 clients always busy"))
}

/// There are ten keys. Half of the operations are reads, and the rest are writes and appends.
fn stream_kv() -> Result<Task, String> {
    let input = |random: &mut Random, number: u64| {
        let key = random.below(10).to_string();
        match random.below(4) {
            0 => kv::Input::put(key, format!("{number};")),
            1 => kv::Input::append(key, format!("{number};")),
            _ => kv::Input::get(key),
        }
    };
    let mut values = vec![None; 10];
    let effect = |input: &kv::Input| {
        let value: &mut Option<String> = &mut values[input.key().parse::<usize>().unwrap_or(0)];
        match input {
            kv::Input::Get { .. } => return kv::Output::Value(value.clone()),
            kv::Input::Append { value: text, .. } => {
                value.get_or_insert_default().push_str(text);
            }
            kv::Input::Put { value: new, .. } | kv::Input::Cas { new, .. } => {
                *value = Some(new.clone());
            }
            kv::Input::Delete { .. } => *value = None,
        }
        kv::Output::Written
    };
    let entries = histories::busy(&mut Random(17), 5_000, 10, input, effect);
    Ok(followed(kv::Model, entries)?.noting("10 clients always busy, 10 keys"))
}

/// The set has up to 64 elements, which are added, removed and looked up.
fn stream_set() -> Result<Task, String> {
    let input = |random: &mut Random, _| {
        let element = random.below(64);
        match random.below(4) {
            0 => set::Input::Add(element),
            1 => set::Input::Remove(element),
            _ => set::Input::Contains(element),
        }
    };
    busy_with(set::Model::new(), input, |state, input| match input {
        set::Input::Contains(element) => set::Output::Found(state.contains(element)),
        set::Input::Read => set::Output::All(state.clone()),
        set::Input::Add(_) | set::Input::Remove(_) => set::Output::Done,
    })
}

fn stream_counter() -> Result<Task, String> {
    let input = |random: &mut Random, _| match random.below(2) {
        0 => counter::Input::Add(1 + random.below(3) as i64),
        _ => counter::Input::Read,
    };
    busy_with(counter::Model::default(), input, |state, input| match input {
        counter::Input::Add(_) => counter::Output::Done,
        counter::Input::Read => counter::Output::Value(*state),
    })
}

fn stream_queue() -> Result<Task, String> {
    contained(Order::Fifo)
}

fn stream_stack() -> Result<Task, String> {
    contained(Order::Lifo)
}

/// A take may return any element that is inside.
fn stream_bag() -> Result<Task, String> {
    let mut inside = Vec::new();
    let mut random = Random(18);
    let effect = |input: &container::Input<u64>| match input {
        container::Input::Put(value) => {
            inside.push(*value);
            container::Output::Done
        }
        container::Input::Take | container::Input::Drain => {
            let taken = (!inside.is_empty()).then(|| inside.remove(random.index(inside.len())));
            container::Output::Taken(taken)
        }
    };
    let entries = histories::busy(&mut Random(17), 5_000, 10, put_or_take, effect);
    Ok(followed(bag::model(), entries)?.noting("10 clients always busy"))
}

/// Every value is put in once.
fn put_or_take(random: &mut Random, number: u64) -> container::Input<u64> {
    match random.below(2) {
        0 => container::Input::Put(number),
        _ => container::Input::Take,
    }
}

fn contained(order: Order) -> Result<Task, String> {
    busy_with(container::Model::new(order), put_or_take, move |state: &Vec<u64>, input| match input
    {
        container::Input::Take => container::Output::Taken(match order {
            Order::Fifo => state.first().copied(),
            Order::Lifo => state.last().copied(),
        }),
        container::Input::Put(_) | container::Input::Drain => container::Output::Done,
    })
}

/// The clients wait for a lock, and each releases it after it has held it.
fn stream_mutex() -> Result<Task, String> {
    let asks = || EntryKind::Invoke(semaphore::Input::Acquire(1));
    let ask = |client| Entry::new(client, OperationId(client), 0, asks());
    let mut entries: Vec<_> = (0..10).map(ask).collect();
    // One client holds the lock, and nine wait. Each gets the lock when the one before releases it.
    let mut waiting: VecDeque<_> = (0..10).map(|client| (client, OperationId(client))).collect();
    let mut time = 1;
    for number in (10..5_000).step_by(2) {
        let Some((client, acquire)) = waiting.pop_front() else { break };
        let (release, next) = (OperationId(number), OperationId(number + 1));
        for (operation, kind) in [
            (acquire, EntryKind::Ok(semaphore::Output::Done)),
            (release, EntryKind::Invoke(semaphore::Input::Release(1))),
            (release, EntryKind::Ok(semaphore::Output::Done)),
            (next, asks()),
        ] {
            entries.push(Entry::new(client, operation, time, kind));
            time += 1;
        }
        waiting.push_back((client, next));
    }
    Ok(followed(semaphore::Model::mutex(), entries)?.noting("10 clients want one lock"))
}

/// A correct history of a register whose clients are always busy. Orrery and Porcupine both get it.
#[derive(Clone, Copy)]
pub(crate) struct Workload {
    operations: u64,
    clients: u64,
    /// The number of values among which writes and compare-and-swaps choose. `None` gives each write a value of its own.
    values: Option<u64>,
}

const SMALL: Workload = Workload { operations: 100, clients: 5, values: Some(5) };
const MEDIUM: Workload = Workload { operations: 1_000, clients: 10, values: Some(5) };
const CROWDED_UNIQUE: Workload = Workload { operations: 10_000, clients: 30, values: None };
const CROWDED: Workload = Workload { operations: 10_000, clients: 30, values: Some(5) };

impl Workload {
    pub(crate) fn entries(self) -> Vec<Entry<register::Input<i64>, register::Output<i64>>> {
        histories::register(23, self.operations, self.clients, self.values)
    }

    fn task(self) -> Result<Task, String> {
        let history: Registers = History::from_entries(self.entries()).expect("a history");
        let start = Instant::now();
        if !linearizability::check(&history, &NIL, Budget::default()).holds() {
            return Err(format!(
                "no verdict within the default budget, after {:?}",
                start.elapsed()
            ));
        }
        Ok(Task::new(move || _ = black_box(decide(&history, &NIL))))
    }
}
