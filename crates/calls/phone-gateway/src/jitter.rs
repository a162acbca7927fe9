//! Turns packets that arrive unevenly into one frame every 20 ms.
//!
//! Packets are placed by their timestamps, and gaps are concealed. A packet's lead is how long before its turn it arrives. If the
//! buffer runs dry, playing resumes at the late packet, so the delay grows. If all packets of a window had more lead than needed,
//! the surplus is skipped. That also bounds the drift between the two clocks. All times are numbers of samples.

use std::collections::VecDeque;

use alphorn_sip::{Frame, PACKET_SAMPLES};

const FRAME: i64 = PACKET_SAMPLES as i64;
/// A timestamp that is further off belongs to another clock.
const LEAD_MAX: i64 = 25 * FRAME;
const PACKETS_MAX: usize = 64;
const WINDOW_FRAMES: u32 = 100;
/// A longer gap is a pause, and is silent.
const CONCEALED_FRAMES_MAX: u32 = 5;

/// The format of a stream.
pub(crate) trait Codec {
    type Packet;
    /// The steps of the timestamp in one sample.
    const TICKS: i64;
    /// The lead to aim for.
    const RESERVE_FRAMES: i64;

    /// Returns nothing for an invalid packet.
    fn decode(&mut self, packet: Self::Packet) -> Vec<i16>;

    /// Makes up a lost frame, perhaps with the help of the packet right after it.
    fn conceal(&mut self, next: Option<&Self::Packet>) -> Frame;
}

pub(crate) struct JitterBuffer<C: Codec> {
    codec: C,
    /// In the order of their starts.
    packets: VecDeque<(i64, C::Packet)>,
    /// The last timestamp, extended so that it does not wrap.
    timestamp: Option<i64>,
    /// The next sample to play, and what has been decoded from there on.
    position: i64,
    samples: Vec<i16>,
    /// The start of the last packet that was decoded.
    decoded: Option<i64>,
    concealed_frames: u32,
    window_frames: u32,
    lead_min: Option<i64>,
}

impl<C: Codec> JitterBuffer<C> {
    pub(crate) const fn new(codec: C) -> Self {
        Self {
            codec,
            packets: VecDeque::new(),
            timestamp: None,
            position: 0,
            samples: Vec::new(),
            decoded: None,
            concealed_frames: CONCEALED_FRAMES_MAX,
            window_frames: 0,
            lead_min: None,
        }
    }

    pub(crate) fn push(&mut self, timestamp: u32, packet: C::Packet) {
        let last = self.timestamp.unwrap_or(timestamp.into());
        let extended = last + i64::from(timestamp.wrapping_sub(last as u32).cast_signed());
        let start = extended.div_euclid(C::TICKS);

        if self.timestamp.replace(extended).is_none() || (start - self.position).abs() > LEAD_MAX {
            self.packets.clear();
            self.samples.clear();
            self.decoded = None;
            self.position = start - C::RESERVE_FRAMES * FRAME;
        }
        if Some(start) <= self.decoded || self.packets.len() == PACKETS_MAX {
            return;
        }

        self.position = self.position.min(start);
        self.lead_min = Some((start - self.position).min(self.lead_min.unwrap_or(LEAD_MAX)));
        if let Err(index) = self.packets.binary_search_by_key(&start, |(start, _)| *start) {
            self.packets.insert(index, (start, packet));
        }
    }

    pub(crate) fn pull(&mut self) -> Frame {
        let frame = self.next_frame();
        self.window_frames = (self.window_frames + 1) % WINDOW_FRAMES;
        let Some(lead) = self.lead_min.take_if(|_| self.window_frames == 0) else { return frame };

        let mut later = frame;
        for _ in C::RESERVE_FRAMES..lead / FRAME {
            later = self.next_frame();
        }

        // A cross-fade avoids a click.
        std::array::from_fn(|index| {
            let share = index as i64;
            ((i64::from(frame[index]) * (FRAME - share) + i64::from(later[index]) * share) / FRAME) as i16
        })
    }

    fn next_frame(&mut self) -> Frame {
        while self.samples.len() < PACKET_SAMPLES {
            let end = self.position + self.samples.len() as i64;
            if let Some((start, packet)) = self.packets.pop_front_if(|(start, _)| *start <= end) {
                let samples = self.codec.decode(packet);
                self.samples.extend_from_slice(samples.get((end - start) as usize..).unwrap_or_default());
                self.decoded = Some(start);
                self.concealed_frames = 0;
            } else {
                self.fill_gap(end);
            }
        }

        let mut frame = [0; PACKET_SAMPLES];
        frame.copy_from_slice(self.samples.drain(..PACKET_SAMPLES).as_slice());
        self.position += FRAME;
        frame
    }

    /// Fills up to the next packet, or to the end of the frame.
    fn fill_gap(&mut self, from: i64) {
        let next = self.packets.front();
        let mut filling = [0; PACKET_SAMPLES];
        if self.concealed_frames < CONCEALED_FRAMES_MAX {
            self.concealed_frames += 1;
            filling = self
                .codec
                .conceal(next.filter(|(start, _)| *start == from + FRAME).map(|(_, packet)| packet));
        }

        let until = next.map_or(i64::MAX, |(start, _)| *start).min(self.position + FRAME);
        self.samples.extend_from_slice(&filling[..(until - from) as usize]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONCEALED: i16 = -1;

    /// All samples of a packet have its number.
    struct Numbers;

    impl Codec for Numbers {
        type Packet = i16;
        const TICKS: i64 = 1;
        const RESERVE_FRAMES: i64 = 1;

        fn decode(&mut self, number: i16) -> Vec<i16> {
            vec![number; PACKET_SAMPLES]
        }

        fn conceal(&mut self, _: Option<&i16>) -> Frame {
            [CONCEALED; PACKET_SAMPLES]
        }
    }

    /// Takes the packets that arrive before each frame. Their timestamps wrap at the third.
    fn play(arrivals: &[impl AsRef<[i16]>]) -> Vec<i16> {
        let mut buffer = JitterBuffer::new(Numbers);
        let played = arrivals.iter().map(|numbers| {
            for number in numbers.as_ref() {
                buffer.push(((i64::from(*number) - 3) * FRAME) as u32, *number);
            }
            buffer.pull()[0]
        });
        played.collect()
    }

    #[test]
    fn packets_are_played_once_and_in_order() {
        let cases: [([&[i16]; 5], _); 4] = [
            ([&[1], &[3], &[2, 3, 1], &[4], &[]], [0, 1, 2, 3, 4]),
            ([&[1], &[], &[3], &[4], &[2]], [0, 1, CONCEALED, 3, 4]),
            ([&[1], &[], &[], &[2, 3, 4], &[]], [0, 1, CONCEALED, 2, 3]),
            ([&[900], &[901], &[1], &[2], &[3]], [0, 900, CONCEALED, 1, 2]),
        ];
        for (arrivals, played) in cases {
            assert_eq!(play(&arrivals), played, "{arrivals:?}");
        }
    }

    #[test]
    fn neither_drift_nor_a_stall_leaves_a_delay() {
        for permille in [995, 1_000, 1_005] {
            let sent = |frame: i32| {
                ((if (500..515).contains(&frame) { 500 } else { frame }) * permille / 1_000) as i16
            };
            let arrivals: Vec<Vec<i16>> =
                (0..10_000).map(|frame| (sent(frame)..sent(frame + 1)).collect()).collect();

            let played = (0..).zip(play(&arrivals)).skip(800).filter(|(_, number)| *number != CONCEALED);
            let delays: Vec<_> = played.map(|(frame, number)| sent(frame) - number).collect();
            assert!(delays.len() > 9_100 && delays.iter().all(|delay| *delay <= 3), "{permille}");
        }
    }
}
