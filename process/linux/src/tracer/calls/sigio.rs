//! `O_ASYNC`: each change of a socket or a pipe sends `SIGIO` to its owner. An epoll of the tracer collects those changes.

use orrery_kernel::polling::{Epoll, Interest, Kind, Trigger};
use orrery_kernel::{Fd, posix};

use super::Signal;
use crate::tracer::Tracer;
use crate::tracer::call::Result;

impl Tracer {
    pub(super) fn set_async(&mut self, fd: Fd, is_async: bool) -> Result {
        if !self.kernel.sockets.has(fd) || self.about(fd).is_async == is_async {
            return Ok(());
        }
        let epoll = *self
            .sigio_epoll
            .get_or_insert_with(|| self.kernel.add_pollable(Kind::Epoll(Epoll::default()), true));
        if is_async {
            let wanted = posix::wanted((libc::EPOLLIN | libc::EPOLLOUT) as u32);
            let interest = Interest { token: fd as u64, wanted, trigger: Trigger::Edge };
            self.kernel.set_interest(epoll, fd, interest, true)?;
            // The epoll begins with the present state, which is no change.
            self.send_sigio()?;
        } else {
            self.kernel.remove_interest(epoll, fd)?;
        }
        self.about(fd).is_async = is_async;
        Ok(())
    }

    pub(crate) fn send_sigio(&mut self) -> Result {
        let Some(epoll) = self.sigio_epoll else { return Ok(()) };
        self.scheduler.apply_signals(&mut self.kernel);
        for (token, _) in self.kernel.take_events(epoll, usize::MAX)? {
            let open = self.about(token as Fd);
            if !open.is_async {
                continue;
            }
            let owner = open.owner;
            let may_signal_client = open.may_signal_client;
            let all = self.processes.iter().filter(|(_, it)| may_signal_client || !it.is_isolated);
            let owners = all.filter(|(id, process)| owner == **id || owner == -process.group);
            for id in owners.map(|(id, _)| *id).collect::<Vec<_>>() {
                self.send_signal(id, None, Signal::new(libc::SIGIO, libc::SI_KERNEL, 0, 0))?;
            }
        }
        Ok(())
    }
}
