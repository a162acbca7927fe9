//! The endpoint at which the old site answers the new one. Nothing of a room goes to a site that may not hold the room.

use alphorn_engine::{ReadError, budget::Subject};
use alphorn_http::{App, JsonResponse, Result, empty_object, federation::SignedRequest};
use alphorn_model::{OwnedUserId, Refusal, RoomId, Seq};
use alphorn_store::Reader;
use axum::{Extension, Router, routing::post};
use serde::Serialize;
use serde_json::{Value, json};

use crate::{
    Moves,
    account_data::is_portable,
    at_expense_of,
    protocol::{
        Action, BackupHead, DataEntry, DataPage, Handover, KEYS_PER_PAGE, KeysPage, PAGE_BYTES, PATH,
        Profile, ROOMS_PER_PAGE, Request, RoomsPage,
    },
    state::{KeysCursor, raw},
};

pub(crate) fn routes() -> Router<App> {
    Router::new().route(PATH, post(respond))
}

async fn respond(Extension(moves): Extension<Moves>, request: SignedRequest) -> Result {
    let Request { from, to, action } = request.json(&moves.app).await?;
    if to.server_name() != request.origin || moves.check_site(&request.origin).is_err() {
        return Err(Refusal::not_found("accounts of this site cannot move to that one").into());
    }
    // Another node may have taken the offer, or its cancellation.
    moves.engine().read_barrier().await?;
    let pair = (from.clone(), to.clone());
    match action {
        Action::Start => {
            moves.start_departure(from, to).await?;
            empty_object()
        }
        Action::Finish => {
            moves.finish_departure(from, to).await?;
            empty_object()
        }
        Action::Rooms { after } => {
            moves.read_for(pair, |_, _| Ok(())).await?;
            JsonResponse::from_value(&moves.rooms_page(&from, &to, &after).await?)
        }
        Action::HandOver { room } => {
            moves.read_for(pair, |_, _| Ok(())).await?;
            moves.app.limits().check("move handover", Subject::User(from.to_string()))?;
            let may_join = at_expense_of(&from, Box::pin(moves.hand_over(&room, &from, &to))).await?;
            JsonResponse::from_value(&Handover { may_join })
        }
        Action::Profile => {
            moves
                .read_for(pair, move |_, reader| Ok(Profile::from_iter(reader.profile(from.as_str())?)))
                .await
        }
        Action::Data { after } => {
            moves.read_for(pair, move |moves, reader| moves.data_page(reader, (&from, &to), after)).await
        }
        Action::Keys { cursor } => {
            moves.read_for(pair, move |moves, reader| moves.keys_page(reader, (&from, &to), cursor)).await
        }
    }
}

/// Returns the part of the secret storage that opens the key backup. Specification: Client-Server API, "Secret storage".
fn backup_storage(reader: &Reader<'_>, user: &OwnedUserId) -> Result<Value, ReadError> {
    let data = |kind: &str| -> Result<Value, ReadError> {
        let content = reader.account_datum(user.as_str(), "", kind)?;
        Ok(content.and_then(|content| serde_json::from_str(content.get()).ok()).unwrap_or_default())
    };
    let default_key = data("m.secret_storage.default_key")?;
    let id = default_key["key"].as_str().unwrap_or_default();
    let (key, secret) = (data(&format!("m.secret_storage.key.{id}"))?, data("m.megolm_backup.v1")?);
    Ok(match &secret["encrypted"][id] {
        secret if secret.is_object() && key.is_object() => json!({ "key": key, "secret": secret }),
        _ => json!({}),
    })
}

impl Moves {
    /// Reads for the new account, if it can copy from the old one.
    async fn read_for<T: Serialize + Send + 'static>(
        &self,
        (from, to): (OwnedUserId, OwnedUserId),
        read: impl FnOnce(&Self, &Reader<'_>) -> Result<T, ReadError> + Send + 'static,
    ) -> Result {
        let moves = self.clone();
        let value = self.engine().read(move |reader| {
            moves.check_copying(reader, &from, &to)?;
            read(&moves, reader)
        });
        JsonResponse::from_value(&value.await?)
    }

    async fn rooms_page(
        &self,
        from: &OwnedUserId,
        to: &OwnedUserId,
        after: &str,
    ) -> Result<RoomsPage, Refusal> {
        let mut page = RoomsPage { rooms: Vec::new(), next: None };
        let remaining = self.joined_rooms(from).await?.into_iter().filter(|room| room.as_str() > after);
        for room in remaining.take(ROOMS_PER_PAGE).collect::<Vec<_>>() {
            page.next = Some(room.to_string());
            if self.plan(&room, from, to).await?.obstacle.is_none() {
                page.rooms.push(room);
            }
        }
        Ok(page)
    }

    fn may_hold(&self, reader: &Reader<'_>, to: &OwnedUserId, room: &str) -> Result<bool, ReadError> {
        match reader.room(room)? {
            Some(row) => self.federation.has_room_access(reader, row.nid, to.server_name()),
            None => Ok(false),
        }
    }

    fn data_page(
        &self,
        reader: &Reader<'_>,
        (from, to): (&OwnedUserId, &OwnedUserId),
        after: Seq,
    ) -> Result<DataPage, ReadError> {
        let (mut page, mut size_bytes) = (DataPage { entries: Vec::new(), next: None }, 0);
        let applied = reader.applied()?;
        for row in reader.account_data_changes(from.as_str(), after.min(applied), applied)? {
            // The entries of one record share a position, so they share a page.
            if size_bytes >= PAGE_BYTES && page.next != Some(row.seq) {
                break;
            }
            page.next = Some(row.seq);
            size_bytes += row.room.len() + row.kind.len() + row.content.get().len() + 32;
            if is_portable(&row.kind) && (row.room.is_empty() || self.may_hold(reader, to, &row.room)?) {
                page.entries.push(DataEntry {
                    room: RoomId::parse(row.room).ok(),
                    kind: row.kind,
                    content: row.content,
                });
            }
        }
        Ok(page)
    }

    fn keys_page(
        &self,
        reader: &Reader<'_>,
        (from, to): (&OwnedUserId, &OwnedUserId),
        cursor: Option<KeysCursor>,
    ) -> Result<KeysPage, ReadError> {
        let mut page = KeysPage::default();
        let Some(backup) = reader.backup(from.as_str(), None)? else { return Ok(page) };
        let (version, cursor) = (backup.version, cursor.filter(|cursor| cursor.version == backup.version));
        if cursor.is_none() {
            let storage = raw(&backup_storage(reader, from)?)?;
            page.head =
                Some(BackupHead { algorithm: backup.algorithm, auth_data: backup.auth_data, storage });
        }
        let after =
            cursor.as_ref().map_or(("", ""), |cursor| (cursor.room.as_str(), cursor.session.as_str()));
        let (mut size_bytes, mut is_allowed) = (0, false);
        for key in reader.backup_sessions_after(from.as_str(), version, None, after, KEYS_PER_PAGE)? {
            if size_bytes >= PAGE_BYTES {
                break;
            }
            if page.next.as_ref().is_none_or(|last| last.room != key.room) {
                is_allowed = self.may_hold(reader, to, &key.room)?;
            }
            page.next = Some(KeysCursor { version, room: key.room.clone(), session: key.session.clone() });
            if is_allowed {
                size_bytes += key.data.get().len();
                page.sessions.push((key.room, key.session, key.data));
            }
        }
        Ok(page)
    }
}
