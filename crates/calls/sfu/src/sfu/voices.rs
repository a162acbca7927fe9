//! Who is heard. The node of a participant drops their sound while a host has muted them, or it is not their turn.

use std::collections::BTreeSet;

use super::{Participant, ParticipantId, Sfu};
use crate::protocol::{MuteTrack, Response, TrackSource};

/// The longest turn with push-to-talk. Afterwards, the microphone has to be muted before it gets another one.
const TURN_MS_MAX: u64 = 60_000;

/// When a participant is heard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Voice {
    /// Always.
    #[default]
    Free,
    /// One at a time, in the order in which they unmuted their microphones.
    InTurn,
    /// Never.
    Muted,
}

/// A participant's place with push-to-talk, with its time. The smallest one is heard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Turn {
    Speaking(u64),
    Waiting(u64),
    Over,
    #[default]
    Idle,
}

impl Participant {
    pub(super) const fn is_silenced(&self) -> bool {
        match self.join.voice {
            Voice::Free => false,
            Voice::InTurn => !matches!(self.turn, Turn::Speaking(_)),
            Voice::Muted => true,
        }
    }

    /// Returns the metadata from which a client learns why it is not heard.
    pub(super) const fn silence(&self) -> &'static str {
        match (self.join.voice, self.turn) {
            (Voice::Muted, _) => "muted",
            (Voice::InTurn, Turn::Waiting(_) | Turn::Over) => "waiting",
            _ => "",
        }
    }
}

impl Sfu {
    /// Changes when a participant is heard. No microphone is switched on by that.
    pub fn set_voice(&mut self, id: ParticipantId, voice: Voice) {
        let Some(participant) = self.participants.get_mut(&id) else { return };
        if std::mem::replace(&mut participant.join.voice, voice) != voice {
            self.update_voice(id);
        }
    }

    /// Handles that a participant's microphone or rule has changed, and tells the others.
    pub(super) fn update_voice(&mut self, id: ParticipantId) {
        self.insist_on_muting(id);
        let Some(participant) = self.participants.get(&id) else { return };
        let has_turns = participant.join.voice == Voice::InTurn || participant.turn != Turn::Idle;
        let conference = participant.conference.clone();
        let mut changed = if has_turns { self.pass_turns(&conference) } else { BTreeSet::new() };
        changed.insert(id);
        changed.into_iter().for_each(|id| self.announce_soon(id));
    }

    /// Asks the client of a muted participant to mute its microphone, so that it shows the truth.
    pub(super) fn insist_on_muting(&mut self, id: ParticipantId) {
        let Some(participant) = self.participants.get(&id).filter(|it| it.join.voice == Voice::Muted) else {
            return;
        };
        for sid in self.open_microphones(participant).map(str::to_owned).collect::<Vec<_>>() {
            self.signal(id, Response::Mute(MuteTrack { sid, muted: true }));
        }
    }

    /// Ends turns that are too long, and follows the turns on other nodes.
    pub(super) fn check_turns(&mut self) {
        let in_turn =
            self.participants.values().filter(|participant| participant.join.voice == Voice::InTurn);
        let conferences: BTreeSet<&String> = in_turn.map(|participant| &participant.conference).collect();
        for conference in conferences.into_iter().cloned().collect::<Vec<_>>() {
            self.pass_turns(&conference).into_iter().for_each(|id| self.announce_soon(id));
        }
    }

    fn open_microphones<'a>(&'a self, participant: &'a Participant) -> impl Iterator<Item = &'a str> {
        let tracks = participant.tracks.iter().filter_map(|track| self.tracks.get(track));
        let open = tracks.filter(|track| !track.is_video() && track.mid.is_some() && !track.info.muted);
        open.filter(|track| track.info.source() != TrackSource::ScreenShareAudio)
            .map(|track| &*track.info.sid)
    }

    /// Updates the turns of this node's participants, and returns those that have changed. All nodes apply the same rule.
    fn pass_turns(&mut self, conference: &str) -> BTreeSet<ParticipantId> {
        let now_ms = self.settings.clock.now_ms();
        let next = |participant: &Participant| match participant.turn {
            turn if participant.home.is_some() => turn,
            _ if participant.join.voice != Voice::InTurn => Turn::Idle,
            _ if self.open_microphones(participant).next().is_none() => Turn::Idle,
            Turn::Idle => Turn::Waiting(now_ms),
            Turn::Speaking(since) if now_ms.saturating_sub(since) > TURN_MS_MAX => Turn::Over,
            turn => turn,
        };
        let ids =
            self.conferences.get(conference).map(|call| call.participants.as_slice()).unwrap_or_default();
        let mut turns: Vec<_> = ids.iter().map(|id| (next(&self.participants[id]), *id)).collect();
        let first =
            turns.iter().min_by_key(|(turn, id)| (*turn, &self.participants[id].sid)).map(|(_, id)| *id);
        turns.retain_mut(|(turn, id)| {
            *turn = match (*turn, first == Some(*id)) {
                (Turn::Waiting(_), true) => Turn::Speaking(now_ms),
                (Turn::Speaking(since), false) => Turn::Waiting(since),
                (turn, _) => turn,
            };
            let own = self.participants.get_mut(id).filter(|participant| participant.home.is_none());
            own.is_some_and(|participant| std::mem::replace(&mut participant.turn, *turn) != *turn)
        });
        turns.into_iter().map(|(_, id)| id).collect()
    }
}
