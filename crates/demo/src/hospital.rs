//! The hospital once it exists on the server, and the parts that people play in the tour.

use std::time::Duration;

use crate::api::Api;
use crate::device::Device;

pub(crate) const SERVER_NAME: &str = "hochmatt.example";

/// The only account that is not simulated.
pub(crate) const VISITOR: &str = "marie";
/// The administrator who sets everything up and leads the tour.
pub(crate) const GUIDE: &str = "jonas";
pub(crate) const CHARGE_NURSE: &str = "nadia";
pub(crate) const APPROVER: &str = "elif";
/// He has no device that rings, and answers no alert.
pub(crate) const MISSING: &str = "tomasz";
/// She asks for help in every check-in.
pub(crate) const IN_TROUBLE: &str = "sophie";

pub(crate) struct Hospital {
    pub(crate) staff: Vec<Person>,
    pub(crate) guide: Api,
    /// The visitor's password.
    pub(crate) password: String,
    /// Her chat with the guide, whose state has the current step.
    pub(crate) tour_room: String,
    /// The room in which she catches up.
    pub(crate) unread_room: String,
    pub(crate) nurse_room: String,
    pub(crate) approver_room: String,
}

/// A simulated person who has signed in.
pub(crate) struct Person {
    pub(crate) username: String,
    pub(crate) api: Api,
    pub(crate) device: Device,
    /// The link of their desktop program, which rings without the Internet.
    pub(crate) desktop: Option<Api>,
    /// How long they take to answer an alert.
    pub(crate) reaction_time: Duration,
}

pub(crate) fn user_id(username: &str) -> String {
    format!("@{username}:{SERVER_NAME}")
}
