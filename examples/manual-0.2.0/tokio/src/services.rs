//! `docs/test/tokio.md`

use counter::{Client, Keys};
use orrery_tokio::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Add(u64),
    Read,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Config {
    uses_http2: bool,
    keeps_key: bool,
}

struct Counter;

impl App for Counter {
    type Config = Config;
    type Operation = Operation;
    type Output = Option<u64>;
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        if host.id() == NodeId(1) {
            return Ok(counter::serve("0.0.0.0:80", "keys.log").await?);
        }
        let Config { uses_http2, keeps_key } = *host.config();
        let keys = if keeps_key { Keys::PerRequest } else { Keys::PerAttempt };
        let client = Client { server: "n1:80".into(), uses_http2, keys };
        host.answer(async move |operation| match operation {
            Operation::Add(_) => client.add().await.map(|()| None),
            Operation::Read => client.count().await.map(Some),
        })
        .await
    }
}

fn under_faults(config: Config) -> PropertyTest<Isolated<Counter>> {
    orrery_tokio::sweep_processes::<Counter>(config)
        .nodes(3)
        .clients(1, prop_oneof![Just(Operation::Add(1)), Just(Operation::Read)])
        .faults(faults::all())
        .linearizable(model::counter())
        .after_heal("served", secs(2), |w| w.history().ok_since_heal(Operation::Read) > 0)
}

#[test]
fn each_request_counts_once() {
    under_faults(Config { uses_http2: false, keeps_key: true }).check();
}

/// Stands in for the service under test.
mod counter {
    use orrery_tokio::Result;

    pub enum Keys {
        PerRequest,
        PerAttempt,
    }

    pub struct Client {
        pub server: String,
        pub uses_http2: bool,
        pub keys: Keys,
    }

    impl Client {
        pub async fn add(&self) -> Result {
            Ok(())
        }

        pub async fn count(&self) -> Result<u64> {
            Ok(0)
        }
    }

    pub async fn serve(_address: &str, _path: &str) -> std::io::Result<()> {
        Ok(())
    }
}

mod blocking {
    use std::fs::File;
    use std::io::Write;
    use std::sync::Mutex;

    use orrery_tokio::prelude::*;

    struct Tickets;

    impl App for Tickets {
        type Config = bool;
        type Operation = ();
        type Output = u64;
        type View = u64;

        const HOSTS: &[(&str, NodeId)] = &[("orders.test", NodeId(1))];

        fn blocking_main(host: Host<Self>) -> Result {
            static LAST: Mutex<u64> = Mutex::new(0);
            let file = File::options().append(true).create(true).open("tickets")?;
            File::open("/")?.sync_all()?;
            // The view needs a lock that is held during a sync.
            host.show_blocking(|| *LAST.lock().unwrap());
            host.answer_blocking(|()| {
                let mut last = LAST.lock().unwrap();
                (&file).write_all(b"x")?;
                if *host.config() {
                    file.sync_all()?;
                }
                *last = file.metadata()?.len();
                println!("sold {last}");
                Ok(*last)
            })
        }
    }
}
