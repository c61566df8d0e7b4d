//! What the three kinds of sockets have in common.

use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::task::{Context, Poll, ready};

use orrery_kernel::{Errno, Fd, Kernel, Waiter};
use tokio::io::{Interest, ReadBuf, Ready};

use super::ToSocketAddrs;
use crate::kernel::{self, Owned};

impl Owned {
    pub(super) fn socket(is_udp: bool, address: SocketAddr) -> Self {
        Self(kernel::with(|kernel| kernel.socket(is_udp, address.is_ipv6())))
    }

    /// A socket at the first of these addresses that can be bound.
    pub(super) fn bound(is_udp: bool, addresses: &impl ToSocketAddrs) -> io::Result<Self> {
        first(addresses, |address| {
            let socket = Self::socket(is_udp, address);
            socket.call(|kernel, fd| kernel.bind(fd, address)).map(|()| socket)
        })
    }

    #[cfg(sealed)]
    pub(super) fn from_std(socket: impl Into<std::os::fd::OwnedFd>) -> io::Result<Self> {
        use std::os::fd::{AsRawFd, IntoRawFd};
        let socket = socket.into();
        if kernel::with(|kernel| kernel.sockets.get(socket.as_raw_fd()).is_err()) {
            return Err(io::Error::other("this socket is a real one: open it in `App::main`"));
        }
        Ok(Self(socket.into_raw_fd()))
    }

    #[cfg(not(sealed))]
    pub(super) fn from_std<T>(_: T) -> io::Result<Self> {
        Err(io::Error::other(
            "the sockets of `std` are real on this system: call `bind` or `connect`",
        ))
    }

    pub(super) fn address(&self, of_peer: bool) -> io::Result<SocketAddr> {
        self.call(|kernel, fd| kernel.address(fd, of_peer))
    }

    /// Makes a call that may have to wait. It counts against the task's budget, as with tokio's own sockets.
    pub(super) fn poll<T>(
        &self,
        cx: &mut Context<'_>,
        call: impl FnOnce(&mut Kernel, Fd) -> io::Result<T>,
    ) -> Poll<io::Result<T>> {
        let budget = ready!(tokio::task::coop::poll_proceed(cx));
        self.call(|kernel, fd| match call(kernel, fd) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                kernel.readiness(fd, Waiter::Task(cx.waker()))?;
                Poll::Pending
            }
            result => {
                budget.made_progress();
                Poll::Ready(result)
            }
        })
    }

    pub(super) fn poll_ready(
        &self,
        cx: &mut Context<'_>,
        interest: Interest,
    ) -> Poll<io::Result<Ready>> {
        let when = |condition, ready| if condition { ready } else { Ready::EMPTY };
        let wanted = when(interest.is_readable(), Ready::READABLE | Ready::READ_CLOSED)
            | when(interest.is_writable(), Ready::WRITABLE | Ready::WRITE_CLOSED)
            | when(interest.is_error(), Ready::ERROR);
        let waker = cx.waker();
        self.poll(cx, |kernel, fd| {
            match for_tokio(kernel.readiness(fd, Waiter::Task(waker))?) & wanted {
                ready if ready.is_empty() => Errno::WouldBlock.fail(),
                ready => Ok(ready),
            }
        })
    }

    pub(super) fn poll_receive(
        &self,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
        peeks: bool,
    ) -> Poll<io::Result<SocketAddr>> {
        let (bytes, from) =
            ready!(self.poll(cx, |kernel, fd| kernel.receive(fd, buffer.remaining(), peeks)))?;
        buffer.put_slice(&bytes[..bytes.len().min(buffer.remaining())]);
        Poll::Ready(Ok(from))
    }

    pub(super) async fn receive(
        &self,
        buffer: &mut [u8],
        peeks: bool,
    ) -> io::Result<(usize, SocketAddr)> {
        let mut buffer = ReadBuf::new(buffer);
        let from = poll_fn(|cx| self.poll_receive(cx, &mut buffer, peeks)).await?;
        Ok((buffer.filled().len(), from))
    }

    pub(super) fn try_receive(&self, mut buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let (bytes, from) = self.call(|kernel, fd| kernel.receive(fd, buffer.len(), false))?;
        Ok((io::Write::write(&mut buffer, &bytes)?, from))
    }
}

fn for_tokio(ready: orrery_kernel::Ready) -> Ready {
    let parts = [
        (orrery_kernel::Ready::READABLE, Ready::READABLE),
        (orrery_kernel::Ready::WRITABLE, Ready::WRITABLE),
        (orrery_kernel::Ready::READ_CLOSED, Ready::READ_CLOSED),
        (orrery_kernel::Ready::WRITE_CLOSED, Ready::WRITE_CLOSED),
        (orrery_kernel::Ready::ERROR, Ready::ERROR),
    ];
    let present = parts.iter().filter(|(part, _)| ready.contains(*part));
    present.fold(Ready::EMPTY, |all, (_, part)| all | *part)
}

/// The result for the first address with which `attempt` succeeds, or the last error.
pub(super) fn first<T>(
    addresses: &impl ToSocketAddrs,
    attempt: impl Fn(SocketAddr) -> io::Result<T>,
) -> io::Result<T> {
    let mut result = Errno::Invalid.fail();
    for address in addresses.resolve_all()? {
        result = result.or_else(|_| attempt(address));
    }
    result
}

/// Methods that read and set options of the field `socket`.
macro_rules! options {
    ($($get:ident $set:ident $setting:ident $type:ty, $about:literal;)*) => {$(
        #[doc = $about]
        pub fn $set(&self, value: $type) -> io::Result<()> {
            let setting = orrery_kernel::Setting::$setting;
            self.socket.call(|kernel, fd| kernel.sockets.get(fd).map(|it| it.set(setting, value.into())))
        }

        #[doc = concat!("What [`Self::", stringify!($set), "`] has set.")]
        pub fn $get(&self) -> io::Result<$type> {
            let setting = orrery_kernel::Setting::$setting;
            let value = self.socket.call(|kernel, fd| kernel.sockets.get(fd).map(|it| it.get(setting)))?;
            Ok(<$type>::try_from(value).unwrap_or(true.into()))
        }
    )*};
}

/// The methods that streams, their halves and sockets of UDP have. A half names its field with the stream.
macro_rules! readiness {
    ($($field:tt)?) => {
        /// The address of this end.
        pub fn local_addr(&self) -> io::Result<std::net::SocketAddr> {
            self$(.$field)?.socket.address(false)
        }

        /// The address to which it is connected.
        pub fn peer_addr(&self) -> io::Result<std::net::SocketAddr> {
            self$(.$field)?.socket.address(true)
        }

        /// Waits until it is ready for something of `interest`.
        pub async fn ready(&self, interest: tokio::io::Interest) -> io::Result<tokio::io::Ready> {
            std::future::poll_fn(|cx| self$(.$field)?.socket.poll_ready(cx, interest)).await
        }

        /// Waits until reading has a result at once.
        pub async fn readable(&self) -> io::Result<()> {
            self.ready(tokio::io::Interest::READABLE).await.map(drop)
        }

        /// Waits until writing has a result at once.
        pub async fn writable(&self) -> io::Result<()> {
            self.ready(tokio::io::Interest::WRITABLE).await.map(drop)
        }
    };
}

pub(super) use {options, readiness};
