//! What the sealed archive requires of rooms (`docs/records/how-the-archive-works.md`).

use alphorn_domain::{MembershipChange, NewEvent, NewRoom};
use alphorn_model::{
    RawJson, Refusal,
    compliance::{Archiving, Class},
};
use alphorn_store::{Membership, Reader, StoredClass};
use serde_json::{Map, Value, json};

use super::{RoomCommand, loaded_room::LoadedRoom};
use crate::{ReadError, class_refusals::refusal};

/// The state event that keeps members out of the names of rooms. Specification: MSC4171.
pub(crate) const FUNCTIONAL_MEMBERS: &str = "io.element.functional_members";

const ENCRYPTION: &str = "m.room.encryption";

/// The longest use of a Megolm session in an archived room, so that the keys for one day open no other.
const ROTATION_PERIOD_MS_MAX: u64 = 24 * 3_600_000;

/// Returns the class of a room if it is archived.
///
/// # Errors
/// If the store fails.
pub fn archived_class(reader: &Reader<'_>, nid: i64) -> Result<Option<StoredClass>, ReadError> {
    Ok(reader.room_class(nid)?.filter(|stored| !stored.class.archive.is_none()))
}

/// An account to whose devices the archiver has the keys.
#[derive(Debug, Clone)]
pub struct ArchiveAccount {
    /// The user id.
    pub user_id: String,
    /// Whether the rooms of the class in question have it as a member.
    pub is_required: bool,
}

/// Returns the archive's account and then the supervisor, as far as they are installed, for rooms of a class.
///
/// # Errors
/// If the store fails.
pub fn archive_accounts(
    reader: &Reader<'_>,
    class: Option<&Class>,
) -> Result<Vec<ArchiveAccount>, ReadError> {
    let Some(archive) = reader.archive_user()? else { return Ok(Vec::new()) };
    let archiving = class.map_or(Archiving::None, |class| class.archive);
    let mut accounts = vec![ArchiveAccount { user_id: archive, is_required: !archiving.is_none() }];
    if let Some(user_id) = reader.supervisor_user()? {
        accounts.push(ArchiveAccount { user_id, is_required: archiving == Archiving::Supervised });
    }
    Ok(accounts)
}

/// Returns the content that a state event must have in an archived room, or `None` if it needs no change.
pub(crate) fn required_content(
    accounts: &[ArchiveAccount],
    event_type: &str,
    content: &str,
) -> Option<RawJson> {
    let mut content: Map<String, Value> = serde_json::from_str(content).ok()?;
    match event_type {
        ENCRYPTION => {
            let period = content.get("rotation_period_ms").and_then(Value::as_u64);
            if period.is_some_and(|period| period <= ROTATION_PERIOD_MS_MAX) {
                return None;
            }
            content.insert("rotation_period_ms".to_owned(), ROTATION_PERIOD_MS_MAX.into());
        }
        FUNCTIONAL_MEMBERS => {
            let members = content.get("service_members").and_then(Value::as_array);
            let mut members = members.cloned().unwrap_or_default();
            let listed = members.len();
            for account in accounts.iter().filter(|account| account.is_required) {
                if !members.iter().any(|member| *member == account.user_id) {
                    members.push(account.user_id.as_str().into());
                }
            }
            if members.len() == listed {
                return None;
            }
            content.insert("service_members".to_owned(), members.into());
        }
        _ => return None,
    }
    RawJson::of(&content).ok()
}

/// Returns an event with the content that the room requires, if it is archived.
pub(super) fn adjust(reader: &Reader<'_>, nid: i64, mut event: NewEvent) -> Result<NewEvent, ReadError> {
    if event.state_key.as_deref() != Some("")
        || ![ENCRYPTION, FUNCTIONAL_MEMBERS].contains(&event.event_type.as_str())
    {
        return Ok(event);
    }
    let Some(StoredClass { class, .. }) = archived_class(reader, nid)? else { return Ok(event) };
    // Clients stop encrypting for a room whose settings change, so the first ones stay.
    if event.event_type == ENCRYPTION
        && let Some(first) = reader.state_event(nid, ENCRYPTION, "")?
    {
        let first: Value = serde_json::from_str(first.pdu.get()).unwrap_or_default();
        if first["content"]["algorithm"].is_string() {
            event.content = RawJson::of(&first["content"]).map_err(|error| Refusal::caused_by(&error))?;
            return Ok(event);
        }
    }
    let accounts = archive_accounts(reader, Some(&class))?;
    if let Some(content) = required_content(&accounts, &event.event_type, event.content.get()) {
        event.content = content;
    }
    Ok(event)
}

/// Keeps the creator of a room from inviting or banning the archive, and adds the state that an archived class requires.
pub(super) fn prepare_creation(reader: &Reader<'_>, room: &mut NewRoom) -> Result<(), ReadError> {
    let class = room.class.as_deref().map_or(Ok(None), |id| reader.class(id))?;
    let accounts = archive_accounts(reader, class.as_ref().map(|stored| &stored.class))?;
    for ArchiveAccount { user_id, .. } in &accounts {
        room.invite.retain(|(user, _)| user.as_str() != user_id);
        room.initial_state.retain(|(kind, key, _)| kind != "m.room.member" || key != user_id);
    }
    if !accounts.iter().any(|account| account.is_required) {
        return Ok(());
    }
    if !room.initial_state.iter().any(|(kind, key, _)| kind == FUNCTIONAL_MEMBERS && key.is_empty()) {
        let content = RawJson::of(&json!({})).map_err(|error| Refusal::caused_by(&error))?;
        room.initial_state.push((FUNCTIONAL_MEMBERS.to_owned(), String::new(), content));
    }
    for (kind, _, content) in room.initial_state.iter_mut().filter(|(_, key, _)| key.is_empty()) {
        if let Some(required) = required_content(&accounts, kind, content.get()) {
            *content = required;
        }
    }
    Ok(())
}

/// The user whose membership a command changes, and whether they are in the room afterwards or on their way into it.
fn membership_change(command: &RoomCommand) -> Option<(&str, bool)> {
    match command {
        RoomCommand::Join { user, .. }
        | RoomCommand::Admit { user, .. }
        | RoomCommand::Membership(
            MembershipChange::Join { user, .. }
            | MembershipChange::Knock { user, .. }
            | MembershipChange::Invite { target: user, .. },
        ) => Some((user.as_str(), true)),
        RoomCommand::Membership(
            MembershipChange::Leave { user, .. }
            | MembershipChange::Kick { target: user, .. }
            | MembershipChange::Ban { target: user, .. },
        ) => Some((user.as_str(), false)),
        RoomCommand::Event(event) if event.event_type == "m.room.member" => {
            let content: Value = serde_json::from_str(event.content.get()).unwrap_or_default();
            let enters = matches!(content["membership"].as_str(), Some("join" | "invite" | "knock"));
            Some((event.state_key.as_deref()?, enters))
        }
        _ => None,
    }
}

/// The id of the event that a command redacts.
fn redacted_event(command: &RoomCommand) -> Option<String> {
    match command {
        RoomCommand::Redact { target, .. } => Some(target.to_string()),
        RoomCommand::Event(event) if event.event_type == "m.room.redaction" => {
            event.redacts.as_ref().map(ToString::to_string).or_else(|| {
                let content: Value = serde_json::from_str(event.content.get()).ok()?;
                content["redacts"].as_str().map(str::to_owned)
            })
        }
        _ => None,
    }
}

/// Returns true if an event shows members that the room is archived, or makes clients change their keys.
fn is_protected(reader: &Reader<'_>, accounts: &[ArchiveAccount], event_id: &str) -> Result<bool, ReadError> {
    let Some(event) = reader.event(event_id)? else { return Ok(false) };
    let event: Value = serde_json::from_str(event.pdu.get()).unwrap_or_default();
    let is_required = matches!(event["type"].as_str(), Some(ENCRYPTION | FUNCTIONAL_MEMBERS));
    let is_own = accounts.iter().any(|account| event["sender"] == account.user_id);
    Ok(is_own || (is_required && event["state_key"] == ""))
}

/// Refuses to remove the archive or the supervisor from a room whose class requires them, to bring them into another one, and
/// to send messages without them.
pub(super) fn check(reader: &Reader<'_>, room: &LoadedRoom, command: &RoomCommand) -> Result<(), ReadError> {
    if !reader.has_archive()? {
        return Ok(());
    }
    let class = archived_class(reader, room.nid)?.map(|stored| stored.class);
    let accounts = archive_accounts(reader, class.as_ref())?;
    let change = membership_change(command).and_then(|(user, enters)| {
        accounts.iter().find(|account| account.user_id == user).map(|account| (account.is_required, enters))
    });
    if change == Some((false, true)) {
        return Err(Refusal::forbidden("the archive joins only rooms whose class requires it").into());
    }
    let Some(class) = class else { return Ok(()) };
    if change == Some((true, false)) && !room.state.is_closed() {
        return Err(refusal(&class, "keeps the archive in this room").into());
    }
    if let Some(target) = redacted_event(command)
        && is_protected(reader, &accounts, &target)?
    {
        return Err(refusal(&class, "keeps this event, because the room is archived").into());
    }
    if !matches!(command, RoomCommand::Event(event) if event.state_key.is_none()) {
        return Ok(());
    }
    for account in accounts.iter().filter(|account| account.is_required) {
        if reader
            .member(room.nid, &account.user_id)?
            .is_none_or(|member| member.membership != Membership::Join)
        {
            return Err(refusal(&class, "accepts no messages until the archive has joined this room").into());
        }
    }
    Ok(())
}
