//! The signals after which a node's process says where it is, and ends.
//!
//! The report allocates, which a handler usually must not. So it is made only for a refused system call, which allocators do not
//! make, or for a thread that is neither in the C library nor in the seal. The interrupted code never goes on. If it is an
//! allocator of the program's own, the report can wait for its lock: the test then ends by its limit for hangs.

use std::ffi::c_int;
use std::mem::zeroed;
use std::ptr::{null_mut, without_provenance};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicI32, Ordering::SeqCst};

use super::request::file_of;
use crate::system::{SYSTEM, bypass};

/// Debuggers pass this signal on without stopping, and by default it has no effect.
pub(super) const INTERRUPT: c_int = libc::SIGURG;
/// The program cannot block these.
pub(crate) const HANDLED: [c_int; 3] = [libc::SIGSYS, libc::SIGSEGV, INTERRUPT];

const STACK_BYTES: usize = 1 << 20;
/// Handlers run here, because the thread's own stack may be full. Threads take turns, so one stack serves all.
static mut STACK: [u8; STACK_BYTES] = [0; STACK_BYTES];

static REPORT: OnceLock<fn(Signal) -> !> = OnceLock::new();
/// The id of the thread whose turn it is.
static RUNNING: AtomicI32 = AtomicI32::new(0);

/// Why a thread was stopped.
#[derive(Debug)]
#[non_exhaustive]
pub enum Signal {
    /// The filter has refused the system call with this name.
    Refused(String),
    /// It has used memory that it does not have.
    Segfault,
    /// The test has [asked](super::Template::interrupt) where it is.
    Interrupt,
}

/// Lets `report` handle these signals, on the thread that they concern.
pub fn handle_signals(report: fn(Signal) -> !) {
    REPORT.get_or_init(|| report);
    for signal in HANDLED {
        // SAFETY: Zeros are a valid action, the handler has the signature of `SA_SIGINFO`, and the pointer is to a local.
        unsafe {
            let mut action: libc::sigaction = zeroed();
            action.sa_sigaction = (handle as *const ()).addr();
            // A thread that waits may get the interrupt, and must then stay off the shared stack.
            let flags = if signal == INTERRUPT {
                libc::SA_RESTART
            } else {
                libc::SA_ONSTACK | libc::SA_RESETHAND
            };
            action.sa_flags = libc::SA_SIGINFO | flags;
            libc::sigaction(signal, &raw const action, null_mut());
        }
    }
    use_shared_stack();
    note_running();
}

pub(crate) fn use_shared_stack() {
    let stack = libc::stack_t { ss_sp: (&raw mut STACK).cast(), ss_flags: 0, ss_size: STACK_BYTES };
    // SAFETY: The memory lives as long as the process. Only the running thread can raise a signal that uses it.
    unsafe { libc::sigaltstack(&raw const stack, null_mut()) };
}

fn thread_id() -> i32 {
    thread_local! {
        // SAFETY: It has no conditions. Without a system, the seal passes it on.
        static ID: libc::c_long = bypass(|| unsafe { libc::syscall(libc::SYS_gettid) });
    }
    ID.with(|id| (*id).try_into().unwrap_or(0))
}

pub(crate) fn note_running() {
    RUNNING.store(thread_id(), SeqCst);
}

/// The beginning of the `siginfo_t` of `SIGSYS`.
#[repr(C)]
struct Information {
    header: [c_int; 3],
    address: usize,
    call: u32,
}

/// If it returns from a segfault, the instruction fails again, and that kills the process.
extern "C" fn handle(signal: c_int, information: &Information, context: &libc::ucontext_t) {
    let Some(report) = REPORT.get() else { return };
    let running = RUNNING.load(SeqCst);
    if signal == libc::SIGSYS {
        SYSTEM.set(None);
        let name = syscalls::Sysno::new(information.call as usize);
        report(Signal::Refused(
            name.map_or_else(|| information.call.to_string(), |it| it.name().into()),
        ));
    } else if signal == INTERRUPT && thread_id() != running {
        // SAFETY: It takes no pointer, and reaches only a thread of this process.
        bypass(|| unsafe { libc::syscall(libc::SYS_tgkill, libc::getpid(), running, INTERRUPT) });
    } else if is_in_program(context) {
        SYSTEM.set(None);
        report(if signal == INTERRUPT { Signal::Interrupt } else { Signal::Segfault });
    }
}

fn is_in_program(context: &libc::ucontext_t) -> bool {
    #[cfg(target_arch = "x86_64")]
    let address = context.uc_mcontext.gregs[libc::REG_RIP as usize];
    #[cfg(target_arch = "aarch64")]
    let address = context.uc_mcontext.pc;
    // SAFETY: It has no conditions, and returns a text that lies in the C library.
    let in_library = unsafe { libc::gnu_get_libc_version() };
    SYSTEM.get().is_some()
        && file_of(without_provenance(address.try_into().unwrap_or(0)))
            != file_of(in_library.cast())
}
