//! `POST /_matrix/media/v1/create`: reserves an `mxc:` URI for a later upload.
//! Specification: Client-Server API, "Content repository".

use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, JsonResponse, Result};
use alphorn_media::MediaId;
use alphorn_model::{Aggregate, ErrorCode, Fact, Refusal, fact::MediaFact};
use axum::extract::State;
use serde_json::json;

use crate::store_upload;

/// How long a reserved URI is valid without content.
const EXPIRES_MS: u64 = 24 * 60 * 60 * 1_000;
/// The maximum number of reserved URIs without content of one user.
const PENDING_MAX: u64 = 50;
/// When to retry if this number is reached. A URI may expire or be used at any time.
const RETRY_AFTER_MS: u64 = 60_000;

pub(crate) async fn create(State(app): State<App>, client: Client) -> Result {
    client.require_not_guest()?;
    client.require_not_suspended()?;
    app.limits().check("upload", Subject::User(client.user.to_string()))?;
    let id = MediaId::from_random(store_upload::random(&app));
    let (now, user) = (app.engine().now_ms(), client.user.clone());
    let expires_at = now + EXPIRES_MS;
    app.engine()
        .decide(Aggregate::Media(id.to_string()), move |reader| {
            if reader.media_pending(user.as_str(), now)? >= PENDING_MAX {
                let refusal =
                    Refusal::new(ErrorCode::LimitExceeded, "too many reserved URIs without content");
                return Err(refusal.with("retry_after_ms", RETRY_AFTER_MS).into());
            }
            let fact = MediaFact::Reserved { user: user.clone(), expires_at };
            Ok((vec![Fact::Media(fact)], ()))
        })
        .await?;
    JsonResponse::from_value(&json!({
        "content_uri": format!("mxc://{}/{id}", app.engine().server_name()),
        "unused_expires_at": expires_at,
    }))
}
