//! A minimal NATS client, so that tests do not depend on the client library that Alphorn uses: INFO, CONNECT,
//! SUB, PUB and HPUB, and TLS after INFO.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use serde_json::{Value, json};
use tokio::io::{
    AsyncBufRead, AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _,
    BufReader,
};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

/// A connection to a NATS server.
pub(crate) struct NatsClient {
    stream: BufReader<Box<dyn Stream>>,
    requests: u64,
}

impl NatsClient {
    /// Connects. With a CA certificate, the connection uses TLS.
    pub(crate) async fn connect(
        address: SocketAddr,
        (user, password): (&str, &str),
        authority: Option<&Path>,
    ) -> Result<Self, String> {
        with_timeout(async {
            let plain = TcpStream::connect(address).await.map_err(text)?;
            let mut stream = BufReader::new(plain);
            let info = line(&mut stream).await?;
            let info = info.strip_prefix("INFO ").ok_or_else(|| format!("expected INFO, received {info}"))?;
            let info: Value = serde_json::from_str(info).map_err(text)?;
            let stream: Box<dyn Stream> = match authority {
                Some(authority) => connect_tls(stream.into_inner(), address, authority).await?,
                None if info["tls_required"] == true => return Err("the server requires TLS".to_owned()),
                None => Box::new(stream.into_inner()),
            };
            let mut client = Self { stream: BufReader::new(stream), requests: 0 };
            let hello = json!({
                "verbose": false, "pedantic": false, "headers": true, "no_responders": true,
                "user": user, "pass": password, "lang": "alphorn-tests", "version": "0",
            });
            client.write(&format!("CONNECT {hello}\r\nPING\r\n")).await?;
            loop {
                let reply = line(&mut client.stream).await?;
                if reply == "PONG" {
                    return Ok(client);
                } else if reply.starts_with("-ERR") {
                    return Err(reply);
                }
            }
        })
        .await
    }

    /// Publishes a message and waits for the response. JetStream stores messages with the same id only once.
    pub(crate) async fn request(
        &mut self,
        subject: &str,
        id: Option<&str>,
        body: &str,
    ) -> Result<Value, String> {
        self.requests += 1;
        let number = self.requests;
        let inbox = format!("_INBOX.{:016x}", rand::random::<u64>());
        let mut commands = format!("SUB {inbox} {number}\r\nUNSUB {number} 1\r\n");
        match id {
            Some(id) => {
                let headers = format!("NATS/1.0\r\nNats-Msg-Id: {id}\r\n\r\n");
                let lengths = format!("{} {}", headers.len(), headers.len() + body.len());
                commands.push_str(&format!("HPUB {subject} {inbox} {lengths}\r\n{headers}{body}\r\n"));
            }
            None => commands.push_str(&format!("PUB {subject} {inbox} {}\r\n{body}\r\n", body.len())),
        }
        with_timeout(async {
            self.write(&commands).await?;
            let response = self.response(number).await?;
            match response.get("error") {
                Some(error) => Err(error.to_string()),
                None => Ok(response),
            }
        })
        .await
    }

    /// Subscribes to a subject. Returns the number of the subscription for [`NatsClient::next_message`].
    pub(crate) async fn subscribe(&mut self, subject: &str) -> Result<u64, String> {
        self.requests += 1;
        let number = self.requests;
        with_timeout(self.write(&format!("SUB {subject} {number}\r\n"))).await?;
        Ok(number)
    }

    /// Returns subject, headers and body of the next message of a subscription.
    pub(crate) async fn next_message(&mut self, number: u64) -> Result<(String, String, String), String> {
        with_timeout(async {
            loop {
                let received = line(&mut self.stream).await?;
                let parts: Vec<_> = received.split(' ').collect();
                match parts.as_slice() {
                    ["PING"] => self.write("PONG\r\n").await?,
                    ["MSG" | "HMSG", subject, subscription, .., length] => {
                        let body = self.body(Some(length)).await?;
                        let body = String::from_utf8_lossy(&body).into_owned();
                        if *subscription == number.to_string() {
                            let (headers, body) = match parts.first() {
                                Some(&"HMSG") => {
                                    body.split_once("\r\n\r\n").ok_or("the headers have no end")?
                                }
                                _ => ("", body.as_str()),
                            };
                            return Ok(((*subject).to_owned(), headers.to_owned(), body.to_owned()));
                        }
                    }
                    _ => {}
                }
            }
        })
        .await
    }

    /// Publishes a message with headers.
    pub(crate) async fn publish_with_headers(
        &mut self,
        subject: &str,
        headers: &str,
        body: &str,
    ) -> Result<(), String> {
        let headers = format!("{headers}\r\n\r\n");
        let lengths = format!("{} {}", headers.len(), headers.len() + body.len());
        with_timeout(self.write(&format!("HPUB {subject} {lengths}\r\n{headers}{body}\r\n"))).await
    }

    /// Publishes a message without waiting for a response.
    pub(crate) async fn publish(&mut self, subject: &str, body: &str) -> Result<(), String> {
        with_timeout(self.write(&format!("PUB {subject} {}\r\n{body}\r\n", body.len()))).await
    }

    async fn response(&mut self, number: u64) -> Result<Value, String> {
        loop {
            let received = line(&mut self.stream).await?;
            let mut parts = received.split(' ');
            match parts.next() {
                Some("PING") => self.write("PONG\r\n").await?,
                Some("MSG") => {
                    let body = self.body(parts.next_back()).await?;
                    if parts.nth(1) == Some(number.to_string().as_str()) {
                        return serde_json::from_slice(&body).map_err(text);
                    }
                }
                Some("HMSG") => {
                    let body = self.body(parts.next_back()).await?;
                    return Err(String::from_utf8_lossy(&body).lines().next().unwrap_or_default().to_owned());
                }
                Some("-ERR") => return Err(received),
                _ => {}
            }
        }
    }

    async fn body(&mut self, length: Option<&str>) -> Result<Vec<u8>, String> {
        let length: usize = length.and_then(|length| length.parse().ok()).ok_or("no length")?;
        let mut body = vec![0; length + 2];
        self.stream.read_exact(&mut body).await.map_err(text)?;
        body.truncate(length);
        Ok(body)
    }

    async fn write(&mut self, commands: &str) -> Result<(), String> {
        self.stream.write_all(commands.as_bytes()).await.map_err(text)?;
        self.stream.flush().await.map_err(text)
    }
}

async fn connect_tls(
    stream: TcpStream,
    address: SocketAddr,
    authority: &Path,
) -> Result<Box<dyn Stream>, String> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(authority).map_err(text)?).map_err(text)?;
    let provider = Arc::new(alphorn_egress::tls_provider());
    let config = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = config.map_err(text)?.with_root_certificates(roots).with_no_client_auth();
    let name = ServerName::IpAddress(address.ip().into());
    let stream = TlsConnector::from(Arc::new(config)).connect(name, stream).await.map_err(text)?;
    Ok(Box::new(stream))
}

async fn line(stream: &mut (impl AsyncBufRead + Unpin)) -> Result<String, String> {
    let mut line = String::new();
    match stream.read_line(&mut line).await.map_err(text)? {
        0 => Err("the connection was closed".to_owned()),
        _ => Ok(line.trim_end().to_owned()),
    }
}

async fn with_timeout<T>(work: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    tokio::time::timeout(RESPONSE_TIMEOUT, work)
        .await
        .unwrap_or_else(|_| Err("no response in time".to_owned()))
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}
