//! The priority of each request of a signed-in client. Other requests, such as answers by link or text message, never wait.

use alphorn_engine::Priority;
use axum::extract::OriginalUri;
use http::{Method, request::Parts};

use crate::bundle::Bundled;

/// Returns the priority of a request. `None` for a sync, whose priority is that of what it delivers, and for a part of a
/// bundle.
pub(crate) fn of(parts: &Parts) -> Option<Priority> {
    if parts.extensions.get::<Bundled>().is_some() {
        return None;
    }

    let uri = parts.extensions.get::<OriginalUri>().map_or(&parts.uri, |original| &original.0);
    of_route(&parts.method, uri.path())
}

fn of_route(method: &Method, path: &str) -> Option<Priority> {
    /// No rule looks further into a path.
    const SEGMENTS_MAX: usize = 8;

    let segments: Vec<&str> = path.split('/').skip(1).take(SEGMENTS_MAX).collect();
    Some(match segments.as_slice() {
        ["_matrix", "client", _, "sync"] | ["_matrix", "client", "unstable", _, "sync"] => return None,
        ["_matrix", "client", "unstable", _, route @ ..] | ["_matrix", "client", _, route @ ..] => {
            of_matrix_route(method, route)
        }
        ["_alphorn", "v1", "alerts", "incidents"]
        | ["_alphorn", "v1", "alerts", "rotas" | "readiness" | "calendar" | "folder", ..]
        | [.., "report" | "history"] => Priority::Ordinary,
        ["_alphorn", "v1", "alerts", ..] => Priority::Alert,
        // Administrators have to see an overload while it lasts.
        ["_alphorn", "v1", "calls" | "ringing" | "meetings" | "operation", ..]
        | ["_alphorn", "admin", ..] => Priority::Conversation,
        _ => Priority::Ordinary,
    })
}

fn of_matrix_route(method: &Method, route: &[&str]) -> Priority {
    match route {
        ["rooms", _, "send" | "state" | "redact" | "members" | "join" | "invite", ..]
        | ["keys", ..]
        | ["user", _, "openid", ..]
        | ["sendToDevice" | "createRoom" | "join" | "delayed_events" | "rtc" | "voip", ..] => {
            Priority::Conversation
        }
        ["rooms", _, "receipt" | "read_markers" | "typing", ..]
        | ["presence", ..]
        | ["media", "preview_url"] => Priority::Background,
        ["room_keys", "keys", ..] if method == Method::PUT => Priority::Background,
        _ => Priority::Ordinary,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn alerts_come_before_messages_and_those_before_the_rest() {
        for (request, priority) in [
            ("PUT /_alphorn/v1/alerts/a1/answer", Some(Priority::Alert)),
            ("PUT /_matrix/client/r0/rooms/!a/send/m.reaction/1", Some(Priority::Conversation)),
            ("PUT /_matrix/client/v3/sendToDevice/m.room.encrypted/1", Some(Priority::Conversation)),
            ("POST /_alphorn/v1/ringing/rooms/!a", Some(Priority::Conversation)),
            (
                "POST /_matrix/client/unstable/org.matrix.msc4140/delayed_events/1/restart",
                Some(Priority::Conversation),
            ),
            ("GET /_matrix/client/v3/room_keys/keys/!a/1", Some(Priority::Ordinary)),
            ("GET /_alphorn/v1/alerts/a1/report", Some(Priority::Ordinary)),
            ("GET /_matrix/client/v3/profile/sync", Some(Priority::Ordinary)),
            ("PUT /_matrix/client/v3/room_keys/keys", Some(Priority::Background)),
            ("POST /_matrix/client/v3/rooms/!a/receipt/m.read/$1", Some(Priority::Background)),
            ("GET /_matrix/client/v3/sync", None),
            ("POST /_matrix/client/unstable/org.matrix.simplified_msc3575/sync", None),
        ] {
            let (method, path) = request.split_once(' ').unwrap();
            assert_eq!(of_route(&method.parse().unwrap(), path), priority, "{request}");
        }
    }
}
