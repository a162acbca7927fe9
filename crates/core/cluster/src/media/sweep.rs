//! Removes what the object store does not need any more: objects that no upload has, the markers of deleted ones, and the
//! chunks of those that were never completed.
//!
//! An object is a description on one subject, and chunks on another. Only the leader of the stream is asked, because a replica
//! that lags would make chunks look nameless.

use std::collections::HashSet;

use alphorn_log::jetstream::Names;
use alphorn_media::storage::UnusedKeys;
use async_nats::jetstream::context::GetStreamErrorKind;
use async_nats::jetstream::message::StreamMessage;
use async_nats::jetstream::object_store::ObjectInfo;
use async_nats::jetstream::stream::{RawMessageError, RawMessageErrorKind, Stream};
use async_nats::{Client, Error, jetstream};
use futures_util::TryStreamExt as _;

/// Returns the number of objects that it has removed.
pub(super) async fn sweep(
    client: &Client,
    names: &Names,
    before_ms: u64,
    unused: UnusedKeys,
) -> Result<u64, Error> {
    let stream = match jetstream::new(client.clone()).get_stream(names.media_stream()).await {
        Err(error) if matches!(error.kind(), GetStreamErrorKind::JetStream(error) if error.error_code() == jetstream::ErrorCode::STREAM_NOT_FOUND) =>
        {
            return Ok(0);
        }
        found => found?,
    };
    let bucket = names.media_bucket();
    let is_old = |message: &StreamMessage| {
        u64::try_from(message.time.unix_timestamp()).is_ok_and(|seconds| seconds < before_ms / 1_000)
    };

    let subjects = stream.info_with_subjects(format!("$O.{bucket}.C.>")).await?;
    let mut nameless: HashSet<String> = subjects.map_ok(|(subject, _)| subject).try_collect().await?;

    let (mut next, mut removed) = (1, 0);
    while let Some(message) =
        found(stream.get_first_raw_message_by_subject(format!("$O.{bucket}.M.>"), next).await)?
    {
        next = message.sequence + 1;
        let object: ObjectInfo = serde_json::from_slice(&message.payload)?;
        let chunks = format!("$O.{bucket}.C.{}", object.nuid);
        let has_chunks = nameless.remove(&chunks);

        if is_old(&message) && (object.deleted || !unused(vec![object.name]).await?.is_empty()) {
            // A part can be uploaded again under the same name.
            stream.purge().filter(message.subject.as_str()).sequence(next).await?;
            if has_chunks {
                stream.purge().filter(chunks).await?;
            }
            removed += 1;
        }
    }

    for chunks in nameless {
        if last_of(&stream, &chunks).await?.is_some_and(|last| is_old(&last)) {
            stream.purge().filter(chunks).await?;
            removed += 1;
        }
    }

    Ok(removed)
}

async fn last_of(stream: &Stream, subject: &str) -> Result<Option<StreamMessage>, RawMessageError> {
    found(stream.get_last_raw_message_by_subject(subject).await)
}

fn found(result: Result<StreamMessage, RawMessageError>) -> Result<Option<StreamMessage>, RawMessageError> {
    match result {
        Err(error) if error.kind() == RawMessageErrorKind::NoMessageFound => Ok(None),
        result => result.map(Some),
    }
}
