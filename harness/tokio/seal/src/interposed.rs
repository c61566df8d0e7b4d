//! The replacements for functions of the C library. The linker prefers them, because they are in the program itself.
//!
//! Each has the signature and the contract of its original. None allocates or locks, because allocators and locks call them.

use std::ffi::{c_char, c_int, c_long, c_uint, c_void};
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};

use libc::{addrinfo, clockid_t, timespec};

use crate::{CLOCKS, WAS_REFUSED, random};

/// Calls the C library's own function of this name. The caller must uphold that function's contract.
macro_rules! original {
    ($name:literal as $type:ty, $($argument:expr),*) => {{
        static ADDRESS: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
        if ADDRESS.load(Relaxed).is_null() {
            ADDRESS.store(libc::dlsym(libc::RTLD_NEXT, $name.as_ptr()), Relaxed);
        }
        let original = std::mem::transmute::<*mut c_void, Option<$type>>(ADDRESS.load(Relaxed));
        original.expect("the C library is linked dynamically")($($argument),*)
    }};
}

fn is_sealed() -> bool {
    CLOCKS.get().is_some()
}

#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: clockid_t, out: *mut timespec) -> c_int {
    let Some(clocks) = CLOCKS.get() else {
        type Original = unsafe extern "C" fn(clockid_t, *mut timespec) -> c_int;
        // SAFETY: This is the original's type, and the arguments are the caller's.
        return unsafe { original!(c"clock_gettime" as Original, clock, out) };
    };
    let time = match clock {
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => clocks.wall,
        _ => clocks.monotonic,
    };
    let (tv_sec, tv_nsec) = (time.as_secs().cast_signed(), time.subsec_nanos().into());
    // SAFETY: The caller provides room for a `timespec`.
    unsafe { out.write(timespec { tv_sec, tv_nsec }) };
    0
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut u8, length: usize, flags: c_uint) -> isize {
    if !is_sealed() {
        type Original = unsafe extern "C" fn(*mut u8, usize, c_uint) -> isize;
        // SAFETY: This is the original's type, and the arguments are the caller's.
        return unsafe { original!(c"getrandom" as Original, buffer, length, flags) };
    }
    for place in 0..length {
        // SAFETY: The caller provides room for `length` bytes.
        unsafe { buffer.add(place).write(random().to_le_bytes()[0]) };
    }
    length.cast_signed()
}

/// `rand` 0.8 asks for entropy in this way. The original is variadic. On both supported processors, a variadic call passes
/// integers as any other call does, and the original too reads six of them, however many there are.
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: c_long,
    first: *mut u8,
    second: usize,
    third: usize,
    fourth: usize,
    fifth: usize,
    sixth: usize,
) -> isize {
    type Original = unsafe extern "C" fn(c_long, ...) -> isize;
    if number == libc::SYS_getrandom && is_sealed() {
        // SAFETY: The system call has the contract of the function.
        return unsafe { getrandom(first, second, 0) };
    }
    // SAFETY: This is the original's type, and the arguments are the caller's.
    unsafe { original!(c"syscall" as Original, number, first, second, third, fourth, fifth, sixth) }
}

#[unsafe(no_mangle)]
extern "C" fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int {
    if !is_sealed() {
        type Original = unsafe extern "C" fn(c_int, c_int, c_int) -> c_int;
        // SAFETY: This is the original's type, and it accepts any integers.
        return unsafe { original!(c"socket" as Original, domain, kind, protocol) };
    }
    WAS_REFUSED.set(true);
    // SAFETY: Each thread has an `errno` for all of its life.
    unsafe { libc::__errno_location().write(libc::EACCES) };
    -1
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(
    name: *const c_char,
    service: *const c_char,
    hints: *const addrinfo,
    found: *mut *mut addrinfo,
) -> c_int {
    type Original = unsafe extern "C" fn(
        *const c_char,
        *const c_char,
        *const addrinfo,
        *mut *mut addrinfo,
    ) -> c_int;
    if is_sealed() {
        WAS_REFUSED.set(true);
        return libc::EAI_FAIL;
    }
    // SAFETY: This is the original's type, and the arguments are the caller's.
    unsafe { original!(c"getaddrinfo" as Original, name, service, hints, found) }
}
