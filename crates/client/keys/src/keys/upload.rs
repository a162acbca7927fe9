//! `POST /_matrix/client/v3/keys/upload`: publishes the keys of a device.
//! Specification: Client-Server API, "End-to-End Encryption", "Key management API".

use alphorn_http::{App, Client, JsonBody, JsonResponse, Result};
use alphorn_model::{Aggregate, ErrorCode, Refusal};
use axum::extract::State;
use serde_json::json;

use super::KeyBundleBody;

pub(crate) async fn upload(
    State(app): State<App>,
    client: Client,
    JsonBody(body): JsonBody<KeyBundleBody>,
) -> Result {
    let (user, device) = (client.user.to_string(), client.device.clone());
    if device.is_empty() {
        return Err(Refusal::invalid_param("missing query parameter `device_id`").into());
    }
    let bundle = body.check(&user, &device)?;
    let counts = app
        .engine()
        .decide_short(Aggregate::User(user.clone()), move |reader| {
            // The session may have ended during the request. Keys without a device would be stored permanently.
            if reader.device(&user, &device)?.is_none() {
                return Err(Refusal::new(ErrorCode::UnknownToken, "the device was deleted").into());
            }
            bundle.facts(reader, &user, &device)
        })
        .await?;
    JsonResponse::from_value(&json!({ "one_time_key_counts": counts }))
}
