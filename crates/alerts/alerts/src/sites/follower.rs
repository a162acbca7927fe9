//! Keeps the copies of the other sites up to date.

use std::time::Duration;

use alphorn_http::federation::{Federation, FederationError, FederationRequest, Site};
use alphorn_model::TimestampMs;
use alphorn_worker::{Backoff, NextRound, Outcome, Worker, clock};
use futures_util::future::join_all;

use super::feed::{self, CopyRequest, CopyResponse};
use crate::{copies::Stored, service::Alerts, visitors};

/// What a site with 20,000 people needs is about a fifth of this.
const COPY_BYTES_MAX: usize = 32 << 20;
const RESPONSE_BYTES_MAX: usize = 8 << 20;
const RETRY: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(60));
const PAUSE: Duration = Duration::from_secs(1);
const REFUSED_PAUSE: Duration = Duration::from_secs(60);
/// The pause for a site with a slow link or an older version.
const LONG_PAUSE: Duration = Duration::from_secs(600);
/// How much older than the truth a copy can seem after a restart.
const SAVE_INTERVAL_MS: TimestampMs = 600_000;

/// Follows all sites without end. Each node runs it.
pub(crate) async fn follow_sites(alerts: Alerts) {
    while !alerts.is_connected() {
        clock::sleep(PAUSE).await;
    }
    let federation = alerts.federation();
    let sites = federation.as_deref().map(Federation::sites).unwrap_or_default();
    if let Err(error) =
        alerts.settings.copies.keep_only(&Vec::from_iter(sites.iter().map(|site| site.server.as_str())))
    {
        tracing::error!(%error, "could not delete the copy of a former site");
    }
    let Some(federation) = federation.as_deref() else { return };

    let followers = sites.iter().map(|site| {
        let stored = alerts.settings.copies.load(site.server.as_str());
        let follower = Follower { alerts: &alerts, federation, site, saved_at: stored.confirmed_at, stored };
        let contact = || async { tokio::join!(federation.next_contact(&site.server), clock::sleep(PAUSE)) };
        let worker = Worker::new("copies of sites").waits_for_others().backoff(RETRY).retry_on(contact);
        worker.run_with(follower, |follower| Box::pin(follower.round()))
    });
    join_all(followers).await;
}

struct Follower<'a> {
    alerts: &'a Alerts,
    federation: &'a (dyn Federation + 'static),
    site: &'a Site,
    stored: Stored,
    saved_at: TimestampMs,
}

impl Follower<'_> {
    async fn round(&mut self) -> Outcome {
        let server = self.stored.server.clone();
        let needs = self.alerts.read(move |reader| visitors::needed_at(reader, &server)).await?;
        let hashes =
            self.stored.buckets.iter().map(|(number, bucket)| (*number, bucket.hash.clone())).collect();
        // After a break, the age of the copy is corrected at once.
        let waits = self.alerts.engine.now_ms().abs_diff(self.stored.confirmed_at) < feed::WAIT_MS;

        let request = FederationRequest::post(feed::PATH.to_owned(), &CopyRequest { hashes, needs, waits });
        let timeout = request.timeout + Duration::from_millis(feed::WAIT_MS);
        let request = FederationRequest { timeout, response_bytes_max: RESPONSE_BYTES_MAX, ..request };
        match self.federation.fetch(&self.site.server, request).await {
            Ok(response) => self.take(response),
            Err(error) if error.is_unsupported() => Ok(NextRound::After(LONG_PAUSE)),
            Err(FederationError::Refused { status: 403, errcode, .. }) if errcode == "M_FORBIDDEN" => {
                self.forget()
            }
            // A site that is cut off has a check of its own, and so has the age of its copy.
            Err(_) => Ok(NextRound::BackOff),
        }
    }

    fn take(&mut self, CopyResponse { buckets, is_complete }: CopyResponse) -> Outcome {
        let copies = &self.alerts.settings.copies;
        let now = self.alerts.engine.now_ms();
        let has_changed = !buckets.is_empty();
        self.stored.buckets.extend(buckets);
        self.stored.buckets.retain(|_, bucket| !bucket.items.is_empty());

        let size: usize = self
            .stored
            .buckets
            .values()
            .flat_map(|bucket| &bucket.items)
            .filter(|_| has_changed)
            .map(|item| item.to_string().len())
            .sum();
        if size > COPY_BYTES_MAX {
            self.stored.buckets.clear();
            return Err(
                format!("the copy of {} has more than {COPY_BYTES_MAX} bytes", self.stored.server).into()
            );
        }
        if !is_complete {
            return Ok(NextRound::Now);
        }

        self.stored.confirmed_at = now;
        let is_new = !copies.confirm(&self.stored.server, now);
        if is_new || has_changed || now.abs_diff(self.saved_at) > SAVE_INTERVAL_MS {
            tokio::task::block_in_place(|| {
                // What a screen has shown must survive a crash.
                let saved = copies.save(&self.stored);
                copies.publish(&self.stored);
                saved
            })?;
            self.saved_at = now;
        }
        Ok(NextRound::After(if self.site.is_slow { LONG_PAUSE } else { PAUSE }))
    }

    /// The site does not accept alerts from this one, or no longer.
    fn forget(&mut self) -> Outcome {
        self.stored.buckets.clear();
        self.alerts.settings.copies.remove(&self.stored.server)?;
        Ok(NextRound::After(if self.site.is_slow { LONG_PAUSE } else { REFUSED_PAUSE }))
    }
}
