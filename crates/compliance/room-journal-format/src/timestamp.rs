//! Timestamps of heads (RFC 3161). This module checks what a token is about, but not who signed it: only the verifier knows
//! which authorities to trust, and `openssl ts -verify` checks that.

use cms::{cert::x509::spki::AlgorithmIdentifier, signed_data::SignedData};
use der::{
    Any, Decode as _, Encode as _, Tag, Tagged as _,
    asn1::{GeneralizedTime, Int, ObjectIdentifier, OctetString},
};
use x509_tsp::{MessageImprint, TimeStampReq, TimeStampResp, TspVersion};

use crate::{Hash, Result, ensure, invalid};

/// The media type of a request.
pub const REQUEST_TYPE: &str = "application/timestamp-query";

const SHA_256: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.16.840.1.101.3.4.2.1");
const TST_INFO: ObjectIdentifier = ObjectIdentifier::new_unwrap("1.2.840.113549.1.9.16.1.4");

/// Returns the request for a hash. It has no nonce: a replayed response can only be one for the same head.
///
/// # Errors
/// If it cannot be encoded.
pub fn request(hash: &Hash) -> Result<Vec<u8>> {
    let encode = || {
        let hash_algorithm = AlgorithmIdentifier { oid: SHA_256, parameters: Some(Any::null()) };
        let message_imprint = MessageImprint { hash_algorithm, hashed_message: OctetString::new(hash.0)? };
        let (version, nonce) = (TspVersion::V1, None::<Int>);
        TimeStampReq { version, message_imprint, req_policy: None, nonce, cert_req: true, extensions: None }
            .to_der()
    };
    encode().map_err(|error| invalid(error.to_string()))
}

/// Returns the time in a response, in milliseconds since the Unix epoch.
///
/// # Errors
/// If the response is malformed, has no token, or has one for another hash.
pub fn read(response: &[u8], hash: &Hash) -> Result<u64> {
    let malformed = |_: der::Error| invalid("the timestamp is malformed");
    let token = TimeStampResp::from_der(response).map_err(malformed)?.time_stamp_token;
    let token = token.ok_or_else(|| invalid("the authority has refused the timestamp"))?;
    let content = token.content.decode_as::<SignedData>().map_err(malformed)?.encap_content_info;
    let info = content.econtent.filter(|_| content.econtent_type == TST_INFO);
    let info = info.ok_or_else(|| invalid("the response has no timestamp"))?;
    // The type `TstInfo` refuses times with fractions of a second, which RFC 3161 allows and many authorities send.
    let fields = Vec::<Any>::from_der(info.value()).map_err(malformed)?;
    let [_version, _policy, imprint, _serial, time, ..] = &fields[..] else {
        return Err(invalid("the timestamp is incomplete"));
    };
    let imprint: MessageImprint = imprint.decode_as().map_err(malformed)?;
    let is_for_hash = imprint.hash_algorithm.oid == SHA_256 && imprint.hashed_message.as_bytes() == hash.0;
    ensure(is_for_hash, "the timestamp is that of another head")?;
    let seconds = time.value().get(..14).filter(|_| time.tag() == Tag::GeneralizedTime);
    let seconds = [seconds.unwrap_or_default(), b"Z"].concat();
    let time = Any::new(Tag::GeneralizedTime, seconds).and_then(|time| time.decode_as::<GeneralizedTime>());
    Ok(time.map_err(malformed)?.to_unix_duration().as_secs().saturating_mul(1_000))
}
