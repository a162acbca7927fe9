//! Receives uploads: limited, streamed, and durable before the response.

use std::sync::Arc;

use alphorn_engine::budget::{PoolShare, Subject};
use alphorn_http::{App, Client};
use alphorn_media::{BlobKey, MediaId, MediaRepository, PutError, StorageError, content_type, file_name};
use alphorn_model::{Aggregate, ErrorCode, Fact, OwnedRoomId, Refusal, fact::MediaFact};
use axum::body::Body;
use http::{HeaderMap, header};
use serde::Deserialize;

use crate::response::storage_unavailable;

/// The query of an upload.
#[derive(Default, Deserialize)]
pub(crate) struct UploadQuery {
    pub(crate) filename: Option<String>,
    /// The room for which the file is meant. Its residency then applies to the file.
    #[serde(rename = "io.alphorn.room_id")]
    pub(crate) room: Option<OwnedRoomId>,
}

/// Returns the size limit of an upload in bytes.
pub(crate) fn size_bytes_max(app: &App, media: &MediaRepository) -> u64 {
    app.upload_bytes_max().min(media.config().upload_size_bytes_max)
}

/// Returns random bytes for ids.
pub(crate) fn random<const N: usize>(app: &App) -> [u8; N] {
    let mut bytes = [0; N];
    app.engine().entropy().fill(&mut bytes);
    bytes
}

/// A permitted upload. Its size is taken from the user's budget, and refunded unless [`UploadPermit::keep`] is called.
#[must_use]
pub(crate) struct UploadPermit {
    app: App,
    subject: Subject,
    bytes: u64,
    /// Counts towards the user's quota during the upload.
    _uploading: PoolShare<String>,
}

const BYTES_LIMIT: &str = "upload bytes";

impl UploadPermit {
    fn take(app: &App, user: &str, bytes: u64) -> alphorn_http::Result<Self> {
        let subject = Subject::User(user.to_owned());
        let uploads_in_progress = app
            .uploads_in_progress()
            .take(&user.to_owned(), bytes)
            .map_err(|error| Refusal::caused_by(&error))?;
        app.limits().check_amount(BYTES_LIMIT, &subject, amount(bytes), 0.0)?;
        Ok(Self { app: app.clone(), subject, bytes, _uploading: uploads_in_progress })
    }

    /// Confirms that the upload was stored, and its actual size.
    pub(crate) fn keep(mut self, size_bytes: u64) {
        self.bytes = self.bytes.saturating_sub(size_bytes);
    }
}

impl Drop for UploadPermit {
    fn drop(&mut self) {
        self.app.limits().refund(BYTES_LIMIT, &self.subject, amount(self.bytes));
    }
}

#[expect(clippy::cast_precision_loss, reason = "uploads are far smaller than 2^53 bytes")]
pub(crate) const fn amount(bytes: u64) -> f64 {
    bytes as f64
}

/// Checks whether a client can upload, before the body is read.
///
/// # Errors
/// `M_GUEST_ACCESS_FORBIDDEN`, `M_USER_SUSPENDED`, `M_LIMIT_EXCEEDED`, `M_TOO_LARGE`; `M_RESOURCE_LIMIT_EXCEEDED` if
/// the user's quota is used up or the disk is nearly full.
pub(crate) async fn check_may_upload(
    app: &App,
    media: &MediaRepository,
    client: &Client,
    headers: &HeaderMap,
) -> alphorn_http::Result<UploadPermit> {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    app.limits().check("upload", Subject::User(client.user.to_string()))?;
    let content_length =
        headers.get(header::CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse().ok());
    let bytes_max = size_bytes_max(app, media);
    let bytes: u64 = content_length.unwrap_or(bytes_max);
    if bytes > bytes_max {
        return Err(too_large(bytes_max).into());
    }
    app.engine().write_budget().check_disk_space_for(content_length.unwrap_or(0))?;
    let permit = UploadPermit::take(app, client.user.as_str(), bytes)?;
    if let Some(quota) = app.media_bytes_per_user_max() {
        let user = client.user.to_string();
        let uploads_in_progress = app.uploads_in_progress().held_by(&user);
        let used = app.engine().read(move |reader| {
            // Hidden files count only beyond a quota of their own, so that deleting one does not reveal a legal hold.
            let hidden = reader.hidden_media_bytes(&user)?.saturating_sub(quota);
            Ok(reader.media_total(&user)?.map_or(0, |total| total.bytes).saturating_add(hidden))
        });
        if used.await?.saturating_add(uploads_in_progress) > quota {
            let message = format!("your files exceed the limit of {quota} bytes");
            return Err(Refusal::new(ErrorCode::ResourceLimitExceeded, message).into());
        }
    }
    Ok(permit)
}

/// Stores a file, and returns its new `mxc:` URI.
///
/// # Errors
/// If the client cannot upload it, or as for [`store`].
pub(crate) async fn store_new(
    app: &App,
    media: &Arc<MediaRepository>,
    client: &Client,
    headers: &HeaderMap,
    query: UploadQuery,
    body: Body,
) -> alphorn_http::Result<String> {
    let permit = check_may_upload(app, media, client, headers).await?;
    let stored = store(app, media, client, (headers, query), body, permit).await?;
    let id = MediaId::from_random(random(app));
    if let Err(refusal) = app.engine().append_facts(Aggregate::Media(id.to_string()), stored.facts).await {
        discard(media, &stored.key, &refusal).await;
        return Err(refusal.into());
    }
    stored.permit.keep(stored.size_bytes);
    Ok(format!("mxc://{}/{id}", app.engine().server_name()))
}

/// Stores the body of an upload. It is durable when this function returns, but nobody can access it until the returned
/// facts are appended to the log.
///
/// # Errors
/// `M_TOO_LARGE`, or if the disk is full, the client closed the connection, or the storage failed.
pub(crate) async fn store(
    app: &App,
    media: &MediaRepository,
    client: &Client,
    (headers, query): (&HeaderMap, UploadQuery),
    body: Body,
    permit: UploadPermit,
) -> Result<StoredUpload, Refusal> {
    let key = BlobKey::from_random(random(app));
    let bytes_max = size_bytes_max(app, media);
    let stored = media.storage().put(&key, body.into_data_stream(), bytes_max).await.map_err(refuse)?;
    let content_type_header = headers.get(header::CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let fact = MediaFact::Uploaded {
        user: client.user.clone(),
        content_type: content_type::sanitize(content_type_header),
        file_name: query.filename.as_deref().and_then(file_name::sanitize),
        size_bytes: stored.size_bytes,
        sha256: stored.sha256.to_hex(),
        object: key.to_string(),
    };
    let room = query.room.filter(|_| app.federation().is_some()).map(|room| MediaFact::RoomNamed { room });
    let facts = [fact].into_iter().chain(room).map(Fact::Media).collect();
    Ok(StoredUpload { key, facts, size_bytes: stored.size_bytes, permit })
}

/// A stored file, and the facts that make it accessible.
pub(crate) struct StoredUpload {
    pub(crate) key: BlobKey,
    pub(crate) facts: Vec<Fact>,
    pub(crate) size_bytes: u64,
    pub(crate) permit: UploadPermit,
}

/// Deletes a file whose fact was refused. If it is unknown whether the fact was stored, the file remains, and garbage
/// collection deletes it if necessary.
pub(crate) async fn discard(media: &Arc<MediaRepository>, key: &BlobKey, why: &Refusal) {
    if matches!(why.code, ErrorCode::WritesUnavailable) {
        return;
    }
    if let Err(error) = media.delete(key).await {
        tracing::warn!(%error, "could not delete the media file; garbage collection will retry");
    }
}

fn too_large(bytes_max: u64) -> Refusal {
    Refusal::new(ErrorCode::TooLarge, format!("the upload exceeds {bytes_max} bytes"))
}

pub(crate) fn refuse(error: PutError<axum::Error>) -> Refusal {
    match error {
        PutError::TooLarge { size_bytes_max } => too_large(size_bytes_max),
        PutError::Body(_) => Refusal::new(ErrorCode::Unknown, "the upload is incomplete").with_status(400),
        PutError::Storage(StorageError::StorageFull) => Refusal::writes_unavailable("the disk is full"),
        PutError::Storage(StorageError::NoRoom) => Refusal::new(
            ErrorCode::ResourceLimitExceeded,
            "the server's space for files is used up: the rest is reserved for messages",
        ),
        PutError::Storage(error) => {
            tracing::error!(%error, "could not store an upload");
            storage_unavailable()
        }
    }
}
