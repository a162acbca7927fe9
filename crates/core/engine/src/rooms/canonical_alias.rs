//! Which aliases a room can list as its own. Specification: Client-Server API, `m.room.canonical_alias`, "Room aliases".

use alphorn_domain::{NewEvent, RoomState};
use alphorn_model::{ErrorCode, Refusal, RoomAliasId};
use alphorn_store::Reader;
use serde::Deserialize;

use crate::ReadError;

/// The type of the event that lists a room's aliases.
pub(super) const CANONICAL_ALIAS: &str = "m.room.canonical_alias";

/// Most aliases in one event.
const ALIASES_MAX: usize = 500;

#[derive(Deserialize, Default)]
struct Content {
    #[serde(default)]
    alias: Option<String>,
    #[serde(default)]
    alt_aliases: Vec<String>,
}

impl Content {
    fn aliases(&self) -> impl Iterator<Item = &String> {
        self.alias.iter().filter(|alias| !alias.is_empty()).chain(&self.alt_aliases)
    }
}

/// Refuses content with a new alias that does not point to the room. The endpoint checks those of other servers,
/// because that needs the network.
pub(super) fn check(reader: &Reader<'_>, state: &RoomState, event: &NewEvent) -> Result<(), ReadError> {
    let Ok(new) = serde_json::from_str::<Content>(event.content.get()) else { return Ok(()) };
    let current = state.state(CANONICAL_ALIAS, "");
    let current: Option<Content> = current.and_then(|event| serde_json::from_str(event.content.get()).ok());
    let current = current.unwrap_or_default();
    if new.alt_aliases.len() > ALIASES_MAX {
        return Err(Refusal::invalid_param(format!("a room lists at most {ALIASES_MAX} aliases")).into());
    }
    for alias in new.aliases() {
        let Ok(parsed) = RoomAliasId::parse(alias) else {
            return Err(Refusal::invalid_param(format!("'{alias}' is not a room alias")).into());
        };
        if parsed.server_name() != event.sender.server_name() || current.aliases().any(|known| known == alias)
        {
            continue;
        }
        if reader.alias(alias)?.is_none_or(|(room, _)| room != state.room_id().as_str()) {
            let message = format!("the alias {alias} does not point to this room");
            return Err(Refusal::new(ErrorCode::BadAlias, message).into());
        }
    }
    Ok(())
}
