//! Limits the guessing of PINs.

use std::collections::VecDeque;
use std::time::Duration;

use alphorn_model::phone::extension;
use tokio::time::Instant;

/// Most wrong PINs within the window: of one number, and of all extensions or all other callers.
const WINDOW: Duration = Duration::from_secs(600);
const PER_NUMBER_MAX: usize = 9;
const PER_GROUP_MAX: usize = 100;

/// The recent wrong PINs on this node. Guessing from outside does not lock the extensions out.
#[derive(Default)]
pub(crate) struct PinBudget([VecDeque<(Instant, String)>; 2]);

impl PinBudget {
    fn group(&mut self, number: &str, now: Instant) -> &mut VecDeque<(Instant, String)> {
        let group = &mut self.0[usize::from(extension(number).is_some())];
        group.retain(|(at, _)| now.duration_since(*at) < WINDOW);
        group
    }

    pub(crate) fn count(&mut self, number: &str, now: Instant) {
        self.group(number, now).push_back((now, number.to_owned()));
    }

    pub(crate) fn is_exhausted(&mut self, number: &str, now: Instant) -> bool {
        let group = self.group(number, now);
        let own = group.iter().filter(|(_, other)| !number.is_empty() && other == number).count();
        own >= PER_NUMBER_MAX || group.len() >= PER_GROUP_MAX
    }

    pub(crate) fn locks_a_group_out(&self) -> bool {
        self.0
            .iter()
            .any(|group| group.iter().filter(|(at, _)| at.elapsed() < WINDOW).count() >= PER_GROUP_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn forged_numbers_share_a_budget_that_spares_the_extensions() {
        let now = Instant::now();
        let mut budget = PinBudget::default();
        (0..PER_NUMBER_MAX).for_each(|_| budget.count("4711", now));
        assert!(budget.is_exhausted("4711", now));

        (0..PER_GROUP_MAX).for_each(|index| budget.count(&format!("+41795550{index:03}"), now));
        assert!(budget.is_exhausted("+41445550100", now) && budget.is_exhausted("", now));
        assert!(!budget.is_exhausted("4712", now));
        assert!(!budget.is_exhausted("+41445550100", now + WINDOW));
    }
}
