//! Somebody outside reaches a site through an edge, with the site's own certificate.

use std::net::SocketAddr;
use std::process::Stdio;
use std::sync::Arc;

use alphorn_tests::{Server, smtp::SmtpServer, wait::until};
use serde_json::Value;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::{net::TcpStream, process::Command};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::{CertificateDer, pem::PemObject as _};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

/// Returns the status line of the response.
async fn get(site: &Server, edge: SocketAddr, path: &str) -> std::io::Result<String> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_file(site.data_dir().join("tls/ca.pem")).unwrap()).unwrap();
    let config = ClientConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()));
    let config = config
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_no_client_auth();

    let connector = TlsConnector::from(Arc::new(config));
    let mut stream =
        connector.connect("localhost".try_into().unwrap(), TcpStream::connect(edge).await?).await?;
    stream.write_all(format!("GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n").as_bytes()).await?;
    let mut status = [0; "HTTP/1.1 200".len()];
    stream.read_exact(&mut status).await?;
    Ok(String::from_utf8_lossy(&status).into_owned())
}

#[tokio::test]
async fn an_edge_passes_requests_on_but_no_metrics_and_its_loss_is_reported() {
    let [plain, inside, address] = [(); 3].map(|()| SmtpServer::free_address().unwrap());
    let config = format!(
        "public_base_url = 'https://localhost:{}'\nlisteners = [{{ address = '{plain}' }}, {{ address = '{inside}', tls = true }}]",
        address.port()
    );
    let site = Server::builder().address(plain).config(&config).start().await;
    let added = site.run_async(&["edge", "add", "127.0.0.1", "--json"]).await;
    let added: Value = serde_json::from_slice(&added.stdout).unwrap();

    let mut command = Command::new(site.binary());
    command.args(["edge", "serve", "--listen", "127.0.0.1", added["routes"][0].as_str().unwrap()]);
    let mut edge = command.stderr(Stdio::null()).stdout(Stdio::null()).kill_on_drop(true).spawn().unwrap();
    until("the tunnel", async || {
        get(&site, address, "/ready").await.is_ok_and(|status| status.ends_with("200"))
    })
    .await;
    assert_eq!(get(&site, address, "/metrics").await.unwrap(), "HTTP/1.1 404");

    edge.kill().await.unwrap();
    let doctor = async || String::from_utf8(site.run_async(&["doctor"]).await.stdout).unwrap();
    until("the report", async || doctor().await.contains("people outside cannot connect")).await;
}
