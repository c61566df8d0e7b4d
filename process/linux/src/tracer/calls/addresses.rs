//! The addresses of sockets. Programs use those of `ports` and `hosts`, and the kernel those of nodes.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use orrery_kernel::{Domain, EPHEMERAL, Fd, Hosts, ip};
use orrery_sim::NodeId;

use crate::tracer::Tracer;
use crate::tracer::call::{Result, fail};

/// The address and the length of a value that a program passes.
pub(super) type Given = (u64, i32);
/// The address of room for a result, and that of its length.
pub(super) type Wanted = (u64, u64);

const fn family(domain: i32) -> [u8; 2] {
    (domain as u16).to_ne_bytes()
}

/// A `sockaddr_in` or a `sockaddr_in6`.
pub(super) fn encode(address: SocketAddr) -> Vec<u8> {
    let port = address.port().to_be_bytes();
    match address.ip() {
        IpAddr::V4(ip) => [&family(libc::AF_INET)[..], &port, &ip.octets(), &[0; 8]].concat(),
        IpAddr::V6(ip) => {
            [&family(libc::AF_INET6)[..], &port, &[0; 4], &ip.octets(), &[0; 4]].concat()
        }
    }
}

/// A `sockaddr_un`.
pub(super) fn unix_address(mut name: Vec<u8>) -> Vec<u8> {
    if name.first().is_some_and(|byte| *byte != 0) {
        name.push(0);
    }
    [&family(libc::AF_UNIX)[..], &name].concat()
}

/// A `sockaddr_nl`.
fn netlink_address(process: i32) -> Vec<u8> {
    [libc::AF_NETLINK, process, 0].map(i32::to_ne_bytes).concat()
}

/// The address with another IP, in its own family.
fn with_ip(address: SocketAddr, ip: IpAddr) -> SocketAddr {
    match ip {
        IpAddr::V4(ip) if address.is_ipv6() => (ip.to_ipv6_mapped(), address.port()).into(),
        _ => (ip, address.port()).into(),
    }
}

/// The one among so many nodes that may choose this ephemeral port.
fn chooser(port: u16, count: u32) -> NodeId {
    NodeId(1 + u32::from(port) % count)
}

impl Tracer {
    pub(super) fn given(&self, (address, length): Given) -> Result<Vec<u8>> {
        if !(0..=1024).contains(&length) {
            return fail(libc::EINVAL);
        }
        Ok(self.tracee.read(address, length as usize)?)
    }

    /// Whether the programs were written for one machine.
    fn shares_localhost(&self) -> bool {
        self.spec.ports.iter().any(|ports| !ports.is_empty())
    }

    /// Gives each node its own ephemeral ports, because programs tell each other those too, as Java's RMI does.
    pub(crate) fn divide_ports(&mut self) {
        if self.shares_localhost() {
            let listed = self.spec.ports.concat();
            let Hosts { own, count, .. } = self.kernel.hosts;
            self.kernel.may_choose_port =
                Box::new(move |port| chooser(port, count) == own && !listed.contains(&port));
        }
    }

    /// The node to which this port of `localhost` leads.
    fn owner(&mut self, port: u16) -> Option<NodeId> {
        let count = self.kernel.hosts.count;
        if let Some((node, _)) =
            NodeId::all(count).zip(&self.spec.ports).find(|(_, ports)| ports.contains(&port))
        {
            return Some(node);
        }
        if self.shares_localhost() && EPHEMERAL.contains(&port) && !self.kernel.uses_port(port) {
            return Some(chooser(port, count));
        }
        None
    }

    /// Each address of `hosts`, with that of its node.
    fn aliases(&self) -> impl Iterator<Item = (IpAddr, IpAddr)> {
        let nodes = NodeId::all(self.kernel.hosts.count).zip(&self.spec.hosts);
        nodes.flat_map(|(node, names)| {
            names.iter().filter_map(move |name| Some((IpAddr::V4(name.parse().ok()?), ip(node))))
        })
    }

    pub(crate) fn shown_ip(&self, ip: IpAddr) -> IpAddr {
        self.aliases().find(|(_, usual)| *usual == ip.to_canonical()).map_or(ip, |(alias, _)| alias)
    }

    fn internet_address(&mut self, fd: Fd, given: Given) -> Result<SocketAddr> {
        let bytes = self.given(given)?;
        let Some([low, high, port @ ..]) = bytes.first_chunk::<4>().copied() else {
            return fail(libc::EINVAL);
        };
        let ip = match (u16::from_ne_bytes([low, high]).into(), bytes.len()) {
            // Linux takes a missing family for IPv4.
            (libc::AF_INET | libc::AF_UNSPEC, 16..) => {
                IpAddr::from(self.tracee.array::<4>(given.0 + 4)?)
            }
            (libc::AF_INET6, 24..) if self.kernel.sockets.get(fd)?.is_v6 => {
                IpAddr::from(self.tracee.array::<16>(given.0 + 8)?)
            }
            (_, ..16) => return fail(libc::EINVAL),
            _ => return fail(libc::EAFNOSUPPORT),
        };
        let usual = self
            .aliases()
            .find(|(alias, _)| *alias == ip.to_canonical())
            .map_or(ip, |(_, usual)| usual);
        Ok((usual, u16::from_be_bytes(port)).into())
    }

    pub(super) fn destination(&mut self, fd: Fd, given: Given) -> Result<SocketAddr> {
        let to = self.internet_address(fd, given)?;
        let host = to.ip().to_canonical();
        let own = self.kernel.hosts.own;
        let is_this_machine = host.is_loopback() || host.is_unspecified() || host == ip(own);
        match self.owner(to.port()) {
            Some(node) if is_this_machine && node != own => Ok((ip(node), to.port()).into()),
            _ => Ok(to),
        }
    }

    /// With `ports`, other nodes can reach what is bound to `localhost`.
    pub(super) fn bind_internet(&mut self, fd: Fd, given: Given) -> Result {
        let address = self.internet_address(fd, given)?;
        let host = address.ip().to_canonical();
        if host.is_loopback() && self.shares_localhost() {
            let any: IpAddr = if host.is_ipv4() {
                Ipv4Addr::UNSPECIFIED.into()
            } else {
                Ipv6Addr::UNSPECIFIED.into()
            };
            // This fails for the second of two listeners at 127.0.0.1 and ::1.
            if self.kernel.bind(fd, (any, address.port()).into()).is_ok() {
                self.about(fd).bound = Some(host);
                return Ok(());
            }
        }
        let bound = self.kernel.bind(fd, address);
        if bound.as_ref().is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable) {
            self.note_denial(&format!(
                "could not bind to {host}: `hosts` gives a node such an address"
            ));
        }
        Ok(bound?)
    }

    pub(super) fn note_unreachable<T>(&mut self, result: &io::Result<T>) {
        if let Err(error) = result
            && error.kind() == ErrorKind::HostUnreachable
        {
            self.note_denial(&format!(
                "found that {error}, and `hosts` gives them other addresses"
            ));
        }
    }

    fn shown(&mut self, address: SocketAddr) -> SocketAddr {
        if self.owner(address.port()).map(ip) == Some(address.ip().to_canonical()) {
            return with_ip(address, Ipv4Addr::LOCALHOST.into());
        }
        with_ip(address, self.shown_ip(address.ip()))
    }

    /// Writes as much as fits, and the whole length.
    pub(super) fn put_sized(&self, bytes: &[u8], (address, length): Wanted) -> Result {
        if address == 0 {
            return Ok(());
        }
        let Ok(room) = usize::try_from(self.tracee.int(length)?) else { return fail(libc::EINVAL) };
        self.tracee.write(address, &bytes[..bytes.len().min(room)])?;
        Ok(self.tracee.put_int(length, bytes.len() as i32)?)
    }

    pub(super) fn put_sender(
        &mut self,
        fd: Fd,
        sender: Option<SocketAddr>,
        result: Wanted,
    ) -> Result {
        let bytes = match sender {
            Some(sender) => encode(self.shown(sender)),
            None if self.about(fd).netlink.is_some() => netlink_address(0),
            None => vec![],
        };
        self.put_sized(&bytes, result)
    }

    pub(super) fn put_name(&mut self, fd: Fd, of_peer: bool, result: Wanted) -> Result {
        let bytes = if self.about(fd).netlink.is_some() {
            netlink_address(self.kernel.process)
        } else if self.kernel.domain(fd) == Some(Domain::Unix) {
            unix_address(self.kernel.unix_name(fd, of_peer)?)
        } else {
            let address = self.kernel.address(fd, of_peer)?;
            match self.about(fd).bound {
                Some(bound) if !of_peer => encode(with_ip(address, bound)),
                _ => encode(self.shown(address)),
            }
        };
        self.put_sized(&bytes, result)
    }
}
