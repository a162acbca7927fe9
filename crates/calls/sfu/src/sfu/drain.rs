//! Moves participants to other nodes before this one stops.

use std::time::{Duration, Instant};

use super::{ParticipantId, Sfu, TICK_INTERVAL};

impl Sfu {
    /// Tells participants to join again on other nodes, a few at a time and speakers last, until `duration` has passed.
    pub fn drain(&mut self, now: Instant, duration: Duration) {
        self.drained_at = Some(now + duration);
    }

    /// Moves as many participants as necessary to be finished in time.
    pub(super) fn drain_some(&mut self, now: Instant) {
        let Some(end) = self.drained_at else { return };
        let steps = end.saturating_duration_since(now).as_millis() / TICK_INTERVAL.as_millis();
        let mut participants = self.own_participants();
        participants.sort_by_key(|id| (self.is_speaking(*id), *id));
        let count = participants.len().div_ceil(usize::try_from(steps).unwrap_or(usize::MAX).max(1));
        for id in participants.into_iter().take(count) {
            self.move_away(id);
        }
    }

    fn is_speaking(&self, id: ParticipantId) -> bool {
        let tracks = self.participants.get(&id).map(|participant| participant.tracks.as_slice());
        let mut tracks = tracks.unwrap_or_default().iter().filter_map(|track| self.tracks.get(track));
        tracks.any(|track| track.loudness.is_speaking())
    }
}
