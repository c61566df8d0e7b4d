//! Runs real processes on the simulated kernel.
//!
//! A seccomp filter stops a thread at each system call, and `calls` answers it. Only one thread runs at a time, and the kernel's scheduler
//! chooses it. A call that must wait says what for, and is attempted again when its thread is woken. So the tracer needs no stack for a thread.
//!
//! Programs see simulated ids and descriptors. Linux itself only manages their memory, and enters their signal handlers.

mod call;
mod calls;
mod clients;
mod clock;
mod describe;
mod handover;
mod image;
mod isolation;
mod limits;
mod pacing;
mod place;
mod process;
pub(crate) mod real;
mod spinning;
mod system_files;
mod terminal;
mod termination;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use orrery_kernel::preemption::Preemption;
use orrery_kernel::scheduler::Scheduler;
use orrery_kernel::{Boot, Clocks, Fd, Input, Kernel, Options, SyncTicket, random};

use crate::{Cause, End, Risk, Source, Spec, Turn};
use call::{Call, Halt, Result};
use process::{Id, Process, Thread};
use real::{Children, Stop, Tracee, Watchdog};
use terminal::Device;

/// A longer sleep would overflow the engine's time. The node then wakes early, and sleeps again.
const LONGEST_SLEEP: Duration = Duration::from_hours(24 * 365);

impl End {
    pub(crate) fn new(cause: Cause, reason: impl Into<String>) -> Self {
        Self { cause, reason: reason.into(), facts: vec![], handover: None }
    }
}

pub(crate) struct Tracer {
    spec: Spec,
    kernel: Kernel,
    scheduler: Scheduler,
    preemption: Preemption,
    children: Children,
    clock: clock::Clock,
    usage: limits::Usage,

    processes: BTreeMap<Id, Process>,
    threads: BTreeMap<Id, Thread>,
    last_id: Id,
    /// The process of the node's command, once it has started.
    command: Option<Id>,
    /// The processes that were asked to end, once that has happened.
    terminated: Option<Vec<Id>>,
    /// The sync of the recovered disk, for which the command waits.
    recovery: Option<SyncTicket>,
    clients: clients::Clients,

    /// What the tracer knows about each descriptor of the kernel.
    open: BTreeMap<Fd, calls::Open>,
    devices: BTreeMap<Fd, Device>,
    mappings: calls::Mappings,
    futexes: Vec<calls::FutexWait>,
    /// It decides the order in which folders are listed.
    folder_seed: u64,
    ipc: calls::Ipc,
    aio: calls::Contexts,
    /// Each with its set of signals.
    signalfds: BTreeMap<Fd, u64>,
    sigio_epoll: Option<Fd>,

    /// The thread that runs, the real thread behind it, and the call that it makes.
    running: Id,
    tracee: Tracee,
    call: Call,

    turn: Turn,
    denied: BTreeSet<String>,
    declined: BTreeMap<Risk, BTreeSet<String>>,
    handovers: handover::Handovers,
}

impl Tracer {
    /// The calling thread belongs to this machine from now on.
    pub(crate) fn new(
        mut boot: Boot,
        spec: Spec,
        layout: real::Layout,
        watchdog: Arc<Watchdog>,
    ) -> Self {
        orrery_kernel::claim_thread(boot.seed);
        let clock = clock::Clock::new(boot.clocks);
        let folder_seed = boot.seed;
        let image = boot.recovered.image.take();
        let mut kernel = boot.into_kernel(Options::traced(spec.has_short_reads));
        if let Some(image) = image {
            kernel.write_image(image);
        }
        Self {
            spec,
            recovery: kernel.begun_sync.take(),
            kernel,
            scheduler: Scheduler::new(),
            preemption: Preemption::new(),
            children: Children::new(layout, watchdog),
            clock,
            usage: limits::Usage::new(),
            processes: BTreeMap::new(),
            threads: BTreeMap::new(),
            // Programs seed their generators with their ids.
            last_id: 100 + (random() % 20_000) as Id,
            command: None,
            terminated: None,
            clients: clients::Clients::default(),
            open: BTreeMap::new(),
            devices: BTreeMap::new(),
            mappings: calls::Mappings::default(),
            futexes: vec![],
            folder_seed,
            ipc: calls::Ipc::default(),
            aio: calls::Contexts::default(),
            signalfds: BTreeMap::new(),
            sigio_epoll: None,
            running: 0,
            tracee: Tracee::default(),
            call: Call::default(),
            turn: Turn::default(),
            denied: BTreeSet::new(),
            declined: BTreeMap::new(),
            handovers: handover::Handovers::default(),
        }
    }

    pub(crate) fn turn(&mut self, clocks: Clocks, inputs: Vec<Input>, handovers: Vec<u64>) -> Turn {
        self.turn.handovers = handovers;
        if let Some(jump) = self.clock.set(clocks) {
            self.move_deadlines(jump);
        }
        self.kernel.now = clocks.monotonic;
        self.kernel.wall = clocks.wall;
        self.preemption.may_last_long = inputs.contains(&Input::LongPreemption);
        let terminates = inputs.contains(&Input::Terminate);
        for input in inputs {
            if !matches!(input, Input::Time | Input::Receipt(..)) {
                self.note_progress();
            }
            if let Input::Operation(id, request) = input {
                self.clients.add_request(id, request.into());
                self.kernel.deliver(clocks.monotonic, Input::Time);
            } else {
                self.kernel.deliver(clocks.monotonic, input);
            }
        }
        let signalled = if terminates { self.terminate() } else { Ok(()) };
        match signalled.and_then(|()| self.run_until_all_wait()) {
            Ok(()) => {
                self.turn.has_terminated = self.has_terminated();
                let sleep = |deadlines: &[Option<Duration>]| {
                    let due = deadlines.iter().flatten().min()?;
                    Some(due.saturating_sub(clocks.monotonic).min(LONGEST_SLEEP))
                };
                let timer = self.next_timer();
                let own = self.clock.end_of_boot().or(self.requests_due());
                self.turn.sleep =
                    sleep(&[timer, self.scheduler.deadline(), self.kernel.deadline(), own]);
                self.turn.program_sleep =
                    sleep(&[timer, self.scheduler.next_timeout(), self.kernel.next_alarm()]);
            }
            Err(halt) => {
                self.turn.end = Some(halt.into_end());
                self.children.kill_all();
                self.kernel.loop_back();
                self.finish_lines();
            }
        }
        for line in orrery_kernel::take_log().lines() {
            self.add_line(Source::Orrery, line.into());
        }
        self.turn.effects = self.kernel.take_effects();
        std::mem::take(&mut self.turn)
    }

    fn start_command(&mut self) -> Result {
        real::confine_this_thread().map_err(io::Error::other)?;
        self.add_system_files();
        if self.spec.isolates_client {
            self.isolate_client();
        }
        self.divide_ports();
        // Nobody types, but the input does not end: many servers would take that as the order to stop.
        let [input, _] = self.kernel.pipe()?;
        let output = self.add_terminal(Some(Source::Command));
        self.command =
            Some(self.start_process(&self.spec.command.clone(), [input, output, output])?);
        Ok(())
    }

    fn run_until_all_wait(&mut self) -> Result {
        if self.command.is_none() {
            if self.clock.end_of_boot().is_some() || self.terminated.is_some() {
                return Ok(());
            }
            if self.recovery.is_some_and(|sync| self.kernel.sync_result(sync).is_none()) {
                return Ok(());
            }
            self.start_command()?;
        }
        loop {
            self.assign_requests()?;
            self.fire_timers()?;
            self.complete_requests();
            self.feed_clients();
            self.kernel.loop_back();
            self.send_sigio()?;
            self.scheduler.apply_signals(&mut self.kernel);
            match self.scheduler.choose(self.kernel.now) {
                Some(thread) => self.run_thread(thread)?,
                None if self.wake_busy_threads() => {}
                None => break,
            }
        }
        self.note_rest();
        self.turn.busy_thread = self.busy_thread();
        self.turn.hangs = self.describe_hangs();
        self.write_back_named()
    }

    fn switch_to(&mut self, id: Id) {
        self.running = id;
        self.tracee = self.thread().tracee;
        self.kernel.process = self.thread().process;
        let is_isolated = self.process().is_isolated;
        self.set_isolated(is_isolated);
    }

    fn thread(&mut self) -> &mut Thread {
        self.threads.get_mut(&self.running).expect("a thread that has ended does not run")
    }

    fn process(&mut self) -> &mut Process {
        self.processes.get_mut(&self.kernel.process).expect("a running thread has its process")
    }

    /// Runs a thread until it waits, is preempted, or ends.
    fn run_thread(&mut self, id: Id) -> Result {
        self.scheduler.resume(id);
        self.switch_to(id);
        self.thread().pace.resume();
        if let Some(call) = self.thread().call.take() {
            self.attempt(call)?;
        }
        while self.scheduler.is_woken(id) {
            self.step()?;
        }
        Ok(())
    }

    /// Runs the thread to its next stop, and handles that.
    fn step(&mut self) -> Result {
        self.check_limits()?;
        let signal = self.prepare_signal()?;
        if !self.threads.contains_key(&self.running) {
            return Ok(());
        }
        self.clock.publish(self.kernel.process, self.tracee);
        let Some(stop) = self.run_to_stop(signal)? else { return Ok(()) };
        match stop {
            Stop::Call => self.attempt(Call::new(self.tracee.registers()?)),
            Stop::Signal(libc::SIGSEGV) if self.emulate_instruction()? => Ok(()),
            Stop::Signal(fault) => self.handle_fault(fault),
            Stop::Ended(status) if libc::WTERMSIG(status) == libc::SIGSYS => {
                Err(self.refusal("made a system call of 32 bits"))
            }
            // Linux skips the handler of a fault that is blocked, or that has no room on the stack.
            Stop::Ended(status) if status != libc::SIGKILL => {
                self.end_process(self.kernel.process, libc::WTERMSIG(status))
            }
            _ => Err(Halt::Error(libc::ESRCH)),
        }
    }

    /// Whether a signal from outside has stopped the thread, usually that of the watchdog.
    fn is_interruption(&self, stop: Stop) -> Result<bool> {
        Ok(match stop {
            Stop::Signal(
                libc::SIGSEGV | libc::SIGBUS | libc::SIGILL | libc::SIGFPE | libc::SIGTRAP,
            ) => {
                let [_, _, code, ..] = self.tracee.signal_info()?;
                code <= libc::SI_USER
            }
            Stop::Signal(_) => true,
            _ => false,
        })
    }

    /// Ends the machine, because the running program has done something that is not simulated, and that no Linux would decline.
    fn refusal(&mut self, action: &str) -> Halt {
        End::new(
            Cause::NotSimulated,
            format!("{} {action}, which is not simulated", self.process().name),
        )
        .into()
    }

    /// Notes an error that the program would not get on a real machine.
    fn note_denial(&mut self, action: &str) {
        let text = format!("{} {action}", self.process().name);
        self.note_hidden_error(text);
    }

    /// Notes an error that can keep a program from working, and that it may not report.
    fn note_hidden_error(&mut self, text: String) {
        const MAX_ERRORS: usize = 100;
        if self.denied.len() < MAX_ERRORS && self.denied.insert(text.clone()) {
            self.turn.denied.push(text);
        }
    }
}
