//! The registration of a service, in the YAML format that bridges generate. Specification: Application Service API,
//! "Registration"; MSC2409, MSC3202.

use alphorn_engine::Engine;
use alphorn_model::{OwnedUserId, ServerName, UserId, ids::is_valid_localpart};
use serde::{Deserialize, Serialize};

use crate::namespaces::{NamespaceSet, Pattern, belongs_to_server};

const TEXT_BYTES_MAX: usize = 32 << 10;
const FIELD_BYTES_MAX: usize = 255;
const NAME_CHARS_MAX: usize = 60;
const LIST_LENGTH_MAX: usize = 32;

/// The limits for registrations that administrators enter: the fixed beginning of a namespace with its sigil, and tokens.
const PREFIX_BYTES_MIN: usize = 3;
const TOKEN_BYTES_MIN: usize = 16;

const SEAL_PURPOSE: &str = "application service registration";

/// Why a registration is refused. It never quotes the registration, which contains secrets.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct InvalidRegistration(String);

fn require(condition: bool, message: &str) -> Result<(), InvalidRegistration> {
    if condition { Ok(()) } else { Err(InvalidRegistration(message.to_owned())) }
}

/// A registration. Its JSON is sealed on the log, so fields can only be added.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Registration {
    pub(crate) id: String,
    url: Option<String>,
    pub(crate) as_token: String,
    pub(crate) hs_token: String,
    pub(crate) sender_localpart: String,
    namespaces: Option<Patterns>,
    rate_limited: Option<bool>,
    protocols: Option<Vec<String>>,
    receive_ephemeral: Option<bool>,
    #[serde(rename = "de.sorunome.msc2409.push_ephemeral")]
    push_ephemeral: Option<bool>,
    #[serde(rename = "org.matrix.msc3202")]
    encryption: Option<bool>,
    /// The name that people see in rooms.
    #[serde(rename = "io.alphorn.name")]
    pub(crate) name: Option<String>,
}

#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Patterns {
    users: Option<Vec<Pattern>>,
    aliases: Option<Vec<Pattern>>,
    rooms: Option<Vec<Pattern>>,
}

impl Registration {
    /// Parses and checks a registration.
    ///
    /// # Errors
    /// What is wrong with it.
    pub fn parse(yaml: &str) -> Result<Self, InvalidRegistration> {
        require(yaml.len() <= TEXT_BYTES_MAX, "the registration exceeds 32 KiB")?;
        let registration: Self = serde_saphyr::from_str(yaml).map_err(|error| {
            let line = error.location().map_or(1, |location| location.line());
            InvalidRegistration(format!("expected a registration in YAML, found an error in line {line}"))
        })?;
        registration.check()?;
        Ok(registration)
    }

    pub(crate) fn check(&self) -> Result<(), InvalidRegistration> {
        let fits = |text: &str| (1..=FIELD_BYTES_MAX).contains(&text.len());
        let is_id = fits(&self.id) && !self.id.contains(|c: char| c == '|' || c.is_control());
        require(is_id, "`id` must have 1 to 255 bytes, without `|`")?;
        // The accounts of the server's own bots have such an owner.
        require(!self.id.starts_with("io.alphorn."), "`id` must not start with `io.alphorn.`")?;
        let is_token = |token: &str| fits(token) && token.bytes().all(|byte| byte.is_ascii_graphic());
        require(is_token(&self.as_token), "`as_token` must have 1 to 255 ASCII characters, without spaces")?;
        require(is_token(&self.hs_token), "`hs_token` must have 1 to 255 ASCII characters, without spaces")?;
        // Bridges generate senders with upper-case letters, as historical user ids can have them.
        let is_localpart = is_valid_localpart(&self.sender_localpart.to_ascii_lowercase());
        require(is_localpart, "`sender_localpart` must consist of letters, digits and ._=-/+")?;
        let is_reserved = belongs_to_server(&format!("@{}:server", self.sender_localpart));
        require(!is_reserved, "`sender_localpart` is reserved for hooks or alerts")?;
        require(
            self.url().is_none_or(is_base_url),
            "`url` must be null, or an http or https URL without a query",
        )?;
        let is_name = |name: &str| name.chars().count() <= NAME_CHARS_MAX && !name.contains(char::is_control);
        require(self.name.as_deref().is_none_or(is_name), "the name must have at most 60 characters")?;
        let protocols = self.protocols();
        let are_protocols = protocols.len() <= LIST_LENGTH_MAX && protocols.iter().all(|name| fits(name));
        require(are_protocols, "`protocols` must have at most 32 names")?;
        require(self.namespaces.is_some(), "`namespaces` is missing")?;
        for patterns in self.patterns() {
            require(
                patterns.len() <= LIST_LENGTH_MAX,
                "`namespaces` must have at most 32 entries of each kind",
            )?;
            let are_valid =
                patterns.iter().all(|pattern| fits(&pattern.regex) && pattern.compile().is_some());
            require(
                are_valid,
                "`namespaces` has an invalid regular expression; look-around is not supported",
            )?;
        }
        Ok(())
    }

    /// Checks a registration that an administrator entered. Only the operator of the machine can let a service read the
    /// rooms of others.
    pub(crate) fn check_entered(&self) -> Result<(), InvalidRegistration> {
        let [users, aliases, rooms] = self.patterns();
        let is_narrow = users.iter().chain(aliases).all(|pattern| pattern.prefix().len() >= PREFIX_BYTES_MIN);
        let message = "a registration with `rooms`, or with namespaces that have no fixed beginning such as `@slack_`, \
                       must be a file in `appservices.files`";
        require(is_narrow && rooms.is_empty(), message)?;
        let are_long = self.as_token.len().min(self.hs_token.len()) >= TOKEN_BYTES_MIN;
        require(are_long, "`as_token` and `hs_token` must have at least 16 characters")
    }

    /// The patterns for users, aliases and rooms.
    pub(crate) fn patterns(&self) -> [&[Pattern]; 3] {
        let Some(Patterns { users, aliases, rooms }) = &self.namespaces else { return [&[]; 3] };
        [users, aliases, rooms].map(|patterns| patterns.as_deref().unwrap_or_default())
    }

    pub(crate) fn sender(&self, server: &ServerName) -> Result<OwnedUserId, InvalidRegistration> {
        UserId::parse(format!("@{}:{server}", self.sender_localpart))
            .map_err(|_| InvalidRegistration("`sender_localpart` is too long".to_owned()))
    }

    pub(crate) fn namespaces(&self, server: &ServerName) -> Result<NamespaceSet, InvalidRegistration> {
        Ok(NamespaceSet::new(self.sender(server)?, self.patterns()))
    }

    /// The URL without a final slash; `None` if the service receives nothing.
    pub(crate) fn url(&self) -> Option<&str> {
        self.url.as_deref().map(|url| url.trim_end_matches('/')).filter(|url| !url.is_empty())
    }

    pub(crate) fn protocols(&self) -> &[String] {
        self.protocols.as_deref().unwrap_or_default()
    }

    pub(crate) fn is_rate_limited(&self) -> bool {
        self.rate_limited != Some(false)
    }

    pub(crate) fn receives_ephemeral(&self) -> bool {
        self.receive_ephemeral == Some(true) || self.push_ephemeral == Some(true)
    }

    /// Returns true if the service receives all that encryption needs in transactions, and does not sync.
    pub(crate) fn receives_keys(&self) -> bool {
        self.encryption == Some(true)
    }

    /// The name that people see.
    pub(crate) fn display_name(&self) -> String {
        if let Some(name) = self.name.as_deref().map(str::trim).filter(|name| !name.is_empty()) {
            return name.to_owned();
        }
        let mut chars = self.protocols().first().unwrap_or(&self.id).chars();
        chars.next().into_iter().flat_map(char::to_uppercase).chain(chars).take(NAME_CHARS_MAX).collect()
    }

    pub(crate) fn seal(&self, engine: &Engine) -> String {
        // Strings and booleans always serialise.
        let json = serde_json::to_vec(self).unwrap_or_default();
        engine.signer().secrets().seal(SEAL_PURPOSE, &json, engine.entropy())
    }

    pub(crate) fn open(engine: &Engine, sealed: &str) -> Option<Self> {
        serde_json::from_slice(&engine.signer().secrets().open(SEAL_PURPOSE, sealed)?).ok()
    }
}

fn is_base_url(url: &str) -> bool {
    let has_scheme = |uri: http::Uri| matches!(uri.scheme_str(), Some("http" | "https"));
    url.len() <= FIELD_BYTES_MAX && !url.contains(['?', '#', '@']) && url.parse().is_ok_and(has_scheme)
}
