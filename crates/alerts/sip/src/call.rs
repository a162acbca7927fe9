//! A call as its owner sees it. A task of its own keeps the speech flowing, whatever the owner is waiting for.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};

use crate::{account::SipError, recorder::Recorder};

const EVENTS_MAX: usize = 64;
/// Places that the other side cannot fill with keys or ringing.
const EVENTS_RESERVED: usize = 16;

/// What happens in a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallEvent {
    /// The phone rings.
    Ringing,
    /// The network plays something: a ringing tone, or an announcement.
    Progress,
    /// Somebody or something has picked up.
    PickedUp,
    /// A key was pressed.
    Key(u8),
    /// The speech with this number has been sent to its end.
    Played(u32),
    /// The speaker has finished, or the time for the recording is over.
    RecordingEnded,
    /// The other side has hung up.
    HungUp,
    /// The call was refused or is broken.
    Failed(SipError),
}

/// A call. Dropping it hangs up.
pub struct Call {
    events: mpsc::Receiver<CallEvent>,
    speech: watch::Sender<(u32, Bytes)>,
    recorder: Arc<Mutex<Option<Recorder>>>,
}

impl Call {
    pub(crate) fn new() -> (Self, Owner) {
        let (sender, events) = mpsc::channel(EVENTS_MAX);
        let call = Self { events, speech: watch::Sender::default(), recorder: Arc::default() };
        let owner =
            Owner { events: sender, speech: call.speech.subscribe(), recorder: Arc::clone(&call.recorder) };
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

/// The owner of a [`Call`], as the call's task sees it.
#[derive(Clone)]
pub(crate) struct Owner {
    events: mpsc::Sender<CallEvent>,
    pub(crate) speech: watch::Receiver<(u32, Bytes)>,
    pub(crate) recorder: Arc<Mutex<Option<Recorder>>>,
}

impl Owner {
    pub(crate) fn report(&self, event: CallEvent) {
        let can_flood = matches!(event, CallEvent::Key(_) | CallEvent::Ringing | CallEvent::Progress);
        if !can_flood || self.events.capacity() > EVENTS_RESERVED {
            let _nobody_listens = self.events.try_send(event);
        }
    }

    pub(crate) fn has_left(&self) -> bool {
        self.events.is_closed()
    }

    pub(crate) async fn left(&self) {
        self.events.closed().await;
    }
}
