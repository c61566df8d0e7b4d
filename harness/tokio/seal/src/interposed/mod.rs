//! The replacements for functions of the C library. The linker prefers them, because they are in the program itself.
//!
//! They convert between pointers and safe types, and leave the rest to the thread's [`System`](crate::system::System).
//!
//! # Safety
//!
//! - Each replacement has the signature and the contract of its original. It uses a pointer only as that contract allows, and
//!   keeps none. The functions of `convert` state what they need.
//! - Buffers for results may be uninitialised, so they are written through pointers and never become references.
//! - `open`, `fcntl`, `ioctl` and `syscall` are variadic. On both supported processors, a variadic call passes integers and pointers as
//!   any other call does. An argument that the caller left out is a register with any value, and is only passed on.
//! - On both processors, a function and its variant with `64` have the same types.
//! - An original may unwind, when its thread is cancelled or its callback throws. Nothing with a destructor is alive then.
//! - On a thread without a system, a replacement neither allocates nor locks, because allocators and locks call some of them.
#![allow(clippy::wildcard_imports, reason = "the signatures are those of the C headers")]
#![expect(
    clippy::cast_possible_truncation,
    clippy::cast_possible_wrap,
    clippy::cast_sign_loss,
    reason = "C passes the same small numbers in several types"
)]

/// Calls the C library's own function of this name. The caller must uphold that function's contract.
macro_rules! original {
    ($name:ident($($argument:ident: $type:ty),*) -> $result:ty) => {{
        use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};
        type Original = unsafe extern "C-unwind" fn($($type),*) -> $result;
        static ADDRESS: AtomicPtr<libc::c_void> = AtomicPtr::new(std::ptr::null_mut());
        if ADDRESS.load(Relaxed).is_null() {
            let name = concat!(stringify!($name), "\0");
            ADDRESS.store(super::look_up(name), Relaxed);
        }
        match std::mem::transmute::<*mut libc::c_void, Option<Original>>(ADDRESS.load(Relaxed)) {
            Some(original) => original($($argument),*),
            None => super::convert::failed(libc::ENOSYS),
        }
    }};
}

/// Defines replacements. Each has clauses, and calls its original if none applies.
///
/// - `when CONDITION => RESULT,` applies on any thread.
/// - `scheduled |scheduler| CONDITION => RESULT,` applies on a thread with a scheduler. An `Err` becomes `errno`.
/// - `|system| CONDITION => RESULT,` applies on a thread with a system. An `Err` becomes `errno`.
macro_rules! replace {
    ($(fn $($name:ident)|+ ($($arguments:tt)*) -> $result:ty { $($clauses:tt)* })*) => {
        $(replace!(@each [$($name)+] ($($arguments)*) $result, { $($clauses)* });)*
    };
    (@each [$($name:ident)+] $arguments:tt $result:ty, $clauses:tt) => {
        $(replace!(@one $name $arguments $result, $clauses);)+
    };
    (@one $name:ident ($($argument:ident: $type:ty),*) $result:ty, {
        $(when $always:expr => $value:expr,)*
        $(scheduled |$scheduler:ident| $is_meant:expr => $outcome:expr,)?
        $(|$system:ident| $applies:expr => $body:expr,)?
    }) => {
        #[unsafe(no_mangle)]
        pub(super) unsafe extern "C-unwind" fn $name($($argument: $type),*) -> $result {
            // SAFETY: The arguments are the caller's, and have the original's types. See the module's documentation.
            unsafe {
                $(if $always {
                    return $value;
                })*
                $(if let Some($scheduler) = super::threads::scheduler() && $is_meant {
                    return super::threads::answer::<$result>(|| $outcome);
                })?
                $(if let Some($system) = crate::system::SYSTEM.take() {
                    let applies: bool = $applies;
                    let result: Option<std::io::Result<$result>> = applies.then(|| $body);
                    let result = result.map(|it| it.map_err(|error| $system.errno(&error)));
                    crate::system::SYSTEM.set(Some($system));
                    if let Some(result) = result {
                        return result.unwrap_or_else(super::convert::failed);
                    }
                })?
                original!($name($($argument: $type),*) -> $result)
            }
        }
    };
}

mod convert;
mod descriptors;
mod files;
mod folders;
mod locks;
mod machine;
mod polling;
mod process;
mod refused;
mod sockets;
mod space;
mod spinning;
pub(crate) mod threads;
pub(crate) mod unwinding;
mod waits;

/// The address of a function of the C library, or null.
///
/// # Safety
/// `name` ends with a zero.
unsafe fn look_up(name: &str) -> *mut libc::c_void {
    // SAFETY: Both texts end with a zero.
    unsafe {
        // `dlsym` may find a version from before 2003, whose condition variables have another layout.
        if cfg!(target_arch = "x86_64")
            && name.starts_with("pthread_cond_")
            && !name.contains("clockwait")
        {
            libc::dlvsym(libc::RTLD_NEXT, name.as_ptr().cast(), c"GLIBC_2.3.2".as_ptr())
        } else {
            libc::dlsym(libc::RTLD_NEXT, name.as_ptr().cast())
        }
    }
}
