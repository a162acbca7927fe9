//! Layer 1: turns the files of planning programs into shifts, without input or output. `docs/alerts/roster-forms.md`
//! describes the forms.
//!
//! A table is read in four steps:
//!
//! 1. `layout` decides what its columns contain: by the planner's choices, by those of earlier imports, and then by `proposal`.
//! 2. `across` or `down` follows that layout, and turns cells into entries: a name, a code and a day. `dates` completes the dates.
//! 3. `report` lists each cell that step 2 has not marked as used, so none is dropped in silence.
//! 4. `plan` gives names and codes their meaning.
//!
//! `events` takes the place of the first three steps for a calendar. What is not certain becomes a question for the planner.

mod across;
mod axis;
mod blocks;
mod codes;
mod dates;
mod days;
mod down;
mod events;
mod files;
mod hours;
mod layout;
mod overview;
mod people;
mod plan;
mod proposal;
mod reading;
mod report;
mod sheet;
mod table;
#[cfg(test)]
mod tests;
mod weekdays;

pub use codes::{Answer, CodeUse};
pub use files::{RosterFile, read};
pub use overview::SheetOverview;
pub use people::{Colleague, People};
pub use plan::{NameUse, Plan, SHIFT_MS_MAX};
pub use reading::{Choices, Context, Doubt, Reading};
pub use table::{column_index, column_letters};
