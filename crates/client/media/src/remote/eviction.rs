//! Keeps the copies of other servers' files within their quota.

use alphorn_engine::ReadError;
use alphorn_http::{App, federation::Site};
use alphorn_media::{BlobKey, MediaRepository};
use alphorn_model::{Aggregate, Refusal};
use alphorn_store::Reader;

/// The maximum number of copies that are deleted for one new file. Later files continue the work.
const DELETIONS_MAX: usize = 200;

/// The number of servers, in addition to the sites, among which a copy is chosen.
const SERVERS_MAX: usize = 20;

/// Deletes copies until they take at most `bytes_max`.
pub(super) async fn make_space(app: &App, media: &MediaRepository, bytes_max: u64) {
    for _ in 0..DELETIONS_MAX {
        match evict_one(app, media, bytes_max).await {
            Ok(true) => {}
            Ok(false) => return,
            Err(refusal) => return tracing::debug!(%refusal, "could not delete the copy of a remote file"),
        }
    }
}

/// Returns false if nothing has to be deleted, or nothing can be.
async fn evict_one(app: &App, media: &MediaRepository, bytes_max: u64) -> Result<bool, Refusal> {
    let Some(federation) = app.federation().cloned() else { return Ok(false) };
    let chosen = app.engine().read(move |reader| choose(reader, federation.sites(), bytes_max)).await?;
    let Some(name) = chosen else { return Ok(false) };
    let object = app.engine().decide(Aggregate::Media(name.clone()), move |reader| {
        if reader.media_row(&name)?.is_none_or(|copy| copy.quarantined) {
            return Ok((Vec::new(), None));
        }
        let removal = reader.media_removal(&name)?;
        Ok((removal.facts, removal.object))
    });
    delete_content(media, object.await?).await;
    Ok(true)
}

/// Returns the oldest copy of the server that uses the most space. The files of sites are needed during a cut, so other
/// servers can displace them from only a quarter of the space.
fn choose(reader: &Reader<'_>, sites: &[Site], bytes_max: u64) -> Result<Option<String>, ReadError> {
    let used = reader.remote_media_bytes()?;
    if used <= bytes_max {
        return Ok(None);
    }
    let is_site = |server: &str| sites.iter().any(|site| site.server.as_str() == server);
    let mut totals = reader.remote_media_totals(sites.len() + SERVERS_MAX)?;
    let of_sites: u64 = totals.iter().filter(|total| is_site(&total.user)).map(|total| total.bytes).sum();
    if used.saturating_sub(of_sites) > bytes_max / 4 {
        totals.sort_by_key(|total| is_site(&total.user));
    }
    for total in totals {
        if let Some(name) = reader.oldest_remote_media(&total.user)? {
            return Ok(Some(name));
        }
    }
    Ok(None)
}

/// Deletes content to which no record refers.
pub(super) async fn delete_content(media: &MediaRepository, object: Option<String>) {
    if let Some(key) = object.and_then(|object| BlobKey::parse(&object).ok())
        && let Err(error) = media.delete(&key).await
    {
        tracing::warn!(%error, "could not delete the media file; garbage collection will retry");
    }
}
