//! The template's side. It allocates nothing between forks, so all its children begin with the same heap.

use std::ffi::{CStr, c_char, c_int, c_void};
use std::fs::File;
use std::io::{self, Write};
use std::mem::{transmute, zeroed};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::os::unix::net::UnixStream;
use std::sync::Arc;

use super::request::{Kind, Request};
use super::{Main, NAME, exit, filter, signals};
use crate::interposed::threads::Futex;

/// That of a main thread on Linux.
const STACK: usize = 8 << 20;

type Texts = *const *const c_char;
/// glibc passes the arguments and the environment of `main`.
type Constructor = unsafe extern "C" fn(c_int, Texts, Texts);

// SAFETY: This section is an array of such functions.
#[unsafe(link_section = ".init_array")]
#[used]
static CONSTRUCTOR: Constructor = before_main;

unsafe extern "C" {
    /// The linker puts it behind the last constructor.
    static __init_array_end: [Constructor; 0];
}

/// Returns at once, unless this process is a template.
///
/// # Safety
/// Only the C library calls it, as a constructor.
unsafe extern "C" fn before_main(count: c_int, arguments: Texts, environment: Texts) {
    // SAFETY: There are `count` arguments, and each ends with a zero.
    if count != 1 || unsafe { CStr::from_ptr(*arguments) }.to_bytes() != NAME.as_bytes() {
        return;
    }
    // This function does not return, so it calls the constructors after it, such as those of C++.
    let later = (&raw const CONSTRUCTOR).addr()..(&raw const __init_array_end).addr();
    for address in later.step_by(size_of::<Constructor>()).skip(1) {
        // SAFETY: This is an entry of the array. It is called once and in order, as the C library would.
        unsafe {
            let constructor = std::ptr::with_exposed_provenance::<Constructor>(address).read();
            constructor(count, arguments, environment);
        }
    }
    // After an error, the test finds the socket closed.
    let _ = serve();
    exit()
}

fn serve() -> io::Result<()> {
    let mut socket = UnixStream::from(io::stdin().as_fd().try_clone_to_owned()?);
    // SAFETY: The standard input stays open, and is only redirected.
    unsafe { libc::dup2(File::open("/dev/null")?.as_raw_fd(), libc::STDIN_FILENO) };
    // Threads take turns, so further arenas would only make their start slow.
    // SAFETY: It takes no pointer.
    unsafe { libc::mallopt(libc::M_ARENA_MAX, 1) };
    filter::prepare();
    let template = std::process::id();

    // SAFETY: Only a `Template` starts its own program under this name, and it keeps its end of the socket private.
    while let Some((request, pipes)) = unsafe { Request::receive(&socket) } {
        let response = match (request.kind, pipes) {
            (Kind::Prepare, _) => {
                // SAFETY: `Template::start` has made the request from a function of this type.
                let prepare = unsafe { transmute::<*const (), fn()>(request.function()) };
                prepare();
                0
            }
            // SAFETY: The template starts no thread, so the child inherits no lock that is held.
            (Kind::Fork, Some(pipes)) => match unsafe { libc::fork() } {
                0 => {
                    drop(socket);
                    die_with(template);
                    stay_on(request.processor);
                    // SAFETY: `Template::fork` has made the request from a function of this type.
                    run(unsafe { transmute::<*const (), Main>(request.function()) }, pipes)
                }
                -1 => -io::Error::last_os_error().raw_os_error().unwrap_or(libc::EAGAIN),
                child => child,
            },
            (Kind::Fork, None) => -libc::EMFILE,
            (Kind::Kill, _) => kill(request.child),
            (Kind::Interrupt, _) => interrupt(request.child),
        };
        socket.write_all(&response.to_ne_bytes())?;
    }
    Ok(())
}

fn kill(child: libc::pid_t) -> c_int {
    let mut status = 0;
    // SAFETY: The pointer is to a local. The id is still that of the child, because only this call reaps it.
    unsafe {
        libc::kill(child, libc::SIGKILL);
        libc::waitpid(child, &raw mut status, 0);
    }
    status
}

fn interrupt(child: libc::pid_t) -> c_int {
    let only_asks = libc::WEXITED | libc::WNOHANG | libc::WNOWAIT;
    // SAFETY: The pointer is to a local that consists of integers. `waitid` fails unless the id is still that of a child.
    unsafe {
        let mut state = zeroed();
        if libc::waitid(libc::P_PID, child.cast_unsigned(), &raw mut state, only_asks) == 0 {
            libc::kill(child, signals::INTERRUPT);
        }
    }
    0
}

fn die_with(parent: u32) {
    // SAFETY: It takes no pointer.
    unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, libc::c_long::from(libc::SIGKILL)) };
    // The parent may have ended before that call.
    if std::os::unix::process::parent_id() != parent {
        exit();
    }
}

/// Keeps this process on one processor. Its threads take turns, and waking another processor costs more than most turns.
fn stay_on(processor: c_int) {
    if (0..libc::CPU_SETSIZE).contains(&processor) {
        // SAFETY: Zeros are the empty set, the processor fits into it, and the pointer is to a local of that size.
        unsafe {
            let mut set = zeroed();
            libc::CPU_SET(processor.cast_unsigned() as usize, &mut set);
            libc::sched_setaffinity(0, size_of_val(&set), &raw const set);
        }
    }
}

/// Runs `main` on a new thread. This one may have drawn hash keys, and the address of its stack depends on the environment.
fn run(main: Main, pipes: [OwnedFd; 2]) -> ! {
    extern "C" fn begin(launch: *mut c_void) -> *mut c_void {
        // SAFETY: `run` has given up a box of this type.
        let (main, [input, output]) =
            *unsafe { Box::from_raw(launch.cast::<(Main, [OwnedFd; 2])>()) };
        main(input.into(), output.into(), Arc::new(Futex::default()))
    }
    let launch = Box::into_raw(Box::new((main, pipes)));
    // With `std::thread`, this thread would use the allocator while the new one runs.
    // SAFETY: The pointers are to locals, the settings are initialised first, and only a thread that exists is joined.
    unsafe {
        let mut settings = zeroed();
        libc::pthread_attr_init(&raw mut settings);
        libc::pthread_attr_setstacksize(&raw mut settings, STACK);
        let mut thread = 0;
        if libc::pthread_create(&raw mut thread, &raw const settings, begin, launch.cast()) == 0 {
            libc::pthread_join(thread, std::ptr::null_mut());
        }
    }
    exit()
}
