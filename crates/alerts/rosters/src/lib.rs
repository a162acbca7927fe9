//! Layer 1: turns the files of planning programs into shifts, without input or output. What is not certain becomes a question
//! for the planner. `docs/rosters.md` describes the forms.

mod days;
mod events;
mod files;
mod grid;
mod hours;
mod list;
mod people;
mod plan;
mod reading;
mod table;
#[cfg(test)]
mod tests;

pub use files::{RosterFile, read};
pub use people::{Colleague, People};
pub use plan::{Answer, CodeUse, NameUse, Plan, SHIFT_MS_MAX};
pub use reading::{Context, Reading};
