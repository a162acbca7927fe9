//! `GET …/io.alphorn.recovery/officers`: returns whether history recovery is enabled, and who the recovery officers
//! are. Any user can read it.

use alphorn_engine::{ReadError, recovery_policy};
use alphorn_http::{App, JsonResponse, NonGuestClient, Result};
use alphorn_store::Reader;
use axum::extract::State;
use serde::Serialize;

#[derive(Serialize)]
struct Response {
    enabled: bool,
    /// Whether users cannot decline.
    required: bool,
    officers: Vec<Officer>,
}

#[derive(Serialize)]
struct Officer {
    user_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    display_name: Option<String>,
    /// The published key. Clients check its signature.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
}

pub(crate) async fn get(State(app): State<App>, _: NonGuestClient) -> Result {
    JsonResponse::from_value(&app.engine().read(read).await?)
}

fn read(reader: &Reader<'_>) -> std::result::Result<Response, ReadError> {
    let policy = recovery_policy(reader)?;
    let mut officers = Vec::new();
    for user_id in &policy.officers {
        let name = reader.profile_field(user_id, "displayname")?;
        officers.push(Officer {
            display_name: name.and_then(|name| serde_json::from_str(name.get()).ok()),
            key: reader.officer_key(user_id)?,
            user_id: user_id.clone(),
        });
    }
    Ok(Response { enabled: policy.is_on(), required: policy.required, officers })
}
