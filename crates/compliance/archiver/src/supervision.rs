//! Reads supervised rooms as a device of the supervisor (`docs/records/set-up-supervision.md`).
//!
//! This device has its own Olm account and its own user id. So it gets keys only from clients that see the supervisor as a
//! member, and only for messages from then on. The archiver knows nothing about classes, and never reads with a key that was
//! sent to the archive.
//!
//! Each round saves new room keys, then the Olm state, and then submits a selection together with the position up to which
//! it has read. The server accepts one selection for each position, so a kill neither loses nor doubles an item.

mod keys;
mod reading;
mod rules;
mod selection;

use std::{convert::Infallible, fs::DirBuilder, os::unix::fs::DirBuilderExt as _};

use alphorn_archive_keys::{
    protocol::{Fetch, Request},
    review::{Batch, ReviewRequest},
};
use alphorn_model::Position;

use crate::{
    ArchiverError, ROUND_INTERVAL, Role, Settings, decrypt_key, device::Device, enrol, exchange, renew_keys,
};
use keys::KeyStore;
pub use rules::{Rules, RulesFile};
use selection::Selector;

/// How long the server waits for keys when there are no messages to read.
const IDLE_WAIT_MS: u64 = 1_000;

/// Without messages, the archiver submits its position after this number of records.
const RECORDS_PER_CHECKPOINT: u64 = 10_000;

/// What a round has achieved.
#[derive(Default)]
struct Progress {
    /// Up to this position, the log has no messages to read. It is not saved, because the server may have been restored.
    empty_up_to: i64,
    /// Whether more messages can be read at once.
    has_more: bool,
    /// Whether all messages were read.
    is_complete: bool,
}

pub(crate) async fn supervise(
    settings: &Settings,
    rules: &Rules,
    last_error: &mut String,
) -> Result<Infallible, ArchiverError> {
    let folder = settings.folder.join("supervision");
    DirBuilder::new().recursive(true).mode(0o700).create(folder.join("keys"))?;
    let mut keys = KeyStore::open(folder.join("keys"))?;
    let mut device = Device::open(&folder, Role::Supervisor)?;
    let recipient = enrol(settings, &device, Some(rules.account.as_str())).await?;
    ask(settings, &device, rules.announcement()).await?;
    let (mut processed_up_to, mut published_at, mut progress) = (0, None, Progress::default());
    loop {
        let wait_ms = if published_at.is_none() || progress.has_more { 0 } else { IDLE_WAIT_MS };
        let asked_at = settings.clock.now_ms();
        let fetch = Some(Fetch { processed_up_to, wait_ms });
        let response = exchange(settings, &device, Request { fetch, ..Request::default() }).await?;
        for message in &response.messages {
            if let Some((key, origin)) = decrypt_key(settings, &mut device, &recipient, message)? {
                keys.add(&key, origin)?;
            }
        }
        keys.save()?;
        device.save_sessions()?;
        processed_up_to = response.up_to;
        if response.has_more {
            continue;
        }
        renew_keys(settings, &mut device, &recipient, response.one_time_keys, &mut published_at).await?;
        let batch =
            ask(settings, &device, ReviewRequest::Fetch { empty_up_to: progress.empty_up_to }).await?;
        let keys_age_ms = settings.clock.now_ms().saturating_sub(asked_at);
        let selector = Selector::new(&settings.key, rules, &mut keys, keys_age_ms);
        progress = process(settings, &device, selector, batch).await?;
        if progress.is_complete {
            keys.forget_old(settings.clock.now_ms())?;
        }
        last_error.clear();
        if !progress.has_more {
            tokio::time::sleep(ROUND_INTERVAL).await;
        }
    }
}

async fn ask(settings: &Settings, device: &Device, request: ReviewRequest) -> Result<Batch, ArchiverError> {
    let response =
        exchange(settings, device, Request { review: Some(request), ..Request::default() }).await?;
    Ok(response.batch.unwrap_or_default())
}

async fn process(
    settings: &Settings,
    device: &Device,
    selector: Selector<'_>,
    batch: Batch,
) -> Result<Progress, ArchiverError> {
    let (has_more, up_to) = (batch.has_more, batch.up_to);
    let is_complete = !has_more && !batch.is_queue_full;
    let records = Position(up_to).seq().saturating_sub(Position(batch.stored_up_to).seq());
    if batch.messages.is_empty() && records < RECORDS_PER_CHECKPOINT {
        return Ok(Progress { empty_up_to: up_to, has_more, is_complete });
    }
    // Without a selection, the first message waits for its key.
    let Some(selection) = selector.select(batch)? else { return Ok(Progress::default()) };
    let is_partial = selection.up_to < up_to;
    ask(settings, device, ReviewRequest::Submit(selection)).await?;
    Ok(Progress { empty_up_to: 0, has_more: has_more || is_partial, is_complete: is_complete && !is_partial })
}
