//! Detects lines that lose packets, and those that cannot even carry voices. The bandwidth estimate cannot do this: it
//! has a lower limit, and says little while no pictures are sent.

use std::time::Duration;

/// The interval of samples.
pub(crate) const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// The error correction of Opus hides smaller losses.
const LOSS_MAX: f64 = 0.2;

/// A line with a large buffer delays packets instead of losing them.
const ROUND_TRIP_MAX: Duration = Duration::from_millis(1_500);

/// The loss of fewer packets says nothing.
const PACKETS_MIN: u32 = 15;

/// The number of consecutive bad samples after which a line is weak.
const BAD_SAMPLES: u32 = 3;

/// The number of samples for which a line counts as thin. Then normal voices are tried again. If that fails, the number
/// doubles, since each attempt disturbs the call.
const THIN_SAMPLES_MIN: u32 = 30;
const THIN_SAMPLES_MAX: u32 = 240;

/// What was observed in one direction during [`SAMPLE_INTERVAL`].
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Sample {
    /// The share of lost packets, from 0 to 1.
    pub(crate) loss: Option<f32>,
    pub(crate) round_trip: Option<Duration>,
}

/// The state of one direction of a line.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Congestion {
    packets: u32,
    /// The same with padding and retransmissions, if they are known.
    all_packets: u32,
    has_video: bool,
    /// Consecutive bad samples: all, and those without video.
    bad_samples: u32,
    bad_voice_samples: u32,
    thin_samples: u32,
    samples_since_thin: u32,
}

impl Congestion {
    /// Counts a media packet.
    pub(crate) const fn count(&mut self, is_video: bool) {
        self.packets = self.packets.saturating_add(1);
        self.has_video |= is_video;
    }

    /// Counts any packet that the loss refers to.
    pub(crate) const fn count_transmission(&mut self) {
        self.all_packets = self.all_packets.saturating_add(1);
    }

    /// Evaluates the packets since the last sample.
    pub(crate) fn add_sample(&mut self, sample: Sample) {
        let (packets, has_video) = (std::mem::take(&mut self.packets), std::mem::take(&mut self.has_video));
        // Probes for more bandwidth may be lost, and not all clients confirm them.
        let others = std::mem::take(&mut self.all_packets).saturating_sub(packets);
        let lost = f64::from(sample.loss.unwrap_or(0.0)) * f64::from(packets + others) - f64::from(others);
        let is_bad = packets >= PACKETS_MIN
            && (lost >= LOSS_MAX * f64::from(packets) || sample.round_trip >= Some(ROUND_TRIP_MAX));
        self.bad_samples = if is_bad { self.bad_samples + 1 } else { 0 };
        self.bad_voice_samples = if is_bad && !has_video { self.bad_voice_samples + 1 } else { 0 };
        self.samples_since_thin += 1;
        if self.bad_voice_samples >= BAD_SAMPLES && !self.is_thin() {
            let is_relapse = self.samples_since_thin < self.thin_samples + THIN_SAMPLES_MIN;
            let doubled = if is_relapse { self.thin_samples * 2 } else { 0 };
            self.thin_samples = doubled.clamp(THIN_SAMPLES_MIN, THIN_SAMPLES_MAX);
            self.samples_since_thin = 0;
        }
    }

    /// Returns whether people notice the losses, or the measures against them.
    pub(crate) const fn is_weak(&self) -> bool {
        self.bad_samples >= BAD_SAMPLES || self.is_thin()
    }

    /// Returns whether the line carries only one voice with a low bit rate.
    pub(crate) const fn is_thin(&self) -> bool {
        self.samples_since_thin < self.thin_samples
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns whether the line is weak and thin after these seconds.
    fn run(line: &mut Congestion, seconds: u32, packets: u32, is_video: bool, loss: f32) -> (bool, bool) {
        for _ in 0..seconds {
            (0..packets).for_each(|_| line.count(is_video));
            line.add_sample(Sample { loss: Some(loss), round_trip: None });
        }
        (line.is_weak(), line.is_thin())
    }

    #[test]
    fn a_line_is_thin_only_if_voices_alone_overload_it() {
        let line = &mut Congestion::default();
        assert_eq!(run(line, 60, 50, false, 0.1), (false, false));
        assert_eq!(run(line, 60, 3, false, 0.7), (false, false));
        assert_eq!(run(line, 60, 50, true, 0.5), (true, false));
        assert_eq!(run(line, 3, 50, false, 0.5), (true, true));
    }

    #[test]
    fn attempts_to_recover_become_rarer() {
        let line = &mut Congestion::default();
        for seconds in [30, 60, 120, 240, 240] {
            run(line, 3, 50, false, 0.5);
            assert_eq!(run(line, seconds - 1, 8, false, 0.0), (true, true));
            assert_eq!(run(line, 1, 8, false, 0.0), (false, false));
        }
    }
}
