//! Certificates from Pebble, the ACME server that Let's Encrypt provides for tests.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::Path;
use std::process::{Command, Output};
use std::sync::Arc;

use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject as _;
use serde_json::json;

use crate::running::{Daemon, Running, alphorn, free_ports, get, wait_for};

const NAME: &str = "chat.spital.example";

/// A certificate authority, for which all host names resolve to this machine.
struct Authority {
    folder: tempfile::TempDir,
    ports: [u16; 5],
    programs: Vec<Daemon>,
    root_pem: String,
}

impl Authority {
    /// Prepares an authority that does not run yet.
    fn new(lifetime_seconds: u64) -> Self {
        let (folder, ports) = (tempfile::tempdir().unwrap(), free_ports::<5>());
        let [api, management, challenges, ..] = ports;
        let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let config = json!({ "pebble": {
            "listenAddress": format!("127.0.0.1:{api}"), "managementListenAddress": format!("127.0.0.1:{management}"),
            "certificate": "api.pem", "privateKey": "api.key", "httpPort": challenges,
            "certificateValidityPeriod": lifetime_seconds,
        }});
        let key = own.signing_key.serialize_pem();
        for (file, text) in
            [("api.pem", own.cert.pem()), ("api.key", key), ("pebble.json", config.to_string())]
        {
            std::fs::write(folder.path().join(file), text).unwrap();
        }
        Self { folder, ports, programs: Vec::new(), root_pem: String::new() }
    }

    fn start(&mut self) {
        let [api, management, _, dns, dns_management] = self.ports;
        let dns = format!("127.0.0.1:{dns}");
        let mut resolver = Command::new("pebble-challtestsrv");
        resolver.args(["-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01=", "-dns01", &dns]);
        resolver.arg(format!("-management=127.0.0.1:{dns_management}"));
        let mut pebble = Command::new("pebble");
        pebble.args(["-config", "pebble.json", "-dnsserver", &dns]).current_dir(self.folder.path());
        pebble.envs([
            ("PEBBLE_VA_NOSLEEP", "1"),
            ("PEBBLE_WFE_NONCEREJECT", "0"),
            ("PEBBLE_AUTHZREUSE", "0"),
        ]);
        self.programs = vec![Daemon::start(&mut resolver, dns_management), Daemon::start(&mut pebble, api)];
        let trusted = std::fs::read_to_string(self.folder.path().join("api.pem")).unwrap();
        self.root_pem =
            wait_for("the root", || https_get(local(management), "127.0.0.1", &trusted, "/roots/0")).1;
    }

    /// Writes a configuration that uses this authority, and returns its path.
    fn config(&self, challenge_port: u16) -> String {
        let (path, trusted) = (self.folder.path().join("alphorn.toml"), self.folder.path().join("api.pem"));
        let directory = format!("https://127.0.0.1:{}/dir", self.ports[0]);
        let listen = local(challenge_port);
        let text = format!(
            "[tls.acme]\ndirectory_url = {directory:?}\ntrusted_ca_file = {trusted:?}\nlisten = '{listen}'"
        );
        std::fs::write(&path, text).unwrap();
        path.to_string_lossy().into_owned()
    }

    /// The port to which the authority connects, instead of 80.
    fn challenge_port(&self) -> u16 {
        self.ports[2]
    }

    /// The certificate of a server, if a client that trusts only this authority accepts it.
    fn accepted_certificate(&self, server: SocketAddr) -> Option<CertificateDer<'static>> {
        Some(https_get(server, NAME, &self.root_pem, "/health")?.0)
    }
}

fn local(port: u16) -> SocketAddr {
    ([127, 0, 0, 1], port).into()
}

/// Returns the server's certificate and response, if the certificate is valid.
fn https_get(
    server: SocketAddr,
    name: &str,
    root_pem: &str,
    path: &str,
) -> Option<(CertificateDer<'static>, String)> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(root_pem.as_bytes()).unwrap()).unwrap();
    let builder = ClientConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()));
    let config = builder.with_safe_default_protocol_versions().unwrap().with_root_certificates(roots);
    let client =
        ClientConnection::new(Arc::new(config.with_no_client_auth()), name.to_owned().try_into().unwrap());
    let mut stream = StreamOwned::new(client.unwrap(), TcpStream::connect(server).ok()?);
    write!(stream, "GET {path} HTTP/1.0\r\nhost: {name}\r\n\r\n").ok()?;
    let mut response = String::new();
    stream.read_to_string(&mut response).ok()?;
    Some((stream.conn.peer_certificates()?[0].clone(), response))
}

fn set_up(data_dir: &Path, config: &str, url: &str) -> Output {
    let words = ["setup", "--server-name", "spital.example", "--acme", "--url", url, "--config", config];
    crate::run(data_dir, &words)
}

fn enabled(config: &str) -> [(&str, &str); 3] {
    [
        ("ALPHORN_CONFIG", config),
        ("ALPHORN_TLS__ACME__ENABLED", "true"),
        ("ALPHORN_PUBLIC_BASE_URL", "https://chat.spital.example"),
    ]
}

#[test]
fn the_setup_obtains_a_certificate_or_explains_why_it_cannot() {
    let (mut authority, home) = (Authority::new(90 * 24 * 3600), tempfile::tempdir().unwrap());
    let (data_dir, [other_port, public_port]) = (home.path().join("data"), free_ports());
    let url = format!("https://{NAME}:{public_port}");
    let assert_refused = |config: &str, url: &str, reason: &str| {
        let error = String::from_utf8(set_up(&data_dir, config, url).stderr).unwrap();
        assert!(error.contains(reason), "{error}");
        assert!(!data_dir.join("server_name").exists() && !data_dir.join("signing.key").exists());
    };
    assert_refused(&authority.config(other_port), "https://127.0.0.1", "with a domain name");
    assert_refused(&authority.config(other_port), &url, "cannot use the certificate authority");
    authority.start();
    assert_refused(&authority.config(other_port), &url, "connection refused");

    let config = authority.config(authority.challenge_port());
    let output = set_up(&data_dir, &config, &url);
    assert!(output.status.success(), "{output:?}");
    assert!(!String::from_utf8(output.stdout).unwrap().contains("trust"));
    let settings = std::fs::read_to_string(data_dir.join("setup.toml")).unwrap();
    assert!(settings.contains(&format!("0.0.0.0:{public_port}")), "{settings}");

    // A restored backup works without the authority.
    authority.programs.clear();
    let (backup, restored) = (home.path().join("backup"), home.path().join("restored"));
    assert!(crate::run(&data_dir, &["backup", backup.to_str().unwrap()]).status.success());
    assert!(crate::run(&restored, &["restore", backup.to_str().unwrap()]).status.success());
    let server = Running::start_on(&restored, &[("ALPHORN_CONFIG", &config)]);
    let (_, response) = https_get(server.encrypted(), NAME, &authority.root_pem, "/health").unwrap();
    assert!(response.contains("strict-transport-security"), "{response}");

    let findings = String::from_utf8(crate::run(&restored, &["doctor"]).stdout).unwrap();
    assert!(findings.contains("authority.secret is missing") && findings.contains("is recent"), "{findings}");

    let unencrypted = local(authority.challenge_port());
    wait_for("the listener", || TcpStream::connect(unencrypted).ok());
    assert_eq!(get(unencrypted, "/_matrix/client/versions").0, 307);
    assert_eq!(get(unencrypted, "/.well-known/acme-challenge/%3Cscript%3E").0, 404);
}

#[test]
fn the_server_renews_its_certificate_and_survives_the_loss_of_the_authority() {
    let mut authority = Authority::new(12);
    let config = authority.config(authority.challenge_port());
    let other_program = TcpListener::bind(local(authority.challenge_port())).unwrap();
    let server = Running::start_with(&enabled(&config), &[]);
    let private_root = get(server.plain(), "/_alphorn/v1/ca.pem").1;
    let private_response = |name| https_get(server.encrypted(), name, &private_root, "/health");
    assert!(private_response(NAME).is_some());
    wait_for("the doctor's finding", || {
        let output =
            alphorn().args(["doctor", "--data-dir"]).arg(server.data_dir()).envs(enabled(&config)).output();
        String::from_utf8(output.unwrap().stdout).unwrap().find("cannot use the certificate authority")
    });

    drop(other_program);
    authority.start();
    server.reload();
    let first = wait_for("a certificate", || authority.accepted_certificate(server.encrypted()));
    assert!(private_response("127.0.0.1").is_some(), "other names keep the private certificate");
    wait_for("the renewal", || {
        authority.accepted_certificate(server.encrypted()).filter(|new| *new != first)
    });

    authority.programs.clear();
    wait_for("the private certificate after the expiry", || private_response(NAME));
}

#[test]
fn a_node_answers_the_challenges_of_another_one() {
    let mut authority = Authority::new(3600);
    authority.start();
    let first = Running::start_with(&enabled(&authority.config(authority.challenge_port())), &[]);
    wait_for("the first certificate", || authority.accepted_certificate(first.encrypted()));

    // Nodes share the signing key. The authority never reaches the second one.
    let (data_dir, [other_port]) = (tempfile::tempdir().unwrap(), free_ports());
    std::fs::copy(first.data_dir().join("signing.key"), data_dir.path().join("signing.key")).unwrap();
    let second = Running::start_on(data_dir.path(), &enabled(&authority.config(other_port)));
    wait_for("the second certificate", || authority.accepted_certificate(second.encrypted()));
}
