//! Detects datagrams that arrive twice, by their numbers.

const WORDS: usize = 32;

/// The number of latest datagrams that may arrive out of order. Older ones are dropped.
const SIZE: u64 = WORDS as u64 * 64;

/// The numbers that were received.
#[derive(Clone, Debug, Default)]
pub(crate) struct Window {
    /// The number after the highest one.
    next: u64,
    received: [u64; WORDS],
}

impl Window {
    /// Returns the number after the highest one.
    pub(crate) const fn next(&self) -> u64 {
        self.next
    }

    /// Notes a number. Returns false if it was noted before, or may have been.
    pub(crate) fn accept(&mut self, number: u64) -> bool {
        if number >= self.next {
            for skipped in self.next.max(number.saturating_sub(SIZE - 1))..=number {
                let (word, bit) = place(skipped);
                if let Some(word) = self.received.get_mut(word) {
                    *word &= !bit;
                }
            }
            self.next = number.saturating_add(1);
        }
        let (word, bit) = place(number);
        let Some(word) = self.received.get_mut(word) else { return false };
        let is_new = self.next - number <= SIZE && *word & bit == 0;
        if is_new {
            *word |= bit;
        }
        is_new
    }
}

fn place(number: u64) -> (usize, u64) {
    (usize::try_from(number % SIZE / 64).unwrap_or_default(), 1 << (number % 64))
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Each number is accepted once, unless it is too old.
        #[test]
        fn accepts_each_number_once(steps in prop::collection::vec((0_u64..5000, any::<bool>()), 1..60)) {
            let mut window = Window::default();
            let (mut accepted, mut highest) = (HashSet::new(), 0);
            for (step, is_ahead) in steps {
                let number = if is_ahead { highest + step } else { highest.saturating_sub(step) };
                highest = highest.max(number);
                let is_old = highest - number >= SIZE;
                prop_assert_eq!(window.accept(number), !is_old && accepted.insert(number));
            }
        }
    }
}
