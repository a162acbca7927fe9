//! `GET /_matrix/client/v1/room_summary/{roomIdOrAlias}`. Specification: Client-Server API, "Room
//! summaries".

use alphorn_engine::ReadError;
use alphorn_http::{App, JsonResponse, MaybeClient, Path, Query, Result};
use alphorn_model::ServerName;
use alphorn_store::{Membership, Reader};
use axum::{Extension, extract::State};
use serde_json::{Value, json};

use super::remote::{self, RemoteQuery, RemoteSpaces};
use super::{current_room, is_visible, summary_of};
use crate::resolve;

/// The summary of a room that this server is in, or the question for other servers.
enum Lookup {
    Local(Value),
    Remote(RemoteQuery),
}

pub(super) async fn summary(
    State(app): State<App>,
    Extension(spaces): Extension<RemoteSpaces>,
    MaybeClient(client): MaybeClient,
    Path(id_or_alias): Path<String>,
    Query(parameters): Query<Vec<(String, String)>>,
) -> Result {
    if let Some(client) = &client {
        app.provision(client, &id_or_alias).await;
    }
    let (room, mut via) = resolve::resolve(&app, &id_or_alias).await?;
    let named = parameters.iter().filter(|(name, _)| name == "via");
    via.extend(named.filter_map(|(_, server)| ServerName::parse(server).ok()));
    let user = client.map(|client| client.user.to_string());
    let (reading_app, reading_user) = (app.clone(), user.clone());
    let lookup = app.engine().read(move |reader| {
        let (app, user) = (&reading_app, reading_user.as_deref());
        let Some(row) = current_room(reader, app, room.as_str())? else {
            via.extend(remote::likely_servers(reader, &room)?);
            let query = RemoteQuery::new(app, room.as_str(), &via, false);
            return Ok(Lookup::Remote(query.ok_or_else(resolve::room_not_found)?));
        };
        if !is_visible(reader, &row, user)? {
            return Err(resolve::room_not_found().into());
        }
        with_membership(reader, summary_of(reader, &row)?.into(), room.as_str(), user).map(Lookup::Local)
    });
    let query = match lookup.await? {
        Lookup::Local(summary) => return JsonResponse::from_value(&summary),
        Lookup::Remote(query) => query,
    };
    let space = spaces.find(&app, &query, false).await?.ok_or_else(resolve::room_not_found)?;
    let summary = app.engine().read(move |reader| {
        if !space.room.is_visible(reader, user.as_deref())? {
            return Err(resolve::room_not_found().into());
        }
        with_membership(reader, json!(space.room.summary), query.room.as_str(), user.as_deref())
    });
    JsonResponse::from_value(&summary.await?)
}

/// Adds the membership of a user who is signed in.
fn with_membership(
    reader: &Reader<'_>,
    mut summary: Value,
    room: &str,
    user: Option<&str>,
) -> Result<Value, ReadError> {
    if let Some(user) = user {
        summary["membership"] =
            json!(remote::membership(reader, room, user)?.unwrap_or(Membership::Leave).as_str());
    }
    Ok(summary)
}
