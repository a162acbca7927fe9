//! `POST /_matrix/client/v3/rooms/{roomId}/forget`. Specification: Client-Server API, "Leaving rooms".

use alphorn_http::{App, Client, OptionalJsonBody, Path, Result, empty_object};
use alphorn_model::fact::AccountFact;
use alphorn_model::{Aggregate, ErrorCode, Fact, OwnedRoomId, Refusal};
use alphorn_store::Membership;
use axum::extract::State;
use serde_json::{Map, Value};

use crate::resolve;

pub(super) async fn forget(
    State(app): State<App>,
    client: Client,
    Path(room): Path<OwnedRoomId>,
    OptionalJsonBody(_): OptionalJsonBody<Map<String, Value>>,
) -> Result {
    client.require_not_guest()?;
    let user = client.user.to_string();
    app.engine()
        .decide(Aggregate::User(user.clone()), move |reader| {
            let row = resolve::room(reader, &room)?;
            let member = reader.member(row.nid, &user)?.ok_or_else(resolve::room_not_found)?;
            match member.membership {
                Membership::Leave | Membership::Ban if member.forgotten => Ok((Vec::new(), ())),
                Membership::Leave | Membership::Ban => {
                    Ok((vec![Fact::Account(AccountFact::RoomForgotten { room: room.clone() })], ()))
                }
                _ => {
                    let message = "leave the room before forgetting it";
                    Err(Refusal::new(ErrorCode::Unknown, message).with_status(400).into())
                }
            }
        })
        .await?;
    empty_object()
}
