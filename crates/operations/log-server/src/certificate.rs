//! Issues the certificates of the log servers, with an authority that only they trust.

use alphorn_model::cluster_time::EARLIEST_MS;
use alphorn_model::{Clock as _, SystemClock};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};
use time::{Duration, OffsetDateTime};

const AUTHORITY_DAYS: i64 = 20 * 365;
const SERVER_DAYS: i64 = 365;

fn params(name: &str, days: i64) -> CertificateParams {
    let seconds = i64::try_from(SystemClock.now_ms() / 1000).unwrap_or_default();
    let now = OffsetDateTime::from_unix_timestamp(seconds).unwrap_or(OffsetDateTime::UNIX_EPOCH);
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    // The other machines must accept it even if this clock is far ahead or behind.
    let earliest = OffsetDateTime::UNIX_EPOCH + std::time::Duration::from_millis(EARLIEST_MS);
    params.not_before = OffsetDateTime::UNIX_EPOCH;
    params.not_after = now.max(earliest) + Duration::days(days);
    params
}

/// The name is always the same, so that certificates name their issuer correctly.
fn authority_params() -> CertificateParams {
    let mut params = params("Alphorn log servers", AUTHORITY_DAYS);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

/// Creates an authority. Returns its certificate and key in PEM format.
pub(super) fn new_authority() -> Result<(String, String), rcgen::Error> {
    let key = KeyPair::generate()?;
    let certificate = authority_params().self_signed(&key)?;
    Ok((certificate.pem(), key.serialize_pem()))
}

/// Issues a certificate for the log server at an address, and at the one under which a hoster publishes it. Returns it with its key, in PEM format.
pub(super) fn issue(
    authority_key: &str,
    address: &str,
    public: Option<String>,
) -> Result<(String, String), rcgen::Error> {
    let issuer = Issuer::new(authority_params(), KeyPair::from_pem(authority_key)?);
    let mut params = params(address, SERVER_DAYS);
    params.subject_alt_names =
        CertificateParams::new(Vec::from_iter([address.to_owned()].into_iter().chain(public)))?
            .subject_alt_names;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    // Log servers also present it when they connect to each other.
    params.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    params.use_authority_key_identifier_extension = true;
    let key = KeyPair::generate()?;
    Ok((params.signed_by(&key, &issuer)?.pem(), key.serialize_pem()))
}
