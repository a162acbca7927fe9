//! One attempt to append a record to the stream, and the interpretation of the broker's response.

use std::time::Duration;

use alphorn_model::{RecordId, Seq};
use async_nats::{HeaderMap, client::RequestErrorKind, header};
use bytes::Bytes;
use serde::Deserialize;

use super::{SharedState, authentication};
use crate::LogError;

/// How long to wait for a response. A write takes a few milliseconds, a leader election some seconds.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);

/// The result of an attempt.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Attempt {
    /// The record is on the log.
    Stored(Seq),
    /// Not stored, because the subject has a different last record than expected.
    Conflict(Seq),
    /// Not stored, but a retry may succeed.
    Busy,
    /// No server received it.
    NoResponder,
    /// It is unknown whether the record is stored.
    Ambiguous,
    /// Not stored, for the given reason.
    Refused(LogError),
}

#[derive(Deserialize)]
struct PublishAck {
    #[serde(default)]
    seq: Option<Seq>,
    #[serde(default)]
    error: Option<ApiError>,
}

#[derive(Deserialize)]
struct ApiError {
    #[serde(default)]
    err_code: u64,
    #[serde(default)]
    description: String,
}

/// Sends a record. It is only stored if the subject's last record still has the sequence number `expected`.
pub(super) async fn publish(
    shared: &SharedState,
    subject: &str,
    id: &RecordId,
    expected: Option<Seq>,
    (body, auth_header): (Bytes, &str),
) -> Attempt {
    let mut headers = HeaderMap::new();
    headers.insert(header::NATS_MESSAGE_ID, id.0.as_str());
    headers.insert(header::NATS_EXPECTED_STREAM, shared.names.stream());
    headers.insert(authentication::HEADER, auth_header);
    if let Some(expected) = expected {
        headers.insert(header::NATS_EXPECTED_LAST_SUBJECT_SEQUENCE, expected.to_string());
    }
    let request = async_nats::Request::new().payload(body).headers(headers).timeout(Some(ATTEMPT_TIMEOUT));
    match shared.client.send_request(subject.to_owned(), request).await {
        Ok(message) => parse_response(&message.payload),
        Err(error) => match error.kind() {
            RequestErrorKind::NoResponders => Attempt::NoResponder,
            RequestErrorKind::MaxPayloadExceeded => Attempt::Refused(LogError::TooLarge),
            RequestErrorKind::InvalidSubject => Attempt::Refused(LogError::Broken(error.to_string())),
            RequestErrorKind::TimedOut | RequestErrorKind::Other => Attempt::Ambiguous,
        },
    }
}

fn parse_response(payload: &[u8]) -> Attempt {
    // A response that cannot be parsed may have been an acknowledgement.
    let Ok(response) = serde_json::from_slice::<PublishAck>(payload) else { return Attempt::Ambiguous };
    match (response.error, response.seq) {
        (Some(error), _) => from_error_code(&error),
        (None, Some(seq)) => Attempt::Stored(seq),
        (None, None) => Attempt::Ambiguous,
    }
}

/// Interprets the error codes of the broker.
fn from_error_code(error: &ApiError) -> Attempt {
    match error.err_code {
        // "wrong last sequence: N"
        10_071 => error
            .description
            .rsplit(' ')
            .next()
            .and_then(|number| number.parse().ok())
            .map_or(Attempt::Busy, Attempt::Conflict),
        // Another write to this subject is in progress, or the broker is busy.
        10_163 | 10_164 | 10_008 => Attempt::Busy,
        // An earlier attempt with this id is in progress.
        10_158 => Attempt::Ambiguous,
        // A limit of the account, the stream or the disk was reached.
        10_002 | 10_023 | 10_047 | 10_077 | 10_122 => Attempt::Refused(LogError::DiskFull),
        10_054 => Attempt::Refused(LogError::TooLarge),
        code => Attempt::Refused(LogError::Broken(format!("NATS: {} ({code})", error.description))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn responses_are_interpreted() {
        let error = |code: u64, description: &str| {
            parse_response(
                format!(r#"{{"error":{{"code":400,"err_code":{code},"description":"{description}"}}}}"#)
                    .as_bytes(),
            )
        };
        assert_eq!(parse_response(br#"{"stream":"A","seq":7}"#), Attempt::Stored(7));
        assert_eq!(parse_response(br#"{"stream":"A","seq":7,"duplicate":true}"#), Attempt::Stored(7));
        assert_eq!(error(10_071, "wrong last sequence: 12"), Attempt::Conflict(12));
        assert_eq!(error(10_164, "wrong last sequence"), Attempt::Busy);
        assert_eq!(error(10_158, "duplicate message id is in process"), Attempt::Ambiguous);
        assert_eq!(error(10_077, "maximum bytes exceeded"), Attempt::Refused(LogError::DiskFull));
        assert_eq!(parse_response(b"{}"), Attempt::Ambiguous);
        assert_eq!(parse_response(b"?"), Attempt::Ambiguous);
    }
}
