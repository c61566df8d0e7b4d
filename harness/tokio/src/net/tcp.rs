//! The halves of a [`TcpStream`], as in `tokio::net::tcp`.

use std::fmt;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::TcpStream;
use super::socket::readiness;

/// The reading half from [`TcpStream::split`].
#[derive(Debug)]
pub struct ReadHalf<'a>(pub(super) &'a TcpStream);

/// The writing half from [`TcpStream::split`].
#[derive(Debug)]
pub struct WriteHalf<'a>(pub(super) &'a TcpStream);

/// The reading half from [`TcpStream::into_split`].
#[derive(Debug)]
pub struct OwnedReadHalf(pub(super) Arc<TcpStream>);

/// The writing half from [`TcpStream::into_split`]. Dropping it ends the flow to the peer.
#[derive(Debug)]
pub struct OwnedWriteHalf {
    pub(super) stream: Arc<TcpStream>,
    pub(super) shuts_down: bool,
}

/// Two halves that are not of the same stream.
#[derive(Debug)]
#[non_exhaustive]
pub struct ReuniteError(pub OwnedReadHalf, pub OwnedWriteHalf);

impl fmt::Display for ReuniteError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the halves belong to different streams")
    }
}

impl std::error::Error for ReuniteError {}

impl OwnedReadHalf {
    /// Undoes [`TcpStream::into_split`].
    pub fn reunite(self, other: OwnedWriteHalf) -> Result<TcpStream, ReuniteError> {
        if !Arc::ptr_eq(&self.0, &other.stream) {
            return Err(ReuniteError(self, other));
        }
        other.forget();
        Ok(Arc::into_inner(self.0).expect("a stream has two halves"))
    }
}

impl OwnedWriteHalf {
    /// Undoes [`TcpStream::into_split`].
    pub fn reunite(self, other: OwnedReadHalf) -> Result<TcpStream, ReuniteError> {
        other.reunite(self)
    }

    /// Drops it without ending the flow to the peer.
    pub fn forget(mut self) {
        self.shuts_down = false;
    }
}

impl Drop for OwnedWriteHalf {
    fn drop(&mut self) {
        if self.shuts_down {
            self.stream.shut_down();
        }
    }
}

/// Lets a type read that has the stream in this field, or that is the stream.
macro_rules! reader {
    ($type:ty $(, $field:tt)?) => {
        impl $type {
            /// Reads bytes without removing them.
            pub async fn peek(&self, buffer: &mut [u8]) -> io::Result<usize> {
                Ok(self$(.$field)?.socket.receive(buffer, true).await?.0)
            }

            /// Polls for [`peek`](Self::peek).
            pub fn poll_peek(&self, cx: &mut Context<'_>, to: &mut ReadBuf<'_>) -> Poll<io::Result<usize>> {
                let before = to.remaining();
                self$(.$field)?.socket.poll_receive(cx, to, true).map_ok(|_| before - to.remaining())
            }

            /// Reads without waiting.
            pub fn try_read(&self, buffer: &mut [u8]) -> io::Result<usize> {
                Ok(self$(.$field)?.socket.try_receive(buffer)?.0)
            }
        }

        impl AsyncRead for $type {
            fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, to: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
                self$(.$field)?.socket.poll_receive(cx, to, false).map_ok(drop)
            }
        }
    };
}

/// The same for writing.
macro_rules! writer {
    ($type:ty $(, $field:tt)?) => {
        impl $type {
            /// Writes without waiting.
            pub fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
                self$(.$field)?.socket.call(|kernel, fd| kernel.send(fd, bytes, None))
            }
        }

        impl AsyncWrite for $type {
            fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
                self$(.$field)?.socket.poll(cx, |kernel, fd| kernel.send(fd, bytes, None))
            }

            fn poll_write_vectored(
                self: Pin<&mut Self>,
                cx: &mut Context<'_>,
                parts: &[IoSlice<'_>],
            ) -> Poll<io::Result<usize>> {
                self.poll_write(cx, &parts.iter().map(|part| &**part).collect::<Vec<_>>().concat())
            }

            fn is_write_vectored(&self) -> bool {
                true
            }

            fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                Poll::Ready(Ok(()))
            }

            fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                self$(.$field)?.shut_down();
                Poll::Ready(Ok(()))
            }
        }
    };
}

macro_rules! half {
    ($kind:ident, $type:ty, $field:tt) => {
        $kind!($type, $field);

        impl $type {
            readiness!($field);
        }

        impl AsRef<TcpStream> for $type {
            fn as_ref(&self) -> &TcpStream {
                &self.$field
            }
        }
    };
}

impl TcpStream {
    readiness!();
}

reader!(TcpStream);
writer!(TcpStream);
half!(reader, ReadHalf<'_>, 0);
half!(writer, WriteHalf<'_>, 0);
half!(reader, OwnedReadHalf, 0);
half!(writer, OwnedWriteHalf, stream);
