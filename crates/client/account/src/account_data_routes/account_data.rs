//! `GET` and `PUT /_matrix/client/v3/user/{userId}/account_data/{type}`, and the same for a room.
//! Specification: "Client Config".

use alphorn_engine::{IGNORED_MAX, call_list::CALL_LIST, check_may_destroy_keys};
use alphorn_http::{App, Client, JsonBody, JsonResponse, NonGuestClient, Path, Result, empty_object};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedRoomId, RawJson, Refusal, fact::AccountFact, ids::ID_BYTES_MAX,
};
use axum::extract::State;
use serde_json::{Map, Value, json};

/// The maximum number of account data entries of one user, in all rooms together.
const ENTRIES_MAX: u64 = 20_000;

/// Types that only the server changes, through other endpoints.
const RESERVED: [&str; 3] = ["m.fully_read", "m.push_rules", CALL_LIST];

/// The types with the locks of the web client, and with what they open.
const KEYRING_PREFIX: &str = "io.alphorn.keyring.";

const SECRET_STORAGE_PREFIXES: [&str; 3] = ["m.secret_storage.", "m.cross_signing.", "m.megolm_backup."];

/// `GET /user/{userId}/account_data/{type}`.
pub(super) async fn get(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((user, kind)): Path<(String, String)>,
) -> Result {
    client.require_user(&user)?;
    read(&app, &client, None, kind).await
}

/// `GET /user/{userId}/rooms/{roomId}/account_data/{type}`.
pub(super) async fn get_of_room(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((user, room, kind)): Path<(String, OwnedRoomId, String)>,
) -> Result {
    client.require_user(&user)?;
    read(&app, &client, Some(room), kind).await
}

async fn read(app: &App, client: &Client, room: Option<OwnedRoomId>, kind: String) -> Result {
    let user = client.user.clone();
    let engine = app.engine().clone();
    let content = app
        .engine()
        .read_short(move |reader| {
            let room_id = room.as_ref().map_or("", |room| room.as_str());
            let content = reader.account_datum(user.as_str(), room_id, &kind)?;
            if content.is_none() && room.is_none() && kind == "m.push_rules" {
                let (_, rules) = engine.unread().push_rules(reader, &user)?;
                return Ok(RawJson::of(&json!({ "global": &*rules })).ok());
            }
            Ok(content)
        })
        .await?;
    let content = content.ok_or_else(|| Refusal::not_found("account data not found"))?;
    JsonResponse::from_value(&content)
}

/// `PUT /user/{userId}/account_data/{type}`.
pub(super) async fn put(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((user, kind)): Path<(String, String)>,
    JsonBody(body): JsonBody<Value>,
) -> Result {
    client.require_user(&user)?;
    write(&app, &client, None, kind, body).await
}

/// `PUT /user/{userId}/rooms/{roomId}/account_data/{type}`.
pub(super) async fn put_of_room(
    State(app): State<App>,
    NonGuestClient(client): NonGuestClient,
    Path((user, room, kind)): Path<(String, OwnedRoomId, String)>,
    JsonBody(body): JsonBody<Value>,
) -> Result {
    client.require_user(&user)?;
    write(&app, &client, Some(room), kind, body).await
}

async fn write(app: &App, client: &Client, room: Option<OwnedRoomId>, kind: String, body: Value) -> Result {
    if RESERVED.contains(&kind.as_str()) || kind.starts_with(crate::moved::DATA_PREFIX) {
        let message = format!("{kind} cannot be set with this endpoint");
        return Err(Refusal::bad_json(message).with_status(405).into());
    }
    if kind.starts_with(KEYRING_PREFIX) {
        client.check_credentials_change(app.engine(), client.user.as_str()).await?;
    }
    if SECRET_STORAGE_PREFIXES.iter().any(|prefix| kind.starts_with(prefix)) {
        let client = client.clone();
        app.engine().read_short(move |reader| check_may_destroy_keys(reader, &client)).await?;
    }
    if kind.len() > ID_BYTES_MAX {
        return Err(Refusal::invalid_param("the type exceeds 255 bytes").into());
    }
    let Value::Object(content) = body else {
        return Err(Refusal::bad_json("account data must be an object").into());
    };
    let ignored_count = content.get("ignored_users").and_then(Value::as_object).map_or(0, Map::len);
    if kind == "m.ignored_user_list" && ignored_count > IGNORED_MAX {
        let message = format!("`ignored_users` has more than {IGNORED_MAX} entries");
        return Err(Refusal::new(ErrorCode::TooLarge, message).into());
    }
    let content = raw(&content)?;
    let name = client.user.to_string();
    app.engine()
        .decide(Aggregate::User(name.clone()), move |reader| {
            let room_id = room.as_ref().map_or("", |room| room.as_str());
            let exists = reader.account_datum(&name, room_id, &kind)?.is_some();
            if !exists && reader.account_data_count(&name, ENTRIES_MAX)? >= ENTRIES_MAX {
                return Err(quota_exceeded().into());
            }
            Ok((vec![fact(room.clone(), &kind, content.clone())], ()))
        })
        .await?;
    empty_object()
}

fn quota_exceeded() -> Refusal {
    Refusal::new(ErrorCode::ResourceLimitExceeded, "too many account data entries")
}

/// Serialises account data.
pub(super) fn raw(content: &Map<String, Value>) -> Result<RawJson> {
    RawJson::of(content).map_err(|_| Refusal::bad_json("the content cannot be stored").into())
}

/// Returns the fact that account data was set.
pub(super) fn fact(room: Option<OwnedRoomId>, kind: &str, content: RawJson) -> Fact {
    Fact::Account(AccountFact::AccountDataSet { room, kind: kind.to_owned(), content })
}
