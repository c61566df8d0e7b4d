//! Chooses which thread of a node runs next, in an order from the seed. The front end runs it.

use std::time::Duration;

use crate::{Cause, Domain, Fd, Kernel, State, earlier, random, wakeups};

struct Thread {
    id: i32,
    /// It can run when one of these has woken it, or at its deadline on the monotonic clock.
    causes: Vec<Cause>,
    is_woken: bool,
    deadline: Option<Duration>,
    /// Whether the scheduler has set the deadline, and not the program.
    is_preempted: bool,
}

/// Its methods ignore a thread that it does not have.
#[derive(Default)]
pub struct Scheduler {
    threads: Vec<Thread>,
}

impl Scheduler {
    pub const fn new() -> Self {
        Self { threads: vec![] }
    }

    fn get(&self, id: i32) -> Option<&Thread> {
        self.threads.iter().find(|thread| thread.id == id)
    }

    fn get_mut(&mut self, id: i32) -> Option<&mut Thread> {
        self.threads.iter_mut().find(|thread| thread.id == id)
    }

    /// Adds a thread that is ready to run.
    pub fn add(&mut self, id: i32) {
        let thread =
            Thread { id, causes: vec![], is_woken: true, deadline: None, is_preempted: false };
        self.threads.push(thread);
    }

    pub fn remove(&mut self, id: i32) {
        self.threads.retain(|thread| thread.id != id);
    }

    pub fn wait(&mut self, id: i32, causes: &[Cause], deadline: Option<Duration>) {
        let Some(thread) = self.get_mut(id) else { return };
        causes.clone_into(&mut thread.causes);
        thread.is_woken = false;
        thread.deadline = deadline;
        thread.is_preempted = false;
    }

    /// Holds back a thread that could go on.
    pub fn preempt(&mut self, id: i32, until: Option<Duration>) {
        self.wait(id, &[], until);
        if let Some(thread) = self.get_mut(id) {
            thread.is_preempted = true;
        }
    }

    /// Ends the wait of a thread, which stays ready until its next one. Returns false if its deadline came first.
    pub fn resume(&mut self, id: i32) -> bool {
        let Some(thread) = self.get_mut(id) else { return false };
        thread.causes.clear();
        thread.deadline = None;
        std::mem::replace(&mut thread.is_woken, true)
    }

    /// The place of a random thread among those that fit. It allocates nothing, because allocators unlock mutexes.
    fn draw(&self, fits: impl Fn(&Thread) -> bool) -> Option<usize> {
        let mut drawn = None;
        let mut count = 0;
        for (place, thread) in self.threads.iter().enumerate() {
            if fits(thread) {
                count += 1;
                if count == 1 || random().is_multiple_of(count) {
                    drawn = Some(place);
                }
            }
        }
        drawn
    }

    /// Wakes random threads that wait for `cause`, and returns their number.
    pub fn wake(&mut self, cause: Cause, most: usize) -> usize {
        let mut count = 0;
        while count < most
            && let Some(place) =
                self.draw(|thread| !thread.is_woken && thread.causes.contains(&cause))
        {
            self.threads[place].is_woken = true;
            count += 1;
        }
        count
    }

    pub fn wake_thread(&mut self, id: i32) {
        if let Some(thread) = self.get_mut(id) {
            thread.is_woken = true;
        }
    }

    /// Acts on what the kernel has [signalled](wakeups::signal).
    pub fn apply_signals(&mut self, kernel: &mut Kernel) {
        while let Some(cause) = wakeups::next_signal() {
            if let Cause::Descriptor(fd) = cause {
                kernel.mark_changed(fd);
            }
            self.wake(cause, usize::MAX);
        }
    }

    /// A random thread among those that can run.
    pub fn choose(&self, now: Duration) -> Option<i32> {
        let place =
            self.draw(|thread| thread.is_woken || thread.deadline.is_some_and(|due| due <= now))?;
        Some(self.threads[place].id)
    }

    /// The earliest deadline of all threads.
    pub fn deadline(&self) -> Option<Duration> {
        self.threads.iter().map(|thread| thread.deadline).fold(None, earlier)
    }

    /// The earliest deadline that a thread has chosen itself.
    pub fn next_timeout(&self) -> Option<Duration> {
        let waiting = self.threads.iter().filter(|thread| !thread.is_preempted);
        waiting.map(|thread| thread.deadline).fold(None, earlier)
    }

    pub fn move_deadline(&mut self, id: i32, due: Duration) {
        if let Some(Thread { deadline: Some(deadline), .. }) = self.get_mut(id) {
            *deadline = due;
        }
    }

    pub fn deadline_of(&self, id: i32) -> Option<Duration> {
        self.get(id)?.deadline
    }

    pub fn is_woken(&self, id: i32) -> bool {
        self.get(id).is_some_and(|thread| thread.is_woken)
    }

    pub fn causes(&self, id: i32) -> &[Cause] {
        self.get(id).map_or(&[], |thread| &thread.causes)
    }
}

impl Kernel {
    /// What a thread waits for at this descriptor, in words.
    pub fn awaited_at(&mut self, fd: Fd) -> String {
        if self.domain(fd) == Some(Domain::Pipe) {
            return String::from("a pipe");
        }
        let port = self.address(fd, false).map_or(0, |address| address.port());
        let peer = self.address(fd, true);
        match (self.sockets.get(fd).map(|socket| &socket.state), peer) {
            (Err(_), _) => String::from("I/O events"),
            (Ok(State::Unix(_)), _) => String::from("a Unix socket"),
            (Ok(State::Listening(_)), _) => format!("a connection to port {port}"),
            (Ok(State::Datagrams(_)), _) => format!("a datagram to port {port}"),
            (Ok(_), Ok(peer)) if peer.ip().is_loopback() => {
                String::from("a pipe or a local stream")
            }
            (Ok(_), Ok(peer)) => match self.hosts.node_at(peer.ip().to_canonical()) {
                Ok(node) => {
                    format!("its stream with {node}:{}", peer.port())
                }
                Err(_) => format!("its stream with {peer}"),
            },
            (Ok(_), Err(_)) => String::from("its peer to accept"),
        }
    }
}
