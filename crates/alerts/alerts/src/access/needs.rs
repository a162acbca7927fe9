//! What a refused request lacks. Each text completes "this needs".

#![expect(missing_docs, reason = "each text describes itself")]

pub const SENDER: &str = "the alert role sender";
pub const PLANNER: &str = "the alert role planner";
pub const OFFICER: &str = "the alert role officer";
pub const ADMIN: &str = "an administrator";
pub const ANY_ROLE: &str = "any alert role, or an administrator";
pub const OFFICER_OR_ADMIN: &str = "the alert role officer, or an administrator";
pub const OFFICER_OR_AUDITOR: &str = "the alert role officer or auditor";
pub const PLANNER_OR_OFFICER: &str = "the alert role planner or officer";
pub const PLANNER_AND_OFFICER: &str = "the alert roles planner and officer";
pub const PLANNER_OR_ADMIN: &str = "the alert role planner, or an administrator";
pub const TEMPLATE_SENDER: &str = "the alert role sender for this template and its severity";
pub const FREE_SENDER: &str = "the alert role sender for this severity and all templates";
pub const AUTHOR: &str = "the alert role planner, or sender for this severity and all templates";
pub const ALERT_READER: &str = "the alert role sender, officer or auditor";
pub const ALERT_MANAGER: &str = "the alert role officer, or the sender of this alert";
pub const PUBLISHER: &str = "the alert role planner or officer, or an administrator";
pub const SETUP_READER: &str = "the alert role planner, officer or auditor, or an administrator";
pub const AUDIENCE_READER: &str =
    "the alert role planner, officer, auditor or sender for all templates, or an administrator";
pub const SOURCE_EDITOR: &str =
    "the alert roles planner and sender for the source's template, and for a watcher also officer";
pub const SOURCE_TEACHER: &str = "the alert role officer, or a planner who can edit this source";
pub const SOURCE_READER: &str = "the alert role officer or auditor, or a planner who can edit this source";
pub const INCIDENT_MEMBER: &str = "the alert role officer, or a member of this incident";
pub const INCIDENT_LEAD: &str = "the alert role officer, or the person who opened or leads this incident";
pub const ON_DUTY: &str = "a person who is on duty";
pub const PARTY_TO_SWAP: &str = "the person who was asked for the swap";
pub const UNRESTRICTED: &str = "an account that is neither locked nor suspended";
pub const WATCHER: &str = "the token of a watcher";
