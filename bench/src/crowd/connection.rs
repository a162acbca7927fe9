//! The connections of one device, which repeat a request as clients do: later, or at another node.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::net::SocketAddr;
use std::time::Duration;

use alphorn_tests::http::HttpError;
use alphorn_tests::{Client, Response};
use anyhow::{Result, bail};
use bytes::Bytes;
use http::{Method, StatusCode};
use serde_json::Value;
use tokio::time::{Instant, sleep};

use super::CLIENT;
use crate::population::ok;

/// An overloaded server may put read marks off for the whole run. Sign-ins, messages and answers have shorter limits of their own.
const PATIENCE: Duration = Duration::from_secs(1_800);
const RETRY_MS: u64 = 1_000;

pub(super) struct Connection {
    nodes: Vec<Client>,
    node: Cell<usize>,
    pub(super) token: RefCell<Option<String>>,
    pub(super) responses: Cell<usize>,
    /// The responses for each route.
    pub(super) routes: RefCell<HashMap<String, usize>>,
    /// Responses with status 429.
    pub(super) refusals: Cell<usize>,
    /// Requests that got no response in time.
    pub(super) timeouts: Cell<usize>,
}

/// Returns a path without its query, its prefix and its ids.
fn route_of(method: &Method, path: &str) -> String {
    let path = path.split('?').next().unwrap_or_default();
    let is_letter = |byte: u8| byte.is_ascii_lowercase() || b"_-.".contains(&byte);
    let is_word = |part: &&str| *part == "sendToDevice" || part.bytes().all(is_letter);
    let words = Vec::from_iter(path.split('/').skip(2).filter(|part| *part != "client").filter(is_word));
    format!("{method} {}", words.join("/"))
}

impl Connection {
    pub(super) fn new(nodes: &[SocketAddr], first: usize) -> Self {
        Self {
            nodes: nodes.iter().map(|address| Client::new(*address)).collect(),
            node: first.into(),
            token: RefCell::default(),
            responses: Cell::default(),
            routes: RefCell::default(),
            refusals: Cell::default(),
            timeouts: Cell::default(),
        }
    }

    /// Returns the first response that is final. A relative path is below the Client-Server API.
    pub(super) async fn send(&self, method: Method, path: &str, body: Bytes) -> Result<Response> {
        let path = if path.starts_with('/') { path.to_owned() } else { format!("{CLIENT}/{path}") };
        let token = self.token.borrow().clone();
        let deadline = Instant::now() + PATIENCE;

        loop {
            let node = self.node.get();
            let client = &self.nodes[node % self.nodes.len()];
            let result = client.send(method.clone(), &path, token.as_deref(), &[], body.clone()).await;
            if result.is_ok() {
                self.responses.update(|count| count + 1);
                *self.routes.borrow_mut().entry(route_of(&method, &path)).or_default() += 1;
            }

            let pause_ms = match &result {
                Ok(response) if response.status == StatusCode::TOO_MANY_REQUESTS => {
                    self.refusals.update(|count| count + 1);
                    response.json()["retry_after_ms"].as_u64().unwrap_or(RETRY_MS)
                }
                Ok(response) if response.status != StatusCode::SERVICE_UNAVAILABLE => return Ok(result?),
                _ => {
                    let is_timeout = matches!(result, Err(HttpError::Timeout { .. }));
                    self.timeouts.update(|count| count + usize::from(is_timeout));
                    self.node.set(node + 1);
                    RETRY_MS
                }
            };
            if Instant::now() > deadline {
                let cause = result.map_or_else(|error| error.to_string(), |response| response.summary());
                bail!("{method} {path}: {cause}");
            }
            sleep(Duration::from_millis(pause_ms)).await;
        }
    }

    pub(super) async fn get(&self, path: &str) -> Result<Value> {
        ok(self.send(Method::GET, path, Bytes::new()).await?)
    }

    /// Reads something whose content does not matter here, and which may not exist.
    pub(super) async fn fetch(&self, path: &str) -> Result<()> {
        let response = self.send(Method::GET, path, Bytes::new()).await?;
        if matches!(response.status, StatusCode::OK | StatusCode::NOT_FOUND) {
            Ok(())
        } else {
            ok(response).map(drop)
        }
    }

    pub(super) async fn post(&self, path: &str, body: Value) -> Result<Value> {
        ok(self.send(Method::POST, path, serde_json::to_vec(&body)?.into()).await?)
    }

    pub(super) async fn put(&self, path: &str, body: Value) -> Result<Value> {
        ok(self.send(Method::PUT, path, serde_json::to_vec(&body)?.into()).await?)
    }
}
