//! Creating, changing and deleting hooks, and who can do that.

use alphorn_egress::{format_webhook_secret, origin};
use alphorn_engine::{Admin, ReadError, token_hash};
use alphorn_http::Client;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, Refusal,
    fact::{Actor, AuditAction, HookFact},
    hook::{Hook, HookKey, HookKind, HookSettings},
    secret,
};
use alphorn_store::{Membership, Reader};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    membership,
    service::{
        Creators, Hooks, ID_CHARS, INCOMING_PATH, URL_PURPOSE, is_encrypted, parse_room, require_joined,
    },
};

const HOOKS_PER_ROOM_MAX: usize = 20;
const HOOKS_PER_OWNER_MAX: usize = 200;
const COMMANDS_MAX: usize = 100;

/// Each outgoing hook has a task and at most one connection.
pub(crate) const OUTGOING_MAX: usize = 500;

const OVERLAP_HOURS_MAX: u32 = 7 * 24;

/// A hook to save.
#[derive(Deserialize, JsonSchema)]
pub(crate) struct HookInput {
    settings: HookSettings,
    /// The room of a new incoming or outgoing hook.
    #[serde(default)]
    room_id: String,
    /// The URL of an outgoing hook or command. If it is empty, the URL stays as it is.
    #[serde(default)]
    url: String,
}

/// The secrets of a hook. They are returned only once.
#[derive(Serialize, JsonSchema)]
pub(crate) struct HookSecrets {
    id: String,
    /// The URL of an incoming hook.
    url: Option<String>,
    /// The secret with which requests are signed.
    signing_secret: Option<String>,
}

/// A person who is signed in.
#[derive(Clone)]
pub(crate) struct Principal {
    pub(crate) hooks: Hooks,
    pub(crate) client: Client,
}

pub(crate) fn conflict(message: &str) -> Refusal {
    Refusal::new(ErrorCode::BadState, message).with_status(409)
}

/// Checks the length of a text, and that it has no control characters other than those allowed.
pub(crate) fn check_text(what: &str, text: &str, chars_max: usize, allowed: &str) -> Result<(), Refusal> {
    let is_refused = |character: char| character.is_control() && !allowed.contains(character);
    if text.chars().count() > chars_max || text.contains(is_refused) {
        let message = format!("expected at most {chars_max} characters in {what}, and no control characters");
        return Err(Refusal::invalid_param(message));
    }
    Ok(())
}

fn check_settings(settings: &HookSettings) -> Result<(), Refusal> {
    check_text("the name", &settings.name, 60, "")?;
    check_text("the description", &settings.description, 200, "")?;
    check_text("the trigger", &settings.trigger, 60, "")?;
    check_text("the template", &settings.template, 1_000, "\n")?;
    if settings.name.trim().is_empty() {
        return Err(Refusal::invalid_param("expected a name"));
    }
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"-_".contains(&byte);
    if settings.kind == HookKind::Command && !settings.name.bytes().all(is_allowed) {
        return Err(Refusal::invalid_param("the name of a command can contain only a-z, 0-9, - and _"));
    }
    Ok(())
}

/// Checks what depends on the room and on other hooks.
fn check_fits(reader: &Reader<'_>, id: &str, hook: &Hook) -> Result<(), ReadError> {
    let HookSettings { kind, name, accept_unencrypted, .. } = &hook.settings;
    if is_encrypted(reader, &hook.room)? && (*kind == HookKind::Outgoing || !accept_unencrypted) {
        return Err(conflict(if *kind == HookKind::Outgoing {
            "the room is encrypted, so the server cannot read its messages"
        } else {
            "the room is encrypted, and the messages of a hook are not: set `accept_unencrypted`"
        })
        .into());
    }
    let is_command = *kind == HookKind::Command;
    if is_command && reader.slash_command(name)?.is_some_and(|other| other.id != id) {
        return Err(Refusal::new(ErrorCode::NameInUse, "another command has this name").into());
    }
    let siblings = reader.hooks_of_room(&hook.room)?;
    let is_full = siblings.len() >= if is_command { COMMANDS_MAX } else { HOOKS_PER_ROOM_MAX }
        || (!is_command && reader.hooks_owned(&hook.owner)? >= HOOKS_PER_OWNER_MAX)
        || (*kind == HookKind::Outgoing && reader.hook_versions(*kind, OUTGOING_MAX)?.len() >= OUTGOING_MAX);
    if is_full && siblings.iter().all(|sibling| sibling.id != id) {
        return Err(conflict("there are too many hooks: delete some of them").into());
    }
    Ok(())
}

fn not_found() -> Refusal {
    Refusal::not_found("hook not found")
}

impl Principal {
    pub(crate) fn admin(&self) -> Admin {
        self.hooks.engine().admin(Actor::person(self.client.user.clone(), &self.client.device))
    }

    pub(crate) fn require_admin(&self) -> Result<(), Refusal> {
        self.client.require_admin().map_err(|error| error.0)
    }

    /// Returns true if the person can change the settings of a room. It is refused unless they are in it.
    pub(crate) async fn is_moderator(&self, room: &str) -> Result<bool, Refusal> {
        let (id, user) = (parse_room(room)?, self.client.user.to_string());
        let name = room.to_owned();
        self.hooks.engine().read(move |reader| require_joined(reader, &name, &user)).await?;
        let power = self.hooks.engine().room(&id).power_levels().await?;
        // Where everybody can change the room, hooks still need a moderator.
        Ok(power.of_user(&self.client.user).reaches(power.state_default.max(power.kick)))
    }

    /// Returns true if the configuration lets this person create hooks of a kind in the rooms that they moderate.
    pub(crate) fn is_creator(&self, kind: HookKind) -> bool {
        let creators = match kind {
            HookKind::Incoming => self.hooks.settings.incoming,
            HookKind::Outgoing => self.hooks.settings.outgoing,
            HookKind::Command => Creators::Administrators,
        };
        creators == Creators::Moderators || self.client.admin
    }

    async fn require_creator(&self, room: &str, kind: HookKind) -> Result<(), Refusal> {
        if kind != HookKind::Command && !self.is_moderator(room).await? {
            return Err(Refusal::forbidden("only moderators of the room can change its hooks"));
        }
        if self.is_creator(kind) { Ok(()) } else { self.require_admin() }
    }

    async fn find(&self, id: &str) -> Result<Hook, Refusal> {
        let id = id.to_owned();
        let stored = self.hooks.engine().read(move |reader| Ok(reader.hook(&id)?)).await?;
        Ok(stored.ok_or_else(not_found)?.hook)
    }

    fn action(&self, name: &str, id: &str, hook: &Hook) -> AuditAction {
        let target =
            if hook.room.is_empty() { format!("/{}", hook.settings.name) } else { hook.room.clone() };
        let action = self
            .admin()
            .action(name)
            .on_target(target)
            .with("id", id)
            .with("hook", hook.settings.name.as_str());
        let action = action.with("kind", hook.settings.kind.as_str());
        match hook.settings.kind {
            HookKind::Incoming => action.with("accept_unencrypted", hook.settings.accept_unencrypted),
            HookKind::Outgoing | HookKind::Command => action.with("to", hook.origin.as_str()),
        }
    }

    fn new_key(&self, id: &str, settings: &HookSettings) -> (HookKey, HookSecrets) {
        let (hooks, entropy) = (&self.hooks, self.hooks.engine().entropy());
        let token = format!("{id}{}", secret::alphanumeric(entropy, 32));
        let key = HookKey {
            salt: secret::alphanumeric(entropy, 22),
            token_hash: token_hash(&token),
            expires_at: None,
        };
        let (url, signing_secret) = match settings.kind {
            HookKind::Incoming => (
                Some(format!("{}{INCOMING_PATH}/{token}", hooks.settings.base_url)),
                settings.signed.then(|| hooks.secret_text(&key)),
            ),
            HookKind::Outgoing => (None, Some(format_webhook_secret(&hooks.secret(&key)))),
            HookKind::Command => (None, Some(hooks.secret_text(&key))),
        };
        (key, HookSecrets { id: id.to_owned(), url, signing_secret })
    }

    fn set_url(&self, hook: &mut Hook, url: &str) -> Result<(), Refusal> {
        if hook.settings.kind == HookKind::Incoming || (url.is_empty() && !hook.sealed_url.is_empty()) {
            return Ok(());
        }
        check_text("the URL", url, 1_000, "")?;
        hook.origin = origin(url).ok_or_else(|| {
            Refusal::invalid_param("expected a URL with https:// or http://, and without a username")
        })?;
        let engine = self.hooks.engine();
        hook.sealed_url = engine.signer().secrets().seal(URL_PURPOSE, url.as_bytes(), engine.entropy());
        Ok(())
    }

    /// Saves a hook. One that exists keeps its keys, which may have been replaced in the meantime.
    async fn save(&self, id: &str, hook: &Hook, is_new: bool) -> Result<(), Refusal> {
        let action = self.action(if is_new { "hooks.create" } else { "hooks.change" }, id, hook);
        let (aggregate, id, hook) = (Aggregate::Hooks(hook.room.clone()), id.to_owned(), hook.clone());
        let decide = move |reader: &Reader<'_>| {
            let mut hook = Box::new(hook.clone());
            if !is_new {
                hook.keys = reader.hook(&id)?.ok_or_else(not_found)?.hook.keys;
            }
            check_fits(reader, &id, &hook)?;
            Ok((vec![Fact::Hook(HookFact::Saved { id: id.clone(), hook })], ()))
        };
        self.admin().execute(aggregate, action, decide).await
    }

    async fn admit(&self, id: &str, hook: &Hook) -> Result<(), Refusal> {
        if hook.settings.kind == HookKind::Command {
            return Ok(());
        }
        let (room, user) = (parse_room(&hook.room)?, self.hooks.user(id)?);
        membership::grant_power(&self.hooks, &room, &self.client.user, &user, &hook.settings).await?;
        membership::join(&self.hooks, &room, &self.client.user, &user, &hook.settings).await
    }

    pub(crate) async fn create(
        &self,
        HookInput { settings, room_id, url }: HookInput,
    ) -> Result<HookSecrets, Refusal> {
        check_settings(&settings)?;
        let room = if settings.kind == HookKind::Command { String::new() } else { room_id };
        self.require_creator(&room, settings.kind).await?;
        let id = secret::alphanumeric(self.hooks.engine().entropy(), ID_CHARS).to_ascii_lowercase();
        let (key, secrets) = self.new_key(&id, &settings);
        let owner = self.client.user.to_string();
        let mut hook =
            Hook { settings, room, owner, sealed_url: String::new(), origin: String::new(), keys: vec![key] };
        self.set_url(&mut hook, &url)?;
        self.save(&id, &hook, true).await?;
        if let Err(refusal) = self.admit(&id, &hook).await {
            self.remove(&id, &hook).await?;
            return Err(refusal);
        }
        Ok(secrets)
    }

    /// Changes a hook, makes this person its owner, and brings it back if it was removed from its room.
    pub(crate) async fn change(
        &self,
        id: &str,
        HookInput { settings, url, .. }: HookInput,
    ) -> Result<(), Refusal> {
        check_settings(&settings)?;
        let before = self.find(id).await?;
        self.require_creator(&before.room, before.settings.kind).await?;
        if settings.kind != before.settings.kind {
            return Err(Refusal::invalid_param("the kind of a hook cannot be changed"));
        }
        let mut hook = Hook { settings, owner: self.client.user.to_string(), ..before };
        self.set_url(&mut hook, &url)?;
        self.save(id, &hook, false).await?;
        self.admit(id, &hook).await
    }

    /// Replaces the secrets. The previous ones stay valid for some hours, and still older ones end.
    pub(crate) async fn replace_secrets(&self, id: &str, overlap_hours: u32) -> Result<HookSecrets, Refusal> {
        if overlap_hours > OVERLAP_HOURS_MAX {
            return Err(Refusal::invalid_param(format!(
                "expected an overlap of at most {OVERLAP_HOURS_MAX} hours"
            )));
        }
        let before = self.find(id).await?;
        self.require_creator(&before.room, before.settings.kind).await?;
        // A request of a command has room for only one signature.
        let has_overlap = overlap_hours > 0 && before.settings.kind != HookKind::Command;
        let expires_at = Some(self.hooks.engine().now_ms() + u64::from(overlap_hours) * 3_600_000);
        let (key, secrets) = self.new_key(id, &before.settings);
        let (action, id) = (self.action("hooks.replace_secret", id, &before), id.to_owned());
        let decide = move |reader: &Reader<'_>| {
            let mut hook = Box::new(reader.hook(&id)?.ok_or_else(not_found)?.hook);
            let previous =
                hook.keys.first().filter(|_| has_overlap).map(|key| HookKey { expires_at, ..key.clone() });
            hook.keys = [key.clone()].into_iter().chain(previous).collect();
            Ok((vec![Fact::Hook(HookFact::Saved { id: id.clone(), hook })], ()))
        };
        self.admin().execute(Aggregate::Hooks(before.room), action, decide).await?;
        Ok(secrets)
    }

    /// Administrators can delete every hook, and moderators those of their rooms.
    pub(crate) async fn delete(&self, id: &str) -> Result<(), Refusal> {
        let hook = self.find(id).await?;
        if !self.client.admin && (hook.room.is_empty() || !self.is_moderator(&hook.room).await?) {
            return Err(Refusal::forbidden(
                "only moderators of the room and administrators can delete a hook",
            ));
        }
        self.remove(id, &hook).await
    }

    async fn remove(&self, id: &str, hook: &Hook) -> Result<(), Refusal> {
        let (action, deleted) = (self.action("hooks.delete", id, hook), HookFact::Deleted(id.to_owned()));
        let decide = move |_: &Reader<'_>| Ok((vec![Fact::Hook(deleted.clone())], ()));
        self.admin().execute(Aggregate::Hooks(hook.room.clone()), action, decide).await?;
        let user = self.hooks.user(id)?;
        let name = user.to_string();
        let rooms = self
            .hooks
            .engine()
            .read(move |reader| Ok(reader.room_ids_with_membership(&name, Membership::Join)?));
        let (rooms, Self { hooks, client }) = (rooms.await?, self.clone());
        // A command can be in many rooms, and leaving them must outlast the request.
        let leaving = tokio::spawn(async move {
            for room in rooms.iter().filter_map(|room| parse_room(room).ok()) {
                membership::leave(&hooks, &room, &client.user, &user).await;
            }
        });
        if hook.room.is_empty() { Ok(()) } else { leaving.await.map_err(|error| Refusal::caused_by(&error)) }
    }
}
