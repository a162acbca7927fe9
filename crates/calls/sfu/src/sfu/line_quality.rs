//! Tells participants whose line is weak, and lowers the bit rate of voices while a line is thin.

use std::collections::HashSet;

use super::{Participant, Sfu};
use crate::protocol::{ConnectionQuality, ConnectionQualityInfo, ConnectionQualityUpdate, Response};

/// The state of a participant's line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct LineQuality {
    pub(super) is_weak: bool,
    /// The participant can only receive a voice with a low bit rate.
    pub(super) is_thin: bool,
    /// The value of `is_weak` that clients know.
    is_reported_weak: bool,
    /// The participant has to send their voice with a low bit rate.
    pub(super) needs_low_bitrate: bool,
    /// The server's last answer asked for that.
    pub(super) has_low_bitrate: bool,
}

impl Sfu {
    pub(super) fn check_lines(&mut self) {
        self.measure_lines();
        self.choose_voice_bitrates();
        self.report_lines();
    }

    fn measure_lines(&mut self) {
        for id in self.own_participants() {
            let Some(Participant { join, line, publisher, subscriber, .. }) = self.participants.get_mut(&id)
            else {
                continue;
            };
            // The line of one listener is no reason to disturb a whole audience.
            if join.is_listener {
                continue;
            }
            let uplink = self.connections.get(publisher).map(|it| it.uplink).unwrap_or_default();
            let downlink = self.connections.get(subscriber).map(|it| it.downlink).unwrap_or_default();
            let before = *line;
            line.is_weak = uplink.is_weak() || downlink.is_weak();
            line.is_thin = downlink.is_thin();
            if *line != before {
                self.tell_nodes(id);
            }
        }
    }

    /// The server cannot encode encrypted voices again, so all senders adapt to the thinnest line of their call.
    fn choose_voice_bitrates(&mut self) {
        let thin = self.participants.values().filter(|participant| participant.line.is_thin);
        let calls = thin.map(|participant| participant.conference.clone()).collect::<HashSet<_>>();
        for (id, participant) in &mut self.participants {
            let Some(connection) = self.connections.get(&participant.publisher) else { continue };
            let line = &mut participant.line;
            line.needs_low_bitrate = !participant.tracks.is_empty()
                && (connection.uplink.is_thin() || calls.contains(&participant.conference));
            if line.needs_low_bitrate != line.has_low_bitrate {
                self.unsettled.insert(*id);
            }
        }
    }

    /// Reports changes. Weak lines are repeated every five seconds, for participants who joined since.
    fn report_lines(&mut self) {
        let repeats = self.ticks.is_multiple_of(50);
        let mut reports = Vec::new();
        for conference in self.conferences.values() {
            let mut updates = Vec::new();
            for id in &conference.participants {
                let Some(Participant { line, sid, .. }) = self.participants.get_mut(id) else { continue };
                let was_weak = std::mem::replace(&mut line.is_reported_weak, line.is_weak);
                if was_weak != line.is_weak || (line.is_weak && repeats) {
                    let quality =
                        if line.is_weak { ConnectionQuality::Poor } else { ConnectionQuality::Good };
                    updates.push(ConnectionQualityInfo {
                        participant_sid: sid.clone(),
                        quality: quality.into(),
                    });
                }
            }
            if !updates.is_empty() {
                reports.push((conference.participants.clone(), ConnectionQualityUpdate { updates }));
            }
        }
        for (participants, update) in reports {
            for id in participants {
                self.signal(id, Response::ConnectionQuality(update.clone()));
            }
        }
    }
}
