//! The followers that poll feeds. Each feed has its own, so that one that hangs delays no other.

use std::{collections::HashMap, time::Duration};

use alphorn_alert_tables::{StoredCapSource, prelude::*};
use alphorn_alerts::{
    access::officers,
    automatic::messages,
    link::token_hash,
    service::{Alerts, Changes},
};
use alphorn_egress::{Download, EgressError, resolve_reference};
use alphorn_model::{Aggregate, Fact, Refusal, fact::CapFact};
use alphorn_worker::{NextRound, Outcome, Worker, next_change};
use futures_util::{StreamExt as _, future::join_all, stream};
use tokio::task::spawn_blocking;

use super::{
    FEED_BYTES_MAX, FeedEntry, MESSAGE_BYTES_MAX, Message, intake::mark_replaced, parse_feed, parse_message,
    receive,
};
use crate::texts::SourceTexts;

const CONTENT_TYPES: &[&str] = &[
    "application/cap+xml",
    "application/atom+xml",
    "application/rss+xml",
    "application/xml",
    "text/xml",
    "application/common-alerting-protocol+xml",
    "application/octet-stream",
    "text/plain",
];

/// Most linked messages that one poll downloads, and how many of them at the same time.
const DOWNLOADS_MAX: usize = 40;
const PARALLEL_DOWNLOADS: usize = 4;

/// Officers are notified after this many polls in a row have failed.
const FAILURES_MAX: u32 = 3;

/// The start of errors that concern one entry, and not the whole feed.
const ENTRY_FAILS: &str = "an entry of the feed fails: ";
const MESSAGE_FAILS: &str = "a message was refused: ";

/// What happened to the links of a feed, by their hashes. After a restart, they are read again and found to be duplicates.
type Links = HashMap<String, LinkState>;

#[derive(Clone, Copy)]
enum LinkState {
    /// The number of failed attempts.
    Open(u32),
    Done,
}

/// Polls all feeds. They begin again when a source is saved or deleted.
pub(crate) async fn poll_all(alerts: &Alerts, changes: &Changes) {
    let round = || async {
        let changed = next_change(changes);
        let sources = alerts.read(|reader| Ok(reader.cap_sources()?)).await?;
        let mut feeds = Vec::new();
        for stored in &sources {
            let Some(url) = &stored.source.feed_url else { continue };
            let feed = Feed { alerts, stored, url, links: Links::new(), failures: 0, outages: 0 };
            feeds.push(Worker::new("CAP feeds").run_with(feed, |feed| Box::pin(feed.round())));
        }
        let has_feeds = !feeds.is_empty();
        tokio::select! {
            () = changed => {}
            _ = join_all(feeds), if has_feeds => {}
        }
        Ok(NextRound::Now)
    };
    Worker::new("CAP feeds").waits_for_others().run(round).await;
}

/// The worker of one feed.
struct Feed<'a> {
    alerts: &'a Alerts,
    stored: &'a StoredCapSource,
    url: &'a str,
    links: Links,
    /// The polls in a row that have failed, and those that had no response.
    failures: u32,
    outages: u32,
}

impl Feed<'_> {
    async fn round(&mut self) -> Outcome {
        let Self { alerts, stored, url, links, failures, outages } = self;
        let error = Box::pin(poll(alerts, stored, url, links))
            .await
            .err()
            .map(|refusal| format!("{:.200}", refusal.message));

        *failures = if error.is_some() { FAILURES_MAX.min(*failures + 1) } else { 0 };
        let is_down = is_outage(error.as_deref()) == Some(true);
        *outages = if is_down { FAILURES_MAX.min(*outages + 1) } else { 0 };
        if matches!(if is_down { *outages } else { *failures }, 0 | FAILURES_MAX)
            && let Err(error) = record_health(alerts, stored.id.clone(), error).await
        {
            tracing::warn!(source = stored.id, %error, "could not record the state of a CAP feed");
        }
        Ok(NextRound::After(Duration::from_secs(stored.source.poll_seconds.into())))
    }
}

/// Shows on a source whether the last message that it has sent could be read.
pub(crate) async fn note_message(alerts: &Alerts, id: String, refusal: Option<&Refusal>) {
    let (source, error) =
        (id.clone(), refusal.map(|refusal| format!("{MESSAGE_FAILS}{:.200}", refusal.message)));
    let stored = alerts.engine.read(move |reader| Ok(reader.cap_source(&source)?)).await.ok().flatten();
    let current = stored.and_then(|stored| stored.error);
    // A message says nothing about the feed.
    let is_news = current.is_some() != error.is_some()
        && current.is_none_or(|current| current.starts_with(MESSAGE_FAILS));
    if is_news && let Err(error) = record_health(alerts, id, error).await {
        tracing::warn!(%error, "could not record the state of a CAP source");
    }
}

/// `None` without an error.
fn is_outage(error: Option<&str>) -> Option<bool> {
    error.map(|error| !error.starts_with(ENTRY_FAILS) && !error.starts_with(MESSAGE_FAILS))
}

/// An invalid entry can stay in a feed for weeks, so an outage during that time is reported, too.
async fn record_health(alerts: &Alerts, id: String, error: Option<String>) -> Result<(), Refusal> {
    let texts = SourceTexts::of(alerts.settings.language);
    let decision = alerts.engine.decide(Aggregate::CapSource(id.clone()), move |reader| {
        let mut facts = Vec::new();
        if let Some(stored) = reader
            .cap_source(&id)?
            .filter(|stored| is_outage(stored.error.as_deref()) != is_outage(error.as_deref()))
        {
            facts.push(Fact::Cap(CapFact::FeedChecked(error.clone())));
            if let Some(error) = &error {
                facts.extend(messages(
                    officers(reader)?,
                    &format!("{} · {}\n{error}", stored.source.name, texts.feed_fails),
                ));
            }
        }
        Ok((facts, ()))
    });
    decision.await
}

async fn download(alerts: &Alerts, url: &str, bytes_max: usize) -> Result<Download, Refusal> {
    Err(Refusal::invalid_param(
        match alerts.settings.webhook_egress.get(url, CONTENT_TYPES, bytes_max).await {
            Ok(download) if !download.truncated => return Ok(download),
            Ok(_) => format!("a file is larger than {} MiB", bytes_max >> 20),
            Err(EgressError::Forbidden(_)) => {
                "the host has a private address, and is not in `alerts.webhook_internal_hosts`".to_owned()
            }
            Err(error) => error.to_string(),
        },
    ))
}

/// All followers share one task, so work on large files must not block it: chat messages of alerts would wait.
async fn in_background<T: Send + 'static>(
    alerts: &Alerts,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, Refusal> {
    let _turn = alerts.engine.wait_for_body_turn().await?;
    spawn_blocking(work).await.map_err(|error| Refusal::caused_by(&error))
}

async fn linked_message(alerts: &Alerts, url: Option<String>) -> Result<Message, Refusal> {
    let url = url.ok_or_else(|| Refusal::invalid_param("the feed has an invalid link"))?;
    let file = download(alerts, &url, MESSAGE_BYTES_MAX).await?;
    in_background(alerts, move || parse_message(&file.body)).await?
}

/// An entry that fails does not stop the others. It is reported, and tried again after all new ones.
async fn poll(
    alerts: &Alerts,
    stored: &StoredCapSource,
    url: &str,
    links: &mut Links,
) -> Result<(), Refusal> {
    let Download { url: base, body, .. } = download(alerts, url, FEED_BYTES_MAX).await?;
    let entries = in_background(alerts, move || parse_feed(&body)).await??;
    let (known, mut found, mut wanted) = (std::mem::take(links), Vec::new(), Vec::new());
    for entry in entries {
        match entry {
            FeedEntry::Embedded(message) => found.push((None, message)),
            FeedEntry::Link { url: link, version } => {
                let (key, link) = (token_hash(&format!("{link} {version}")), resolve_reference(&base, &link));
                let state = known.get(&key).copied().unwrap_or(LinkState::Open(0));
                // Some feeds without warnings have one entry that links to the feed itself.
                let is_own = link.as_ref().is_some_and(|link| link == url || *link == base);
                if let (None, LinkState::Open(attempts), false) =
                    (links.insert(key.clone(), state), state, is_own)
                {
                    wanted.push((attempts, key, link));
                }
            }
        }
    }
    wanted.sort_by_key(|(attempts, ..)| *attempts);
    let mut downloads = Vec::new();
    for (attempts, key, link) in wanted.into_iter().take(DOWNLOADS_MAX) {
        links.insert(key.clone(), LinkState::Open(attempts.saturating_add(1)));
        downloads.push(async move { (Some(key), linked_message(alerts, link).await) });
    }
    found.extend(stream::iter(downloads).buffer_unordered(PARALLEL_DOWNLOADS).collect::<Vec<_>>().await);
    // An update may name only its direct predecessor, so that has to be stored first.
    found.sort_by_key(|(_, message)| message.as_ref().ok().map(|message| message.own.sent_at));
    let source = stored.clone();
    let marked = in_background(alerts, move || {
        mark_replaced(&source, found.iter_mut().filter_map(|(_, message)| message.as_mut().ok()).collect());
        found
    });
    let mut result = Ok(());
    for (key, message) in marked.await? {
        let received = async { receive(&alerts.engine, stored.id.clone(), message?).await }.await;
        links.extend(key.filter(|_| received.is_ok()).map(|key| (key, LinkState::Done)));
        result = result.and(received.map(drop));
    }
    result.map_err(|refusal| Refusal::invalid_param(format!("{ENTRY_FAILS}{}", refusal.message)))
}
