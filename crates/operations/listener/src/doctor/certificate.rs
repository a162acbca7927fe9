//! Judges the server's certificate as browsers do: now, and in two weeks.

use std::sync::Arc;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_host::data_dir::read_text;
use alphorn_host::doctor::Announcement;
use alphorn_host::doctor::Finding;
use alphorn_model::{Clock as _, SystemClock};
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier as _;
use rustls::{CertificateError, Error, RootCertStore};
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, ServerName, UnixTime};
use x509_cert::der::Decode as _;

use crate::acme;

const CHECK: &str = "certificate";
const SOON: Duration = Duration::from_secs(14 * 24 * 60 * 60);

/// Reports why the last attempt to obtain a certificate with ACME failed.
pub fn acme_failure(config: &Config) -> Option<Finding> {
    let error = read_text(&config.data_dir.join(acme::ERROR_FILE)).ok()??;
    let remedy =
        "check the DNS entry, port 80 and the internet connection; `systemctl reload alphorn` tries again";
    (config.tls.acme.enabled && !error.is_empty()).then(|| Finding::problem("acme", error, remedy))
}

/// Reports that the secret of the private authority was not put back after a restore.
pub fn missing_secret(config: &Config) -> Option<Finding> {
    let secret =
        config.tls.authority_secret_file.clone().unwrap_or_else(|| config.data_dir.join("authority.secret"));
    let is_needed = config.tls.cert_file.is_none() && config.data_dir.join("tls/ca.key").exists();
    let found =
        format!("{} is missing, so the private authority cannot renew the certificate", secret.display());
    (is_needed && !secret.exists()).then(|| {
        Finding::warning(CHECK, found, "put your copy there, and restart the server").about("secret")
    })
}

/// Judges the certificates that a URL presents.
pub(super) fn judge(config: &Config, url: &str, presented: &[CertificateDer<'_>]) -> Finding {
    let now = Duration::from_millis(SystemClock.now_ms());
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    roots.add_parsable_certificates(alphorn_egress::organisation_roots());
    let public = verify(roots.clone(), url, presented, now);
    let own = CertificateDer::from_pem_file(config.data_dir.join("tls/ca.pem")).ok();
    let has_authority = own.is_some_and(|authority| roots.add(authority).is_ok());
    let result = if has_authority { verify(roots.clone(), url, presented, now) } else { public.clone() };
    let renew = "renew it; Alphorn uses the new file within a minute";
    match result {
        // Certificates from ACME may be valid for only a few days.
        Ok(()) if !config.tls.acme.enabled && verify(roots.clone(), url, presented, now + SOON).is_err() => {
            Finding::warning(CHECK, "the certificate expires within two weeks", renew)
        }
        Ok(()) if public.is_err() => {
            let found = "the server's own authority issued it, so every device has to trust that once";
            Finding::note(CHECK, found, format!("{url}/certificate explains how"))
        }
        Ok(()) => Finding::good(CHECK, "devices trust it"),
        Err(Error::InvalidCertificate(error)) => match error {
            CertificateError::Expired | CertificateError::ExpiredContext { .. } => {
                Finding::problem(CHECK, "the certificate has expired", renew)
            }
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. } => {
                let remedy = "use a certificate for the host name of `public_base_url`";
                Finding::problem(CHECK, format!("the certificate is not valid for {url}"), remedy)
            }
            CertificateError::UnknownIssuer => {
                let remedy =
                    "add the intermediate certificates to the file, or install the authority on all devices";
                Finding::warning(CHECK, "this machine does not know the authority that issued it", remedy)
            }
            other => {
                Finding::problem(CHECK, format!("browsers refuse it: {other}"), "use another certificate")
            }
        },
        Err(error) => {
            Finding::problem(CHECK, format!("browsers refuse it: {error}"), "use another certificate")
        }
    }
}

/// Returns why a browser could not use the server at a URL.
pub async fn refusal_at(config: &Config, url: &str) -> Option<String> {
    let Ok(answer) = crate::reach::get(url, "/readable").await else {
        return Some("nobody answers there".to_owned());
    };
    // After a promotion or a change in DNS, the public address leads there too. With ACME, each name has its own certificate.
    let public = config.public_base_url.as_deref().filter(|_| !config.tls.acme.enabled);
    let urls = [url]
        .into_iter()
        .chain(public)
        .filter(|other| url.starts_with("https") && other.starts_with("https"));
    urls.map(|url| judge(config, url, &answer.certificates))
        .find(Finding::is_open)
        .map(|finding| finding.found)
}

/// Says how long the presented certificate lasts if nothing can renew it.
pub(super) fn days_left(config: &Config, url: &str, presented: &[CertificateDer<'_>]) -> Option<Finding> {
    let leaf = x509_cert::Certificate::from_der(presented.first()?).ok()?;
    let end = leaf.tbs_certificate().validity().not_after.to_unix_duration();
    let left = end.saturating_sub(Duration::from_millis(SystemClock.now_ms()));
    let (days, remedy) = (
        left.as_secs() / 86_400,
        "use one that lasts longer, or install the private authority on all devices",
    );
    let finding =
        Finding::good_if(left >= SOON, CHECK, format!("the certificate lasts {days} more days"), remedy);

    let mut own = RootCertStore::empty();
    own.add_parsable_certificates(CertificateDer::from_pem_file(config.data_dir.join("tls/ca.pem")).ok());
    let is_private = verify(own, url, presented, Duration::from_millis(SystemClock.now_ms())).is_ok();
    Some(
        finding
            .with("days", days)
            .with("private", is_private)
            .announced(Announcement::Nobody)
            .without_internet(Vec::new()),
    )
}

fn verify(
    roots: RootCertStore,
    url: &str,
    presented: &[CertificateDer<'_>],
    at: Duration,
) -> Result<(), Error> {
    let none = || Error::General("there is none".to_owned());
    let (own, chain) = presented.split_first().ok_or_else(none)?;
    let uri: http::Uri = url.parse().map_err(|_| none())?;
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']).to_owned();
    let name = ServerName::try_from(host).map_err(|_| none())?;
    let provider = Arc::new(alphorn_egress::tls_provider());
    // Without any authority, nothing is trusted.
    let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider)
        .build()
        .map_err(|_| Error::InvalidCertificate(CertificateError::UnknownIssuer))?;
    verifier.verify_server_cert(own, chain, &name, &[], UnixTime::since_unix_epoch(at)).map(drop)
}
