//! What the endpoints and followers of hooks share.

use std::sync::Arc;

use alphorn_domain::NewEvent;
use alphorn_egress::{Egress, EgressError};
use alphorn_engine::{Engine, ReadError, RoomCommand, budget::Subject, token_hash, view::EventHead};
use alphorn_http::App;
use alphorn_model::{
    Aggregate, Fact, OwnedEventId, OwnedRoomId, OwnedUserId, RawJson, Refusal, TimestampMs, UserId,
    fact::{HookFact, Transaction},
    hook::{HOOK_USER_PREFIX, Hook, HookKey},
    text::shorten,
};
use alphorn_payloads::BODY_BYTES_MAX;
use alphorn_store::{Member, Membership, Reader, StoredEvent, StoredHook};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::watch;

/// The length of a hook's id.
pub(crate) const ID_CHARS: usize = 12;

/// The path of incoming hooks, without the secret.
pub(crate) const INCOMING_PATH: &str = "/_alphorn/v1/hooks";

/// The purpose for which URLs are sealed.
pub(crate) const URL_PURPOSE: &str = "hook url";

/// How old the recorded use of a hook can be before another one is recorded.
const USE_PRECISION_MS: TimestampMs = 60_000;

/// Who can create and change a kind of webhooks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Creators {
    /// The moderators of a room.
    Moderators,
    /// The moderators of a room who also administer the server.
    Administrators,
}

/// The configuration of hooks.
pub struct Settings {
    /// The URL at which other systems reach this server, without trailing slash.
    pub base_url: String,
    /// Who can create incoming hooks.
    pub incoming: Creators,
    /// Who can create outgoing hooks.
    pub outgoing: Creators,
    /// The client for outgoing hooks and commands.
    pub egress: Egress,
}

/// The service of hooks. Cheap to clone.
#[derive(Clone)]
pub struct Hooks {
    pub(crate) app: App,
    pub(crate) settings: Arc<Settings>,
    /// Changes when a hook is saved or deleted.
    pub(crate) changes: watch::Receiver<()>,
}

impl Hooks {
    /// Creates the service.
    #[must_use]
    pub fn new(app: App, settings: Settings) -> Self {
        let (sender, changes) = watch::channel(());
        app.engine().notifier().add_record_hook(move |record| {
            let is_change =
                |fact: &Fact| matches!(fact, Fact::Hook(HookFact::Saved { .. } | HookFact::Deleted(_)));
            if matches!(record.aggregate, Aggregate::Hooks(_)) && record.facts.iter().any(is_change) {
                sender.send_replace(());
            }
        });
        Self { app, settings: Arc::new(settings), changes }
    }

    pub(crate) fn engine(&self) -> &Engine {
        self.app.engine()
    }

    pub(crate) fn check_rate(&self, action: &str, subject: &str) -> Result<(), Refusal> {
        self.app.limits().check(action, Subject::User(subject.to_owned())).map_err(|error| error.0)
    }

    /// Charges a body to a hook, and then to all hooks of its owner. A large one counts as several.
    pub(crate) fn check_hook_rate(&self, stored: &StoredHook, body: &[u8]) -> Result<(), Refusal> {
        let amount = f64::from(u32::try_from(body.len().div_ceil(BODY_BYTES_MAX).max(1)).unwrap_or(u32::MAX));
        for (action, subject) in [("hook", &stored.id), ("hooks of owner", &stored.hook.owner)] {
            let subject = Subject::User(subject.clone());
            self.app.limits().check_amount(action, &subject, amount, 1.0).map_err(|error| error.0)?;
        }
        Ok(())
    }

    /// Returns the member as which a hook writes.
    pub(crate) fn user(&self, id: &str) -> Result<OwnedUserId, Refusal> {
        UserId::parse(format!("{HOOK_USER_PREFIX}{id}:{}", self.engine().server_name()))
            .map_err(|_| Refusal::invalid_param("the server name is too long for hooks"))
    }

    /// Returns the keys of a hook that have not ended, newest first.
    pub(crate) fn keys<'a>(&self, hook: &'a Hook) -> Vec<&'a HookKey> {
        let now = self.engine().now_ms();
        hook.keys.iter().filter(|key| key.expires_at.is_none_or(|end| now < end)).collect()
    }

    pub(crate) fn secret(&self, key: &HookKey) -> [u8; 32] {
        *self.engine().signer().secrets().derive(&format!("hook secret {}", key.salt))
    }

    /// Returns the secret in the form that Slack, GitHub, GitLab and Jira use: the text itself is the key.
    pub(crate) fn secret_text(&self, key: &HookKey) -> String {
        hex::encode(self.secret(key))
    }

    /// Returns the URL of an outgoing hook or command.
    pub(crate) fn url(&self, hook: &Hook) -> Result<String, String> {
        let url = self.engine().signer().secrets().open(URL_PURPOSE, &hook.sealed_url);
        url.and_then(|url| String::from_utf8(url).ok())
            .ok_or_else(|| "the URL cannot be read: enter it again".to_owned())
    }

    /// Sends a message. The room stores it once, however often it is sent with the same `once` within two days.
    pub(crate) async fn send(
        &self,
        sender: &OwnedUserId,
        room: &OwnedRoomId,
        once: Option<&str>,
        content: &Value,
    ) -> Result<OwnedEventId, Refusal> {
        let content = RawJson::of(content).map_err(|error| Refusal::caused_by(&error))?;
        let mut event = NewEvent::new(sender.clone(), "m.room.message", None, content);
        event.transaction =
            once.map(|id| Transaction { user: sender.clone(), device: String::new(), id: token_hash(id) });
        Ok(self.engine().room(room).execute(RoomCommand::Event(event)).await?.event_id)
    }

    pub(crate) async fn append(&self, stored: &StoredHook, facts: Vec<HookFact>) -> Result<(), Refusal> {
        if !facts.is_empty() {
            let facts = facts.into_iter().map(Fact::Hook).collect();
            self.engine().append_facts(Aggregate::Hooks(stored.hook.room.clone()), facts).await?;
        }
        Ok(())
    }

    /// Returns the fact about a use, if it differs from the recorded one or that is old.
    pub(crate) fn use_fact(
        &self,
        stored: &StoredHook,
        error: Option<&str>,
        example: Option<String>,
    ) -> Option<HookFact> {
        let is_due = stored.used_at.is_none_or(|at| self.engine().now_ms().abs_diff(at) >= USE_PRECISION_MS)
            || stored.error.is_some() != error.is_some()
            || example.is_some();
        is_due.then(|| HookFact::Used {
            id: stored.id.clone(),
            error: error.map(|error| shorten(error, 200)),
            example,
        })
    }

    /// Records a use. If that fails, the use itself has still succeeded.
    pub(crate) async fn record_use(&self, stored: &StoredHook, error: Option<&str>, example: Option<String>) {
        if let Err(error) = self.append(stored, Vec::from_iter(self.use_fact(stored, error, example))).await {
            tracing::debug!(%error, "could not record the use of a hook");
        }
    }
}

/// Describes a failed request for the people who set up the hook.
pub(crate) fn describe_failure(error: &EgressError) -> String {
    match error {
        EgressError::Forbidden(_) => {
            "the host has a private address, and is not in `hooks.internal_hosts`".to_owned()
        }
        error => error.to_string(),
    }
}

pub(crate) fn parse_room(room: &str) -> Result<OwnedRoomId, Refusal> {
    OwnedRoomId::try_from(room).map_err(|_| Refusal::invalid_param("invalid room id"))
}

/// Returns the membership of a user who has joined a room.
pub(crate) fn joined(reader: &Reader<'_>, room: &str, user: &str) -> Result<Option<Member>, ReadError> {
    let Some(room) = reader.room(room)? else { return Ok(None) };
    Ok(reader.member(room.nid, user)?.filter(|member| member.membership == Membership::Join))
}

/// Like [`joined`], with the same refusal for unknown rooms and for those of others.
pub(crate) fn require_joined(reader: &Reader<'_>, room: &str, user: &str) -> Result<Member, ReadError> {
    Ok(joined(reader, room, user)?.ok_or_else(|| Refusal::forbidden("you are not in this room"))?)
}

pub(crate) fn is_banned(reader: &Reader<'_>, room: &str, user: &str) -> Result<bool, ReadError> {
    let Some(room) = reader.room(room)? else { return Ok(false) };
    Ok(reader.member(room.nid, user)?.is_some_and(|member| member.membership == Membership::Ban))
}

pub(crate) fn is_encrypted(reader: &Reader<'_>, room: &str) -> Result<bool, ReadError> {
    let Some(room) = reader.room(room)? else { return Ok(false) };
    Ok(reader.state_position(room.nid, "m.room.encryption", "")?.is_some())
}

/// Returns true if an account exists and can write.
pub(crate) fn is_active(reader: &Reader<'_>, user: &str) -> Result<bool, ReadError> {
    let account = reader.account(user)?;
    Ok(account.is_some_and(|account| {
        !(account.deactivated || account.locked || account.suspended || account.guest)
    }))
}

/// Returns the content of an event, or null if it was redacted.
pub(crate) fn content_of(event: &StoredEvent) -> Result<Value, ReadError> {
    let content = serde_json::from_str::<Value>(EventHead::parse(event)?.content.get());
    Ok(content.ok().filter(|_| event.redacted_by.is_none()).unwrap_or_default())
}

/// Returns the name of a room, or an empty text.
pub(crate) fn room_name(reader: &Reader<'_>, room: &str) -> Result<String, ReadError> {
    let Some(room) = reader.room(room)? else { return Ok(String::new()) };
    let Some(event) = reader.state_event(room.nid, "m.room.name", "")? else { return Ok(String::new()) };
    Ok(shorten(content_of(&event)?["name"].as_str().unwrap_or_default(), 200))
}
