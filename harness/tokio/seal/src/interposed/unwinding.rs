//! Sees each panic when it begins to unwind, because a program can replace the panic hook.

use std::ffi::{c_int, c_void};
use std::panic::{catch_unwind, resume_unwind};

use super::threads::scheduler;
use crate::system::bypass;

/// How many of the innermost calls tell stacks apart.
const DEPTH: usize = 256;
/// `resume_unwind` is at most so many calls away from the unwinder.
const NEAR: usize = 16;

unsafe extern "C" {
    fn _Unwind_Backtrace(
        step: unsafe extern "C" fn(*mut c_void, *mut c_void) -> c_int,
        argument: *mut c_void,
    ) -> c_int;
    fn _Unwind_GetIP(frame: *mut c_void) -> *mut c_void;
    fn _Unwind_FindEnclosingFunction(address: *mut c_void) -> *mut c_void;
}

/// The return addresses on this thread's stack, from the innermost on. Unlike their names, they take microseconds to find.
pub fn return_addresses() -> Vec<usize> {
    unsafe extern "C" fn step(frame: *mut c_void, addresses: *mut c_void) -> c_int {
        // SAFETY: The unwinder passes a live frame, and the pointer to the vector below.
        unsafe {
            let addresses = &mut *addresses.cast::<Vec<usize>>();
            addresses.push(_Unwind_GetIP(frame).addr());
            // Any other result than zero ends the walk.
            c_int::from(addresses.len() == DEPTH)
        }
    }
    let mut addresses: Vec<usize> = vec![];
    // SAFETY: The vector outlives the call, and only `step` uses it meanwhile.
    unsafe { _Unwind_Backtrace(step, (&raw mut addresses).cast()) };
    addresses
}

/// `resume_unwind` is no panic: it calls no hook, and libraries cancel work with it.
fn is_resumed() -> bool {
    return_addresses().into_iter().take(NEAR).any(|address| {
        // SAFETY: It only looks the address up.
        let function =
            unsafe { _Unwind_FindEnclosingFunction(std::ptr::without_provenance_mut(address)) };
        function.addr() == (resume_unwind as *const ()).addr()
    })
}

/// # Safety
/// As for the original.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn _Unwind_RaiseException(exception: *mut c_void) -> c_int {
    // SAFETY: The argument is the caller's, and is raised once.
    let raise = || unsafe { original!(_Unwind_RaiseException(exception: *mut c_void) -> c_int) };
    if let Some(scheduler) = scheduler()
        && std::thread::panicking()
        && bypass(|| scheduler.begin_unwinding(is_resumed()))
    {
        // Only catching the panic gives its message.
        return bypass(|| catch_unwind(raise).unwrap_or_else(|payload| scheduler.panic(&*payload)));
    }
    raise()
}
