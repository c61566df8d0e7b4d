//! The names that the manual mentions in its prose and its tables, each as a user's program would use it.

use std::net::IpAddr;

use orrery_tokio::prelude::*;
use orrery_tokio::{Error, FileSystem, Journal, fs, net};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

struct Database;

impl App for Database {
    type Config = bool;
    type Operation = u8;
    type Output = u16;
    type View = u32;

    const HOSTS: &[(&str, NodeId)] = &[("orders.test", NodeId(1))];
    const REAL_FILES: &[&str] = &["tests/certificates"];
    const RESET: Option<fn()> = None;
    const HANDLES_DISK_ERRORS: bool = true;
    const FILE_SYSTEM: FileSystem = FileSystem::Ext4;

    async fn main(host: Host<Self>) -> Result {
        let _: (NodeId, &bool, u32) = (host.id(), host.config(), host.incarnation());
        let _: Vec<NodeId> = host.nodes().chain(host.group("worker")).collect();
        let journal: Journal = host.journal();
        let _: Vec<Vec<u8>> = journal.records();
        journal.append("record");
        journal.sync().await?;
        host.show(|| 1);
        host.answer(async |_: u8| Err(Refusal::Failed.into())).await
    }

    fn blocking_main(host: Host<Self>) -> Result {
        if host.id() == NodeId(1) {
            return host.run_main();
        }
        host.show_blocking(|| 1);
        host.answer_blocking(|operation| Ok(operation.into()))
    }

    fn label(_port: u16, _bytes: &[u8]) -> Option<String> {
        None
    }
}

struct Worker;

impl App for Worker {
    type Config = bool;
    type Operation = u8;
    type Output = u16;
    type View = ();

    const FILE_SYSTEM: FileSystem = FileSystem::Posix;

    async fn main(_host: Host<Self>) -> Result {
        uses_files().await?;
        uses_sockets().await
    }
}

async fn uses_files() -> Result<Vec<u8>, Error> {
    fs::create_dir_all("data").await?;
    let mut file = fs::File::create("data/next").await?;
    file.write_all(b"x").await?;
    file.sync_all().await?;
    fs::rename("data/next", "data/log").await?;
    fs::OpenOptions::new().append(true).open("data/log").await?.sync_data().await?;
    fs::File::open("data/log").await?.read_u8().await?;
    fs::write("data/other", "x").await?;
    fs::remove_file("data/other").await?;
    Ok(fs::read("data/log").await?)
}

async fn uses_sockets() -> Result {
    let address: IpAddr = net::ip(NodeId(1));
    let (mut stream, _) = net::TcpListener::bind("0.0.0.0:80").await?.accept().await?;
    stream.write_u8(net::TcpStream::connect("db:5432").await?.read_u8().await?).await?;
    let socket = net::UdpSocket::bind("0.0.0.0:53").await?;
    socket.send_to(b"x", (address, 53)).await?;
    socket.recv_from(&mut [0; 9]).await?;
    Ok(())
}

fn on_threads() -> PropertyTest<Hosted<Database>> {
    orrery_tokio::sweep::<Database>(true)
}

fn in_processes() -> PropertyTest<Isolated<Database>> {
    orrery_tokio::sweep_processes::<Database>(true)
}

fn in_groups() {
    orrery_tokio::sweep_services(true)
        .group::<Isolated<Database>>("db", 1)
        .group::<Isolated<Worker>>("worker", 2)
        .check();
}

fn upgrades() {
    orrery_tokio::sweep_processes::<Versioned<Database, Database>>(Versioned::Old(true))
        .upgrade_to(Versioned::New(true))
        .check();
}
