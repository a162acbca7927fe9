//! Rendezvous sessions, in which two devices exchange encrypted messages to sign in with a QR code. Specification:
//! MSC4108 as of 2024, which clients implement, and its successor MSC4388.

use std::time::{Duration, UNIX_EPOCH};

use alphorn_http::{App, Json, JsonBody, Path, RawBody, Result};
use alphorn_model::{ErrorCode, Refusal, TimestampMs};
use axum::{
    Router,
    response::{IntoResponse, Response},
    routing::{get, post},
};
use http::{StatusCode, header};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{context::Context, shared::SharedEntry};

const PLAIN: &str = "/_matrix/client/unstable/org.matrix.msc4108/rendezvous";
const JSON: &str = "/_matrix/client/unstable/io.element.msc4388/rendezvous";

const DATA_BYTES_MAX: usize = 4_096;
const LIFETIME_MS: TimestampMs = 5 * 60_000;

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(PLAIN, post(create_plain))
        .route(&format!("{PLAIN}/{{id}}"), get(get_plain).put(put_plain).delete(delete_plain))
        .route(JSON, get(discover).post(create_json))
        .route(&format!("{JSON}/{{id}}"), get(get_json).put(put_json).delete(delete_json))
}

fn key(context: &Context, id: &str) -> String {
    context.service.keyed_hash("rendezvous", &[id])
}

fn check_size(data: &str) -> Result<String> {
    if data.len() > DATA_BYTES_MAX {
        return Err(Refusal::new(ErrorCode::TooLarge, format!("more than {DATA_BYTES_MAX} bytes")).into());
    }
    Ok(data.to_owned())
}

fn create(context: &Context, data: &str) -> Result<(String, SharedEntry)> {
    context.limit("device request")?;
    let (id, expires_at) = (context.service.random_id(), context.engine().now_ms() + LIFETIME_MS);
    let entry =
        context.service.shared.create(key(context, &id), check_size(data)?, context.address, expires_at)?;
    Ok((id, entry))
}

async fn find(context: &Context, id: &str, version: u64) -> Result<SharedEntry> {
    // The server must not become a place to publish texts.
    if context.header("sec-fetch-mode") == Some("navigate") {
        return Err(Refusal::forbidden("this is not a page").into());
    }
    let entry = context.service.shared.get(&key(context, id), version).await;
    Ok(entry.ok_or_else(|| Refusal::not_found("unknown rendezvous session"))?)
}

/// Returns the session afterwards, and false if somebody else has written first.
async fn send(context: &Context, id: &str, version: u64, data: &str) -> Result<(SharedEntry, bool)> {
    context.limit("sign-in page")?;
    let (data, current) = (check_size(data)?, find(context, id, version).await?);
    let is_repeated = current.data.as_ref() == Some(&data);
    let replaced = context.service.shared.replace(&current.key, version, Some(data));
    Ok(replaced.map_or((current, is_repeated), |entry| (entry, true)))
}

async fn remove(context: &Context, id: &str) -> Result<()> {
    let entry = find(context, id, 1).await?;
    context.service.shared.replace(&entry.key, entry.version, None);
    Ok(())
}

/// Proxies that compress responses make tags weak.
fn parse_tag(tag: &str) -> u64 {
    tag.trim_start_matches("W/").trim_matches('"').parse().unwrap_or(0)
}

fn respond(status: StatusCode, entry: &SharedEntry, body: impl IntoResponse) -> Response {
    let date = |ms: TimestampMs| httpdate::fmt_http_date(UNIX_EPOCH + Duration::from_millis(ms));
    let headers = [
        (header::ETAG, format!("\"{}\"", entry.version)),
        (header::EXPIRES, date(entry.expires_at)),
        (header::LAST_MODIFIED, date(entry.changed_at)),
        (header::CACHE_CONTROL, "no-store, no-transform".to_owned()),
        (header::PRAGMA, "no-cache".to_owned()),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff".to_owned()),
    ];
    (status, headers, body).into_response()
}

fn plain_text<'a>(context: &Context, body: &'a [u8]) -> Result<&'a str> {
    let kind =
        context.header("content-type").ok_or_else(|| Refusal::missing_param("missing `Content-Type`"))?;
    let text = std::str::from_utf8(body).ok().filter(|_| kind.starts_with("text/plain"));
    Ok(text.ok_or_else(|| Refusal::invalid_param("the body must be `text/plain`"))?)
}

async fn create_plain(context: Context, RawBody(body): RawBody) -> Result<Response> {
    let (id, entry) = create(&context, plain_text(&context, &body)?)?;
    Ok(respond(
        StatusCode::CREATED,
        &entry,
        Json(json!({ "url": format!("{}{PLAIN}/{id}", context.origin) })),
    ))
}

async fn get_plain(context: Context, Path(id): Path<String>) -> Result<Response> {
    let known = context.header("if-none-match").map_or(0, parse_tag);
    let mut entry = find(&context, &id, known).await?;
    if entry.version <= known {
        entry.version = known;
        return Ok(respond(StatusCode::NOT_MODIFIED, &entry, ()));
    }
    let data = entry.data.take().unwrap_or_default();
    Ok(respond(StatusCode::OK, &entry, ([(header::CONTENT_TYPE, "text/plain")], data)))
}

async fn put_plain(context: Context, Path(id): Path<String>, RawBody(body): RawBody) -> Result<Response> {
    let tag = context.header("if-match").ok_or_else(|| Refusal::missing_param("missing `If-Match`"))?;
    let (entry, is_sent) = send(&context, &id, parse_tag(tag), plain_text(&context, &body)?).await?;
    if is_sent {
        return Ok(respond(StatusCode::ACCEPTED, &entry, ([(header::CONTENT_TYPE, "text/plain")], "")));
    }
    Ok(respond(StatusCode::PRECONDITION_FAILED, &entry, concurrent_write()))
}

async fn delete_plain(context: Context, Path(id): Path<String>) -> Result<StatusCode> {
    remove(&context, &id).await.map(|()| StatusCode::NO_CONTENT)
}

fn concurrent_write() -> Json<Value> {
    Json(json!({ "errcode": "M_CONCURRENT_WRITE", "error": "somebody else has written to this session" }))
}

#[derive(Deserialize)]
struct Payload {
    data: String,
    #[serde(default)]
    sequence_token: String,
}

fn describe(context: &Context, entry: &SharedEntry) -> Value {
    let expires_in_ms = entry.expires_at.saturating_sub(context.engine().now_ms());
    json!({ "sequence_token": entry.version.to_string(), "expires_in_ms": expires_in_ms })
}

async fn discover(_: Context) -> Json<Value> {
    Json(json!({ "create_available": true }))
}

async fn create_json(context: Context, JsonBody(body): JsonBody<Payload>) -> Result<Json<Value>> {
    let (id, entry) = create(&context, &body.data)?;
    let mut response = describe(&context, &entry);
    response["id"] = id.into();
    Ok(Json(response))
}

async fn get_json(context: Context, Path(id): Path<String>) -> Result<Json<Value>> {
    let entry = find(&context, &id, 1).await?;
    let mut response = describe(&context, &entry);
    response["data"] = entry.data.into();
    Ok(Json(response))
}

async fn put_json(
    context: Context,
    Path(id): Path<String>,
    JsonBody(body): JsonBody<Payload>,
) -> Result<Response> {
    let (entry, is_sent) = send(&context, &id, parse_tag(&body.sequence_token), &body.data).await?;
    Ok(match is_sent {
        true => Json(describe(&context, &entry)).into_response(),
        false => (StatusCode::CONFLICT, concurrent_write()).into_response(),
    })
}

async fn delete_json(context: Context, Path(id): Path<String>) -> Result<Json<Value>> {
    remove(&context, &id).await.map(|()| Json(json!({})))
}
