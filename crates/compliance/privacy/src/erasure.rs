//! What an erasure would do, requesting it, and its state.

use std::collections::BTreeMap;

use alphorn_archive_tables::prelude::*;
use alphorn_engine::{Engine, ReadError};
use alphorn_model::{
    Aggregate, Fact, Position, Refusal, TimestampMs,
    fact::{AccountFact, Actor, KeysFact, PrivacyFact},
};
use alphorn_store::{Account, Erasure, Reader};
use schemars::JsonSchema;
use serde::Serialize;

use crate::summary::{Summary, find_account};

/// Most rooms of a person that a preview examines.
const ROOMS_MAX: usize = 10_000;

/// Most erasures of a page.
const ERASURES_MAX: usize = 500;

const REASON_BYTES_MAX: usize = 1_000;

/// How far an erasure has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ErasureState {
    /// The server is erasing.
    Running,
    /// Some entries must be kept. The server erases them as soon as it may.
    Deferred,
    /// Nothing is left to erase.
    Complete,
}

/// The erasure of a person.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ErasureStatus {
    /// The user id.
    pub user_id: String,
    /// When the account was created, in milliseconds since the Unix epoch.
    pub account_created_at_ms: TimestampMs,
    /// How far it has come.
    pub state: ErasureState,
    /// When it was requested.
    pub requested_at_ms: TimestampMs,
    /// When it was complete for the first time.
    pub completed_at_ms: Option<TimestampMs>,
    /// The number of entries that must be kept for now.
    pub deferred_entries: u64,
}

impl From<Erasure> for ErasureStatus {
    fn from(erasure: Erasure) -> Self {
        let state = match erasure {
            Erasure { due: Some(_), .. } | Erasure { is_unannounced: true, .. } => ErasureState::Running,
            Erasure { deferred: 0, .. } => ErasureState::Complete,
            _ => ErasureState::Deferred,
        };
        Self {
            user_id: erasure.user,
            account_created_at_ms: erasure.account_created_at,
            state,
            requested_at_ms: erasure.requested_at,
            completed_at_ms: erasure.completed_at,
            deferred_entries: erasure.deferred,
        }
    }
}

/// A page of erasures.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ErasureList {
    /// The erasures, in the order in which they were requested or completed.
    pub erasures: Vec<ErasureStatus>,
    /// Where the next page starts; `null` after the last one.
    pub next: Option<i64>,
}

/// What an erasure would remove and leave. Only privacy officers may see it, because it shows legal holds.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Preview {
    /// What the server has, and what an erasure does to each category.
    pub person: Summary,
    /// Whether the account is locked or deactivated. Only then can a privacy officer erase it.
    pub has_left: bool,
    /// Whether a legal hold names the person. Then everything is deferred.
    pub is_held: bool,
    /// The number of the person's rooms under a legal hold. What they wrote there is deferred.
    pub held_rooms: u64,
    /// The classes that require keeping what the person wrote for some time.
    pub classes: Vec<KeepingClass>,
    /// The number of the person's rooms that the journal copies, or still has entries of. An erasure does not reach the journal.
    pub journal_rooms: u64,
    /// Whether the journal has files that the person uploaded, or must still copy some.
    pub has_journal_files: bool,
    /// The erasure, if it was requested.
    pub erasure: Option<ErasureStatus>,
}

/// A class whose messages must be kept.
#[derive(Debug, Serialize, JsonSchema)]
pub struct KeepingClass {
    /// Its name.
    pub name: String,
    /// For how long each message is kept.
    pub lifetime_ms: TimestampMs,
    /// The number of the person's rooms that have it.
    pub rooms: u64,
}

const fn has_left(account: &Account) -> bool {
    account.deactivated || account.locked
}

/// Returns what an erasure of a person would do.
///
/// # Errors
/// `M_NOT_FOUND` for an unknown account.
pub async fn preview(engine: &Engine, user: String) -> Result<Preview, Refusal> {
    engine.read(move |reader| read_preview(reader, &user)).await
}

/// Returns true if the journal has entries of a room or an uploader that it has not disposed of.
fn has_journal_entries(reader: &Reader<'_>, chain: &str) -> Result<bool, ReadError> {
    Ok(reader.journal_part_before(chain, TimestampMs::MAX)?.is_some())
}

fn is_in_journal(reader: &Reader<'_>, nid: i64) -> Result<bool, ReadError> {
    let Some(room) = reader.room_by_nid(nid)? else { return Ok(false) };
    Ok(reader.is_room_journalled(&room)? || has_journal_entries(reader, &room.room_id)?)
}

fn read_preview(reader: &Reader<'_>, user: &str) -> Result<Preview, ReadError> {
    let (mut held_rooms, mut classes) = (0, BTreeMap::new());
    let (has_journal, mut journal_rooms) = (reader.has_room_journal()?, 0);
    for room in reader.rooms_of_person(user, ROOMS_MAX)? {
        held_rooms += u64::from(reader.is_room_held(room)?);
        journal_rooms += u64::from(has_journal && is_in_journal(reader, room)?);
        if let Some(stored) = reader.room_class(room)?
            && let Some(lifetime_ms) = stored.class.lifetime_ms
        {
            let class = KeepingClass { name: stored.class.name, lifetime_ms, rooms: 0 };
            classes.entry(stored.id).or_insert(class).rooms += 1;
        }
    }
    Ok(Preview {
        person: Summary::read(reader, user)?,
        has_left: has_left(&find_account(reader, user)?),
        is_held: reader.is_person_held(user)?,
        held_rooms,
        classes: classes.into_values().collect(),
        journal_rooms,
        has_journal_files: has_journal_entries(reader, user)?
            || reader.journal_upload_pending_since(user)?.is_some(),
        erasure: reader.erasure(user)?.map(Into::into),
    })
}

/// Deactivates an account and starts to erase its data. A repetition changes nothing.
///
/// # Errors
/// `M_NOT_FOUND` for an unknown account, `M_FORBIDDEN` if a person asks and the account is in use, `M_INVALID_PARAM`
/// for a missing reason, or that nothing can be written now.
pub async fn request_erasure(
    engine: &Engine,
    actor: Actor,
    user: String,
    reason: &str,
) -> Result<(), Refusal> {
    if reason.trim().is_empty() || reason.len() > REASON_BYTES_MAX {
        return Err(Refusal::invalid_param(format!("the reason must have 1 to {REASON_BYTES_MAX} bytes")));
    }
    let is_person = actor.user.is_some();
    let admin = engine.admin(actor).with_reason(Some(reason.to_owned()));
    let action = admin.action("privacy.erase").on_target(user.as_str());
    let decision = admin.execute(Aggregate::User(user.clone()), action, move |reader| {
        let account = find_account(reader, &user)?;
        // One stolen session must not be enough to destroy the data of people who work here.
        if is_person && !has_left(&account) {
            return Err(
                Refusal::forbidden("an administrator must lock or deactivate the account first").into()
            );
        }
        if account.deactivated && reader.erasure(&user)?.is_some() {
            return Ok((Vec::new(), ()));
        }
        let facts = vec![
            Fact::Account(AccountFact::Deactivated { erase: true }),
            Fact::Keys(KeysFact::DeviceListChanged {}),
            Fact::Privacy(PrivacyFact::ErasureRequested {}),
        ];
        Ok((facts, ()))
    });
    decision.await
}

/// Returns a page of all erasures.
///
/// # Errors
/// If the store cannot be read.
pub async fn list_erasures(engine: &Engine, from: Option<i64>) -> Result<ErasureList, Refusal> {
    let after = Position(from.unwrap_or(0));
    let found = engine.read(move |reader| Ok(reader.erasures_after(after, ERASURES_MAX)?)).await?;
    let next = found.last().filter(|_| found.len() == ERASURES_MAX).map(|last| last.changed.0);
    Ok(ErasureList { erasures: found.into_iter().map(Into::into).collect(), next })
}
