//! openraft's calls, as lines of JSON over TCP.

use std::io;

use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::network::v2::RaftNetworkV2;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{BasicNode, RaftNetworkFactory};
use orrery_tokio::Result;
use orrery_tokio::net::{TcpListener, TcpStream};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use crate::{Raft, Types, no_snapshots};

#[derive(Serialize, Deserialize)]
enum Call {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<Types>),
}

struct Lines(BufReader<TcpStream>);

impl Lines {
    async fn send(&mut self, value: &impl Serialize) -> io::Result<()> {
        self.0.write_all((serde_json::to_string(value)? + "\n").as_bytes()).await
    }

    async fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let mut line = String::new();
        self.0.read_line(&mut line).await?;
        Ok(serde_json::from_str(&line)?)
    }
}

/// Answers the calls of peers.
pub(crate) async fn serve(listener: TcpListener, raft: Raft) {
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(answer(Lines(BufReader::new(stream)), raft.clone()));
    }
}

async fn answer(mut lines: Lines, raft: Raft) -> Result {
    loop {
        match lines.receive().await? {
            Call::Append(request) => lines.send(&raft.append_entries(request).await?).await?,
            Call::Vote(request) => lines.send(&raft.vote(request).await?).await?,
        }
    }
}

pub(crate) struct Network;

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Peer {
        Peer { address: node.addr.clone(), idle: None }
    }
}

pub(crate) struct Peer {
    address: String,
    /// A call takes the stream, and returns it with the answer. So a late answer is never taken for that of the next call.
    idle: Option<Lines>,
}

impl Peer {
    async fn call<T: DeserializeOwned>(
        &mut self,
        call: Call,
        option: RPCOption,
    ) -> Result<T, RPCError<Types>> {
        let exchange = async {
            let mut lines = match self.idle.take() {
                Some(lines) => lines,
                None => Lines(BufReader::new(TcpStream::connect(&self.address).await?)),
            };
            lines.send(&call).await?;
            let answer = lines.receive().await?;
            self.idle = Some(lines);
            io::Result::Ok(answer)
        };
        let answer = tokio::time::timeout(option.hard_ttl(), exchange).await;
        let answer = answer.unwrap_or_else(|elapsed| Err(elapsed.into()));
        answer.map_err(|error| Unreachable::new(&error).into())
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types>, RPCError<Types>> {
        self.call(Call::Append(request), option).await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        self.call(Call::Vote(request), option).await
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<Types>,
        _: SnapshotOf<Types, ()>,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Err(Unreachable::new(&no_snapshots()).into())
    }
}
