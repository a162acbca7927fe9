//! What a node knows about desktop programs. It is in memory only: the log must not record when people's computers are on.

use std::{
    collections::HashMap,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use alphorn_model::TimestampMs;
use parking_lot::Mutex;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::{Notify, watch};

/// A program asks at least every 20 seconds.
const CONNECTED_MS: TimestampMs = 50_000;
const ASKS_WITHIN_MS: TimestampMs = 30_000;
const REMEMBERED_MS: TimestampMs = 7 * 86_400_000;
const BUSY_READERS: usize = 50;
const RECEIPT_DELAY_SECONDS_MAX: u32 = 4;
const CONTACTS_MAX: usize = 200_000;

/// The last request of a program.
#[derive(Clone, Copy)]
pub(crate) struct Contact {
    pub(crate) at: TimestampMs,
    pub(crate) status: DesktopStatus,
    /// Tells the programs apart that share a link, such as the sessions of a terminal server.
    pub(crate) instance: u64,
}

impl Contact {
    pub(crate) const fn is_connected(&self, now: TimestampMs) -> bool {
        now.abs_diff(self.at) < CONNECTED_MS
    }
}

/// The state of a desktop program, the best one first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DesktopStatus {
    Connected,
    /// It is connected, but its computer cannot play sounds.
    NoSound,
    /// It is connected, but its screen is locked or missing.
    NoScreen,
    NotConnected,
}

#[derive(Default)]
pub(crate) struct Hub {
    /// By person or place.
    waiting: Mutex<HashMap<String, watch::Sender<()>>>,
    /// By the hash of the link.
    contacts: Mutex<HashMap<String, Contact>>,
    /// The contacts of which the other nodes do not know yet.
    pub(crate) unshared: Mutex<HashMap<String, DesktopStatus>>,
    /// Whether this node may lack alerts that the others have.
    pub(crate) is_cut_off: AtomicBool,
    pub(crate) used: Notify,
    /// Each request that is reading its state holds a clone.
    pub(crate) readers: Arc<()>,
}

impl Hub {
    pub(crate) fn subscribe(&self, owner: &str) -> watch::Receiver<()> {
        self.used.notify_one();
        self.waiting.lock().entry(owner.to_owned()).or_default().subscribe()
    }

    pub(crate) fn wake(&self, owner: &str) {
        if let Some(sender) = self.waiting.lock().get(owner) {
            sender.send_replace(());
        }
    }

    /// Waits while many programs still lack an alert, because the receipts of the others would slow them down.
    pub(crate) async fn make_way(&self) {
        for _ in
            (0..RECEIPT_DELAY_SECONDS_MAX).take_while(|_| Arc::strong_count(&self.readers) > BUSY_READERS)
        {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    }

    pub(crate) fn wake_all(&self) {
        self.waiting.lock().values().for_each(|sender| sender.send_replace(()));
    }

    /// Returns false if another program with the same link is in a better state.
    pub(crate) fn note(&self, hash: String, contact: Contact) -> bool {
        let mut contacts = self.contacts.lock();
        let counts = contacts.get(&hash).map_or(contacts.len() < CONTACTS_MAX, |known| {
            known.instance == contact.instance
                || contact.status <= known.status
                || contact.at.abs_diff(known.at) > ASKS_WITHIN_MS
        });
        if counts {
            contacts.insert(hash, contact);
        }
        counts
    }

    pub(crate) fn contact(&self, hash: &str) -> Option<Contact> {
        self.contacts.lock().get(hash).copied()
    }

    pub(crate) fn status(&self, hash: &str, now: TimestampMs) -> DesktopStatus {
        self.contact(hash)
            .filter(|contact| contact.is_connected(now))
            .map_or(DesktopStatus::NotConnected, |contact| contact.status)
    }

    pub(crate) fn forget_old(&self, now: TimestampMs) {
        self.waiting.lock().retain(|_, sender| !sender.is_closed());
        let mut contacts = self.contacts.lock();
        let age_max = if contacts.len() < CONTACTS_MAX / 2 { REMEMBERED_MS } else { CONNECTED_MS };
        contacts.retain(|_, contact| now.abs_diff(contact.at) < age_max);
    }
}
