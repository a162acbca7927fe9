//! How other parts of the server read the journal, without depending on the package that writes it.

use std::pin::Pin;

use crate::{ProvenEntry, PublicKey, Segment, Signed};

/// Why the journal cannot be read. The message contains no secrets.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0}")]
pub struct SourceError(pub String);

/// The result of a [`Source`].
pub type SourceFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, SourceError>> + Send + 'a>>;

/// Selects the entries of a chain in a period.
#[derive(Debug, Clone)]
pub struct PageQuery {
    /// The room id, or the uploader of files.
    pub chain: String,
    /// The first time of the period.
    pub from_ms: u64,
    /// The last time of the period.
    pub until_ms: u64,
    /// 0 for the first page, and then `next` of the previous one.
    pub after: u64,
    /// The number of entries in the chain's signed state. Later ones are left out.
    pub entries: u64,
}

/// Entries of one segment.
#[derive(Debug, Clone)]
pub struct Page {
    /// The head of the segment.
    pub head: Signed,
    /// The response of the timestamp authority for that head, if there is one yet.
    pub token: Option<Vec<u8>>,
    /// The entries. Those just before and after the period lack their content.
    pub entries: Vec<ProvenEntry>,
    /// Where the next page starts, if there may be one.
    pub next: Option<u64>,
}

impl Segment {
    /// Returns what a query selects from this segment, without a token.
    #[must_use]
    pub fn page(&self, query: &PageQuery) -> Page {
        let (mut indexes, mut next) = (Vec::new(), None);
        for (index, (entry, _)) in self.entries().iter().enumerate() {
            if entry.chain != query.chain || entry.number <= query.after || entry.number > query.entries {
                continue;
            }
            if entry.time_ms < query.from_ms {
                indexes.clear();
            }
            indexes.push((index, (query.from_ms..=query.until_ms).contains(&entry.time_ms)));
            next = (entry.time_ms <= query.until_ms && entry.number < query.entries).then_some(entry.number);
            if next.is_none() {
                break;
            }
        }
        let entries =
            indexes.into_iter().filter_map(|(index, is_inside)| self.prove(index, is_inside)).collect();
        Page { head: self.head.signed.clone(), token: None, entries, next }
    }
}

/// The journal of a running server.
pub trait Source: Send + Sync + 'static {
    /// Returns the key that verifies the journal. Fails if no journal is set up.
    fn public_key(&self) -> SourceFuture<'_, PublicKey>;

    /// Writes what the journal still lacks, without waiting for its interval.
    fn flush(&self) -> SourceFuture<'_, ()>;

    /// Returns the signed [`ChainState`](crate::ChainState) of a room or uploader.
    fn chain_state<'a>(&'a self, chain: &'a str) -> SourceFuture<'a, Signed>;

    /// Returns the next entries of a period, or `None` if there are no more.
    fn page<'a>(&'a self, query: &'a PageQuery) -> SourceFuture<'a, Option<Page>>;

    /// Returns the entry of a file. The id of another server's file is `server/id`.
    fn file_entry<'a>(&'a self, media_id: &'a str) -> SourceFuture<'a, Option<Page>>;

    /// Returns a part of a file of the segment with the number `head`.
    fn file_part<'a>(&'a self, head: u64, sha256: &'a str, part: u64) -> SourceFuture<'a, Vec<u8>>;
}
