//! Converts WAV files to the sample rate of a phone line.

/// Samples per second on a phone line.
pub(super) const RATE: u32 = 8_000;

/// What precedes the samples in a converted file.
pub(super) const HEADER_BYTES: usize = 44;

/// Silence at the start, in samples. People need a moment to lift the phone, and must not miss the word "drill".
const LEAD_SAMPLES: usize = 8_000;

/// The start of the format chunk: PCM with one channel.
const PCM_MONO: [u8; 4] = [1, 0, 1, 0];

/// The end of the format chunk: two bytes and 16 bits for each sample.
const SAMPLE_SIZE: [u8; 4] = [2, 0, 16, 0];

/// Returns the sample rate and the bytes of the samples.
fn parse(file: &[u8]) -> Option<(usize, &[u8])> {
    let number = |bytes: &[u8]| Some(u32::from_le_bytes(*bytes.get(4..)?.first_chunk()?) as usize);
    let (mut chunk, mut rate) = (file.strip_prefix(b"RIFF")?.get(4..)?.strip_prefix(b"WAVE")?, None);
    loop {
        let (size, body) = (number(chunk)?, chunk.get(8..)?);
        if chunk.starts_with(b"data") {
            // Programs that write to a pipe do not know the size.
            return Some((rate?, body.get(..size).filter(|_| size > 0).unwrap_or(body)));
        }
        if chunk.starts_with(b"fmt ") && body.starts_with(&PCM_MONO) && body.get(12..16)? == SAMPLE_SIZE {
            rate = number(body).filter(|rate| (RATE as usize..=96_000).contains(rate));
        }
        chunk = body.get(size.checked_next_multiple_of(2)?..)?;
    }
}

/// Converts a WAV file with one channel of 16 bits to 8 kHz. `None` if it has another format, or no samples.
#[must_use]
pub fn to_phone_quality(file: &[u8]) -> Option<Vec<u8>> {
    let (rate, bytes) = parse(file)?;
    let (input, _) = bytes.as_chunks::<2>();
    let (mut samples, target) = (vec![0; 2 * LEAD_SAMPLES], RATE as usize);
    // A triangular window attenuates the frequencies that the lower rate cannot represent.
    for centre in (0..input.len().checked_mul(target)?).step_by(rate) {
        let (mut sum, mut weights) = (0_i64, 0_i64);
        for index in centre.saturating_sub(rate) / target..input.len().min((centre + rate) / target + 1) {
            let weight = rate.saturating_sub(centre.abs_diff(index * target)) as i64;
            sum += weight * i64::from(i16::from_le_bytes(*input.get(index)?));
            weights += weight;
        }
        samples.extend(i16::try_from(sum.checked_div(weights)?).ok()?.to_le_bytes());
    }
    file_of(&samples).filter(|_| !input.is_empty())
}

/// Returns the samples of a two-tone alarm, for a call without speech.
pub(super) fn alarm_tones() -> Vec<u8> {
    const SECONDS: u32 = 6;
    const PITCHES_HZ: [f64; 2] = [660.0, 880.0];
    const AMPLITUDE: f64 = 8_000.0;

    let sample = |index: u32| {
        let pitch = PITCHES_HZ[(2 * index / RATE % 2) as usize];
        (AMPLITUDE * (std::f64::consts::TAU * pitch * f64::from(index) / f64::from(RATE)).sin()) as i16
    };
    (0..SECONDS * RATE).flat_map(|index| sample(index).to_le_bytes()).collect()
}

/// Returns a WAV file with these samples of 16 bits at 8 kHz.
pub(super) fn file_of(samples: &[u8]) -> Option<Vec<u8>> {
    let size = u32::try_from(samples.len()).ok()?;
    let number = u32::to_le_bytes;
    let format = [*b"fmt ", number(16), PCM_MONO, number(RATE), number(2 * RATE), SAMPLE_SIZE].concat();
    Some(
        [
            b"RIFF".as_slice(),
            &number(size.checked_add(36)?),
            b"WAVE",
            &format,
            b"data",
            &number(size),
            samples,
        ]
        .concat(),
    )
}
