//! Cryptography for str0m: media is encrypted with `ring`, which the rest of the program uses as well. DTLS handshakes
//! and the older cipher of SRTP, which `ring` lacks, use RustCrypto. This way, no C code has to be compiled.

use std::time::Instant;

use aes::cipher::{BlockCipherEncrypt as _, KeyInit as _, KeyIvInit as _, StreamCipher as _};
use aes::{Aes128, Aes256};
use ring::aead::{AES_128_GCM, AES_256_GCM, Aad, Algorithm, LessSafeKey, Nonce, Tag, UnboundKey};
use ring::{digest, hmac};
use str0m::crypto::dtls::{
    DtlsCert, DtlsImplError, DtlsInstance, DtlsOutput, DtlsProvider, DtlsVersion, ProtocolVersion,
};
use str0m::crypto::{
    AeadAes128GcmCipher, AeadAes256GcmCipher, Aes128CmSha1_80Cipher, CryptoError, CryptoProvider,
    Sha1HmacProvider, Sha1Provider, Sha256Provider, SrtpProvider, SupportedAeadAes128Gcm,
    SupportedAeadAes256Gcm, SupportedAes128CmSha1_80,
};

/// Length of the tag that AES-GCM appends.
const TAG_BYTES: usize = 16;

/// The implementation of str0m's cryptography.
#[derive(Debug)]
struct Crypto;

/// Returns the provider for [`str0m::RtcConfig::set_crypto_provider`].
#[must_use]
pub const fn provider() -> CryptoProvider {
    CryptoProvider {
        srtp_provider: &Crypto,
        sha1_hmac_provider: &Crypto,
        sha1_provider: &Crypto,
        sha256_provider: &Crypto,
        dtls_provider: &Crypto,
    }
}

impl Sha1HmacProvider for Crypto {
    fn sha1_hmac(&self, key: &[u8], payloads: &[&[u8]]) -> [u8; 20] {
        let mut context = hmac::Context::with_key(&hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key));
        for payload in payloads {
            context.update(payload);
        }
        copy(context.sign().as_ref())
    }
}

impl Sha1Provider for Crypto {
    fn sha1(&self, data: &[u8]) -> [u8; 20] {
        copy(digest::digest(&digest::SHA1_FOR_LEGACY_USE_ONLY, data).as_ref())
    }
}

impl Sha256Provider for Crypto {
    fn sha256(&self, data: &[u8]) -> [u8; 32] {
        copy(digest::digest(&digest::SHA256, data).as_ref())
    }
}

fn copy<const N: usize>(bytes: &[u8]) -> [u8; N] {
    let mut copy = [0; N];
    for (to, from) in copy.iter_mut().zip(bytes) {
        *to = *from;
    }
    copy
}

impl SrtpProvider for Crypto {
    fn aes_128_cm_sha1_80(&self) -> &'static dyn SupportedAes128CmSha1_80 {
        &Self
    }

    fn aead_aes_128_gcm(&self) -> &'static dyn SupportedAeadAes128Gcm {
        &Self
    }

    fn aead_aes_256_gcm(&self) -> &'static dyn SupportedAeadAes256Gcm {
        &Self
    }

    // For the derivation of keys, str0m expects one block and its PKCS #7 padding.
    fn srtp_aes_128_ecb_round(&self, key: &[u8], input: &[u8], output: &mut [u8]) {
        let cipher = Aes128::new(&copy::<16>(key).into());
        for (block, output) in [copy::<16>(input), [16; 16]].into_iter().zip(output.as_chunks_mut::<16>().0) {
            let mut block = block.into();
            cipher.encrypt_block(&mut block);
            output.copy_from_slice(&block);
        }
    }

    fn srtp_aes_256_ecb_round(&self, key: &[u8], input: &[u8], output: &mut [u8]) {
        let cipher = Aes256::new(&copy::<32>(key).into());
        for (block, output) in [copy::<16>(input), [16; 16]].into_iter().zip(output.as_chunks_mut::<16>().0) {
            let mut block = block.into();
            cipher.encrypt_block(&mut block);
            output.copy_from_slice(&block);
        }
    }
}

impl SupportedAes128CmSha1_80 for Crypto {
    fn create_cipher(&self, key: [u8; 16], _encrypt: bool) -> Box<dyn Aes128CmSha1_80Cipher> {
        Box::new(CounterMode(key))
    }
}

/// AES in counter mode.
struct CounterMode([u8; 16]);

impl std::fmt::Debug for CounterMode {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("CounterMode")
    }
}

impl Aes128CmSha1_80Cipher for CounterMode {
    fn encrypt(&mut self, iv: &[u8; 16], input: &[u8], output: &mut [u8]) -> Result<(), CryptoError> {
        let output = output.get_mut(..input.len()).ok_or_else(too_short)?;
        output.copy_from_slice(input);
        ctr::Ctr128BE::<Aes128>::new(&self.0.into(), &(*iv).into()).apply_keystream(output);
        Ok(())
    }

    fn decrypt(&mut self, iv: &[u8; 16], input: &[u8], output: &mut [u8]) -> Result<(), CryptoError> {
        self.encrypt(iv, input, output)
    }
}

impl SupportedAeadAes128Gcm for Crypto {
    fn create_cipher(&self, key: [u8; 16], _encrypt: bool) -> Box<dyn AeadAes128GcmCipher> {
        Box::new(Gcm::new(&AES_128_GCM, &key))
    }
}

impl SupportedAeadAes256Gcm for Crypto {
    fn create_cipher(&self, key: [u8; 32], _encrypt: bool) -> Box<dyn AeadAes256GcmCipher> {
        Box::new(Gcm::new(&AES_256_GCM, &key))
    }
}

/// AES-GCM. The key is `None` only if its length is wrong, which the callers' types exclude.
#[derive(Debug)]
struct Gcm(Option<LessSafeKey>);

impl Gcm {
    fn new(algorithm: &'static Algorithm, key: &[u8]) -> Self {
        Self(UnboundKey::new(algorithm, key).ok().map(LessSafeKey::new))
    }

    fn seal(&self, iv: [u8; 12], aad: &[u8], input: &[u8], output: &mut [u8]) -> Result<(), CryptoError> {
        let key = self.0.as_ref().ok_or_else(failed)?;
        let (text, rest) = output.split_at_mut_checked(input.len()).ok_or_else(too_short)?;
        text.copy_from_slice(input);
        let tag = key
            .seal_in_place_separate_tag(Nonce::assume_unique_for_key(iv), Aad::from(aad), text)
            .map_err(|_| failed())?;
        rest.get_mut(..TAG_BYTES).ok_or_else(too_short)?.copy_from_slice(tag.as_ref());
        Ok(())
    }

    fn open(
        &self,
        iv: [u8; 12],
        aads: &[&[u8]],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<usize, CryptoError> {
        let key = self.0.as_ref().ok_or_else(failed)?;
        let (text, tag) = input.split_last_chunk::<TAG_BYTES>().ok_or_else(too_short)?;
        let output = output.get_mut(..text.len()).ok_or_else(too_short)?;
        output.copy_from_slice(text);
        let joined: Vec<u8>;
        let aad = match aads {
            [aad] => *aad,
            aads => {
                joined = aads.concat();
                &joined
            }
        };
        let nonce = Nonce::assume_unique_for_key(iv);
        key.open_in_place_separate_tag(nonce, Aad::from(aad), Tag::from(*tag), output, 0..)
            .map(|plain| plain.len())
            .map_err(|_| failed())
    }
}

fn failed() -> CryptoError {
    CryptoError::Other("AES-GCM failed".to_owned())
}

fn too_short() -> CryptoError {
    CryptoError::Other("a buffer is too short".to_owned())
}

impl AeadAes128GcmCipher for Gcm {
    fn encrypt(
        &mut self,
        iv: &[u8; 12],
        aad: &[u8],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<(), CryptoError> {
        self.seal(*iv, aad, input, output)
    }

    fn decrypt(
        &mut self,
        iv: &[u8; 12],
        aads: &[&[u8]],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<usize, CryptoError> {
        self.open(*iv, aads, input, output)
    }
}

impl AeadAes256GcmCipher for Gcm {
    fn encrypt(
        &mut self,
        iv: &[u8; 12],
        aad: &[u8],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<(), CryptoError> {
        self.seal(*iv, aad, input, output)
    }

    fn decrypt(
        &mut self,
        iv: &[u8; 12],
        aads: &[&[u8]],
        input: &[u8],
        output: &mut [u8],
    ) -> Result<usize, CryptoError> {
        self.open(*iv, aads, input, output)
    }
}

impl DtlsProvider for Crypto {
    /// The settings contain a certificate.
    fn generate_certificate(&self) -> Option<DtlsCert> {
        None
    }

    fn new_dtls(
        &self,
        certificate: &DtlsCert,
        now: Instant,
        version: DtlsVersion,
        mtu: Option<usize>,
    ) -> Result<Box<dyn DtlsInstance>, CryptoError> {
        let failed = |error: &dyn std::fmt::Display| CryptoError::Other(format!("DTLS: {error}"));
        // ICE has verified the client's address already, which is what the cookie is for.
        let mut config = dimpl::Config::builder().use_server_cookie(false);
        if let Some(mtu) = mtu {
            config = config.mtu(mtu);
        }
        let config = config.build().map_err(|error| failed(&error))?.into();
        let dtls = match version {
            DtlsVersion::Dtls12 => dimpl::Dtls::new_12(config, certificate.clone(), now),
            DtlsVersion::Dtls13 => dimpl::Dtls::new_13(config, certificate.clone(), now),
            DtlsVersion::Auto => dimpl::Dtls::new_auto(config, certificate.clone(), now),
            _ => return Err(failed(&"unknown version")),
        };
        Ok(Box::new(Dtls(dtls)))
    }
}

/// One DTLS connection.
struct Dtls(dimpl::Dtls);

impl std::fmt::Debug for Dtls {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Dtls")
    }
}

impl DtlsInstance for Dtls {
    fn set_active(&mut self, active: bool) {
        self.0.set_active(active);
    }

    fn handle_packet(&mut self, packet: &[u8]) -> Result<(), DtlsImplError> {
        self.0.handle_packet(packet)
    }

    fn poll_output<'a>(&mut self, buffer: &'a mut [u8]) -> DtlsOutput<'a> {
        self.0.poll_output(buffer)
    }

    fn handle_timeout(&mut self, now: Instant) -> Result<(), DtlsImplError> {
        self.0.handle_timeout(now)
    }

    fn send_application_data(&mut self, data: &[u8]) -> Result<usize, DtlsImplError> {
        self.0.send_application_data(data)
    }

    fn is_active(&self) -> bool {
        self.0.is_active()
    }

    fn protocol_version(&self) -> Option<ProtocolVersion> {
        self.0.protocol_version()
    }

    fn is_closing(&self) -> bool {
        self.0.is_closing()
    }

    fn is_closed(&self) -> bool {
        self.0.is_closed()
    }

    fn close(&mut self) -> Result<(), DtlsImplError> {
        self.0.close()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn opens_only_what_was_sealed() {
        let gcm = Gcm::new(&AES_128_GCM, &[1; 16]);
        let mut sealed = [0; 21];
        gcm.seal([2; 12], b"header", b"voice", &mut sealed).unwrap();
        let mut opened = [0; 5];
        assert_eq!(gcm.open([2; 12], &[b"head", b"er"], &sealed, &mut opened).unwrap(), 5);
        assert_eq!(&opened, b"voice");
        sealed[20] ^= 1;
        assert!(gcm.open([2; 12], &[b"header"], &sealed, &mut opened).is_err());
    }

    #[test]
    fn derives_keys_as_rfc_3711_says() {
        // RFC 3711, appendix B.3: the first block of the cipher key.
        let key =
            [0xe1, 0xf9, 0x7a, 0x0d, 0x3e, 0x01, 0x8b, 0xe0, 0xd6, 0x4f, 0xa3, 0x2c, 0x06, 0xde, 0x41, 0x39];
        let input =
            [0x0e, 0xc6, 0x75, 0xad, 0x49, 0x8a, 0xfe, 0xeb, 0xb6, 0x96, 0x0b, 0x3a, 0xab, 0xe6, 0x00, 0x00];
        let mut output = [0; 32];
        Crypto.srtp_aes_128_ecb_round(&key, &input, &mut output);
        let expected =
            [0xc6, 0x1e, 0x7a, 0x93, 0x74, 0x4f, 0x39, 0xee, 0x10, 0x73, 0x4a, 0xfe, 0x3f, 0xf7, 0xa0, 0x87];
        assert_eq!(output[..16], expected);
    }
}
