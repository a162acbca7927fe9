//! What has to be decided before a server starts. The setup page, the command line and a file use the same form.

use alphorn_model::{ErrorCode, Refusal, alert::Language};
use serde::{Deserialize, Serialize};

/// The answers of the first start.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answers {
    /// The part of user ids after the colon. It can never change.
    #[serde(default)]
    pub server_name: String,
    /// The name of the organisation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) organisation: Option<String>,
    /// The URL at which people reach the server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub public_base_url: Option<String>,
    /// The organisation's own certificate. By default, the server creates a certificate authority.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate: Option<CertificateFiles>,
    /// Obtain the certificate from Let's Encrypt, or the authority in `tls.acme.directory_url`.
    #[serde(default)]
    pub acme: bool,
    /// The first administrator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) administrator: Option<Administrator>,
    /// Whether the first administrator gets no alert roles, because other people will send alerts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) no_alert_roles: bool,
    /// The language of the templates, and of the server's own alerts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) language: Option<Language>,
}

/// A certificate with its chain, and its private key, in PEM format.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CertificateFiles {
    /// The certificate chain.
    pub certificate: String,
    /// Its private key.
    pub key: String,
}

/// An account with administrator rights.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Administrator {
    pub(crate) name: String,
    #[serde(default)]
    pub(crate) password: String,
}

/// What the server did with the answers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SetupResult {
    pub(crate) server_name: String,
    /// The URL at which people reach the server.
    pub(crate) url: String,
    /// A registration token that everybody can use for a week.
    pub(crate) invitation: String,
    /// The certificate that devices have to trust, if the server created an authority.
    pub(crate) authority_pem: Option<String>,
}

/// An answer that cannot be accepted.
#[derive(Clone, Debug, Serialize, Deserialize, thiserror::Error)]
#[error("{error}")]
pub(crate) struct WrongAnswer {
    /// The Matrix error code.
    pub(crate) errcode: String,
    /// An explanation.
    pub(crate) error: String,
    /// The answer that is wrong, for example `server_name`; empty if it is none of them.
    pub(crate) field: String,
}

impl WrongAnswer {
    /// Returns a refusal as an error of one answer.
    pub(crate) fn new(field: &str, refusal: Refusal) -> Self {
        Self { errcode: refusal.code.as_str().to_owned(), error: refusal.message, field: field.to_owned() }
    }

    /// An answer with an invalid value.
    pub(crate) fn invalid(field: &str, why: impl Into<String>) -> Self {
        Self::new(field, Refusal::new(ErrorCode::InvalidParam, why.into()))
    }
}
