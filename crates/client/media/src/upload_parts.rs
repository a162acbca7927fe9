//! `POST /_matrix/media/unstable/io.alphorn/upload/{part,join}`: an upload that continues where it broke off, on any
//! node. The client names the hashes of all parts, and learns which ones are missing.

use std::{collections::BTreeSet, sync::Arc};

use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, JsonBody, JsonResponse, Query, RawBody, Result};
use alphorn_media::{StorageError, UploadPart};
use alphorn_model::{ErrorCode, Refusal};
use axum::{body::Body, extract::State};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use http::{HeaderMap, header};
use serde::Deserialize;
use serde_json::json;

use crate::{
    Repository,
    store_upload::{self, UploadQuery, refuse},
};

const PART_BYTES_MAX: u64 = 1 << 20;
const PARTS_MAX: usize = 400;
/// Parts do not count towards the user's quota, so they have a budget, which joining refunds.
const LIMIT: &str = "unfinished upload parts";

pub(crate) async fn store_part(
    State(app): State<App>,
    media: Repository,
    client: Client,
    RawBody(content): RawBody,
) -> Result {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    app.engine().write_budget().check_disk_space()?;
    app.limits().check(LIMIT, Subject::User(client.user.to_string()))?;
    let part = UploadPart::of(client.user.as_str(), &content);
    media.storage().put(&part.key, stream::iter([Ok(content)]), PART_BYTES_MAX).await.map_err(refuse)?;
    JsonResponse::from_value(&json!({}))
}

#[derive(Deserialize)]
pub(crate) struct PartList {
    sha256: Vec<String>,
    #[serde(default)]
    content_type: String,
}

pub(crate) async fn join(
    State(app): State<App>,
    media: Repository,
    client: Client,
    Query(query): Query<UploadQuery>,
    JsonBody(list): JsonBody<PartList>,
) -> Result {
    if list.sha256.len() > PARTS_MAX {
        return Err(
            Refusal::new(ErrorCode::TooLarge, format!("an upload has at most {PARTS_MAX} parts")).into()
        );
    }
    let subject = Subject::User(client.user.to_string());
    app.limits().check("upload", subject.clone())?;
    let part_of = |hash: &String| UploadPart::with_hash(client.user.as_str(), hash.to_ascii_lowercase());
    let parts: Vec<UploadPart> = list.sha256.iter().map(part_of).collect();
    let (mut missing, mut size_bytes) = (Vec::new(), 0_u64);
    for (index, part) in parts.iter().enumerate() {
        match media.storage().read_part(part).await {
            Ok(read) => size_bytes = size_bytes.saturating_add(read.size_bytes),
            Err(StorageError::NotFound | StorageError::Damaged) => missing.push(index),
            Err(error) => return Err(refuse(error.into()).into()),
        }
    }
    if !missing.is_empty() {
        return JsonResponse::from_value(&json!({ "missing": missing }));
    }

    let mut headers = HeaderMap::from_iter([(header::CONTENT_LENGTH, size_bytes.into())]);
    headers.extend(list.content_type.parse().ok().map(|value| (header::CONTENT_TYPE, value)));
    let source = Arc::clone(&media);
    let contents = stream::iter(parts.clone()).then(move |part| {
        let source = Arc::clone(&source);
        async move { source.storage().read_part(&part).await.map(|read| read.stream) }
    });
    let body = Body::from_stream(contents.try_flatten());
    let uri = store_upload::store_new(&app, &media, &client, &headers, query, body).await?;

    for part in BTreeSet::from_iter(parts) {
        match media.storage().delete(&part.key).await {
            Ok(()) => app.limits().refund(LIMIT, &subject, 1.0),
            Err(error) => {
                tracing::warn!(%error, "could not delete a part of an upload; garbage collection will retry");
            }
        }
    }
    JsonResponse::from_value(&json!({ "content_uri": uri }))
}
