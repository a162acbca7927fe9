//! `POST /_alphorn/v1/archive/exchange`: the only way to act as the archive's account, or as the supervisor.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use alphorn_archive_keys::{
    Manifest, SealedKey,
    protocol::{
        self, Fetch, Identity, KEY_ALGORITHM, KEYS_MAX, KeyUpload, Message, Request, Response, WAIT_MS_MAX,
    },
    review::ReviewRequest,
};
use alphorn_archive_tables::{ARCHIVE_BACKUP_VERSION, prelude::*};
use alphorn_engine::{ReadError, Topic};
use alphorn_http::{App, Json, RawBody, Result};
use alphorn_media::MediaRepository;
use alphorn_model::{
    Aggregate, ErrorCode, Fact, RawJson, Refusal, TimestampMs,
    fact::{AccountFact, Actor, AdministrationFact, ArchiveFact, AuditAction, KeysFact},
};
use alphorn_store::{Member, Membership, Reader, server_of};
use axum::{Extension, extract::State};
use http::{HeaderMap, header};
use serde_json::Value;

use crate::{
    earlier,
    entries::{entry_id, known_owner, next_replaced_id},
    raw_json, replacement, require_archive, review,
};

/// How far the clocks of archiver and server may differ. A request can be repeated for so long, without any effect.
const CLOCK_DIFFERENCE_MS_MAX: TimestampMs = 5 * 60_000;

/// How often the log records that an idle archiver is there.
const SEEN_INTERVAL_MS: TimestampMs = 5 * 60_000;

/// For how long after somebody has left a room their keys are accepted. They may have waited for the archiver.
const LEFT_MS_MAX: TimestampMs = 30 * 24 * 3_600_000;

/// Most devices of the archive. Every client encrypts each key for all of them.
const ARCHIVERS_MAX: usize = 3;

/// Most to-device messages in one response.
const MESSAGES_MAX: usize = 200;

/// The largest message that can contain a room key.
const MESSAGE_BYTES_MAX: usize = 64 << 10;

/// A sealed key with a valid receipt.
struct NewKey {
    room: String,
    session: String,
    sender: String,
    /// The sender, or the member who has passed the key on.
    source: String,
    first_index: u32,
    entry: RawJson,
}

pub(crate) async fn exchange(
    State(app): State<App>,
    Extension(media): Extension<Arc<MediaRepository>>,
    headers: HeaderMap,
    RawBody(body): RawBody,
) -> Result<Json<Response>> {
    let (setup, manifest) = app.engine().read(require_archive).await?;
    let authorization = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    if !protocol::is_authorised(&manifest, authorization.unwrap_or_default(), &body) {
        return Err(Refusal::new(
            ErrorCode::Unauthorized,
            "the archiver of this archive did not sign the request",
        )
        .into());
    }
    let request: Request = serde_json::from_slice(&body)
        .map_err(|_| Refusal::invalid_param("expected a request of the archiver"))?;
    check(&request, app.engine().now_ms())?;
    let user = match request.is_supervisor {
        true => app.engine().read(review::require_supervision).await?.user_id,
        false => setup.user_id,
    };
    // A task of its own has the budgets of the server. Otherwise one sender could use up those of the archiver.
    let task = tokio::spawn(respond(app, media, user, manifest, request));
    Ok(Json(task.await.map_err(|error| Refusal::caused_by(&error))??))
}

fn check(request: &Request, now: TimestampMs) -> Result<(), Refusal> {
    if request.time_ms.abs_diff(now) > CLOCK_DIFFERENCE_MS_MAX {
        return Err(Refusal::forbidden("the clocks of archiver and server differ by more than five minutes"));
    }
    if (request.is_supervisor && (!request.keys.is_empty() || request.earlier.is_some()))
        || (!request.is_supervisor && request.review.is_some())
    {
        return Err(Refusal::invalid_param("only the archive seals keys, and only the supervisor reads"));
    }
    let uploaded =
        request.upload.as_ref().map_or(0, |upload| upload.one_time_keys.len() + upload.fallback_keys.len());
    if request.keys.len().max(uploaded) > KEYS_MAX || !(1..=64).contains(&request.device_id.len()) {
        return Err(Refusal::invalid_param(format!("expected a device id and at most {KEYS_MAX} keys")));
    }
    Ok(())
}

async fn respond(
    app: App,
    media: Arc<MediaRepository>,
    user: String,
    manifest: Manifest,
    request: Request,
) -> Result<Response, Refusal> {
    let (engine, device, fetch) = (app.engine(), request.device_id.clone(), request.fetch);
    let keys = request.keys.iter().map(|key| new_key(&manifest, key)).collect::<Result<Vec<_>, _>>()?;
    let empty_up_to = match request.review {
        Some(ReviewRequest::Fetch { empty_up_to }) => Some(empty_up_to),
        _ => None,
    };
    // Another node may have delivered the keys, and this one must know their rooms.
    engine.read_barrier().await?;
    if let Some(request) = request.earlier.clone() {
        let response = Box::pin(earlier::respond(engine, &media, request)).await?;
        return Ok(Response { user_id: user, has_device: true, ..response });
    }
    if let Some(new) = request.manifest.clone().filter(|_| !request.is_supervisor) {
        replacement::take_over(engine, &user, &device, new).await?;
    }
    let (name, now) = (user.clone(), engine.now_ms());
    let decision = engine
        .decide(Aggregate::User(user.clone()), move |reader| decide(reader, &name, &request, &keys, now));
    let has_device = Box::pin(decision).await?;
    if let Some(empty_up_to) = empty_up_to.filter(|_| has_device) {
        let batch = engine.read(move |reader| review::read_batch(reader, empty_up_to, now)).await?;
        return Ok(Response { user_id: user, has_device, batch: Some(batch), ..Response::default() });
    }
    let Some(fetch) = fetch.filter(|_| has_device) else {
        return Ok(Response { user_id: user, has_device, ..Response::default() });
    };
    let subscription = engine.notifier().subscribe(vec![Topic::user(&user)]);
    let read = || {
        let (user, device) = (user.clone(), device.clone());
        engine.read(move |reader| read_messages(reader, user, &device))
    };
    let (response, is_empty) = read().await?;
    if !is_empty {
        return Ok(response);
    }
    tokio::select! {
        () = subscription.changed() => {}
        () = app.shutdown().stopping() => {}
        () = tokio::time::sleep(Duration::from_millis(fetch.wait_ms.min(WAIT_MS_MAX))) => {}
    }
    Ok(read().await?.0)
}

fn new_key(manifest: &Manifest, key: &SealedKey) -> Result<NewKey, Refusal> {
    let receipt = key.receipt(manifest).map_err(|error| Refusal::invalid_param(error.to_string()))?;
    Ok(NewKey {
        room: receipt.room_id,
        session: receipt.session_id,
        source: receipt.passed_on_by.unwrap_or_else(|| receipt.sender.clone()),
        sender: receipt.sender,
        first_index: receipt.first_index,
        entry: raw_json(key)?,
    })
}

/// Returns the facts of a request, and whether its device exists afterwards.
fn decide(
    reader: &Reader<'_>,
    user: &str,
    request: &Request,
    keys: &[NewKey],
    now: TimestampMs,
) -> Result<(Vec<Fact>, bool), ReadError> {
    if !request.is_supervisor {
        replacement::check_fingerprint(reader, &request.fingerprint)?;
    }
    let (device, archivers) = (&request.device_id, reader.archivers_of(user)?);
    let known = archivers.iter().find(|archiver| archiver.device == *device);
    let mut facts = Vec::new();
    match (known, &request.identity) {
        (Some(_), _) => {}
        (None, None) => return Ok((facts, false)),
        (None, Some(identity)) => {
            for silent in archivers.iter().skip(ARCHIVERS_MAX - 1) {
                facts.push(Fact::Account(AccountFact::DeviceDeleted { device: silent.device.clone() }));
            }
            facts.extend(enrolment(reader, user, device, identity)?);
        }
    }
    let mut upload = known.map_or(0, |archiver| archiver.upload);
    if let Some(new) = request.upload.as_ref().filter(|new| new.number > upload) {
        upload = new.number;
        facts.extend(upload_facts(device, new)?);
    }
    let sessions = accepted_keys(reader, user, keys, now)?;
    if !sessions.is_empty() {
        facts.push(Fact::Keys(KeysFact::BackupKeysStored { version: ARCHIVE_BACKUP_VERSION, sessions }));
    }
    if let Some(Fetch { processed_up_to: up_to, .. }) = request.fetch
        && up_to <= reader.applied()?
        && reader.has_to_device_messages(user, device, up_to)?
    {
        facts.push(Fact::Keys(KeysFact::ToDeviceReceived { device: device.clone(), up_to }));
    }
    if let Some(request) = &request.review {
        facts.extend(review::request_facts(reader, request)?);
    }
    if !facts.is_empty() || known.is_some_and(|archiver| now.abs_diff(archiver.seen_at) >= SEEN_INTERVAL_MS) {
        facts.push(Fact::Archive(ArchiveFact::ArchiverSeen { device: device.clone(), upload }));
    }
    Ok((facts, true))
}

fn enrolment(
    reader: &Reader<'_>,
    user: &str,
    device: &str,
    identity: &Identity,
) -> Result<Vec<Fact>, ReadError> {
    let mut facts = vec![
        Fact::Account(AccountFact::DeviceCreated {
            device: device.to_owned(),
            display_name: Some("Archiver".to_owned()),
        }),
        Fact::Keys(KeysFact::DeviceKeysUploaded {
            device: device.to_owned(),
            keys: raw_json(&identity.device_keys)?,
        }),
    ];
    // Every archiver derives the same keys.
    if reader.cross_signing_key(user, "master")?.is_none() {
        facts.push(Fact::Keys(KeysFact::CrossSigningUploaded {
            master: Some(raw_json(&identity.master)?),
            self_signing: Some(raw_json(&identity.self_signing)?),
            user_signing: Some(raw_json(&identity.user_signing)?),
        }));
    }
    let action = AuditAction::new(Actor::server(), "archive.add_archiver").on_target(device);
    facts.push(Fact::Administration(AdministrationFact::Acted(action)));
    Ok(facts)
}

fn upload_facts(device: &str, upload: &KeyUpload) -> Result<[Fact; 2], Refusal> {
    let raw = |keys: &BTreeMap<String, Value>| -> Result<BTreeMap<String, RawJson>, Refusal> {
        keys.iter().map(|(id, key)| Ok((id.clone(), raw_json(key)?))).collect()
    };
    Ok([
        Fact::Keys(KeysFact::OneTimeKeysUploaded {
            device: device.to_owned(),
            keys: raw(&upload.one_time_keys)?,
        }),
        Fact::Keys(KeysFact::FallbackKeysUploaded {
            device: device.to_owned(),
            keys: raw(&upload.fallback_keys)?,
        }),
    ])
}

/// Selects the keys that members sent for rooms of the archive, and that open more than the stored ones. Others are left
/// out without an error, because anybody can make the archiver submit them.
fn accepted_keys(
    reader: &Reader<'_>,
    user: &str,
    keys: &[NewKey],
    now: TimestampMs,
) -> Result<Vec<(String, String, RawJson)>, ReadError> {
    let mut best = BTreeMap::<(&str, String), &NewKey>::new();
    for key in keys {
        let Some(room) = reader.room(&key.room)? else { continue };
        let archive = reader.member(room.nid, user)?.filter(|member| member.membership != Membership::Invite);
        if !is_recent(reader, archive, now)?
            || !is_recent(reader, reader.member(room.nid, &key.source)?, now)?
        {
            continue;
        }
        let in_request =
            best.get(&(key.room.as_str(), key.session.clone())).map(|first| first.sender.clone());
        // Otherwise a member could claim the session of earlier messages, and close their gaps without opening them.
        let first = known_owner(reader, &key.room, &key.session)?.or(in_request);
        let name = (key.room.as_str(), entry_id(&key.session, &key.sender, first.as_deref()));
        if !reader.has_sealed_key(&key.room, &name.1, key.first_index)?
            && best.get(&name).is_none_or(|other| key.first_index < other.first_index)
        {
            best.insert(name, key);
        }
    }
    let mut entries = Vec::new();
    for ((room, id), key) in best {
        if let Some(replaced) = reader.sealed_key(room, &id)? {
            let Some(replaced_id) = next_replaced_id(reader, room, &id)? else { continue };
            entries.push((room.to_owned(), replaced_id, replaced));
        }
        entries.push((room.to_owned(), id, key.entry.clone()));
    }
    Ok(entries)
}

/// Returns true if somebody is in a room, or may have been in it recently.
fn is_recent(reader: &Reader<'_>, member: Option<Member>, now: TimestampMs) -> Result<bool, ReadError> {
    let Some(member) = member else { return Ok(false) };
    Ok(member.membership == Membership::Join
        || reader
            .record(member.position.seq())?
            .is_some_and(|record| now.saturating_sub(record.time) < LEFT_MS_MAX))
}

/// Returns the oldest messages that can contain keys, and whether no message of any kind waits.
fn read_messages(reader: &Reader<'_>, user: String, device: &str) -> Result<(Response, bool), ReadError> {
    let applied = reader.applied()?;
    let queued = reader.to_device(&user, device, 0, applied, MESSAGES_MAX)?;
    let (mut messages, is_empty) = (Vec::new(), queued.messages.is_empty());
    for message in queued.messages {
        // Other servers can invent senders, and the archiver keeps a file for each.
        if message.kind == "m.room.encrypted"
            && message.content.get().len() <= MESSAGE_BYTES_MAX
            && (server_of(&message.sender) == server_of(&user)
                || !reader.rooms_of(&message.sender)?.is_empty())
        {
            messages.push(Message { sender: message.sender, content: message.content.get().to_owned() });
        }
    }
    let response = Response {
        one_time_keys: reader.one_time_keys_left(&user, device, KEY_ALGORITHM, 1_000)?,
        user_id: user,
        has_device: true,
        messages,
        up_to: queued.up_to,
        has_more: queued.up_to < applied,
        ..Response::default()
    };
    Ok((response, is_empty))
}
