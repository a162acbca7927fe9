//! What sites tell each other about an alert. These types are part of the log's format and of the protocol between sites.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    TimestampMs,
    alert::{Answer, Channel, DeliveryOutcome, Ending, Stage, Target},
    reach::Obstacle,
};

/// Why an alert does not get through to a site.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum SiteProblem {
    /// The link is cut, or the site is down.
    Unreachable,
    /// The site does not accept alerts from this one.
    NotAllowed,
    /// The site cannot send this alert.
    Refused,
    /// An officer of the site has ended the alert there.
    Ended,
}

/// How an alert stands at the site that sends it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The number of steps that were taken since the other site has been part of the audience.
    pub steps: usize,
    /// Whether enough people have accepted.
    pub filled: bool,
    /// Why it is over.
    pub ending: Option<Ending>,
    /// The number of updates, if there are any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub updates: Option<usize>,
}

/// A recipient at another site.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RemoteRecipient {
    /// The user id.
    pub user: String,
    /// The display name.
    pub name: String,
    /// The department.
    pub department: String,
    /// The phone number.
    pub phone: Option<String>,
    /// What is proven.
    pub stage: Stage,
    /// The answer that counts.
    pub answer: Option<Answer>,
    /// The last remark.
    pub remark: Option<String>,
    /// The last attempt on each channel, with its time.
    pub attempts: Vec<(Channel, DeliveryOutcome, TimestampMs)>,
    /// What keeps the alert from reaching the person.
    pub obstacles: Vec<Obstacle>,
}

/// The result of an exchange with another site.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SiteReport {
    /// The id of the alert.
    pub alert: String,
    /// The server name of the site.
    pub site: String,
    /// What the site knows now.
    pub confirmed: Progress,
    /// The answers of its people that were entered here and that it knows now, by user id and time.
    pub relayed: Vec<(String, TimestampMs)>,
    /// The recipients who have changed.
    pub recipients: Vec<RemoteRecipient>,
    /// Where the next report continues.
    pub cursor: String,
    /// Whether it contains all changes so far.
    pub is_complete: bool,
    /// Whether the alert is over at the site.
    pub is_closed: bool,
    /// The audiences that the site does not know.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unknown: Vec<Target>,
}

/// People of another site whom this one alerts by its own channels.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StandIn {
    /// The id of the alert.
    pub alert: String,
    /// The server name of the site.
    pub site: String,
    /// The steps that this site has now taken for it, counted like [`Progress::steps`], plus the times that the call has opened
    /// again. A large audience has several facts, of which only the last one counts them.
    pub steps: usize,
    /// When the site last confirmed the copy from which the people are taken; `None` if there is no copy.
    pub copied_at: Option<TimestampMs>,
    /// The channels to use.
    pub channels: Vec<Channel>,
    /// The people.
    pub people: Vec<CopiedRecipient>,
}

/// A person of another site, as the copy has them.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CopiedRecipient {
    /// The user id.
    pub user: String,
    /// The display name.
    pub name: String,
    /// The site and the department.
    pub department: String,
    /// The work phone.
    pub phone: Option<String>,
}
