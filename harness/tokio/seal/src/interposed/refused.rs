//! Functions that would reach the machine, and are not simulated.
//!
//! These lists guard a node on a thread of the test, which has no seccomp filter. They need no further entries for a node with its own
//! process: its filter refuses whatever they lack.

use libc::*;

use super::convert::*;
use super::files::is_in_package;
use crate::system::Refused;

/// An argument that is only passed on: a pointer or an integer, in its register.
type Word = *mut c_void;

/// Refuses functions with up to six such arguments: always, or under a condition on the system and the first argument.
macro_rules! refuse {
    ($what:ident -> $result:ty: $($name:ident)+) => {
        refuse!(if |os, first| true, $what -> $result: $($name)+);
    };
    (if |$os:ident, $first:ident| $applies:expr, $what:ident -> $result:ty: $($name:ident)+) => {
        replace! {$(
            fn $name($first: Word, second: Word, third: Word, fourth: Word, fifth: Word, sixth: Word) -> $result {
                |$os| $applies => Err($os.refuse(stringify!($name), Refused::$what)),
            }
        )+}
    };
}

refuse!(Process -> c_int: fork system execv execve execvp kill killpg);
refuse!(Process -> Word: popen);
refuse!(Call -> c_int: truncate truncate64 chdir fchdir chroot mkfifo mkfifoat getifaddrs getnameinfo);
refuse!(Call -> c_int: mkstemp mkstemp64 mkostemp mkostemp64 shm_open setxattr lsetxattr fsetxattr removexattr);
refuse!(Call -> c_int: gethostbyname_r inotify_add_watch);
refuse!(Call -> Word: mkdtemp tmpfile tmpfile64 freopen freopen64 gethostbyname);

refuse!(if |os, first| os.is_strict(), Call -> c_int: sync syncfs mknod mknodat dup2 dup3 select pselect signalfd);
refuse!(if |os, first| os.is_strict(), Call -> c_int: scandirat lremovexattr fremovexattr aio_read aio_write aio_fsync);
refuse!(if |os, fd| os.is_strict() && is_simulated(fd as c_int), Call -> c_int: lockf lockf64 sockatmark);
refuse!(if |os, fd| os.is_strict() && is_simulated(fd as c_int), Call -> Word: fdopen);
refuse!(if |os, fd| os.is_strict() && is_simulated(fd as c_int),
    Call -> isize: preadv2 preadv64v2 pwritev2 pwritev64v2 getdents64 fgetxattr flistxattr fpathconf tee vmsplice);
refuse!(if |os, path| os.is_strict() && !os.is_real(place(AT_FDCWD, path.cast())),
    Call -> isize: getxattr lgetxattr listxattr llistxattr pathconf);
refuse!(if |os, path| os.is_strict() && !os.is_real(place(AT_FDCWD, path.cast())),
    Call -> c_int: scandir scandir64 ftw ftw64 eaccess euidaccess);

// These would wait where the scheduler cannot see it.
refuse!(if |os, first| os.scheduler().is_some(), Call -> c_int: pthread_cancel pthread_timedjoin_np pthread_clockjoin_np);
refuse!(if |os, first| os.scheduler().is_some(), Call -> c_int: pthread_barrier_wait);

replace! {
    // These return their error.
    fn posix_spawn | posix_spawnp(id: Word, path: Word, actions: Word, settings: Word, arguments: Word, variables: Word) -> c_int {
        |os| true => Ok(os.errno(&os.refuse("posix_spawn", Refused::Process))),
    }
    // A `FILE` makes its system calls inside the C library.
    fn fopen | fopen64(path: Text, mode: Text) -> Word {
        when is_in_package(AT_FDCWD, path) => fopen(path.add(1), mode),
        |os| text(mode).to_string_lossy().contains(['w', 'a', '+']) || !os.is_real(place(AT_FDCWD, path)) => {
            if text(mode).to_string_lossy().starts_with('r') {
                os.status(place(AT_FDCWD, path), 0)?;
            }
            Err(os.refuse("fopen", Refused::Call))
        },
    }
    fn abort() -> () {
        scheduled |scheduler| true => scheduler.abort(),
    }
    // It cannot return, and its status must not look like that of tests which have passed.
    fn exit(status: c_int) -> () {
        scheduled |scheduler| true => scheduler.exit(status),
        |os| true => {
            os.refuse("exit", Refused::Exit);
            _exit(101)
        },
    }
}
