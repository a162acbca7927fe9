//! The system that collects the logs, such as a SIEM. It takes JSON Lines by HTTPS, or syslog messages (RFC 5424) over TLS
//! (RFC 5425).

use std::{io, time::Duration};

use alphorn_egress::Egress;
use alphorn_model::TimestampMs;
use http::{Request, Uri, header};
use serde_json::Value;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use crate::quarter::utc;

const SYSLOG_SCHEME: &str = "syslog+tls";
const SYSLOG_PORT: u16 = 6514;

/// The facility "log audit" with the severity "informational".
const PRIORITY: u8 = 13 * 8 + 6;

const SYSLOG_TIMEOUT: Duration = Duration::from_secs(30);

/// One line for the collector.
pub(super) struct Message {
    /// `audit`, `security` or `heartbeat`.
    pub(super) log: &'static str,
    pub(super) time: TimestampMs,
    pub(super) content: Value,
}

/// Where the logs are sent.
#[derive(Clone)]
pub struct Collector {
    /// For syslog, the `https` URL that has the same host and port.
    url: String,
    is_syslog: bool,
    authorization: Option<String>,
}

impl Collector {
    /// Parses the URL of a collector. `authorization` is the value of that HTTP header.
    ///
    /// # Errors
    /// If the URL is invalid, or the logs would leave the machine without encryption.
    pub fn new(url: &str, authorization: Option<&str>) -> Result<Self, &'static str> {
        let uri: Uri = url.parse().map_err(|_| "is not a valid URL")?;
        let host = uri.host().ok_or("has no host")?;
        let is_loopback = ["localhost", "127.0.0.1", "[::1]"].contains(&host);
        let (url, is_syslog) = match uri.scheme_str() {
            Some(SYSLOG_SCHEME) => {
                (format!("https://{host}:{}", uri.port_u16().unwrap_or(SYSLOG_PORT)), true)
            }
            Some("https") => (url.to_owned(), false),
            Some("http") if is_loopback => (url.to_owned(), false),
            _ => return Err("is not encrypted"),
        };
        Ok(Self { url, is_syslog, authorization: authorization.map(|value| value.trim().to_owned()) })
    }

    /// The scheme, host and port. The rest of a URL can contain a secret.
    pub(super) fn origin(&self) -> String {
        let origin = alphorn_egress::origin(&self.url).unwrap_or_default();
        if self.is_syslog { origin.replacen("https", SYSLOG_SCHEME, 1) } else { origin }
    }

    /// Returns when the collector has taken all messages.
    pub(super) async fn send(
        &self,
        egress: &Egress,
        server: &str,
        messages: &[Message],
    ) -> Result<(), String> {
        if self.is_syslog {
            let frames: String = messages.iter().map(|message| frame(server, message)).collect();
            let sent =
                tokio::time::timeout(SYSLOG_TIMEOUT, Box::pin(self.send_syslog(egress, &frames))).await;
            return sent
                .map_err(|_| "the collector did not close the connection")?
                .map_err(|error| error.to_string());
        }
        let body: String = messages.iter().map(|message| format!("{}\n", message.content)).collect();
        let mut request =
            Request::post(self.url.as_str()).header(header::CONTENT_TYPE, "application/x-ndjson");
        if let Some(authorization) = &self.authorization {
            request = request.header(header::AUTHORIZATION, authorization.as_str());
        }
        let request = request.body(body.into()).map_err(|error| error.to_string())?;
        let status = Box::pin(egress.exchange(request)).await.map_err(|error| error.to_string())?.status();
        if status.is_success() {
            Ok(())
        } else {
            Err(format!("the collector responded with status {status}"))
        }
    }

    /// Syslog has no acknowledgements. A receiver closes its side when it has read everything (RFC 5425, section 4.4), and
    /// resets the connection otherwise, so each batch has a connection of its own.
    async fn send_syslog(&self, egress: &Egress, frames: &str) -> io::Result<()> {
        let mut stream = egress.open(&self.url).await.map_err(io::Error::other)?;
        stream.write_all(frames.as_bytes()).await?;
        stream.shutdown().await?;
        match stream.read(&mut [0]).await {
            Ok(0) => Ok(()),
            Ok(_) => Err(io::Error::other("the collector does not speak syslog")),
            // Many receivers close the connection without the message of TLS for that.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(()),
            Err(error) => Err(error),
        }
    }
}

fn frame(server: &str, Message { log, time, content }: &Message) -> String {
    let second = utc(*time).strftime("%Y-%m-%dT%H:%M:%S").to_string();
    let message = format!("<{PRIORITY}>1 {second}.{:03}Z {server} alphorn - {log} - {content}", time % 1_000);
    format!("{} {message}", message.len())
}
