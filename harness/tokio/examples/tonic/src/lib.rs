//! A guest list behind gRPC. `Invite` is a unary call, and `List` streams the guests.
//!
//! tonic opens no socket by itself here: the server gets a stream of connections, and the client a connector. Both work
//! with `tokio::net` too.
#![expect(clippy::missing_errors_doc, reason = "all errors are tonic's")]

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt, stream};
use hyper_util::rt::TokioIo;
use orrery_tokio::{Journal, Result, net};
use tonic::transport::{Channel, Endpoint, Server, Uri};
use tonic::{Request, Response, Status};

#[allow(
    clippy::pedantic,
    private_interfaces,
    private_bounds,
    unreachable_pub,
    unused_qualifications
)]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/party.Guests.rs"));
}

use generated::guests_client::GuestsClient;
use generated::guests_server::{Guests, GuestsServer};

/// How long a call may take.
pub const DEADLINE: Duration = Duration::from_millis(300);

/// `google.protobuf.Empty`.
type Empty = ();

#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
struct Guest {
    #[prost(uint32, tag = "1")]
    number: u32,
}

struct List {
    journal: Journal,
    guests: Mutex<BTreeSet<u32>>,
}

#[tonic::async_trait]
impl Guests for List {
    type ListStream = stream::BoxStream<'static, Result<Guest, Status>>;

    async fn invite(&self, request: Request<Guest>) -> Result<Response<()>, Status> {
        let Guest { number } = request.into_inner();
        self.journal.append(number.to_string());
        self.journal.sync().await?;
        self.guests.lock().unwrap().insert(number);
        tracing::info!(number, "invited");
        Ok(Response::new(()))
    }

    async fn list(&self, _: Request<()>) -> Result<Response<Self::ListStream>, Status> {
        let guests = self.guests.lock().unwrap().clone();
        Ok(Response::new(stream::iter(guests).map(|number| Ok(Guest { number })).boxed()))
    }
}

/// Serves the list that is kept in `journal`.
pub async fn serve(address: &str, journal: Journal) -> Result {
    let parse = |record| -> Result<u32> { Ok(String::from_utf8(record)?.parse()?) };
    let guests = Mutex::new(journal.records().into_iter().map(parse).collect::<Result<_>>()?);
    let listener = net::TcpListener::bind(address).await?;
    let incoming = stream::poll_fn(|cx| listener.poll_accept(cx).map_ok(|(io, _)| io).map(Some));
    // HTTP/2 compresses the name of a method, so labels lack it. This span adds it to the logs.
    let mut server =
        Server::builder().trace_fn(|call| tracing::info_span!("call", path = call.uri().path()));
    let service = GuestsServer::new(List { journal, guests });
    Ok(server.add_service(service).serve_with_incoming(incoming).await?)
}

/// A client. Each call carries the [`DEADLINE`] as its `grpc-timeout`.
pub struct Client(GuestsClient<Channel>);

impl Client {
    /// Connects at the first call, and again after a connection breaks.
    pub fn new(server: &'static str) -> Self {
        let connector = tower::service_fn(|server: Uri| async move {
            let address = server.authority().map(ToString::to_string).unwrap_or_default();
            net::TcpStream::connect(address).await.map(TokioIo::new)
        });
        Self(GuestsClient::new(
            Endpoint::from_static(server).connect_with_connector_lazy(connector),
        ))
    }

    /// Adds a guest.
    pub async fn invite(&self, number: u32) -> Result<(), Status> {
        self.0.clone().invite(with_deadline(Guest { number })).await.map(drop)
    }

    /// All guests.
    pub async fn list(&self) -> Result<Vec<u32>, Status> {
        let guests = self.0.clone().list(with_deadline(())).await?.into_inner();
        guests.map_ok(|guest| guest.number).try_collect().await
    }
}

fn with_deadline<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(DEADLINE);
    request
}
