//! Sockets: their addresses and options, and the calls that TCP and UDP share.
//!
//! Addresses are canonical here. A socket of IPv6 shows those of IPv4 to its program as mapped ones.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr};
use std::ops::RangeInclusive;
use std::time::Duration;

use orrery_sim::NodeId;

use crate::datagrams::{Mailbox, is_group};
use crate::streams::Key;
use crate::unix::EndId;
use crate::wire::Flow;
use crate::{Errno, Fd, Kernel, Ready, Waiter, Waiters, front_end, ip};

/// The ports that the node chooses by itself (RFC 6335).
pub const EPHEMERAL: RangeInclusive<u16> = 49152..=65535;
/// The longest queue of streams to accept, or of datagrams.
pub(crate) const BACKLOG: usize = 1024;

/// An option of a socket.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Setting {
    Broadcast,
    Keepalive,
    KeepaliveIdle,
    KeepaliveInterval,
    KeepaliveProbes,
    MulticastLoopV4,
    MulticastLoopV6,
    NoDelay,
    OnlyV6,
    /// A linger time of zero.
    ResetsOnClose,
    ReuseAddress,
    ReusePort,
    Ttl,
    UserTimeout,
}

pub enum State {
    /// A socket of TCP that neither listens nor is connected.
    Fresh,
    Listening(VecDeque<Key>),
    Stream(Key),
    Datagrams(Mailbox),
    /// A Unix socket, or an end of a pipe.
    Unix(EndId),
}

pub struct Socket {
    pub state: State,
    pub is_v6: bool,
    pub is_blocking: bool,
    /// Its port is 0 until it is bound.
    pub(crate) local: SocketAddr,
    /// Its address from before a `connect` whose result the program has not [fetched](Kernel::end_connect).
    pub connecting_from: Option<SocketAddr>,
    /// Whether `shutdown` has ended its listening, or its waiting for datagrams.
    is_shut_down: bool,
    settings: BTreeMap<Setting, u32>,
    /// Options without an effect, by their level and name.
    pub other_options: BTreeMap<(i32, i32), Vec<u8>>,
    pub(crate) waiters: Waiters,
}

impl Socket {
    /// The defaults are those of Linux.
    pub fn get(&self, setting: Setting) -> u32 {
        self.settings.get(&setting).copied().unwrap_or(match setting {
            Setting::KeepaliveIdle => 7200,
            Setting::KeepaliveInterval => 75,
            Setting::KeepaliveProbes => 9,
            Setting::MulticastLoopV4 | Setting::MulticastLoopV6 => 1,
            Setting::Ttl => 64,
            _ => 0,
        })
    }

    pub fn set(&mut self, setting: Setting, value: u32) {
        self.settings.insert(setting, value);
    }

    pub(crate) fn has(&self, setting: Setting) -> bool {
        self.get(setting) != 0
    }

    pub const fn is_udp(&self) -> bool {
        matches!(self.state, State::Datagrams(_))
    }

    /// After how long keepalive sends its first probe, and how long it then waits for an answer.
    pub(crate) fn keepalive(&self) -> Option<[Duration; 2]> {
        let seconds = |setting| Duration::from_secs(self.get(setting).into());
        let probing = seconds(Setting::KeepaliveInterval) * self.get(Setting::KeepaliveProbes);
        self.has(Setting::Keepalive).then_some([seconds(Setting::KeepaliveIdle), probing])
    }

    /// Whether it is bound so that it gets what is sent to `address`.
    pub(crate) fn is_at(&self, address: SocketAddr) -> bool {
        self.local.port() == address.port()
            && covers(self.local.ip(), self.has(Setting::OnlyV6), address.ip())
    }

    pub(crate) fn shown(&self, address: SocketAddr) -> SocketAddr {
        match address.ip() {
            IpAddr::V4(ip) if self.is_v6 => (ip.to_ipv6_mapped(), address.port()).into(),
            _ => address,
        }
    }
}

fn covers(bound: IpAddr, is_only_v6: bool, ip: IpAddr) -> bool {
    let has_family = bound.is_ipv6() == ip.is_ipv6() || bound.is_ipv6() && !is_only_v6;
    bound == ip || bound.is_unspecified() && has_family
}

fn loopback(like: IpAddr) -> IpAddr {
    if like.is_ipv6() { Ipv6Addr::LOCALHOST.into() } else { Ipv4Addr::LOCALHOST.into() }
}

impl Kernel {
    pub fn socket(&mut self, is_udp: bool, is_v6: bool) -> Fd {
        let any: IpAddr =
            if is_v6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
        let socket = Socket {
            state: if is_udp { State::Datagrams(Mailbox::default()) } else { State::Fresh },
            is_v6,
            is_blocking: false,
            local: (any, 0).into(),
            connecting_from: None,
            is_shut_down: false,
            settings: BTreeMap::new(),
            other_options: BTreeMap::new(),
            waiters: Waiters::default(),
        };
        let fd = self.new_descriptor();
        self.sockets.insert(fd, socket);
        fd
    }

    /// Binds a socket to `address`, with a free port in place of 0.
    pub fn bind(&mut self, fd: Fd, address: SocketAddr) -> io::Result<()> {
        let (ip, mut port, own) = (address.ip().to_canonical(), address.port(), self.hosts.own);
        if !is_group(ip) && self.hosts.node_at(ip).ok() != Some(own) {
            let problem = format!("{address} is no address of {own}: bind to 0.0.0.0:{port}");
            return Err(io::Error::new(ErrorKind::AddrNotAvailable, problem));
        }
        if self.sockets.get(fd)?.local.port() != 0 {
            return Errno::Invalid.fail();
        }
        if port == 0 {
            port = self.free_port()?;
        } else {
            self.check_unused(fd, (ip, port).into())?;
        }
        self.sockets.get(fd)?.local = (ip, port).into();
        Ok(())
    }

    /// Fails if a socket has this address, and `fd` may not share it (socket(7), `SO_REUSEADDR`).
    fn check_unused(&mut self, fd: Fd, address: SocketAddr) -> io::Result<()> {
        let shares = |it: &Socket| {
            it.has(Setting::ReusePort) || it.is_udp() && it.has(Setting::ReuseAddress)
        };
        let reuses =
            |it: &Socket| it.has(Setting::ReuseAddress) && matches!(it.state, State::Fresh);
        let socket = self.sockets.get(fd)?;
        let is_udp = socket.is_udp();
        let is_only_v6 = socket.has(Setting::OnlyV6);
        let is_shared = shares(socket);
        let is_reused = reuses(socket);
        let conflicts = |other: &mut Socket| {
            let is_allowed = matches!(other.state, State::Stream(_))
                || is_shared && shares(other)
                || is_reused && reuses(other);
            other.local.port() == address.port()
                && other.is_udp() == is_udp
                && (other.is_at(address) || covers(address.ip(), is_only_v6, other.local.ip()))
                && !is_allowed
        };
        if self.sockets.all().any(conflicts) { Errno::AddressInUse.fail() } else { Ok(()) }
    }

    pub fn uses_port(&mut self, port: u16) -> bool {
        self.sockets.all().any(|socket| socket.local.port() == port)
    }

    fn free_port(&mut self) -> io::Result<u16> {
        for _ in EPHEMERAL {
            self.last_port += 1;
            let port = EPHEMERAL.start() + (self.last_port % EPHEMERAL.len()) as u16;
            if (self.may_choose_port)(port) && !self.uses_port(port) {
                return Ok(port);
            }
        }
        Errno::AddressInUse.fail()
    }

    /// The socket, with a port.
    fn bound(&mut self, fd: Fd) -> io::Result<&mut Socket> {
        let local = self.sockets.get(fd)?.local;
        if local.port() == 0 {
            self.bind(fd, local)?;
        }
        self.sockets.get(fd)
    }

    /// The source and the destination of what a socket sends to `to`.
    pub(crate) fn route(&mut self, fd: Fd, to: SocketAddr) -> io::Result<[SocketAddr; 2]> {
        let (own, socket) = (ip(self.hosts.own), self.bound(fd)?);
        if to.is_ipv6() && !socket.is_v6 {
            return Errno::Family.fail();
        }
        let target = to.ip().to_canonical();
        let target = if target.is_unspecified() { loopback(target) } else { target };
        let source = match socket.local.ip() {
            bound if bound.is_loopback() && !target.is_loopback() && target != own => {
                return Errno::Invalid.fail();
            }
            bound if !bound.is_unspecified() && !is_group(bound) => bound,
            _ if target.is_loopback() => loopback(target),
            _ => own,
        };
        Ok([(source, socket.local.port()).into(), (target, to.port()).into()])
    }

    pub fn listen(&mut self, fd: Fd) -> io::Result<()> {
        if let State::Unix(id) = self.sockets.get(fd)?.state {
            return self.ends.listen(id);
        }
        let socket = self.bound(fd)?;
        let local = socket.local;
        // Of the sockets that reuse an address, only one may listen.
        if matches!(socket.state, State::Fresh) && socket.has(Setting::ReuseAddress) {
            self.check_unused(fd, local)?;
        }
        match &mut self.sockets.get(fd)?.state {
            state @ State::Fresh => *state = State::Listening(VecDeque::new()),
            State::Listening(_) => {}
            _ => return Errno::Invalid.fail(),
        }
        Ok(())
    }

    pub fn accept(&mut self, fd: Fd) -> io::Result<(Fd, SocketAddr)> {
        let listener = self.sockets.get(fd)?;
        if let State::Unix(id) = listener.state {
            let nowhere = listener.local;
            let end = self.ends.accept(id)?;
            return Ok((self.open_end(end), nowhere));
        }
        let State::Listening(queue) = &mut listener.state else { return Errno::Invalid.fail() };
        let key = queue.pop_front().ok_or(Errno::WouldBlock)?;
        let other_options = listener.other_options.clone();
        let (is_v6, settings) = (listener.is_v6, listener.settings.clone());
        let (fd, [local, peer]) = (self.socket(false, is_v6), self.streams.get(key).ends);
        let socket = self.sockets.get(fd)?;
        (socket.state, socket.local, socket.settings) = (State::Stream(key), local, settings);
        socket.other_options = other_options;
        let peer = socket.shown(peer);
        self.streams.hand_over(key);
        self.apply_timeouts(fd);
        Ok((fd, peer))
    }

    /// Begins to connect. The socket becomes writable when that has succeeded or [failed](Self::take_error).
    pub fn connect(&mut self, fd: Fd, to: SocketAddr) -> io::Result<()> {
        let [from, to] = self.route(fd, to)?;
        let (node, socket) = (self.hosts.node_at(to.ip()), self.sockets.get(fd)?);
        match &mut socket.state {
            State::Datagrams(mailbox) => {
                mailbox.bound.get_or_insert(socket.local);
                mailbox.peer = Some(to);
                socket.local = from;
            }
            State::Fresh => {
                let node = node?;
                socket.connecting_from = Some(socket.local);
                let key = self.streams.open(node, [from, to]);
                (socket.state, socket.local) = (State::Stream(key), from);
                socket.waiters.wake();
                if node == self.hosts.own {
                    self.offer(node, key.1, [to, from]);
                } else if self.options.uses_tcp {
                    self.streams.connect(key, &mut self.outbox);
                    self.apply_timeouts(fd);
                } else {
                    (front_end::current().fail)(
                        "the program uses TCP: remove `USES_TCP = false` from its `App`".into(),
                    );
                }
            }
            _ => return Errno::Connected.fail(),
        }
        Ok(())
    }

    /// The node and the port of each attempt to connect that is still open.
    pub fn unanswered_connects(&mut self) -> Vec<(NodeId, u16)> {
        let mut all = vec![];
        for socket in self.sockets.all() {
            if let State::Stream(key @ (node, flow)) = socket.state
                && self.streams.get(key).peer().is_none()
                && !self.streams.get(key).has_failed()
            {
                all.push((node, flow.port));
            }
        }
        all
    }

    /// The sockets whose server has lost their stream, while nothing would tell them. Each has that node and its port.
    pub fn forgotten_streams(&mut self) -> Vec<(Fd, NodeId, u16)> {
        let mut all = vec![];
        for key @ (node, flow) in self.streams.forgotten() {
            let is_meant = |socket: &Socket| matches!(socket.state, State::Stream(it) if it == key);
            all.extend(self.sockets.find(is_meant).map(|fd| (fd, node, flow.port)));
        }
        all
    }

    /// The result of the attempt to connect. After a failure, the socket can try again.
    pub fn end_connect(&mut self, fd: Fd) -> io::Result<()> {
        let socket = self.sockets.get(fd)?;
        let State::Stream(key) = socket.state else { return Ok(()) };
        let stream = self.streams.get(key);
        if stream.peer().is_some() {
            socket.connecting_from = None;
            return Ok(());
        }
        if !stream.has_failed() {
            return Errno::WouldBlock.fail();
        }
        let error = stream.error.take().unwrap_or(Errno::Aborted);
        socket.state = State::Fresh;
        socket.local = socket.connecting_from.take().unwrap_or(socket.local);
        self.streams.close(key, false, &mut self.outbox);
        error.fail()
    }

    /// A local stream, which is a pipe or a pair of Unix sockets for the seal. Its seeds depend on the ports that this takes.
    pub fn pair(&mut self) -> io::Result<[Fd; 2]> {
        let listener = self.socket(false, false);
        let near = self.socket(false, false);
        self.listen(listener)?;
        let port = self.address(listener, false)?.port();
        self.connect(near, (Ipv4Addr::LOCALHOST, port).into())?;
        let (far, _) = self.accept(listener)?;
        self.close(listener);
        for end in [near, far] {
            if let State::Stream(key) = self.sockets.get(end)?.state {
                self.streams.get(key).make_pipe();
            }
        }
        Ok([near, far])
    }

    /// Answers a peer that connects.
    pub(crate) fn offer(&mut self, peer: NodeId, flow: Flow, ends @ [local, _]: [SocketAddr; 2]) {
        let key = (peer, flow.reversed());
        if !self.streams.is_new(key, &mut self.outbox) {
            return;
        }
        let mut elsewhere = None;
        for socket in self.sockets.all().filter(|socket| socket.local.port() == local.port()) {
            let is_meant = socket.is_at(local);
            let State::Listening(queue) = &mut socket.state else { continue };
            if !is_meant {
                elsewhere = Some(socket.local);
            } else if queue.len() < BACKLOG {
                queue.push_back(key);
                socket.waiters.wake();
                return self.streams.accept(key, ends, &mut self.outbox);
            }
        }
        if let Some(bound) = elsewhere.filter(|_| peer != self.hosts.own) {
            let port = bound.port();
            (front_end::current().log)(&format!(
                "{peer} cannot reach the listener at {bound}: bind it to 0.0.0.0:{port}\n"
            ));
        }
        self.outbox.push(crate::streams::reset(key));
    }

    pub fn address(&mut self, fd: Fd, of_peer: bool) -> io::Result<SocketAddr> {
        let socket = self.sockets.get(fd)?;
        let address = match &socket.state {
            _ if !of_peer => Some(socket.local),
            State::Stream(key) => self.streams.get(*key).peer(),
            State::Datagrams(mailbox) => mailbox.peer,
            _ => None,
        };
        Ok(socket.shown(address.ok_or(Errno::NotConnected)?))
    }

    /// Whether `fd` is a stream with an error that its program has not been told yet.
    pub fn has_stream_error(&mut self, fd: Fd) -> bool {
        match self.sockets.get(fd).map(|socket| &socket.state) {
            Ok(State::Stream(key)) => self.streams.get(*key).error.is_some(),
            _ => false,
        }
    }

    pub fn take_error(&mut self, fd: Fd) -> io::Result<Option<io::Error>> {
        let error = match &mut self.sockets.get(fd)?.state {
            State::Stream(key) => self.streams.get(*key).error.take(),
            State::Datagrams(mailbox) => mailbox.error.take(),
            State::Unix(id) => self.ends.get(*id).error.take(),
            _ => None,
        };
        Ok(error.map(Into::into))
    }

    /// What can be done without waiting. `waiter` is woken when that may have changed.
    pub fn readiness(&mut self, fd: Fd, waiter: Waiter<'_>) -> io::Result<Ready> {
        let socket = self.sockets.get(fd)?;
        let ready = match &socket.state {
            State::Stream(key) => {
                let stream = self.streams.get(*key);
                let mut ready = stream.readiness(waiter);
                if stream.is_shut_down() {
                    ready |= Ready::WRITE_CLOSED;
                }
                return Ok(ready);
            }
            State::Listening(queue) if !queue.is_empty() => Ready::READABLE,
            State::Datagrams(mailbox) if socket.is_shut_down => {
                mailbox.readiness() | Ready::READABLE | Ready::READ_CLOSED
            }
            State::Datagrams(mailbox) => mailbox.readiness(),
            State::Unix(id) => return Ok(self.ends.readiness(*id, waiter)),
            State::Fresh => Ready::WRITABLE | Ready::WRITE_CLOSED,
            State::Listening(_) => Ready::EMPTY,
        };
        socket.waiters.add(waiter);
        Ok(ready)
    }

    /// Up to `most` bytes of a stream, or a whole datagram, and their sender.
    pub fn receive(
        &mut self,
        fd: Fd,
        most: usize,
        peeks: bool,
    ) -> io::Result<(Vec<u8>, SocketAddr)> {
        let socket = self.sockets.get(fd)?;
        let (bytes, from) = match &mut socket.state {
            State::Stream(key) => self.streams.read(*key, most, peeks, &mut self.outbox)?,
            State::Datagrams(mailbox) if socket.is_shut_down && socket.is_blocking => {
                mailbox.take(peeks).unwrap_or((vec![], socket.local))
            }
            State::Datagrams(mailbox) => mailbox.take(peeks)?,
            State::Unix(id) => (self.ends.read(*id, most, peeks)?, socket.local),
            _ => return Errno::NotConnected.fail(),
        };
        Ok((bytes, socket.shown(from)))
    }

    /// `FIONREAD`.
    pub fn unread(&mut self, fd: Fd) -> io::Result<usize> {
        match &self.sockets.get(fd)?.state {
            State::Fresh => Ok(0),
            State::Listening(_) => Errno::Invalid.fail(),
            State::Stream(key) => Ok(self.streams.get(*key).unread()),
            State::Datagrams(mailbox) => Ok(mailbox.unread()),
            State::Unix(id) => self.ends.unread(*id),
        }
    }

    pub fn send(&mut self, fd: Fd, bytes: &[u8], to: Option<SocketAddr>) -> io::Result<usize> {
        match &mut self.sockets.get(fd)?.state {
            State::Stream(key) => self.streams.write(*key, bytes, &mut self.outbox),
            State::Datagrams(mailbox) => {
                mailbox.error.take().map_or(Ok(()), Errno::fail)?;
                let to = to.or(mailbox.peer).ok_or(Errno::NoDestination)?;
                self.send_datagram(fd, bytes, to)
            }
            State::Unix(id) => self.ends.write(*id, bytes),
            _ => Errno::BrokenPipe.fail(),
        }
    }

    pub fn shut_down(&mut self, fd: Fd, how: Shutdown) -> io::Result<()> {
        let socket = self.sockets.get(fd)?;
        if let State::Unix(id) = socket.state {
            return self.ends.shut_down(id, how);
        }
        if let State::Listening(queue) = &mut socket.state {
            // Servers wake their thread in `accept` in this way.
            if how != Shutdown::Write {
                for key in std::mem::take(queue) {
                    self.streams.close(key, true, &mut self.outbox);
                }
                socket.state = State::Fresh;
                socket.is_shut_down = true;
                socket.waiters.wake();
            }
            return Ok(());
        }
        // This wakes a reader even if the call then fails (`inet_shutdown` in `net/ipv4/af_inet.c` of Linux).
        if socket.is_udp() && how != Shutdown::Write {
            socket.is_shut_down = true;
            socket.waiters.wake();
        }
        self.address(fd, true)?;
        if let State::Stream(key) = self.sockets.get(fd)?.state {
            self.streams.shut_down(key, how, &mut self.outbox);
        }
        Ok(())
    }

    pub(crate) fn close_socket(&mut self, socket: Socket) {
        let resets = socket.has(Setting::ResetsOnClose);
        match socket.state {
            State::Stream(key) => self.streams.close(key, resets, &mut self.outbox),
            State::Listening(queue) => {
                for key in queue {
                    self.streams.close(key, true, &mut self.outbox);
                }
            }
            State::Unix(id) => self.ends.close(id),
            State::Fresh | State::Datagrams(_) => {}
        }
    }

    /// Lets keepalive find the streams to `peer` that are lost.
    pub(crate) fn probe(&mut self, peer: NodeId) {
        if self.is_like_linux {
            return;
        }
        for socket in self.sockets.all() {
            if let (State::Stream(key), Some(times)) = (&socket.state, socket.keepalive())
                && key.0 == peer
            {
                self.streams.probe(*key, times);
            }
        }
    }
}
