//! `POST /add/KEY` counts once for each key, and `GET /count` returns the count.

use std::collections::HashSet;
use std::io;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::routing::{get, post};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::Mutex;
use tokio::{fs, net};

/// The keys that were counted. The file has one in each line.
struct Counter {
    keys: HashSet<u32>,
    file: fs::File,
}

impl Counter {
    async fn open(path: &str) -> io::Result<Self> {
        let mut file = fs::File::options().read(true).append(true).create(true).open(path).await?;
        let mut text = String::new();
        file.read_to_string(&mut text).await?;
        let (mut keys, mut whole) = (HashSet::new(), 0);
        // A crash may have torn the last lines.
        for line in text.split_inclusive('\n') {
            let Some(Ok(key)) = line.strip_suffix('\n').map(str::parse) else { break };
            keys.insert(key);
            whole += line.len() as u64;
        }
        file.set_len(whole).await?;
        file.sync_all().await?;
        // The name of a new file is durable only after a sync of its folder.
        fs::File::open(fs::canonicalize(path).await?.with_file_name("")).await?.sync_all().await?;
        Ok(Self { keys, file })
    }

    async fn add(&mut self, key: u32) -> io::Result<()> {
        if !self.keys.contains(&key) {
            self.file.write_all(format!("{key}\n").as_bytes()).await?;
            self.file.sync_data().await?;
            self.keys.insert(key);
        }
        tracing::info!(key, count = self.keys.len(), "added");
        Ok(())
    }
}

type Shared = Arc<Mutex<Counter>>;

async fn add(State(counter): State<Shared>, Path(key): Path<u32>) -> Result<(), StatusCode> {
    counter.lock().await.add(key).await.map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)
}

async fn count(State(counter): State<Shared>) -> String {
    counter.lock().await.keys.len().to_string()
}

/// Serves the counter that is kept in the file `path`.
pub async fn serve(address: &str, path: &str) -> io::Result<()> {
    let counter = Arc::new(Mutex::new(Counter::open(path).await?));
    let routes = Router::new().route("/add/{key}", post(add)).route("/count", get(count));
    axum::serve(net::TcpListener::bind(address).await?, routes.with_state(counter)).await
}
