//! The certificate of this machine's log server, which the machine renews itself.

use std::path::{Path, PathBuf};
use std::time::Duration;

use alphorn_host::data_dir::{read_text, write_file};
use alphorn_model::{Clock as _, SystemClock};

use crate::certificate::issue;
use crate::files::{LocalCluster, path};

/// Certificates are valid for a year.
const RENEW_AFTER: Duration = Duration::from_secs(270 * 24 * 60 * 60);

/// The path of the certificate, followed by that of the authority.
pub(super) fn certificate(data_dir: &Path) -> PathBuf {
    path(data_dir, "server.pem")
}

/// The path of its private key.
pub(super) fn key(data_dir: &Path) -> PathBuf {
    path(data_dir, "server.key")
}

/// Issues a certificate for this machine, if it has none or an old one. Returns true if it did.
pub(super) fn renew_if_due(data_dir: &Path, cluster: &LocalCluster) -> anyhow::Result<bool> {
    let (certificate_file, key_file) = (certificate(data_dir), key(data_dir));
    let credentials = &cluster.credentials;
    // A machine can belong to another cluster than before.
    let is_own =
        read_text(&certificate_file)?.is_some_and(|chain| chain.ends_with(&credentials.authority_pem));
    let is_due = !is_own || !is_recent(&certificate_file) || !key_file.exists();
    let Some(own) = cluster.own().filter(|_| is_due) else { return Ok(false) };
    let public =
        cluster.site.as_ref().and_then(|site| site.dialled_at).filter(|public| *public != own.address);
    let (certificate, key) =
        issue(&credentials.authority_key, &own.address.to_string(), public.map(|public| public.to_string()))?;
    // A joining machine only knows the fingerprint of the authority.
    let chain = format!("{certificate}{}", credentials.authority_pem);
    write_file(&key_file, key.as_bytes(), 0o600)?;
    write_file(&certificate_file, chain.as_bytes(), 0o600)?;
    Ok(true)
}

fn is_recent(certificate: &Path) -> bool {
    let modified = std::fs::metadata(certificate).and_then(|metadata| metadata.modified()).ok();
    let written = modified.and_then(|time| time.duration_since(std::time::UNIX_EPOCH).ok());
    let now = Duration::from_millis(SystemClock.now_ms());
    written.is_some_and(|written| now.saturating_sub(written) < RENEW_AFTER)
}
