//! A cluster sends to a server that is down, and then refuses one message.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use alphorn_tests::{alerts::until, nodes::Nodes};
use rustls::pki_types::PrivatePkcs8KeyDer;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

use super::outages::send_to_device;

/// The message that the server never accepts.
const POISON: u64 = 4;

#[derive(Default)]
struct Receiver {
    is_up: bool,
    /// The numbers of the messages of each transaction, by path.
    attempts: BTreeMap<String, Vec<u64>>,
    has_reused_id: bool,
    accepted: Vec<u64>,
}

impl Receiver {
    fn status(&mut self, path: &str, body: &[u8]) -> u16 {
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        let Some(edus) = body["edus"].as_array() else { return 404 };
        let numbers =
            edus.iter().filter_map(|edu| edu["content"]["messages"]["@ben:old.test"]["*"]["n"].as_u64());
        let numbers: Vec<u64> = numbers.collect();
        self.has_reused_id |=
            *self.attempts.entry(path.to_owned()).or_insert_with(|| numbers.clone()) != numbers;
        if !self.is_up || numbers.contains(&POISON) {
            return if self.is_up { 400 } else { 503 };
        }
        self.accepted.extend(numbers);
        200
    }
}

async fn serve(listener: TcpListener, tls: TlsAcceptor, receiver: Arc<Mutex<Receiver>>) {
    while let Ok((stream, _)) = listener.accept().await {
        let (tls, receiver) = (tls.clone(), Arc::clone(&receiver));
        tokio::spawn(async move {
            let mut stream = BufReader::new(tls.accept(stream).await.ok()?);
            let mut head = String::new();
            while stream.read_line(&mut head).await.ok()? > 2 {}
            let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
            let mut body = vec![0; length.unwrap_or(0)];
            stream.read_exact(&mut body).await.ok()?;
            let status = receiver.lock().unwrap().status(head.split(' ').nth(1)?, &body);
            let response =
                format!("HTTP/1.1 {status} X\r\nContent-Length: 2\r\nConnection: close\r\n\r\n{{}}");
            stream.write_all(response.as_bytes()).await.ok()?;
            stream.shutdown().await.ok()
        });
    }
}

#[tokio::test]
async fn a_refused_message_does_not_hold_back_the_others() {
    let certified = rcgen::generate_simple_self_signed(["old.test".to_owned()]).unwrap();
    let authority = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&authority, certified.cert.pem()).unwrap();
    let key = PrivatePkcs8KeyDer::from(certified.signing_key.serialize_der());
    let tls = rustls::ServerConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()));
    let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    let tls = tls.with_single_cert(vec![certified.cert.der().clone()], key.into()).unwrap();
    let (listener, receiver) =
        (TcpListener::bind("127.0.0.1:0").await.unwrap(), Arc::<Mutex<Receiver>>::default());
    let config = format!(
        "[federation]\nenabled = true\ntrusted_ca_file = '{}'\n[federation.sites.'old.test']\naddresses = ['{}']\n\
         mutual_tls = false\nkeys = {{ 'ed25519:a' = 'O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik' }}",
        authority.path().display(),
        listener.local_addr().unwrap(),
    );
    tokio::spawn(serve(listener, Arc::new(tls).into(), Arc::clone(&receiver)));
    let nodes = Nodes::builder().config(&config).try_start().await.unwrap();
    let anna = nodes.register("anna").await;

    for number in 0..9 {
        let sender = anna.with_client(nodes.client(number % nodes.size()));
        send_to_device(&sender, "@ben:old.test", json!({"n": number})).await;
    }
    until("a transaction fails", async || !receiver.lock().unwrap().attempts.is_empty()).await;
    receiver.lock().unwrap().is_up = true;

    until("the last message arrives", async || receiver.lock().unwrap().accepted.contains(&8)).await;
    let receiver = receiver.lock().unwrap();
    assert_eq!(receiver.accepted, [0, 1, 2, 3, 5, 6, 7, 8]);
    assert!(!receiver.has_reused_id, "a transaction id was used for other content");
}
