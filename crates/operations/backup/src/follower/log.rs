//! Writes the records of the log as segments.

use std::sync::Arc;

use alphorn_model::{Seq, data_map::KnownErasure};
use flate2::Compression;

use super::{Follower, Next};
use crate::{
    erasures::{self, ERASURES_MAX},
    error::{Result, blocking},
    hash::Hex,
    names::SegmentName,
    segment::{Header, IdentityFiles, Segment},
    snapshot::PART_BYTES,
    state::{Checkpoint, State},
};

impl Follower {
    pub(super) async fn identity_files(&self) -> Result<IdentityFiles> {
        let host = Arc::clone(&self.backups.host);
        blocking(move || Ok(host.identity_files()?)).await
    }

    /// Stores the erasures that the target does not know yet.
    async fn write_erasures(&self) -> Result<()> {
        loop {
            let State { erasures: after, chain, .. } = self.state();
            let found =
                self.engine().read(move |reader| Ok(reader.erasures_after(after, ERASURES_MAX)?)).await?;
            let Some(up_to) = found.last().map(|last| last.changed) else { return Ok(()) };
            let known = found.into_iter().map(|one| KnownErasure {
                user_id: one.user,
                account_created_at_ms: one.account_created_at,
                completed_at_ms: one.completed_at,
            });
            let content = serde_json::to_vec(&known.collect::<Vec<_>>())?;
            let name = erasures::object_name(&chain, up_to, self.now());
            let object = self.seal(&name, content, Compression::fast()).await?;
            self.target.put(&name, object, self.lock().await?).await?;
            self.state.lock().erasures = up_to;
        }
    }

    pub(super) async fn write_segment(&self) -> Result<Next> {
        let (state, now) = (self.state(), self.now());
        let Some(start) = state.log else { return Ok(Next::Later) };
        let read = self.engine().read(move |reader| {
            let applied: Seq = reader.applied()?;
            let records = reader.raw_records(start.seq, applied, PART_BYTES)?;
            let digest = records.iter().fold(start.digest.0, |digest, record| record.digest_after(&digest));
            let end =
                Checkpoint { seq: records.last().map_or(start.seq, |last| last.seq), digest: Hex(digest) };
            // A segment that does not reach the end of the log covers only the time of its records.
            let last = if end.seq < applied { reader.record(end.seq)? } else { None };
            Ok((records, end, last.map(|last| last.time)))
        });
        let (records, end, covered_ms) = read.await?;
        // The target knows an erasure before it has the records of it.
        Box::pin(self.write_erasures()).await?;
        let files = self.identity_files().await?;
        let identity = Hex::sha256(&serde_json::to_vec(&files)?);
        let is_recent = state.segment_at_ms.is_some_and(|at| now.abs_diff(at) < self.plan.idle_ms_max());
        if records.is_empty() && ((is_recent && identity == state.identity) || self.engine().is_behind()) {
            return Ok(Next::Later);
        }
        let at_ms = covered_ms.map_or(now, |covered| covered.min(now));
        let name = SegmentName { chain: state.chain, after: start.seq, last: end.seq, at_ms }.path();
        let header = Header { digest: end.digest, identity: (identity != state.identity).then_some(files) };
        let object = self.seal(&name, Segment { header, records }.encode()?, Compression::fast()).await?;
        self.target.put(&name, object, self.lock().await?).await?;
        let mut state = self.state.lock();
        (state.log, state.segment_at_ms, state.identity) = (Some(end), Some(now), identity);
        state.last_segment = Some(name);
        Ok(Next::now_if(covered_ms.is_some()))
    }
}
