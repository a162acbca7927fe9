//! The states on the forks of a room's graph. Line 0 is the history of the current state. A state that line 0 never had
//! lies on a side line, which stores only its changes since it left its parent.

use std::collections::{BTreeMap, BTreeSet};

use alphorn_model::{
    Position,
    fact::{EventFact, Placement, StateBefore},
};

use super::Write;
use crate::{Reader, Result};

/// Most side lines that a read walks. A deeper line copies the changes of its parents.
const DEPTH_MAX: usize = 8;

/// The line in `event_states` of an event whose state is unknown.
const UNKNOWN: i64 = -1;

/// The line of an early message, until its past arrives.
pub(super) const PENDING: i64 = -2;

/// Identifies a state of a room.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct StateRef {
    /// 0, or the position of the fact that began a side line.
    line: i64,
    /// The last position whose changes of the line apply.
    step: Position,
}

impl StateRef {
    /// The current state as of a position.
    #[must_use]
    pub const fn current_at(step: Position) -> Self {
        Self { line: 0, step }
    }

    /// The state before an event, from its row in `event_states`.
    pub(super) fn of_event(
        position: Position,
        follows_current: bool,
        row: Option<(i64, i64)>,
    ) -> Option<Self> {
        match row {
            Some((UNKNOWN | PENDING, _)) => None,
            Some((line, step)) => Some(Self { line, step: Position(step) }),
            None => (follows_current && position > Position::START)
                .then(|| Self::current_at(Position(position.0 - 1))),
        }
    }
}

impl Reader<'_> {
    /// Returns the side lines of a state, the nearest first, and the position at which they left line 0.
    fn lineage(&self, mut state: StateRef) -> Result<(Vec<StateRef>, Position)> {
        let mut lines = Vec::new();
        while state.line != 0 {
            lines.push(state);
            let parent = self.one(
                "SELECT parent, parent_step FROM state_lines WHERE line = ?1",
                [state.line],
                |row| Ok(StateRef { line: row.get(0)?, step: Position(row.get(1)?) }),
            )?;
            state = parent.unwrap_or(StateRef::current_at(Position::START));
        }
        Ok((lines, state.step))
    }

    /// Returns the last change of each entry on one side line. Position 0 means that it was removed.
    fn line_changes(&self, line: StateRef) -> Result<Vec<((String, String), Position)>> {
        self.all(
            "SELECT kind, state_key, event, max(step) FROM line_changes WHERE line = ?1 AND step <= ?2 \
             GROUP BY kind, state_key",
            (line.line, line.step.0),
            |row| Ok(((row.get(0)?, row.get(1)?), Position(row.get(2)?))),
        )
    }

    /// Returns the position of the event with a type and key in a state.
    pub fn state_position_in(
        &self,
        room: i64,
        state: StateRef,
        kind: &str,
        key: &str,
    ) -> Result<Option<Position>> {
        let (lines, root) = self.lineage(state)?;
        for line in lines {
            let found = self.one(
                "SELECT event FROM line_changes WHERE line = ?1 AND kind = ?2 AND state_key = ?3 AND step <= ?4 \
                 ORDER BY step DESC LIMIT 1",
                (line.line, kind, key, line.step.0),
                |row| row.get(0).map(Position),
            )?;
            if let Some(event) = found {
                return Ok((event != Position::START).then_some(event));
            }
        }
        self.state_position_at(room, kind, key, root)
    }

    /// Returns all entries of a state, by type and key.
    pub fn state_in(&self, room: i64, state: StateRef) -> Result<BTreeMap<(String, String), Position>> {
        let (lines, root) = self.lineage(state)?;
        let entries = self.state_at(room, root, true)?.into_iter();
        let mut entries: BTreeMap<_, _> = entries.map(|(kind, key, event)| ((kind, key), event)).collect();
        for line in lines.into_iter().rev() {
            entries.extend(self.line_changes(line)?);
        }
        entries.retain(|_, event| *event != Position::START);
        Ok(entries)
    }

    /// Returns the types and keys in which states can differ. The cost grows with the changes since they parted.
    pub fn differing_keys(&self, room: i64, states: &[StateRef]) -> Result<BTreeSet<(String, String)>> {
        let mut keys = BTreeSet::new();
        if states.iter().all(|state| Some(state) == states.first()) {
            return Ok(keys);
        }
        let (mut first, mut last, mut seen) = (Position::END, Position::START, Vec::new());
        for state in states {
            let (lines, root) = self.lineage(*state)?;
            (first, last) = (first.min(root), last.max(root));
            for line in lines {
                if !seen.contains(&line) {
                    seen.push(line);
                    keys.extend(self.line_changes(line)?.into_iter().map(|(key, _)| key));
                }
            }
        }
        keys.extend(self.state_changes(room, first, last)?.into_iter().map(|(kind, key, _)| (kind, key)));
        Ok(keys)
    }
}

/// Stores the state before the event at a position, unless that is the current state there.
pub(super) fn apply(write: &Write<'_>, fact: &EventFact, position: Position) -> Result<()> {
    let state = match fact.graph.as_ref().and_then(|graph| graph.before.as_ref()) {
        Some(before) => derive(write, before)?,
        None => match fact.placement {
            Placement::Missed => None,
            Placement::Backfilled if position > Position::START => None,
            Placement::Early => Some(StateRef { line: PENDING, step: Position::START }),
            _ => return Ok(()),
        },
    };
    let (line, step) = state.map_or((UNKNOWN, 0), |state| (state.line, state.step.0));
    write.run("INSERT OR REPLACE INTO event_states VALUES (?1, ?2, ?3)", (position.0, line, step))?;
    Ok(())
}

/// Stores the changes of a state, and returns it. `None` if its base is unknown.
fn derive(write: &Write<'_>, before: &StateBefore) -> Result<Option<StateRef>> {
    let reader = write.reader();
    let base = match &before.base {
        None => Some(StateRef::current_at(Position(write.pos.0 - 1))),
        Some(event_id) => reader.state_before_event(event_id.as_str())?,
    };
    let Some(base) = base.filter(|_| !before.changes.is_empty()) else { return Ok(base) };
    let line = continue_line(write, base)?;
    for (kind, key, event) in &before.changes {
        let event = event.as_ref().map(|id| reader.fact_position(id.as_str())).transpose()?.flatten();
        set(write, line, kind, key, event.unwrap_or(Position::START))?;
    }
    Ok(Some(StateRef { line, step: write.pos }))
}

/// Returns the line for changes after a state: its own if it is the tip of a side line, or else a new one.
fn continue_line(write: &Write<'_>, base: StateRef) -> Result<i64> {
    let sql = "UPDATE state_lines SET tip = ?3 WHERE line = ?1 AND tip = ?2";
    if write.run(sql, (base.line, base.step.0, write.pos.0))? > 0 {
        return Ok(base.line);
    }
    let (line, reader) = (write.pos.0, write.reader());
    let (lines, root) = reader.lineage(base)?;
    let parent = if lines.len() < DEPTH_MAX { base } else { StateRef::current_at(root) };
    write.run("INSERT INTO state_lines VALUES (?1, ?2, ?3, ?1)", (line, parent.line, parent.step.0))?;
    for ancestor in lines.into_iter().rev().filter(|_| parent != base) {
        for ((kind, key), event) in reader.line_changes(ancestor)? {
            set(write, line, &kind, &key, event)?;
        }
    }
    Ok(line)
}

fn set(write: &Write<'_>, line: i64, kind: &str, key: &str, event: Position) -> Result<()> {
    let row = (line, kind, key, write.pos.0, event.0);
    write.run("INSERT OR REPLACE INTO line_changes VALUES (?1, ?2, ?3, ?4, ?5)", row)?;
    Ok(())
}
