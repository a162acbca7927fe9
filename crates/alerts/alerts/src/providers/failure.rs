//! Why a test message has failed, in terms of what the administrator can change.

use alphorn_alert_channels::provider::ProviderError;
use schemars::JsonSchema;
use serde::Serialize;

/// The kind of a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TestCause {
    /// The provider's certificate is not trusted, or has another name.
    Certificate,
    /// The provider expects another kind of encryption.
    Encryption,
    /// It does not accept the user, password or token.
    Credentials,
    /// It does not accept the sender.
    Sender,
    /// It does not respond in time.
    Silent,
    /// Its name is unknown, or it takes no connection.
    Unreachable,
    /// It works, and does not accept this message.
    Refused,
    /// Something else.
    Other,
}

/// Parts of errors in lower case. The first cause that has one of them applies.
const SIGNS: [(TestCause, &[&str]); 6] = [
    (TestCause::Certificate, &["certificate"]),
    (TestCause::Encryption, &["starttls", "corrupt message", "handshake", "(538)"]),
    (
        TestCause::Credentials,
        &[
            "(530)",
            "(534)",
            "(535)",
            "authentication",
            "no oauth token: status",
            "status 401",
            "status 403",
            "vonage's status 4",
        ],
    ),
    (
        TestCause::Sender,
        &["sender", "send as", "5.1.8", "5.2.252", "5.7.60", "twilio's error 21212", "twilio's error 21606"],
    ),
    (TestCause::Silent, &["timed out", "does not respond"]),
    (
        TestCause::Unreachable,
        &["connection", "host name", "name server", "unreachable", "no route", "the proxy"],
    ),
];

impl TestCause {
    pub(crate) fn of(error: &ProviderError) -> Self {
        let text = error.to_string().to_lowercase();
        // A mail server that replies with a code has been reached, whatever its words are.
        let has_replied = text.contains(" error (");
        let fits = |(cause, signs): &&(Self, &[&str])| {
            !(has_replied && matches!(cause, Self::Silent | Self::Unreachable))
                && signs.iter().any(|sign| text.contains(sign))
        };
        match SIGNS.iter().find(fits) {
            Some((cause, _)) => *cause,
            None if has_replied || !matches!(error, ProviderError::Unavailable(_)) => Self::Refused,
            None => Self::Other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_names_what_to_change() {
        for (text, cause) in [
            ("Connection error: invalid peer certificate: UnknownIssuer", TestCause::Certificate),
            ("permanent error (530): 5.7.0 Must issue a STARTTLS command first", TestCause::Encryption),
            ("permanent error (535): 5.7.8 Username and Password not accepted", TestCause::Credentials),
            ("the gateway responded with status 403", TestCause::Credentials),
            ("permanent error (554): 5.7.1 Sender address rejected", TestCause::Sender),
            ("the request timed out", TestCause::Silent),
            ("connection failed: Connection refused (os error 111)", TestCause::Unreachable),
            ("transient error (432): 4.3.2 Concurrent connections limit exceeded", TestCause::Refused),
            ("the gateway responded with status 404", TestCause::Other),
        ] {
            assert_eq!(TestCause::of(&ProviderError::Unavailable(text.to_owned())), cause, "{text}");
        }
    }
}
