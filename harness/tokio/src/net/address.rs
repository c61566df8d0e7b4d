//! The names and addresses of nodes.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

use orrery::sim::NodeId;

use crate::kernel;

/// The address before that of `n1`.
const BASE: u32 = Ipv4Addr::new(240, 0, 0, 0).to_bits();

/// The address of a node: 240.0.0.1 for `n1`.
pub const fn ip(node: NodeId) -> IpAddr {
    IpAddr::V4(Ipv4Addr::from_bits(BASE + node.0))
}

/// The address of `host`, such as `"n2:80"`.
pub async fn lookup_host(host: impl ToSocketAddrs) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.resolve().map(std::iter::once)
}

/// An address, or a name with a port: the types that tokio's trait of this name accepts.
pub trait ToSocketAddrs {
    #[doc(hidden)]
    fn resolve(&self) -> io::Result<SocketAddr>;
}

macro_rules! literal {
    ($($type:ty),*) => {$(
        impl ToSocketAddrs for $type {
            fn resolve(&self) -> io::Result<SocketAddr> {
                Ok((*self).into())
            }
        }
    )*};
}

literal!(SocketAddr, SocketAddrV4, SocketAddrV6, (IpAddr, u16), (Ipv4Addr, u16), (Ipv6Addr, u16));

impl ToSocketAddrs for (&str, u16) {
    fn resolve(&self) -> io::Result<SocketAddr> {
        let (name, port) = *self;
        if let Ok(ip) = name.trim_matches(['[', ']']).parse() {
            return Ok(SocketAddr::new(ip, port));
        }
        if name.eq_ignore_ascii_case("localhost") {
            return Ok((Ipv4Addr::LOCALHOST, port).into());
        }
        let number = name.strip_prefix(['n', 'N']).and_then(|number| number.parse().ok());
        Ok(SocketAddr::new(ip(existing(number, &name, ErrorKind::NotFound)?), port))
    }
}

impl ToSocketAddrs for (String, u16) {
    fn resolve(&self) -> io::Result<SocketAddr> {
        (self.0.as_str(), self.1).resolve()
    }
}

impl ToSocketAddrs for str {
    fn resolve(&self) -> io::Result<SocketAddr> {
        let parts = self.rsplit_once(':').and_then(|(name, port)| Some((name, port.parse().ok()?)));
        let problem = || format!("`{self}` is no address: write a host and a port, as in `n1:80`");
        parts.ok_or_else(|| io::Error::new(ErrorKind::InvalidInput, problem()))?.resolve()
    }
}

impl ToSocketAddrs for String {
    fn resolve(&self) -> io::Result<SocketAddr> {
        self.as_str().resolve()
    }
}

impl ToSocketAddrs for [SocketAddr] {
    fn resolve(&self) -> io::Result<SocketAddr> {
        self.first().copied().ok_or_else(|| ErrorKind::InvalidInput.into())
    }
}

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn resolve(&self) -> io::Result<SocketAddr> {
        (**self).resolve()
    }
}

/// The node that has this address.
pub(super) fn node_at(address: IpAddr) -> io::Result<NodeId> {
    let number = match address.to_canonical() {
        own if own.is_loopback() || own.is_unspecified() => return Ok(own_node()),
        IpAddr::V4(address) => address.to_bits().checked_sub(BASE),
        IpAddr::V6(_) => None,
    };
    existing(number, &address, ErrorKind::HostUnreachable)
}

pub(super) fn own_node() -> NodeId {
    kernel::with(|kernel| kernel.network.id)
}

/// The address that `address` names, if the node can bind a socket to it.
pub(super) fn local(address: &impl ToSocketAddrs) -> io::Result<SocketAddr> {
    let (address, own) = (address.resolve()?, own_node());
    if node_at(address.ip()).is_ok_and(|node| node == own) {
        return Ok(address);
    }
    let problem = format!("{address} is no address of {own}: bind to 0.0.0.0:{}", address.port());
    Err(io::Error::new(ErrorKind::AddrNotAvailable, problem))
}

fn existing(
    number: Option<u32>,
    host: &dyn std::fmt::Display,
    kind: ErrorKind,
) -> io::Result<NodeId> {
    let count = kernel::with(|kernel| kernel.network.node_count);
    let problem = || format!("there is no host `{host}`: the nodes are n1 to n{count}");
    let number = number.filter(|number| (1..=count).contains(number));
    number.map(NodeId).ok_or_else(|| io::Error::new(kind, problem()))
}
