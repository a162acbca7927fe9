//! Signatures of reports. The last line of a file contains an Ed25519 signature of all bytes before it.

use alphorn_alerts::link::LinkKey;
use alphorn_model::Refusal;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use ring::signature::{ED25519, Ed25519KeyPair, KeyPair as _, UnparsedPublicKey};

/// What precedes an Ed25519 key in the format of RFC 8410, which other tools read.
const KEY_PREFIX: &str = "MCowBQYDK2VwAyEA";

/// The key that signs reports, and nothing else.
pub struct ReportKey(Ed25519KeyPair);

impl ReportKey {
    /// Derives the key, which is the same on all nodes.
    ///
    /// # Errors
    /// If the cryptographic library refuses the seed.
    pub fn new(key: &LinkKey) -> Result<Self, Refusal> {
        Ed25519KeyPair::from_seed_unchecked(&key.report_seed())
            .map(Self)
            .map_err(|error| Refusal::caused_by(&error))
    }

    /// The public key, in Base64.
    #[must_use]
    pub fn public(&self) -> String {
        format!("{KEY_PREFIX}{}", STANDARD.encode(self.0.public_key()))
    }

    /// Completes a report with its last line.
    #[must_use]
    pub fn sign(&self, report: &str) -> String {
        let (before, after) = last_line(report);
        format!("{report}{before}{}{after}", STANDARD.encode(self.0.sign(report.as_bytes())))
    }
}

/// What surrounds the signature in HTML, JSON and CSV. The signed part decides it, so nothing can be added there.
fn last_line(report: &str) -> (&'static str, &'static str) {
    match report.chars().next() {
        Some('<') => ("<!-- ed25519:", " -->\n"),
        Some('{') => (",\"signature\": \"ed25519:", "\"}\n"),
        _ => ("signature,,,ed25519:", ",,\r\n"),
    }
}

/// Returns true if a file is a report that was signed with this public key, and not changed since.
#[must_use]
pub fn verify_report(file: &[u8], public_key: &str) -> bool {
    let verify = || {
        let file = std::str::from_utf8(file).ok()?;
        let (before, after) = last_line(file);
        let (report, signature) = file.strip_suffix(after)?.rsplit_once(before)?;
        let key = STANDARD.decode(public_key.strip_prefix(KEY_PREFIX)?).ok()?;
        UnparsedPublicKey::new(&ED25519, key)
            .verify(report.as_bytes(), &STANDARD.decode(signature).ok()?)
            .ok()
    };
    verify().is_some()
}
