//! The tokens with which clients open a connection to the media server: JSON Web Tokens as LiveKit's clients expect them,
//! signed with HMAC-SHA256. RFC 7519.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use serde::{Deserialize, Serialize};

/// The lifetime of a token. Clients need it again after a connection failure.
const LIFETIME_S: u64 = 6 * 3_600;

/// The maximum difference between the clocks of nodes.
const TOLERANCE_S: u64 = 60;

const HEADER: &str = r#"{"alg":"HS256","typ":"JWT"}"#;

/// Who takes part in a call. Both are checked again when they join and whenever their account changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Owner {
    /// The Matrix user.
    pub(crate) user: String,
    /// The device that requested the token. Signing it out ends the call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) device: Option<String>,
}

/// The content of a token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Claims {
    iss: String,
    nbf: u64,
    exp: u64,
    /// The participant's identity.
    pub(crate) sub: String,
    pub(crate) video: Grant,
    #[serde(flatten)]
    pub(crate) owner: Owner,
    /// The Matrix room.
    pub(crate) room: String,
}

/// LiveKit's permissions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Grant {
    /// The conference.
    pub(crate) room: String,
    pub(crate) room_join: bool,
    pub(crate) can_publish: bool,
    pub(crate) can_subscribe: bool,
}

impl Grant {
    /// Allows to join a conference and to listen.
    pub(crate) const fn new(conference: String, can_publish: bool) -> Self {
        Self { room: conference, room_join: true, can_publish, can_subscribe: true }
    }
}

/// The key of all tokens.
#[derive(Clone)]
pub(crate) struct TokenKey(hmac::Key);

impl TokenKey {
    pub(crate) fn new(secret: &[u8]) -> Self {
        Self(hmac::Key::new(hmac::HMAC_SHA256, secret))
    }

    /// Issues a token for a member of a room.
    pub(crate) fn issue(
        &self,
        now_ms: u64,
        owner: Owner,
        room: String,
        video: Grant,
        identity: String,
    ) -> String {
        let now = now_ms / 1000;
        let claims = Claims {
            iss: "alphorn".to_owned(),
            nbf: now.saturating_sub(TOLERANCE_S),
            exp: now + LIFETIME_S,
            sub: identity,
            video,
            owner,
            room,
        };
        let claims = for_every_decoder(&serde_json::to_string(&claims).unwrap_or_default());
        let signed = format!("{}.{}", URL_SAFE_NO_PAD.encode(HEADER), URL_SAFE_NO_PAD.encode(claims));
        let signature = hmac::sign(&self.0, signed.as_bytes());
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    }

    /// Returns the content of a token. `None` if it is forged, expired, or not valid yet.
    pub(crate) fn verify(&self, now_ms: u64, token: &str) -> Option<Claims> {
        let (signed, signature) = token.rsplit_once('.')?;
        let signature = URL_SAFE_NO_PAD.decode(signature).ok()?;
        hmac::verify(&self.0, signed.as_bytes(), &signature).ok()?;
        let (_, claims) = signed.split_once('.')?;
        let claims: Claims = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims).ok()?).ok()?;
        let now = now_ms / 1000;
        (claims.nbf <= now && now < claims.exp && claims.video.room_join).then_some(claims)
    }
}

/// Element Call decodes tokens with `atob`, which does not know the characters `-` and `_` of URL-safe base64. They do not
/// appear if the text is ASCII without `>`, `?` and `~`.
fn for_every_decoder(json: &str) -> String {
    let mut escaped = String::with_capacity(json.len());
    for letter in json.chars() {
        if letter.is_ascii() && !matches!(letter, '>' | '?' | '~') {
            escaped.push(letter);
        } else {
            let mut units = [0; 2];
            for unit in letter.encode_utf16(&mut units) {
                escaped.push_str(&format!("\\u{unit:04x}"));
            }
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_700_000_000_000;

    fn issue(key: &TokenKey, identity: &str) -> String {
        let owner = Owner { user: "@anna:x.org".to_owned(), device: Some("PHONE".to_owned()) };
        key.issue(NOW_MS, owner, "!r:x.org".into(), Grant::new("call".into(), true), identity.into())
    }

    #[test]
    fn tokens_permit_what_they_were_issued_for() {
        let key = TokenKey::new(b"secret");
        let identity = "@ännä~🙂?>:x.org:DEVICE";
        let token = issue(&key, identity);
        let claims = key.verify(NOW_MS, &token).unwrap();
        assert_eq!((claims.sub.as_str(), claims.video.room.as_str()), (identity, "call"));
        assert!(!token.split('.').nth(1).unwrap().contains(['-', '_']));
    }

    #[test]
    fn forged_and_old_tokens_permit_nothing() {
        let key = TokenKey::new(b"secret");
        let token = issue(&key, "anna");
        assert_eq!(TokenKey::new(b"other").verify(NOW_MS, &token), None);
        assert_eq!(key.verify(NOW_MS + LIFETIME_S * 1000, &token), None);
        assert_eq!(key.verify(NOW_MS - 2 * TOLERANCE_S * 1000, &token), None);
        let (signed, signature) = token.rsplit_once('.').unwrap();
        let (header, _) = signed.split_once('.').unwrap();
        let forged = URL_SAFE_NO_PAD.encode(r#"{"sub":"ben"}"#);
        assert_eq!(key.verify(NOW_MS, &format!("{header}.{forged}.{signature}")), None);
        assert_eq!(key.verify(NOW_MS, "a.b"), None);
    }
}
