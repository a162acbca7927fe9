//! A cluster copies the files and people of a site that runs other software, and does not trust what it says.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use alphorn_tests::{Server, alerts::until, nodes::Nodes, segment};
use rustls::pki_types::PrivatePkcs8KeyDer;
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::files::download;
use crate::let_time_pass::workers_finding;

/// The status, the headers and the body.
type Response = (u16, String, String);

type Responder = Arc<dyn Fn(&str) -> Response + Send + Sync>;

fn respond(path: &str, trap: &str) -> Response {
    let (json, multipart) =
        ("Content-Type: application/json", "Content-Type: multipart/mixed; boundary=\"b\"");
    let parts = |second: &str| {
        (200, multipart.to_owned(), format!("\r\n--b\r\n{json}\r\n\r\n{{}}\r\n--b\r\n{second}"))
    };
    let people = |people, next: &str| {
        let page = json!({"people": people, "next_batch": next, "restarted": true, "complete": true});
        (200, json.to_owned(), page.to_string())
    };
    match path.trim_start_matches("/_matrix/").split_once('?').unwrap_or_default() {
        ("media/v3/download/old.test/legacy", _) => {
            (200, "Content-Type: text/html".to_owned(), "old".to_owned())
        }
        ("media/v3/download/old.test/moved", _) => (307, format!("Location: {trap}"), String::new()),
        ("federation/v1/media/download/redirect", _) => parts(&format!("Location: {trap}\r\n\r\n\r\n--b--")),
        ("federation/v1/media/download/truncated", _) => parts("Content-Type: text/plain\r\n\r\nhalf"),
        ("federation/unstable/io.alphorn/people", "since=") => people(json!({"@person1:old.test": {}}), "1"),
        ("federation/unstable/io.alphorn/people", "since=1") => {
            people(json!({"@person2:old.test": {}, "@person3:elsewhere.test": {}}), "2")
        }
        _ => (404, json.to_owned(), json!({"errcode": "M_UNRECOGNIZED"}).to_string()),
    }
}

async fn serve(listener: TcpListener, tls: TlsAcceptor, respond: Responder, paths: Arc<Mutex<Vec<String>>>) {
    while let Ok((stream, _)) = listener.accept().await {
        let (tls, respond, paths) = (tls.clone(), Arc::clone(&respond), Arc::clone(&paths));
        tokio::spawn(async move {
            let mut stream = BufReader::new(tls.accept(stream).await.ok()?);
            let mut head = String::new();
            while stream.read_line(&mut head).await.ok()? > 2 {}
            let path = head.split(' ').nth(1)?;
            paths.lock().unwrap().push(path.to_owned());
            let (status, headers, body) = respond(path);
            let length = body.len();
            let head =
                format!("HTTP/1.1 {status} X\r\n{headers}\r\nContent-Length: {length}\r\nConnection: close");
            stream.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await.ok()?;
            stream.shutdown().await.ok()
        });
    }
}

/// The site `old.test`, and the settings of a server that is connected to it.
struct OldSite {
    config: String,
    paths: Arc<Mutex<Vec<String>>>,
    _authority: tempfile::NamedTempFile,
}

async fn start_old_site(respond: impl Fn(&str) -> Response + Send + Sync + 'static) -> OldSite {
    let certified = rcgen::generate_simple_self_signed(["old.test".to_owned()]).unwrap();
    let authority = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&authority, certified.cert.pem()).unwrap();
    let key = PrivatePkcs8KeyDer::from(certified.signing_key.serialize_der());
    let tls = rustls::ServerConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()));
    let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let tls = tls.with_single_cert(vec![certified.cert.der().clone()], key.into()).unwrap();
    let (listener, paths) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), Arc::default());
    let config = format!(
        "people.directory = 'everybody'\negress.allow_private_addresses = true\n[federation]\nenabled = true\n\
         trusted_ca_file = '{}'\n[federation.sites.'old.test']\naddresses = ['{}']\nmutual_tls = false\n\
         keys = {{ 'ed25519:a' = 'O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik' }}",
        authority.path().display(),
        listener.local_addr().unwrap(),
    );
    tokio::spawn(serve(listener, Arc::new(tls).into(), Arc::new(respond), Arc::clone(&paths)));
    OldSite { config, paths, _authority: authority }
}

#[tokio::test]
async fn a_site_whose_list_of_people_is_unreadable_is_a_finding() {
    let minute = Duration::from_secs(60);
    let site = start_old_site(|path| {
        if path.contains("io.alphorn/people") {
            (200, "Content-Type: application/json".to_owned(), json!({"people": 7}).to_string())
        } else {
            respond(path, "")
        }
    });
    let site = site.await;
    let server = Server::builder().standalone().moving_clock().config(&site.config).start().await;

    until("the finding", async || {
        server.advance(minute).await;
        let finding = workers_finding(&server).await;
        finding.is_some_and(|finding| finding["found"].to_string().contains("people of sites (old.test: "))
    })
    .await;
}

#[tokio::test]
async fn a_cluster_copies_from_an_old_server_and_follows_no_redirect_into_its_network() {
    let trap = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let location = format!("http://{}/", trap.local_addr().unwrap());
    let OldSite { config, paths, _authority } = start_old_site(move |path| respond(path, &location)).await;
    let nodes = Nodes::builder().config(&config).try_start().await.unwrap();
    let anna = nodes.register("anna").await;

    let file = download(&anna, "mxc://old.test/legacy").await;
    assert_eq!((&*file.bytes, file.header("content-disposition")), (&b"old"[..], Some("attachment")));
    for id in ["moved", "redirect", "truncated"] {
        download(&anna, &format!("mxc://old.test/{id}")).await.expect_error(502, "M_UNKNOWN");
    }
    trap.set_nonblocking(true).unwrap();
    assert!(trap.accept().is_err(), "a redirect was followed to a private address");

    // A later write shows that the other node has applied the copy.
    let room = anna.create_room(json!({})).await;
    nodes.wait_for_all_nodes(&anna, &format!("/_matrix/client/v3/rooms/{}/state", segment(&room))).await;
    let anna = anna.with_client(nodes.client(2));
    assert_eq!(download(&anna, "mxc://old.test/legacy").await.bytes, "old");
    assert_eq!(paths.lock().unwrap().iter().filter(|path| path.contains("old.test/legacy")).count(), 1);
    until("a list that starts again replaces the old one", async || {
        let found =
            anna.post("/_matrix/client/v3/user_directory/search", json!({"search_term": "person"})).await;
        found.expect_ok()["results"] == json!([{"user_id": "@person2:old.test"}])
    })
    .await;
}
