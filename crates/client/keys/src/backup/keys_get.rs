//! `GET /_matrix/client/v3/room_keys/keys`, `…/keys/{roomId}`, `…/keys/{roomId}/{sessionId}`: returns keys from a
//! backup. Specification: Client-Server API, "Server-side key backups".
//!
//! A backup can contain very many keys. They are streamed in pages and are never all in memory.

use alphorn_http::{App, Client, JsonResponse, Path, Query, Result};
use alphorn_model::Refusal;
use alphorn_store::BackupSession;
use axum::{
    body::Body,
    extract::State,
    response::{IntoResponse as _, Response},
};
use futures_util::{Stream, StreamExt as _, stream};
use http::{HeaderValue, header};

use super::BackupQuery;

/// The number of keys to read from the store at once.
const PAGE_SIZE: usize = 500;

pub(crate) async fn all(
    State(app): State<App>,
    client: Client,
    Query(query): Query<BackupQuery>,
) -> Result<Response> {
    respond(app, client, &query, None).await
}

pub(crate) async fn room(
    State(app): State<App>,
    client: Client,
    Path(room): Path<String>,
    Query(query): Query<BackupQuery>,
) -> Result<Response> {
    respond(app, client, &query, Some(room)).await
}

pub(crate) async fn session(
    State(app): State<App>,
    client: Client,
    Path((room, session)): Path<(String, String)>,
    Query(query): Query<BackupQuery>,
) -> Result {
    let (version, user) = (super::parse_version(&query.version)?, client.user.to_string());
    let data = app
        .engine()
        .read(move |reader| {
            super::require_keys(reader, &user, version)?;
            Ok(reader.backup_session(&user, version, &room, &session)?)
        })
        .await?;
    let data = data.ok_or_else(|| Refusal::not_found("key not found in the backup"))?;
    Ok(JsonResponse::new(data.get().to_owned()))
}

/// Reads the keys page by page.
struct Pages {
    app: App,
    user: String,
    version: u64,
    room: Option<String>,
    /// The last key that was read.
    last: (String, String),
}

impl Pages {
    async fn read(&mut self) -> std::result::Result<Vec<BackupSession>, Refusal> {
        let (user, version, room, last) =
            (self.user.clone(), self.version, self.room.clone(), self.last.clone());
        let page = self
            .app
            .engine()
            .read(move |reader| {
                super::require_keys(reader, &user, version)?;
                let after = (last.0.as_str(), last.1.as_str());
                Ok(reader.backup_sessions_after(&user, version, room.as_deref(), after, PAGE_SIZE)?)
            })
            .await?;
        if let Some(key) = page.last() {
            self.last = (key.room.clone(), key.session.clone());
        }
        Ok(page)
    }
}

async fn respond(app: App, client: Client, query: &BackupQuery, room: Option<String>) -> Result<Response> {
    let version = super::parse_version(&query.version)?;
    let mut writer = JsonWriter::new(room.is_none());
    let mut pages = Pages { app, user: client.user.to_string(), version, room, last: Default::default() };
    // The first page is read before the response starts, so that errors can still be returned.
    let first = pages.read().await?;
    let begin = writer.begin();
    let rest = stream_pages(pages, writer, first);
    let body = Body::from_stream(stream::once(async { Ok(begin) }).chain(rest));
    let kind = (header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    Ok(([kind], body).into_response())
}

/// Serialises the pages. If the store fails while they are sent, the response ends early and the client notices.
fn stream_pages(
    pages: Pages,
    writer: JsonWriter,
    first: Vec<BackupSession>,
) -> impl Stream<Item = std::result::Result<String, Refusal>> {
    let state = (pages, writer, Some(first));
    stream::try_unfold(state, |(mut pages, mut writer, page)| async move {
        let Some(page) = page else { return Ok(None) };
        let mut written = writer.page(&page)?;
        let next = if page.len() < PAGE_SIZE {
            written.push_str(writer.end());
            None
        } else {
            Some(pages.read().await?)
        };
        Ok(Some((written, (pages, writer, next))))
    })
}

/// Writes `{"rooms": {room: {"sessions": {session: data}}}}`, or without the rooms.
struct JsonWriter {
    by_room: bool,
    room: Option<String>,
    first: bool,
}

impl JsonWriter {
    const fn new(by_room: bool) -> Self {
        Self { by_room, room: None, first: true }
    }

    fn begin(&mut self) -> String {
        if self.by_room { r#"{"rooms":{"# } else { r#"{"sessions":{"# }.to_owned()
    }

    fn page(&mut self, keys: &[BackupSession]) -> std::result::Result<String, Refusal> {
        let quoted = |text: &str| serde_json::to_string(text).map_err(|error| Refusal::caused_by(&error));
        let mut out = String::new();
        for key in keys {
            if self.by_room && self.room.as_ref() != Some(&key.room) {
                if self.room.is_some() {
                    out.push_str("}},");
                }
                out.push_str(&quoted(&key.room)?);
                out.push_str(r#":{"sessions":{"#);
                self.room = Some(key.room.clone());
                self.first = true;
            }
            if !self.first {
                out.push(',');
            }
            self.first = false;
            out.push_str(&quoted(&key.session)?);
            out.push(':');
            out.push_str(key.data.get());
        }
        Ok(out)
    }

    const fn end(&self) -> &'static str {
        if self.room.is_some() { "}}}}" } else { "}}" }
    }
}

#[cfg(test)]
mod tests;
