//! Facts about alerts. The messages to send and the timers are derived from them.

use serde::{Deserialize, Serialize};

use crate::{
    OwnedRoomId, Position, TimestampMs,
    alert::{
        AlertUpdate, Answer, Channel, Closure, Contact, DeliveryOutcome, Notice, Plan, Proposal, Roles, Stage,
    },
    entry::EntryCode,
    folder::{FolderCopy, FolderItem},
    place::Place,
    site_alert::{SiteProblem, SiteReport, StandIn},
};

/// A person who becomes a recipient.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NewRecipient {
    /// The user id.
    pub user: String,
    /// The department at that time.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub department: String,
    /// The recipient whose deputy this person is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deputy_of: Option<String>,
}

/// Identifies one message to one person. All attempts to send it have the same key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeliveryKey {
    /// The id of the alert.
    pub alert: String,
    /// The person.
    pub user: String,
    /// The channel.
    pub channel: Channel,
    /// What the message says.
    pub notice: Notice,
    /// The position of the fact that caused it.
    pub cause: Position,
}

/// A step in the life of an alert. The aggregate is the alert, so that no step is taken twice.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertFact {
    /// The alert was raised. The same record contains its first step.
    Raised {
        /// The user id of the sender.
        sender: String,
        /// Its content and steps.
        plan: Box<Plan>,
        /// Whether it is a drill.
        drill: bool,
    },
    /// The next shift has taken the alert over. She becomes a recipient, and has its problems from now on.
    TakenOver(NewRecipient),
    /// The next step of the plan was taken.
    StepTaken {
        /// The people who were not recipients before.
        added: Vec<NewRecipient>,
    },
    /// People who belong to a step that was taken already become recipients. Another site has named them.
    RecipientsAdded {
        /// The people.
        added: Vec<NewRecipient>,
    },
    /// The duty officer is notified, because answers are missing.
    ShortfallReported {},
    /// The alert is over.
    Closed(Closure),
    /// The site that has sent the alert says how it stands there.
    OriginReported {
        /// The sender and the site, as recipients see them.
        sender_name: String,
        /// Whether enough people have accepted, at all sites together.
        filled: bool,
    },
    /// A meeting about the alert was opened. Everybody who has answered, or answers later, gets its link.
    MeetingOpened {
        /// The id of the meeting.
        meeting: String,
    },
    /// The drill is a rehearsal of an outage, and uses nothing that needs the Internet.
    InternetExcluded {
        /// The ids of the providers and push gateways that work without it.
        inside: Vec<String>,
        /// The server name of a site that counts as cut off, too.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        cut_off: Option<String>,
    },
    /// The server's clock has jumped, so the lifetime begins again.
    ClockChanged {},
    /// There is news for the recipients.
    Updated {
        /// The news.
        update: AlertUpdate,
        /// Who has written it; `None` for another site.
        by: Option<String>,
    },
    /// The caller who has raised it has said something.
    WordsRecorded {
        /// A-law samples at 8 kHz, in Base64.
        audio: String,
    },
}

/// What happened to messages and recipients. These facts have no precondition, so that nodes never conflict.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertProgressFact {
    /// A message is about to be handed to a provider. From now on, the person may have received it.
    AttemptStarted(DeliveryKey),
    /// An attempt has a result.
    AttemptEnded(DeliveryKey, DeliveryOutcome),
    /// A device has received or displayed an alert.
    Reached {
        /// The id of the alert.
        alert: String,
        /// The recipient.
        user: String,
        /// What the device confirmed.
        stage: Stage,
    },
    /// A recipient answered. The last answer before the end of the alert counts.
    Answered {
        /// The id of the alert.
        alert: String,
        /// The recipient.
        user: String,
        /// The answer.
        answer: Answer,
        /// The position of the event with the answer, if it was given in a room.
        event: Option<Position>,
    },
    /// A recipient wrote something that is not an answer, or an officer noted how they know an answer.
    Remarked {
        /// The id of the alert.
        alert: String,
        /// The recipient.
        user: String,
        /// The text.
        text: String,
    },
    /// A browser cannot play the sound of an alert, or can again.
    SoundReported {
        /// The id of the alert.
        alert: String,
        /// The recipient.
        user: String,
        /// Whether it is silent.
        is_blocked: bool,
    },
    /// A recipient has called back, and may have heard the alert.
    CalledBack {
        /// The id of the alert.
        alert: String,
        /// The recipient.
        user: String,
    },
    /// A text message has reached a phone.
    TextDelivered {
        /// The gateway.
        provider: String,
    },
    /// A text message that a gateway had accepted will not arrive. For a test, `alert` and `user` are empty.
    TextLost {
        /// The gateway.
        provider: String,
        /// The id of the alert.
        alert: String,
        /// The recipient.
        user: String,
        /// Whether another gateway can try.
        resend: bool,
    },
    /// One part of a long text message has reached the phone.
    PartDelivered {
        /// The id of the alert.
        alert: String,
        /// The recipient.
        user: String,
        /// A hash of the message's id.
        message: String,
        /// A hash of the part's id.
        part: String,
        /// How many parts the message has.
        count: u8,
    },
    /// A gateway has reported a reply to a text message.
    ReplyNoted {
        /// The id of the alert.
        alert: String,
        /// The recipient.
        user: String,
        /// A hash by which a repeated report is recognised.
        key: String,
        /// When the reply was sent, if the gateway says so.
        sent_at: Option<TimestampMs>,
        /// Whether the recipient has to be told how to answer.
        needs_hint: bool,
    },
    /// Another site has confirmed the state of an alert, and has reported on its recipients.
    SiteReported(Box<SiteReport>),
    /// Another site is not reached, so this one alerts its people.
    StoodIn(Box<StandIn>),
    /// An exchange with another site about an alert has failed.
    SiteFailed {
        /// The id of the alert.
        alert: String,
        /// The server name of the site.
        site: String,
        /// Why it failed.
        problem: SiteProblem,
        /// The error.
        detail: String,
        /// Whether no further exchange is tried.
        is_final: bool,
    },
    /// The officers were alerted that these people need help.
    HelpAlerted {
        /// The id of the check-in.
        alert: String,
        /// The recipients.
        users: Vec<String>,
    },
    /// Events and receipts in alert rooms were processed.
    RepliesProcessed {
        /// The position of the last one.
        up_to: Position,
    },
    /// A provider was used or tested.
    ProviderUsed {
        /// Its channel.
        channel: Channel,
        /// Its name.
        provider: String,
        /// The number of messages that it accepted.
        sent: u32,
        /// The number of messages that it did not accept.
        failed: u32,
        /// Why it does not work; `None` if it works.
        error: Option<String>,
    },
}

/// A change of what is prepared for alerts.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AlertSetupFact {
    /// A template was saved or deleted (aggregate: the server).
    TemplateChanged {
        /// The id of the template.
        id: String,
        /// Its content; `None` if it was deleted.
        plan: Option<Box<Plan>>,
    },
    /// The roles of a person were changed or proposed (aggregate: the user).
    RolesChanged {
        /// The roles that apply now.
        roles: Roles,
        /// The roles that wait for confirmation.
        proposal: Option<Proposal>,
    },
    /// A person changed how they are reached (aggregate: the user).
    ContactChanged(Contact),
    /// A newcomer's code was created, sent, tried or used (aggregate: the user).
    EntryChanged(EntryCode),
    /// A room became the alert room of a person (aggregate: the user).
    RoomAssigned(OwnedRoomId),
    /// A place was saved or deleted.
    PlaceChanged {
        /// Its id.
        id: String,
        /// The place, unless it was deleted.
        place: Option<Place>,
        /// Who did it.
        by: String,
    },
    /// A place received a link, which replaces its previous one.
    PlaceLinked {
        /// Its id.
        id: String,
        /// The SHA-256 hash of the link's secret.
        hash: String,
    },
    /// An item of the emergency folder was published or withdrawn (aggregate: the server).
    FolderChanged {
        /// Its id.
        id: String,
        /// The item, unless it was withdrawn.
        item: Option<Box<FolderItem>>,
    },
    /// A device said what it has of the emergency folder (aggregate: the user).
    FolderCopied {
        /// The device id.
        device: String,
        /// What it has.
        copy: FolderCopy,
    },
}
