//! Which call gets a line. A phone takes one call at a time, half of the lines are reserved for critical alerts, one alert leaves a
//! fifth of them to others, and a real alert displaces lesser calls.

use alphorn_alert_tables::Priority;

const SPARE_DIVISOR: usize = 5;

/// A call that has a line, or wants one.
#[derive(PartialEq, Eq)]
pub(super) struct Occupant {
    pub(super) alert: String,
    pub(super) number: String,
    pub(super) priority: Priority,
    pub(super) is_critical: bool,
}

impl Occupant {
    /// The size of an alert decides who is next, but ends no call.
    fn displaces(&self, other: &Self) -> bool {
        let classes = [Priority::Critical, Priority::Urgent, Priority::Information];
        self.alert != other.alert
            && classes.into_iter().any(|last| self.priority <= last && last < other.priority)
    }
}

pub(super) struct Lines {
    count: usize,
    occupants: Vec<Occupant>,
}

impl Lines {
    pub(super) const fn new(count: usize, occupants: Vec<Occupant>) -> Self {
        Self { count, occupants }
    }

    pub(super) fn has(&self, call: &Occupant) -> bool {
        self.occupants.contains(call)
    }

    /// Gives a call a line, if need be that of the least important one in its way. Returns false if it has to wait.
    pub(super) fn claim(&mut self, call: Occupant) -> bool {
        let others_than = |victim: Option<usize>| {
            self.occupants
                .iter()
                .enumerate()
                .filter(move |(index, _)| Some(*index) != victim)
                .map(|(_, other)| other)
        };
        let fits_without = |victim: &Option<usize>| {
            let count = |is_counted: &dyn Fn(&Occupant) -> bool| {
                others_than(*victim).filter(|other| is_counted(other)).count()
            };
            count(&|_| true) < self.count
                && count(&|other| other.number == call.number) == 0
                && count(&|other| other.alert == call.alert) < self.count - self.count / SPARE_DIVISOR
                && (call.is_critical || count(&|other| !other.is_critical) < self.count.div_ceil(2))
        };

        let mut lesser =
            Vec::from_iter((0..self.occupants.len()).filter(|index| call.displaces(&self.occupants[*index])));
        lesser.sort_by_key(|index| std::cmp::Reverse(self.occupants[*index].priority));
        let Some(victim) = [None].into_iter().chain(lesser.into_iter().map(Some)).find(fits_without) else {
            return false;
        };

        if let Some(index) = victim {
            self.occupants.swap_remove(index);
        }
        self.occupants.push(call);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(alert: &str, number: u32, priority: Priority) -> Occupant {
        Occupant {
            alert: alert.to_owned(),
            number: number.to_string(),
            priority,
            is_critical: alert.starts_with('!'),
        }
    }

    fn claim(lines: &mut Lines, alert: &str, first: u32, priority: Priority) -> usize {
        (first..first + 20).filter(|number| lines.claim(call(alert, *number, priority))).count()
    }

    #[test]
    fn a_large_alert_leaves_lines_to_the_next_one() {
        let mut lines = Lines::new(10, Vec::new());
        assert_eq!(claim(&mut lines, "!fire", 100, Priority::Critical), 8);
        assert_eq!(claim(&mut lines, "!arrest", 200, Priority::SmallCritical), 2);
    }

    #[test]
    fn a_real_alert_takes_the_lines_of_drills_first_and_then_those_of_ends() {
        let mut lines = Lines::new(10, Vec::new());
        assert_eq!(claim(&mut lines, "drill", 100, Priority::Drill), 5);
        assert_eq!(claim(&mut lines, "!mistake", 200, Priority::End), 8);
        assert_eq!(claim(&mut lines, "outage", 300, Priority::Urgent), 5);
        assert!(lines.occupants.iter().all(|call| call.alert != "drill"));
    }

    #[test]
    fn a_phone_takes_one_call_and_that_is_the_most_important() {
        let mut lines = Lines::new(10, vec![call("outage", 1, Priority::Urgent)]);
        assert!(!lines.claim(call("staff", 1, Priority::SmallUrgent)));
        assert!(lines.claim(call("!fire", 1, Priority::Critical)));
        assert!(!lines.has(&call("outage", 1, Priority::Urgent)));
    }
}
