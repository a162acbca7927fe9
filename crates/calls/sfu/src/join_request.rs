//! The `join_request` parameter of `/rtc/v1`: base64 of a wrapped and perhaps compressed message.

use std::io::Read as _;

use base64::Engine as _;
use base64::alphabet::URL_SAFE;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use flate2::read::GzDecoder;
use prost::Message as _;

use crate::protocol::{JoinRequest, WrappedJoinRequest};

/// Largest request after decompression.
const BYTES_MAX: usize = 512 * 1024;

const BASE64: GeneralPurpose = GeneralPurpose::new(
    &URL_SAFE,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// An error in the `join_request` parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BadJoinRequest {
    /// The text is not URL-safe base64.
    #[error("expected URL-safe base64")]
    Base64,
    /// The bytes are not a valid message.
    #[error("expected a protobuf message")]
    Message,
    /// The compression is unknown, or the data is damaged.
    #[error("expected data compressed with gzip")]
    Compression,
    /// The request is larger than [`BYTES_MAX`].
    #[error("the request is too large")]
    Size,
}

/// Parses a request.
///
/// # Errors
/// If the text is not a valid request.
pub fn parse_join_request(text: &str) -> Result<JoinRequest, BadJoinRequest> {
    let bytes = BASE64.decode(text).map_err(|_| BadJoinRequest::Base64)?;
    let wrapped = WrappedJoinRequest::decode(bytes.as_slice()).map_err(|_| BadJoinRequest::Message)?;
    let bytes = match wrapped.compression {
        0 => wrapped.join_request,
        1 => decompress(&wrapped.join_request)?,
        _ => return Err(BadJoinRequest::Compression),
    };
    JoinRequest::decode(bytes.as_slice()).map_err(|_| BadJoinRequest::Message)
}

fn decompress(bytes: &[u8]) -> Result<Vec<u8>, BadJoinRequest> {
    let mut decompressed = Vec::new();
    let limit = u64::try_from(BYTES_MAX).unwrap_or(u64::MAX).saturating_add(1);
    GzDecoder::new(bytes)
        .take(limit)
        .read_to_end(&mut decompressed)
        .map_err(|_| BadJoinRequest::Compression)?;
    if decompressed.len() > BYTES_MAX {
        return Err(BadJoinRequest::Size);
    }
    Ok(decompressed)
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use flate2::Compression;
    use flate2::write::GzEncoder;

    use super::*;
    use crate::protocol::ConnectionSettings;

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap()
    }

    fn wrap(compression: i32, join_request: Vec<u8>) -> String {
        BASE64.encode(WrappedJoinRequest { compression, join_request }.encode_to_vec())
    }

    #[test]
    fn reads_plain_and_compressed_requests() {
        let settings = ConnectionSettings { auto_subscribe: true };
        let request = JoinRequest { connection_settings: Some(settings), ..JoinRequest::default() };
        let bytes = request.encode_to_vec();
        assert_eq!(parse_join_request(&wrap(1, gzip(&bytes))), Ok(request.clone()));
        assert_eq!(parse_join_request(wrap(0, bytes).trim_end_matches('=')), Ok(request));
    }

    #[test]
    fn refuses_damaged_and_huge_requests() {
        assert_eq!(parse_join_request("+/"), Err(BadJoinRequest::Base64));
        assert_eq!(parse_join_request("AAAA"), Err(BadJoinRequest::Message));
        assert_eq!(parse_join_request(&wrap(2, Vec::new())), Err(BadJoinRequest::Compression));
        assert_eq!(parse_join_request(&wrap(1, vec![1, 2, 3])), Err(BadJoinRequest::Compression));
        assert_eq!(parse_join_request(&wrap(1, gzip(&vec![0; BYTES_MAX + 1]))), Err(BadJoinRequest::Size));
    }
}
