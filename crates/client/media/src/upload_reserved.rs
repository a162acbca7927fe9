//! `PUT /_matrix/media/v3/upload/{serverName}/{mediaId}`: uploads a file to a reserved URI.
//! Specification: Client-Server API, "Content repository".

use alphorn_engine::ReadError;
use alphorn_http::{App, Client, Path, Query, Result, empty_object};
use alphorn_model::{Aggregate, ErrorCode, Refusal};
use alphorn_store::MediaRow;
use axum::{body::Body, extract::State};
use http::HeaderMap;

use crate::{
    Repository, lookup,
    store_upload::{self, UploadQuery},
};

pub(crate) async fn upload(
    State(app): State<App>,
    media: Repository,
    client: Client,
    Path((server, id)): Path<(String, String)>,
    (Query(query), headers): (Query<UploadQuery>, HeaderMap),
    body: Body,
) -> Result {
    let id = lookup::local_media_id(&app, &server, &id)?;
    let permit = store_upload::check_may_upload(&app, &media, &client, &headers).await?;
    let (user, now) = (client.user.to_string(), app.engine().now_ms());
    // Checked before the body is read, and again afterwards, because another upload may have finished first.
    check(&lookup::row(&app, &id).await?, &user, now)?;
    let stored = store_upload::store(&app, &media, &client, (&headers, query), body, permit).await?;
    let (facts, name) = (stored.facts, id.to_string());
    let result = app
        .engine()
        .decide(Aggregate::Media(name.clone()), move |reader| {
            check(&reader.media_row(&name)?.ok_or_else(lookup::media_not_found)?, &user, now)?;
            Ok((facts.clone(), ()))
        })
        .await;
    if let Err(refusal) = result {
        store_upload::discard(&media, &stored.key, &refusal).await;
        return Err(refusal.into());
    }
    stored.permit.keep(stored.size_bytes);
    empty_object()
}

/// Checks whether this user can upload to this URI now.
fn check(reserved: &MediaRow, user: &str, now: u64) -> std::result::Result<(), ReadError> {
    if reserved.user != user {
        return Err(Refusal::forbidden("the URI was reserved by another user").into());
    }
    if reserved.object.is_some() {
        return Err(Refusal::new(ErrorCode::CannotOverwriteMedia, "content already uploaded").into());
    }
    if reserved.expires_at.is_some_and(|end| end <= now) {
        return Err(lookup::media_not_found().into());
    }
    Ok(())
}
