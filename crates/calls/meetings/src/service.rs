//! The meeting service: what endpoints, followers and alerts share, and the links.

use std::sync::{Arc, OnceLock};

use alphorn_engine::{Engine, ReadError, member_details};
use alphorn_mail::MailSource;
use alphorn_model::meeting::Meeting;
use alphorn_model::{Refusal, RoomVersionId, TimestampMs};
use alphorn_store::Reader;
use hmac::{Hmac, Mac as _};
use schemars::JsonSchema;
use serde::Serialize;
use sha2::Sha256;
use subtle::ConstantTimeEq as _;

use crate::queries::Queries as _;

/// The lengths of an id, and of the secret part that follows it in a code. Links have to fit into text messages.
const ID_CHARS: usize = 16;
const SECRET_CHARS: usize = 20;

/// What the phone system offers.
#[derive(Default, Serialize, JsonSchema)]
pub struct Telephony {
    /// Whether telephones can take part in calls.
    pub available: bool,
    /// The number at which people dial in.
    pub dial_in_number: Option<String>,
}

pub(crate) struct Settings {
    /// The URL at which people reach this server, without trailing slash. Empty if it is not configured.
    pub(crate) base_url: String,
    pub(crate) room_version: RoomVersionId,
    /// The same on all nodes, and not on the log.
    pub(crate) key: Hmac<Sha256>,
    pub(crate) mail: MailSource,
    pub(crate) phone_system: OnceLock<Box<dyn Fn() -> Telephony + Send + Sync>>,
}

/// The meeting service. Cheap to clone.
#[derive(Clone)]
pub struct Meetings {
    pub(crate) engine: Engine,
    pub(crate) settings: Arc<Settings>,
}

/// Returns whether the link of a meeting works.
pub(crate) const fn is_current(meeting: &Meeting, now: TimestampMs) -> bool {
    !meeting.cancelled && now < meeting.expires_at
}

pub(crate) fn name_of(reader: &Reader<'_>, user: &str) -> Result<String, ReadError> {
    Ok(member_details(reader, user)?.displayname.unwrap_or_else(|| user.to_owned()))
}

impl Meetings {
    /// Returns letters and digits that only this server can derive from a text.
    pub(crate) fn derive(&self, text: &str, chars: usize) -> String {
        let mut derived = hex::encode(self.settings.key.clone().chain_update(text).finalize().into_bytes());
        derived.truncate(chars);
        derived
    }

    /// Returns the id of the meeting that is created for a request or an occasion.
    pub fn id_for(&self, occasion: &str) -> String {
        self.derive(&format!("id {occasion}"), ID_CHARS)
    }

    fn code(&self, id: &str, meeting: &Meeting) -> String {
        format!("{id}{}", self.derive(&format!("link {id} {}", meeting.link_since), SECRET_CHARS))
    }

    pub(crate) fn link_of(&self, id: &str, meeting: &Meeting) -> String {
        format!("{}/#/meet/{}", self.settings.base_url, self.code(id, meeting))
    }

    /// Returns the link of a meeting, unless it no longer works.
    ///
    /// # Errors
    /// If the store fails.
    pub fn link(&self, reader: &Reader<'_>, id: &str) -> Result<Option<String>, ReadError> {
        let meeting = reader.meeting(id)?.filter(|meeting| is_current(meeting, self.engine.now_ms()));
        Ok(meeting.map(|meeting| self.link_of(id, &meeting)))
    }

    /// Returns the id and the meeting of a link's code.
    pub(crate) async fn find_by_code(&self, code: &str) -> Result<(String, Meeting), Refusal> {
        let code = code.trim().to_ascii_lowercase();
        let id = code.get(..ID_CHARS).unwrap_or_default().to_owned();
        for is_repeated in [false, true] {
            if is_repeated {
                // Another node may have made the link a moment ago.
                self.engine.read_barrier().await?;
            }
            let wanted = id.clone();
            let meeting = self.engine.read(move |reader| Ok(reader.meeting(&wanted)?)).await?;
            if let Some(meeting) = meeting
                .filter(|it| !it.unlisted && self.code(&id, it).as_bytes().ct_eq(code.as_bytes()).into())
            {
                return Ok((id, meeting));
            }
        }
        Err(Refusal::not_found("this link is incomplete, or a host has replaced it"))
    }
}
