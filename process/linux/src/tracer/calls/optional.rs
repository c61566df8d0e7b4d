//! Requests that are not simulated. Each gets the error of a Linux that lacks the facility, and the turn lists it by its name.

use syscalls::Sysno;

use crate::tracer::Tracer;
use crate::tracer::call::Halt;
use crate::{Declined, Risk};

/// A machine lists so many requests of each risk.
const MAX_LISTED: usize = 100;

/// Libraries try these calls, and have a fallback, because older kernels and containers lack them.
const ROUTINE: &[Sysno] = &[
    Sysno::capget,
    Sysno::clone3,
    Sysno::copy_file_range,
    Sysno::epoll_pwait2,
    Sysno::fchmodat2,
    Sysno::get_mempolicy,
    Sysno::io_uring_setup,
    Sysno::mbind,
    Sysno::membarrier,
    Sysno::openat2,
    Sysno::pidfd_open,
    Sysno::pkey_alloc,
    Sysno::preadv2,
    Sysno::pwritev2,
    Sysno::rseq,
    Sysno::sched_getattr,
    Sysno::set_mempolicy,
];

/// These concern only speed, diagnosis or privileges.
const HARMLESS: &[Sysno] = &[
    Sysno::adjtimex,
    Sysno::bpf,
    Sysno::cachestat,
    Sysno::capset,
    Sysno::clock_adjtime,
    Sysno::ioprio_get,
    Sysno::ioprio_set,
    Sysno::kcmp,
    Sysno::keyctl,
    Sysno::landlock_create_ruleset,
    Sysno::migrate_pages,
    Sysno::move_pages,
    Sysno::mseal,
    Sysno::name_to_handle_at,
    Sysno::perf_event_open,
    Sysno::personality,
    Sysno::process_madvise,
    Sysno::process_vm_readv,
    Sysno::ptrace,
    Sysno::quotactl,
    Sysno::sched_rr_get_interval,
    Sysno::sched_setattr,
    Sysno::seccomp,
    Sysno::syslog,
];

/// Linux has these, but not for an ordinary user in a container.
const PRIVILEGED: &[Sysno] = &[
    Sysno::chroot,
    Sysno::clock_settime,
    Sysno::mount,
    Sysno::pivot_root,
    Sysno::setdomainname,
    Sysno::sethostname,
    Sysno::setns,
    Sysno::settimeofday,
    Sysno::umount2,
    Sysno::unshare,
];

/// The requests of a call that serves many purposes.
pub(super) struct Requests {
    call: &'static str,
    /// Linux's answer to one that it lacks.
    errno: i32,
    harmless: &'static [(i32, &'static str)],
    others: &'static [(i32, &'static str)],
}

macro_rules! named {
    ($($name:ident)*) => { &[$((libc::$name as i32, stringify!($name))),*] };
}

pub(super) const PRCTL: Requests = Requests {
    call: "prctl",
    errno: libc::EINVAL,
    harmless: named! {
        PR_GET_KEEPCAPS PR_SET_KEEPCAPS PR_GET_TIMING PR_SET_TIMING PR_GET_SECCOMP PR_SET_SECCOMP
        PR_CAPBSET_DROP PR_GET_TSC PR_SET_SECUREBITS PR_GET_TIMERSLACK
        PR_TASK_PERF_EVENTS_DISABLE PR_TASK_PERF_EVENTS_ENABLE PR_MCE_KILL PR_MCE_KILL_GET PR_SET_MM
    },
    others: named! { PR_SET_TSC PR_GET_TID_ADDRESS },
};

pub(super) const SOCKET_IOCTL: Requests = Requests {
    call: "ioctl",
    errno: libc::EOPNOTSUPP,
    harmless: named! {
        SIOCETHTOOL SIOCGIFDSTADDR SIOCGIFMETRIC SIOCGIFMAP SIOCGIFTXQLEN SIOCGARP SIOCGMIIPHY
        SIOCGHWTSTAMP SIOCGIWNAME SIOCOUTQNSD
    },
    others: named! {
        SIOCADDRT SIOCDELRT SIOCSIFFLAGS SIOCSIFADDR SIOCSIFNETMASK SIOCSIFMTU SIOCSIFHWADDR
        SIOCADDMULTI SIOCDELMULTI SIOCSARP SIOCDARP
    },
};

pub(super) const FCNTL: Requests = Requests {
    call: "fcntl",
    errno: libc::EINVAL,
    harmless: &[(11, "F_GETSIG"), (libc::F_GETLEASE, "F_GETLEASE"), (1027, "F_DUPFD_QUERY")],
    others: &[
        (10, "F_SETSIG"),
        (15, "F_SETOWN_EX"),
        (libc::F_SETLEASE, "F_SETLEASE"),
        (libc::F_NOTIFY, "F_NOTIFY"),
    ],
};

pub(super) const FUTEX: Requests = Requests {
    call: "futex",
    errno: libc::ENOSYS,
    // The C library finds out with this one whether locks can inherit priorities.
    harmless: named! { FUTEX_UNLOCK_PI },
    others: named! {
        FUTEX_WAKE_OP FUTEX_LOCK_PI FUTEX_LOCK_PI2 FUTEX_TRYLOCK_PI FUTEX_WAIT_REQUEUE_PI
        FUTEX_CMP_REQUEUE_PI
    },
};

pub(super) const NETLINK: Requests = Requests {
    call: "netlink",
    errno: libc::EOPNOTSUPP,
    harmless: named! { RTM_GETNEIGH RTM_GETRULE RTM_GETQDISC RTM_GETSTATS },
    others: named! {
        RTM_NEWLINK RTM_DELLINK RTM_SETLINK RTM_NEWADDR RTM_DELADDR RTM_NEWROUTE RTM_DELROUTE
    },
};

impl Tracer {
    fn decline_with(&mut self, request: &str, errno: i32, risk: Risk) -> Halt {
        let known = self.declined.entry(risk).or_default();
        if known.len() < MAX_LISTED && known.insert(request.into()) {
            let (error, message) =
                syscalls::Errno::new(errno).name_and_description().unwrap_or_default();
            // The C library words these differently from the kernel's header.
            let message = match errno {
                libc::ENOSYS => "Function not implemented",
                libc::EOPNOTSUPP => "Operation not supported",
                _ => message,
            };
            let program = self.process().name.clone();
            let request = request.into();
            self.turn.declined.push(Declined { program, request, error, message, risk });
        }
        Halt::Error(errno)
    }

    pub(super) fn decline(&mut self, request: &str, errno: i32) -> Halt {
        self.decline_with(request, errno, Risk::Unknown)
    }

    pub(super) fn decline_harmless(&mut self, request: &str, errno: i32) -> Halt {
        self.decline_with(request, errno, Risk::Harmless)
    }

    pub(super) fn decline_routine(&mut self, request: &str, errno: i32) -> Halt {
        self.decline_with(request, errno, Risk::Routine)
    }

    pub(super) fn decline_call(&mut self, call: Sysno) -> Halt {
        let risk = if ROUTINE.contains(&call) {
            Risk::Routine
        } else if HARMLESS.contains(&call) {
            Risk::Harmless
        } else {
            Risk::Unknown
        };
        let errno = if PRIVILEGED.contains(&call) { libc::EPERM } else { libc::ENOSYS };
        self.decline_with(&format!("`{call}`"), errno, risk)
    }

    pub(super) fn decline_among(&mut self, requests: &Requests, number: i32) -> Halt {
        let Requests { call, errno, harmless, others } = *requests;
        for (names, risk) in [(harmless, Risk::Harmless), (others, Risk::Unknown)] {
            if let Some((_, name)) = names.iter().find(|(known, _)| *known == number) {
                return self.decline_with(&format!("`{call}({name})`"), errno, risk);
            }
        }
        self.decline(&format!("`{call}({number:#x})`"), errno)
    }
}
