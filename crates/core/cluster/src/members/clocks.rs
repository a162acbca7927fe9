//! Finds the time on which most machines of a site agree. After a power cut, one can return with a wrong clock while no time
//! server is reachable.

use alphorn_model::TimestampMs;
use alphorn_model::cluster_time::{self, TOLERANCE_MS};

use super::Members;

/// A machine's own time, and the one on which it last saw a majority agree.
type Reading = (TimestampMs, Option<TimestampMs>);

/// The first reading is that of this machine. `None` keeps the time as it is.
fn decide(readings: &[Reading]) -> Option<TimestampMs> {
    let (clocks, remembered) =
        (readings.iter().map(|(clock, _)| *clock), readings.iter().find_map(|(_, agreed)| *agreed));
    let has_majority = |one: &TimestampMs| {
        let votes = clocks.clone().filter(|other| other.abs_diff(*one) < TOLERANCE_MS).count();
        votes > 1 && votes * 2 > readings.len()
    };
    // Machines that were never three could not settle a later difference.
    let majority = clocks.clone().find(has_majority).filter(|_| readings.len() > 2 || remembered.is_some());
    majority.or(remembered.filter(|_| matches!(readings.first(), Some((_, None)))))
}

impl Members {
    fn readings(&self) -> Vec<Reading> {
        let peers = self.peers.lock();
        let neighbours =
            peers.values().filter(|peer| peer.is_awake() && peer.announcement.site == self.cluster.site());
        let others = neighbours.map(|peer| {
            let advance = |time: TimestampMs| {
                time.saturating_add(u64::try_from(peer.received_at.elapsed().as_millis()).unwrap_or(0))
            };
            (advance(peer.announcement.now_ms), peer.announcement.agreed_ms.map(advance))
        });
        std::iter::once((cluster_time::machine_ms(), cluster_time::agreed_ms())).chain(others).collect()
    }

    pub(super) fn compare_clocks(&self) {
        if let Some(now_ms) = decide(&self.readings()) {
            cluster_time::agree(now_ms);
        }
    }

    /// Returns by how many seconds this machine's clock differs from the others, and whether their time replaces it.
    #[must_use]
    pub fn clock_error(&self) -> Option<(u64, bool)> {
        let (own, agreed) = (cluster_time::machine_ms(), cluster_time::agreed_ms());
        let other = agreed.or_else(|| {
            self.readings().into_iter().map(|(clock, _)| clock).max_by_key(|clock| clock.abs_diff(own))
        })?;
        (own.abs_diff(other) >= TOLERANCE_MS).then_some((own.abs_diff(other) / 1_000, agreed.is_some()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_majority_decides_and_is_remembered() {
        let (right, wrong) = (100 * TOLERANCE_MS, TOLERANCE_MS);
        for (readings, expected) in [
            (vec![(wrong, None), (right, None), (right + 9, None)], Some(right)),
            (vec![(right, None), (wrong, None), (right + 9, None)], Some(right)),
            (vec![(wrong, None), (right, Some(right))], Some(right)),
            (vec![(right, Some(wrong)), (right, Some(wrong))], Some(right)),
            (vec![(wrong, None), (right, None)], None),
            (vec![(wrong, Some(right))], None),
        ] {
            assert_eq!(decide(&readings), expected, "{readings:?}");
        }
    }
}
