//! Two kinds of service in one test.

use std::fs::File;
use std::io::Write;
use std::net::TcpListener;

use orrery_harness::Testable;
use orrery_harness::property::faults::Faults;
use orrery_tokio::prelude::*;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;

use crate::support::{assert_has, message};

/// Sends each connection the next number. The configuration says whether it syncs.
struct Database;

impl App for Database {
    type Config = bool;
    type Operation = ();
    type Output = u64;
    type View = ();

    fn blocking_main(host: Host<Self>) -> Result {
        let mut file = File::options().append(true).create(true).open("tickets")?;
        File::open("/")?.sync_all()?;
        for mut stream in TcpListener::bind("0.0.0.0:5432")?.incoming().flatten() {
            file.write_all(b"x")?;
            if *host.config() {
                file.sync_all()?;
            }
            stream.write_all(&file.metadata()?.len().to_be_bytes()).ok();
        }
        Ok(())
    }
}

struct Api;

impl App for Api {
    type Config = bool;
    type Operation = ();
    type Output = u64;
    /// The first node of its group.
    type View = Option<NodeId>;

    async fn main(host: Host<Self>) -> Result {
        let first = host.group("api")[0];
        host.show(move || Some(first));
        host.answer(async |()| Ok(TcpStream::connect("db:5432").await?.read_u64().await?)).await
    }
}

fn crashes() -> Faults {
    faults::none().and(Crash)
}

fn tickets(syncs: bool, of_database: Faults) -> PropertyTest<impl Testable> {
    orrery_tokio::sweep_services(syncs)
        .group::<Isolated<Database>>("db", 1)
        .group::<Isolated<Api>>("api", 2)
        .clients(1, Just(()))
        .clients_ask("api")
        .faults(crashes())
        .faults_of("db", of_database)
        .faults_for(secs(1))
        .always("the api knows its group", |w| {
            w.group::<Isolated<Api>>("api").all(|api| api.is_none_or(|first| first == NodeId(2)))
        })
        .always("tickets ascend", |w| {
            w.history().answered().map(|it| it.output).is_sorted_by(|a, b| a < b)
        })
}

#[test]
fn a_database_passes_if_it_syncs_or_never_crashes() {
    tickets(true, crashes()).run(0..5);
    tickets(false, faults::none()).run(0..5);
}

#[test]
fn a_missing_sync_is_told_with_the_names_of_the_nodes() {
    let found = message(|| tickets(false, crashes()).run(0..5));
    std::fs::remove_dir_all("tests/all/processes/groups.failures").expect("the run was saved");
    std::fs::remove_file("tests/all/processes/groups.proptest-regressions").expect("and its seed");
    assert_has(&found, &["tickets ascend", "crash db", "db   api1 input"]);
}
