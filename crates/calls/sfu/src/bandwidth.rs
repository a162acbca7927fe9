//! Estimates the bandwidth to a client without a pacer and without probes: the estimate rises until the line loses or
//! delays packets. See `docs/decisions/0122`.

use std::time::Duration;

use crate::congestion::Sample;

/// Bits per second that a new connection is assumed to carry until that is measured.
pub(crate) const FIRST_ESTIMATE: u64 = 1_500_000;

/// Wireless lines lose fewer packets also when they are idle.
const LOSS_MAX: f32 = 0.12;

/// A round trip that is this much longer than the shortest one shows a full queue.
const QUEUE_DELAY_MAX: Duration = Duration::from_millis(250);

/// How much the shortest round trip grows with each sample, so that a longer path becomes the normal one.
const DRIFT: Duration = Duration::from_millis(5);

/// The samples for which the estimate stays low after congestion. Each relapse doubles them, because it disturbs voices.
const PAUSE_MIN: u32 = 4;
const PAUSE_MAX: u32 = 128;

/// What the estimate gains with each sample, in addition to a quarter.
const STEP: u64 = 20_000;

/// The estimated bandwidth of one line.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bandwidth {
    /// Bits per second.
    pub(crate) estimate: u64,
    bytes_sent: u64,
    shortest_round_trip: Duration,
    pause: u32,
    calm_samples: u32,
}

impl Default for Bandwidth {
    fn default() -> Self {
        Self {
            estimate: FIRST_ESTIMATE,
            bytes_sent: 0,
            shortest_round_trip: Duration::MAX,
            pause: 0,
            calm_samples: 0,
        }
    }
}

impl Bandwidth {
    /// Evaluates one second. `bytes_sent` counts from the start, and `desired` is what the client could use.
    pub(crate) fn add_sample(&mut self, sample: Sample, bytes_sent: u64, desired: u64) {
        let sent = bytes_sent.saturating_sub(std::mem::replace(&mut self.bytes_sent, bytes_sent)) * 8;
        // Without packets, the round trip is that of an earlier sample.
        let round_trip = sample.round_trip.filter(|_| sent > 0);
        let shortest = self.shortest_round_trip.saturating_add(DRIFT);
        self.shortest_round_trip = round_trip.map_or(shortest, |time| time.min(shortest));
        let is_delayed = round_trip.is_some_and(|time| time > self.shortest_round_trip + QUEUE_DELAY_MAX);
        let loss = sample.loss.unwrap_or(0.0);
        if is_delayed || loss >= LOSS_MAX {
            if self.calm_samples >= self.pause {
                let is_relapse = self.calm_samples < self.pause + PAUSE_MAX / 4;
                self.pause = if is_relapse { self.pause * 2 } else { 0 }.clamp(PAUSE_MIN, PAUSE_MAX);
            }
            self.calm_samples = 0;
            let tenths_delivered = (0..10_u8).filter(|tenth| f32::from(*tenth) / 10.0 >= loss).count();
            self.estimate = self.estimate.min(sent) * tenths_delivered as u64 * 8 / 100;
        } else {
            self.calm_samples = self.calm_samples.saturating_add(1);
            if self.calm_samples >= self.pause {
                self.estimate = (self.estimate * 5 / 4 + STEP).min(desired.max(FIRST_ESTIMATE));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sends the largest of three layers that fits into the estimate. Returns the layer of each second, and the number of
    /// seconds in which the line was overloaded.
    fn run(line: &mut Bandwidth, seconds: u32, capacity: u64) -> (Vec<u64>, usize) {
        let mut layers = Vec::new();
        for _ in 0..seconds {
            let layer = [1_700_000, 500_000, 150_000].into_iter().find(|bits| *bits <= line.estimate);
            let sent = layer.unwrap_or(0) + 30_000;
            let loss = sent.saturating_sub(capacity) as f32 / sent as f32;
            let sample = Sample { loss: Some(loss), round_trip: Some(Duration::from_millis(40)) };
            line.add_sample(sample, line.bytes_sent + sent / 8, 2_200_000);
            layers.push(layer.unwrap_or(0));
        }
        let overloaded = layers.iter().filter(|layer| **layer > capacity).count();
        (layers, overloaded)
    }

    #[test]
    fn the_picture_follows_the_line_and_rarely_overloads_it() {
        let line = &mut Bandwidth::default();
        assert_eq!(run(line, 5, 10_000_000).0.last(), Some(&1_700_000));
        let (layers, overloaded) = run(line, 600, 100_000);
        assert_eq!(layers[1], 0);
        assert!(overloaded <= 10, "{overloaded} of 600 seconds");
        assert_eq!(run(line, 150, 10_000_000).0.last(), Some(&1_700_000));
    }

    #[test]
    fn a_growing_queue_counts_but_a_long_path_does_not() {
        let mut line = Bandwidth::default();
        let mut estimate_after = |round_trip_ms| {
            let sample = Sample { loss: Some(0.0), round_trip: Some(Duration::from_millis(round_trip_ms)) };
            line.add_sample(sample, line.bytes_sent + 125_000, 0);
            line.estimate
        };
        assert_eq!([600, 650, 1_000].map(&mut estimate_after), [FIRST_ESTIMATE, FIRST_ESTIMATE, 800_000]);
    }
}
