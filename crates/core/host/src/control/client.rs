//! Sends requests to the running server.

use std::io;
use std::path::Path;

use anyhow::Context as _;
use bytes::Bytes;
use http_body_util::{BodyExt as _, Full};
use hyper::Request;
use hyper_util::rt::TokioIo;
use serde_json::Value;
use tokio::net::UnixStream;

use crate::control::socket::{PATH, address};
use crate::control::{ControlError, Operation};

/// Connects to the server that uses a data directory. Returns `None` if no server runs.
pub async fn connect(folder: &Path) -> anyhow::Result<Option<UnixStream>> {
    let opened = address(folder);
    let no_responder = |error: &io::Error| {
        matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused)
    };
    let (path, _held) = match opened {
        Err(error) if no_responder(&error) => return Ok(None),
        opened => opened.with_context(|| format!("cannot read {}", folder.display()))?,
    };
    match UnixStream::connect(&path).await {
        Ok(stream) => Ok(Some(stream)),
        Err(error) if no_responder(&error) => Ok(None),
        Err(error) => {
            Err(error).with_context(|| format!("cannot reach the server that uses {}", folder.display()))
        }
    }
}

/// Sends a request, and returns the result.
pub async fn send(stream: UnixStream, request: &impl Operation) -> anyhow::Result<Value> {
    post(stream, PATH, serde_json::to_vec(request)?).await
}

/// Sends a body to a path, and returns the result.
pub async fn post(stream: UnixStream, path: &str, body: Vec<u8>) -> anyhow::Result<Value> {
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    let connection = tokio::spawn(connection);
    let request = Request::post(path)
        .header("host", "localhost")
        .header("content-type", "application/json")
        .body(Full::new(Bytes::from(body)))?;
    let response = sender.send_request(request).await.context("the server closed the connection")?;
    let status = response.status();
    let body =
        response.into_body().collect().await.context("the server's response is incomplete")?.to_bytes();
    drop(sender);
    connection.abort();
    if status.is_success() {
        return serde_json::from_slice(&body).context("the server's response is not valid JSON");
    }
    match serde_json::from_slice::<ControlError>(&body) {
        Ok(error) => Err(error.into()),
        Err(_) => {
            anyhow::bail!("unexpected status {status}: the server may have another version than this command")
        }
    }
}

/// Sends a request that only a running server can execute, and returns the result.
pub fn ask_server(folder: &Path, path: &str, request: &impl serde::Serialize) -> anyhow::Result<Value> {
    let body = serde_json::to_vec(request)?;
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
        let missing = || {
            format!("the server is not running in {}: start it first, or use --data-dir", folder.display())
        };
        post(connect(folder).await?.with_context(missing)?, path, body).await
    })
}
