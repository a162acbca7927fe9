//! Direct chats within an organisation. The other person joins without accepting an invitation, so that the first
//! message arrives like any other. Where strangers can register, invitations have to be accepted.

use alphorn_domain::{MemberDetails, NewRoom, Preset};
use alphorn_engine::{RoomCommand, ignored_users};
use alphorn_http::App;
use alphorn_model::fact::{AccountFact, Fact};
use alphorn_model::{Aggregate, OwnedRoomId, OwnedUserId, Refusal};
use serde_json::{Map, Value, json};

use crate::state_content::raw;

/// The account data with a user's direct chats: lists of rooms by user id.
const DIRECT_CHATS: &str = "m.direct";

/// The maximum number of direct chats with the same person that open without an invitation. Otherwise somebody could
/// fill the other person's list of rooms.
const CHATS_MAX: usize = 5;

/// Returns true for a private chat. Nobody becomes a member of a public room or a space without accepting.
pub(crate) fn is_direct_chat(room: &NewRoom) -> bool {
    let has_join_rules = room.initial_state.iter().any(|(event_type, ..)| event_type == "m.room.join_rules");
    let is_public = room.public || matches!(room.preset, Some(Preset::PublicChat)) || has_join_rules;
    room.is_direct && !is_public && !room.creation_content.contains_key("type")
}

/// Joins the invited user to a new direct chat, unless they ignore its creator or have many chats with them.
pub(crate) async fn join_invited(
    app: &App,
    creator: &OwnedUserId,
    room: &OwnedRoomId,
    (user, details): (OwnedUserId, MemberDetails),
) -> Result<(), Refusal> {
    // Bridges accept invitations themselves.
    let is_bridged = app.appservices().is_reserved(user.as_str(), None);
    if !app.finds_everyone() || is_bridged || user.server_name() != app.engine().server_name() {
        return Ok(());
    }
    let (name, other) = (user.to_string(), creator.to_string());
    let ignores = app.engine().read(move |reader| Ok(ignored_users(reader, &name)?.contains(&other))).await?;
    if ignores {
        return Ok(());
    }
    if !mark_direct(app, &user, creator, room).await? {
        return Ok(());
    }
    app.engine().room(room).execute(RoomCommand::Join { user, details }).await?;
    Ok(())
}

/// Adds the room to the user's direct chats, unless there are too many with this person. Clients do this themselves when
/// they accept an invitation.
async fn mark_direct(
    app: &App,
    user: &OwnedUserId,
    other: &OwnedUserId,
    room: &OwnedRoomId,
) -> Result<bool, Refusal> {
    let (name, other, room) = (user.to_string(), other.to_string(), room.to_string());
    app.engine()
        .decide(Aggregate::User(name.clone()), move |reader| {
            let stored = reader.account_datum(&name, "", DIRECT_CHATS)?;
            let stored: Option<Map<_, _>> = stored.and_then(|stored| serde_json::from_str(stored.get()).ok());
            let stored = stored.unwrap_or_default();
            if stored.get(&other).and_then(Value::as_array).is_some_and(|rooms| rooms.len() >= CHATS_MAX) {
                return Ok((Vec::new(), false));
            }
            let content = raw(&with_room(stored, &other, &room))?;
            let kind = DIRECT_CHATS.to_owned();
            let fact = AccountFact::AccountDataSet { room: None, kind, content };
            Ok((vec![Fact::Account(fact)], true))
        })
        .await
}

fn with_room(mut content: Map<String, Value>, user: &str, room: &str) -> Map<String, Value> {
    match content.get_mut(user) {
        Some(Value::Array(rooms)) => rooms.push(room.into()),
        _ => drop(content.insert(user.to_owned(), json!([room]))),
    }
    content
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_room_is_added_to_the_chats_with_its_user() {
        let Value::Object(before) = json!({ "@a:x": ["!1:x"], "@b:x": 5 }) else { panic!() };
        let after = with_room(with_room(before, "@a:x", "!2:x"), "@b:x", "!3:x");
        assert_eq!(Value::Object(after), json!({ "@a:x": ["!1:x", "!2:x"], "@b:x": ["!3:x"] }));
    }
}
