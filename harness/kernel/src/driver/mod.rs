//! The engine's side of a node that has a kernel.
//!
//! Each handler of the node makes an [`Input`], and passes it to [`Driver::begin_turn`]. The front end then runs the program until all
//! of it waits, and [`Driver::end_turn`] carries out what it did.

pub mod probes;

use std::collections::BTreeMap;

use orrery_sim::erased::AnyData;
use orrery_sim::journal::{Damaged, DiskError};
use orrery_sim::ledger::Family;
use orrery_sim::{
    Context, Data, Duration, Ending, LocalTime, NodeId, OperationId, Position, Protocol, Start,
};

use crate::crash::{self, FileSystem};
use crate::mounts::Mount;
use crate::wire::{Packet, Record, Scope, Wake};
use crate::{Boot, Clocks, Effect, Input, Receipt, earlier, recovery};
use probes::{
    DISK_CHANGE, LONG_PREEMPTION, RARE_DISK_CHANGE, SYNCED_CRASH, UNSYNCED_KILL,
    UNSYNCED_POWER_FAILURE,
};

/// What `Instant` reads at the start of a run, in seconds. Programs subtract from it.
const UPTIME: u64 = 1_000_000_000;
/// What `SystemTime` reads then: the beginning of 2026.
const DATE: u64 = 1_767_225_600;
/// The initial timeout of TCP (RFC 6298, section 2.1).
const RETRY: std::time::Duration = std::time::Duration::from_secs(1);

/// A protocol that carries the packets and records of a kernel.
pub trait Carrier: Protocol<Message = Packet, Timer = Wake, Record = Record> {}

impl<P: Protocol<Message = Packet, Timer = Wake, Record = Record>> Carrier for P {}

/// How the disk of a node fails. See [`Options`](crate::Options) and [`Boot`].
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    pub file_system: FileSystem,
    pub is_like_linux: bool,
    /// Only a node with threads is preempted, and goes on during a sync. So only its crashes can be aimed between two calls.
    pub has_threads: bool,
    pub handles_disk_errors: bool,
}

impl Rules {
    pub const fn traced(file_system: FileSystem) -> Self {
        Self { file_system, is_like_linux: true, has_threads: true, handles_disk_errors: false }
    }
}

/// One start of a node, up to its crash.
#[derive(Clone, Debug)]
pub struct Driver {
    rules: Rules,
    /// When the node's timer is due.
    deadline: Option<LocalTime>,
    /// When the program's earliest timer is due.
    program_deadline: Option<LocalTime>,
    /// Whether a crash ends only the process, so that its peers are told.
    machine_survives: bool,
    /// Whether its files are in the page cache. The program's journal bypasses that.
    has_cache: bool,
    incarnation: u32,
    /// The peers whose processes may be gone, and whether the kernel believes that their machines answer.
    killed: BTreeMap<NodeId, bool>,
    /// What the kernel was last told.
    is_disk_full: bool,
    /// The program's last change of the disk, if no sync has followed it.
    unsynced: Option<Position>,
    blocked: Option<Blocked>,
    /// What has arrived while it was blocked.
    inputs: Vec<Input>,
}

/// A sync that blocks the node. Its call has returned at once, so what followed it stays hidden until the disk answers. The engine
/// holds back messages, answers and writes.
#[derive(Clone, Debug)]
struct Blocked {
    until: Position,
    stops: bool,
}

const fn simulated(duration: std::time::Duration) -> Duration {
    Duration::from_nanos(duration.as_nanos() as u64)
}

impl Driver {
    /// Recovers the disk. The first turn follows, with [`Input::Time`].
    pub fn start<P: Carrier>(
        start: &Start<'_, P>,
        rules: Rules,
        ctx: &mut Context<'_, P>,
    ) -> (Self, Boot) {
        let Start { id, incarnation, journal, .. } = *start;
        let seed = ctx.below(u64::MAX);
        let below = &mut |bound| ctx.below(bound);
        let recovered = if rules.is_like_linux {
            crash::recover(journal, rules.file_system, below)
        } else {
            recovery::recover(journal, below)
        };
        ctx.use_receipts();
        let boot = Boot {
            id,
            node_count: ctx.node_count(),
            groups: ctx.groups().clone(),
            incarnation,
            seed,
            clocks: clocks(ctx),
            recovered,
            written: journal.written(),
        };
        let driver = Self {
            rules,
            deadline: None,
            program_deadline: None,
            machine_survives: ctx.below(2) == 0,
            has_cache: journal.as_written().any(is_of_file),
            incarnation,
            killed: NodeId::all(ctx.node_count()).map(|peer| (peer, false)).collect(),
            is_disk_full: false,
            unsynced: None,
            blocked: None,
            inputs: vec![],
        };
        (driver, boot)
    }

    /// Decides whether a crash ends only the processes, in place of the seed.
    pub const fn set_machine_survives(&mut self, survives: bool) {
        self.machine_survives = survives;
    }

    /// The inputs for the program. `None` while the node [is blocked](Self::is_blocked).
    pub fn begin_turn(
        &mut self,
        input: Input,
        ctx: &mut Context<'_, impl Carrier>,
    ) -> Option<Vec<Input>> {
        while let Some((peer, words)) = ctx.take_receipt() {
            self.inputs.push(Input::Receipt(peer, Receipt::from_words(words)));
        }
        if let Input::Packet(peer, Packet::Reset { flow: Scope::Start(_) }) = input {
            self.killed.insert(peer, false);
        }
        self.inputs.push(input);
        self.pass_on_refusals(ctx);
        if self.is_blocked() {
            return None;
        }
        if self.rules.has_threads {
            self.pass_on_faults(ctx);
        }
        Some(std::mem::take(&mut self.inputs))
    }

    /// Carries out the effects, and sets the timer. An answer must hold the protocol's output.
    ///
    /// `sleep` is the time until the next timer of the program or its kernel, and `program_sleep` counts only the program.
    pub fn end_turn(
        &mut self,
        effects: Vec<Effect>,
        sleep: Option<std::time::Duration>,
        program_sleep: Option<std::time::Duration>,
        ctx: &mut Context<'_, impl Carrier>,
    ) {
        for effect in effects {
            let is_last = matches!(effect, Effect::Stop);
            self.carry_out(effect, ctx);
            if is_last {
                break;
            }
        }
        if self.is_blocked() {
            return;
        }
        self.report_program_timer(program_sleep.map(simulated), ctx);
        // No event tells this node when it reaches the machine of a killed peer again.
        let is_cut_off = self.killed.values().any(|refuses| !refuses);
        let sleep = earlier(sleep, is_cut_off.then_some(RETRY)).map(simulated);
        let deadline = sleep.map(|sleep| ctx.now() + sleep);
        if deadline != std::mem::replace(&mut self.deadline, deadline) {
            match sleep {
                Some(sleep) => ctx.set_timer(Wake::Wake, sleep),
                None => ctx.cancel_timer(Wake::Wake),
            }
        }
    }

    fn report_program_timer(
        &mut self,
        sleep: Option<Duration>,
        ctx: &mut Context<'_, impl Carrier>,
    ) {
        let deadline = sleep.map(|sleep| ctx.now() + sleep);
        let is_new = deadline != std::mem::replace(&mut self.program_deadline, deadline);
        ctx.report_program_timer(sleep.filter(|_| is_new));
    }

    /// Whether it waits in a sync. A node with threads never does.
    pub const fn is_blocked(&self) -> bool {
        self.blocked.is_some()
    }

    pub fn stop(&mut self, ctx: &mut Context<'_, impl Carrier>) {
        self.machine_survives = true;
        ctx.stop();
    }

    /// Kills the processes, and starts them again after `delay`.
    pub fn stop_for(&mut self, delay: Duration, ctx: &mut Context<'_, impl Carrier>) {
        self.machine_survives = true;
        ctx.stop_for(delay);
    }

    /// The engine calls no handler of a killed node. So its peers answer for its machine, while they reach that.
    fn pass_on_refusals(&mut self, ctx: &Context<'_, impl Carrier>) {
        self.killed.retain(|peer, believed| {
            let is_killed = ctx.is_killed(*peer);
            let refuses = is_killed && ctx.reaches(*peer);
            if std::mem::replace(believed, refuses) != refuses {
                self.inputs.push(Input::Refuses(*peer, refuses));
            }
            is_killed
        });
    }

    /// Tells the kernel of the faults that show in its calls.
    fn pass_on_faults(&mut self, ctx: &mut Context<'_, impl Carrier>) {
        if self.rules.handles_disk_errors && ctx.is_disk_full() != self.is_disk_full {
            self.is_disk_full = !self.is_disk_full;
            self.inputs.push(Input::DiskFull(self.is_disk_full));
        }
        if ctx.groups().tolerates(ctx.id(), Family::Pause) && ctx.buggify(LONG_PREEMPTION) {
            self.inputs.push(Input::LongPreemption);
        }
    }

    fn carry_out(&mut self, effect: Effect, ctx: &mut Context<'_, impl Carrier>) {
        match effect {
            Effect::Send(to, packet) => ctx.send(to, packet),
            Effect::Append(record) => {
                self.has_cache |= is_of_file(&record);
                let is_sync = record.is_sync();
                let is_on_disk = Mount::of_record(&record).is_durable();
                let position = ctx.append(record);
                if self.rules.has_threads && is_on_disk && !is_sync {
                    self.unsynced = Some(position);
                    ctx.probe(DISK_CHANGE);
                }
            }
            Effect::Receipt(to, receipt) => ctx.send_receipt(to, receipt.to_words()),
            Effect::RareChange => ctx.probe(RARE_DISK_CHANGE),
            Effect::Checkpoint(records) => drop(ctx.checkpoint(records)),
            // Other tasks go on meanwhile. So a message that is sent too early shows as a bug.
            Effect::Sync => ctx.sync_in_background(),
            Effect::Answer(id, Ending::Ok(output)) => ctx.complete(id, output.into()),
            Effect::Answer(id, Ending::Fail) => ctx.fail(id),
            Effect::Answer(id, Ending::Unknown) => ctx.give_up(id),
            Effect::Answer(id, Ending::Elsewhere(to)) => ctx.redirect(id, to),
            Effect::Answer(id, Ending::HandedOver(to)) => ctx.hand_over(id, to),
            Effect::BlockingSync(until) => {
                ctx.sync();
                self.blocked = Some(Blocked { until, stops: false });
            }
            Effect::Stop => match &mut self.blocked {
                Some(blocked) => blocked.stops = true,
                None => self.stop(ctx),
            },
        }
    }

    pub const fn on_timer(&mut self) -> Input {
        self.deadline = None;
        Input::Time
    }

    /// `None` if the node has stopped.
    pub fn on_synced(
        &mut self,
        through: Position,
        ctx: &mut Context<'_, impl Carrier>,
    ) -> Option<Input> {
        self.unsynced.take_if(|position| *position <= through);
        if let Some(blocked) = self.blocked.take_if(|blocked| blocked.until <= through)
            && blocked.stops
        {
            self.stop(ctx);
            return None;
        }
        Some(Input::Synced(through, Ok(())))
    }

    /// `None` if the node has stopped.
    pub fn on_sync_failed(
        &mut self,
        through: Position,
        error: DiskError,
        ctx: &mut Context<'_, impl Carrier>,
    ) -> Option<Input> {
        // A blocking sync has returned already, so the program cannot get its error.
        let must_stop = self.is_blocked() || !self.rules.handles_disk_errors;
        if !self.rules.is_like_linux || self.is_blocked() {
            // The kernel does not record this failure, so the page cache would count as synced.
            self.has_cache = false;
            if must_stop {
                self.stop(ctx);
                return None;
            }
        }
        Some(Input::Synced(through, Err(error)))
    }

    pub fn crash_message(&self) -> Option<Packet> {
        let flow = Scope::Start(self.incarnation);
        self.machine_survives.then_some(Packet::Reset { flow })
    }

    pub fn keeps_unsynced_writes(&self) -> bool {
        self.machine_survives && self.has_cache
    }

    pub fn crash_probe(&self) -> Option<&'static str> {
        match self.unsynced {
            _ if !self.rules.has_threads => None,
            None => Some(SYNCED_CRASH),
            Some(_) if self.keeps_unsynced_writes() => Some(UNSYNCED_KILL),
            Some(_) => Some(UNSYNCED_POWER_FAILURE),
        }
    }
}

/// The input for an operation. The program cannot recognize a retry of the test's client, and would execute it again.
pub fn operation(
    id: OperationId,
    operation: impl Data,
    ctx: &mut Context<'_, impl Carrier>,
) -> Input {
    if ctx.is_first_attempt() { Input::Operation(id, AnyData::new(operation)) } else { Input::Time }
}

pub fn recovers_from(damage: &[Damaged]) -> bool {
    damage.iter().all(|place| place.damage.is_of_crash())
}

const fn is_of_file(record: &Record) -> bool {
    !matches!(record, Record::Entry(_))
}

pub fn clocks<P: Protocol>(ctx: &Context<'_, P>) -> Clocks {
    let after = |seconds: u64, nanos| {
        std::time::Duration::from_nanos((seconds * 1_000_000_000).saturating_add_signed(nanos))
    };
    Clocks::new(after(UPTIME, ctx.now().as_nanos()), after(DATE, ctx.wall_clock().as_nanos()))
}
