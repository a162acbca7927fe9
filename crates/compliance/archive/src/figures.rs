//! The figures of the archive for monitoring. They name no class, room or person, and cost little to read.

use alphorn_archive_tables::prelude::*;
use alphorn_engine::Engine;
use alphorn_model::{Position, Refusal, TimestampMs};

use crate::queries::Queries as _;
use crate::status::is_archiver_silent;

/// The figures of all classes together. All are zero if no archive is installed.
#[derive(Debug, Clone, Copy, Default)]
pub struct Figures {
    /// Whether an archive is installed.
    pub is_installed: bool,
    /// The encrypted messages that were compared with the sealed keys.
    pub messages: u64,
    /// Those whose key is not in the archive.
    pub gaps: u64,
    /// When the latest of these was sent.
    pub last_gap_at_ms: Option<TimestampMs>,
    /// The last request of an archiver, to five minutes.
    pub archiver_seen_at_ms: Option<TimestampMs>,
    /// Whether a class is archived, and no archiver has made a request for 15 minutes.
    pub is_archiver_silent: bool,
}

/// Returns the current figures.
///
/// # Errors
/// If the store fails.
pub async fn figures(engine: &Engine) -> Result<Figures, Refusal> {
    let now = engine.now_ms();
    let figures = engine.read(move |reader| {
        if reader.archive()?.is_none() {
            return Ok(Figures::default());
        }
        let counts = reader.archive_counts()?;
        let last_gap = match reader.key_gaps(Position(i64::MAX), 1)?.pop() {
            Some(gap) => reader.record(gap.position.seq())?,
            None => None,
        };
        let is_needed = reader.classes()?.iter().any(|stored| !stored.class.archive.is_none());
        Ok(Figures {
            is_installed: true,
            messages: counts.iter().map(|count| count.messages).sum(),
            gaps: counts.iter().map(|count| count.missing).sum(),
            last_gap_at_ms: last_gap.map(|record| record.time),
            archiver_seen_at_ms: reader.archivers()?.first().map(|archiver| archiver.seen_at),
            is_archiver_silent: is_needed && is_archiver_silent(reader, now)?,
        })
    });
    figures.await
}
