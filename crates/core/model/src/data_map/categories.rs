//! The categories of personal data, as the register of processing activities describes them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A category of personal data. Person files and erasures follow this order; files follow the events that use them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Category {
    /// Messages and reactions.
    Messages,
    /// Rooms and calls.
    Rooms,
    /// Files.
    Files,
    /// Profile and contact details.
    Profile,
    /// Settings.
    Settings,
    /// Devices and sign-ins.
    Devices,
    /// Encryption keys.
    Keys,
    /// Reports.
    Reports,
    /// Checks before sending.
    ContentChecks,
    /// Account.
    Account,
    /// Read receipts.
    Activity,
    /// Changes to rooms.
    RoomSettings,
    /// Groups.
    Groups,
    /// Alerts, on-call duty and incidents.
    Alerts,
    /// Approvals.
    Approvals,
    /// Audit log.
    Administration,
    /// Discarded writes.
    Discarded,
    /// People of other sites.
    OtherSites,
    /// Legal holds.
    LegalHolds,
}

/// What is declared about a category, in English.
#[derive(Debug, Clone, Copy, Serialize, JsonSchema)]
pub struct Description {
    /// The name.
    pub name: &'static str,
    /// Which data it is.
    pub data: &'static str,
    /// Why the server has it.
    pub purpose: &'static str,
    /// For how long the server has it.
    pub retention: &'static str,
    /// Who receives it.
    pub recipients: &'static str,
    /// Whether an erasure removes its content.
    pub is_erased: bool,
    /// What an erasure removes, what remains, and why.
    pub erasure: &'static str,
}

impl Category {
    /// All categories, in order.
    pub const ALL: [Self; 19] = [
        Self::Messages,
        Self::Rooms,
        Self::Files,
        Self::Profile,
        Self::Settings,
        Self::Devices,
        Self::Keys,
        Self::Reports,
        Self::ContentChecks,
        Self::Account,
        Self::Activity,
        Self::RoomSettings,
        Self::Groups,
        Self::Alerts,
        Self::Approvals,
        Self::Administration,
        Self::Discarded,
        Self::OtherSites,
        Self::LegalHolds,
    ];

    /// Returns true if person files contain this category.
    #[must_use]
    pub const fn is_in_person_files(self) -> bool {
        !matches!(self, Self::OtherSites | Self::LegalHolds)
    }

    /// Returns what is declared about this category.
    #[must_use]
    pub const fn description(self) -> Description {
        match self {
            Self::Messages => MESSAGES,
            Self::Rooms => ROOMS,
            Self::Files => FILES,
            Self::Profile => PROFILE,
            Self::Settings => SETTINGS,
            Self::Devices => DEVICES,
            Self::Keys => KEYS,
            Self::Reports => REPORTS,
            Self::ContentChecks => CONTENT_CHECKS,
            Self::Account => ACCOUNT,
            Self::Activity => ACTIVITY,
            Self::RoomSettings => ROOM_SETTINGS,
            Self::Groups => GROUPS,
            Self::Alerts => ALERTS,
            Self::Approvals => APPROVALS,
            Self::Administration => ADMINISTRATION,
            Self::Discarded => DISCARDED,
            Self::OtherSites => OTHER_SITES,
            Self::LegalHolds => LEGAL_HOLDS,
        }
    }
}

const MESSAGES: Description = Description {
    name: "Messages and reactions",
    data: "What a person writes, edits and deletes, with room and time. In encrypted rooms the server has \
           only the encrypted text.",
    purpose: "Communication between people.",
    retention: "Until the lifetime of the room's messages ends. A deleted message is hidden at once, and its \
                text remains until then.",
    recipients: "The members of the room, their servers and push services, and the bridges and webhooks of the \
                 room.",
    is_erased: true,
    erasure: "The content is removed. The user id, room and time remain, because later events refer to them.",
};

const ROOMS: Description = Description {
    name: "Rooms and calls",
    data: "Joins, invites, departures and bans with the name and picture of that time, and participation \
           in calls, with the number of a telephone, and live locations.",
    purpose: "Deciding who may read and write in a room.",
    retention: "Until the room is purged. The number of a telephone stays until an erasure.",
    recipients: "The members of the room, their servers, and administrators.",
    is_erased: true,
    erasure: "Names, pictures, numbers and reasons are removed. The user id, room and time remain, because they decide \
              who may read what.",
};

const FILES: Description = Description {
    name: "Files",
    data: "Uploaded files with their name, type, size and time.",
    purpose: "Exchanging files, and showing pictures of people and rooms.",
    retention: "Until the last message with the file expires or is deleted. Encrypted files remain until an \
                administrator or an erasure deletes them.",
    recipients: "Everybody with an account who knows the file's address, and their servers.",
    is_erased: true,
    erasure: "The files and their names are deleted.",
};

const PROFILE: Description = Description {
    name: "Profile and contact details",
    data: "Name, picture, department, role, e-mail addresses, mobile number, deputy, and the entry in the \
           organisation's directory, with earlier values.",
    purpose: "Letting colleagues find and reach a person.",
    retention: "Until the person is erased.",
    recipients: "People with an account and trusted sites see the profile. Addresses go to administrators and to \
                 the providers of e-mail, SMS and calls.",
    is_erased: true,
    erasure: "The values are removed. The directory's id of the person remains, so that the directory does \
              not create the account again.",
};

const SETTINGS: Description = Description {
    name: "Settings",
    data: "Preferences, notification rules, ignored users, favourite rooms and filters.",
    purpose: "Giving a person the same settings on every device.",
    retention: "Until the person is erased. Earlier values leave the log when it is compacted.",
    recipients: "The person's devices.",
    is_erased: true,
    erasure: "The values are removed.",
};

const DEVICES: Description = Description {
    name: "Devices and sign-ins",
    data: "Devices with their names, times of signing in and of failed attempts, second factors, and \
           addresses for push notifications.",
    purpose: "Signing people in, protecting their accounts, and notifying them.",
    retention: "Until the person is erased. The security log shows them for 400 days.",
    recipients: "Administrators, auditors, the system that collects the security log, and the push service of \
                 each device. Other people see which devices a person has.",
    is_erased: true,
    erasure: "Names, second factors and push addresses are removed, and the security log no longer names the \
              person. Device ids, times and the hashes of revoked tokens remain.",
};

const KEYS: Description = Description {
    name: "Encryption keys",
    data: "Public keys, encrypted key backups, and messages between devices.",
    purpose: "End-to-end encryption, and recovering lost keys.",
    retention: "Until the person is erased. Delivered messages and used one-time keys leave the log when it is compacted.",
    recipients: "The devices of the people with whom the person communicates, and their servers.",
    is_erased: true,
    erasure: "Keys and messages are removed.",
};

const REPORTS: Description = Description {
    name: "Reports",
    data: "Reports of messages, rooms or people, with their reason and outcome.",
    purpose: "Dealing with abuse.",
    retention: "As long as the server exists.",
    recipients: "Administrators.",
    is_erased: true,
    erasure: "The reasons that the person gave are removed. Reports of other people remain.",
};

const CONTENT_CHECKS: Description = Description {
    name: "Checks before sending",
    data: "The rule, room and time of each message that the web client has blocked or sent with a reason, and \
           that reason. Never the text of the message.",
    purpose: "Preventing confidential data from being sent by mistake, and reviewing exceptions.",
    retention: "As long as the server exists.",
    recipients: "Records managers.",
    is_erased: true,
    erasure: "The reasons are removed. The user id, rule, room and time remain, as evidence that the rules were \
              applied.",
};

const ACCOUNT: Description = Description {
    name: "Account",
    data: "The user id, the time of registration, rights, locks, invitations, the password's hash, and ids \
           at identity providers.",
    purpose: "Providing the account, and deciding what it may do.",
    retention: "As long as the server exists.",
    recipients: "Administrators. Everybody who shares a room with the person sees the user id.",
    is_erased: false,
    erasure: "The user id and the ids at identity providers remain, so that nobody else gets the account's \
              name. The password's hash is removed.",
};

const ACTIVITY: Description = Description {
    name: "Read receipts",
    data: "Up to which message a person has read and when, and which rooms they have previewed or \
           forgotten. Also their scheduled messages, with the content, and their reserved uploads.",
    purpose: "Showing what is unread, and who has read a message.",
    retention: "The latest of each room and thread until the person is erased. Earlier ones leave the log when it is compacted.",
    recipients: "The members of the room and their servers, unless a receipt is private.",
    is_erased: true,
    erasure: "Read receipts are removed. The ids of previewed and forgotten rooms remain.",
};

const ROOM_SETTINGS: Description = Description {
    name: "Changes to rooms",
    data: "Rooms, aliases and webhooks that a person has created, and the names, topics and rules that \
           they have set.",
    purpose: "Running the room.",
    retention: "Until the room is purged.",
    recipients: "The members of the room, their servers, and administrators.",
    is_erased: false,
    erasure: "They remain, because they belong to the room.",
};

const GROUPS: Description = Description {
    name: "Groups",
    data: "The groups to which a person belongs or belonged.",
    purpose: "Putting people into the rooms of their team.",
    retention: "As long as the server exists.",
    recipients: "Administrators.",
    is_erased: false,
    erasure: "The person leaves all groups. The history remains, as evidence of who had access.",
};

const ALERTS: Description = Description {
    name: "Alerts, on-call duty and incidents",
    data: "Alerts that a person has sent or received, answers, shifts, roles, and entries in the timelines \
           of incidents.",
    purpose: "Reaching people in an emergency, and proving what was done.",
    retention: "As long as the server exists.",
    recipients: "Senders, duty officers and auditors of alerts, their webhooks, and the providers of e-mail, SMS \
                 and calls.",
    is_erased: false,
    erasure: "They remain, as evidence of how emergencies were handled.",
};

const APPROVALS: Description = Description {
    name: "Approvals",
    data: "Requests for approval, and signed decisions.",
    purpose: "Proving who approved what.",
    retention: "As long as the server exists.",
    recipients: "The requester, the approvers, key officers, and the system that asked.",
    is_erased: false,
    erasure: "They remain, because others rely on the signatures.",
};

const ADMINISTRATION: Description = Description {
    name: "Audit log",
    data: "What a person has done with special rights, and what administrators and officers have done to \
           their account.",
    purpose: "Holding people with special rights accountable.",
    retention: "As long as the server exists.",
    recipients: "Administrators, auditors, and the system that collects the security log.",
    is_erased: false,
    erasure: "It remains, because a changed audit log proves nothing.",
};

const DISCARDED: Description = Description {
    name: "Discarded writes",
    data: "Copies of the data above that a cluster wrote at the same time as another change, and that \
           never took effect.",
    purpose: "None. They result from keeping several machines in step.",
    retention: "Until the person is erased.",
    recipients: "Nobody.",
    is_erased: true,
    erasure: "The same is removed as from the data that took effect.",
};

const OTHER_SITES: Description = Description {
    name: "People of other sites",
    data: "Copies of the names, pictures, departments and public keys of people at trusted sites, and \
           their messages in shared rooms.",
    purpose: "Finding and writing to people at other sites.",
    retention: "Messages as above; everything else as long as the server exists.",
    recipients: "People with an account.",
    is_erased: false,
    erasure: "They remain. Only people with an account on this server can be erased.",
};

const LEGAL_HOLDS: Description = Description {
    name: "Legal holds",
    data: "The people and rooms that a legal hold or a case names, with its reason. Which messages of supervised \
           rooms were selected for review, and who decided what; reasons and notes are encrypted for the reviewers.",
    purpose: "Keeping evidence for legal proceedings, and the supervision that the law requires.",
    retention: "As long as the server exists.",
    recipients: "Records managers, and reviewers for cases and reviews. Privacy officers see that a hold applies. It is in \
                 nobody's person file.",
    is_erased: false,
    erasure: "They remain.",
};
