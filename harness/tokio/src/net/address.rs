//! The ways to write an address.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

use crate::kernel;

/// The address of `host`, such as `"n2:80"`.
pub async fn lookup_host(host: impl ToSocketAddrs) -> io::Result<impl Iterator<Item = SocketAddr>> {
    host.resolve_all().map(Vec::into_iter)
}

/// An address, or a name with a port: the types that tokio's trait of this name accepts.
pub trait ToSocketAddrs {
    #[doc(hidden)]
    fn resolve(&self) -> io::Result<SocketAddr>;

    #[doc(hidden)]
    fn resolve_all(&self) -> io::Result<Vec<SocketAddr>> {
        Ok(vec![self.resolve()?])
    }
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
        Ok(SocketAddr::new(kernel::with(|kernel| kernel.hosts.resolve(self.0))?, self.1))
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

    fn resolve_all(&self) -> io::Result<Vec<SocketAddr>> {
        Ok(self.to_vec())
    }
}

impl<T: ToSocketAddrs + ?Sized> ToSocketAddrs for &T {
    fn resolve(&self) -> io::Result<SocketAddr> {
        (**self).resolve()
    }

    fn resolve_all(&self) -> io::Result<Vec<SocketAddr>> {
        (**self).resolve_all()
    }
}
