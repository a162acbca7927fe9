//! Checks that an export has every entry of a chain in a period. The entries just before and after the period, or the ends
//! of the chain, show that nothing was left out there.

use crate::{ChainEnd, ChainState, Entry, Hash, Head, ProvenEntry, Result, ensure};

const MISSING: &str = "an entry is missing, or in the wrong order";

/// Verifies the entries of one chain, in their order.
pub struct PeriodCheck {
    state: ChainState,
    from_ms: u64,
    until_ms: u64,
    end: ChainEnd,
}

impl PeriodCheck {
    /// Starts with the verified state of a chain. The period includes both of its times.
    #[must_use]
    pub fn new(state: ChainState, from_ms: u64, until_ms: u64) -> Self {
        Self { state, from_ms, until_ms, end: ChainEnd::default() }
    }

    /// Returns true if all entries after the last pushed one, up to this number, were disposed of.
    fn is_disposed_up_to(&self, number: u64) -> bool {
        let next = self.end.number.saturating_add(1);
        self.state.disposed.iter().any(|(first, last)| *first <= next && next <= number && number <= *last)
    }

    /// Verifies the next entry against its verified head.
    ///
    /// # Errors
    /// If it is forged, is not the next one, or has no content although it is in the period.
    pub fn push(&mut self, proven: &ProvenEntry, head: &Head) -> Result<Entry> {
        let entry = proven.open(head)?;
        ensure(
            entry.chain == self.state.chain && head.server == self.state.server,
            "an entry has another chain",
        )?;
        ensure(entry.number <= self.state.entries, "an entry is newer than the state of its chain")?;
        let before = entry.number - 1;
        let follows = (before == self.end.number && entry.previous == self.end.hash)
            || (self.end.number == 0 && entry.time_ms < self.from_ms)
            || self.is_disposed_up_to(before);
        ensure(follows && entry.time_ms >= self.end.time_ms, MISSING)?;
        let is_inside = (self.from_ms..=self.until_ms).contains(&entry.time_ms);
        ensure(proven.content.is_some() || !is_inside, "an entry of the period lacks its content")?;
        ensure(proven.content.is_none() || is_inside, "an entry outside the period has its content")?;
        let hash = Some(Hash::of_leaf(&proven.entry));
        self.end = ChainEnd { number: entry.number, hash, time_ms: entry.time_ms };
        Ok(entry)
    }

    /// Checks that no entry of the period follows the last one.
    ///
    /// # Errors
    /// If one may.
    pub fn finish(self) -> Result<()> {
        let is_complete = if self.end.number == self.state.entries {
            self.end.hash == self.state.last
        } else {
            self.end.time_ms > self.until_ms || self.is_disposed_up_to(self.state.entries)
        };
        ensure(is_complete, "entries are missing at the end")
    }
}
