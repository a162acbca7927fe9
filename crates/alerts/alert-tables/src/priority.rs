//! The order in which every channel sends its messages.

use alphorn_model::{
    alert::{Notice, Severity},
    feature_level::FIFTH,
};

use crate::state::Alert;

/// Alerts with at most this many recipients overtake larger ones of the same severity.
const SMALL_AUDIENCE_MAX: u32 = 100;

/// The rank of a message. A smaller one is sent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// A critical alert to few people.
    SmallCritical,
    /// A critical alert to many.
    Critical,
    /// News about a critical alert, and then its reminders.
    CriticalNews,
    /// An urgent alert to few people.
    SmallUrgent,
    /// An urgent alert to many.
    Urgent,
    /// News about an urgent alert, and then its reminders.
    UrgentNews,
    /// The end of a critical or urgent alert.
    End,
    /// Information for few people.
    SmallInformation,
    /// Information for many.
    Information,
    /// News about information, and its end.
    InformationNews,
    /// A drill for few people.
    SmallDrill,
    /// A drill for many.
    Drill,
    /// Confirmations, and whatever follows a drill.
    Last,
}

impl Priority {
    /// All ranks in their order, each with the number under which the outbox stores it.
    pub(crate) const STORED: [(Self, u8); 13] = [
        (Self::SmallCritical, 0),
        (Self::Critical, 1),
        (Self::CriticalNews, 9),
        (Self::SmallUrgent, 2),
        (Self::Urgent, 3),
        (Self::UrgentNews, 10),
        (Self::End, 11),
        (Self::SmallInformation, 4),
        (Self::Information, 5),
        (Self::InformationNews, 12),
        (Self::SmallDrill, 6),
        (Self::Drill, 7),
        (Self::Last, 8),
    ];

    pub(crate) const fn stored(self) -> u8 {
        Self::STORED[self as usize].1
    }

    pub(crate) fn of(alert: &Alert, notice: Notice, level: u32) -> Self {
        let [small, large, news, end] = match alert.plan.severity {
            _ if alert.drill => [Self::SmallDrill, Self::Drill, Self::Last, Self::Last],
            Severity::Critical => [Self::SmallCritical, Self::Critical, Self::CriticalNews, Self::End],
            Severity::Urgent => [Self::SmallUrgent, Self::Urgent, Self::UrgentNews, Self::End],
            Severity::Information => {
                [Self::SmallInformation, Self::Information, Self::InformationNews, Self::InformationNews]
            }
        };
        let own = if alert.recipients > SMALL_AUDIENCE_MAX { large } else { small };

        match notice {
            Notice::Alert => own,
            Notice::Shortfall | Notice::Help => small,
            Notice::Update if alert.helps.is_some() => small,
            Notice::Confirmation => Self::Last,
            Notice::Closure if !alert.is_end_announced(level) => Self::Last,
            _ if level < FIFTH => own,
            Notice::Update | Notice::Hint | Notice::Meeting => news,
            Notice::Closure | Notice::Filled => end,
        }
    }

    /// Returns true for real alerts that are urgent or critical, and news about them.
    #[must_use]
    pub fn is_urgent(self) -> bool {
        self < Self::End
    }
}
