//! A server acknowledges a write at once, and syncs its file periodically. The twin syncs before it acknowledges.

use std::io::SeekFrom;
use std::rc::Rc;
use std::time::Duration;

use orrery_harness::Testable;
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};
use tokio::fs::File;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};
use tokio::sync::Mutex;
use tokio::time::sleep;

use super::Config;
use super::disk::sync_folder;

pub(super) const RULE: &str = "linearizability";
const FLUSH: Duration = Duration::from_secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Read,
    Write(u64),
}

/// The value is overwritten in place. It lies within one sector, so a crash cannot tear it.
struct Register {
    file: File,
    value: Option<u64>,
}

impl Register {
    async fn open() -> Result<Self> {
        let mut file = File::options()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open("/value")
            .await?;
        // The last process may have left its write in the page cache.
        file.sync_all().await?;
        sync_folder().await?;
        let mut text = String::new();
        file.read_to_string(&mut text).await?;
        Ok(Self { file, value: text.parse().ok() })
    }

    async fn write(&mut self, value: u64) -> Result {
        self.file.seek(SeekFrom::Start(0)).await?;
        self.file.write_all(format!("{value:020}").as_bytes()).await?;
        self.file.flush().await?;
        self.value = Some(value);
        Ok(())
    }
}

async fn flush_periodically(register: Rc<Mutex<Register>>) -> Result {
    loop {
        sleep(FLUSH).await;
        register.lock().await.file.sync_all().await?;
    }
}

struct Server;

impl App for Server {
    type Config = Config;
    type Operation = Op;
    type Output = Option<u64>;
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        let is_wrong = host.config().is_wrong;
        let register = Rc::new(Mutex::new(Register::open().await?));
        let flushing = flush_periodically(Rc::clone(&register));
        let answering = host.answer(async move |op| {
            let mut register = register.lock().await;
            let Op::Write(value) = op else { return Ok(register.value) };
            register.write(value).await?;
            if !is_wrong {
                register.file.sync_all().await?;
            }
            Ok(None)
        });
        tokio::try_join!(flushing, answering)?;
        Ok(())
    }
}

pub(super) fn test(is_wrong: bool) -> PropertyTest<impl Testable> {
    orrery_tokio::sweep_services(Config { is_wrong })
        .group::<Isolated<Server>>("server", 1)
        .workload(2, ["read", "write"])
        .linearizable(model::register())
        .after_heal("served", secs(15), |w| w.history().answered_since_heal().next().is_some())
}
