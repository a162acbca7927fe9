//! Generates a registration, for programs that do not generate their own.

use alphorn_http::{Admitted, Json, JsonBody, Result};
use alphorn_model::{Refusal, secret};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::admin::AdminRequest;
use crate::{
    registration::Registration,
    setup::{self, Origin},
};

const TOKEN_CHARS: usize = 64;
const ID_BYTES_MAX: usize = 32;

/// A service for which the server generates the registration.
#[derive(Deserialize, JsonSchema)]
pub(super) struct NewService {
    /// Lower-case letters, digits and hyphens. Its users start with `@_ID_`, and its aliases with `#_ID_`.
    id: String,
    /// The name that people see in rooms.
    name: String,
    /// Where the service receives transactions; null if it receives none.
    #[serde(default)]
    url: Option<String>,
}

/// A generated registration.
#[derive(Serialize, JsonSchema)]
pub(super) struct NewRegistration {
    /// The contents of the YAML file for the service.
    registration: String,
}

pub(super) async fn post(
    Admitted(request, ()): Admitted<AdminRequest>,
    JsonBody(body): JsonBody<NewService>,
) -> Result<Json<NewRegistration>> {
    let (engine, id) = (&request.registry.engine, body.id);
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    if !(1..=ID_BYTES_MAX).contains(&id.len()) || !id.bytes().all(is_allowed) {
        return Err(
            Refusal::invalid_param("`id` must have 1 to 32 lower-case letters, digits and hyphens").into()
        );
    }
    // Strings of JSON are valid in YAML.
    let token = || json!(secret::alphanumeric(engine.entropy(), TOKEN_CHARS));
    let server = regex::escape(engine.server_name().as_str());
    let namespace =
        |sigil: char| format!("\n    - regex: '^{sigil}_{id}_.*:{server}$'\n      exclusive: true");
    let yaml = format!(
        "id: \"{id}\"\nio.alphorn.name: {}\nurl: {}\nas_token: {}\nhs_token: {}\nsender_localpart: \"_{id}\"\n\
         rate_limited: false\nreceive_ephemeral: true\nnamespaces:\n  users:{}\n  aliases:{}\n",
        json!(body.name),
        json!(body.url),
        token(),
        token(),
        namespace('@'),
        namespace('#'),
    );
    let registration = Registration::parse(&yaml).map_err(Refusal::from)?;
    setup::register(engine, &request.admin, registration, Origin::Generated).await?;
    Ok(Json(NewRegistration { registration: yaml }))
}
