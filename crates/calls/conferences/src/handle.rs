//! How other tasks reach the task of a call.

use std::sync::atomic::AtomicBool;

use alphorn_alerts::conferences::Loan;
use parking_lot::Mutex;
use tokio::sync::{Notify, mpsc, oneshot};

/// What a call does for others while it is in a meeting.
pub(crate) enum Command {
    Keys(Vec<u8>),
    Lend(oneshot::Sender<Loan>),
}

/// How others reach a call of this process.
#[derive(Default)]
pub(crate) struct Handle {
    pub(crate) commands: Mutex<Option<mpsc::Sender<Command>>>,
    /// Whether this server has dialled the number, so that it is certain.
    pub(crate) is_dialled: AtomicBool,
    /// Ends the call, which is made again later.
    pub(crate) release: Notify,
}

impl Handle {
    /// Returns false if the call takes no command now.
    pub(crate) fn send(&self, command: Command) -> bool {
        self.commands.lock().as_ref().is_some_and(|commands| commands.try_send(command).is_ok())
    }
}
