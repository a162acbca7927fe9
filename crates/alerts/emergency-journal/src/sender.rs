//! Whether this node takes the steps of alerts and hands their messages to providers. See `docs/decisions/0049`.

use tokio::sync::watch;

/// Connects the followers of alerts with the code that chooses their node. Cheap to clone.
#[derive(Clone)]
pub struct AlertSender {
    is_chosen: watch::Sender<bool>,
    /// These two channels only count their receivers.
    leases: watch::Sender<()>,
    rounds: watch::Sender<()>,
}

/// Marks an activity of an [`AlertSender`] until it is dropped.
#[must_use]
pub struct SenderGuard {
    _counted: watch::Receiver<()>,
}

impl AlertSender {
    /// Creates the state. A single server is always chosen.
    #[must_use]
    pub fn new(is_chosen: bool) -> Self {
        Self {
            is_chosen: watch::Sender::new(is_chosen),
            leases: watch::Sender::new(()),
            rounds: watch::Sender::new(()),
        }
    }

    /// Lets the followers begin rounds, or not. Running rounds continue. Returns true if this is a change.
    pub fn set_chosen(&self, is_chosen: bool) -> bool {
        self.is_chosen.send_if_modified(|value| std::mem::replace(value, is_chosen) != is_chosen)
    }

    /// Notes that this node holds the lease for alerts.
    pub fn hold_lease(&self) -> SenderGuard {
        SenderGuard { _counted: self.leases.subscribe() }
    }

    /// Returns true while this node holds the lease for alerts.
    #[must_use]
    pub fn has_lease(&self) -> bool {
        self.leases.receiver_count() > 0
    }

    /// Waits until this node is chosen, and notes that a follower works.
    pub async fn begin_round(&self) -> SenderGuard {
        drop(self.is_chosen.subscribe().wait_for(|is_chosen| *is_chosen).await);
        SenderGuard { _counted: self.rounds.subscribe() }
    }

    /// Notes that a follower works, if this node is chosen.
    #[must_use]
    pub fn try_begin_round(&self) -> Option<SenderGuard> {
        self.is_chosen.borrow().then(|| SenderGuard { _counted: self.rounds.subscribe() })
    }

    /// Returns a channel that changes when this node is chosen, and when another one is.
    #[must_use]
    pub fn choice(&self) -> watch::Receiver<bool> {
        self.is_chosen.subscribe()
    }

    /// Returns true if a follower works, or may begin to.
    #[must_use]
    pub fn is_sending(&self) -> bool {
        *self.is_chosen.borrow() || self.rounds.receiver_count() > 0
    }
}
