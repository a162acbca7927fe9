//! The thread of one telephone. It sleeps most of the time, so the system runs it promptly also while the runtime is busy.

use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_client_calls::internal::InternalParticipant;
use alphorn_sfu::{ReceivedFrame, SentFrame};
use alphorn_sip::{CallAudio, PACKET_TIME};
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};

use crate::key_ring::KeyRing;
use crate::microphone::Microphone;
use crate::mixer::Mixer;

#[cfg(test)]
mod tests;

/// After a longer stall, the missed frames are not made up for.
const BACKLOG_MAX: Duration = Duration::from_millis(200);

/// Moves sound in both directions until the future is dropped. Returns the cause of a failure.
pub(crate) async fn run(
    audio: CallAudio,
    participant: Arc<InternalParticipant>,
    frames: mpsc::Receiver<ReceivedFrame>,
    keys: Arc<Mutex<KeyRing>>,
) -> String {
    let (report, failure) = oneshot::channel();
    let thread = std::thread::Builder::new().name("telephone".to_owned()).spawn(move || {
        if let Err(error) = move_sound(audio, &participant, frames, &keys, || report.is_closed()) {
            let _has_left = report.send(format!("the codec has failed: {error}"));
        }
    });

    match thread {
        Ok(_) => failure.await.unwrap_or_else(|_| "the thread of the telephone has panicked".to_owned()),
        Err(error) => format!("cannot start a thread for the telephone: {error}"),
    }
}

fn move_sound(
    mut audio: CallAudio,
    participant: &InternalParticipant,
    mut frames: mpsc::Receiver<ReceivedFrame>,
    keys: &Mutex<KeyRing>,
    has_left: impl Fn() -> bool,
) -> opus::Result<()> {
    let mut microphone = Microphone::new()?;
    let mut mixer = Mixer::default();
    let mut due = Instant::now();

    while !has_left() {
        while let Ok(frame) = frames.try_recv() {
            let Some(packet) = keys.lock().decrypt(&frame.identity, &frame.payload, due) else { continue };
            mixer.push(frame.track, frame.timestamp, packet)?;
        }

        for speech in audio.exchange(&mixer.pull()) {
            microphone.push(speech);
        }
        if let Some(frame) = microphone.pull(participant.status().unwrap_or_default())?
            && let Some(payload) = keys.lock().encrypt(&frame.payload)
        {
            participant.send(SentFrame { payload: payload.into(), ..frame });
        }

        let now = Instant::now();
        due = if now > due + BACKLOG_MAX { now } else { due + PACKET_TIME };
        std::thread::sleep(due.saturating_duration_since(now));
    }
    Ok(())
}
