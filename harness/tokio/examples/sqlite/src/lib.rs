//! Orders in SQLite behind axum, and a client on reqwest. This is production code, which knows nothing of Orrery.
//!
//! `PUT /orders/ID` stores an order once, however often it is sent. `POST /orders` stores a new one each time. `GET /orders` counts them.
#![expect(clippy::missing_errors_doc, reason = "all errors are those of the libraries")]

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{Method, StatusCode};
use axum::routing::{get, put};
use rusqlite::Connection;

const ATTEMPTS: u32 = 3;
const TIMEOUT: Duration = Duration::from_millis(250);

/// Any error.
pub type Result<T, E = Box<dyn std::error::Error + Send + Sync>> = std::result::Result<T, E>;

type Database = Arc<Mutex<Connection>>;
type Response = Result<String, (StatusCode, String)>;

/// Serves the orders in the file `path` until Ctrl-C. `synchronous` is SQLite's setting of that name.
pub async fn serve(address: &str, path: &str, synchronous: &str) -> Result<()> {
    let database = Connection::open(path)?;
    database.pragma_update(None, "synchronous", "extra")?;
    database.pragma_update(None, "journal_mode", "wal")?;
    database.execute("create table if not exists orders (id integer primary key)", [])?;
    // A killed process can leave a commit in the page cache. SQLite shows it without a sync, unless it makes a checkpoint.
    database.query_row("pragma wal_checkpoint", [], |_| Ok(()))?;
    database.pragma_update(None, "synchronous", synchronous)?;
    let routes = Router::new()
        .route("/orders", get(count).post(insert))
        .route("/orders/{id}", put(insert))
        .with_state(Arc::new(Mutex::new(database)));
    let server = axum::serve(tokio::net::TcpListener::bind(address).await?, routes);
    Ok(server.with_graceful_shutdown(async { drop(tokio::signal::ctrl_c().await) }).await?)
}

async fn insert(State(database): State<Database>, id: Option<Path<u32>>) -> Response {
    let (sql, id) = ("insert or ignore into orders values (?)", id.map(|Path(id)| id));
    query(database, move |it| it.execute(sql, [id]).map(|rows| format!("{rows} inserted"))).await
}

async fn count(State(database): State<Database>) -> Response {
    let sql = "select cast(count(*) as text) from orders";
    query(database, |it| it.query_row(sql, [], |row| row.get(0))).await
}

async fn query(
    database: Database,
    run: impl FnOnce(&Connection) -> rusqlite::Result<String> + Send + 'static,
) -> Response {
    let job = tokio::task::spawn_blocking(move || run(&database.lock().expect("no query panics")));
    let result = job.await.expect("no query panics");
    result.map_err(|error| (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()))
}

/// A client that retries each request.
pub struct Client {
    http: reqwest::Client,
    url: String,
}

impl Client {
    /// A client of the service on this host.
    pub fn new(host: &str) -> Result<Self> {
        let http = reqwest::Client::builder().no_proxy().timeout(TIMEOUT).build()?;
        Ok(Self { http, url: format!("http://{host}/orders") })
    }

    /// Places an order with an id of its own.
    pub async fn put(&self) -> Result<()> {
        self.retry(Method::PUT, &format!("{}/{}", self.url, rand::random::<u32>())).await.map(drop)
    }

    /// Places an order whose id the server chooses. It is wrong to retry that.
    pub async fn post(&self) -> Result<()> {
        self.retry(Method::POST, &self.url).await.map(drop)
    }

    /// The number of orders.
    pub async fn count(&self) -> Result<u64> {
        Ok(self.retry(Method::GET, &self.url).await?.parse()?)
    }

    async fn retry(&self, method: Method, url: &str) -> Result<String> {
        let send = async || {
            self.http.request(method.clone(), url).send().await?.error_for_status()?.text().await
        };
        for attempt in 1..ATTEMPTS {
            match send().await {
                Ok(body) => return Ok(body),
                Err(error) => tracing::warn!(attempt, "{error}"),
            }
        }
        Ok(send().await?)
    }
}
