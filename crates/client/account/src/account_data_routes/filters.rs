//! `POST /_matrix/client/v3/user/{userId}/filter` and `GET .../filter/{filterId}`.
//! Specification: "Filtering".

use alphorn_engine::token_hash;
use alphorn_http::{App, Client, JsonBody, JsonResponse, Path, Result, filter::Filter};
use alphorn_model::{Aggregate, ErrorCode, Fact, RawJson, Refusal, fact::AccountFact};
use axum::extract::State;
use serde_json::{Value, json};

/// The maximum number of filters of one user.
const FILTERS_MAX: u64 = 1_000;

/// The maximum size of a filter in bytes.
const FILTER_BYTES_MAX: usize = 65_536;

/// The length of a filter id.
const ID_CHARS: usize = 22;

/// Stores a filter. Its id is a hash of its content, so that the same filter is stored once.
pub(super) async fn post(
    State(app): State<App>,
    client: Client,
    Path(user): Path<String>,
    JsonBody(definition): JsonBody<RawJson>,
) -> Result {
    client.require_user(&user)?;
    if definition.get().len() > FILTER_BYTES_MAX {
        let message = format!("the filter exceeds {FILTER_BYTES_MAX} bytes");
        return Err(Refusal::new(ErrorCode::TooLarge, message).into());
    }
    let is_object = serde_json::from_str::<Value>(definition.get()).is_ok_and(|value| value.is_object());
    if !is_object {
        return Err(Refusal::bad_json("the filter must be an object").into());
    }
    Filter::parse(definition.get())?;
    let filter: String = token_hash(definition.get()).chars().take(ID_CHARS).collect();
    let filter_id = filter.clone();
    app.engine()
        .decide(Aggregate::User(user.clone()), move |reader| {
            if reader.filter(&user, &filter_id)?.is_some() {
                return Ok((Vec::new(), ()));
            }
            if reader.filters_count(&user, FILTERS_MAX)? >= FILTERS_MAX {
                let message = "too many filters";
                return Err(Refusal::new(ErrorCode::ResourceLimitExceeded, message).into());
            }
            let fact =
                AccountFact::FilterStored { filter: filter_id.clone(), definition: definition.clone() };
            Ok((vec![Fact::Account(fact)], ()))
        })
        .await?;
    JsonResponse::from_value(&json!({ "filter_id": filter }))
}

/// Returns a stored filter.
pub(super) async fn get(
    State(app): State<App>,
    client: Client,
    Path((user, filter)): Path<(String, String)>,
) -> Result {
    client.require_user(&user)?;
    let stored = app.engine().read(move |reader| Ok(reader.filter(&user, &filter)?)).await?;
    let stored = stored.ok_or_else(|| Refusal::not_found("filter not found"))?;
    JsonResponse::from_value(&stored)
}
