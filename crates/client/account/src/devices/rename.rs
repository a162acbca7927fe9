//! `PUT /_matrix/client/v3/devices/{deviceId}`. Specification: "Device Management"; Application Service
//! API, "Device management".

use alphorn_http::{App, Client, JsonBody, JsonResponse, Path, Result};
use alphorn_model::{
    Aggregate, Fact, Refusal,
    fact::{AccountFact, KeysFact},
    ids::ID_BYTES_MAX,
};
use axum::extract::State;
use http::StatusCode;
use serde::Deserialize;

/// The maximum length of a device name in characters.
const NAME_CHARS_MAX: usize = 100;

#[derive(Deserialize)]
pub(super) struct Body {
    display_name: Option<String>,
}

/// Shortens the name that a client suggests for a new device. Signing in must not fail because of it.
pub(crate) fn shorten_name(name: &str) -> String {
    name.chars().take(NAME_CHARS_MAX).collect()
}

/// Refuses names that are too long.
fn check_name(name: Option<&str>) -> Result<()> {
    if name.is_some_and(|name| name.chars().count() > NAME_CHARS_MAX) {
        let message = format!("the device name exceeds {NAME_CHARS_MAX} characters");
        return Err(Refusal::invalid_param(message).into());
    }
    Ok(())
}

/// Renames a device. If it does not exist, application services create it with this request.
pub(super) async fn put(
    State(app): State<App>,
    client: Client,
    Path(device): Path<String>,
    JsonBody(body): JsonBody<Body>,
) -> Result<(StatusCode, JsonResponse)> {
    check_name(body.display_name.as_deref())?;
    if device.is_empty() || device.len() > ID_BYTES_MAX {
        return Err(Refusal::invalid_param("device id must be 1 to 255 bytes").into());
    }
    let (name, may_create) = (client.user.to_string(), client.appservice.is_some());
    let created = app
        .engine()
        .decide(Aggregate::User(name.clone()), move |reader| {
            let found = reader.device(&name, &device)?;
            let (device, display_name) = (device.clone(), body.display_name.clone());
            match found {
                Some(found) if display_name.is_none() || found.display_name == display_name => {
                    Ok((Vec::new(), false))
                }
                Some(_) => {
                    Ok((vec![Fact::Account(AccountFact::DeviceRenamed { device, display_name })], false))
                }
                None if may_create => {
                    let created = Fact::Account(AccountFact::DeviceCreated { device, display_name });
                    Ok((vec![created, Fact::Keys(KeysFact::DeviceListChanged {})], true))
                }
                None => Err(Refusal::not_found("device not found").into()),
            }
        })
        .await?;
    let status = if created { StatusCode::CREATED } else { StatusCode::OK };
    Ok((status, JsonResponse::new("{}".to_owned())))
}
