//! A client of the server's public HTTP API.

use std::net::SocketAddr;
use std::rc::Rc;
use std::time::{Duration, Instant};

use alphorn_egress::{Destinations, Egress};
use anyhow::{Context as _, Result};
use futures_util::future::LocalBoxFuture;
use http::{Method, Request, StatusCode, header};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};

use crate::secrets;

pub(crate) const MATRIX: &str = "/_matrix/client/v3";
pub(crate) const ADMIN: &str = "/_alphorn/admin/v1";
pub(crate) const ALERTS: &str = "/_alphorn/v1/alerts";
pub(crate) const APPROVALS: &str = "/_alphorn/v1/approvals";

const TIMEOUT: Duration = Duration::from_secs(120);
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

type Response<'a> = LocalBoxFuture<'a, Result<Value>>;

#[derive(Clone)]
pub(crate) struct Api {
    http: Rc<Egress>,
    address: SocketAddr,
    token: Option<String>,
}

impl Api {
    pub(crate) fn new(address: SocketAddr) -> Result<Self> {
        Ok(Self { http: Rc::new(Egress::new(Destinations::All, TIMEOUT, None)?), address, token: None })
    }

    pub(crate) fn with_token(&self, token: &str) -> Self {
        Self { token: Some(token.to_owned()), ..self.clone() }
    }

    pub(crate) fn get(&self, path: String) -> Response<'_> {
        Box::pin(self.request(Method::GET, path, String::new()))
    }

    pub(crate) fn post(&self, path: String, body: &Value) -> Response<'_> {
        self.send(Method::POST, path, body)
    }

    pub(crate) fn put(&self, path: String, body: &Value) -> Response<'_> {
        self.send(Method::PUT, path, body)
    }

    pub(crate) fn send(&self, method: Method, path: String, body: &Value) -> Response<'_> {
        Box::pin(self.request(method, path, body.to_string()))
    }

    pub(crate) fn send_event(&self, room: &str, kind: &str, content: &Value) -> Response<'_> {
        self.put(format!("{MATRIX}/rooms/{}/send/{kind}/{}", escape(room), secrets::token()), content)
    }

    /// Sends an unencrypted message.
    pub(crate) fn say(&self, room: &str, text: &str) -> Response<'_> {
        self.send_event(room, "m.room.message", &json!({ "msgtype": "m.text", "body": text }))
    }

    pub(crate) fn join(&self, room: &str) -> Response<'_> {
        self.post(format!("{MATRIX}/join/{}", escape(room)), &json!({}))
    }

    pub(crate) async fn check_ready(&self) -> Result<()> {
        let (status, body) = self.exchange(&Method::GET, "/ready", "").await?;
        anyhow::ensure!(status.is_success(), "the server is not ready: {body}");
        Ok(())
    }

    /// Repeats the request while the server is overloaded or a cluster elects a leader. A response that is not JSON becomes a string.
    async fn request(&self, method: Method, path: String, body: String) -> Result<Value> {
        let start = Instant::now();
        loop {
            let (status, response) = self.exchange(&method, &path, &body).await?;
            if status.is_success() {
                return Ok(serde_json::from_str(&response).unwrap_or(Value::String(response)));
            }

            let is_temporary =
                matches!(status, StatusCode::SERVICE_UNAVAILABLE | StatusCode::TOO_MANY_REQUESTS);
            if !is_temporary || start.elapsed() > TIMEOUT {
                return Err(anyhow::Error::msg(response).context(status).context(format!("{method} {path}")));
            }
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    async fn exchange(&self, method: &Method, path: &str, body: &str) -> Result<(StatusCode, String)> {
        let mut request = Request::builder()
            .method(method)
            .uri(format!("http://{}{path}", self.address))
            .header(header::CONTENT_TYPE, "application/json");
        if let Some(token) = &self.token {
            request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        }

        let response = self.http.exchange(request.body(body.to_owned().into())?).await?;
        Ok((response.status(), String::from_utf8_lossy(response.body()).into_owned()))
    }
}

/// Escapes a part of a URL.
pub(crate) fn escape(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

pub(crate) fn string<'a>(object: &'a Value, field: &str) -> Result<&'a str> {
    object[field].as_str().with_context(|| format!("expected the string `{field}` in {object}"))
}

/// The items of an array, which responses can leave out if it is empty.
pub(crate) fn items(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

/// The entries of an object, which responses can leave out if it is empty.
pub(crate) fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}
