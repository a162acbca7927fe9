//! Reads records by their sequence number, many with one request, from any server that has a replica of the stream.

use std::{sync::Arc, time::Duration};

use alphorn_model::{LogEntry, Record, Seq, feature_level, record::RECORD_VERSION, release};
use async_nats::{HeaderMap, Message, StatusCode, header};
use futures_util::StreamExt as _;

use super::{
    SharedState,
    authentication::{self, Claim, ReceivedRecord},
    keys::Keys,
};

/// Maximum number of records in one request.
pub(super) const BATCH_RECORDS_MAX: usize = 1_000;

/// Maximum size of one response in bytes.
const BATCH_BYTES_MAX: usize = 16 << 20;

/// How long to wait for the next message of a response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// How often a missing record is requested again. NATS chooses the replica at random.
const GAP_ATTEMPTS: u32 = 40;
const GAP_PAUSE: Duration = Duration::from_millis(25);

/// Why records could not be fetched.
#[derive(Debug, thiserror::Error)]
pub(super) enum FetchError {
    /// The broker did not respond. It may do so later.
    #[error("{0}")]
    Unreachable(String),
    /// The log contains something that this node cannot process.
    #[error("{0}")]
    Unusable(String),
}

/// The records of one response.
#[derive(Default)]
pub(super) struct RecordBatch {
    /// Consecutive records, starting with the requested one.
    pub(super) records: Vec<ReceivedRecord>,
    /// The number of records after them.
    pub(super) pending: u64,
    /// The record that a replica has sent in place of the first one.
    found_instead: Option<Seq>,
}

/// Fetches records, starting with `from`. The result is empty if there are none yet.
pub(super) async fn fetch(shared: &SharedState, from: Seq) -> Result<RecordBatch, FetchError> {
    request(shared, from, BATCH_RECORDS_MAX).await
}

/// Fetches the records from `from` up to and including `last`, all of which must be on the log.
pub(super) async fn fetch_range(
    shared: Arc<SharedState>,
    from: Seq,
    last: Seq,
) -> Result<Vec<ReceivedRecord>, FetchError> {
    let mut records = Vec::new();
    loop {
        let next = from + records.len() as Seq;
        let missing = usize::try_from((last + 1).saturating_sub(next)).unwrap_or(usize::MAX);
        if missing == 0 {
            return Ok(records);
        }
        let batch = request(&shared, next, missing.min(BATCH_RECORDS_MAX)).await?;
        if batch.records.is_empty() {
            return Err(FetchError::Unreachable(format!("the broker does not have record {next} yet")));
        }
        records.extend(batch.records);
    }
}

/// Any replica can respond, and one with a damaged disk leaves a record out. So a gap counts only if it persists.
async fn request(shared: &SharedState, from: Seq, count: usize) -> Result<RecordBatch, FetchError> {
    let mut attempts = 0;
    loop {
        match ask_a_replica(shared, from, if attempts == 0 { count } else { 1 }).await? {
            RecordBatch { found_instead: Some(found), .. } if attempts == GAP_ATTEMPTS => {
                return Err(FetchError::Unusable(gap_message(from, found)));
            }
            RecordBatch { found_instead: Some(_), .. } => attempts += 1,
            batch => {
                if attempts > 0 && !batch.records.is_empty() {
                    shared.health.note_damage(from);
                }
                return Ok(batch);
            }
        }
        tokio::time::sleep(GAP_PAUSE).await;
    }
}

async fn ask_a_replica(shared: &SharedState, from: Seq, count: usize) -> Result<RecordBatch, FetchError> {
    let unreachable = |reason: String| FetchError::Unreachable(reason);
    let inbox = shared.client.new_inbox();
    let mut messages =
        shared.client.subscribe(inbox.clone()).await.map_err(|error| unreachable(error.to_string()))?;
    let subject = format!("$JS.API.DIRECT.GET.{}", shared.names.stream());
    let body = serde_json::json!({ "seq": from, "batch": count, "max_bytes": BATCH_BYTES_MAX }).to_string();
    shared
        .client
        .publish_with_reply(subject, inbox, body.into())
        .await
        .map_err(|error| unreachable(error.to_string()))?;
    let mut batch = RecordBatch::default();
    loop {
        let message = match tokio::time::timeout(RESPONSE_TIMEOUT, messages.next()).await {
            Ok(Some(message)) => message,
            Ok(None) => return Err(unreachable("the connection was closed".to_owned())),
            // The received records are useful even if the rest is missing.
            Err(_) if !batch.records.is_empty() => {
                batch.pending = batch.pending.max(1);
                return Ok(batch);
            }
            Err(_) => return Err(unreachable("timeout while fetching records".to_owned())),
        };
        match message.status {
            Some(StatusCode::NOT_FOUND) => return Ok(batch),
            // The end of the batch.
            Some(status) if status.as_u16() == 204 => {
                batch.pending = header_number(&message, "Nats-Num-Pending").unwrap_or(0);
                return Ok(batch);
            }
            Some(status) if status != StatusCode::OK => {
                let description = message.description.unwrap_or_default();
                return Err(unreachable(format!("{status} {description}")));
            }
            _ => {
                let received = parse_record(&shared.settings.keys, &message)?;
                let next = from + batch.records.len() as Seq;
                let found = received.record.seq;
                if found != next {
                    match batch.records.is_empty() {
                        true => batch.found_instead = Some(found),
                        false => shared.health.note_damage(next),
                    }
                    return Ok(RecordBatch { pending: 1, ..batch });
                }
                batch.records.push(received);
            }
        }
    }
}

/// The error message for a gap in the log.
pub(super) fn gap_message(expected: Seq, found: Seq) -> String {
    format!("the log has a gap: expected record {expected}, but received {found}")
}

fn header_number(message: &Message, name: &str) -> Option<u64> {
    message.headers.as_ref()?.get(name)?.as_str().parse().ok()
}

/// Reads the sequence number from the headers of a message.
pub(super) fn sequence(headers: Option<&HeaderMap>) -> Option<Seq> {
    headers?.get(header::NATS_SEQUENCE)?.as_str().parse().ok()
}

/// Parses a record from the stream, whether it was fetched or republished. A record that cannot be parsed is void,
/// unless a node wrote it: then that node has a newer version.
pub(super) fn parse_record(keys: &Keys, message: &Message) -> Result<ReceivedRecord, FetchError> {
    let seq = sequence(message.headers.as_ref())
        .ok_or_else(|| FetchError::Unusable("received a record without a sequence number".to_owned()))?;
    let claim =
        message.headers.as_ref().and_then(|headers| Claim::from_message(keys, headers, &message.payload));
    let reason = match serde_json::from_slice::<Record>(&message.payload) {
        Ok(record) if record.v <= RECORD_VERSION => {
            let too_high =
                feature_level::raised_by(&record).filter(|level| *level > release::highest_level());
            if let (Some(level), Some(_)) = (too_high, &claim) {
                return Err(FetchError::Unusable(feature_level::too_high(level)));
            }
            let record = LogEntry { seq, record: Arc::new(record), body: message.payload.clone() };
            return Ok(ReceivedRecord { record, claim });
        }
        Ok(record) => {
            format!(
                "has version {}: it was written by a newer version of Alphorn, so this node must be updated",
                record.v
            )
        }
        Err(error) => format!("cannot be parsed: {error}"),
    };
    match claim {
        Some(_) => Err(FetchError::Unusable(format!("record {seq} {reason}"))),
        None => Ok(ReceivedRecord { record: authentication::void_record(seq, None), claim }),
    }
}
