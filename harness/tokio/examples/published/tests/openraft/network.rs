//! The calls of openraft 0.7, each as a line of JSON over a stream of its own.

use anyhow::Result;
use async_trait::async_trait;
use openraft::RaftNetwork;
use openraft::types::v070::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use orrery_tokio::net::{TcpListener, TcpStream};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use crate::{Command, Raft};

#[derive(Serialize, Deserialize)]
enum Call {
    Append(AppendEntriesRequest<Command>),
    Snapshot(InstallSnapshotRequest),
    Vote(VoteRequest),
}

async fn send(stream: &mut TcpStream, value: &impl Serialize) -> Result<()> {
    Ok(stream.write_all((serde_json::to_string(value)? + "\n").as_bytes()).await?)
}

async fn receive<T: DeserializeOwned>(stream: &mut TcpStream) -> Result<T> {
    let mut line = String::new();
    BufReader::new(stream).read_line(&mut line).await?;
    Ok(serde_json::from_str(&line)?)
}

pub(crate) async fn serve(listener: TcpListener, raft: Raft) {
    while let Ok((mut stream, _)) = listener.accept().await {
        let raft = raft.clone();
        tokio::spawn(async move {
            match receive(&mut stream).await? {
                Call::Append(it) => send(&mut stream, &raft.append_entries(it).await?).await,
                Call::Snapshot(it) => send(&mut stream, &raft.install_snapshot(it).await?).await,
                Call::Vote(it) => send(&mut stream, &raft.vote(it).await?).await,
            }
        });
    }
}

async fn call<T: DeserializeOwned>(to: u64, call: Call) -> Result<T> {
    let mut stream = TcpStream::connect(format!("n{to}:80")).await?;
    send(&mut stream, &call).await?;
    receive(&mut stream).await
}

pub(crate) struct Network;

#[async_trait]
impl RaftNetwork<Command> for Network {
    async fn send_append_entries(
        &self,
        to: u64,
        request: AppendEntriesRequest<Command>,
    ) -> Result<AppendEntriesResponse> {
        call(to, Call::Append(request)).await
    }

    async fn send_install_snapshot(
        &self,
        to: u64,
        request: InstallSnapshotRequest,
    ) -> Result<InstallSnapshotResponse> {
        call(to, Call::Snapshot(request)).await
    }

    async fn send_vote(&self, to: u64, request: VoteRequest) -> Result<VoteResponse> {
        call(to, Call::Vote(request)).await
    }
}
