//! Turns a third-party invite into the invite of a user, when an identity server has signed who that is. Only the server of
//! the inviter can do so. Specification: Server-Server API, "Third-party invites".

mod queue;

use std::sync::Arc;

use alphorn_domain::MembershipChange;
use alphorn_engine::{
    Engine, ReadError, RoomCommand, budget::Subject, member_details, token_hash, view::EventHead,
};
use alphorn_http::{
    App, JsonBody, Path, PeerAddr, Result, empty_object,
    federation::{FederationError, FederationRequest, SignedRequest, encode_component},
};
use alphorn_model::{
    Aggregate, ErrorCode, Fact, OwnedRoomId, OwnedUserId, Refusal, TimestampMs, UserId, fact::SignInFact,
};
use alphorn_store::{Membership, Reader};
use axum::{Extension, extract::State};
use base64::{Engine as _, engine::general_purpose::STANDARD_NO_PAD};
use ed25519_dalek::{Signature, VerifyingKey};
use ruma_common::CanonicalJsonValue;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{room, settings::Threepids};

pub use queue::forward_queued_invites;

/// Most invites in one notification, and most keys and signatures that are tried.
const INVITES_MAX: usize = 100;
const KEYS_MAX: usize = 5;
const SIGNATURES_MAX: usize = 4;

const SIGNED_BYTES_MAX: usize = 4_096;

/// A time that never comes.
const NEVER: TimestampMs = (1 << 53) - 1;

/// The claim that a third-party invite is meant for a user.
#[derive(Clone, Deserialize, Serialize)]
struct Claim {
    room_id: OwnedRoomId,
    sender: OwnedUserId,
    mxid: OwnedUserId,
    signed: Value,
}

fn invalid() -> Refusal {
    Refusal::forbidden("the third-party invite is unknown or no longer valid")
}

/// Decodes both alphabets of base64, with or without padding.
fn decode<const N: usize>(text: &str) -> Option<[u8; N]> {
    STANDARD_NO_PAD
        .decode(text.trim_end_matches('=').replace('-', "+").replace('_', "/"))
        .ok()?
        .try_into()
        .ok()
}

/// Returns the key of an invite with which an object is signed, and the URL at which it is checked.
fn signing_key<'a>(invite: &'a Value, signed: &Value) -> Option<(&'a str, &'a str)> {
    let mut object = signed.as_object()?.clone();
    let signatures = object.remove("signatures")?;
    object.remove("unsigned");
    let message = CanonicalJsonValue::try_from(Value::Object(object)).ok()?.to_string();
    let signatures =
        signatures.as_object()?.values().filter_map(Value::as_object).flat_map(|keys| keys.values());
    let signatures = signatures.take(SIGNATURES_MAX).filter_map(|signature| decode(signature.as_str()?));
    let signatures: Vec<_> = signatures.map(|bytes| Signature::from_bytes(&bytes)).collect();
    let keys = std::iter::once(invite).chain(invite["public_keys"].as_array().into_iter().flatten());
    keys.take(KEYS_MAX).find_map(|entry| {
        let (text, url) = (entry["public_key"].as_str()?, entry["key_validity_url"].as_str()?);
        let key = VerifyingKey::from_bytes(&decode(text)?).ok()?;
        signatures
            .iter()
            .any(|signature| key.verify_strict(message.as_bytes(), signature).is_ok())
            .then_some((text, url))
    })
}

impl Claim {
    fn is_well_formed(&self) -> bool {
        self.signed["mxid"] == self.mxid.as_str() && self.signed.to_string().len() <= SIGNED_BYTES_MAX
    }

    /// Returns the content of the third-party invite; `None` if the user is invited or in the room already.
    fn open_invite(&self, reader: &Reader<'_>) -> Result<Option<Value>, ReadError> {
        let row = reader.room(self.room_id.as_str())?.ok_or_else(invalid)?;
        let token = self.signed["token"].as_str().ok_or_else(invalid)?;
        let event = reader.state_event(row.nid, room::INVITE, token)?.ok_or_else(invalid)?;
        let content = room::content(&event)?;
        if EventHead::parse(&event)?.sender != self.sender.as_str()
            || signing_key(&content, &self.signed).is_none()
        {
            return Err(invalid().into());
        }
        match reader.member(row.nid, self.mxid.as_str())?.map(|member| (member.membership, member.position)) {
            Some((Membership::Invite | Membership::Join, _)) => Ok(None),
            // A signature does not expire, and must not undo a later removal.
            Some((Membership::Leave | Membership::Ban, position)) if position > event.position => {
                Err(invalid().into())
            }
            _ => {
                room::check_former_inviter(reader, &row, &self.room_id, &self.sender).map(|()| Some(content))
            }
        }
    }

    /// Gives the invite to the first user who claims it. Its e-mail contains a key that can sign for any user.
    async fn reserve(&self, engine: &Engine) -> Result<()> {
        let key = token_hash(&json!(["third-party invite", self.room_id, self.signed["token"]]).to_string());
        let (claimant, now) = (token_hash(&format!("{key} {}", self.mxid)), engine.now_ms());
        let decided = engine.decide(Aggregate::Server, move |reader| {
            let fact = SignInFact::RequestDecided {
                key: key.clone(),
                decision: claimant.clone(),
                expires_at: NEVER,
            };
            match reader.request_decision(&key, now)? {
                None => Ok((vec![Fact::SignIn(fact)], ())),
                Some(first) if first == claimant => Ok((Vec::new(), ())),
                Some(_) => Err(invalid().into()),
            }
        });
        Ok(decided.await?)
    }
}

impl Threepids {
    fn check_enabled(&self) -> Result<()> {
        if self.settings.identity_servers.is_empty() {
            return Err(Refusal::new(
                ErrorCode::ThreepidDenied,
                "third-party invites are not enabled on this server",
            )
            .into());
        }
        Ok(())
    }

    /// Invites the user, here or through the server of the inviter.
    async fn exchange(&self, app: &App, claim: Claim) -> Result<()> {
        if !claim.is_well_formed() {
            return Err(invalid().into());
        }
        let engine = app.engine();
        if claim.sender.server_name() != engine.server_name().as_str() {
            return forward(app, &claim).await;
        }
        engine.read_barrier().await?;
        let own = claim.clone();
        let read = engine.read(move |reader| {
            let is_active = reader
                .account(own.sender.as_str())?
                .is_some_and(|it| !it.locked && !it.suspended && !it.deactivated);
            let invite = own.open_invite(reader)?;
            if invite.is_some() && !is_active {
                return Err(invalid().into());
            }
            Ok((invite, member_details(reader, own.mxid.as_str())?))
        });
        let (Some(invite), mut details) = read.await? else { return Ok(()) };
        let (key, url) = signing_key(&invite, &claim.signed).ok_or_else(invalid)?;
        app.limits().check("invite key", Subject::User(format!("{} {}", claim.room_id, claim.mxid)))?;
        if !self.is_key_valid(url, key).await? {
            return Err(invalid().into());
        }
        claim.reserve(engine).await?;
        details.is_third_party_invite_checked = true;
        let name = invite["display_name"].as_str().unwrap_or_default();
        details
            .extra
            .insert("third_party_invite".to_owned(), json!({ "display_name": name, "signed": claim.signed }));
        let change = MembershipChange::Invite { sender: claim.sender, target: claim.mxid, details };
        engine.room(&claim.room_id).execute(RoomCommand::Membership(change)).await?;
        Ok(())
    }

    /// See [`alphorn_http::ThirdParties::redeem`].
    pub(crate) async fn exchange_for_join(
        &self,
        app: &App,
        user: &OwnedUserId,
        room: &OwnedRoomId,
        signed: Value,
    ) -> Result<()> {
        self.check_enabled()?;
        let sender = signed["sender"].as_str().and_then(|sender| UserId::parse(sender).ok());
        let sender =
            sender.ok_or_else(|| Refusal::invalid_param("`third_party_signed` names no valid `sender`"))?;
        app.limits().check("identity server", Subject::User(user.to_string()))?;
        self.exchange(app, Claim { room_id: room.clone(), sender, mxid: user.clone(), signed }).await
    }
}

async fn forward(app: &App, claim: &Claim) -> Result<()> {
    let server = claim.sender.server_name();
    let federation = app.federation().ok_or_else(|| FederationError::NotAllowed(server.to_owned()))?;
    app.limits().check_caller("remote query")?;
    let event = json!({
        "type": "m.room.member", "room_id": claim.room_id, "sender": claim.sender, "state_key": claim.mxid,
        "content": { "membership": "invite", "third_party_invite": { "display_name": "", "signed": claim.signed } },
    });
    let path =
        format!("/_matrix/federation/v1/exchange_third_party_invite/{}", encode_component(&claim.room_id));
    let request =
        FederationRequest { response_bytes_max: SIGNED_BYTES_MAX, ..FederationRequest::put(path, &event) };
    federation.fetch_bytes(server, request).await?;
    Ok(())
}

#[derive(Deserialize)]
pub(crate) struct Notification {
    #[serde(default)]
    invites: Vec<Claim>,
}

/// `PUT /_matrix/federation/v1/3pid/onbind`. Anybody can send this; only the signature in each invite counts.
pub(crate) async fn on_bind(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    peer: PeerAddr,
    JsonBody(notification): JsonBody<Notification>,
) -> Result {
    service.check_enabled()?;
    if notification.invites.len() > INVITES_MAX {
        return Err(Refusal::invalid_param(format!("`invites` has more than {INVITES_MAX} entries")).into());
    }
    let mut is_complete = true;
    for claim in notification.invites {
        app.limits().check("bound invite", Subject::address(peer.ip()))?;
        if claim.mxid.server_name() != app.engine().server_name().as_str() {
            return Err(Refusal::invalid_param("`mxid` is not a user of this server").into());
        }
        let user = claim.mxid.to_string();
        let account = app.engine().read(move |reader| Ok(reader.account(&user)?)).await?;
        if account.is_none_or(|account| account.deactivated) {
            is_complete = false;
            continue;
        }
        if queue::add(&app, &claim).await? {
            continue;
        }
        // A refusal is final, and must not keep the other invites from being delivered.
        if let Err(error) = service.exchange(&app, claim).await {
            if matches!(error.0.status.unwrap_or_else(|| error.0.code.status()), 429 | 500..) {
                return Err(error);
            }
            is_complete = false;
        }
    }
    if is_complete { empty_object() } else { Err(invalid().into()) }
}

/// `PUT /_matrix/federation/v1/exchange_third_party_invite/{roomId}`.
pub(crate) async fn for_server(
    State(app): State<App>,
    Extension(service): Extension<Arc<Threepids>>,
    Path(room_id): Path<OwnedRoomId>,
    request: SignedRequest,
) -> Result {
    #[derive(Deserialize)]
    struct Event {
        sender: OwnedUserId,
        state_key: OwnedUserId,
        content: Value,
    }
    service.check_enabled()?;
    app.limits().check("bound invite", Subject::User(request.origin.to_string()))?;
    let event: Event = request.json(&app).await?;
    if event.sender.server_name() != app.engine().server_name().as_str()
        || event.state_key.server_name() != request.origin.as_str()
    {
        return Err(Refusal::forbidden(
            "the inviter must be a user of this server, and the invitee one of yours",
        )
        .into());
    }
    let signed = event.content["third_party_invite"]["signed"].clone();
    service.exchange(&app, Claim { room_id, sender: event.sender, mxid: event.state_key, signed }).await?;
    empty_object()
}
