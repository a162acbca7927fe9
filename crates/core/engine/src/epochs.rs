//! Log epochs. A new epoch starts when the log continues from an earlier record: after a restore from a backup, or when a
//! standby site is promoted. Older sync tokens are translated.

use alphorn_model::SyncToken;
use alphorn_store::Epoch;
use parking_lot::RwLock;

/// The number of the first epoch.
const FIRST: u32 = 1;

/// All epochs except the first, in order.
#[derive(Debug, Default)]
pub struct Epochs(RwLock<Vec<Epoch>>);

impl Epochs {
    /// All epochs except the first, in order.
    #[must_use]
    pub fn all(&self) -> Vec<Epoch> {
        self.0.read().clone()
    }

    /// Sets the epochs that the store has when it is opened.
    pub fn set(&self, epochs: Vec<Epoch>) {
        *self.0.write() = epochs;
    }

    /// Adds an epoch, unless it is known.
    pub(crate) fn add(&self, epoch: Epoch) {
        let mut epochs = self.0.write();
        if epochs.iter().all(|known| known.number != epoch.number) {
            epochs.push(epoch);
            epochs.sort_unstable_by_key(|epoch| epoch.number);
        }
    }

    /// The number of the current epoch, which is part of each new sync token.
    #[must_use]
    pub fn current(&self) -> u32 {
        self.0.read().last().map_or(FIRST, |epoch| epoch.number)
    }

    /// Returns true if records were ever lost. Then this log may lack devices that have signed in.
    #[must_use]
    pub fn lost_records(&self) -> bool {
        self.0.read().iter().any(|epoch| epoch.records_lost)
    }

    /// Translates a sync token of an earlier epoch to the current one, so that it does not count lost records. A token of
    /// an epoch that this log never had (a backup was restored more than once) starts from the beginning, because it is
    /// unknown what its client has seen. Other tokens do not change.
    #[must_use]
    pub fn translate(&self, token: SyncToken) -> SyncToken {
        let epochs = self.0.read();
        let current = epochs.last().map_or(FIRST, |epoch| epoch.number);
        if token.epoch == 0 || token.epoch >= current {
            return token;
        }
        let is_known = token.epoch == FIRST || epochs.iter().any(|epoch| epoch.number == token.epoch);
        let later = epochs.iter().filter(|epoch| epoch.number > token.epoch);
        let last_common = later.map(|epoch| epoch.first - 1).min().filter(|_| is_known).unwrap_or(0);
        let seq = token.seq.min(last_common);
        SyncToken { epoch: current, seq, inbox: token.inbox.filter(|inbox| *inbox < seq), ..token }
    }

    /// Returns true if the client of a sync token may have received records that are not in this log. It may have state,
    /// account data and device lists that no longer exist.
    #[must_use]
    pub fn saw_lost_records(&self, token: SyncToken) -> bool {
        let current = self.current();
        token.epoch != 0
            && token.epoch != current
            && (token.epoch > current || self.translate(token).seq != token.seq)
    }
}

#[cfg(test)]
mod tests {
    use alphorn_model::Seq;

    use super::*;

    const fn epoch(number: u32, first: Seq) -> Epoch {
        Epoch { number, first, records_lost: true }
    }

    const fn token(epoch: u32, seq: Seq) -> SyncToken {
        SyncToken { epoch, seq, node: 1, ephemeral: 1, inbox: None, sticky: None }
    }

    #[test]
    fn tokens_count_only_records_of_this_log() {
        let epochs = Epochs::default();
        let after = |epoch, seq| {
            let token = epochs.translate(token(epoch, seq));
            (token.epoch, token.seq)
        };
        assert_eq!(epochs.current(), 1);
        assert_eq!(after(1, 500), (1, 500));
        epochs.add(epoch(2, 101));
        epochs.add(epoch(2, 101));
        assert_eq!(epochs.current(), 2);
        assert_eq!(after(1, 60), (2, 60));
        assert_eq!(after(1, 500), (2, 100));
        assert_eq!(after(2, 500), (2, 500));
        epochs.add(epoch(3, 51));
        assert_eq!(after(1, 60), (3, 50));
        assert_eq!(after(2, 40), (3, 40));
        // This node has not reached the epoch yet.
        assert_eq!(after(4, 60), (4, 60));
        assert_eq!(after(0, 60), (0, 60));
    }

    #[test]
    fn tokens_of_unknown_epochs_start_from_the_beginning() {
        let epochs = Epochs::default();
        assert!(!epochs.saw_lost_records(token(1, 500)));
        // A backup up to record 100 was restored as epoch 700, and later once more as epoch 900.
        epochs.add(epoch(900, 101));
        assert_eq!(epochs.translate(token(700, 60)), token(900, 0));
        for (token, lost) in [
            (token(1, 100), false),
            (token(1, 101), true),
            (token(700, 60), true),
            (token(900, 500), false),
            (token(950, 5), true),
        ] {
            assert_eq!(epochs.saw_lost_records(token), lost, "{token}");
        }
    }
}
