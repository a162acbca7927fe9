//! How far each server has received the outgoing index. One value holds the position of the dispatcher and the cursors of
//! the servers that are behind it. Any earlier checkpoint is safe, because receivers recognise what they have.

use std::collections::BTreeMap;

use alphorn_engine::Engine;
use alphorn_model::{OwnedServerName, Position, Seq, SyncToken, TimestampMs};
use alphorn_store::Lane;
use alphorn_worker::{CursorError, Cursors};
use serde::{Deserialize, Serialize};

const KEY: &str = "federation-sender";

/// Without a checkpoint, sending starts this far back: after a restore, the newest entries may not have arrived.
const START_AGE_MS_MAX: TimestampMs = 60 * 60_000;
const START_ENTRIES_MAX: usize = 10_000;

/// For each lane, the position up to which a server has confirmed everything.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cursor {
    /// Urgent events up to here have overtaken the others.
    pub(crate) urgent: Position,
    pub(crate) keys: Position,
    pub(crate) events: Position,
    pub(crate) receipts: Position,
}

impl Cursor {
    pub(crate) const fn at(position: Position) -> Self {
        Self { urgent: position, keys: position, events: position, receipts: position }
    }

    /// The position up to which nothing waits in any lane.
    pub(crate) fn confirmed(&self) -> Position {
        self.keys.min(self.events).min(self.receipts)
    }

    pub(crate) const fn lane(&mut self, lane: Lane) -> &mut Position {
        match lane {
            Lane::Urgent => &mut self.urgent,
            Lane::Keys => &mut self.keys,
            Lane::Events => &mut self.events,
            Lane::Receipts | Lane::Presence => &mut self.receipts,
        }
    }
}

/// What is saved about a server that is behind.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Progress {
    #[serde(flatten)]
    pub(crate) cursor: Cursor,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) failing_since: Option<TimestampMs>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    /// The epoch of the log in which the positions are valid.
    pub(crate) epoch: u32,
    /// Servers that are not listed have everything up to here.
    pub(crate) dispatched: Position,
    pub(crate) behind: BTreeMap<OwnedServerName, Progress>,
    /// Entries up to here are repeated because there was no checkpoint. Most of them have arrived, so later events go first.
    #[serde(default)]
    pub(crate) repeated: Position,
}

impl Checkpoint {
    /// Returns the saved checkpoint and its revision.
    pub(crate) async fn load(cursors: &dyn Cursors) -> Result<(Option<Self>, u64), CursorError> {
        let saved = cursors.load(KEY).await?;
        Ok(saved.map_or((None, 0), |(json, revision)| (serde_json::from_str(&json).ok(), revision)))
    }

    /// Saves the checkpoint, and returns its revision.
    pub(crate) async fn save(&self, cursors: &dyn Cursors, revision: u64) -> Result<u64, CursorError> {
        cursors.save(KEY, serde_json::to_string(self)?, revision).await
    }

    /// Returns where sending continues.
    pub(crate) async fn resume(engine: &Engine, cursors: &dyn Cursors) -> Result<Self, CursorError> {
        let (saved, _) = Self::load(cursors).await?;
        // The previous sender may have known later records.
        engine.read_barrier().await?;
        let (epoch, applied) = (engine.epochs().current(), engine.notifier().applied());
        let Some(mut saved) = saved else {
            let oldest = engine.now_ms().saturating_sub(START_AGE_MS_MAX);
            let first =
                engine.read(move |reader| Ok(reader.first_outgoing_since(oldest, START_ENTRIES_MAX)?));
            let dispatched = first.await?.map_or(Position::end_of(applied), |first| Position(first.0 - 1));
            return Ok(Self {
                epoch,
                dispatched,
                behind: BTreeMap::new(),
                repeated: Position::end_of(applied),
            });
        };
        let token =
            SyncToken { epoch: saved.epoch, seq: Seq::MAX, node: 0, ephemeral: 0, inbox: None, sticky: None };
        saved.rewind(Position::end_of(engine.epochs().translate(token).seq.min(applied)));
        Ok(Self { epoch, ..saved })
    }

    /// Moves positions back to the last one that the log still has.
    fn rewind(&mut self, last: Position) {
        self.dispatched = self.dispatched.min(last);
        self.repeated = self.repeated.min(last);
        for Progress { cursor, .. } in self.behind.values_mut() {
            for position in [&mut cursor.urgent, &mut cursor.keys, &mut cursor.events, &mut cursor.receipts] {
                *position = last.min(*position);
            }
        }
    }
}
