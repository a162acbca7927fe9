//! The private authority is stable, certificates are renewed in time, and the administrator's files are reloaded.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use alphorn_config::Config;
use alphorn_host::data_dir::DataDir;
use alphorn_model::{Clock, ServerName, SystemClock};
use rcgen::{CertificateParams, DnType, Issuer, KeyPair};
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, UnixTime};

use crate::certificates::Certificates;
use crate::certificates::authority_key::KeyFile;

struct ManualClock(AtomicU64);

impl Clock for ManualClock {
    fn now_ms(&self) -> u64 {
        SystemClock.now_ms() + self.0.load(Ordering::Relaxed)
    }
}

fn prepare(folder: &DataDir, config: &Config, clock: &Arc<ManualClock>) -> Arc<Certificates> {
    let name = ServerName::parse("chat.example:8448").unwrap();
    let clock: Arc<dyn Clock> = Arc::<ManualClock>::clone(clock);
    Arc::new(Certificates::prepare(config, folder, &name, "box", clock).unwrap())
}

#[test]
fn the_authority_is_stable_and_renews_its_certificate_in_time() {
    let home = tempfile::tempdir().unwrap();
    let folder = DataDir::open_or_create(home.path()).unwrap();
    let clock = Arc::new(ManualClock(AtomicU64::new(0)));
    let first = prepare(&folder, &Config::default(), &clock);
    let read = || std::fs::read_to_string(folder.path("tls/server.pem")).unwrap();
    let certificate = read();
    assert!(first.tls_config().is_ok());
    let second = prepare(&folder, &Config::default(), &clock);
    assert_eq!(first.authority_pem(), second.authority_pem());
    assert_eq!(read(), certificate, "a valid certificate is not replaced");
    assert!(!second.refresh().unwrap());
    clock.0.store(350 * 24 * 60 * 60 * 1000, Ordering::Relaxed);
    assert!(second.refresh().unwrap());
    assert_ne!(read(), certificate);
    assert_eq!(std::fs::read_to_string(folder.path("tls/ca.pem")).unwrap(), first.authority_pem().unwrap());
}

#[test]
fn a_new_name_needs_a_new_certificate() {
    let home = tempfile::tempdir().unwrap();
    let folder = DataDir::open_or_create(home.path()).unwrap();
    let clock = Arc::new(ManualClock(AtomicU64::new(0)));
    prepare(&folder, &Config::default(), &clock);
    let certificate = std::fs::read_to_string(folder.path("tls/server.pem")).unwrap();
    let mut config = Config::default();
    config.tls.extra_names.push("other.example".to_owned());
    prepare(&folder, &config, &clock);
    let unchanged = std::fs::read_to_string(folder.path("tls/server.pem")).unwrap();
    assert_eq!(unchanged, certificate, "the authority may not certify that name");
    config.tls.extra_names = vec!["node2.chat.example".to_owned(), "10.99.0.7".to_owned()];
    prepare(&folder, &config, &clock);
    assert_ne!(std::fs::read_to_string(folder.path("tls/server.pem")).unwrap(), certificate);
    assert_eq!(trusted(&folder, "server.pem", "node2.chat.example"), Ok(()));
    assert_eq!(trusted(&folder, "server.pem", "10.99.0.7"), Ok(()));
    // A new authority may certify it.
    std::fs::remove_file(folder.path("tls/ca.pem")).unwrap();
    config.tls.extra_names.push("other.example".to_owned());
    prepare(&folder, &config, &clock);
    assert_eq!(trusted(&folder, "server.pem", "other.example"), Ok(()));
}

/// Checks whether a device that trusts the authority accepts a certificate for a server name.
fn trusted(folder: &DataDir, certificate: &str, name: &str) -> Result<(), String> {
    let read = |file: &str| {
        CertificateDer::pem_file_iter(folder.path("tls").join(file))
            .and_then(Iterator::collect::<Result<Vec<_>, _>>)
            .unwrap()
    };
    let mut roots = rustls::RootCertStore::empty();
    roots.add(read("ca.pem").remove(0)).unwrap();
    let provider = Arc::new(alphorn_egress::tls_provider());
    let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build().unwrap();
    let (chain, name) = (read(certificate), rustls_pki_types::ServerName::try_from(name.to_owned()).unwrap());
    let judged = verifier.verify_server_cert(&chain[0], &chain[1..], &name, &[], UnixTime::now());
    judged.map(drop).map_err(|error| error.to_string())
}

/// A stolen key must not allow impersonating other servers.
#[test]
fn certificates_for_other_servers_are_rejected() {
    let home = tempfile::tempdir().unwrap();
    let folder = DataDir::open_or_create(home.path()).unwrap();
    prepare(&folder, &Config::default(), &Arc::new(ManualClock(AtomicU64::new(0))));
    assert_eq!(trusted(&folder, "server.pem", "chat.example"), Ok(()));
    assert_eq!(trusted(&folder, "server.pem", "127.0.0.1"), Ok(()));
    let kept = KeyFile::new(&Config::default(), &folder, folder.path("tls/ca.key"));
    let key = KeyPair::from_pem(&kept.read().unwrap().unwrap()).unwrap();
    let mut authority = CertificateParams::default();
    authority.distinguished_name.push(DnType::CommonName, "Alphorn authority of chat.example");
    let issuer = Issuer::new(authority, key);
    let forge = |names: &[&str]| {
        let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
        let own = KeyPair::generate().unwrap();
        let made = CertificateParams::new(names).unwrap().signed_by(&own, &issuer).unwrap();
        std::fs::write(folder.path("tls/forged.pem"), made.pem()).unwrap();
    };
    forge(&["chat.example"]);
    assert_eq!(trusted(&folder, "forged.pem", "chat.example"), Ok(()), "the attempt itself works");
    for name in ["bank.example", "203.0.113.9"] {
        forge(&[name]);
        let refusal = trusted(&folder, "forged.pem", name).unwrap_err();
        assert!(refusal.contains("NameConstraint"), "{refusal}");
    }
}

#[test]
fn the_key_can_only_be_decrypted_with_its_secret() {
    let home = tempfile::tempdir().unwrap();
    let folder = DataDir::open_or_create(home.path()).unwrap();
    let clock = Arc::new(ManualClock(AtomicU64::new(0)));
    let first = prepare(&folder, &Config::default(), &clock);
    let key = std::fs::read_to_string(folder.path("tls/ca.key")).unwrap();
    assert!(key.starts_with("v1.") && !key.contains("PRIVATE"), "{key}");
    // This is the state after a restore. The certificate stays in use until it expires, and then a new authority is
    // created.
    let secret = std::fs::read_to_string(folder.path("authority.secret")).unwrap();
    std::fs::remove_file(folder.path("authority.secret")).unwrap();
    let restored = prepare(&folder, &Config::default(), &clock);
    assert_eq!(restored.authority_pem(), first.authority_pem());
    assert!(!folder.path("authority.secret").exists());
    clock.0.store(350 * 24 * 60 * 60 * 1000, Ordering::Relaxed);
    assert!(!restored.refresh().unwrap());
    // With its secret, the authority continues.
    let elsewhere = home.path().join("elsewhere");
    std::fs::write(&elsewhere, secret).unwrap();
    let mut config = Config::default();
    config.tls.authority_secret_file = Some(elsewhere);
    assert_eq!(prepare(&folder, &config, &clock).authority_pem(), first.authority_pem());
    assert!(std::fs::read_to_string(folder.path("tls/server.pem")).unwrap().contains("BEGIN"));
    clock.0.store(3 * 350 * 24 * 60 * 60 * 1000, Ordering::Relaxed);
    let another = prepare(&folder, &Config::default(), &clock);
    assert_ne!(another.authority_pem(), first.authority_pem());
    assert!(another.tls_config().is_ok());
}

#[test]
fn a_key_of_an_older_version_is_encrypted() {
    let home = tempfile::tempdir().unwrap();
    let folder = DataDir::open_or_create(home.path()).unwrap();
    let file = KeyFile::new(&Config::default(), &folder, folder.path("ca.key"));
    let pem = KeyPair::generate().unwrap().serialize_pem();
    std::fs::write(folder.path("ca.key"), &pem).unwrap();
    assert_eq!(*file.read().unwrap().unwrap(), pem);
    assert!(!std::fs::read_to_string(folder.path("ca.key")).unwrap().contains("PRIVATE"));
    assert_eq!(*file.read().unwrap().unwrap(), pem);
}

#[test]
fn changed_files_of_the_administrator_are_reloaded() {
    let home = tempfile::tempdir().unwrap();
    let folder = DataDir::open_or_create(home.path()).unwrap();
    let clock = Arc::new(ManualClock(AtomicU64::new(0)));
    prepare(&folder, &Config::default(), &clock);
    let (cert, key) = (home.path().join("own.pem"), home.path().join("own.key"));
    std::fs::copy(folder.path("tls/server.pem"), &cert).unwrap();
    std::fs::copy(folder.path("tls/server.key"), &key).unwrap();
    let mut config = Config::default();
    (config.tls.cert_file, config.tls.key_file) = (Some(cert.clone()), Some(key));
    let own = prepare(&folder, &config, &clock);
    assert!(own.authority_pem().is_none());
    assert!(!own.refresh().unwrap());
    std::fs::write(&cert, "nonsense").unwrap();
    let file = std::fs::File::options().write(true).open(&cert).unwrap();
    file.set_modified(std::time::UNIX_EPOCH).unwrap();
    let refusal = own.refresh().unwrap_err().to_string();
    assert!(refusal.contains("own.pem contains no valid certificate"), "{refusal}");
}
