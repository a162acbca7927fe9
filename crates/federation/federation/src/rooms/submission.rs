//! Events of this server that need more than its own signature: invites of remote users, events in rooms with a policy
//! server, and changes of residency. Specification: Server-Server API, "Inviting to a room", "Policy Servers".

use alphorn_domain::{
    NewEvent,
    graph::{UnverifiedEvent, VerifiedEvent},
    server_access::{RESIDENCY, SERVER_ACL, residency_labels},
};
use alphorn_engine::{
    ReadError, RoomCommand,
    graph::{ServerView, Verdict},
};
use alphorn_http::federation::{FederationError, FederationRequest, KeyQuery};
use alphorn_model::{
    ErrorCode, OwnedEventId, OwnedRoomId, OwnedServerName, RawJson, Refusal, UserId,
    fact::{EventFact, Transaction},
};
use alphorn_store::Reader;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::rooms::{
    Shared,
    fetch::{FetchError, Peer},
    residency_audit::Attempt,
    room::{Room, StoredRoom},
    verification::{RawEvent, refusal_for},
};

/// The policy server that a room uses.
pub(crate) struct Policy {
    server: OwnedServerName,
    content: RawJson,
}

impl Policy {
    /// Returns the policy server of a room, if it has one that is in the room.
    pub(crate) fn read(reader: &Reader<'_>, stored: &StoredRoom) -> Result<Option<Self>, ReadError> {
        let event = reader.state_event(stored.nid, "m.room.policy", "")?;
        let event =
            event.and_then(|event| VerifiedEvent::trusted(event.event_id, &stored.room.id, event.pdu).ok());
        let policy = event.and_then(|event| {
            Some(Self { server: event.pdu.policy_server()?, content: event.pdu.content.clone() })
        });
        match policy {
            Some(policy) if reader.is_server_in_room(stored.nid, policy.server.as_str())? => Ok(Some(policy)),
            _ => Ok(None),
        }
    }
}

impl Shared {
    pub(crate) async fn submit_own_event(
        &self,
        id: OwnedRoomId,
        fact: EventFact,
    ) -> Result<OwnedEventId, Refusal> {
        let stored =
            self.read_room(&id, |_, _, stored| Ok(stored)).await?.ok_or_else(|| Refusal::internal())?;
        let event = VerifiedEvent::trusted(fact.event_id, &id, fact.pdu).map_err(refusal_for)?;
        let residency: Option<Value> = event
            .pdu
            .is_state(RESIDENCY, "")
            .then(|| serde_json::from_str(event.pdu.content.get()).unwrap_or_default());
        self.check_own_labels(residency.iter().flat_map(residency_labels))?;
        let sender = event.pdu.sender.clone();
        if residency.is_some() {
            let levels = self.engine().room(&id).power_levels().await?;
            if !levels.of_user(&sender).reaches(levels.required_level(SERVER_ACL, true)) {
                return Err(Refusal::forbidden(
                    "changing the residency requires the power level for the server ACL",
                ));
            }
        }
        let mut event = self.with_policy_signature(&stored.room, event).await?;
        let invitee = event.pdu.state_key.as_deref().filter(|_| event.pdu.membership() == Some("invite"));
        if let Some(invitee) = invitee.and_then(|user| UserId::parse(user).ok())
            && invitee.server_name() != self.engine().server_name()
        {
            event = Peer { shared: self, room: &stored.room, server: invitee.server_name() }
                .invite(event)
                .await?;
        }
        let event_id = self.submit_event(&stored.room, event, fact.transaction).await?;
        if let Some(residency) = residency {
            let acl = NewEvent::new(sender, SERVER_ACL, Some(String::new()), self.acl_for(&residency)?);
            if let Err(error) = Box::pin(self.engine().room(&id).execute(RoomCommand::Event(acl))).await {
                tracing::warn!(room = %id, %error, "could not write the server ACL for the residency of a room");
            }
        }
        Ok(event_id)
    }

    /// Places an event that this server distributes, or refuses it.
    pub(crate) async fn submit_event(
        &self,
        room: &Room,
        event: VerifiedEvent,
        transaction: Option<Transaction>,
    ) -> Result<OwnedEventId, Refusal> {
        match self.engine().graph(&room.id).submit(event, transaction).await? {
            (Verdict::Accepted, event_id) => Ok(event_id),
            (Verdict::Rejected(reason) | Verdict::SoftFailed(reason), _) => Err(Refusal::forbidden(reason)),
            _ => Err(Refusal::invalid_param("the event refers to events that this server does not have")),
        }
    }

    /// Refuses a residency that this site does not meet.
    pub(crate) fn check_own_labels<'l>(
        &self,
        mut labels: impl Iterator<Item = &'l str>,
    ) -> Result<(), Refusal> {
        let Some(missing) = labels.find(|label| !self.federation.labels().iter().any(|own| own == label))
        else {
            return Ok(());
        };
        let message =
            format!("only sites with the label '{missing}' can hold this room, and this site lacks it");
        Err(Refusal::forbidden(message).with("io.alphorn.missing_label", missing))
    }

    /// Returns the server ACL with which other software enforces a residency.
    fn acl_for(&self, residency: &Value) -> Result<RawJson, Refusal> {
        let is_fit = |labels: &[String]| {
            residency_labels(residency).all(|needed| labels.iter().any(|label| label == needed))
        };
        let sites =
            self.federation.sites().iter().filter(|site| is_fit(&site.labels)).map(|site| site.server.host());
        let allow: Vec<_> = match residency_labels(residency).next() {
            Some(_) => sites.chain([self.engine().server_name().host()]).collect(),
            None => vec!["*"],
        };
        RawJson::of(&json!({ "allow": allow })).map_err(|error| Refusal::caused_by(&error))
    }

    /// See [`Policy::read`].
    pub(crate) async fn policy(&self, room: &Room) -> Result<Option<Policy>, Refusal> {
        let read = self.read_room_short(&room.id, |reader, _, stored| {
            stored.map_or(Ok(None), |stored| Policy::read(reader, &stored))
        });
        read.await
    }

    /// Adds the signature of the room's policy server, if the event needs it.
    pub(crate) async fn with_policy_signature(
        &self,
        room: &Room,
        event: VerifiedEvent,
    ) -> Result<VerifiedEvent, Refusal> {
        match self.policy(room).await? {
            Some(policy) => self.ask_policy_server(room, &policy, &event).await,
            None => Ok(event),
        }
    }

    /// Returns an event with the signature of a policy server.
    pub(crate) async fn ask_policy_server(
        &self,
        room: &Room,
        policy: &Policy,
        event: &VerifiedEvent,
    ) -> Result<VerifiedEvent, Refusal> {
        if event.satisfies_policy(&policy.content, &room.rules) {
            return Ok(event.clone());
        }
        // The request contains the whole event.
        let server = policy.server.clone();
        let access = self.read_room_short(&room.id, move |reader, federation, stored| {
            federation.check_room_access(reader, stored.ok_or_else(|| Refusal::internal())?.nid, &server)
        });
        access.await.map_err(|refusal| match refusal.code {
            ErrorCode::Forbidden => Refusal::forbidden(format!(
                "nobody can write in this room while it excludes its policy server {}",
                policy.server
            )),
            _ => refusal,
        })?;
        let request = FederationRequest::post("/_matrix/policy/v1/sign".to_owned(), &*event.json);
        let signatures: RawJson =
            self.federation.fetch(&policy.server, request).await.map_err(|error| match error {
                FederationError::Unreachable(server, _) => {
                    let message = format!(
                        "nobody can write in this room while its policy server {server} cannot be reached"
                    );
                    Refusal::new(ErrorCode::Unknown, message)
                        .with_status(502)
                        .with("io.alphorn.reason", "policy_server_unreachable")
                }
                error => error.into_refusal(),
            })?;
        let signed = event.with_signatures(&policy.server, &signatures).ok();
        signed.filter(|signed| signed.satisfies_policy(&policy.content, &room.rules)).ok_or_else(|| {
            Refusal::forbidden("the policy server of this room refuses the event").with_status(400)
        })
    }
}

impl Peer<'_> {
    /// Sends an invite to the server of the invited user, and returns it with that server's signature.
    async fn invite(self, event: VerifiedEvent) -> Result<VerifiedEvent, Refusal> {
        #[derive(Deserialize)]
        struct Response {
            event: RawEvent,
        }
        let (server, sender) = (self.server.to_owned(), event.pdu.sender.clone());
        let read = self.shared.read_room(&self.room.id, move |reader, federation, stored| {
            let stored = stored.ok_or_else(|| Refusal::internal())?;
            federation.check_room_access(reader, stored.nid, &server)?;
            ServerView::open(reader, &stored.room.id, &server)?.description(Some(sender.as_str()))
        });
        let attempt = Attempt::Invite(&event.pdu.sender);
        let state = self.shared.audit_residency(attempt, (&self.room.id, self.server), read.await).await?;
        let body =
            json!({ "room_version": self.room.version, "event": *event.json, "invite_room_state": state });
        let response: Response =
            match self.request(FederationRequest::put(self.event_path("v2/invite", &event), &body)).await {
                Err(FetchError::Remote(error))
                    if error.is_unsupported() && self.room.rules.event_format.require_event_id =>
                {
                    let mut body = json!(*event.json);
                    body["unsigned"] = json!({ "invite_room_state": state });
                    self.request::<(u16, Response)>(FederationRequest::put(
                        self.event_path("v1/invite", &event),
                        &body,
                    ))
                    .await?
                    .1
                }
                response => response?,
            };
        let signed = self.add_signatures(&event, self.server, &response.event)?;
        self.check_signature(&signed).await?;
        Ok(signed)
    }

    /// Checks that the other server has signed an event.
    async fn check_signature(self, event: &VerifiedEvent) -> Result<(), Refusal> {
        let event =
            UnverifiedEvent::parse(&event.json, &self.room.id, &self.room.rules).map_err(refusal_for)?;
        let key_ids = event.key_ids(self.server);
        let query = KeyQuery {
            server: self.server,
            key_ids: &key_ids,
            valid_at: self.shared.engine().now_ms(),
            source: None,
        };
        let keys = self.shared.federation.verify_keys(query).await;
        match keys.iter().any(|(id, key)| event.is_signed_by(self.server, id, &key.key, &self.room.rules)) {
            true => Ok(()),
            false => {
                Err(FetchError::Incomplete("the server of the invited user has not signed the invite").into())
            }
        }
    }
}
