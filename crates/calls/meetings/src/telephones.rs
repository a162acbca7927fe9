//! Whether a meeting is open to telephones, and its PIN. The package `conferences` makes the calls.

mod guests;
mod opening;

use alphorn_client_calls::rules::{ENDED_MS, ended_at};
use alphorn_engine::ReadError;
use alphorn_model::meeting::Meeting;
use alphorn_model::{ErrorCode, Refusal, TimestampMs};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;
use subtle::ConstantTimeEq as _;

use crate::door::Door;
use crate::guests::{are_allowed, are_welcome};
use crate::queries::Queries as _;
use crate::room::{TELEPHONES_EVENT, host_decision};
pub use crate::service::Telephony;
use crate::service::{Meetings, is_current};
use crate::texts::Texts;

/// The length of a PIN.
pub const PIN_DIGITS: usize = 9;

/// Most meetings with a working link among which a PIN is looked for.
const LINKS_MAX: usize = 100_000;

/// Whether telephones can take part in a meeting.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TelephoneAccess {
    /// No phone system has lines for conferences.
    Unavailable,
    /// The class of the room or the administrators forbid it.
    Forbidden,
    /// No host has allowed it.
    Off,
    /// They can.
    Allowed,
}

/// How to join by telephone.
#[derive(Serialize, JsonSchema)]
pub(crate) struct DialIn {
    number: String,
    /// Nine digits, which change with the link.
    pin: String,
}

impl DialIn {
    pub(crate) fn describe(&self, texts: &Texts) -> String {
        let groups = Vec::from_iter(self.pin.as_bytes().chunks(3).map(String::from_utf8_lossy));
        texts.dial_in.replace("{number}", &self.number).replace("{pin}", &groups.join(" "))
    }
}

/// A refusal to connect a telephone. Clients translate its `reason`.
pub fn refusal(reason: &str, message: impl Into<String>) -> Refusal {
    Refusal::new(ErrorCode::Forbidden, message).with("reason", reason)
}

/// The refusal of a server without a phone system.
pub fn unavailable() -> Refusal {
    refusal("unavailable", "no phone system has lines for conferences")
}

fn forbidden() -> Refusal {
    refusal("forbidden", "the class of the room or the administrators forbid guests, and so telephones")
}

/// Returns a meeting by its id.
pub fn meeting(reader: &Reader<'_>, id: &str) -> Result<Meeting, ReadError> {
    Ok(reader.meeting(id)?.ok_or_else(|| Refusal::not_found("meeting not found"))?)
}

impl Meetings {
    /// Tells the service how to ask the phone system, whose settings can change at any time.
    pub fn connect_phone_system(&self, ask: impl Fn() -> Telephony + Send + Sync + 'static) {
        self.settings.phone_system.get_or_init(|| Box::new(ask));
    }

    pub(crate) fn phone_system(&self) -> Telephony {
        self.settings.phone_system.get().map(|ask| ask()).unwrap_or_default()
    }

    /// Returns what the phone system offers, unless administrators forbid guests.
    pub fn telephony(&self, reader: &Reader<'_>) -> Result<Telephony, ReadError> {
        Ok(if are_allowed(reader)? { self.phone_system() } else { Telephony::default() })
    }

    pub(crate) fn telephone_access(
        &self,
        reader: &Reader<'_>,
        meeting: &Meeting,
    ) -> Result<TelephoneAccess, ReadError> {
        let room = reader.room(meeting.room.as_str())?;

        Ok(if !self.phone_system().available {
            TelephoneAccess::Unavailable
        } else if !room.map_or(Ok(false), |room| are_welcome(reader, room.nid))? {
            TelephoneAccess::Forbidden
        } else if host_decision(reader, meeting)? == Some(true) {
            TelephoneAccess::Allowed
        } else {
            TelephoneAccess::Off
        })
    }

    /// Returns why a telephone that has come at the time `since` cannot stay.
    pub fn obstacle_to_staying(
        &self,
        reader: &Reader<'_>,
        meeting: &Meeting,
        since: TimestampMs,
    ) -> Result<Option<Refusal>, ReadError> {
        let is_over = match reader.room(meeting.room.as_str())? {
            Some(room) => room.closed || ended_at(reader, room.nid)?.is_some_and(|at| at + ENDED_MS >= since),
            None => true,
        };
        if is_over || !is_current(meeting, self.engine.now_ms()) {
            return Ok(Some(refusal("over", "this meeting is over or cancelled")));
        }

        Ok(match self.telephone_access(reader, meeting)? {
            TelephoneAccess::Unavailable => Some(unavailable()),
            TelephoneAccess::Forbidden => Some(forbidden()),
            TelephoneAccess::Off => Some(refusal("off", "no host has allowed telephones in this meeting")),
            TelephoneAccess::Allowed => None,
        })
    }

    /// Refuses a further telephone, unless the meeting is open to it.
    pub fn check_open_to_telephones(&self, reader: &Reader<'_>, meeting: &Meeting) -> Result<(), ReadError> {
        let now = self.engine.now_ms();
        if let Some(obstacle) = self.obstacle_to_staying(reader, meeting, now)? {
            return Err(obstacle.into());
        }

        match Door::of(reader, meeting, now)? {
            Door::Open => Ok(()),
            door @ Door::Locked => Err(door.refusal().with("reason", "locked").into()),
            door => Err(door.refusal().with("reason", "full").into()),
        }
    }

    fn pin(&self, id: &str, link_since: TimestampMs) -> String {
        const PINS: u64 = 1_000_000_000;
        const HEX_DIGITS: usize = 16;

        let derived = self.derive(&format!("pin {id} {link_since}"), HEX_DIGITS);
        format!("{:0PIN_DIGITS$}", u64::from_str_radix(&derived, 16).unwrap_or_default() % PINS)
    }

    pub(crate) fn dial_in(
        &self,
        reader: &Reader<'_>,
        id: &str,
        meeting: &Meeting,
    ) -> Result<Option<DialIn>, ReadError> {
        let is_open = !meeting.unlisted
            && is_current(meeting, self.engine.now_ms())
            && self.telephone_access(reader, meeting)? == TelephoneAccess::Allowed;

        let number = self.phone_system().dial_in_number.filter(|_| is_open);
        Ok(number.map(|number| DialIn { number, pin: self.pin(id, meeting.link_since) }))
    }

    /// Returns the id and the meeting of a PIN, unless it has no meeting that allows telephones, or several.
    pub fn find_by_pin(
        &self,
        reader: &Reader<'_>,
        pin: &str,
    ) -> Result<Option<(String, Meeting)>, ReadError> {
        let mut found = Vec::new();
        for (id, link_since) in reader.working_links(self.engine.now_ms(), LINKS_MAX)? {
            if self.pin(&id, link_since).as_bytes().ct_eq(pin.as_bytes()).into() {
                let meeting = meeting(reader, &id)?;
                found.extend((host_decision(reader, &meeting)? == Some(true)).then_some((id, meeting)));
            }
        }
        Ok(found.pop().filter(|_| found.is_empty()))
    }
}
