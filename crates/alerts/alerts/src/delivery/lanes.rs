//! Each provider of a channel works on one batch at a time, at its own pace.

use std::sync::Arc;

use alphorn_alert_channels::provider::{Provider, Route};
use alphorn_worker::clock::Instant;
use tokio::sync::Mutex;

use super::pace::Pacer;

pub(super) struct Lane {
    pub(super) provider: Arc<dyn Provider>,
    /// It is locked while the provider has a batch.
    pub(super) pacer: Mutex<Pacer>,
}

impl Lane {
    /// Returns how many messages that are not urgent the provider can take now.
    pub(super) fn spare_room(&self) -> usize {
        self.pacer.try_lock().map_or(0, |mut pacer| pacer.spare_room(self.provider.pace(), Instant::now()))
    }

    /// Returns how many messages the provider can take now.
    pub(super) fn room(&self) -> usize {
        self.pacer.try_lock().map_or(0, |mut pacer| pacer.room(self.provider.pace(), Instant::now()))
    }
}

/// The lanes of a channel, in the order of its providers.
pub(crate) struct Lanes(pub(super) Vec<Lane>);

impl Lanes {
    pub(crate) fn new(route: &Route) -> Self {
        Self(
            route
                .providers
                .iter()
                .map(|provider| Lane { provider: Arc::clone(provider), pacer: Mutex::default() })
                .collect(),
        )
    }

    pub(super) fn of(&self, provider: &dyn Provider) -> Option<&Lane> {
        self.0.iter().find(|lane| lane.provider.name() == provider.name())
    }
}
