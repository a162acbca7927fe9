//! Finds media by its id, and waits for uploads to reserved URIs. Specification: Client-Server API, "Content
//! repository", on `timeout_ms`.

use std::time::Duration;

use alphorn_engine::Topic;
use alphorn_http::{App, Client};
use alphorn_media::{BlobKey, MediaId};
use alphorn_model::{ErrorCode, Refusal};
use alphorn_store::MediaRow;

use crate::{Remote, remote::RemoteFile};

/// How long a request waits for an upload by default.
const UPLOAD_WAIT_MS: u64 = 20_000;
/// How long a request waits for an upload at most.
const UPLOAD_WAIT_MS_MAX: u64 = 60_000;

/// Uploaded media.
#[derive(Debug, Clone)]
pub(crate) struct StoredMedia {
    pub(crate) key: BlobKey,
    pub(crate) content_type: String,
    pub(crate) file_name: Option<String>,
    pub(crate) size_bytes: u64,
    pub(crate) sha256: String,
}

/// Returns how long a request waits for an upload.
pub(crate) fn upload_wait(timeout_ms: Option<u64>) -> Duration {
    Duration::from_millis(timeout_ms.unwrap_or(UPLOAD_WAIT_MS).min(UPLOAD_WAIT_MS_MAX))
}

/// Returns media of this server or of another one.
///
/// # Errors
/// As for [`content`], or why the other server did not deliver it.
pub(crate) async fn for_client(
    app: &App,
    remote: Remote,
    client: &Client,
    (server, id): (&str, &str),
    timeout_ms: Option<u64>,
) -> Result<StoredMedia, Refusal> {
    let Some(remote) = remote.filter(|_| server != app.engine().server_name().as_str()) else {
        return local(app, (server, id), timeout_ms).await;
    };
    let file = RemoteFile::parse(server, id).ok_or_else(media_not_found)?;
    if let Some(copy) = read_copy(app, &file).await? {
        return Ok(copy);
    }
    remote.fetch_for(app, client, &file, upload_wait(timeout_ms)).await?;
    read_copy(app, &file).await?.ok_or_else(media_not_found)
}

/// Returns media of this server.
///
/// # Errors
/// As for [`content`].
pub(crate) async fn local(
    app: &App,
    (server, id): (&str, &str),
    timeout_ms: Option<u64>,
) -> Result<StoredMedia, Refusal> {
    content(app, &local_media_id(app, server, id)?, timeout_ms).await
}

/// Returns the copy of another server's file, or `None` if it has to be fetched.
async fn read_copy(app: &App, file: &RemoteFile) -> Result<Option<StoredMedia>, Refusal> {
    let name = file.name();
    match app.engine().read(move |reader| Ok(reader.media_row(&name)?)).await? {
        Some(copy) if copy.quarantined => Err(media_not_found()),
        Some(copy) if !copy.deleted => stored(app, copy),
        _ => Ok(None),
    }
}

/// Parses the id of local media.
///
/// # Errors
/// `M_NOT_FOUND`.
pub(crate) fn local_media_id(app: &App, server: &str, id: &str) -> Result<MediaId, Refusal> {
    if server != app.engine().server_name().as_str() {
        return Err(Refusal::not_found("media of other servers is not available"));
    }
    MediaId::parse(id).map_err(|_| media_not_found())
}

/// The refusal for unknown media.
pub(crate) fn media_not_found() -> Refusal {
    Refusal::not_found("media not found")
}

/// Returns uploaded media. If its URI is only reserved, waits for the upload.
///
/// # Errors
/// `M_NOT_FOUND`; `M_NOT_YET_UPLOADED` if the upload does not arrive in time.
pub(crate) async fn content(
    app: &App,
    id: &MediaId,
    timeout_ms: Option<u64>,
) -> Result<StoredMedia, Refusal> {
    let wait = upload_wait(timeout_ms);
    // First read without subscribing: nearly all media is already uploaded.
    if let Some(media) = read_media(app, id).await? {
        return Ok(media);
    }
    let subscription = app.engine().notifier().subscribe(vec![Topic::media(id.as_str())]);
    let media = async {
        loop {
            if let Some(media) = read_media(app, id).await? {
                return Ok(Some(media));
            }
            subscription.changed().await;
        }
    };
    let media = tokio::select! {
        media = media => media?,
        () = tokio::time::sleep(wait) => None,
        () = app.shutdown().stopping() => None,
    };
    media.ok_or_else(|| Refusal::new(ErrorCode::NotYetUploaded, "content not uploaded yet"))
}

/// Returns what is known of local media. Another node may have accepted it a moment ago.
///
/// # Errors
/// `M_NOT_FOUND`, or `IO.ALPHORN.NODE_BEHIND` if this node cannot tell.
pub(crate) async fn row(app: &App, id: &MediaId) -> Result<MediaRow, Refusal> {
    let engine = app.engine();
    let read = || {
        let name = id.to_string();
        engine.read_short(move |reader| Ok(reader.media_row(&name)?))
    };

    if let Some(row) = read().await? {
        return Ok(row);
    }
    engine.read_barrier().await?;
    read().await?.ok_or_else(media_not_found)
}

/// Returns uploaded media, or `None` if its URI is only reserved.
async fn read_media(app: &App, id: &MediaId) -> Result<Option<StoredMedia>, Refusal> {
    let media_row = row(app, id).await?;
    if media_row.quarantined || media_row.deleted {
        return Err(media_not_found());
    }
    stored(app, media_row)
}

fn stored(app: &App, media_row: MediaRow) -> Result<Option<StoredMedia>, Refusal> {
    let MediaRow { object: Some(object), content_type, file_name, size_bytes, sha256, .. } = media_row else {
        let expired = media_row.expires_at.is_some_and(|end| end <= app.engine().now_ms());
        return if expired { Err(media_not_found()) } else { Ok(None) };
    };
    let Ok(key) = BlobKey::parse(&object) else {
        tracing::error!(media = media_row.id, "invalid blob key in the store");
        return Err(Refusal::internal());
    };
    Ok(Some(StoredMedia {
        key,
        content_type: content_type.unwrap_or_default(),
        file_name,
        size_bytes: size_bytes.unwrap_or_default(),
        sha256: sha256.unwrap_or_default(),
    }))
}
