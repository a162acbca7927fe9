//! `POST /_matrix/media/unstable/io.alphorn/copy/{serverName}/{mediaId}`: gives the user a copy of a file, as if they had
//! downloaded and uploaded it. A forwarded message uses it, so that its file has the lifetime of that message.

use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use axum::{body::Body, extract::State};
use http::{HeaderMap, header};
use serde_json::json;

use crate::{
    Remote, Repository, lookup,
    response::storage_refusal,
    store_upload::{self, UploadQuery},
};

pub(crate) async fn copy(
    State(app): State<App>,
    media: Repository,
    remote: Remote,
    client: Client,
    Path((server, id)): Path<(String, String)>,
    Query(mut query): Query<UploadQuery>,
) -> Result {
    let file = lookup::for_client(&app, remote, &client, (&server, &id), None).await?;
    let content =
        media.storage().read_verified(&file.key, None, &file.sha256).await.map_err(storage_refusal)?;

    let mut headers = HeaderMap::from_iter([(header::CONTENT_LENGTH, file.size_bytes.into())]);
    headers.extend(file.content_type.parse().ok().map(|value| (header::CONTENT_TYPE, value)));
    query.filename = file.file_name;

    // Forwarding must not lift the residency of a file.
    if server == app.engine().server_name().as_str() {
        let room = app.engine().read(move |reader| Ok(reader.media_room(&id)?)).await?;
        query.room = room.and_then(|room| room.try_into().ok());
    }

    let body = Body::from_stream(content.stream);
    let uri = store_upload::store_new(&app, &media, &client, &headers, query, body).await?;
    JsonResponse::from_value(&json!({ "content_uri": uri }))
}
