//! Placing and listing legal holds. Administrators can read the audit log, so its entries contain only the id of a hold.

use alphorn_engine::ReadError;
use alphorn_model::{Aggregate, Fact, Refusal, TimestampMs, UserId, compliance::Hold, fact::ComplianceFact};
use alphorn_store::{Reader, StoredHold};
use schemars::JsonSchema;
use serde::Serialize;

use crate::principal::{Principal, audit, check_count, check_id, check_name, conflict};

/// Most holds in force, and in a list.
const HOLDS_MAX: usize = 200;

/// Most people whom one hold names. One record adds all their rooms to it.
const PEOPLE_MAX: usize = 50;

/// Most rooms that one hold names.
const ROOMS_MAX: usize = 200;

/// A hold and its state.
#[derive(Debug, Serialize, JsonSchema)]
pub struct HoldStatus {
    /// The id.
    hold_id: String,
    /// What it keeps.
    hold: Hold,
    /// The records manager who placed it, or null for the command line.
    placed_by: Option<String>,
    /// Since when it is in force, in milliseconds since the Unix epoch.
    placed_at_ms: TimestampMs,
    /// When it was released, or null if it is in force.
    released_at_ms: Option<TimestampMs>,
    /// The number of rooms that it covers.
    rooms: u64,
}

impl From<StoredHold> for HoldStatus {
    fn from(stored: StoredHold) -> Self {
        Self {
            hold_id: stored.id,
            hold: stored.hold,
            placed_by: stored.placed_by,
            placed_at_ms: stored.placed_at,
            released_at_ms: stored.released_at,
            rooms: stored.rooms,
        }
    }
}

/// Holds.
#[derive(Debug, Serialize, JsonSchema)]
pub struct HoldList {
    /// At most 200, newest first.
    holds: Vec<HoldStatus>,
}

fn unknown_hold() -> Refusal {
    Refusal::not_found("hold not found")
}

fn check_hold(reader: &Reader<'_>, own: &str, hold: &Hold) -> Result<(), ReadError> {
    check_name("name", &hold.name)?;
    check_count("people", &hold.people, PEOPLE_MAX)?;
    check_count("rooms", &hold.rooms, ROOMS_MAX)?;
    if hold.people.is_empty() && hold.rooms.is_empty() {
        return Err(Refusal::invalid_param("a hold must name a person or a room").into());
    }
    if hold.from_ms.unwrap_or(0) > hold.until_ms.unwrap_or(1 << 53) || hold.until_ms > Some(1 << 53) {
        return Err(Refusal::invalid_param("`from_ms` and `until_ms` must be times in this order").into());
    }
    for name in &hold.people {
        let user =
            UserId::parse(name).map_err(|_| Refusal::invalid_param("`people` must contain user ids"))?;
        // A hold with a mistyped name would keep nothing.
        if user.server_name().as_str() == own && reader.account(name)?.is_none() {
            return Err(Refusal::not_found(format!("there is no account {user}")).into());
        }
    }
    for room in &hold.rooms {
        reader.room(room)?.ok_or_else(|| Refusal::not_found(format!("there is no room {room}")))?;
    }
    Ok(())
}

impl Principal {
    /// Returns a hold that is in force, to a records manager.
    pub(crate) fn hold_in_force(&self, reader: &Reader<'_>, id: &str) -> Result<StoredHold, ReadError> {
        self.require_manager(reader)?;
        let hold = reader.hold(id)?.ok_or_else(unknown_hold)?;
        if hold.released_at.is_some() {
            return Err(conflict("the hold was released").into());
        }
        Ok(hold)
    }

    /// Lists the holds in force, or the released ones.
    ///
    /// # Errors
    /// `M_FORBIDDEN` unless the caller is a records manager.
    pub async fn holds(&self, released: bool) -> Result<HoldList, Refusal> {
        self.read(move |this, reader| {
            this.require_manager(reader)?;
            Ok(HoldList { holds: reader.holds(released, HOLDS_MAX)?.into_iter().map(Into::into).collect() })
        })
        .await
    }

    /// Places a hold. It is in force on all nodes when this returns. Repeating the call changes nothing.
    ///
    /// # Errors
    /// `M_FORBIDDEN` unless the caller is a records manager, `M_NOT_FOUND` for an unknown person or room, or
    /// `M_INVALID_PARAM`.
    pub async fn place_hold(&self, id: String, hold: Hold) -> Result<HoldStatus, Refusal> {
        check_id(&id)?;
        let placed = id.clone();
        self.decide(Aggregate::Server, move |this, reader| {
            this.require_manager(reader)?;
            match reader.hold(&id)? {
                Some(old) if old.hold == hold && old.released_at.is_none() => return Ok((Vec::new(), ())),
                Some(_) => return Err(conflict("another hold has this id").into()),
                None => check_hold(reader, this.engine.server_name().as_str(), &hold)?,
            }
            if reader.holds(false, HOLDS_MAX)?.len() == HOLDS_MAX {
                return Err(conflict(format!("{HOLDS_MAX} holds are in force already")).into());
            }
            let by = this.user().map(str::to_owned);
            let fact = ComplianceFact::HoldPlaced { id: id.clone(), hold: hold.clone(), by };
            Ok((vec![Fact::Compliance(fact), audit(this.action("holds.place").on_target(&id))], ()))
        })
        .await?;
        self.engine.read(move |reader| Ok(reader.hold(&placed)?.ok_or_else(unknown_hold)?.into())).await
    }
}
