//! Decides which records of the stream are valid. The nodes of the cluster add a header with an authentication tag,
//! which covers the record and the part of the log that its writer had applied. All nodes ignore everything else on the
//! stream. See `docs/decisions/0018`.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use alphorn_model::{
    Aggregate, Digest, Fact, LogEntry, Record, RecordId, Seq, fact::LogFact, record::RECORD_VERSION,
};
use async_nats::HeaderMap;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use bytes::Bytes;

use super::keys::Keys;

/// The name of the authentication header.
pub(super) const HEADER: &str = "Alphorn-Auth";

/// The version of the header's format, with which its value begins.
const HEADER_VERSION: &str = "1";

/// Length of the log digest in a claim, in bytes.
const DIGEST_BYTES: usize = 16;

/// Maximum number of records between the last one that the writer had applied and the new one. Records that were
/// captured and sent again later are rejected, and record ids are remembered for this range. It is longer than the log
/// grows while a write is retried.
pub const REPLAY_WINDOW: Seq = 16_384;

/// A statement of a record's writer about the part of the log that it had applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Claim {
    /// The last record that the writer had applied.
    pub(super) applied: Seq,
    /// The beginning of the log's digest up to that record, if it was known.
    digest: Option<[u8; DIGEST_BYTES]>,
}

impl Claim {
    pub(super) fn new(applied: Seq, digest: Option<&Digest>) -> Self {
        let digest = digest.and_then(|digest| digest.first_chunk().copied());
        Self { applied, digest }
    }

    /// Whether the claim refers to a different log than this digest; `None` if the claim has no digest.
    pub(super) fn contradicts(&self, digest: &Digest) -> Option<bool> {
        self.digest.map(|claimed| digest.first_chunk() != Some(&claimed))
    }

    fn signed_parts(&self) -> ([u8; 8], &[u8]) {
        (self.applied.to_be_bytes(), self.digest.as_ref().map_or(&[], |digest| digest.as_slice()))
    }

    /// Returns the value of the authentication header for a serialised record.
    pub(super) fn header_value(&self, keys: &Keys, body: &[u8]) -> String {
        let (applied, digest) = self.signed_parts();
        let tag = keys.records().tag(&[&applied, digest, body]);
        let encode = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
        format!("{HEADER_VERSION}.{}.{}.{}", self.applied, encode(digest), encode(&tag))
    }

    /// Reads the claim from a message; `None` if no node of this cluster wrote it.
    pub(super) fn from_message(keys: &Keys, headers: &HeaderMap, body: &[u8]) -> Option<Self> {
        headers.get(HEADER).and_then(|header| Self::parse_header(keys, header.as_str(), body))
    }

    /// Parses and verifies an authentication header; `None` if no node of this cluster created it for this body.
    pub(super) fn parse_header(keys: &Keys, header: &str, body: &[u8]) -> Option<Self> {
        let mut parts = header.split('.');
        let (version, applied) = (parts.next()?, parts.next()?.parse().ok()?);
        let digest = URL_SAFE_NO_PAD.decode(parts.next()?).ok()?;
        let tag = URL_SAFE_NO_PAD.decode(parts.next()?).ok()?;
        let digest = match digest.as_slice() {
            [] => None,
            bytes => Some(bytes.try_into().ok()?),
        };
        let claim = Self { applied, digest };
        let (applied, digest) = claim.signed_parts();
        let is_valid = version == HEADER_VERSION && parts.next().is_none();
        (is_valid && keys.records().verifies(&[&applied, digest, body], &tag)).then_some(claim)
    }
}

/// A record that was received from the broker.
#[derive(Debug, Clone)]
pub(super) struct ReceivedRecord {
    pub(super) record: LogEntry,
    /// The claim of its writer; `None` if the record is not authenticated.
    pub(super) claim: Option<Claim>,
}

/// Returns a replacement for an invalid record, with a precondition that is never met. It has the id of the original if
/// a node may wait for that record.
pub(super) fn void_record(seq: Seq, id: Option<&RecordId>) -> LogEntry {
    let record = Record {
        v: RECORD_VERSION,
        id: id.cloned().unwrap_or_else(|| RecordId(format!("void{seq}"))),
        aggregate: Aggregate::Node(0),
        prev: Some(Seq::MAX >> 1),
        node: 0,
        time: 0,
        facts: Vec::new(),
    };
    // A record without facts can always be serialised.
    let body = serde_json::to_vec(&record).unwrap_or_default();
    LogEntry { seq, record: Arc::new(record), body: Bytes::from(body) }
}

/// Decides which records are valid, in log order. Once a record on the log requires it, only recent records that a node
/// of the cluster wrote are accepted, and each only once.
#[derive(Debug, Default)]
pub(super) struct RecordFilter {
    required: bool,
    recent: HashMap<RecordId, Seq>,
    order: VecDeque<(Seq, RecordId)>,
}

impl RecordFilter {
    /// Creates a filter that continues after the last record of the store. `required` says whether records must already
    /// be authenticated, and `recent` contains the ids of the last records.
    pub(super) fn new(required: bool, recent: Vec<(Seq, RecordId)>) -> Self {
        let mut filter = Self { required, ..Self::default() };
        for (seq, id) in recent {
            filter.remember(seq, id);
        }
        filter
    }

    /// Whether records must already be authenticated.
    pub(super) const fn required(&self) -> bool {
        self.required
    }

    /// Returns why a record is invalid; `None` if it is valid.
    pub(super) fn rejection_reason(&self, received: &ReceivedRecord) -> Option<&'static str> {
        if !self.required {
            return None;
        }
        let Some(claim) = received.claim else { return Some("it was not written by a node of this cluster") };
        let LogEntry { seq, record, .. } = &received.record;
        if claim.applied >= *seq || seq - claim.applied > REPLAY_WINDOW {
            return Some("it is not recent");
        }
        // The precondition ensures that a record is valid only once.
        let previous = self.recent.get(&record.id).filter(|_| record.prev.is_none());
        previous.is_some_and(|previous| previous != seq).then_some("it is already on the log")
    }

    /// Notes that the next record was accepted.
    pub(super) fn accept(&mut self, received: &ReceivedRecord) {
        let LogEntry { seq, record, .. } = &received.record;
        let requires_authentication =
            |fact: &Fact| matches!(fact, Fact::Log(LogFact::AuthenticationBegan {}));
        self.required |= received.claim.is_some() && record.facts.iter().any(requires_authentication);
        if record.prev.is_none() {
            self.remember(*seq, record.id.clone());
        }
    }

    fn remember(&mut self, seq: Seq, id: RecordId) {
        self.recent.entry(id.clone()).or_insert(seq);
        self.order.push_back((seq, id));
        while let Some((old, _)) = self.order.front()
            && seq.saturating_sub(*old) > REPLAY_WINDOW
        {
            if let Some((old, id)) = self.order.pop_front()
                && self.recent.get(&id) == Some(&old)
            {
                self.recent.remove(&id);
            }
        }
    }
}

#[cfg(test)]
mod tests;
