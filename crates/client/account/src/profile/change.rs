//! `PUT` and `DELETE /_matrix/client/v3/profile/{userId}/{keyName}`. A new display name or avatar is sent to the user's
//! rooms afterwards, in the background. Specification: "Profiles".

use alphorn_engine::budget::Subject;
use alphorn_http::{App, Client, JsonBody, Path, Result, empty_object};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedUserId, RawJson, Refusal,
    fact::AccountFact,
    ids::ID_BYTES_MAX,
    phone::{self, PhoneError},
    work_profile::{EXTENSION, PHONE},
};
use axum::extract::State;
use serde_json::{Map, Value};

/// The maximum size of a profile in bytes.
const PROFILE_BYTES_MAX: usize = 65_536;

/// The maximum length of a display name in characters.
const NAME_CHARS_MAX: usize = 256;

/// The maximum length of an avatar URL in bytes.
const AVATAR_BYTES_MAX: usize = 1_000;

/// Returns true if a key is specified or namespaced. Specification: appendices, "Common Namespaced Identifier Grammar".
fn is_key(key: &str) -> bool {
    let is_allowed = |character: char| {
        character.is_ascii_lowercase() || character.is_ascii_digit() || "_-.".contains(character)
    };
    matches!(key, "displayname" | "avatar_url")
        || (key.starts_with(|character: char| character.is_ascii_lowercase())
            && key.contains('.')
            && key.chars().all(is_allowed))
}

fn check(client: &Client, user: &OwnedUserId, key: &str) -> Result<()> {
    client.require_user(user.as_str())?;
    client.require_not_suspended()?;
    if key != "displayname" {
        client.require_not_guest()?;
    }
    if key.len() > ID_BYTES_MAX {
        return Err(Refusal::new(ErrorCode::KeyTooLarge, "the key exceeds 255 bytes").into());
    }
    if key.starts_with(crate::moved::MOVED_TO) {
        return Err(Refusal::forbidden("only the server sets this field").into());
    }
    if !is_key(key) {
        let message = "the key must be `displayname`, `avatar_url` or a namespaced identifier";
        return Err(Refusal::invalid_param(message).into());
    }
    Ok(())
}

/// Checks a value. `None`: the field is removed.
fn check_value(key: &str, value: Value, country_code: Option<u16>) -> Result<Option<Value>> {
    let (length, max) = match (key, &value) {
        // Clients remove a display name or avatar by setting an empty string.
        ("displayname" | "avatar_url", Value::Null) => return Ok(None),
        ("displayname" | "avatar_url", Value::String(text)) if text.is_empty() => return Ok(None),
        ("displayname", Value::String(name)) => (name.chars().count(), NAME_CHARS_MAX),
        ("avatar_url", Value::String(url)) => (url.len(), AVATAR_BYTES_MAX),
        ("displayname" | "avatar_url" | "m.tz", other) if !other.is_string() => {
            return Err(Refusal::bad_json(format!("`{key}` must be a string")).into());
        }
        (PHONE | EXTENSION, Value::String(text)) if !text.trim().is_empty() => {
            let refuse = |error: PhoneError| {
                Refusal::invalid_param(error.to_string()).with("io.alphorn.reason", "invalid_phone")
            };
            return Ok(Some(phone::for_profile(text, country_code).map_err(refuse)?.into()));
        }
        _ => (0, 0),
    };
    if length > max {
        return Err(Refusal::invalid_param(format!("`{key}` is longer than {max}")).into());
    }
    Ok(Some(value))
}

pub(super) async fn put(
    State(app): State<App>,
    client: Client,
    Path((user, key)): Path<(OwnedUserId, String)>,
    JsonBody(mut body): JsonBody<Map<String, Value>>,
) -> Result {
    check(&client, &user, &key)?;
    let value = body.remove(&key).ok_or_else(|| Refusal::missing_param(format!("missing field `{key}`")))?;
    check_limit(&app, &client, &key)?;
    let value = check_value(&key, value, app.country_code())?.map(|value| RawJson::of(&value)).transpose();
    let value = value.map_err(|_| Refusal::bad_json("the value cannot be stored"))?;
    change(&app, &user, key, value).await
}

pub(super) async fn delete(
    State(app): State<App>,
    client: Client,
    Path((user, key)): Path<(OwnedUserId, String)>,
) -> Result {
    check(&client, &user, &key)?;
    check_limit(&app, &client, &key)?;
    change(&app, &user, key, None).await
}

/// Applies the limit for messages: a new display name or avatar sends an event to each of the user's rooms.
fn check_limit(app: &App, client: &Client, key: &str) -> Result<()> {
    if key == "displayname" || key == "avatar_url" {
        app.limits().check("message", Subject::User(client.user.to_string()))?;
    }
    Ok(())
}

async fn change(app: &App, user: &OwnedUserId, key: String, value: Option<RawJson>) -> Result {
    let name = user.to_string();
    app.engine()
        .decide(Aggregate::User(name.clone()), move |reader| {
            let profile = reader.profile(&name)?;
            let size = |key: &str, value: &RawJson| key.len() + value.get().len() + 6;
            let others: usize = profile
                .iter()
                .filter(|(existing, _)| *existing != key)
                .map(|(existing, value)| size(existing, value))
                .sum();
            if value.as_ref().is_some_and(|value| others + size(&key, value) > PROFILE_BYTES_MAX) {
                return Err(Refusal::new(ErrorCode::ProfileTooLarge, "the profile would be too large").into());
            }
            let before = profile.iter().find(|(existing, _)| *existing == key).map(|(_, value)| value.get());
            let is_unchanged = before == value.as_ref().map(|value| value.get());
            let fact = AccountFact::ProfileChanged { key: key.clone(), value: value.clone() };
            Ok((if is_unchanged { Vec::new() } else { vec![Fact::Account(fact)] }, ()))
        })
        .await?;
    empty_object()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_follow_the_grammar() {
        for good in ["displayname", "avatar_url", "m.tz", "org.example.field_1", "us.cloke.msc4175.tz"] {
            assert!(is_key(good), "{good}");
        }
        for bad in ["", "nick", "M.tz", ".tz", "1.tz", "m.tz!", "m.t z", "m.zürich"] {
            assert!(!is_key(bad), "{bad}");
        }
    }
}
