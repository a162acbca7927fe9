//! The `pos` token: the number of a connection's state, a checksum of the connection, the version of the state, and a
//! sync token. The format is `<number>-<checksum>-<version>/<sync token>`. Endpoints such as `/messages` accept it and
//! use the last part.

use std::fmt::Write as _;

use alphorn_model::SyncToken;

use super::connection::{ConnectionKey, ConnectionState, ExtensionCoverage};

/// The maximum length of a token in bytes.
const BYTES_MAX: usize = 200;

/// Without rooms, the state only consists of whether account data was returned, which the token itself contains.
const WITHOUT_ACCOUNT_DATA: u64 = 0;
const WITH_ACCOUNT_DATA: u64 = 1;

/// Returns the number of a state that is not stored.
pub(super) const fn stateless_number(account_data: bool) -> u64 {
    if account_data { WITH_ACCOUNT_DATA } else { WITHOUT_ACCOUNT_DATA }
}

/// A parsed `pos` token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Pos {
    pub(super) number: u64,
    /// The version of the connection's state: see [`super::replication`]. 0: the state is part of the token.
    pub(super) version: u64,
    pub(super) token: SyncToken,
}

impl Pos {
    /// Parses a token. Returns `None` if it is invalid or belongs to another connection.
    pub(super) fn parse(text: &str, key: &ConnectionKey) -> Option<Self> {
        if text.len() > BYTES_MAX {
            return None;
        }
        let (state_part, token) = text.split_once('/')?;
        let (number, expected) = state_part.split_once('-')?;
        // Nodes of earlier versions issue tokens without a version.
        let (expected, version) = expected.split_once('-').unwrap_or((expected, "0"));
        let (number, version) = (number.parse().ok()?, version.parse().ok()?);
        let token = SyncToken::parse(token)?;
        (expected == checksum(key)).then_some(Self { number, version, token })
    }

    /// Formats the token for a connection.
    pub(super) fn format(self, key: &ConnectionKey) -> String {
        format!("{}-{}-{}/{}", self.number, checksum(key), self.version, self.token)
    }

    /// Returns the state that is part of the token.
    pub(super) fn state(self) -> ConnectionState {
        let account_data = if self.number == WITH_ACCOUNT_DATA {
            ExtensionCoverage::Everything
        } else {
            ExtensionCoverage::Nothing
        };
        ConnectionState {
            seq: self.token.seq,
            ephemeral: self.token.ephemeral,
            account_data,
            ..ConnectionState::default()
        }
    }
}

/// Returns a checksum of a connection (FNV-1a), so that a client that confuses its tokens receives an error. It need
/// not be secret: access is checked with the access token.
fn checksum(key: &ConnectionKey) -> String {
    let parts = [&key.user, "\0", &key.device, "\0", &key.conn_id];
    let hash = parts.iter().flat_map(|part| part.bytes()).fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    });
    let mut checksum_text = String::with_capacity(16);
    // Writing to a string cannot fail.
    let _ok = write!(checksum_text, "{hash:x}");
    checksum_text
}
