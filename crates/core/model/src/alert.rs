//! What alerts consist of. These types are part of the log's format and of the alerts API.

mod delivery;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ServerName;

pub use self::delivery::{DeliveryOutcome, Notice};

/// The localpart of the user who sends alerts. It has no account, so that nobody can sign in as this user.
pub const SERVICE_LOCALPART: &str = "_alerts";

/// The sender of an alert from another site is this text, followed by its server name.
pub const SITE_PREFIX: &str = "site:";

/// The number of the answer "need help" of a check-in.
pub const NEED_HELP: u8 = 2;

/// Returns true if `user` is the alert service of the server to which `local_user` belongs.
#[must_use]
pub fn is_service(user: &str, local_user: &str) -> bool {
    let server = user.strip_prefix('@').and_then(|id| id.strip_prefix(SERVICE_LOCALPART)?.strip_prefix(':'));
    server.is_some() && server == local_user.split_once(':').map(|(_, server)| server)
}

/// How serious an alert is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Respects quiet hours.
    Information,
    /// Notifies during quiet hours, too.
    Urgent,
    /// Fills the screen, and sounds until it is answered.
    Critical,
}

/// The language of the words that the server adds to an alert.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Language {
    /// English.
    #[default]
    En,
    /// German.
    De,
    /// French.
    Fr,
    /// Italian.
    It,
}

impl Language {
    /// Parses a language tag such as `de-CH;q=0.8`.
    #[must_use]
    pub fn from_tag(tag: &str) -> Option<Self> {
        let primary = tag.trim().split(['-', '_', ';']).next()?;
        [Self::En, Self::De, Self::Fr, Self::It]
            .into_iter()
            .find(|language| language.code().eq_ignore_ascii_case(primary))
    }

    /// Returns its code of ISO 639-1.
    #[must_use]
    pub const fn code(self) -> &'static str {
        self.choose(["en", "de", "fr", "it"])
    }

    /// Returns the value for this language, of those for English, German, French and Italian.
    #[must_use]
    pub const fn choose<T: Copy>(self, [en, de, fr, it]: [T; 4]) -> T {
        match self {
            Self::En => en,
            Self::De => de,
            Self::Fr => fr,
            Self::It => it,
        }
    }
}

/// A way to reach people.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Channel {
    /// A message in the person's alert room.
    Chat,
    /// E-mail.
    Email,
    /// A text message.
    Sms,
    /// A phone call.
    Voice,
}

/// A part of an audience.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case", tag = "kind", content = "id")]
pub enum Target {
    /// All people with an active account, and all places.
    Everybody,
    /// The members of a group, by its id.
    Group(String),
    /// The people whose profile names this department.
    Department(String),
    /// The people whose profile names this role.
    Role(String),
    /// The people whose profile names this site.
    Site(String),
    /// The members of a room, by its id.
    Room(String),
    /// One person, by user id.
    Person(String),
    /// The people who are on duty when the step is taken, by the id of a rota.
    OnCall(String),
    /// People of another site: its server name for all of them, or `SERVER/KIND/ID`, such as `bern.example.org/role/Nurse`.
    Remote(String),
    /// A place with a desktop program, by its id.
    Place(String),
}

impl Target {
    /// Returns the server of a valid [`Target::Remote`], and what the target means there.
    #[must_use]
    pub fn remote(&self) -> Option<(&str, Self)> {
        let Self::Remote(path) = self else { return None };
        let mut parts = path.splitn(3, '/');
        let server = parts.next().filter(|server| ServerName::parse(server).is_ok())?;
        let target = match (parts.next(), parts.next().map(str::to_owned)) {
            (None, _) => Self::Everybody,
            (Some("group"), Some(id)) => Self::Group(id),
            (Some("department"), Some(name)) => Self::Department(name),
            (Some("role"), Some(name)) => Self::Role(name),
            (Some("site"), Some(name)) => Self::Site(name),
            (Some("person"), Some(id)) => Self::Person(id),
            (Some("on_call"), Some(id)) => Self::OnCall(id),
            (Some("place"), Some(id)) => Self::Place(id),
            _ => return None,
        };
        Some((server, target))
    }

    /// Returns an audience of a site as other sites name it. They cannot name its rooms.
    #[must_use]
    pub fn at_site(&self, server: &str) -> Option<Self> {
        let (kind, id) = match self {
            Self::Everybody => return Some(Self::Remote(server.to_owned())),
            Self::Remote(_) => return Some(self.clone()),
            Self::Room(_) => return None,
            Self::Group(id) => ("group", id),
            Self::Department(name) => ("department", name),
            Self::Role(name) => ("role", name),
            Self::Site(name) => ("site", name),
            Self::Person(id) => ("person", id),
            Self::OnCall(id) => ("on_call", id),
            Self::Place(id) => ("place", id),
        };
        Some(Self::Remote(format!("{server}/{kind}/{id}")))
    }
}

/// One round of an alert. Everybody who has not answered receives a chat message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Step {
    /// Who becomes a recipient with this step.
    #[serde(default)]
    pub audience: Vec<Target>,
    /// Whether the deputies of missing people become recipients.
    #[serde(default)]
    pub deputies: bool,
    /// Whether e-mail is sent, too.
    #[serde(default)]
    pub email: bool,
    /// Whether text messages are sent, too.
    #[serde(default)]
    pub sms: bool,
    /// Whether people are called, too.
    #[serde(default)]
    pub voice: bool,
    /// The time until the next step. After the last one, the duty officer is notified.
    pub wait_seconds: u32,
}

impl Step {
    /// Returns true if it sends on a channel.
    #[must_use]
    pub const fn uses(&self, channel: Channel) -> bool {
        match channel {
            Channel::Chat => true,
            Channel::Email => self.email,
            Channel::Sms => self.sms,
            Channel::Voice => self.voice,
        }
    }
}

/// What an alert says, whom it reaches, and what happens without answers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Plan {
    /// How serious it is.
    pub severity: Severity,
    /// What happened. In templates, `{name}` is a blank that the sender fills in.
    pub title: String,
    /// What recipients should do. In templates, it can have blanks.
    #[serde(default)]
    pub text: String,
    /// The language of title and text.
    #[serde(default)]
    pub language: Language,
    /// The possible answers, numbered from 1.
    pub answers: Vec<String>,
    /// How many people have to give the first answer. Without it, everybody has to give any answer.
    #[serde(default)]
    pub needed: Option<u32>,
    /// The steps. The first one is taken immediately.
    pub steps: Vec<Step>,
    /// Who is notified if answers are missing after the last step; by default, the sender.
    #[serde(default)]
    pub duty_officer: Option<String>,
    /// The time after which the alert ends by itself.
    pub lifetime_seconds: u32,
    /// Whether it is a check-in. Its answers mean "safe", "need help" and "not there". The second one alerts the officers,
    /// and the last step is repeated until everybody has answered.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub check_in: bool,
    /// The same content in other languages. Each recipient gets their own, if it is here.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub translations: Vec<Translation>,
    /// How calls speak words that the voice would get wrong.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pronunciations: Vec<Pronunciation>,
    /// Whether it is shown without a sound, as a lockdown needs. It cannot use calls.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub silent: bool,
    /// The id of the template of an incident that opens with it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incident: Option<String>,
    /// Whether a meeting opens with it, which telephones can join after their answer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub conference: bool,
}

impl Plan {
    /// Returns the plan in one language alone: in this one, or else in the one in which it was written.
    #[must_use]
    pub fn in_language(mut self, language: Language) -> Self {
        let found = std::mem::take(&mut self.translations).into_iter().find(|one| one.language == language);
        let Some(Translation { language, title, text, answers }) = found else { return self };
        Self { title, text, language, answers, ..self }
    }

    /// Changes the wording in each language in the same way.
    #[must_use]
    pub fn reword(self, mut change: impl FnMut(Self) -> Self) -> Self {
        let translated = self.translations.iter().map(|one| self.clone().in_language(one.language));
        let translations = translated.map(|plan| change(plan).into()).collect();
        Self { translations, ..change(self) }
    }

    /// Returns true if any step uses a channel.
    #[must_use]
    pub fn uses(&self, channel: Channel) -> bool {
        self.steps.iter().any(|step| step.uses(channel))
    }
}

/// What a plan says, in one language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Translation {
    /// The language.
    pub language: Language,
    /// The title, with the blanks of the plan.
    pub title: String,
    /// The text, with the blanks of the plan.
    #[serde(default)]
    pub text: String,
    /// The answers, in the order of the plan.
    pub answers: Vec<String>,
}

impl From<Plan> for Translation {
    fn from(Plan { language, title, text, answers, .. }: Plan) -> Self {
        Self { language, title, text, answers }
    }
}

/// How calls speak a word.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Pronunciation {
    /// The word, such as `PACU`.
    pub written: String,
    /// What is spoken instead, such as `recovery room`.
    pub spoken: String,
    /// The language to which it applies; by default, all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<Language>,
}

/// News about a running alert.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct AlertUpdate {
    /// Chosen by the sender. A repeated request with the same id adds nothing.
    pub transaction_id: String,
    /// At most 300 characters, in the language of the alert.
    pub text: String,
    /// The same in other languages of the alert.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub translations: Vec<TranslatedText>,
}

impl AlertUpdate {
    /// Returns the translation into a language.
    #[must_use]
    pub fn translation(&self, language: Language) -> Option<&str> {
        self.translations.iter().find(|one| one.language == language).map(|one| one.text.as_str())
    }
}

/// A text in another language.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TranslatedText {
    /// The language.
    pub language: Language,
    /// The text.
    pub text: String,
}

/// What a person can do with alerts. Administrator rights include none of this.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Roles {
    /// The highest severity that the person can send.
    pub sender: Option<Severity>,
    /// If not empty, the person can send only these templates, unchanged.
    pub templates: Vec<String>,
    /// The server names of the only sites that the sender can alert. If it is empty, all are allowed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sites: Vec<String>,
    /// Sees all boards, answers for others, escalates, ends and withdraws.
    pub officer: bool,
    /// Edits templates and rotas.
    pub planner: bool,
    /// Reads everything, and changes nothing.
    pub auditor: bool,
}

/// Roles that wait for the confirmation of a second person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Proposal {
    /// The proposed roles.
    pub roles: Roles,
    /// The administrator who proposed them.
    pub by: String,
}

/// How a person is reached in addition to what their profile says.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Contact {
    /// The number for text messages, in international format.
    pub mobile: Option<String>,
    /// The user id of the deputy.
    pub deputy: Option<String>,
}

/// What is proven about a recipient. Each stage includes the earlier ones.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Stage {
    /// Nothing was sent yet.
    #[default]
    Waiting,
    /// A room, mail server or gateway has accepted the alert.
    HandedOver,
    /// A device has confirmed that it has the alert.
    OnDevice,
    /// A device has displayed it.
    Seen,
    /// The person has answered.
    Answered,
}

/// How an answer was given.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum AnswerWay {
    /// With the API, as the web client does.
    App,
    /// With a message or reaction in the alert room.
    Chat,
    /// With the link in an e-mail or text message.
    Link,
    /// With a reply to a text message.
    Sms,
    /// With a key during a phone call.
    Voice,
    /// Somebody else entered it.
    Officer,
}

/// The answer of a recipient.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Answer {
    /// The number of the answer, from 1.
    pub choice: u8,
    /// How it was given.
    pub way: AnswerWay,
    /// When it was given, in milliseconds since the Unix epoch.
    pub at: u64,
    /// Who entered it for the recipient.
    pub by: Option<String>,
}

/// Why an alert is over.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Ending {
    /// Somebody gave the all-clear.
    Ended,
    /// It was wrong.
    Withdrawn,
    /// Its lifetime is over.
    Expired,
}

/// The end of an alert.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Closure {
    /// Why it is over.
    pub ending: Ending,
    /// When it ended, in milliseconds since the Unix epoch.
    pub at: u64,
    /// Who ended it.
    pub by: Option<String>,
    /// A text for the recipients.
    pub note: String,
}
