//! Reads entries with their proofs for exports. The store's index names the segments, so no other segment is read.

use alphorn_archive_tables::prelude::*;
use alphorn_model::Position;
use alphorn_room_journal_format::{
    ChainState, Hash, Kind, Page, PageQuery, PublicKey, Segment, Signed, Source, SourceFuture,
};

use crate::queries::Queries as _;
use crate::{
    CLOCK_ERROR_MS,
    error::{JournalError, Result},
    objects::{file_name, segment_name, token_name},
    service::Journal,
};

impl Journal {
    async fn signed_state(&self, chain: &str) -> Result<Signed> {
        let (session, _) = self.session().await?;
        let (chain, server) = (chain.to_owned(), self.engine.server_name().to_string());
        let stated_at_ms = self.engine.now_ms();
        let read = self.engine.read(move |reader| {
            let pending_since_ms = match reader.room(&chain)? {
                Some(room) => {
                    let first = reader.journal_pending(room.nid, Position::START, 1)?;
                    reader.journal_items(&chain, &first, 0)?.first().map(|item| item.time)
                }
                None => reader.journal_upload_pending_since(&chain)?,
            };
            let (end, disposed) = (reader.journal_chain(&chain)?, reader.journal_gaps(&chain)?);
            // A wrong clock has moved the chain into the future, so no period can be called complete.
            let is_ahead = end.time > stated_at_ms + CLOCK_ERROR_MS;
            let pending_since_ms = if is_ahead { Some(0) } else { pending_since_ms };
            let last = end.last_hash.and_then(|hash| hash.parse().ok());
            Ok(ChainState {
                server,
                chain,
                entries: end.entries,
                last,
                disposed,
                pending_since_ms,
                stated_at_ms,
            })
        });
        Ok(read.await?.sign(&session.key)?)
    }

    /// Returns a segment with the token of its head.
    async fn segment(&self, number: u64) -> Result<(Segment, Option<Vec<u8>>)> {
        let (session, _) = self.session().await?;
        let name = segment_name(number);
        let segment =
            session.objects.segment(number).await?.ok_or_else(|| JournalError::Missing(name.clone()))?;
        let recorded = self.engine.read(move |reader| Ok(reader.journal_segment(number)?)).await?;
        if recorded.is_none_or(|recorded| recorded.head != segment.head.signed.hash().to_string()) {
            return Err(JournalError::invalid(&name, "the server has recorded another head"));
        }
        let token = session.objects.target.get(&token_name(number)).await?;
        Ok((segment, token.map(Vec::from)))
    }

    async fn next_page(&self, query: &PageQuery) -> Result<Option<Page>> {
        let PageQuery { chain, from_ms, after, .. } = query.clone();
        let read = self.engine.read(move |reader| {
            let before = if after == 0 { reader.journal_part_before(&chain, from_ms)? } else { None };
            Ok(reader.journal_segment_after(&chain, before.map_or(after, |first| first.saturating_sub(1)))?)
        });
        let Some(number) = read.await? else { return Ok(None) };
        let (segment, token) = self.segment(number).await?;
        Ok(Some(Page { token, ..segment.page(query) }).filter(|page| !page.entries.is_empty()))
    }

    async fn page_of_file(&self, media_id: &str) -> Result<Option<Page>> {
        let id = media_id.to_owned();
        let number = self.engine.read(move |reader| Ok(reader.journal_segment_of_file(&id)?)).await?;
        let Some(number) = number else { return Ok(None) };
        let (segment, token) = self.segment(number).await?;
        let index =
            segment.entries().iter().position(|(entry, _)| entry.kind == Kind::File && entry.id == media_id);
        let entry = index.and_then(|index| segment.prove(index, true));
        Ok(entry.map(|entry| Page {
            head: segment.head.signed.clone(),
            token,
            entries: vec![entry],
            next: None,
        }))
    }

    async fn part_of_file(&self, number: u64, sha256: &str, part: u64) -> Result<Vec<u8>> {
        let (session, _) = self.session().await?;
        let name = file_name(number, &sha256.parse::<Hash>()?, part);
        let content = session.objects.target.get(&name).await?;
        content.map(Vec::from).ok_or(JournalError::Missing(name))
    }
}

impl Source for Journal {
    fn public_key(&self) -> SourceFuture<'_, PublicKey> {
        Box::pin(async { Ok(self.session().await?.0.objects.key) })
    }

    fn flush(&self) -> SourceFuture<'_, ()> {
        Box::pin(async { Ok(self.write_now().await?) })
    }

    fn chain_state<'a>(&'a self, chain: &'a str) -> SourceFuture<'a, Signed> {
        Box::pin(async move { Ok(self.signed_state(chain).await?) })
    }

    fn page<'a>(&'a self, query: &'a PageQuery) -> SourceFuture<'a, Option<Page>> {
        Box::pin(async move { Ok(self.next_page(query).await?) })
    }

    fn file_entry<'a>(&'a self, media_id: &'a str) -> SourceFuture<'a, Option<Page>> {
        Box::pin(async move { Ok(self.page_of_file(media_id).await?) })
    }

    fn file_part<'a>(&'a self, head: u64, sha256: &'a str, part: u64) -> SourceFuture<'a, Vec<u8>> {
        Box::pin(async move { Ok(self.part_of_file(head, sha256, part).await?) })
    }
}
