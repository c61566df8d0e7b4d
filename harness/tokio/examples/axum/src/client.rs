//! A client on hyper, with a timeout and retries.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use http_body_util::BodyExt;
use hyper::client::conn::{http1, http2};
use hyper::{Method, Request};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::net;

use crate::Result;

const ATTEMPTS: u32 = 3;
const TIMEOUT: Duration = Duration::from_millis(250);

/// When a client draws an idempotency key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keys {
    /// Once for a request and its retries.
    PerRequest,
    /// Again for each retry. This is wrong.
    PerAttempt,
}

/// A client of the counter.
pub struct Client {
    /// The host and port of the server.
    pub server: String,
    /// Whether it speaks HTTP/2 in place of HTTP/1.1.
    pub uses_http2: bool,
    /// When it draws a key.
    pub keys: Keys,
}

impl Client {
    /// Adds one.
    pub async fn add(&self) -> Result<()> {
        let draw = || RandomState::new().hash_one(()) as u32;
        let first = draw();
        let key = || if self.keys == Keys::PerRequest { first } else { draw() };
        self.retry(Method::POST, || format!("/add/{}", key())).await.map(drop)
    }

    /// The count.
    pub async fn count(&self) -> Result<u64> {
        Ok(self.retry(Method::GET, || String::from("/count")).await?.parse()?)
    }

    async fn retry(&self, method: Method, path: impl Fn() -> String) -> Result<String> {
        for attempt in 1..=ATTEMPTS {
            let answer = tokio::time::timeout(TIMEOUT, self.send(method.clone(), path())).await;
            match answer.unwrap_or_else(|elapsed| Err(elapsed.into())) {
                Ok(body) => return Ok(body),
                Err(error) => tracing::warn!(attempt, "{error}"),
            }
        }
        Err("no attempt was answered".into())
    }

    async fn send(&self, method: Method, path: String) -> Result<String> {
        let io = TokioIo::new(net::TcpStream::connect(&self.server).await?);
        let request = Request::builder().method(method);
        let response = if self.uses_http2 {
            let (mut sender, connection) = http2::handshake(TokioExecutor::new(), io).await?;
            tokio::spawn(connection);
            let request = request.uri(format!("http://{}{path}", self.server));
            sender.send_request(request.body(String::new())?).await?
        } else {
            let (mut sender, connection) = http1::handshake(io).await?;
            tokio::spawn(connection);
            let request = request.uri(path).header("host", &self.server);
            sender.send_request(request.body(String::new())?).await?
        };
        if !response.status().is_success() {
            return Err(response.status().to_string().into());
        }
        Ok(String::from_utf8(response.into_body().collect().await?.to_bytes().into())?)
    }
}
