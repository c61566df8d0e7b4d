//! openraft's calls, as lines of JSON over TCP.

use std::io;
use std::time::Duration;

use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, ConflictHint, SnapshotResponse,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{EmptyNode, RaftNetworkFactory, RaftNetworkV2, ReadPolicy};
use orrery_tokio::Result;
use orrery_tokio::net::{TcpListener, TcpStream};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

use crate::machine::State;
use crate::types::{LogId, Raft, Snapshot, Types, Vote};

#[derive(Serialize, Deserialize)]
pub enum Call {
    Append(AppendEntriesRequest<Types>),
    Vote(VoteRequest<Types>),
    PreVote(VoteRequest<Types>),
    Snapshot(Vote, State),
    Transfer(TransferLeaderRequest<Types>),
    /// Asks the leader up to which index a follower must apply before it reads.
    ReadIndex,
}

/// An `AppendResult` that can be serialized.
#[derive(Serialize, Deserialize)]
enum Appended {
    Through(Option<LogId>),
    Conflict(LogId, Option<Vec<LogId>>),
    HigherVote(Vote),
}

impl Appended {
    fn of(result: AppendResult<Types>) -> Self {
        match result {
            Ok(last) => Self::Through(last),
            Err(AppendError::Conflict { log_id, hint }) => {
                Self::Conflict(log_id, hint.map(|hint| hint.log_ids))
            }
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }

    fn into_result(self) -> AppendResult<Types> {
        match self {
            Self::Through(last) => Ok(last),
            Self::Conflict(log_id, hint) => {
                Err(AppendError::Conflict { log_id, hint: hint.map(ConflictHint::new) })
            }
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        }
    }
}

/// A short text for a call, in counterexamples.
pub fn label(bytes: &[u8]) -> Option<String> {
    Some(match serde_json::from_slice(bytes).ok()? {
        Call::Append(request) => format!("Append {request}"),
        Call::Vote(request) => format!("Vote {request}"),
        Call::PreVote(request) => format!("PreVote {request}"),
        Call::Snapshot(_, state) => format!("Snapshot {}", state.applied?),
        Call::Transfer(request) => format!("Transfer {request}"),
        Call::ReadIndex => "ReadIndex".into(),
    })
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
pub async fn serve(listener: TcpListener, raft: Raft) {
    while let Ok((stream, _)) = listener.accept().await {
        tokio::spawn(answer(Lines(BufReader::new(stream)), raft.clone()));
    }
}

async fn answer(mut lines: Lines, raft: Raft) -> Result {
    loop {
        match lines.receive().await? {
            Call::Append(request) => {
                lines.send(&Appended::of(raft.append_entries(request).await?)).await?;
            }
            Call::Vote(request) => lines.send(&raft.vote(request).await?).await?,
            Call::PreVote(request) => lines.send(&raft.pre_vote(request).await?).await?,
            Call::Snapshot(vote, state) => {
                lines.send(&raft.install_full_snapshot(vote, state.into_snapshot()).await?).await?;
            }
            Call::Transfer(request) => {
                lines.send(&raft.handle_transfer_leader(request).await?).await?;
            }
            Call::ReadIndex => {
                let index = raft.ensure_linearizable(ReadPolicy::ReadIndex).await?.index();
                lines.send(&index).await?;
            }
        }
    }
}

pub struct Network;

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, id: u32, _: &EmptyNode) -> Peer {
        Peer::new(id)
    }
}

pub struct Peer {
    address: String,
    /// A call takes the stream, and returns it with the response. So a late response is never taken for that of the next call.
    idle: Option<Lines>,
}

impl Peer {
    pub fn new(id: u32) -> Self {
        Self { address: format!("n{id}:80"), idle: None }
    }

    pub async fn call<T: DeserializeOwned>(
        &mut self,
        call: Call,
        limit: Duration,
    ) -> Result<T, Unreachable<Types>> {
        let exchange = async {
            let mut lines = match self.idle.take() {
                Some(lines) => lines,
                None => Lines(BufReader::new(TcpStream::connect(&self.address).await?)),
            };
            lines.send(&call).await?;
            let response = lines.receive().await?;
            self.idle = Some(lines);
            io::Result::Ok(response)
        };
        let response = tokio::time::timeout(limit, exchange).await;
        let response = response.unwrap_or_else(|elapsed| Err(elapsed.into()));
        response.map_err(|error| Unreachable::new(&error))
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = State;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Result<AppendResult<Types>, RPCError<Types>> {
        let appended: Appended = self.call(Call::Append(request), option.soft_ttl()).await?;
        Ok(appended.into_result())
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.call(Call::Vote(request), option.soft_ttl()).await?)
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        Ok(self.call(Call::PreVote(request), option.soft_ttl()).await?)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self.call(Call::Snapshot(vote, snapshot.snapshot), option.soft_ttl()).await?)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, RPCError<Types>> {
        Ok(self.call(Call::Transfer(request), option.soft_ttl()).await?)
    }
}
