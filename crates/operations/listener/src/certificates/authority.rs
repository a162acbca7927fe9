//! A private certificate authority, for networks without access to a public one.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use alphorn_config::{Config, domain_of};
use alphorn_host::addresses::outward_addresses;
use alphorn_host::data_dir::{DataDir, make_private_folder, read_text, write_file};
use alphorn_model::{Clock, OwnedServerName, ServerName, TimestampMs};
use alphorn_model::{DAY_MS, cluster_time::EARLIEST_MS};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose,
};
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;
use zeroize::Zeroizing;

use crate::certificates::CertificateError;
use crate::certificates::authority_key::KeyFile;
use crate::certificates::constraints::Constraints;

const AUTHORITY_DAYS: u64 = 20 * 365;
/// Apple's systems refuse server certificates that are valid for longer than 398 days.
const SERVER_DAYS: u64 = 397;
const RENEW_BEFORE_DAYS: u64 = 60;
/// If the key cannot be decrypted, the authority is replaced this many days before the server's certificate expires.
const LAST_DAYS: u64 = 7;
/// The file with the names that the authority may certify.
const CONSTRAINTS_FILE: &str = "ca.json";
/// Certificates are valid from some days before their creation, because clocks in closed networks may be wrong.
const BACKDATE_DAYS: u64 = 2;

/// The authority, and the server certificate that it issued.
pub(super) struct Authority {
    folder: PathBuf,
    name: OwnedServerName,
    fixed_names: BTreeSet<String>,
    certificate_pem: String,
    /// `None` if the secret that decrypts it is missing.
    key_pem: Option<Zeroizing<String>>,
    /// The names that it may certify. `None` if an older version created it without constraints.
    constraints: Option<Constraints>,
    clock: Arc<dyn Clock>,
}

/// Data about the server's certificate, so that it need not be parsed.
#[derive(Serialize, Deserialize)]
struct ServerCertificate {
    names: BTreeSet<String>,
    not_after_ms: TimestampMs,
}

impl Authority {
    /// Loads or creates the authority, and issues a server certificate if necessary.
    pub(super) fn prepare(
        config: &Config,
        data: &DataDir,
        name: &ServerName,
        host_name: &str,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, CertificateError> {
        let folder = data.path("tls");
        make_private_folder(&folder)?;
        let key = KeyFile::new(config, data, folder.join("ca.key"));
        let (kept, key_pem) = (read_text(&folder.join("ca.pem"))?, key.read()?);
        let (certificate_pem, key_pem, constraints): (_, _, Option<Constraints>) = match kept {
            Some(certificate) if key_pem.is_some() || has_time(&folder, clock.now_ms())? => {
                let bounds = read_text(&folder.join(CONSTRAINTS_FILE))?;
                let bounds = bounds.and_then(|text| serde_json::from_str(&text).ok());
                (certificate, key_pem, bounds)
            }
            kept => {
                if kept.is_some() {
                    tracing::warn!(
                        secret = %key.secret_file().display(),
                        "the private authority's key does not open without its secret, and the server's certificate \
                         ends: another authority is made, and devices have to trust that one"
                    );
                }
                let names = fixed_names(config, name, host_name);
                let (certificate, pem, bounds) = make(&folder, &key, name, &names, clock.now_ms())?;
                (certificate, Some(pem), Some(bounds))
            }
        };
        // Nobody has asked for the machine's own name, and the authority may come from another machine.
        let is_permitted = constraints.as_ref().is_none_or(|constraints| constraints.permit(host_name));
        let fixed_names = fixed_names(config, name, if is_permitted { host_name } else { "" });
        let authority =
            Self { folder, name: name.to_owned(), fixed_names, certificate_pem, key_pem, constraints, clock };
        authority.warn_about_weaknesses(key.secret_file());
        authority.renew_if_due()?;
        Ok(authority)
    }

    fn warn_about_weaknesses(&self, secret: &Path) {
        if self.key_pem.is_none() {
            tracing::warn!(
                secret = %secret.display(),
                "the private authority's key does not open: its secret is in no backup. The server's certificate is good \
                 until it ends; put the secret back before, or remove tls/ca.pem to have another authority made"
            );
        }
        if self.constraints.is_none() {
            tracing::warn!(
                "the private authority was made by an older version and could certify any name: to have another one made, \
                 which devices then have to trust, remove tls/ca.pem from the data folder and start again"
            );
        }
    }

    /// Returns the names for the server's certificate that the authority may certify.
    fn names(&self) -> BTreeSet<String> {
        let permit =
            |name: &str| self.constraints.as_ref().is_none_or(|constraints| constraints.permit(name));
        // Only private addresses are always included. Others can change, and are only useful in networks without DNS.
        let outward = outward_addresses().into_iter().map(|ip| ip.to_string()).filter(|ip| permit(ip));
        let mut names = self.fixed_names.clone();
        names.retain(|name| {
            let permitted = permit(name);
            if !permitted {
                tracing::warn!(
                    name,
                    "the private authority may not certify this name: to have another one made, which devices then have \
                     to trust, remove tls/ca.pem from the data folder and start again"
                );
            }
            permitted
        });
        names.extend(outward);
        names
    }

    /// The certificate that devices must trust.
    pub(super) fn certificate_pem(&self) -> &str {
        &self.certificate_pem
    }

    /// The paths of the server's certificate and key.
    pub(super) fn server_files(&self) -> (PathBuf, PathBuf) {
        (self.folder.join("server.pem"), self.folder.join("server.key"))
    }

    /// Issues a new server certificate if there is none, if it expires soon, or if a name is missing. Returns true if
    /// it did.
    pub(super) fn renew_if_due(&self) -> Result<bool, CertificateError> {
        let (cert_path, key_path) = self.server_files();
        let about_path = self.folder.join("server.json");
        let issued: Option<ServerCertificate> =
            read_text(&about_path)?.and_then(|text| serde_json::from_str(&text).ok());
        let (names, now) = (self.names(), self.clock.now_ms());
        let good = issued.as_ref().is_some_and(|issued| {
            // It was issued while the clock was ahead, unless the clock is obviously behind now.
            let is_not_yet_valid =
                issued.not_after_ms > now + (SERVER_DAYS + BACKDATE_DAYS) * DAY_MS && now >= EARLIEST_MS;
            names.is_subset(&issued.names)
                && !is_not_yet_valid
                && issued.not_after_ms > now + RENEW_BEFORE_DAYS * DAY_MS
        });
        if good && cert_path.exists() && key_path.exists() {
            return Ok(false);
        }
        // Without the key, the existing certificate stays in use.
        let Some(authority_key) = &self.key_pem else { return Ok(false) };
        let key = match read_text(&key_path)?.and_then(|pem| KeyPair::from_pem(&pem).ok()) {
            Some(key) => key,
            None => KeyPair::generate()?,
        };
        let not_after_ms = now + SERVER_DAYS * DAY_MS;
        let mut params = CertificateParams::new(names.iter().cloned().collect::<Vec<_>>())?;
        params.distinguished_name = common_name(self.name.host());
        params.not_before = date(now.saturating_sub(BACKDATE_DAYS * DAY_MS));
        params.not_after = date(not_after_ms - BACKDATE_DAYS * DAY_MS);
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        params.use_authority_key_identifier_extension = true;
        let issuer = Issuer::new(authority_params(&self.name, now), KeyPair::from_pem(authority_key)?);
        let chain = format!("{}{}", params.signed_by(&key, &issuer)?.pem(), self.certificate_pem);
        write_file(&key_path, key.serialize_pem().as_bytes(), 0o600)?;
        write_file(&cert_path, chain.as_bytes(), 0o644)?;
        let about = ServerCertificate { names, not_after_ms };
        let about = serde_json::to_vec(&about).unwrap_or_default();
        write_file(&about_path, &about, 0o600)?;
        Ok(true)
    }
}

/// Creates a new authority.
fn make(
    folder: &Path,
    key_file: &KeyFile,
    name: &ServerName,
    names: &BTreeSet<String>,
    now: TimestampMs,
) -> Result<(String, Zeroizing<String>, Constraints), CertificateError> {
    let mut names = names.clone();
    names.extend(outward_addresses().iter().map(IpAddr::to_string));
    let constraints = Constraints::covering(&names);
    let mut params = authority_params(name, now);
    params.name_constraints = Some(constraints.extension());
    let key = KeyPair::generate()?;
    let certificate = params.self_signed(&key)?.pem();
    let pem = Zeroizing::new(key.serialize_pem());
    // The certificate from the previous authority is no longer useful.
    let about = folder.join("server.json");
    if about.exists() {
        write_file(&about, b"", 0o600)?;
    }
    // The key is written first. Otherwise devices could start to trust an authority without a key.
    key_file.write(&pem)?;
    write_file(&folder.join(CONSTRAINTS_FILE), &serde_json::to_vec(&constraints).unwrap_or_default(), 0o600)?;
    write_file(&folder.join("ca.pem"), certificate.as_bytes(), 0o644)?;
    Ok((certificate, pem, constraints))
}

/// Returns true if the server's certificate does not expire soon.
fn has_time(folder: &Path, now: TimestampMs) -> Result<bool, CertificateError> {
    let issued = read_text(&folder.join("server.json"))?;
    let issued: Option<ServerCertificate> = issued.and_then(|text| serde_json::from_str(&text).ok());
    Ok(issued.is_some_and(|issued| issued.not_after_ms > now + LAST_DAYS * DAY_MS))
}

/// Returns the parameters of the authority. They are always the same, so that the issuer's name matches.
fn authority_params(name: &ServerName, now: TimestampMs) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = common_name(&format!("Alphorn authority of {}", name.host()));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    // It cannot be renewed, so it must be valid even if the clock is wrong now.
    params.not_before = date(now.saturating_sub(BACKDATE_DAYS * DAY_MS).min(EARLIEST_MS));
    params.not_after = date(now.max(EARLIEST_MS) + AUTHORITY_DAYS * DAY_MS);
    params
}

fn common_name(text: &str) -> DistinguishedName {
    let mut name = DistinguishedName::new();
    // A common name has at most 64 characters. Clients only check the alternative names.
    name.push(DnType::CommonName, text.chars().take(64).collect::<String>());
    name
}

fn date(ms: TimestampMs) -> OffsetDateTime {
    let seconds = i64::try_from(ms / 1000).unwrap_or(i64::MAX);
    OffsetDateTime::from_unix_timestamp(seconds).unwrap_or(OffsetDateTime::UNIX_EPOCH)
}

fn fixed_names(config: &Config, name: &ServerName, host_name: &str) -> BTreeSet<String> {
    let mut names: BTreeSet<String> =
        ["localhost", "127.0.0.1", "::1"].into_iter().map(str::to_owned).collect();
    names.insert(name.host().trim_matches(['[', ']']).to_owned());
    names.insert(host_name.to_owned());
    names.extend(config.tls.extra_names.iter().chain(&config.tls.acme.extra_names).cloned());
    names.extend(config.cluster.node_url.as_deref().and_then(domain_of));
    let public = config.public_base_url.as_ref().and_then(|url| url.parse::<http::Uri>().ok());
    names.extend(public.and_then(|uri| uri.host().map(|host| host.trim_matches(['[', ']']).to_owned())));
    let addresses =
        config.listeners.iter().filter_map(|listener| listener.address.parse::<SocketAddr>().ok());
    names.extend(
        addresses.filter(|address| !address.ip().is_unspecified()).map(|address| address.ip().to_string()),
    );
    names.retain(|name| !name.is_empty());
    names
}
