//! Layer 1: iCalendar (RFC 5545). `calcard` has the syntax, the recurrence rules and Windows' names of zones. Local times are
//! converted with `jiff`, as everywhere in the program.

mod component;
mod event;
mod file;
mod flaw;
mod rules;
mod schedule;
mod series;
mod times;
mod zone;

pub use component::{Component, utc};
pub use event::Occurrence;
pub use file::{Calendar, CalendarError};
pub use flaw::{Flaw, OddEvent};
pub use schedule::Schedule;
pub use zone::time_zone;
