//! Selects the layer of each video track for a subscriber. All tracks share the subscriber's bandwidth: each track gets
//! its smallest layer first, and then the most important tracks get larger ones.

/// Layers that clients send.
pub(crate) const LAYERS: usize = 3;

/// The bandwidth that a switch to a larger layer requires, in percent of the layer's bit rate. The reserve prevents
/// switching back and forth.
const ROOM_PERCENT: u64 = 115;

/// A video track that a subscriber watches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct WatchedTrack {
    /// The bit rate of each layer; `None` if the publisher does not send it.
    pub(crate) bitrates: [Option<u64>; LAYERS],
    /// The largest useful layer.
    pub(crate) wanted: usize,
    /// The layer that the subscriber currently receives.
    pub(crate) current: Option<usize>,
}

impl WatchedTrack {
    /// Returns the layers up to the largest useful one, in ascending order. If only larger ones are sent, returns the
    /// smallest of these.
    fn options(&self) -> impl Iterator<Item = (usize, u64)> {
        let sent = |index: usize| self.bitrates.get(index).copied().flatten().map(|bitrate| (index, bitrate));
        let smaller = (0..=self.wanted).filter_map(sent);
        let larger = (self.wanted + 1..LAYERS).filter_map(sent).next();
        let larger = larger.filter(|_| (0..=self.wanted).all(|index| sent(index).is_none()));
        smaller.chain(larger)
    }
}

/// Returns the layer for each track, with the most important track first. `None` if the bandwidth does not suffice or
/// nothing is sent.
pub(crate) fn choose_layers(budget: u64, tracks: &[WatchedTrack]) -> Vec<Option<usize>> {
    let mut left = budget;
    let mut chosen: Vec<Option<(usize, u64)>> = vec![None; tracks.len()];
    for (choice, track) in chosen.iter_mut().zip(tracks) {
        take(choice, track.options().take(1), track.current, &mut left);
    }
    for (choice, track) in chosen.iter_mut().zip(tracks).filter(|(choice, _)| choice.is_some()) {
        take(choice, track.options().skip(1), track.current, &mut left);
    }
    chosen.into_iter().map(|choice| choice.map(|(index, _)| index)).collect()
}

/// Selects the largest layer that fits into the budget.
fn take(
    choice: &mut Option<(usize, u64)>,
    options: impl Iterator<Item = (usize, u64)>,
    current: Option<usize>,
    left: &mut u64,
) {
    let before = choice.map_or(0, |(_, bitrate)| bitrate);
    let available = left.saturating_add(before);
    let fits = |&(index, bitrate): &(usize, u64)| {
        let is_larger = current.is_none_or(|current| index > current);
        let needed = if is_larger { bitrate.saturating_mul(ROOM_PERCENT) / 100 } else { bitrate };
        needed <= available
    };
    if let Some((index, bitrate)) = options.filter(fits).last() {
        *choice = Some((index, bitrate));
        *left = available.saturating_sub(bitrate);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const CAMERA: WatchedTrack =
        WatchedTrack { bitrates: [Some(150_000), Some(500_000), Some(1_700_000)], wanted: 2, current: None };

    #[test]
    fn shares_a_thin_line_by_importance() {
        let small = WatchedTrack { wanted: 0, ..CAMERA };
        assert_eq!(choose_layers(10_000_000, &[CAMERA, small]), [Some(2), Some(0)]);
        assert_eq!(choose_layers(1_000_000, &[CAMERA, CAMERA]), [Some(1), Some(0)]);
        assert_eq!(choose_layers(200_000, &[CAMERA, CAMERA]), [Some(0), None]);
        assert_eq!(choose_layers(100_000, &[CAMERA]), [None]);
    }

    #[test]
    fn takes_what_is_sent() {
        let only_large = WatchedTrack { bitrates: [None, None, Some(1_000_000)], wanted: 0, current: None };
        assert_eq!(choose_layers(5_000_000, &[only_large]), [Some(2)]);
        assert_eq!(choose_layers(5_000_000, &[WatchedTrack::default()]), [None]);
    }

    #[test]
    fn does_not_change_back_and_forth() {
        let budget = 520_000;
        assert_eq!(choose_layers(budget, &[CAMERA]), [Some(0)]);
        assert_eq!(choose_layers(budget, &[WatchedTrack { current: Some(1), ..CAMERA }]), [Some(1)]);
    }

    fn watched() -> impl Strategy<Value = WatchedTrack> {
        let bitrate = || prop::option::of(1_000_u64..3_000_000);
        ([bitrate(), bitrate(), bitrate()], 0..LAYERS, prop::option::of(0..LAYERS))
            .prop_map(|(bitrates, wanted, current)| WatchedTrack { bitrates, wanted, current })
    }

    proptest! {
        #[test]
        fn never_exceeds_the_line(budget in 0_u64..10_000_000, tracks in prop::collection::vec(watched(), 0..20)) {
            let chosen = choose_layers(budget, &tracks);
            prop_assert_eq!(chosen.len(), tracks.len());
            let used = chosen.iter().zip(&tracks).filter_map(|(layer, track)| track.bitrates[(*layer)?]).sum::<u64>();
            prop_assert!(used <= budget);
            for (layer, track) in chosen.iter().zip(&tracks) {
                let Some(layer) = *layer else { continue };
                prop_assert!(track.bitrates[layer].is_some());
                let nothing_smaller = track.bitrates[..=track.wanted].iter().all(Option::is_none);
                prop_assert!(layer <= track.wanted || nothing_smaller);
            }
        }
    }
}
