//! `GET /_matrix/client/unstable/org.matrix.msc1763/retention/configuration`: the server's message retention, which
//! applies in addition to that of rooms. Specification: MSC1763, "Server-defined retention", under its unstable name.

use std::collections::BTreeMap;

use alphorn_http::{App, Client, JsonResponse, Result};
use alphorn_store::Membership;
use axum::extract::State;
use serde::Serialize;

/// Applies to all rooms that do not set their own lifetime. It replaces a room id.
const ALL_ROOMS: &str = "*";

#[derive(Serialize)]
struct RetentionResponse {
    policies: BTreeMap<String, Policy>,
    limits: Limits,
}

#[derive(Serialize)]
struct Policy {
    #[serde(skip_serializing_if = "Option::is_none")]
    min_lifetime: Option<u64>,
    max_lifetime: u64,
}

/// The lifetimes that a room can set. The server does not support a minimum retention, so only `max_lifetime` is
/// limited.
#[derive(Serialize)]
struct Limits {
    #[serde(skip_serializing_if = "Option::is_none")]
    max_lifetime: Option<Bounds>,
}

#[derive(Serialize)]
struct Bounds {
    #[serde(skip_serializing_if = "Option::is_none")]
    min: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    max: Option<u64>,
}

/// Returns the current settings of the server, and a policy for each of the user's rooms whose class has a lifetime.
pub(super) async fn get(State(app): State<App>, client: Client) -> Result {
    let found = app.engine().read(move |reader| {
        let mut policies = BTreeMap::new();
        if reader.classes()?.iter().any(|stored| stored.class.lifetime_ms.is_some()) {
            for member in reader.rooms_with_membership(client.user.as_str(), Membership::Join)? {
                let Some(room) = reader.room_by_nid(member.room)? else { continue };
                if let Some(lifetime) = reader.class_lifetime(&room)? {
                    policies.insert(
                        room.room_id,
                        Policy { min_lifetime: Some(lifetime), max_lifetime: lifetime },
                    );
                }
            }
        }
        Ok((reader.lifetimes()?, policies))
    });
    let (lifetimes, mut policies) = found.await?;
    if let Some(max_lifetime) = lifetimes.default {
        policies.insert(ALL_ROOMS.to_owned(), Policy { min_lifetime: None, max_lifetime });
    }
    let bounded = lifetimes.min.is_some() || lifetimes.max.is_some();
    let max_lifetime = bounded.then_some(Bounds { min: lifetimes.min, max: lifetimes.max });
    JsonResponse::from_value(&RetentionResponse { policies, limits: Limits { max_lifetime } })
}
