//! An echo server and its client. The test that includes this module chooses `net`.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::net::{TcpListener, TcpStream};

pub(crate) async fn serve() -> io::Result<()> {
    let listener = TcpListener::bind(("0.0.0.0", 7)).await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        tokio::spawn(async move {
            let byte = stream.read_u8().await?;
            stream.write_u8(byte).await
        });
    }
}

/// Whether `n1` answers within a second.
pub(crate) async fn is_echoed() -> bool {
    let ask = async {
        let mut stream = TcpStream::connect(("n1", 7)).await?;
        stream.write_u8(42).await?;
        stream.read_u8().await
    };
    matches!(tokio::time::timeout(Duration::from_secs(1), ask).await, Ok(Ok(42)))
}
