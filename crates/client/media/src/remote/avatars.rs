//! Fetches the avatars of other sites' people in advance, so that the directory has them during a cut.

use std::{sync::Arc, time::Duration};

use alphorn_http::{App, federation::Site};
use alphorn_model::{Position, Refusal};
use alphorn_worker::{Backoff, NextRound, Worker, clock::Instant};
use futures_util::future::join_all;

use super::{RemoteFile, RemoteMedia};

/// The number of people that are read at once.
const PAGE_MAX: usize = 100;

/// The pause between two looks for changes, and after a failure.
const INTERVAL: Duration = Duration::from_secs(1);
const RETRY: Duration = Duration::from_secs(30);

/// How often all people are examined again, because avatars can be evicted or missing.
const ROUND: Duration = Duration::from_secs(24 * 60 * 60);

/// Fetches the avatars of all sites without a slow link. Never ends. In a cluster, one node at a time runs it.
pub async fn copy_site_avatars(app: App, remote: Arc<RemoteMedia>) {
    let sites = app.federation().map(|federation| federation.sites()).unwrap_or_default();
    join_all(sites.iter().filter(|site| !site.is_slow).map(|site| follow(&app, &remote, site))).await;
    std::future::pending::<()>().await;
}

async fn follow(app: &App, remote: &Arc<RemoteMedia>, site: &Site) {
    let worker = Worker::new("avatars of sites").on(|| app.engine().next_record()).gather(INTERVAL);
    let state = (app, remote, site, Instant::now(), (Position(0), String::new()));

    worker.backoff(Backoff::constant(RETRY)).run_with(state, |(app, remote, site, end, cursor)| Box::pin(async move {
    if Instant::now() >= *end {
        (*end, *cursor) = (Instant::now() + ROUND, (Position(0), String::new()));
    }
    match copy_page(app, remote, site, cursor).await {
        Ok(has_more) => Ok(NextRound::Within(*end - Instant::now()).or_now_if(has_more)),
        Err(refusal) => {
            tracing::debug!(site = %site.server, %refusal, "could not copy the avatars of a site");
            Ok(NextRound::BackOff)
        }
    }
})).await;
}

/// Fetches the missing avatars of the people after the cursor. Returns true if there were any people.
async fn copy_page(
    app: &App,
    remote: &Arc<RemoteMedia>,
    site: &Site,
    cursor: &mut (Position, String),
) -> Result<bool, Refusal> {
    let (server, (position, user)) = (site.server.to_string(), cursor.clone());
    // Avatars that nobody has asked for must not displace other files.
    let bytes_max = remote.limits.cache_bytes_max / 2;
    let page = app.engine().read(move |reader| {
        let has_space = reader.remote_media_bytes()? < bytes_max;
        let (prefix, mut page) = (format!("mxc://{server}/"), Vec::new());
        for person in reader.site_people_copied_after(&server, (position, &user), PAGE_MAX)? {
            let id = person.profile.get("avatar_url").and_then(|uri| uri.strip_prefix(&prefix));
            let missing = match id.and_then(|id| RemoteFile::parse(&server, id)) {
                Some(file) if has_space && reader.media_row(&file.name())?.is_none() => Some(file),
                _ => None,
            };
            page.push(((person.position, person.user), missing));
        }
        Ok(page)
    });
    let page = page.await?;
    let has_people = !page.is_empty();
    for (next, missing) in page {
        if let Some(file) = missing
            && let Err(refusal) = remote.fetch(app, site.server.as_str(), &file, Duration::ZERO).await
            && app.federation().is_some_and(|federation| federation.unreachable_since(&site.server).is_some())
        {
            return Err(refusal);
        }
        *cursor = next;
    }
    Ok(has_people)
}
