//! An outside service for tests, with or without TLS.

use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use rustls::{ServerConfig, pki_types::PrivateKeyDer};
use tokio::io::{
    AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader,
};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

/// Returns the body of the response from the host, the target and the body of a request.
type Handler = dyn Fn(&str, &str, &str) -> String + Send + Sync;

pub(crate) struct Service {
    pub(crate) host: String,
    /// The targets and bodies of all requests.
    requests: Arc<Mutex<Vec<String>>>,
    pub(crate) certificate_file: PathBuf,
    _folder: tempfile::TempDir,
    task: tokio::task::JoinHandle<Option<()>>,
}

async fn serve(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    respond: impl Fn(&str, &str) -> String,
) -> Option<()> {
    let (mut stream, mut head) = (BufReader::new(stream), String::new());
    while stream.read_line(&mut head).await.ok()? > 2 {}
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.unwrap_or(0)];
    stream.read_exact(&mut body).await.ok()?;
    let body = respond(head.split(' ').nth(1)?, &String::from_utf8_lossy(&body));
    let response = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
    stream.write_all(response.as_bytes()).await.ok()?;
    stream.shutdown().await.ok()
}

impl Service {
    pub(crate) async fn start(has_tls: bool, handler: Arc<Handler>) -> Self {
        let certified = rcgen::generate_simple_self_signed(["another.example".to_owned()]).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let certificate_file = folder.path().join("certificate.pem");
        std::fs::write(&certificate_file, certified.cert.pem()).unwrap();
        let key = PrivateKeyDer::Pkcs8(certified.signing_key.serialize_der().into());
        let config = ServerConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()));
        let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let tls = TlsAcceptor::from(Arc::new(
            config.with_single_cert(vec![certified.cert.der().clone()], key).unwrap(),
        ));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (host, requests) =
            (listener.local_addr().unwrap().to_string(), Arc::<Mutex<Vec<String>>>::default());
        let (own, seen) = (host.clone(), Arc::clone(&requests));
        let task = tokio::spawn(async move {
            let respond = |target: &str, body: &str| {
                seen.lock().unwrap().push(format!("{target} {body}"));
                handler(&own, target, body)
            };
            loop {
                let (stream, _) = listener.accept().await.ok()?;
                if !has_tls {
                    serve(stream, respond).await;
                } else if let Ok(stream) = tls.accept(stream).await {
                    serve(stream, respond).await;
                }
            }
        });
        Self { host, requests, certificate_file, _folder: folder, task }
    }

    /// Returns how many requests contain a text.
    pub(crate) fn count(&self, text: &str) -> usize {
        self.requests.lock().unwrap().iter().filter(|request| request.contains(text)).count()
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        self.task.abort();
    }
}
