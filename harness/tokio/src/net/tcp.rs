//! The halves of a [`TcpStream`], as in `tokio::net::tcp`.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

use super::TcpStream;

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
pub struct OwnedWriteHalf(pub(super) Arc<TcpStream>);

impl Drop for OwnedWriteHalf {
    fn drop(&mut self) {
        self.0.shut_down();
    }
}

/// Implements the traits for two types that have the stream in this field, or that are the stream.
macro_rules! io {
    ($reader:ty, $writer:ty $(, $field:tt)?) => {
        impl AsyncRead for $reader {
            fn poll_read(
                self: Pin<&mut Self>,
                cx: &mut Context<'_>,
                buffer: &mut ReadBuf<'_>,
            ) -> Poll<io::Result<()>> {
                TcpStream::poll_receive(&self$(.$field)?, cx, buffer)
            }
        }

        impl AsyncWrite for $writer {
            fn poll_write(
                self: Pin<&mut Self>,
                cx: &mut Context<'_>,
                bytes: &[u8],
            ) -> Poll<io::Result<usize>> {
                TcpStream::poll_send(&self$(.$field)?, cx, bytes)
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

io!(TcpStream, TcpStream);
io!(ReadHalf<'_>, WriteHalf<'_>, 0);
io!(OwnedReadHalf, OwnedWriteHalf, 0);
