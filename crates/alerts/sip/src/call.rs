//! A call as its owner sees it. A task of its own keeps the speech flowing, whatever the owner is waiting for.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};

use crate::{
    audio::CallAudio,
    dialog::SavedDialog,
    keypad::KeyRefused,
    owner::{CallEvent, Owner},
    recorder::Recorder,
    stream::StreamHandle,
};

const EVENTS_MAX: usize = 64;

/// A call. Dropping it hangs up.
pub struct Call {
    events: mpsc::Receiver<CallEvent>,
    speech: watch::Sender<(u32, Bytes)>,
    recorder: Arc<Mutex<Option<Recorder>>>,
    pub(crate) stream: StreamHandle,
    dialog: Arc<OnceLock<SavedDialog>>,
}

impl Call {
    pub(crate) fn new() -> (Self, Owner) {
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let call = Self {
            events,
            speech: watch::Sender::default(),
            recorder: Arc::default(),
            stream: StreamHandle::default(),
            dialog: Arc::default(),
        };
        let owner = Owner {
            events: sender,
            speech: call.speech.subscribe(),
            recorder: Arc::clone(&call.recorder),
            dialog: Arc::clone(&call.dialog),
        };
        (call, owner)
    }

    /// Waits for the next event. Cancel safe.
    pub async fn next_event(&mut self) -> CallEvent {
        loop {
            let event = self.events.recv().await.unwrap_or(CallEvent::HungUp);
            // The end of an earlier recording may still have been in the queue.
            if event != CallEvent::RecordingEnded
                || self.recorder.lock().as_mut().is_some_and(Recorder::take_end)
            {
                return event;
            }
        }
    }

    /// Plays samples of 16 bits at 8 kHz instead of the current ones, and returns their number for [`CallEvent::Played`].
    #[must_use]
    pub fn play(&self, samples: Bytes) -> u32 {
        self.speech.send_modify(|speech| *speech = (speech.0 + 1, samples));
        self.speech.borrow().0
    }

    /// Returns the live sound, one at a time. It is lowered while something [plays](Self::play).
    #[must_use]
    pub fn open_audio(&self) -> CallAudio {
        CallAudio(self.stream.clone())
    }

    /// Returns its dialog, once it is picked up.
    #[must_use]
    pub fn dialog(&self) -> Option<&SavedDialog> {
        self.dialog.get()
    }

    /// Presses a key after the earlier ones. `*` is 10, and `#` is 11.
    pub fn send_key(&self, key: u8) -> Result<(), KeyRefused> {
        self.stream.get().ok_or(KeyRefused::NotConnected)?.lock().keypad.press(key)
    }

    /// Starts an empty recording of the other side, of two minutes at most. [`CallEvent::RecordingEnded`] follows.
    pub fn start_recording(&self, time_max: Duration) {
        *self.recorder.lock() = Some(Recorder::new(time_max));
    }

    /// Stops the recording, and returns it as A-law at 8 kHz without the quiet around it. It is empty if nobody spoke.
    #[must_use]
    pub fn take_recording(&self) -> Vec<u8> {
        self.recorder.lock().take().map(Recorder::into_speech).unwrap_or_default()
    }
}
