//! The system calls. One that is not in this table is declined (`optional`).

mod addresses;
mod aio;
mod ancillary;
mod buffers;
mod descriptors;
mod exec;
mod files;
mod futex;
mod inotify;
mod interfaces;
mod ipc;
mod mappings;
mod optional;
mod paths;
mod polling;
mod processes;
mod sigio;
mod signalfd;
mod signals;
mod sockets;
mod special_files;
mod status;
mod system;
mod time;
mod transfer;

use libc::{AT_FDCWD, AT_REMOVEDIR, AT_SYMLINK_NOFOLLOW};
use syscalls::Sysno;

use super::Tracer;
use super::call::{Answer, Result, fail};
use super::process::USER;
use buffers::Buffers;
use time::Unit::{Micros, Nanos};

pub(super) use aio::Contexts;
pub(super) use descriptors::Open;
pub(super) use futex::FutexWait;
pub(super) use ipc::Ipc;
pub(super) use mappings::Mappings;
pub(super) use signals::{Action, Signal};
pub(super) use time::Timer;

/// An argument of the type `int`. The upper half of its register may hold anything.
const fn int(argument: u64) -> i32 {
    argument as i32
}

#[expect(clippy::many_single_char_names, reason = "they are the arguments, in order")]
#[expect(clippy::too_many_lines, reason = "these are tables")]
impl Tracer {
    /// Attempts the running thread's call.
    pub(super) fn answer(&mut self) -> Answer {
        let Some(name) = self.call.name() else {
            let request = format!("the system call {}", self.call.at.orig_rax);
            return Err(self.decline(&request, libc::ENOSYS));
        };
        let arguments @ [a, b, c, d, e, f] = self.call.at.arguments();
        match name {
            Sysno::read => self.read(int(a), &Buffers::one(b, c), None),
            Sysno::pread64 => self.read(int(a), &Buffers::one(b, c), Some(d)),
            Sysno::readv => self.read(int(a), &self.buffers(b, c)?, None),
            Sysno::preadv => self.read(int(a), &self.buffers(b, c)?, Some(d)),
            Sysno::write => self.write(int(a), &Buffers::one(b, c), None),
            Sysno::pwrite64 => self.write(int(a), &Buffers::one(b, c), Some(d)),
            Sysno::writev => self.write(int(a), &self.buffers(b, c)?, None),
            Sysno::pwritev => self.write(int(a), &self.buffers(b, c)?, Some(d)),
            Sysno::sendfile => self.sendfile(int(a), int(b), c, d as usize),
            Sysno::sendto => self.sendto(int(a), &Buffers::one(b, c), int(d), (e, int(f)), vec![]),
            Sysno::recvfrom => self.recvfrom(int(a), &Buffers::one(b, c), int(d), (e, f)),
            Sysno::sendmsg => self.sendmsg(int(a), b, int(c)),
            Sysno::recvmsg => self.recvmsg(int(a), b, int(c)),
            Sysno::sendmmsg => self.each_message(Self::sendmsg, int(a), (b, c as u32), int(d)),
            Sysno::recvmmsg => self.recvmmsg(int(a), (b, c as u32), int(d), e),

            Sysno::dup => self.dup(int(a), 0, 0),
            Sysno::dup2 => self.dup2(int(a), int(b)),
            Sysno::dup3 => self.dup3(int(a), int(b), int(c)),
            Sysno::fcntl => self.fcntl(int(a), int(b), c),
            Sysno::open => self.openat((AT_FDCWD, a), int(b), c as u32),
            Sysno::creat => {
                self.openat((AT_FDCWD, a), libc::O_CREAT | libc::O_WRONLY | libc::O_TRUNC, b as u32)
            }
            Sysno::openat => self.openat((int(a), b), int(c), d as u32),
            Sysno::memfd_create => self.memfd_create(a, b as u32),
            Sysno::lseek => self.lseek(int(a), b as i64, int(c)),
            Sysno::getdents64 => self.getdents(int(a), b, c as u32),
            Sysno::readlink => self.readlinkat((AT_FDCWD, a), b, int(c)),
            Sysno::readlinkat => self.readlinkat((int(a), b), c, int(d)),
            Sysno::getcwd => self.getcwd(a, b),
            Sysno::umask => {
                Ok(std::mem::replace(&mut self.process().umask, a as u32 & 0o777).into())
            }
            Sysno::mmap => self.mmap(arguments),
            Sysno::mremap | Sysno::munmap => self.real_call(name, &arguments),

            Sysno::socket => self.socket(int(a), int(b), int(c)),
            Sysno::accept => self.accept(int(a), (b, c), 0),
            Sysno::accept4 => self.accept(int(a), (b, c), int(d)),
            Sysno::poll => self.poll(a, b as u32, time::millis(int(c))),
            Sysno::ppoll => self.ppoll(a, b as u32, c, d),
            Sysno::select => self.select(int(a), [b, c, d], e, Micros),
            Sysno::pselect6 => self.pselect(int(a), [b, c, d], e, f),
            Sysno::epoll_create if int(a) <= 0 => fail(libc::EINVAL),
            Sysno::epoll_create => self.epoll_create(0),
            Sysno::epoll_create1 => self.epoll_create(int(a)),
            Sysno::epoll_wait => self.epoll_wait(int(a), b, int(c), time::millis(int(d)), 0),
            Sysno::epoll_pwait => self.epoll_wait(int(a), b, int(c), time::millis(int(d)), e),
            Sysno::eventfd => self.eventfd(a as u32, 0),
            Sysno::eventfd2 => self.eventfd(a as u32, int(b)),
            Sysno::timerfd_create => self.timerfd_create(int(a), int(b)),
            Sysno::signalfd => self.signalfd(int(a), b, c, 0),
            Sysno::signalfd4 => self.signalfd(int(a), b, c, int(d)),
            Sysno::inotify_init => self.inotify_init(0),
            Sysno::inotify_init1 => self.inotify_init(int(a)),
            Sysno::inotify_add_watch => self.inotify_add_watch(int(a), b, c as u32),
            Sysno::io_submit => self.io_submit(a, b as i64, c),
            Sysno::io_getevents => self.io_getevents(a, [b as i64, c as i64], d, e),

            Sysno::shmget => self.shmget(int(a), b, int(c)),
            Sysno::shmat => self.shmat(int(a), b, int(c)),
            Sysno::semget => self.semget(int(a), int(b), int(c)),
            Sysno::semctl => self.semctl(int(a), int(b), int(c), d),

            Sysno::futex => self.futex(arguments),
            Sysno::time => self.time(a),
            Sysno::times => self.times(a),
            Sysno::alarm => Ok(self.alarm(a as u32)),
            Sysno::rt_sigtimedwait => self.sigtimedwait(a, b, c),
            Sysno::getrandom => self.getrandom(a, b as usize),

            Sysno::clone => self.clone_thread(int(a), [b, c, d, e]),
            Sysno::fork => self.clone_thread(libc::SIGCHLD, [0; 4]),
            Sysno::vfork => {
                self.clone_thread(libc::CLONE_VM | libc::CLONE_VFORK | libc::SIGCHLD, [0; 4])
            }
            Sysno::wait4 => self.wait4(int(a), b, int(c), d),
            Sysno::set_tid_address => Ok(self.set_tid_address(a)),
            Sysno::gettid => Ok(self.running as u64),
            Sysno::getpid => Ok(self.kernel.process as u64),
            Sysno::getppid => Ok(self.process().parent as u64),
            Sysno::getpgrp => Ok(self.process().group as u64),
            Sysno::getpgid => Ok(self.find_process(int(a))?.group as u64),
            Sysno::getsid => Ok(self.find_process(int(a))?.session as u64),
            Sysno::setsid => self.setsid(),
            Sysno::getuid
            | Sysno::geteuid
            | Sysno::getgid
            | Sysno::getegid
            | Sysno::setfsuid
            | Sysno::setfsgid => Ok(USER.into()),
            Sysno::getpriority => Ok(system::USUAL_PRIORITY),
            Sysno::sched_get_priority_max | Sysno::sched_get_priority_min => {
                self.real_call(name, &[a])
            }
            Sysno::sched_getaffinity => self.sched_getaffinity(b as u32, c),
            Sysno::prctl => self.prctl(int(a), b),
            Sysno::arch_prctl => self.arch_prctl(a),
            _ => self.answer_with_zero(name, arguments).map(|()| 0),
        }
    }

    /// The calls whose only result is their success.
    fn answer_with_zero(&mut self, name: Sysno, [a, b, c, d, e, _]: [u64; 6]) -> Result {
        match name {
            Sysno::close => self.close(int(a)),
            Sysno::close_range => self.close_range(a as u32..=b as u32, c as u32),
            Sysno::ioctl => self.ioctl(int(a), b as u32, c),
            Sysno::pipe => self.pipe(a, 0),
            Sysno::pipe2 => self.pipe(a, int(b)),

            Sysno::fstat => self.fstat(int(a), b),
            Sysno::stat => self.fstatat((AT_FDCWD, a), b, 0),
            Sysno::lstat => self.fstatat((AT_FDCWD, a), b, AT_SYMLINK_NOFOLLOW),
            Sysno::newfstatat => self.fstatat((int(a), b), c, int(d)),
            Sysno::statfs => self.statfs(a, b),
            Sysno::fstatfs => self.fstatfs(int(a), b),
            Sysno::statx => self.statx((int(a), b), int(c), e),
            Sysno::access => self.faccessat((AT_FDCWD, a), int(b), 0),
            Sysno::faccessat => self.faccessat((int(a), b), int(c), 0),
            Sysno::faccessat2 => self.faccessat((int(a), b), int(c), int(d)),
            Sysno::chdir => self.existing((AT_FDCWD, a), 0).and_then(|folder| self.chdir(&folder)),
            Sysno::fchdir => self.opened(int(a)).and_then(|folder| self.chdir(&folder)),
            Sysno::mkdir => self.mkdirat((AT_FDCWD, a), b as u32),
            Sysno::mkdirat => self.mkdirat((int(a), b), c as u32),
            Sysno::mknod => self.mknodat((AT_FDCWD, a), b as u32),
            Sysno::mknodat => self.mknodat((int(a), b), c as u32),
            Sysno::unlink => self.unlinkat((AT_FDCWD, a), 0),
            Sysno::rmdir => self.unlinkat((AT_FDCWD, a), AT_REMOVEDIR),
            Sysno::unlinkat => self.unlinkat((int(a), b), int(c)),
            Sysno::rename => self.renameat((AT_FDCWD, a), (AT_FDCWD, b), 0),
            Sysno::renameat => self.renameat((int(a), b), (int(c), d), 0),
            Sysno::renameat2 => self.renameat((int(a), b), (int(c), d), e as u32),
            Sysno::link => self.linkat((AT_FDCWD, a), (AT_FDCWD, b), 0),
            Sysno::linkat => self.linkat((int(a), b), (int(c), d), int(e)),
            Sysno::symlink => self.symlinkat(a, (AT_FDCWD, b)),
            Sysno::symlinkat => self.symlinkat(a, (int(b), c)),
            Sysno::chmod => {
                self.existing((AT_FDCWD, a), 0).and_then(|file| self.chmod(file, b as u32))
            }
            // With one user, the mode of a socket does not matter.
            Sysno::fchmod if self.socket_fd(int(a)).is_ok() => Ok(()),
            Sysno::fchmod => self.opened(int(a)).and_then(|file| self.chmod(file, b as u32)),
            Sysno::fchmodat => {
                self.existing((int(a), b), 0).and_then(|file| self.chmod(file, c as u32))
            }
            Sysno::chown => self.existing((AT_FDCWD, a), 0).and(system::keep_user(&[b, c])),
            Sysno::lchown => {
                self.existing((AT_FDCWD, a), AT_SYMLINK_NOFOLLOW).and(system::keep_user(&[b, c]))
            }
            Sysno::fchown => self.fd(int(a)).and(system::keep_user(&[b, c])),
            Sysno::fchownat => self.existing((int(a), b), int(e)).and(system::keep_user(&[c, d])),
            Sysno::utimensat => self.utimensat((int(a), b), c, int(d)),
            Sysno::truncate => self.truncate(a, b as i64),
            Sysno::ftruncate => self.fd(int(a)).and_then(|fd| self.resize(fd, b as i64)),
            Sysno::fallocate => self.fallocate(int(a), int(b), c as i64, d as i64),
            Sysno::fsync | Sysno::fdatasync => self.fsync(int(a)),
            Sysno::sync => self.sync(),
            Sysno::syncfs => self.syncfs(int(a)),
            Sysno::flock => self.flock(int(a), int(b)),
            // Neither promises that anything is durable.
            Sysno::fadvise64 | Sysno::readahead | Sysno::sync_file_range => {
                self.fd(int(a)).map(drop)
            }
            // A file system may lack extended attributes and `splice`.
            Sysno::getxattr
            | Sysno::lgetxattr
            | Sysno::fgetxattr
            | Sysno::listxattr
            | Sysno::llistxattr
            | Sysno::flistxattr
            | Sysno::setxattr
            | Sysno::lsetxattr
            | Sysno::fsetxattr => Err(self.decline_routine(&format!("`{name}`"), libc::EOPNOTSUPP)),
            Sysno::splice => Err(self.decline_routine("`splice`", libc::EINVAL)),
            Sysno::mprotect => self.mprotect(a, b, c),
            Sysno::msync => self.msync(a, b, int(c)),
            Sysno::madvise => self.madvise(a, b, int(c)),
            Sysno::mincore => self.mincore(a, b, c),
            Sysno::inotify_rm_watch => self.inotify_rm_watch(int(a), int(b)),
            Sysno::io_setup => self.io_setup(a as u32, b),
            Sysno::io_destroy => self.io_destroy(a),
            // Linux cannot cancel a request for a file.
            Sysno::io_cancel => fail(libc::EINVAL),

            Sysno::shmdt => self.shmdt(a),
            Sysno::shmctl => self.shmctl(int(a), int(b), c),
            Sysno::semop => self.semop(int(a), b, c as u32, 0),
            Sysno::semtimedop => self.semop(int(a), b, c as u32, d),

            Sysno::socketpair => self.socketpair(int(a), int(b), d),
            Sysno::bind => self.bind(int(a), (b, int(c))),
            Sysno::listen => self.listen(int(a)),
            Sysno::connect => self.connect(int(a), (b, int(c))),
            Sysno::shutdown => self.shutdown(int(a), int(b)),
            Sysno::getsockname => {
                self.socket_fd(int(a)).and_then(|fd| self.put_name(fd, false, (b, c)))
            }
            Sysno::getpeername => {
                self.socket_fd(int(a)).and_then(|fd| self.put_name(fd, true, (b, c)))
            }
            Sysno::getsockopt => self.getsockopt(int(a), (int(b), int(c)), (d, e)),
            Sysno::setsockopt => self.setsockopt(int(a), (int(b), int(c)), (d, int(e))),
            Sysno::epoll_ctl => self.epoll_ctl(int(a), int(b), int(c), d),

            Sysno::clock_gettime => self.clock_gettime(int(a), b, Nanos),
            Sysno::gettimeofday => self.gettimeofday(a, b),
            Sysno::clock_getres => self.clock_getres(int(a), b),
            Sysno::nanosleep => self.nanosleep(libc::CLOCK_MONOTONIC, 0, a, b),
            Sysno::clock_nanosleep => self.nanosleep(int(a), int(b), c, d),
            Sysno::timerfd_settime => self.timerfd_settime(int(a), int(b), c, d),
            Sysno::timerfd_gettime => self.timerfd_gettime(int(a), b),
            Sysno::setitimer => self.setitimer(int(a), b, c),
            Sysno::getitimer => self.getitimer(int(a), b),
            Sysno::timer_create => self.timer_create(int(a), b, c),
            Sysno::timer_settime => self.timer_settime(int(a), int(b), c, d),
            Sysno::timer_gettime => self.put_timer(int(a), b, Nanos),
            Sysno::timer_delete => self.timer_delete(int(a)),

            Sysno::rt_sigaction => self.sigaction(int(a), b, c),
            Sysno::rt_sigprocmask => self.sigprocmask(int(a), b, c),
            Sysno::rt_sigpending => self.sigpending(a),
            Sysno::rt_sigreturn => self.sigreturn(),
            Sysno::rt_sigsuspend => self.sigsuspend(a),
            Sysno::pause => self.sigsuspend(0),
            Sysno::kill => self.kill(int(a), int(b)),
            Sysno::rt_sigqueueinfo => self.sigqueue(int(a), None, int(b), c),
            Sysno::rt_tgsigqueueinfo => self.sigqueue(int(a), Some(int(b)), int(c), d),
            Sysno::tkill => self.tgkill(None, int(a), int(b)),
            Sysno::tgkill => self.tgkill(Some(int(a)), int(b), int(c)),

            Sysno::execve => self.execve(a, b, c),
            Sysno::exit => self.exit(a as u8),
            Sysno::exit_group => self.exit_group(a as u8),
            Sysno::waitid => self.waitid(a as u32, int(b), c, int(d)),
            Sysno::setpgid => self.setpgid(int(a), int(b)),
            Sysno::set_robust_list => self.set_robust_list(a, b),
            Sysno::sched_yield => {
                self.call.work = super::pacing::Work::Yielding;
                Ok(())
            }

            Sysno::uname => self.uname(a),
            Sysno::sysinfo => self.sysinfo(a),
            Sysno::getrusage => self.put_usage(b),
            Sysno::getrlimit => self.prlimit(0, a as u32, 0, b),
            Sysno::setrlimit => self.prlimit(0, a as u32, b, 0),
            Sysno::prlimit64 => self.prlimit(int(a), b as u32, c, d),
            Sysno::getcpu => self.put_each(&[a, b], 0),
            Sysno::sched_getparam => self.put_each(&[b], 0),
            Sysno::getresuid | Sysno::getresgid => self.put_each(&[a, b, c], USER),
            Sysno::setuid | Sysno::setgid => system::keep_user(&[a]),
            Sysno::setreuid | Sysno::setregid => system::keep_user(&[a, b]),
            Sysno::setgroups => fail(libc::EPERM),
            Sysno::setresuid | Sysno::setresgid => system::keep_user(&[a, b, c]),
            // The user has no further groups, and threads have the usual policy. Priorities and locked pages concern only speed.
            Sysno::getgroups
            | Sysno::sched_getscheduler
            | Sysno::sched_setscheduler
            | Sysno::sched_setaffinity
            | Sysno::setpriority
            | Sysno::sched_setparam
            | Sysno::mlock
            | Sysno::mlock2
            | Sysno::munlock
            | Sysno::mlockall
            | Sysno::munlockall => Ok(()),

            _ => Err(self.decline_call(name)),
        }
    }
}
