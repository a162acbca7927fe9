//! If another site was promoted and continues the log, this site must not write any more.

use alphorn_log::jetstream::State;

use super::{Members, NodeAnnouncement};

impl Members {
    /// Returns true if this node belongs to a standby site.
    pub fn is_standby(&self) -> bool {
        self.cluster.standby().is_some()
    }

    /// Returns true if this node follows a log that is written at its own site, even if that is impossible now.
    pub fn is_active(&self) -> bool {
        !self.is_standby() && matches!(*self.cluster.state().borrow(), State::Live | State::ReadOnly(_))
    }

    /// Returns true if this node serves no requests until an administrator has acted.
    pub fn is_fenced(&self) -> bool {
        self.cluster.is_fenced()
    }

    /// Fences this node if it is active, because a witness knows that another site was promoted.
    pub fn yield_to(&self, site: &str) {
        if self.is_active() && site != self.cluster.site() {
            self.fence_for(site);
        }
    }

    /// Checks the announcements that arrived while this node was starting.
    pub(super) fn check_promotions(&self) {
        let peers = self.peers.lock();
        peers
            .values()
            .filter(|peer| peer.is_awake())
            .for_each(|peer| self.check_promotion(&peer.announcement));
    }

    pub(super) fn check_promotion(&self, announcement: &NodeAnnouncement) {
        // Before a node has reached the log, it writes nothing, and does not know whether its site is a standby.
        let is_undecided = matches!(*self.cluster.state().borrow(), State::Starting | State::Fenced(_));
        let is_active_site = announcement.site != self.cluster.site() && announcement.lag.is_none();
        if is_undecided || !is_active_site || announcement.epoch <= self.engine.epochs().current() {
            return;
        }

        if self.is_standby() {
            let site = name_of(&announcement.site);
            tracing::warn!(site, "another site was promoted: this site may be mirroring a sealed log");
            return;
        }
        self.fence_for(&announcement.site);
    }

    fn fence_for(&self, site: &str) {
        self.cluster.fence(&format!(
            "{} was promoted, so anything written here would be lost. At that site, `alphorn cluster lost` lists the \
             records that were not replicated. This site can become its standby (docs/operate/switch-sites.md)",
            name_of(site)
        ));
    }
}

const fn name_of(site: &str) -> &str {
    if site.is_empty() { "the first site" } else { site }
}
