//! Gives the archiver the key bundles of members, and messages with which it checks their keys.
//! Specification: Client-Server API, "Sharing keys between users".

use alphorn_archive_keys::{
    protocol::{BUNDLE_BYTES_MAX, EarlierRequest, Response, SAMPLES_MAX, Sample},
    vodozemac::base64_encode,
};
use alphorn_archive_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_media::{BlobKey, MediaRepository, StorageError};
use alphorn_model::Refusal;
use alphorn_store::Reader;
use futures_util::StreamExt as _;

use super::{archive_in, joined, parse};
use crate::queries::Queries as _;

/// The messages of a session that are tried as its sample. The content of some may have expired, or been deleted.
const CANDIDATES_MAX: usize = 20;

/// Returns the response to a request, without the fields that all responses have.
pub(crate) async fn respond(
    engine: &Engine,
    media: &MediaRepository,
    request: EarlierRequest,
) -> Result<Response, Refusal> {
    match request {
        EarlierRequest::Bundle { room_id, sender, url } => {
            let id =
                url.strip_prefix(&format!("mxc://{}/", engine.server_name())).unwrap_or_default().to_owned();
            let key = engine.read(move |reader| find_bundle(reader, &room_id, &sender, &id)).await?;
            let Some(key) = key else { return Ok(Response::default()) };
            let bytes = read_file(media, &key).await.map_err(|error| {
                tracing::warn!(%error, "could not read a key bundle for the archiver");
                Refusal::internal()
            })?;
            Ok(Response { bundle: Some(base64_encode(bytes)), ..Response::default() })
        }
        EarlierRequest::Samples { sessions, .. } if sessions.len() > SAMPLES_MAX => {
            Err(Refusal::invalid_param(format!("expected at most {SAMPLES_MAX} sessions")))
        }
        EarlierRequest::Samples { room_id, sessions } => {
            let samples = engine.read(move |reader| {
                let mut samples = Vec::new();
                for (session, index) in &sessions {
                    samples.extend(find_sample(reader, &room_id, session, *index)?);
                }
                Ok(samples)
            });
            Ok(Response { samples: samples.await?, ..Response::default() })
        }
    }
}

/// Returns an upload of a member, if their room lacks keys.
fn find_bundle(
    reader: &Reader<'_>,
    room_id: &str,
    sender: &str,
    id: &str,
) -> Result<Option<BlobKey>, ReadError> {
    let lacks_keys = reader.earlier_count(room_id)?.is_some_and(|count| count.missing > 0);
    if !lacks_keys || archive_in(reader, room_id)?.is_none() || joined(reader, room_id, sender)?.is_none() {
        return Ok(None);
    }
    let file = reader.media_row(id)?.filter(|file| {
        file.user == sender
            && !(file.quarantined || file.deleted)
            && file.size_bytes.is_some_and(|bytes| bytes <= BUNDLE_BYTES_MAX)
    });
    Ok(file.and_then(|file| BlobKey::parse(&file.object?).ok()))
}

async fn read_file(media: &MediaRepository, key: &BlobKey) -> Result<Vec<u8>, StorageError> {
    let (mut stream, mut bytes) = (media.read(key, None).await?.stream, Vec::new());
    while let Some(piece) = stream.next().await {
        bytes.extend_from_slice(&piece?);
    }
    Ok(bytes)
}

fn find_sample(
    reader: &Reader<'_>,
    room_id: &str,
    session: &str,
    index: u32,
) -> Result<Option<Sample>, ReadError> {
    for position in reader.earlier_gaps(room_id, session, index, CANDIDATES_MAX)? {
        let event = reader.event_at(position)?.as_ref().map(parse).unwrap_or_default();
        if let (Some(sender), Some(ciphertext)) =
            (event["sender"].as_str(), event["content"]["ciphertext"].as_str())
        {
            let (sender, ciphertext) = (sender.to_owned(), ciphertext.to_owned());
            return Ok(Some(Sample { session_id: session.to_owned(), sender, ciphertext }));
        }
    }
    Ok(None)
}
