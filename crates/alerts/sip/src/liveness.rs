//! Notices that the phone in a conference is gone, although nobody has hung up.
//!
//! Most phones send packets all the time, and are gone when those stop. A phone on hold, or one that has paused before, may just
//! be quiet. Its call lasts as long as the phone system confirms it. Time is counted in packets.

use crate::rtp::{PACKET_SAMPLES, SAMPLE_RATE};

const SECOND: u32 = SAMPLE_RATE / PACKET_SAMPLES as u32;
const PAUSE_MIN: u32 = 2 * SECOND;
const PROBE_INTERVAL: u32 = 30 * SECOND;
const QUIET_MAX: u32 = 60 * SECOND;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The phone system has to confirm the call.
    Doubtful,
    Gone,
}

#[derive(Default)]
pub(crate) struct Liveness {
    quiet: u32,
    /// The part of that time in which packets were expected.
    missed: u32,
    suppresses_silence: bool,
}

impl Liveness {
    pub(crate) const fn note_packet(&mut self, is_comfort_noise: bool) {
        self.suppresses_silence |= is_comfort_noise || self.missed >= PAUSE_MIN;
        self.quiet = 0;
        self.missed = 0;
    }

    pub(crate) fn advance(&mut self, is_on_hold: bool) -> Option<Verdict> {
        self.quiet += 1;
        self.missed = if is_on_hold || self.suppresses_silence { 0 } else { self.missed + 1 };

        if self.missed >= QUIET_MAX {
            return Some(Verdict::Gone);
        }
        self.quiet.is_multiple_of(PROBE_INTERVAL).then_some(Verdict::Doubtful)
    }

    pub(crate) const fn is_doubtful(&self) -> bool {
        self.quiet >= PROBE_INTERVAL
    }
}

#[cfg(test)]
mod tests {
    use super::{Verdict::*, *};

    fn wait(liveness: &mut Liveness, seconds: u32, is_on_hold: bool) -> Vec<Verdict> {
        (0..seconds * SECOND).filter_map(|_| liveness.advance(is_on_hold)).collect()
    }

    #[test]
    fn only_a_phone_that_should_send_is_gone_without_packets() {
        let mut steady = Liveness::default();
        assert_eq!(wait(&mut steady, 90, true), [Doubtful; 3]);
        steady.note_packet(false);
        assert_eq!(wait(&mut steady, 60, false), [Doubtful, Gone]);

        let mut pausing = Liveness::default();
        wait(&mut pausing, 3, false);
        pausing.note_packet(false);
        assert_eq!(wait(&mut pausing, 90, false), [Doubtful; 3]);
    }
}
