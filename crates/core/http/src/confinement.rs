//! What an account that is confined to a room can do: take part in its call and chat. Everything else is refused, so a new
//! endpoint is closed to it until it is listed here. See `docs/decisions/0121`.

use alphorn_engine::ReadError;
use alphorn_model::{ErrorCode, Refusal, telephone::is_telephone};
use alphorn_store::{Membership, Reader};
use axum::extract::OriginalUri;
use http::request::Parts;

use crate::{App, Client};

/// Methods and paths below `/_matrix/client`. `ROOM` is the account's room, and `*` is any segment.
const PERMITTED: &[(&str, &str)] = &[
    ("GET", "versions"),
    ("GET", "v3/account/whoami"),
    ("GET", "v3/capabilities"),
    ("POST", "v3/logout"),
    ("GET", "v3/sync"),
    ("POST", "v3/keys/upload"),
    ("POST", "v3/keys/query"),
    ("POST", "v3/keys/claim"),
    ("GET", "v3/room_keys/version"),
    ("PUT", "v3/sendToDevice/*/*"),
    ("POST", "v3/user/*/openid/request_token"),
    ("GET", "unstable/org.matrix.msc4143/rtc/transports"),
    ("POST", "unstable/org.matrix.msc4140/delayed_events/*"),
    ("POST", "unstable/org.matrix.msc4140/delayed_events/*/*"),
    ("PUT", "unstable/org.matrix.msc4140/rooms/ROOM/delayed_event/org.matrix.msc3401.call.member/*"),
    ("POST", "v3/rooms/ROOM/join"),
    ("POST", "v3/rooms/ROOM/leave"),
    ("GET", "v3/rooms/ROOM/members"),
    ("GET", "v3/rooms/ROOM/messages"),
    ("PUT", "v3/rooms/ROOM/redact/*/*"),
    ("PUT", "v3/rooms/ROOM/send/m.reaction/*"),
    ("PUT", "v3/rooms/ROOM/send/m.room.encrypted/*"),
    ("PUT", "v3/rooms/ROOM/state/org.matrix.msc3401.call.member/*"),
];

fn is_permitted(method: &str, path: &str, room: &str) -> bool {
    let Some(path) = path.strip_prefix("/_matrix/client/") else { return false };
    let fits = |(wanted, found): (&str, &str)| match wanted {
        "*" => true,
        "ROOM" => percent_encoding::percent_decode_str(found).eq(room.bytes()),
        _ => wanted == found,
    };
    PERMITTED.iter().any(|(permitted, pattern)| {
        let (wanted, found) = (pattern.split('/'), path.split('/'));
        *permitted == method && wanted.clone().count() == found.clone().count() && wanted.zip(found).all(fits)
    })
}

/// Refuses a request that an account confined to this room cannot make. That of a telephone can make none.
pub(crate) fn check(parts: &Parts, user: &str, room: &str) -> Result<(), Refusal> {
    let uri = parts.extensions.get::<OriginalUri>().map_or(&parts.uri, |original| &original.0);
    if !is_telephone(user) && is_permitted(parts.method.as_str(), uri.path(), room) {
        return Ok(());
    }
    Err(Refusal::new(ErrorCode::GuestAccessForbidden, "guests of a meeting cannot do this"))
}

/// Returns the users whom a confined account cannot reach: all but itself and, once it is admitted, those of its room.
fn strangers(reader: &Reader<'_>, own: &str, room: &str, users: &[String]) -> Result<Vec<String>, ReadError> {
    let nid = reader.room(room)?.map(|room| room.nid);
    let membership = |user: &str| -> Result<Option<Membership>, ReadError> {
        let member = nid.map(|nid| reader.member(nid, user)).transpose()?.flatten();
        Ok(member.map(|member| member.membership))
    };
    let is_admitted = membership(own)? == Some(Membership::Join);
    let mut strangers = Vec::new();
    for user in users.iter().filter(|user| *user != own) {
        if !is_admitted || !matches!(membership(user)?, Some(Membership::Join | Membership::Invite)) {
            strangers.push(user.clone());
        }
    }
    Ok(strangers)
}

impl Client {
    /// Removes the users from a request about keys or devices whom this client must not learn of.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn remove_strangers<T>(
        &self,
        app: &App,
        by_user: &mut std::collections::BTreeMap<String, T>,
    ) -> Result<(), Refusal> {
        let Some(room) = self.confined_to.clone() else { return Ok(()) };
        let (own, users) = (self.user.to_string(), by_user.keys().cloned().collect::<Vec<_>>());
        let find = move |reader: &Reader<'_>| strangers(reader, &own, &room, &users);
        if !app.engine().read(find.clone()).await?.is_empty() {
            // Another node may have admitted somebody a moment ago.
            app.engine().read_barrier().await?;
            for user in app.engine().read(find).await? {
                by_user.remove(&user);
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listed_requests_about_the_own_room_are_permitted() {
        for (method, path, expected) in [
            ("GET", "v3/rooms/!a%3Ax/members", true),
            ("GET", "v3/rooms/!b%3Ax/members", false),
            ("POST", "v3/rooms/!a:x/members", false),
            ("GET", "v3/rooms/!a:x/members/more", false),
            ("PUT", "v3/rooms/!a:x/state/m.room.member/@me:x", false),
            (
                "PUT",
                "unstable/org.matrix.msc4140/rooms/!a:x/delayed_event/org.matrix.msc3401.call.member/1",
                true,
            ),
            ("PUT", "unstable/org.matrix.msc4140/rooms/!a:x/delayed_event/m.room.message/1", false),
            ("GET", "v3/sync/../profile", false),
        ] {
            assert_eq!(is_permitted(method, &format!("/_matrix/client/{path}"), "!a:x"), expected, "{path}");
        }
    }
}
