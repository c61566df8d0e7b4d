//! A program as a [`Node`]: each handler is one turn of the node's thread or process.

use std::marker::PhantomData;
use std::ops::Deref;
use std::panic::AssertUnwindSafe;
use std::sync::{LazyLock, Mutex, PoisonError};

use orrery_kernel::driver::{self, Driver, Rules};
use orrery_kernel::wire::{Packet, Wake, Wire};
use orrery_kernel::{Input, crash, label};
use orrery_sim::journal::{Damaged, DiskError};
use orrery_sim::{Context, Labelled, Node, NodeId, OperationId, Position, Start};
use serde::{Serialize, Serializer};

use crate::runner::{Failure, Placement, Runner, Turn};
use crate::runtime::OwnThread;
use crate::{App, FileSystem};

type WireOf<A> = Wire<<A as App>::Config, <A as App>::Operation, <A as App>::Output>;
type Ctx<'a, A> = Context<'a, WireOf<A>>;

/// One start of an [`App`], up to its crash. It dereferences to the app's [`View`](App::View).
pub struct Process<A: App, P = OwnThread> {
    /// The lock lets a shared node ask about its threads.
    runner: Mutex<Box<dyn Runner>>,
    placement: PhantomData<fn() -> P>,
    view: A::View,
    printed: String,
    driver: AssertUnwindSafe<Driver>,
    /// The view after the last turn, while a sync blocks the node.
    hidden_view: Option<A::View>,
}

impl<A: App, P> Process<A, P> {
    fn turn(&mut self, input: Input, ctx: &mut Ctx<'_, A>) {
        self.printed.clear();
        let Some(inputs) = self.driver.begin_turn(input, ctx) else { return };
        self.reveal_view();
        let runner = self.runner.get_mut().unwrap_or_else(PoisonError::into_inner);
        let Turn { effects, sleep, program_sleep, view, printed } =
            or_fail(runner.turn(driver::clocks(ctx), inputs));
        self.printed = printed;
        self.driver.end_turn(effects, sleep, program_sleep, ctx);
        self.hidden_view = view.and_then(|view| view.downcast().ok()).map(|view| *view);
        if !self.driver.is_blocked() {
            self.reveal_view();
        }
    }

    fn reveal_view(&mut self) {
        if let Some(view) = self.hidden_view.take() {
            self.view = view;
        }
    }
}

/// Fails the run with the error. `panic!` would add this place to the message.
fn or_fail<T>(result: Result<T, impl Into<Failure>>) -> T {
    result.unwrap_or_else(|failure| failure.into().0.raise())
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
        let rules = Rules {
            file_system: match A::FILE_SYSTEM {
                FileSystem::Posix => crash::FileSystem::Posix,
                FileSystem::Ext4 => crash::FileSystem::Ext4,
            },
            is_like_linux: P::IS_LIKE_LINUX,
            has_threads: P::HAS_THREADS,
            handles_disk_errors: A::HANDLES_DISK_ERRORS,
        };
        let (driver, boot) = Driver::start(&start, rules, ctx);
        let losses = boot.recovered.losses.clone();
        let mut process = Self {
            runner: Mutex::new(or_fail(P::start(boot, start.config))),
            placement: PhantomData,
            view: A::View::default(),
            printed: String::new(),
            driver: AssertUnwindSafe(driver),
            hidden_view: None,
        };
        process.turn(Input::Time, ctx);
        process.printed.insert_str(0, &losses);
        process
    }

    fn on_message(&mut self, from: NodeId, packet: Packet, ctx: &mut Ctx<'_, A>) {
        self.turn(Input::Packet(from, packet), ctx);
    }

    fn on_timer(&mut self, _: Wake, ctx: &mut Ctx<'_, A>) {
        let input = self.driver.on_timer();
        self.turn(input, ctx);
    }

    fn on_operation(&mut self, id: OperationId, operation: A::Operation, ctx: &mut Ctx<'_, A>) {
        self.turn(driver::operation(id, operation, ctx), ctx);
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Ctx<'_, A>) {
        if let Some(input) = self.driver.on_synced(through, ctx) {
            self.turn(input, ctx);
        }
    }

    fn on_sync_failed(&mut self, through: Position, error: DiskError, ctx: &mut Ctx<'_, A>) {
        if let Some(input) = self.driver.on_sync_failed(through, error, ctx) {
            self.turn(input, ctx);
        }
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Ctx<'_, A>) {
        self.turn(Input::Connected(peer), ctx);
    }

    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Ctx<'_, A>) {
        self.turn(Input::Disconnected(peer), ctx);
    }

    fn recovers_from(_: &A::Config, damage: &[Damaged]) -> bool {
        driver::recovers_from(damage)
    }

    fn is_datagram(_: &A::Config, packet: &Packet) -> bool {
        packet.is_datagram()
    }

    fn stream_of(_: &A::Config, packet: &Packet) -> Option<u64> {
        packet.stream()
    }

    fn crash_message(&self) -> Option<Packet> {
        self.driver.crash_message()
    }

    fn keeps_unsynced_writes(&self) -> bool {
        self.driver.keeps_unsynced_writes()
    }

    fn crash_probe(&self) -> Option<&'static str> {
        self.driver.crash_probe()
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

#[cfg(test)]
mod tests {
    use orrery_kernel::driver::probes;
    use orrery_run::protocol::kernel as harness;

    #[test]
    fn the_kernel_has_the_probes_at_which_the_harness_aims() {
        assert_eq!(probes::DISK_CHANGE, harness::DISK_CHANGE);
        assert_eq!(probes::RARE_DISK_CHANGE, harness::RARE_DISK_CHANGE);
        assert_eq!(probes::SYNCED_CRASH, harness::SYNCED_CRASH);
        assert_eq!(probes::UNSYNCED_KILL, harness::UNSYNCED_KILL);
        assert_eq!(probes::UNSYNCED_POWER_FAILURE, harness::UNSYNCED_POWER_FAILURE);
        assert_eq!(probes::LONG_PREEMPTION.name, harness::LONG_PREEMPTION.name);
    }
}
