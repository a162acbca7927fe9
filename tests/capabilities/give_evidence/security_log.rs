//! The security log, and what a collector receives of it and of the audit log.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::sync::{Arc, Mutex};

use alphorn_tests::User;
use alphorn_tests::alerts::until;
use rustls::{ServerConfig, pki_types::PrivateKeyDer};
use serde_json::{Value, json};
use tempfile::NamedTempFile;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use super::{API, auditor, check_store, evidence, line, run};
use crate::admin_api::ADMIN;

/// A SIEM that speaks syslog and HTTP, both over TLS.
#[derive(Default)]
struct Collector {
    lines: Mutex<Vec<Value>>,
    is_broken: AtomicBool,
    refusals: AtomicUsize,
}

impl Collector {
    /// Returns the collector, the configuration of a server that uses it, and its certificate.
    async fn start(scheme: &str) -> (Arc<Self>, String, NamedTempFile) {
        let certified = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let (file, key) = (NamedTempFile::new().unwrap(), certified.signing_key.serialize_der());
        std::fs::write(file.path(), certified.cert.pem()).unwrap();
        let config = ServerConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()));
        let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let config =
            config.with_single_cert(vec![certified.cert.der().clone()], PrivateKeyDer::Pkcs8(key.into()));
        let (tls, listener) =
            (TlsAcceptor::from(Arc::new(config.unwrap())), TcpListener::bind("127.0.0.1:0").await.unwrap());
        let (port, collector) = (listener.local_addr().unwrap().port(), Arc::<Self>::default());
        let (own, is_http) = (Arc::clone(&collector), scheme == "https");
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                Box::pin(own.receive(&tls, stream, is_http)).await;
            }
        });
        let config = format!(
            "[security_log]\nurl = '{scheme}://localhost:{port}'\nauthorization = 'Bearer word'\nca_file = '{}'",
            file.path().display()
        );
        (collector, config, file)
    }

    async fn receive(&self, tls: &TlsAcceptor, stream: TcpStream, is_http: bool) -> Option<()> {
        let is_broken = self.is_broken.load(SeqCst);
        self.refusals.fetch_add(usize::from(is_broken), SeqCst);
        let stream = (is_http || !is_broken).then_some(stream)?;
        let (mut stream, mut text) = (BufReader::new(tls.accept(stream).await.ok()?), String::new());
        if is_http {
            while !text.ends_with("\r\n\r\n") {
                stream.read_line(&mut text).await.ok().filter(|bytes| *bytes > 0)?;
            }
            assert!(text.contains("authorization: Bearer word\r\n"), "{text}");
            let mut body = vec![0; text.split("content-length: ").nth(1)?.lines().next()?.parse().ok()?];
            stream.read_exact(&mut body).await.ok()?;
            let lines = serde_json::Deserializer::from_slice(&body).into_iter::<Value>().map(Result::unwrap);
            self.lines.lock().unwrap().extend(lines.filter(|_| !is_broken));
            let response =
                format!("HTTP/1.1 {} X\r\nContent-Length: 0\r\n\r\n", if is_broken { 503 } else { 200 });
            stream.write_all(response.as_bytes()).await.ok()?;
        } else {
            stream.read_to_string(&mut text).await.ok()?;
            let mut rest = text.as_str();
            while let Some((length, frames)) = rest.split_once(' ') {
                let (message, next) = frames.split_at(length.parse().unwrap());
                let fields: Vec<_> = message.splitn(8, ' ').collect();
                assert_eq!((fields[0], fields[1].len(), fields[3]), ("<110>1", 24, "alphorn"));
                self.lines.lock().unwrap().push(serde_json::from_str(fields[7]).unwrap());
                rest = next;
            }
        }
        stream.shutdown().await.ok()
    }

    fn numbers(&self, log: &str) -> Vec<u64> {
        let lines = self.lines.lock().unwrap();
        lines.iter().filter(|line| line["log"] == log).map(|line| line["entry"].as_u64().unwrap()).collect()
    }

    /// Waits until both logs have arrived without a gap.
    async fn wait_for_all(&self, auditor: &User) {
        let last = async |path: String| {
            auditor.get(&path).await.expect_ok()["entries"][0]["entry"].as_u64().unwrap()
        };
        let ends = [
            ("audit", last(format!("{ADMIN}/audit")).await),
            ("security", last(format!("{API}/security-log")).await),
        ];
        for (log, end) in ends {
            until(log, async || self.numbers(log).contains(&end)).await;
            assert_eq!(BTreeSet::from_iter(self.numbers(log)), (1..=end).collect::<BTreeSet<_>>(), "{log}");
        }
    }
}

async fn a_collector_gets_everything_after_its_outage_and_a_crash(scheme: &str) {
    let (collector, config, _certificate) = Collector::start(scheme).await;
    let mut server = super::start(&config).await;
    let aude = auditor(&server).await;
    collector.wait_for_all(&aude).await;
    let cursor = async || aude.get(&format!("{API}/security-log")).await.expect_ok()["forwarding"].clone();
    until("the cursor", async || cursor().await["security_entry"] == 2).await;
    let repetitions = || collector.numbers("security").iter().filter(|number| **number == 1).count();
    let before = repetitions();

    collector.is_broken.store(true, SeqCst);
    server.login("aude").await;
    until("a refusal", async || collector.refusals.load(SeqCst) > 0).await;
    assert!(line(&evidence(&server).await, "forwarding")["values"]["waiting"].as_u64() >= Some(2));
    server.kill();
    collector.is_broken.store(false, SeqCst);
    server.start_again().await;
    collector.wait_for_all(&aude).await;
    assert_eq!(repetitions(), before, "the server has not continued at its cursor");
    let lines = collector.lines.lock().unwrap();
    assert!(lines.iter().any(|line| line["kind"] == "sign_in" && line["user_id"] == aude.user_id));
    assert!(lines.iter().any(|line| line["action"]["action"] == "compliance.set_roles"));
}

#[tokio::test]
async fn the_logs_leave_by_syslog_without_a_gap() {
    a_collector_gets_everything_after_its_outage_and_a_crash("syslog+tls").await;
}

#[tokio::test]
async fn the_logs_leave_by_https_without_a_gap() {
    a_collector_gets_everything_after_its_outage_and_a_crash("https").await;
}

async fn entries(auditor: &User, query: &str) -> Vec<Value> {
    auditor.get(&format!("{API}/security-log{query}")).await.expect_ok()["entries"]
        .as_array()
        .unwrap()
        .clone()
}

#[tokio::test]
async fn failures_are_summed_and_an_erased_person_leaves_the_security_log() {
    let mut server = super::start("").await;
    let (aude, anna) = (auditor(&server).await, server.register("anna").await);
    for name in ["anna", "my-password", "anna"].repeat(4) {
        let identifier = json!({ "type": "m.id.user", "user": name });
        let body = json!({ "type": "m.login.password", "identifier": identifier, "password": "wrong" });
        server.post("/_matrix/client/v3/login", body).await.expect_status(403);
    }
    until("the first sum", async || entries(&aude, "").await.iter().any(|entry| entry["kind"] == "failures"))
        .await;
    // The others are written after a minute, or when the server stops.
    server.stop().await;
    server.start_again().await;
    evidence(&server).await;
    let all = entries(&aude, "").await;
    let failed = |kind: &str| -> Vec<u64> {
        let sums = all.iter().filter(|entry| entry["kind"] == kind);
        sums.map(|entry| entry["details"]["failed"].as_u64().unwrap()).collect()
    };
    assert_eq!([failed("failures").iter().sum::<u64>(), failed("account_failures").iter().sum()], [12, 8]);
    assert!(failed("failures").len() < 6 && !json!(all).to_string().contains("my-password"), "{all:?}");
    assert_eq!(all[0]["details"]["action"], "evidence.export");
    let own = entries(&aude, &format!("?user_id={}", anna.user_id)).await;
    let kinds: BTreeSet<_> = own.iter().map(|entry| entry["kind"].as_str().unwrap()).collect();
    assert_eq!(kinds, BTreeSet::from(["account_failures", "new_device", "sign_in"]));

    run(&server, "person erase anna --yes --reason 17").await;
    until("the erasure", async || !json!(entries(&aude, "").await).to_string().contains(&anna.user_id)).await;
    assert_eq!(entries(&aude, "").await.len(), all.len());
    assert_eq!(line(&evidence(&server).await, "erasures")["values"]["begun"], 1);
    check_store(&mut server).await;
}
