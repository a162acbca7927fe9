//! The body of a record in the log table. It is JSON or, after compaction, the byte 1, the length of the JSON in four bytes
//! (big-endian), and the JSON in raw DEFLATE with [`DICTIONARY`].

use rusqlite::types::{FromSql, FromSqlResult, ValueRef};
use zlib_rs::{Deflate, DeflateFlush, Inflate, InflateFlush, Status};

const DEFLATED: u8 = 1;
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

/// The JSON of a record. A damaged body is passed on as it is, and fails where it is parsed or hashed.
pub(crate) struct Body(pub(crate) Vec<u8>);

impl FromSql for Body {
    fn column_result(value: ValueRef<'_>) -> FromSqlResult<Self> {
        value.as_blob().map(|stored| Self(inflate(stored).unwrap_or_else(|| stored.to_vec())))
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
    }
}
