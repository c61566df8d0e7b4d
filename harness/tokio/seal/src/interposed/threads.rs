//! The start and the end of threads. They are real ones, but each waits at its gate unless the scheduler has chosen it.

use std::cell::Cell;
use std::io::Result;
use std::ptr::{dangling, null};
use std::sync::atomic::{AtomicI32, AtomicU32, Ordering::SeqCst};
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use libc::*;

use super::convert::{Failure, failed};
use crate::scheduler::{Gate, Scheduler};
use crate::system::{Refused, SYSTEM, bypass};
use crate::template::signals;

/// How often the C library calls the destructors of keys: `PTHREAD_DESTRUCTOR_ITERATIONS`.
const DESTRUCTOR_ROUNDS: u8 = 4;

/// `pthread_exit` unwinds through it.
type Routine = unsafe extern "C-unwind" fn(*mut c_void) -> *mut c_void;

/// A thread that has ended for the scheduler, but for which the C library may still be freeing memory. Otherwise 0.
static LEAVING: AtomicI32 = AtomicI32::new(0);

/// The key whose destructor ends a thread.
static END: LazyLock<pthread_key_t> = LazyLock::new(|| {
    let mut key = 0;
    // SAFETY: The pointer is to a local, and `end` accepts any value.
    let error = unsafe { pthread_key_create(&raw mut key, Some(end)) };
    assert_eq!(error, 0, "the process has no key left for threads");
    key
});

pub(super) fn scheduler() -> Option<&'static dyn Scheduler> {
    SYSTEM.get()?.scheduler()
}

/// Calls the scheduler. Only a failure changes `errno`.
pub(super) fn answer<T: Failure>(call: impl FnOnce() -> Result<T>) -> T {
    // SAFETY: Each thread has an `errno` for all of its life.
    let before = unsafe { __errno_location().read() };
    super::spinning::note_call();
    match bypass(call) {
        Ok(result) => {
            // SAFETY: As above.
            unsafe { __errno_location().write(before) };
            result
        }
        Err(error) => failed(error.raw_os_error().unwrap_or(EIO)),
    }
}

/// The states of a gate.
const CLOSED: u32 = 0;
const OPEN: u32 = 1;
const VISITED: u32 = 2;

/// The call of the present [visit](Gate::visit), and where the visitor waits for its end.
static VISIT: Mutex<fn()> = Mutex::new(|| {});
static VISITOR: Futex = Futex(AtomicU32::new(CLOSED));

/// A gate. `Thread::park` would take a token that belongs to the program.
#[derive(Default)]
pub(crate) struct Futex(AtomicU32);

impl Futex {
    fn call(&self, command: c_int, value: u32) {
        // SAFETY: The word is borrowed, and waiting or waking only reads it.
        unsafe {
            syscall(
                SYS_futex,
                self.0.as_ptr(),
                command | FUTEX_PRIVATE_FLAG,
                value,
                null::<timespec>(),
            )
        };
    }

    fn set(&self, state: u32) {
        self.0.store(state, SeqCst);
        self.call(FUTEX_WAKE, 1);
    }

    fn wait_until_open(&self) {
        loop {
            match self.0.swap(CLOSED, SeqCst) {
                CLOSED => self.call(FUTEX_WAIT, CLOSED),
                VISITED => {
                    let call = *VISIT.lock().unwrap_or_else(PoisonError::into_inner);
                    call();
                    VISITOR.open();
                }
                _ => return,
            }
        }
    }
}

impl Gate for Futex {
    fn open(&self) {
        self.set(OPEN);
    }

    fn visit(&self, call: fn()) {
        *VISIT.lock().unwrap_or_else(PoisonError::into_inner) = call;
        self.set(VISITED);
        VISITOR.wait_until_open();
    }

    fn pass(&self) {
        self.wait_until_open();
        signals::note_running();
        // Addresses repeat only if no two threads use the allocator at once.
        let leaving = LEAVING.swap(0, SeqCst);
        // SAFETY: The signal 0 only asks whether the thread exists.
        while leaving != 0 && unsafe { syscall(SYS_tgkill, getpid(), leaving, 0) } == 0 {
            std::thread::sleep(std::time::Duration::from_micros(1));
        }
    }
}

struct Launch {
    scheduler: &'static dyn Scheduler,
    gate: Arc<Futex>,
    routine: Routine,
    argument: *mut c_void,
}

/// # Safety
/// `launch` is a boxed [`Launch`] that this call owns. Its routine accepts its argument.
unsafe extern "C-unwind" fn begin(launch: *mut c_void) -> *mut c_void {
    // Nothing with a destructor may be left in this frame, because `pthread_exit` unwinds it.
    let (routine, argument) = {
        // SAFETY: The caller promises this.
        let launch = unsafe { Box::from_raw(launch.cast::<Launch>()) };
        launch.gate.pass();
        signals::use_shared_stack();
        arm_end();
        launch.scheduler.begin_thread();
        (launch.routine, launch.argument)
    };
    // SAFETY: The caller promises this.
    unsafe { routine(argument) }
}

/// Lets the next round of destructors call [`end`].
fn arm_end() {
    // SAFETY: The key exists, and nothing reads through its value.
    unsafe { pthread_setspecific(*END, dangling()) };
}

/// The destructors of thread-locals are code of the program. So a thread stays scheduled until their last round.
extern "C" fn end(_: *mut c_void) {
    thread_local! {
        static ROUND: Cell<u8> = const { Cell::new(0) };
    }
    ROUND.set(ROUND.get() + 1);
    if ROUND.get() < DESTRUCTOR_ROUNDS {
        arm_end();
    } else if let Some(scheduler) = scheduler() {
        SYSTEM.set(None);
        // SAFETY: This call has no arguments, and cannot fail.
        LEAVING.store(unsafe { syscall(SYS_gettid) } as pid_t, SeqCst);
        scheduler.end_thread();
    }
}

// These return their error.
replace! {
    fn pthread_create(thread: *mut pthread_t, settings: *const pthread_attr_t, routine: Routine, argument: *mut c_void) -> c_int {
        scheduled |scheduler| true => {
            let gate = Arc::new(Futex::default());
            // The new thread owns the box, if it starts.
            let launch = Box::into_raw(Box::new(Launch { scheduler, gate: Arc::clone(&gate), routine, argument }));
            let error = pthread_create(thread, settings, begin, launch.cast());
            if error == 0 {
                scheduler.add_thread(*thread, gate);
            } else {
                drop(Box::from_raw(launch));
            }
            Ok(error)
        },
        |system| true => Ok(system.errno(&system.refuse("pthread_create", Refused::Thread))),
    }
    fn pthread_join(thread: pthread_t, result: *mut *mut c_void) -> c_int {
        scheduled |scheduler| thread != pthread_self() => {
            scheduler.join(thread);
            Ok(pthread_join(thread, result))
        },
    }
}
