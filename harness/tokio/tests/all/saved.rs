//! Failures that release 0.1.8 has saved under its kernels still fail by their rule. The files in `saved.failures` are not to be changed.

use std::io::Write as _;

use orrery_harness::Testable;
use orrery_tokio::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::support::{N1, assert_has, message, sleep};

/// Sells tickets, and never syncs their file.
struct Unsynced;

impl App for Unsynced {
    type Config = ();
    type Operation = ();
    type Output = u64;
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        host.answer(async |()| {
            let mut file = std::fs::File::options().append(true).create(true).open("tickets")?;
            file.write_all(b"x")?;
            Ok(file.metadata()?.len())
        })
        .await
    }
}

/// `n2` buys tickets from `n1`, and takes the end of the stream for the ticket 0.
struct Trusting;

impl App for Trusting {
    type Config = ();
    type Operation = ();
    type Output = u64;
    type View = ();

    async fn main(host: Host<Self>) -> Result {
        if host.id() == N1 {
            let listener = TcpListener::bind("0.0.0.0:80").await?;
            loop {
                let (mut stream, _) = listener.accept().await?;
                sleep(50).await;
                let _ = stream.write_all(b"x").await;
            }
        }
        host.answer(async |()| {
            let mut ticket = vec![];
            TcpStream::connect("n1:80").await?.read_to_end(&mut ticket).await?;
            Ok(ticket.len() as u64)
        })
        .await
    }
}

/// Gives both apps their test, and requires that its saved failure violates the rule.
macro_rules! saved_failures {
    ($sweep:ident, $unsynced:ident, $trusting:ident) => {
        #[test]
        fn $unsynced() {
            let test = orrery_tokio::$sweep::<Unsynced>(()).nodes(1).clients(1, Just(()));
            let test = test.always("tickets ascend", |w| {
                w.history().answered().map(|it| it.output).is_sorted_by(|a, b| a < b)
            });
            still_fails(test, "tickets ascend");
        }

        #[test]
        fn $trusting() {
            let test = orrery_tokio::$sweep::<Trusting>(()).nodes(2).clients(1, Just(()));
            let test = test.always("no ticket is empty", |w| {
                w.history().answered().all(|it| it.output.to_string() != "0")
            });
            still_fails(test, "no ticket is empty");
        }
    };
}

saved_failures!(sweep, a_lost_write_on_threads, an_early_end_on_threads);
saved_failures!(sweep_processes, a_lost_write_in_processes, an_early_end_in_processes);

fn still_fails<N: Testable>(test: PropertyTest<N>, rule: &str) {
    let test = test.faults(faults::all().down_at_most(1)).faults_for(secs(2));
    assert_has(&message(|| test.run(0..0)), &[rule, "The saved failure still fails."]);
}
