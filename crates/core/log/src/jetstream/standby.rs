//! Monitors a standby site: how far it is behind, and whether it was promoted.

use std::{sync::Arc, time::Duration};

use async_nats::jetstream;
use tokio::time::Instant;

use super::{SharedState, sites, stream};

/// How often the state of a standby site is checked.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// How long to wait for a response of the broker.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// How often an active site tries to seal the log of the previous one.
const SEAL_INTERVAL: Duration = Duration::from_secs(5);

/// Monitors the site until the node stops.
pub(super) async fn run(shared: Arc<SharedState>) {
    let mut last_check = Instant::now();
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let standby = shared.health.standby();
        if standby.is_none() && last_check.elapsed() < SEAL_INTERVAL {
            continue;
        }
        last_check = Instant::now();
        match tokio::time::timeout(RESPONSE_TIMEOUT, stream::find(&shared.client, &shared.names)).await {
            Ok(Ok(Some(info))) => {
                let now = stream::standby(&info);
                if standby.is_some() && now.is_none() {
                    tracing::info!("site promoted: now accepting writes");
                }
                if now.is_none() && standby.is_none() {
                    seal_previous_site(&shared, &info).await;
                }
                if standby.is_some() {
                    // A standby site writes no records, so only this response shows that the broker works.
                    shared.health.mark_responsive();
                    shared.health.set_standby(now);
                }
            }
            Ok(_) => {}
            Err(_) if standby.is_some() => {
                shared.health.mark_unresponsive();
                if let Err(error) = shared.client.force_reconnect().await {
                    tracing::debug!(%error, "could not reconnect to another NATS server");
                }
            }
            Err(_) => {}
        }
    }
}

/// Seals the log of the previous site as soon as its broker can be reached, so that nothing can be written there any
/// more.
async fn seal_previous_site(shared: &SharedState, info: &jetstream::stream::Info) {
    let Some(previous) =
        info.config.metadata.get(stream::PREVIOUS).and_then(|text| sites::RemoteStream::parse(text))
    else {
        return;
    };
    let epochs = stream::epochs(&info.config.metadata).len();
    match tokio::time::timeout(RESPONSE_TIMEOUT, sites::seal_previous_log(&shared.client, &previous, epochs))
        .await
    {
        Ok(Ok(true)) => tracing::warn!(
            stream = previous.stream,
            domain = previous.domain,
            "previous site's log sealed: see `alphorn cluster lost` for records that were not replicated"
        ),
        Ok(Ok(false)) | Err(_) => {}
        Ok(Err(error)) => tracing::debug!(%error, "could not seal the previous site's log"),
    }
}
