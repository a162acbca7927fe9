//! Passwords, tokens and hashes. Like a browser, the demo sends the server a derived secret instead of a password
//! (`docs/decisions/0131-the-server-receives-a-derived-secret.md`). Otherwise the visitor would be asked to change hers.

use alphorn_model::{SystemEntropy, secret};
use anyhow::{Result, anyhow};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use ring::{digest, hkdf, pbkdf2};

const TOKEN_CHARS: usize = 32;
const PASSWORD_CHARS: usize = 12;
const KEY_BYTES: usize = 32;
const SALT_DIGITS: usize = 32;
const DIGEST_ROUNDS: u32 = 100_000;
const KEY_ROUNDS: u32 = 600_000;

pub(crate) fn token() -> String {
    secret::alphanumeric(&SystemEntropy, TOKEN_CHARS)
}

pub(crate) fn password() -> String {
    secret::uppercase(&SystemEntropy, PASSWORD_CHARS).to_lowercase()
}

pub(crate) fn sha256(text: &str) -> String {
    hex::encode(digest::digest(&digest::SHA256, text.as_bytes()))
}

/// A sign-in secret without a password, which saves the time to derive it.
pub(crate) fn random_sign_in() -> String {
    format!("$alphorn1${}${}", salt(), STANDARD.encode(token()))
}

pub(crate) fn derive_sign_in(password: &str) -> Result<String> {
    let salt = salt();
    let digest = stretch(pbkdf2::PBKDF2_HMAC_SHA512, DIGEST_ROUNDS, "io.alphorn.keyring", password)?;
    let key = stretch(pbkdf2::PBKDF2_HMAC_SHA256, KEY_ROUNDS, &salt, &STANDARD.encode(digest))?;

    let mut secret = [0; KEY_BYTES];
    hkdf::Salt::new(hkdf::HKDF_SHA256, &[])
        .extract(&key)
        .expand(&[b"io.alphorn.sign-in"], hkdf::HKDF_SHA256)
        .and_then(|output| output.fill(&mut secret))
        .map_err(|_| anyhow!("cannot derive the sign-in secret"))?;
    Ok(format!("$alphorn1${salt}${}", STANDARD.encode(secret)))
}

fn salt() -> String {
    sha256(&token())[..SALT_DIGITS].to_owned()
}

fn stretch(algorithm: pbkdf2::Algorithm, rounds: u32, salt: &str, text: &str) -> Result<[u8; KEY_BYTES]> {
    let mut key = [0; KEY_BYTES];
    pbkdf2::derive(algorithm, rounds.try_into()?, salt.as_bytes(), text.as_bytes(), &mut key);
    Ok(key)
}
