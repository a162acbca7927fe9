//! Messages that a site wrote while it was cut off, and while this server joined the room through another one. They are no
//! deeper than the join, so they do not count as a gap, and the join does not follow them, so no backfill finds them.
//! Likewise, messages that were on their way when this server left can be less deep than the leave.

use std::collections::HashSet;

use alphorn_domain::{HistoryVisibility, graph::VerifiedEvent};
use alphorn_model::{OwnedEventId, Position, Refusal, fact::Placement};

use crate::rooms::{
    backfill::{SETTING, select_history},
    fetch::{FetchError, Peer},
};

/// Most requests for one branch, and for the history that one of their responses is compared with.
const REQUESTS_MAX: usize = 20;

impl Peer<'_> {
    /// Takes fetched events that are older than the join. Appends those to the timeline that are not part of the
    /// history before the join, together with their predecessors. Only sites with a fast link are worth the requests.
    pub(crate) async fn add_side_branches(self, mut events: Vec<VerifiedEvent>) -> Result<(), FetchError> {
        let is_fast_site = self.shared.federation.site(self.server).is_some_and(|site| !site.is_slow);
        if events.is_empty() || !is_fast_site {
            return Ok(());
        }
        let (mut branches, mut seen) = (Vec::new(), HashSet::new());
        for _ in 0..REQUESTS_MAX {
            events.retain(|event| seen.insert(event.pdu.event_id.clone()));
            self.retain_unlisted(&mut events).await?;
            let Some(depth) = events.iter().map(|event| event.pdu.depth).min() else { break };
            if !self.fetch_history_to(depth).await? || !self.is_history_shared_since(depth).await? {
                break;
            }
            self.retain_unlisted(&mut events).await?;
            let previous = events.iter().flat_map(|event| &event.pdu.prev_events);
            let previous = previous.filter(|id| !seen.contains(*id)).cloned().collect();
            let wanted: Vec<_> = self.unlisted(previous).await?.into_iter().collect();
            branches.append(&mut events);
            if !wanted.is_empty() {
                events = select_history(self.backfill(&wanted).await?, &wanted).0;
            }
        }
        self.append_missed(branches, Vec::new()).await
    }

    /// Backfills until the timeline has all predecessors of the join down to a depth. Returns false if that fails.
    pub(crate) async fn fetch_history_to(self, depth: u64) -> Result<bool, Refusal> {
        for _ in 0..REQUESTS_MAX {
            let is_deep_enough = self.shared.read_room(&self.room.id, move |reader, _, stored| {
                let stored = stored.ok_or_else(|| Refusal::internal())?;
                let is_complete = reader.entered_room(stored.nid)?.is_none_or(|room| room.missing.is_empty());
                let oldest =
                    reader.timeline_forwards(stored.nid, Position::EARLIEST, Position::START, 1)?.next();
                let oldest = oldest.transpose()?.and_then(|event| {
                    VerifiedEvent::trusted(event.event_id, &stored.room.id, event.pdu).ok()
                });
                Ok(is_complete || oldest.is_some_and(|oldest| oldest.pdu.depth < depth))
            });
            if is_deep_enough.await? {
                return Ok(true);
            }
            if !self.shared.backfill_room(&self.room.id).await? {
                break;
            }
        }
        Ok(false)
    }

    /// Returns true if the known settings since a depth let members read what was sent before they joined.
    pub(crate) async fn is_history_shared_since(self, depth: u64) -> Result<bool, Refusal> {
        let read = self.shared.read_room(&self.room.id, move |reader, _, stored| {
            let stored = stored.ok_or_else(|| Refusal::internal())?;
            for (_, position) in reader.state_entry_history(stored.nid, SETTING, "")?.into_iter().rev() {
                let setting = reader.event_at(position)?;
                let setting = setting.and_then(|event| {
                    VerifiedEvent::trusted(event.event_id, &stored.room.id, event.pdu).ok()
                });
                let visibility =
                    HistoryVisibility::from_content(setting.as_ref().map(|event| &*event.pdu.content));
                if !matches!(visibility, HistoryVisibility::Shared | HistoryVisibility::WorldReadable) {
                    return Ok(false);
                }
                if setting.is_some_and(|setting| setting.pdu.depth < depth) {
                    break;
                }
            }
            Ok(true)
        });
        read.await
    }

    pub(crate) async fn retain_unlisted(self, events: &mut Vec<VerifiedEvent>) -> Result<(), Refusal> {
        let unlisted = self.unlisted(events.iter().map(|event| event.pdu.event_id.clone()).collect()).await?;
        events.retain(|event| unlisted.contains(&event.pdu.event_id));
        Ok(())
    }

    /// Returns those of the events that are unknown, or stored without a place in the room's history.
    pub(crate) async fn unlisted(self, ids: Vec<OwnedEventId>) -> Result<HashSet<OwnedEventId>, Refusal> {
        let read = self.shared.engine().read(move |reader| {
            let mut unlisted = HashSet::new();
            for id in ids {
                if reader.graph_event(id.as_str())?.is_none_or(|found| found.placement == Placement::Outlier)
                {
                    unlisted.insert(id);
                }
            }
            Ok(unlisted)
        });
        read.await
    }
}
