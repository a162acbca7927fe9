//! The forward extremities of a room: the events without a successor, to which the next event refers. Specification:
//! Server-Server API, "PDUs" (`prev_events`, `depth`).

use alphorn_model::{EventId, OwnedEventId};

use crate::Pdu;

/// Maximum number of previous events. Specification: room versions, "Event format".
const PREV_EVENTS_MAX: usize = 20;

/// The maximum depth: the largest integer in canonical JSON.
pub(crate) const DEPTH_MAX: u64 = (1 << 53) - 1;

#[derive(Debug, Clone)]
struct Extremity {
    event_id: OwnedEventId,
    depth: u64,
    reference_hash: Option<Box<str>>,
}

/// A room's forward extremities, the deepest first.
#[derive(Debug, Clone, Default)]
pub(crate) struct Extremities {
    entries: Vec<Extremity>,
}

impl Extremities {
    pub(crate) fn load(stored: Vec<(OwnedEventId, u64)>) -> Self {
        let mut entries: Vec<_> = stored
            .into_iter()
            .map(|(event_id, depth)| Extremity { event_id, depth, reference_hash: None })
            .collect();
        sort(&mut entries);
        Self { entries }
    }

    /// Adds an event, which replaces its previous events.
    pub(crate) fn append(&mut self, event: &Pdu) {
        self.entries
            .retain(|entry| entry.event_id != event.event_id && !event.prev_events.contains(&entry.event_id));
        self.entries.push(Extremity {
            event_id: event.event_id.clone(),
            depth: event.depth,
            reference_hash: event.reference_hash.clone(),
        });
        sort(&mut self.entries);
    }

    /// Adds an event that refers to [`Extremities::next_prev_events`], and has [`Extremities::next_depth`].
    pub(crate) fn append_next(&mut self, event_id: OwnedEventId) {
        let next = Extremity { event_id, depth: self.next_depth(), reference_hash: None };
        self.entries.splice(..self.entries.len().min(PREV_EVENTS_MAX), [next]);
        sort(&mut self.entries);
    }

    /// Sets the reference hash of an event that is already in the set.
    pub(crate) fn set_reference_hash(&mut self, event: &Pdu) {
        if event.reference_hash.is_some()
            && let Some(entry) = self.entries.iter_mut().find(|entry| entry.event_id == event.event_id)
        {
            entry.reference_hash.clone_from(&event.reference_hash);
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&EventId, u64)> {
        self.entries.iter().map(|entry| (&*entry.event_id, entry.depth))
    }

    /// The previous events of the next event, with their reference hashes if they are known. Later events refer to the
    /// ones that are left out.
    pub(crate) fn next_prev_events(&self) -> impl Iterator<Item = (&OwnedEventId, Option<&str>)> {
        self.next_entries().map(|entry| (&entry.event_id, entry.reference_hash.as_deref()))
    }

    fn next_entries(&self) -> impl Iterator<Item = &Extremity> {
        self.entries.iter().take(PREV_EVENTS_MAX)
    }

    /// Orders the extremities for the next event, lowest rank first.
    pub(crate) fn rank(&mut self, rank: impl Fn(&EventId) -> usize) {
        self.entries.sort_by_key(|entry| rank(&entry.event_id));
    }

    /// The depth of the next event.
    pub(crate) fn next_depth(&self) -> u64 {
        let deepest = self.next_entries().map(|entry| entry.depth).max();
        deepest.map_or(1, |depth| depth.saturating_add(1).min(DEPTH_MAX))
    }
}

fn sort(entries: &mut [Extremity]) {
    entries.sort_by(|a, b| b.depth.cmp(&a.depth).then_with(|| a.event_id.cmp(&b.event_id)));
}
