//! Layer 1: iCalendar (RFC 5545). `calcard` has the syntax, the recurrence rules and Windows' names of zones. Local times are
//! converted with `jiff`, as everywhere in the program.

mod component;
mod occurrences;
mod zone;

pub use component::{Component, utc};
pub use occurrences::{Calendar, CalendarError, Occurrence};
pub use zone::time_zone;
