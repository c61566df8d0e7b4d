//! `docs/test/turmoil.md`. Its first block uses only turmoil, and is left out.

use std::time::Duration;

use orrery_tokio::net;
use orrery_tokio::prelude::*;
use tokio::time::{Instant, sleep_until};

struct Echo;

impl App for Echo {
    type Config = ();
    type Operation = ();
    type Output = ();
    type View = Option<()>;

    async fn main(host: Host<Self>) -> Result {
        if host.id() == NodeId(1) {
            return Ok(program::serve().await?);
        }
        let start = Instant::now();
        for (second, is_expected) in [(0, true), (2, false), (5, true)] {
            sleep_until(start + Duration::from_secs(second)).await;
            assert_eq!(program::is_echoed().await, is_expected);
        }
        host.show(|| Some(()));
        Ok(())
    }
}

mod program {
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
}
