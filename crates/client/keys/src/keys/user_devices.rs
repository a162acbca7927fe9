//! `GET /_matrix/federation/v1/user/devices/{userId}`: returns the whole device list of a user to another server.
//! Specification: Server-Server API, "Device Management".

use alphorn_engine::{FALLBACK_KEYS, PublicKeys, budget::Subject};
use alphorn_http::{App, JsonResponse, Path, Result, federation::Origin};
use alphorn_model::{OwnedUserId, Position, Refusal, ServerName};
use axum::extract::State;
use serde_json::Value;

use super::remote_lists::copies_fallback_keys;

pub(crate) async fn get(
    State(app): State<App>,
    Origin(origin): Origin,
    Path(user): Path<OwnedUserId>,
) -> Result {
    if user.server_name() != app.engine().server_name() {
        return Err(Refusal::invalid_param("the user belongs to another server").into());
    }
    charge_strangers(&app, &origin, vec![user.to_string()]).await?;
    let has_fallback_keys = copies_fallback_keys(&app, &origin);
    let response = app.engine().read(move |reader| {
        let user = user.as_str();
        let (keys, mut devices) = (PublicKeys::of(reader, user, user)?, Vec::new());
        for (device, _) in reader.all_device_keys(user)? {
            let Some(mut entry) = keys.device_for_servers(&device)? else { continue };
            if has_fallback_keys {
                entry.extend(keys.fallback_keys(&device)?.map(|keys| (FALLBACK_KEYS.to_owned(), keys)));
            }
            devices.push(entry);
        }
        let mut response = Value::from(keys.cross_signing_fields()?);
        response["user_id"] = user.into();
        response["stream_id"] = reader.device_stream_id(user)?.into();
        response["devices"] = devices.into();
        Ok(response)
    });
    JsonResponse::from_value(&response.await?)
}

/// Charges a server that is not a site for the users who share no room with it, so that it cannot try out account names.
pub(super) async fn charge_strangers(app: &App, origin: &ServerName, users: Vec<String>) -> Result<()> {
    if app.federation().is_some_and(|federation| federation.site(origin).is_some()) {
        return Ok(());
    }
    let server = origin.to_string();
    let strangers = app.engine().read(move |reader| {
        let mut strangers = 0_u32;
        for user in users {
            strangers +=
                u32::from(reader.rooms_shared_with_server(&user, &server, Position::END, 1)?.is_empty());
        }
        Ok(strangers)
    });
    match strangers.await? {
        0 => Ok(()),
        strangers => app.limits().check_amount(
            "query of server",
            &Subject::User(origin.to_string()),
            strangers.into(),
            1.0,
        ),
    }
}
