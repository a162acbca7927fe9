//! The body of a record in the log table. Numbers are big-endian.
//!
//! - Its content is JSON or, after compaction, the byte 1, the length of the JSON in four bytes, and the JSON in raw DEFLATE with
//!   [`DICTIONARY`].
//! - From feature level 5 on, the byte 2 and a checksum precede the content: the CRC-32 of the sequence number in eight bytes, and
//!   of the content.

use alphorn_model::{Record, Seq, feature_level};
use rusqlite::types::{FromSql, FromSqlResult, ValueRef};
use zlib_rs::{Deflate, DeflateFlush, Inflate, InflateFlush, Status, crc32::crc32};

use crate::{Result, StoreError};

const DEFLATED: u8 = 1;
const CHECKSUMMED: u8 = 2;
/// The size of both kinds of header.
const HEADER_BYTES: usize = 5;
const WINDOW_BITS: u8 = 15;
/// Larger records stay as they are, because writes wait while one is deflated.
const JSON_BYTES_MAX: usize = 256 << 10;

/// Part of the stored format. Another dictionary needs another first byte.
const DICTIONARY: &str = concat!(
    r#"{"account":{"device_deleted":{"device_created":{"device":"","display_name":null}}},{"keys":{"device_list_changed":{}}},"#,
    r#"{"account":{"token_issued":{"device":"","token_hash":"{"keys":{"signature_uploaded":{"target_user":"@","target_key":""#,
    r#"","signing_key":"ed25519:","signature":"{"keys":{"device_keys_uploaded":{"device":"","keys":{"algorithms":["#,
    r#""m.olm.v1.curve25519-aes-sha2","keys":{"curve25519:"}},"user_id":"@"}}}},{"keys":{"one_time_keys_uploaded":{"device":""#,
    r#"","keys":{}}}},{"keys":{"fallback_keys_uploaded":"membership":"join","displayname":"state_key":"m.room.member""#,
    r#"{"body":"","m.mentions":{},"msgtype":"m.text"},"m.room.message","m.relates_to":{"m.in_reply_to":"rel_type":"m.thread""#,
    r#"","aggregate":{"user":"@,"facts":[{"keys":{"backup_keys_stored":{"version":1,"sessions":[["!",{"first_message_index":0,"#,
    r#""forwarded_count":0,"is_verified":false,"session_data":{"ciphertext":"","ephemeral":"","mac":""}}]]}}}]}"#,
    r#"{"v":1,"id":"","aggregate":{"room":"!"},"prev":,"node":1,"time":1,"facts":[{"room":{"event":{"event_id":"$"#,
    r#"","pdu":{"auth_events":["$","$"],"content":{"algorithm":"m.megolm.v1.aes-sha2","ciphertext":"Awg","device_id":""#,
    r#"","sender_key":"","session_id":""},"depth":,"hashes":{"sha256":""},"origin_server_ts":1,"prev_events":["$"],"room_id":"!"#,
    r#"","sender":"@","signatures":{"":{"ed25519:a_"}},"type":"m.room.encrypted"},"transaction":{"user":"@","device":"","id":""}}}}]}"#,
);

/// A body as it is stored.
pub(crate) struct Body(pub(crate) Vec<u8>);

impl FromSql for Body {
    /// A value whose type is damaged fails later, when its record can be named.
    fn column_result(value: ValueRef<'_>) -> FromSqlResult<Self> {
        Ok(Self(value.as_bytes().unwrap_or_default().to_vec()))
    }
}

impl Body {
    pub(crate) fn has_checksum(&self) -> bool {
        self.0.first() == Some(&CHECKSUMMED)
    }

    pub(crate) fn is_deflated(&self) -> bool {
        self.0.get(if self.has_checksum() { HEADER_BYTES } else { 0 }) == Some(&DEFLATED)
    }

    /// Returns the JSON, after verifying the checksum if there is one.
    pub(crate) fn json(&self, seq: Seq) -> Result<Vec<u8>> {
        let damaged = |why: &str| StoreError::Record { seq, why: why.to_owned() };

        let content = match self.0.split_first_chunk::<HEADER_BYTES>() {
            Some(([CHECKSUMMED, sum @ ..], content)) if *sum == checksum(seq, content) => content,
            Some(([CHECKSUMMED, ..], _)) => return Err(damaged("it does not match its checksum")),
            _ => &self.0,
        };

        match content.first() {
            Some(b'{') => Ok(content.to_vec()),
            _ => inflate(content).ok_or_else(|| damaged("it is damaged")),
        }
    }
}

fn checksum(seq: Seq, content: &[u8]) -> [u8; 4] {
    crc32(crc32(0, &seq.to_be_bytes()), content).to_be_bytes()
}

/// Whether new bodies get a checksum. Earlier releases cannot read those.
#[derive(Debug, Clone, Copy)]
pub(crate) struct BodyFormat {
    pub(crate) has_checksum: bool,
}

impl BodyFormat {
    /// Follows an accepted record. The one that raises the level is the first with a checksum.
    pub(crate) fn follow(&mut self, record: &Record) {
        self.has_checksum |= feature_level::raised_by(record) >= Some(feature_level::FIFTH);
    }

    pub(crate) fn body(self, seq: Seq, content: &[u8]) -> Vec<u8> {
        if !self.has_checksum {
            return content.to_vec();
        }

        [&[CHECKSUMMED][..], &checksum(seq, content), content].concat()
    }
}

fn inflate(stored: &[u8]) -> Option<Vec<u8>> {
    let (length, data) = stored.strip_prefix(&[DEFLATED])?.split_first_chunk()?;
    let mut json = vec![0; usize::try_from(u32::from_be_bytes(*length)).ok()?.min(JSON_BYTES_MAX)];
    let mut inflate = Inflate::new(false, WINDOW_BITS);
    inflate.set_dictionary(DICTIONARY.as_bytes()).ok()?;
    (inflate.decompress(data, &mut json, InflateFlush::Finish).ok()? == Status::StreamEnd).then_some(json)
}

/// Returns `None` if the body would not become smaller.
pub(crate) fn deflate(json: &[u8]) -> Option<Vec<u8>> {
    let length = u32::try_from(json.len()).ok().filter(|_| json.len() <= JSON_BYTES_MAX)?;
    let mut stored = [&[DEFLATED][..], &length.to_be_bytes()].concat();
    stored.resize(json.len(), 0);
    let mut deflate = Deflate::new(6, false, WINDOW_BITS);
    deflate.set_dictionary(DICTIONARY.as_bytes()).ok()?;
    deflate.compress(json, stored.get_mut(HEADER_BYTES..)?, DeflateFlush::Finish).ok()?;
    stored.truncate(HEADER_BYTES + usize::try_from(deflate.total_out()).ok()?);
    // The result replaces the only copy.
    (inflate(&stored)? == json).then_some(stored)
}

#[cfg(test)]
mod tests {
    use sha2::{Digest as _, Sha256};

    use super::*;

    #[test]
    fn the_format_stays_the_same() {
        assert_eq!(
            hex::encode(Sha256::digest(DICTIONARY)),
            "df8b81242e217314a2941880b91a21a57c1ce5329486e4ac67764bccefe9a17e"
        );
        let json = br#"{"v":1,"id":"a","aggregate":{"room":"!b"},"prev":1}"#;
        assert_eq!(inflate(&hex::decode("01000000334389ce445cf199848850c35a00").unwrap()).unwrap(), json);
        assert!(deflate(json).unwrap().len() < json.len() / 2);
        assert_eq!(hex::encode(BodyFormat { has_checksum: true }.body(7, b"{}")), "0204bad34f7b7d");
    }

    #[test]
    fn every_changed_bit_is_noticed() {
        let json = br#"{"v":1,"id":"a","aggregate":{"room":"!b"},"prev":1}"#;
        for content in [json.to_vec(), deflate(json).unwrap()] {
            let stored = BodyFormat { has_checksum: true }.body(7, &content);
            assert_eq!(Body(stored.clone()).json(7).unwrap(), json);
            assert!(Body(stored.clone()).json(6).is_err(), "another number");

            for bit in 0..stored.len() * 8 {
                let mut changed = stored.clone();
                changed[bit / 8] ^= 1 << (bit % 8);
                assert!(Body(changed).json(7).is_err(), "bit {bit}");
            }
        }
    }
}
