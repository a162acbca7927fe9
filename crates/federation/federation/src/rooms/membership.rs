//! Changes the membership of a local user through a server that is in the room. Specification: Server-Server API,
//! "Joining Rooms", "Knocking upon a room", "Leaving Rooms (Rejecting Invites)".

use std::time::Duration;

use alphorn_domain::{
    complete_template,
    graph::{UnverifiedEvent, VerifiedEvent},
};
use alphorn_engine::{RemoteMembership, view::EventHead};
use alphorn_http::federation::{FederationError, FederationRequest, encode_component};
use alphorn_model::{OwnedEventId, OwnedServerName, RawJson, Refusal, ServerName, UserId};
use alphorn_store::Membership;
use bytes::Bytes;
use ruma_common::CanonicalJsonObject;
use serde::Deserialize;
use serde_json::json;

use crate::rooms::{
    Shared, SharedRooms,
    endpoints::invite::strip_state,
    fetch::{FetchError, Peer},
    room::Room,
    verification::{RawEvent, refusal_for},
};

/// The room versions that this server supports.
const VERSIONS: std::ops::RangeInclusive<u32> = 1..=12;

/// How long a user waits for another server to learn that an invite is declined.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(5);

/// The pause between later attempts to tell it, and their number.
const LEAVE_PAUSE: Duration = Duration::from_secs(600);
const LEAVE_ATTEMPTS_MAX: usize = 144;

/// The response of `make_join`, `make_knock` and `make_leave`.
#[derive(Deserialize)]
struct Template {
    event: RawJson,
    room_version: Option<String>,
}

impl SharedRooms {
    pub(crate) async fn change_remote_membership(
        &self,
        request: RemoteMembership,
    ) -> Result<OwnedEventId, Refusal> {
        let servers = self.servers_for(&request).await?;
        if request.membership == Membership::Leave {
            return self.decline(request, servers).await;
        }
        let _turn = self.joins.lock(request.room.as_str()).await;
        Ok(self.ask_in_turn(&request, &servers).await?)
    }

    /// Returns the servers that may be in the room: those that the client names, the inviter's, and that of the room id.
    async fn servers_for(&self, request: &RemoteMembership) -> Result<Vec<OwnedServerName>, Refusal> {
        let user = request.user.clone();
        let read = self.read_room(&request.room, move |reader, _, stored| {
            let own = stored
                .map(|stored| reader.state_event(stored.nid, "m.room.member", user.as_str()))
                .transpose()?;
            let Some(own) = own.flatten() else { return Ok(Vec::new()) };
            let described = reader.received_stripped_state(own.position)?.unwrap_or_default();
            let events = [&own.pdu].into_iter().chain(&described);
            let heads = events.filter_map(|event| serde_json::from_str::<EventHead<'_>>(event.get()).ok());
            Ok(heads.filter_map(|head| UserId::parse(&*head.sender).ok()).collect())
        });
        let senders: Vec<_> = read.await?.iter().map(|sender| sender.server_name().to_owned()).collect();
        let named: Vec<_> = request
            .via
            .iter()
            .cloned()
            .chain(senders)
            .chain(request.room.server_name().map(ToOwned::to_owned))
            .collect();
        let servers = self.order_servers(request, named.clone()).await?;
        match named.iter().find(|server| *server != self.engine().server_name()) {
            Some(refused)
                if servers.is_empty()
                    && !self.federation.is_allowed(refused)
                    && request.membership != Membership::Leave =>
            {
                Err(FederationError::NotAllowed(refused.clone()).into_refusal())
            }
            _ => Ok(servers),
        }
    }

    /// The state that a join returns replaces the known one. So in a room that this server has left, those that were
    /// members then come first, and not whichever server a link names.
    async fn order_servers(
        &self,
        request: &RemoteMembership,
        named: Vec<OwnedServerName>,
    ) -> Result<Vec<OwnedServerName>, Refusal> {
        let members = self.servers_to_ask(&request.room, Vec::new()).await?;
        let mut servers = self.servers_to_ask(&request.room, named).await?;
        if self
            .read_room(&request.room, |_, _, stored| Ok(stored.is_some_and(|stored| stored.is_resident)))
            .await?
        {
            // A client that names only this server leaves the choice to it.
            let is_open = request.via.iter().all(|server| server == self.engine().server_name());
            servers.retain(|server| is_open || request.via.contains(server));
        } else {
            servers.extend(
                members.iter().filter(|member| !servers.contains(member)).cloned().collect::<Vec<_>>(),
            );
            servers.sort_by_key(|server| !members.contains(server) && !self.is_site(server));
        }
        Ok(servers)
    }

    /// Asks servers until one accepts or finally refuses the change.
    async fn ask_in_turn(
        &self,
        request: &RemoteMembership,
        servers: &[OwnedServerName],
    ) -> Result<OwnedEventId, FetchError> {
        let mut failure = None;
        for server in servers {
            match self.ask(request, server).await {
                Ok(event_id) => return Ok(event_id),
                Err(error) if is_final(&error) => return Err(error),
                Err(error) => {
                    tracing::info!(room = %request.room, %server, ?error, "a server could not change a membership");
                    // A response says more than a server that is down.
                    failure = failure.filter(FetchError::is_response).or(Some(error));
                }
            }
        }
        Err(failure
            .unwrap_or_else(|| Refusal::not_found("room not found: no server that is in it is known").into()))
    }

    async fn ask(&self, request: &RemoteMembership, server: &ServerName) -> Result<OwnedEventId, FetchError> {
        let (room, event) = self.make_event(request, server).await?;
        let peer = Peer { shared: self, room: &room, server };
        let stripped_state = match request.membership {
            Membership::Join => return Box::pin(peer.join(event)).await,
            Membership::Knock => peer.send_knock(&event).await?,
            _ => peer.send_membership("send_leave", &event).await.map(|_| Vec::new())?,
        };
        let event_id = event.pdu.event_id.clone();
        self.engine().graph(&room.id).set_unverified_membership(&room.version, event, stripped_state).await?;
        Ok(event_id)
    }

    /// Declines an invite or withdraws a knock. If no server responds, it is done here, and they are told later.
    async fn decline(
        &self,
        request: RemoteMembership,
        servers: Vec<OwnedServerName>,
    ) -> Result<OwnedEventId, Refusal> {
        let is_answered =
            match tokio::time::timeout(LEAVE_TIMEOUT, self.ask_in_turn(&request, &servers)).await {
                Ok(Ok(event_id)) => return Ok(event_id),
                Ok(Err(error)) => error.is_response(),
                Err(_) => false,
            };
        let event_id = self.decline_here(&request).await?;
        if !is_answered && !servers.is_empty() {
            let (rooms, declined) = (self.clone(), event_id.clone());
            tokio::spawn(async move { rooms.decline_later(&request, &servers, &declined).await });
        }
        Ok(event_id)
    }

    async fn decline_later(
        &self,
        request: &RemoteMembership,
        servers: &[OwnedServerName],
        declined: &OwnedEventId,
    ) {
        for server in servers.first().into_iter().cycle().take(LEAVE_ATTEMPTS_MAX) {
            let _timed_out = tokio::time::timeout(LEAVE_PAUSE, self.federation.next_contact(server)).await;
            // The user may have been invited again.
            if self.own_event(request).await.is_ok_and(|(_, own)| own != *declined) {
                return;
            }
            match self.ask_in_turn(request, servers).await {
                Err(error) if !error.is_response() => tokio::time::sleep(LEAVE_TIMEOUT).await,
                _ => return,
            }
        }
    }
}

/// Returns true if asking another server would not help.
fn is_final(error: &FetchError) -> bool {
    match error {
        FetchError::Remote(FederationError::Refused { errcode, status, .. }) => {
            *status == 403 || errcode == "M_INCOMPATIBLE_ROOM_VERSION"
        }
        FetchError::Local(_) => true,
        FetchError::Remote(_) | FetchError::Incomplete(_) => false,
    }
}

impl Shared {
    /// Asks a server for a template, and signs the event.
    async fn make_event(
        &self,
        request: &RemoteMembership,
        server: &ServerName,
    ) -> Result<(Room, VerifiedEvent), FetchError> {
        let versions: Vec<_> = VERSIONS.map(|version| format!("ver={version}")).collect();
        let query = if request.membership == Membership::Leave {
            String::new()
        } else {
            format!("?{}", versions.join("&"))
        };
        let (membership, room, user) =
            (request.membership.as_str(), encode_component(&request.room), encode_component(&request.user));
        let path = format!("/_matrix/federation/v1/make_{membership}/{room}/{user}{query}");
        let template: Template = self.federation.fetch(server, FederationRequest::get(path)).await?;
        let room = Room::new(request.room.clone(), template.room_version.as_deref().unwrap_or("1"))?;
        let invalid = |why: String| FederationError::InvalidResponse(server.to_owned(), why);
        let template =
            serde_json::from_str(template.event.get()).map_err(|error| invalid(error.to_string()))?;
        let event =
            self.sign_template(&room, request, template).map_err(|refusal| invalid(refusal.message))?;
        Ok((room, event))
    }

    fn sign_template(
        &self,
        room: &Room,
        request: &RemoteMembership,
        template: CanonicalJsonObject,
    ) -> Result<VerifiedEvent, Refusal> {
        let membership = (&*request.user, request.membership.as_str());
        let fact = complete_template(
            template,
            (&room.id, &room.rules),
            membership,
            request.details.clone(),
            &self.engine().context(),
        )?;
        UnverifiedEvent::parse(&fact.pdu, &room.id, &room.rules).map_err(refusal_for)?;
        VerifiedEvent::trusted(fact.event_id, &room.id, fact.pdu).map_err(refusal_for)
    }

    /// Returns the room and the user's membership event.
    async fn own_event(&self, request: &RemoteMembership) -> Result<(Room, OwnedEventId), Refusal> {
        let user = request.user.clone();
        let read = self.read_room(&request.room, move |reader, _, stored| {
            let not_invited = || Refusal::forbidden("you are not in this room");
            let stored = stored.ok_or_else(not_invited)?;
            let own =
                reader.state_event(stored.nid, "m.room.member", user.as_str())?.ok_or_else(not_invited)?;
            Ok((stored.room, own.event_id))
        });
        read.await
    }

    /// Stores a leave event that only this server knows.
    async fn decline_here(&self, request: &RemoteMembership) -> Result<OwnedEventId, Refusal> {
        let (room, own) = self.own_event(request).await?;
        let reference = if room.rules.event_format.require_event_id { json!([own, {}]) } else { json!(own) };
        let template = json!({ "auth_events": [], "prev_events": [reference], "depth": 0 });
        let event = self.sign_template(
            &room,
            request,
            serde_json::from_value(template).map_err(|error| Refusal::caused_by(&error))?,
        )?;
        let event_id = event.pdu.event_id.clone();
        self.engine().graph(&room.id).set_unverified_membership(&room.version, event, Vec::new()).await?;
        Ok(event_id)
    }
}

impl Peer<'_> {
    /// Returns the path of an endpoint that takes an event.
    pub(crate) fn event_path(self, endpoint: &str, event: &VerifiedEvent) -> String {
        format!("{}/{}", self.path(endpoint), encode_component(&event.pdu.event_id))
    }

    /// Sends a join or a leave. Returns the response, and true if it is one of version 1, the only one of old servers.
    pub(crate) async fn send_membership(
        self,
        endpoint: &str,
        event: &VerifiedEvent,
    ) -> Result<(Bytes, bool), FetchError> {
        let request = |version| {
            self.for_state(FederationRequest::put(
                self.event_path(&format!("{version}/{endpoint}"), event),
                &*event.json,
            ))
        };
        let federation = &self.shared.federation;
        match federation.fetch_bytes(self.server, request("v2")).await {
            Err(error) if error.is_unsupported() => {
                Ok((federation.fetch_bytes(self.server, request("v1")).await?, true))
            }
            result => Ok((result?, false)),
        }
    }

    /// Returns the state that describes the room.
    async fn send_knock(self, event: &VerifiedEvent) -> Result<Vec<RawJson>, FetchError> {
        #[derive(Deserialize)]
        struct Response {
            #[serde(default)]
            knock_room_state: Vec<RawEvent>,
        }
        let request = FederationRequest::put(self.event_path("v1/send_knock", event), &*event.json);
        Ok(strip_state(&self.request::<Response>(request).await?.knock_room_state, &event.pdu))
    }
}
