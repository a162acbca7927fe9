//! The section `[signin]`.

use std::path::PathBuf;

use alphorn_signin::{LogoutEffect, PasswordMode};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Config;

/// Signing in.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct SignIn {
    /// Offer the OAuth 2.0 API with its sign-in pages. It needs a `public_base_url` with `https` (or on loopback) and
    /// without a path, and is absent otherwise.
    pub(crate) oauth: bool,
    /// Who can sign in with a password: everybody who has one (`local`), accounts with a provider only while it does
    /// not respond (`emergency`), or nobody (`off`).
    pub(crate) passwords: PasswordMode,
    /// The domain to which passkeys are bound: the host of `public_base_url`, which is the default, or a parent of it
    /// that also contains the names of all nodes. Changing it makes all passkeys useless.
    pub(crate) passkey_domain: Option<String>,
    /// How long an access token of the OAuth 2.0 API works before the client has to refresh it.
    pub(crate) access_token_seconds: u32,
    /// Groups, by name or id, whose members can issue one-time codes for people who are neither administrators nor duty
    /// officers. Administrators always can.
    pub(crate) duty_officers: Vec<String>,
    /// PEM file with additional certificate authorities that are trusted for providers.
    pub(crate) ca_file: Option<PathBuf>,
    /// OpenID Connect providers.
    pub(crate) providers: Vec<Provider>,
    /// CAS servers.
    pub(crate) cas: Vec<Cas>,
    /// Conditions for sessions. If several apply to a person, all of them count.
    pub(crate) policies: Vec<Policy>,
}

impl Default for SignIn {
    fn default() -> Self {
        Self {
            oauth: true,
            passwords: PasswordMode::default(),
            passkey_domain: None,
            access_token_seconds: 3_600,
            duty_officers: Vec::new(),
            ca_file: None,
            providers: Vec::new(),
            cas: Vec::new(),
            policies: Vec::new(),
        }
    }
}

/// An OpenID Connect provider.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Provider {
    /// The name on the button, for example `Hospital account`.
    pub(crate) name: String,
    /// The issuer, exactly as the provider writes it. Accounts belong to it, so it cannot be changed later.
    pub(crate) issuer: String,
    /// The id of this server at the provider.
    pub(crate) client_id: String,
    /// A file with the secret of this server at the provider. Empty for a public client.
    #[serde(default)]
    pub(crate) client_secret_file: PathBuf,
    /// A PEM file with a certificate of this server at the provider and its RSA key, instead of a secret.
    #[serde(default)]
    pub(crate) client_certificate_file: Option<PathBuf>,
    /// The scopes to request in addition to `openid`.
    #[serde(default = "default_scopes")]
    pub(crate) scopes: Vec<String>,
    /// The claim with the permanent id of a person. For Entra ID, use `oid`.
    #[serde(default = "default_subject_claim")]
    pub(crate) subject_claim: String,
    /// The claim from which the username of a new account is derived. It never selects an existing account.
    #[serde(default = "default_username_claim")]
    pub(crate) username_claim: String,
    /// Everybody whom the provider confirms can create an account. Never set this for a provider that is open to the
    /// public, such as Google.
    #[serde(default)]
    pub(crate) create_accounts: bool,
    /// The provider asks everybody for a second factor, so its confirmation satisfies policies that require one.
    #[serde(default)]
    pub(crate) checks_second_factor: bool,
    /// What a back-channel logout does: it signs out the devices of that session (`sign_out`), or also locks the account
    /// (`lock`).
    #[serde(default)]
    pub(crate) logout: LogoutEffect,
}

/// A CAS server.
#[derive(Clone, Debug, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Cas {
    /// The name on the button, for example `University account`.
    pub(crate) name: String,
    /// The URL before `/login`, for example `https://cas.example.org/cas`. Accounts belong to it, so it cannot be changed
    /// later.
    pub(crate) url: String,
    /// Everybody whom the server confirms can create an account.
    #[serde(default)]
    pub(crate) create_accounts: bool,
    /// The server asks everybody for a second factor, so its confirmation satisfies policies that require one.
    #[serde(default)]
    pub(crate) checks_second_factor: bool,
    /// A person's first sign-in connects the existing account with the same username, unless it has more rights than others,
    /// a second factor or another identity. Set this only if the same people have the same usernames in both systems.
    #[serde(default)]
    pub(crate) match_usernames: bool,
    /// Offer the deprecated `m.login.cas` with the service URL that Synapse uses, and send clients of the legacy API
    /// straight to this server.
    #[serde(default)]
    pub(crate) legacy_endpoints: bool,
}

fn default_scopes() -> Vec<String> {
    vec!["profile".to_owned(), "email".to_owned()]
}

fn default_subject_claim() -> String {
    "sub".to_owned()
}

fn default_username_claim() -> String {
    "preferred_username".to_owned()
}

/// Conditions for sessions.
#[derive(Clone, Debug, Default, Deserialize, Serialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Policy {
    /// The policy applies to administrators. Without this and without `groups`, it applies to everybody.
    pub(crate) administrators: bool,
    /// The policy applies to the members of these groups, by name or id.
    pub(crate) groups: Vec<String>,
    /// User ids to which the policy never applies, such as bots.
    pub(crate) except: Vec<String>,
    /// Require a passkey or an authenticator app. Sessions without one have to sign in again.
    pub(crate) second_factor: bool,
    /// Hours after which people have to sign in again. 0: never.
    pub(crate) max_session_hours: f64,
    /// Hours without use after which people have to sign in again. 0: never. Only clients of the OAuth 2.0 API can
    /// satisfy this.
    pub(crate) max_idle_hours: f64,
    /// The networks from which the accounts can be used, for example `["10.0.0.0/8"]`. Empty: all.
    pub(crate) networks: Vec<String>,
}

impl Config {
    /// The origin of the sign-in pages, or `None` if the server does not offer the OAuth 2.0 API.
    pub(crate) fn sign_in_origin(&self) -> Option<String> {
        self.public_base_url.as_deref().filter(|_| self.signin.oauth).and_then(alphorn_signin::usable_origin)
    }
}
