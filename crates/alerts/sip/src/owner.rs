//! What the task of a call shares with its owner, and reports to it.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{mpsc, watch};

use crate::{account::SipError, dialog::SavedDialog, recorder::Recorder};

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

/// The owner of a call, as the call's task sees it.
#[derive(Clone)]
pub(crate) struct Owner {
    pub(crate) events: mpsc::Sender<CallEvent>,
    pub(crate) speech: watch::Receiver<(u32, Bytes)>,
    pub(crate) recorder: Arc<Mutex<Option<Recorder>>>,
    pub(crate) dialog: Arc<OnceLock<SavedDialog>>,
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
