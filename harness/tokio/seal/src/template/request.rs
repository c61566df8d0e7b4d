//! What a test asks of its template. The response is an `i32`: the result, or a negated `errno`.

use std::io;
use std::mem::{MaybeUninit, zeroed};
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd, RawFd};
use std::os::unix::net::UnixStream;

/// The program lies at another address in each process. So a function is sent as its distance from here.
static ANCHOR: u8 = 0;

#[derive(Clone, Copy)]
#[repr(usize)]
pub(super) enum Kind {
    /// Calls a `fn()`.
    Prepare,
    /// Makes a child that runs a [`Main`](super::Main), and returns its id.
    Fork,
    /// Kills a child, and returns its status.
    Kill,
    /// Sends a child the signal that asks where it is.
    Interrupt,
}

/// It has no padding, and is sent as it lies in memory.
#[derive(Clone, Copy)]
#[repr(C)]
pub(super) struct Request {
    pub(super) kind: Kind,
    offset: usize,
    pub(super) child: i32,
    /// The processor on which the test's thread runs, or -1.
    pub(super) processor: i32,
}

/// A control message that passes two descriptors.
#[repr(C)]
struct Rights {
    header: libc::cmsghdr,
    pipes: [RawFd; 2],
}

impl Rights {
    const fn new(pipes: [RawFd; 2]) -> Self {
        let header = libc::cmsghdr {
            cmsg_len: size_of::<Self>(),
            cmsg_level: libc::SOL_SOCKET,
            cmsg_type: libc::SCM_RIGHTS,
        };
        Self { header, pipes }
    }
}

impl Request {
    pub(super) fn to_call(kind: Kind, function: *const ()) -> io::Result<Self> {
        let anchor = &raw const ANCHOR;
        if file_of(function) != file_of(anchor.cast()) {
            return Err(io::Error::other("link the test with orrery-tokio statically"));
        }
        // SAFETY: It has no conditions.
        let processor = unsafe { libc::sched_getcpu() };
        Ok(Self { kind, offset: function.addr().wrapping_sub(anchor.addr()), child: 0, processor })
    }

    pub(super) const fn about(kind: Kind, child: i32) -> Self {
        Self { kind, offset: 0, child, processor: -1 }
    }

    /// Where the function lies in this process.
    pub(super) fn function(self) -> *const () {
        std::ptr::with_exposed_provenance((&raw const ANCHOR).addr().wrapping_add(self.offset))
    }

    pub(super) fn send(mut self, socket: &UnixStream, pipes: Option<[RawFd; 2]>) -> io::Result<()> {
        let mut body = libc::iovec { iov_base: (&raw mut self).cast(), iov_len: size_of::<Self>() };
        let mut rights = pipes.map(Rights::new);
        let message = message(&mut body, rights.as_mut());
        // SAFETY: The message points to locals, with their sizes.
        let sent =
            unsafe { libc::sendmsg(socket.as_raw_fd(), &raw const message, libc::MSG_NOSIGNAL) };
        if sent < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
    }

    /// The next request with its pipes, or `None` if the test has closed the socket.
    ///
    /// # Safety
    /// Only [`send`](Self::send) of the same program writes to the socket.
    pub(super) unsafe fn receive(socket: &UnixStream) -> Option<(Self, Option<[OwnedFd; 2]>)> {
        let mut request = MaybeUninit::<Self>::uninit();
        let mut body =
            libc::iovec { iov_base: request.as_mut_ptr().cast(), iov_len: size_of::<Self>() };
        let mut rights = Rights::new([-1; 2]);
        let mut message = message(&mut body, Some(&mut rights));
        // SAFETY: The message points to locals, with their sizes.
        let received = unsafe { libc::recvmsg(socket.as_raw_fd(), &raw mut message, 0) };
        if received != size_of::<Self>().cast_signed() {
            return None;
        }
        // SAFETY: Linux has just made these descriptors, so nothing else owns them.
        let own = |fd| unsafe { OwnedFd::from_raw_fd(fd) };
        let pipes = (!rights.pipes.contains(&-1)).then(|| rights.pipes.map(own));
        // SAFETY: All its bytes have arrived, and are those of a request.
        Some((unsafe { request.assume_init() }, pipes))
    }
}

fn message(body: &mut libc::iovec, rights: Option<&mut Rights>) -> libc::msghdr {
    // SAFETY: It consists of integers and raw pointers.
    let mut message: libc::msghdr = unsafe { zeroed() };
    message.msg_iov = body;
    message.msg_iovlen = 1;
    if let Some(rights) = rights {
        message.msg_control = std::ptr::from_mut(rights).cast();
        message.msg_controllen = size_of::<Rights>();
    }
    message
}

/// Where the program or shared library begins that has this address.
pub(super) fn file_of(address: *const ()) -> usize {
    // SAFETY: The result consists of raw pointers, and `dladdr` does not read through the address.
    unsafe {
        let mut found: libc::Dl_info = zeroed();
        libc::dladdr(address.cast(), &raw mut found);
        found.dli_fbase.addr()
    }
}
