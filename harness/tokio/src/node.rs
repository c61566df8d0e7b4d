//! A program as a [`Node`]: each handler is one turn of the node's thread or process.

use std::marker::PhantomData;
use std::ops::Deref;
use std::panic::AssertUnwindSafe;
use std::sync::{LazyLock, Mutex, PoisonError};

use orrery::harness::property::kernel::{
    DISK_CHANGE, LONG_PREEMPTION, RARE_DISK_CHANGE, SYNCED_CRASH, UNSYNCED_KILL,
    UNSYNCED_POWER_FAILURE,
};
use orrery::sim::erased::AnyData;
use orrery::sim::journal::{Damaged, DiskError};
use orrery::sim::ledger::Family;
use orrery::sim::{
    Context, Duration, Ending, Labelled, LocalTime, Node, NodeId, OperationId, Position, Start,
};
use orrery_seal::Clocks;
use serde::{Serialize, Serializer};

use crate::kernel::{self, Effect, Input};
use crate::runner::{Boot, Failure, Placement, Runner, Turn};
use crate::runtime::OwnThread;
use crate::wire::{Packet, Record, Scope, Wake, Wire};
use crate::{App, FileSystem, label};

/// What `Instant` reads at the start of a run, in seconds. Programs subtract from it.
const UPTIME: u64 = 1_000_000_000;
/// What `SystemTime` reads then: the beginning of 2026.
const DATE: u64 = 1_767_225_600;

type WireOf<A> = Wire<<A as App>::Config, <A as App>::Operation, <A as App>::Output>;
type Ctx<'a, A> = Context<'a, WireOf<A>>;

/// One start of an [`App`], up to its crash. It dereferences to the app's [`View`](App::View).
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Process<A: App, P = OwnThread> {
    /// The lock lets a shared node ask about its threads.
    runner: Mutex<Box<dyn Runner>>,
    placement: PhantomData<fn() -> P>,
    view: A::View,
    printed: String,
    /// When the node's timer is due.
    deadline: Option<LocalTime>,
    /// Whether a crash ends only the process, so that its peers are told.
    machine_survives: bool,
    /// Whether its files are in the page cache. The program's journal bypasses that.
    has_cache: bool,
    /// See [`Boot::is_revised`].
    is_revised: bool,
    /// What the kernel was last told.
    is_disk_full: bool,
    /// The program's last change of the disk, if no sync has followed it.
    unsynced: Option<Position>,
    blocked: Option<Blocked<A::View>>,
    /// What has arrived while it was blocked.
    inputs: AssertUnwindSafe<Vec<Input>>,
}

/// A sync that blocks the node. Its call has returned at once, so what followed it stays hidden until the disk answers. The engine
/// holds back messages, answers and writes.
struct Blocked<V> {
    until: Position,
    view: Option<V>,
    stops: bool,
}

impl<A: App, P> Process<A, P> {
    fn turn(&mut self, input: Input, ctx: &mut Ctx<'_, A>) {
        self.printed.clear();
        self.inputs.push(input);
        if self.blocked.is_none() {
            self.run(ctx);
        }
    }

    fn stop(&mut self, ctx: &mut Ctx<'_, A>) {
        self.machine_survives = true;
        ctx.stop();
    }

    /// Tells the kernel of the faults that show in its calls.
    fn pass_on_faults(&mut self, ctx: &mut Ctx<'_, A>) {
        if A::HANDLES_DISK_ERRORS && ctx.is_disk_full() != self.is_disk_full {
            self.is_disk_full = !self.is_disk_full;
            self.inputs.push(Input::DiskFull(self.is_disk_full));
        }
        if ctx.groups().tolerates(ctx.id(), Family::Pause) && ctx.buggify(LONG_PREEMPTION) {
            self.inputs.push(Input::LongPreemption);
        }
    }

    fn run(&mut self, ctx: &mut Ctx<'_, A>) {
        if self.is_revised {
            self.pass_on_faults(ctx);
        }
        let runner = self.runner.get_mut().unwrap_or_else(PoisonError::into_inner);
        let inputs = std::mem::take(&mut *self.inputs);
        let Turn { effects, sleep, view, printed } = or_fail(runner.turn(clocks(ctx), inputs));
        self.printed = printed;
        for effect in effects {
            let is_last = matches!(effect, Effect::Stop);
            self.carry_out(effect, ctx);
            if is_last {
                break;
            }
        }
        let view = view.and_then(|view| view.downcast().ok()).map(|view| *view);
        if let Some(blocked) = &mut self.blocked {
            blocked.view = view;
            return;
        }
        if let Some(view) = view {
            self.view = view;
        }
        let sleep = sleep.map(|sleep| Duration::from_nanos(sleep.as_nanos() as u64));
        let deadline = sleep.map(|sleep| ctx.now() + sleep);
        if deadline != std::mem::replace(&mut self.deadline, deadline) {
            match sleep {
                Some(sleep) => ctx.set_timer(Wake::Wake, sleep),
                None => ctx.cancel_timer(Wake::Wake),
            }
        }
    }

    fn carry_out(&mut self, effect: Effect, ctx: &mut Ctx<'_, A>) {
        match effect {
            Effect::Send(to, packet) => ctx.send(to, packet),
            Effect::Append(record) => {
                self.has_cache |= is_of_file(&record);
                let is_sync = matches!(record, Record::Flush { .. });
                let position = ctx.append(record);
                if self.is_revised && !is_sync {
                    self.unsynced = Some(position);
                    ctx.probe(DISK_CHANGE);
                }
            }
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
                self.blocked = Some(Blocked { until, view: None, stops: false });
            }
            Effect::Stop => match &mut self.blocked {
                Some(blocked) => blocked.stops = true,
                None => self.stop(ctx),
            },
        }
    }
}

/// Fails the run with the error. `panic!` would add this place to the message.
fn or_fail<T>(result: Result<T, impl Into<Failure>>) -> T {
    result.unwrap_or_else(|failure| failure.into().0.raise())
}

const fn is_of_file(record: &Record) -> bool {
    !matches!(record, Record::Entry(_))
}

fn clocks<P: orrery::sim::Protocol>(ctx: &Context<'_, P>) -> Clocks {
    let after = |seconds: u64, nanos| {
        std::time::Duration::from_nanos((seconds * 1_000_000_000).saturating_add_signed(nanos))
    };
    Clocks::new(after(UPTIME, ctx.now().as_nanos()), after(DATE, ctx.wall_clock().as_nanos()))
}

/// Panics if the seal does not work on a system where it should.
fn check_seal() {
    static WORKS: LazyLock<bool> = LazyLock::new(orrery_seal::works);
    assert!(
        *WORKS || !cfg!(sealed),
        "orrery-seal cannot replace `getrandom` and `clock_gettime` in this program, so runs would not repeat: \
        link the C library dynamically, and leave out other crates that replace these functions"
    );
}

impl<A: App, P: Placement<A>> Node for Process<A, P> {
    type Protocol = WireOf<A>;

    fn on_start(start: Start<'_, WireOf<A>>, ctx: &mut Ctx<'_, A>) -> Self {
        check_seal();
        let Start { id, config, incarnation, journal } = start;
        let seed = ctx.below(u64::MAX);
        // Revision 0 knows only the rules of POSIX.
        let is_revised =
            P::IS_REVISED && (ctx.has_kernel_revision(1) || A::FILE_SYSTEM != FileSystem::Posix);
        let below = &mut |bound| ctx.below(bound);
        let recovered = if is_revised {
            kernel::crash::recover(journal, A::FILE_SYSTEM, below)
        } else {
            kernel::recover(journal, P::IS_LIKE_LINUX, below)
        };
        let losses = recovered.losses.clone();
        let boot = Boot {
            id,
            node_count: ctx.node_count(),
            groups: ctx.groups().clone(),
            incarnation,
            seed,
            clocks: clocks(ctx),
            recovered,
            written: journal.written(),
            is_revised,
        };
        let mut process = Self {
            runner: Mutex::new(or_fail(P::start(boot, config))),
            placement: PhantomData,
            view: A::View::default(),
            printed: String::new(),
            deadline: None,
            machine_survives: ctx.below(2) == 0,
            has_cache: journal.as_written().any(is_of_file),
            is_revised,
            is_disk_full: false,
            unsynced: None,
            blocked: None,
            inputs: AssertUnwindSafe(vec![]),
        };
        process.turn(Input::Time, ctx);
        process.printed.insert_str(0, &losses);
        process
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, ctx: &mut Ctx<'_, A>) {
        self.turn(Input::Packet(from, packet), ctx);
    }

    fn on_timer(&mut self, _: Wake, ctx: &mut Ctx<'_, A>) {
        self.deadline = None;
        self.turn(Input::Time, ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: A::Operation, ctx: &mut Ctx<'_, A>) {
        // The program cannot recognize a retry of the test's client, and would execute it again.
        let is_first = ctx.is_first_attempt();
        let input =
            if is_first { Input::Operation(id, AnyData::new(operation)) } else { Input::Time };
        self.turn(input, ctx);
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Ctx<'_, A>) {
        self.unsynced.take_if(|position| *position <= through);
        if let Some(blocked) = self.blocked.take_if(|blocked| blocked.until <= through) {
            if blocked.stops {
                return self.stop(ctx);
            }
            if let Some(view) = blocked.view {
                self.view = view;
            }
        }
        self.turn(Input::Synced(through, Ok(())), ctx);
    }

    fn on_sync_failed(&mut self, through: Position, error: DiskError, ctx: &mut Ctx<'_, A>) {
        if self.is_revised {
            return self.turn(Input::Synced(through, Err(error)), ctx);
        }
        self.has_cache = false;
        if A::HANDLES_DISK_ERRORS && self.blocked.is_none() {
            self.turn(Input::Synced(through, Err(error)), ctx);
        } else {
            self.stop(ctx);
        }
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Ctx<'_, A>) {
        self.turn(Input::Connected(peer), ctx);
    }

    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Ctx<'_, A>) {
        self.turn(Input::Disconnected(peer), ctx);
    }

    fn recovers_from(_: &A::Config, damage: &[Damaged]) -> bool {
        damage.iter().all(|place| place.damage.is_of_crash())
    }

    fn is_datagram(_: &A::Config, packet: &Packet) -> bool {
        matches!(packet, Packet::Datagram { .. } | Packet::Reset { flow: Scope::Port { .. } })
    }

    fn stream_of(_: &A::Config, packet: &Packet) -> Option<u64> {
        packet.stream()
    }

    fn crash_message(&self) -> Option<Packet> {
        self.machine_survives.then_some(Packet::Reset { flow: Scope::Process })
    }

    fn keeps_unsynced_writes(&self) -> bool {
        self.machine_survives && self.has_cache
    }

    fn crash_probe(&self) -> Option<&'static str> {
        match self.unsynced {
            _ if !self.is_revised => None,
            None => Some(SYNCED_CRASH),
            Some(_) if self.keeps_unsynced_writes() => Some(UNSYNCED_KILL),
            Some(_) => Some(UNSYNCED_POWER_FAILURE),
        }
    }

    fn thread_waits(&self) -> Vec<String> {
        self.runner.lock().unwrap_or_else(PoisonError::into_inner).thread_waits()
    }

    fn role(&self) -> &'static str {
        A::role(&self.view)
    }

    fn epoch(&self) -> u64 {
        A::epoch(&self.view)
    }

    fn label(data: Labelled<'_, WireOf<A>>) -> Option<String> {
        match data {
            Labelled::Message(packet) => Some(label::packet(packet, A::label)),
            Labelled::Record(record) => Some(label::record(record)),
            _ => None,
        }
    }

    fn printed(&self) -> &str {
        &self.printed
    }
}

impl<A: App, P> Deref for Process<A, P> {
    type Target = A::View;

    fn deref(&self) -> &A::View {
        &self.view
    }
}

impl<A: App, P> Serialize for Process<A, P> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.view.serialize(serializer)
    }
}
