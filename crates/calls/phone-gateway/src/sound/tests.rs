//! Tones on their way from microphones to a mixer.

use std::f64::consts::TAU;

use alphorn_sfu::InternalStatus;
use alphorn_sip::Speech;

use super::*;

const AMPLITUDE: f64 = 6_000.0;
const TONES: [u32; 4] = [400, 700, 1_100, 1_500];
const FRAMES: u32 = 150;

fn angle(hertz: u32, sample: u32) -> f64 {
    TAU * f64::from(hertz) * f64::from(sample) / 8_000.0
}

/// Returns what a microphone sends in each 20 ms, if the telephone's packets have `length` samples.
fn speak(hertz: u32, length: u32, status: InternalStatus) -> Vec<Option<SentFrame>> {
    let mut microphone = Microphone::new().unwrap();
    let mut timestamp = 0;
    let frames = (1..=FRAMES).map(|frame| {
        while timestamp + length <= frame * 160 {
            let samples =
                (timestamp..timestamp + length).map(|at| (AMPLITUDE * angle(hertz, at).sin()) as i16);
            microphone.push(Speech { source: 1, timestamp, samples: samples.collect() });
            timestamp += length;
        }
        microphone.pull(status).unwrap()
    });
    frames.collect()
}

/// Checks that each frame after the first second has exactly these tones.
fn check_mix(voices: &[Vec<Option<SentFrame>>], expected: &[u32]) {
    let mut mixer = Mixer::default();
    for index in 0..FRAMES as usize {
        for (track, voice) in (0..).zip(voices) {
            if let Some(frame) = &voice[index] {
                mixer.push(track, frame.timestamp, frame.payload.to_vec()).unwrap();
            }
        }

        let mix = mixer.pull();
        let part = |hertz, wave: fn(f64) -> f64| -> f64 {
            (0..).zip(mix).map(|(at, sample)| f64::from(sample) * wave(angle(hertz, at)) / 80.0).sum()
        };
        let is_heard = |hertz: &u32| part(*hertz, f64::sin).hypot(part(*hertz, f64::cos)) > AMPLITUDE / 5.0;
        let heard = Vec::from_iter(TONES.into_iter().filter(is_heard));
        assert!(index < 50 || heard == expected, "frame {index} has {heard:?}");
    }
}

#[test]
fn voices_are_mixed_whatever_the_length_of_their_packets() {
    let usual = InternalStatus::default();
    let thin = speak(1_100, 160, InternalStatus { needs_low_bitrate: true, ..usual });
    assert_eq!(thin.iter().flatten().count(), 25);

    let muted = speak(1_500, 160, InternalStatus { is_muted: true, ..usual });
    check_mix(&[speak(400, 80, usual), speak(700, 240, usual), thin, muted], &[400, 700, 1_100]);
}

#[test]
fn lost_and_invalid_packets_leave_no_gap() {
    let mut voice = speak(400, 160, InternalStatus::default());
    voice[70] = None;
    voice[120].as_mut().unwrap().payload = [0xff; 3].into();
    check_mix(&[voice], &[400]);
}

#[test]
fn packets_state_their_level_and_are_rare_in_silence() {
    let levels = |hertz| -> Vec<i8> {
        speak(hertz, 160, InternalStatus::default())[50..]
            .iter()
            .flatten()
            .map(|frame| frame.level_db)
            .collect()
    };
    assert_eq!(levels(400), [-17; 100]);
    assert_eq!(levels(0), [-127; 5]);
}

#[test]
fn a_steady_tone_keeps_its_volume() {
    for hertz in [425, 730, 1_700, 2_030] {
        let mut mixer = Mixer::default();
        for frame in speak(hertz, 160, InternalStatus::default()).into_iter().flatten() {
            mixer.push(0, frame.timestamp, frame.payload.to_vec()).unwrap();
            let gain = f64::from(mixer.pull().into_iter().max().unwrap()) / AMPLITUDE;
            assert!(frame.sequence < 50 || (0.85..1.15).contains(&gain), "{gain} at {hertz} Hz");
        }
    }
}
