//! Certificates load in every usual order and form. OpenSSL has made the samples, whose keys protect nothing.

use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rcgen::{CertificateParams, KeyPair, date_time_ymd};

use super::{Files, combine};

const ROOT: &str = include_str!("../samples/root.pem");
const INTERMEDIATE: &str = include_str!("../samples/intermediate.pem");
const INTERMEDIATE_KEY: &str = include_str!("../samples/intermediate-sec1.pem");
const SERVER: &str = include_str!("../samples/server.pem");
const KEY: &str = include_str!("../samples/server-pkcs1.pem");
const ENCRYPTED_KEY: &str = include_str!("../samples/server-encrypted.pem");
const PKCS7: &str = include_str!("../samples/chain-pkcs7.pem");
const PFX: &str = include_str!("../samples/pfx-aes.txt");
const LEGACY_PFX: &str = include_str!("../samples/pfx-legacy.txt");
const PASSWORD: &str = "Grüezi";

fn der(text: &str) -> Vec<u8> {
    STANDARD.decode(text.lines().filter(|line| !line.starts_with('-')).collect::<String>()).unwrap()
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// Returns the chain or the refusal. An empty key stands for no file.
fn load(cert: &[u8], key: &[u8], password: Option<&str>) -> Result<Vec<Vec<u8>>, String> {
    let key = (!key.is_empty()).then_some((Path::new("b.key"), key));
    let certified = combine((Path::new("a.crt"), cert), key, password).map_err(|error| error.to_string())?;
    Ok(certified.cert.iter().map(|certificate| certificate.to_vec()).collect())
}

#[test]
fn every_order_and_form_gives_the_same_chain() {
    let all = [ROOT, SERVER, INTERMEDIATE].concat();
    let bag = "Bag Attributes\n    localKeyID: 01 00\nsubject=CN = chat.example\n";
    let cases: Vec<(Vec<u8>, Vec<u8>)> = vec![
        ([SERVER, INTERMEDIATE, ROOT].concat().into(), KEY.into()),
        ([ROOT, INTERMEDIATE, SERVER].concat().into(), KEY.into()),
        ([SERVER, ROOT, SERVER, INTERMEDIATE, ROOT].concat().into(), KEY.into()),
        ([ROOT, KEY, SERVER, INTERMEDIATE, INTERMEDIATE_KEY].concat().into(), Vec::new()),
        (KEY.into(), all.clone().into()),
        ([bag, SERVER, bag, ROOT, bag, INTERMEDIATE].concat().into(), [bag, KEY].concat().into()),
        (format!("\u{feff}{}", all.replace('\n', "\r\n")).into(), format!("\u{feff}{KEY}").into()),
        (all.replace('\n', "").into(), KEY.replace('\n', "\n  ").into()),
        (utf16(&all), utf16(KEY)),
        ([ROOT, SERVER, INTERMEDIATE].map(der).concat(), der(KEY)),
        (PKCS7.into(), ENCRYPTED_KEY.into()),
        (der(PKCS7), der(ENCRYPTED_KEY)),
        (PKCS7.replace("PKCS7", "CERTIFICATE").into(), KEY.into()),
        (der(PFX), Vec::new()),
        (der(LEGACY_PFX), der(LEGACY_PFX)),
        (PFX.into(), Vec::new()),
    ];
    let expected = Ok([SERVER, INTERMEDIATE, ROOT].map(der).to_vec());
    for (index, (cert, key)) in cases.iter().enumerate() {
        assert_eq!(load(cert, key, Some(PASSWORD)), expected, "case {index}");
    }
    assert_eq!(load(&der(INTERMEDIATE), &der(INTERMEDIATE_KEY), None), Ok(vec![der(INTERMEDIATE)]));
}

#[test]
fn the_renewed_certificate_of_a_key_is_used() {
    let key = KeyPair::generate().unwrap();
    let [old, new] = [2030, 2031].map(|year| {
        let mut parameters = CertificateParams::new(["chat.example".to_owned()]).unwrap();
        parameters.not_after = date_time_ymd(year, 1, 1);
        parameters.self_signed(&key).unwrap().pem()
    });
    for both in [format!("{old}{new}"), format!("{new}{old}")] {
        assert_eq!(load(both.as_bytes(), key.serialize_pem().as_bytes(), None), Ok(vec![der(&new)]));
    }
}

#[test]
fn refusals_name_the_file_and_the_cause() {
    let request = SERVER.replace("CERTIFICATE", "CERTIFICATE REQUEST");
    let old = KEY.replacen("-----\n", "-----\nProc-Type: 4,ENCRYPTED\n", 1);
    for (cert, key, password, file, cause) in [
        (SERVER, INTERMEDIATE_KEY, None, "b.key", "belongs to none of the certificates in a.crt"),
        (SERVER, "", None, "a.crt", "set `tls.key_file`"),
        (SERVER, SERVER, None, "b.key", "private key: it contains none"),
        (KEY, KEY, None, "a.crt", "only a private key"),
        (&request, KEY, None, "a.crt", "signing request"),
        (&SERVER[..300], KEY, None, "a.crt", "incomplete"),
        ("<html>Not found</html>", KEY, None, "a.crt", "expected PEM, DER"),
        (SERVER, &old, None, "b.key", "openssl pkey"),
        (SERVER, ENCRYPTED_KEY, None, "b.key", "set `tls.password_file`"),
        (SERVER, ENCRYPTED_KEY, Some("wrong"), "b.key", "does not open it"),
        (PFX, "", None, "a.crt", "set `tls.password_file`"),
        (LEGACY_PFX, "", Some("wrong"), "a.crt", "does not open it"),
    ] {
        let refusal = load(cert.as_bytes(), key.as_bytes(), password).unwrap_err();
        assert!(refusal.starts_with(file) && refusal.contains(cause), "{cause}: {refusal}");
    }
}

#[test]
fn the_password_is_read_as_editors_and_shells_write_it() {
    let folder = tempfile::tempdir().unwrap();
    let (cert, password) = (folder.path().join("a.pfx"), folder.path().join("password"));
    std::fs::write(&cert, der(PFX)).unwrap();
    let files = Files { cert, key: None, password: Some(password.clone()) };
    let line = format!("{PASSWORD}\r\n");
    for content in [PASSWORD.into(), format!("\u{feff}{line}").into(), utf16(&line)] {
        std::fs::write(&password, content).unwrap();
        assert_eq!(files.load().unwrap().cert.len(), 3);
    }
}
