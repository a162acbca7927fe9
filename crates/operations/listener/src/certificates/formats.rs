//! Finds certificates and private keys in a file, whatever tool has written it. The content decides, because file
//! extensions and the labels of PEM are often wrong.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use p12_keystore::Pkcs12Archive;
use p12_keystore::error::Error as PfxError;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use x509_cert::der::asn1::AnyRef;
use x509_cert::der::{Decode as _, Reader as _, SliceReader};
use x509_cert::time::Time;
use zeroize::Zeroizing;

const INTEGER: u8 = 0x02;
const BIT_STRING: u8 = 0x03;
const OCTET_STRING: u8 = 0x04;
const OBJECT_ID: u8 = 0x06;
const SEQUENCE: u8 = 0x30;
const FIRST_OPTION: u8 = 0xa0;
/// The first field of a PFX file.
const PFX_VERSION: &[u8] = &[INTEGER, 1, 3];

const NEEDS_PASSWORD: &str = "it is encrypted; put its password into a file, and set `tls.password_file`";
const WRONG_PASSWORD: &str = "the password in `tls.password_file` does not open it";
const UNKNOWN_FORMAT: &str = "expected PEM, DER, PKCS#7 or PFX; it has another format, or is incomplete";

/// A certificate, with the encoded fields that determine its place in a chain.
pub(super) struct Certificate {
    pub(super) der: CertificateDer<'static>,
    pub(super) issuer: Vec<u8>,
    pub(super) subject: Vec<u8>,
    pub(super) public_key: Vec<u8>,
    pub(super) expires_s: u64,
}

impl Certificate {
    /// Reads only these fields, because private authorities break rules that a complete parser insists on.
    fn parse(der: &[u8]) -> Option<Self> {
        let signed = fields(fields(der).first()?);
        let has_version = signed.first()?.starts_with(&[FIRST_OPTION]);
        let [_, _, issuer, validity, subject, public_key, ..] = signed.get(usize::from(has_version)..)?
        else {
            return None;
        };
        let expires = Time::from_der(fields(validity).get(1)?);
        Some(Self {
            der: der.to_vec().into(),
            issuer: issuer.to_vec(),
            subject: subject.to_vec(),
            public_key: public_key.to_vec(),
            expires_s: expires.map_or(0, |time| time.to_unix_duration().as_secs()),
        })
    }
}

/// What a file contains.
#[derive(Default)]
pub(super) struct Contents {
    pub(super) certificates: Vec<Certificate>,
    pub(super) keys: Vec<PrivateKeyDer<'static>>,
}

impl Contents {
    /// Reads a file. The error completes a sentence about it.
    pub(super) fn parse(bytes: &[u8], password: Option<&str>) -> Result<Self, String> {
        let (mut contents, text) = (Self::default(), decode_text(bytes));
        if text.contains("-----BEGIN ") {
            contents.add_pem(&text, password)?;
        } else if !text.trim().is_empty() {
            contents.add_der(decode_base64(&text).as_deref().map_or(bytes, Vec::as_slice), password)?;
        }
        Ok(contents)
    }

    /// Does not rely on line breaks, which get lost when files are joined or pasted.
    fn add_pem(&mut self, text: &str, password: Option<&str>) -> Result<(), String> {
        let mut has_request = false;
        for block in text.split("-----BEGIN ").skip(1) {
            let (label, rest) = block.split_once("-----").unwrap_or_default();
            has_request |= label.ends_with("REQUEST");
            if !["CERTIFICATE", "PRIVATE KEY", "PKCS7", "PKCS12"].iter().any(|kind| label.ends_with(kind)) {
                continue;
            }
            if rest.contains("Proc-Type:") {
                return Err("the key has OpenSSL's old encryption; convert it with `openssl pkey`".to_owned());
            }
            let der = rest.split_once("-----END ").and_then(|(body, _)| decode_base64(body));
            let der = der.ok_or("a block that starts with BEGIN is incomplete or damaged")?;
            self.add_der(&der, password)?;
        }
        if has_request && self.certificates.is_empty() && self.keys.is_empty() {
            return Err("it is a signing request; use the certificate that was issued for it".to_owned());
        }
        Ok(())
    }

    fn add_der(&mut self, bytes: &[u8], password: Option<&str>) -> Result<(), String> {
        // A sequence of indefinite length, for which the reader of PFX names the remedy.
        if bytes.strip_prefix(&[SEQUENCE, 0x80]).is_some_and(|rest| rest.starts_with(PFX_VERSION)) {
            return self.add_pfx(bytes, password);
        }
        let values = split(bytes);
        if values.is_empty() {
            return Err(UNKNOWN_FORMAT.to_owned());
        }
        for (index, der) in values.into_iter().enumerate() {
            let parts = fields(der);
            let tags: Vec<u8> = parts.iter().filter_map(|part| part.first().copied()).collect();
            match (tags.as_slice(), parts.as_slice()) {
                ([SEQUENCE, SEQUENCE, BIT_STRING], _) => self.add_certificate(der)?,
                // OpenSSL's trust settings can follow a certificate.
                _ if index > 0 => {}
                ([INTEGER, SEQUENCE, ..], [PFX_VERSION, ..]) => self.add_pfx(der, password)?,
                ([INTEGER, ..], _) => self.add_key(der)?,
                ([OBJECT_ID, FIRST_OPTION], [_, content]) => self.add_pkcs7(content)?,
                ([SEQUENCE, OCTET_STRING], [scheme, key]) => self.add_encrypted_key(scheme, key, password)?,
                _ => return Err(UNKNOWN_FORMAT.to_owned()),
            }
        }
        Ok(())
    }

    fn add_certificate(&mut self, der: &[u8]) -> Result<(), String> {
        let certificate = Certificate::parse(der).ok_or("it is damaged, or a signing request")?;
        self.certificates.push(certificate);
        Ok(())
    }

    fn add_key(&mut self, der: &[u8]) -> Result<(), String> {
        self.keys.push(PrivateKeyDer::try_from(der).map_err(|_| UNKNOWN_FORMAT)?.clone_key());
        Ok(())
    }

    fn add_pkcs7(&mut self, content: &[u8]) -> Result<(), String> {
        let signed = fields(fields(content).first().ok_or(UNKNOWN_FORMAT)?);
        let lists = signed.into_iter().filter(|field| field.starts_with(&[FIRST_OPTION]));
        lists.flat_map(fields).try_for_each(|der| self.add_certificate(der))
    }

    fn add_encrypted_key(&mut self, scheme: &[u8], key: &[u8], password: Option<&str>) -> Result<(), String> {
        let password = password.ok_or(NEEDS_PASSWORD)?;
        let scheme = pkcs5::EncryptionScheme::try_from(scheme).ok().filter(|scheme| scheme.pbes2().is_some());
        let scheme = scheme.ok_or("the key's encryption is not supported; convert it with `openssl pkey`")?;
        let encrypted = AnyRef::from_der(key).map_err(|_| UNKNOWN_FORMAT)?.value();
        let key = Zeroizing::new(scheme.decrypt(password, encrypted).map_err(|_| WRONG_PASSWORD)?);
        self.add_key(&key).map_err(|_| WRONG_PASSWORD.to_owned())
    }

    fn add_pfx(&mut self, der: &[u8], password: Option<&str>) -> Result<(), String> {
        let archive = Pkcs12Archive::from_pkcs12(der, password.unwrap_or_default());
        let archive = archive.map_err(|error| match error {
            PfxError::MacError(_) => password.map_or(NEEDS_PASSWORD, |_| WRONG_PASSWORD).to_owned(),
            _ => format!("this PFX file cannot be read ({error}); convert it with `openssl pkcs12 -nodes`"),
        })?;
        archive.keys.iter().try_for_each(|bag| self.add_key(bag.key.as_der()))?;
        archive.certs.iter().try_for_each(|bag| self.add_certificate(bag.cert.as_der()))
    }
}

/// Returns the complete DER values at the start of some bytes.
fn split(bytes: &[u8]) -> Vec<&[u8]> {
    let Ok(mut reader) = SliceReader::new(bytes) else { return Vec::new() };
    std::iter::from_fn(|| reader.tlv_bytes().ok()).collect()
}

/// Returns the values that a DER value consists of.
fn fields(der: &[u8]) -> Vec<&[u8]> {
    AnyRef::from_der(der).map(|value| split(value.value())).unwrap_or_default()
}

fn decode_base64(text: &str) -> Option<Zeroizing<Vec<u8>>> {
    let text = Zeroizing::new(text.split_whitespace().collect::<String>());
    STANDARD.decode(text.as_bytes()).ok().map(Zeroizing::new)
}

/// Decodes UTF-8, or the UTF-16 that PowerShell writes.
pub(super) fn decode_text(bytes: &[u8]) -> Zeroizing<String> {
    Zeroizing::new(match bytes {
        [0xff, 0xfe, rest @ ..] => {
            let units = rest.as_chunks().0.iter().map(|pair| u16::from_le_bytes(*pair));
            char::decode_utf16(units).map(|letter| letter.unwrap_or(char::REPLACEMENT_CHARACTER)).collect()
        }
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => String::from_utf8_lossy(rest).into_owned(),
    })
}
