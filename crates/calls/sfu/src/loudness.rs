//! Detects speakers by the audio level in each voice packet (RFC 6464).

use std::time::{Duration, Instant};

use str0m::media::Mid;

use crate::ids::TrackId;

/// The minimum level of speech, in decibels relative to the maximum.
const VOICE_DB: i8 = -40;

/// The minimum share of loud packets, in percent.
const LOUD_PERCENT: u32 = 40;

/// The loudness of one track since the last call of [`Loudness::evaluate`].
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Loudness {
    packets: u32,
    loud_packets: u32,
    loudest_db: Option<i8>,
    is_speaking: bool,
}

impl Loudness {
    /// Counts a packet.
    pub(crate) fn count(&mut self, level_db: i8) {
        self.packets = self.packets.saturating_add(1);
        if level_db > VOICE_DB {
            self.loud_packets = self.loud_packets.saturating_add(1);
        }
        self.loudest_db = self.loudest_db.max(Some(level_db));
    }

    /// Returns whether the participant was speaking when [`Self::evaluate`] was last called.
    pub(crate) const fn is_speaking(&self) -> bool {
        self.is_speaking
    }

    /// Returns a level from 0 to 1 while the participant speaks, 0 when they stop, and `None` if they were already
    /// silent.
    pub(crate) fn evaluate(&mut self) -> Option<f32> {
        let was_speaking = self.is_speaking;
        let speaks = self.packets > 0 && self.loud_packets * 100 >= self.packets * LOUD_PERCENT;
        let level = self.loudest_db.map_or(0.0, |level| 10_f32.powf(f32::from(level) / 20.0).min(1.0));
        *self = Self { is_speaking: speaks, ..Self::default() };
        match (speaks, was_speaking) {
            (true, _) => Some(level),
            (false, true) => Some(0.0),
            (false, false) => None,
        }
    }
}

/// Selects the one voice that a thin line carries.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LoudestVoice {
    /// The section of the voice, its last peak in decibels, and the time of that peak.
    peak: Option<(Mid, f32, Instant)>,
}

impl LoudestVoice {
    /// Another voice has to be this much louder than the peak, which fades. So pauses between words change nothing.
    const LEAD_DB: f32 = 6.0;
    const FADING_DB_PER_SECOND: f32 = 20.0;

    /// Returns whether to forward a packet of the voice in this section.
    pub(crate) fn admit(&mut self, mid: Mid, level_db: Option<i8>, now: Instant) -> bool {
        let level_db = f32::from(level_db.unwrap_or(VOICE_DB));
        if let Some((loudest, peak_db, at)) = self.peak {
            let faded_db =
                peak_db - Self::FADING_DB_PER_SECOND * now.saturating_duration_since(at).as_secs_f32();
            let lead_db = if mid == loudest { 0.0 } else { Self::LEAD_DB };
            if level_db < faded_db + lead_db {
                return mid == loudest;
            }
        }
        self.peak = Some((mid, level_db, now));
        true
    }
}

/// The time in which a peak fades by one decibel.
const FADING_TIME: Duration = Duration::from_millis(50);

/// Returns when a peak will have faded to nothing. Of two peaks, the one with the later time is louder.
pub(crate) fn fades_at(level_db: Option<i8>, now: Instant) -> Instant {
    now + FADING_TIME * u32::from(level_db.unwrap_or(VOICE_DB).min(0).abs_diff(i8::MIN))
}

/// Selects the three voices that an internal participant mixes.
#[derive(Default)]
pub(crate) struct LoudestVoices {
    /// The results of [`fades_at`], the quietest first.
    peaks: [Option<(Instant, TrackId)>; 3],
}

impl LoudestVoices {
    /// Another voice has to be three decibels louder than the one that it replaces.
    const LEAD: Duration = FADING_TIME.saturating_mul(3);

    /// Returns whether to forward a packet of a track.
    pub(crate) fn admit(&mut self, track: TrackId, fades_at: Instant) -> bool {
        let own = self.peaks.iter().position(|peak| matches!(peak, Some((_, known)) if *known == track));
        if own.is_none() && self.peaks[0].is_some_and(|(quietest, _)| fades_at < quietest + Self::LEAD) {
            return false;
        }

        let peak = &mut self.peaks[own.unwrap_or(0)];
        *peak = Some((fades_at, track)).max(*peak);
        self.peaks.sort_unstable();
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn says_once_that_somebody_stopped() {
        let mut loudness = Loudness::default();
        assert_eq!(loudness.evaluate(), None);
        for level in [-20, -80, -20, -127] {
            loudness.count(level);
        }
        assert!((loudness.evaluate().unwrap() - 0.1).abs() < 0.001);
        loudness.count(-90);
        assert_eq!(loudness.evaluate(), Some(0.0));
        assert_eq!(loudness.evaluate(), None);
    }

    #[test]
    fn a_speaker_is_replaced_only_after_a_pause() {
        let (mut voice, start) = (LoudestVoice::default(), Instant::now());
        for (ms, section, level_db, is_forwarded) in [
            (0, "a", -70, true),
            (20, "b", -20, true),
            (120, "b", -80, true),
            (140, "a", -20, false),
            (500, "a", -20, true),
            (520, "b", -80, false),
        ] {
            let now = start + Duration::from_millis(ms);
            assert_eq!(voice.admit(section.into(), Some(level_db), now), is_forwarded, "after {ms} ms");
        }
    }

    #[test]
    fn ignores_short_noises() {
        let mut loudness = Loudness::default();
        for level in [-10, -90, -90, -90] {
            loudness.count(level);
        }
        assert_eq!(loudness.evaluate(), None);
    }
}
