//! Sends a join to a server that is in the room, and stores the state that it returns. Users see the whole room or nothing
//! of it. Specification: Server-Server API, "Joining Rooms", "Restricted rooms".

use alphorn_domain::{
    HistoryVisibility,
    graph::{UnverifiedEvent, VerifiedEvent},
};
use alphorn_engine::view::EventHead;
use alphorn_http::federation::FederationError;
use alphorn_model::{OwnedEventId, Refusal, UserId, json::text_at};
use serde::Deserialize;
use serde_json::Value;

use crate::rooms::{
    backfill::{SETTING, select_history},
    fetch::{FetchError, Peer},
    join_state::{CREATE, JoinResponse, JoinState},
    verification::{RawEvent, refusal_for},
};

/// Most requests for the events that were sent while this server was not in the room.
const MISSED_REQUESTS_MAX: usize = 10;

impl Peer<'_> {
    pub(crate) async fn join(self, join: VerifiedEvent) -> Result<OwnedEventId, FetchError> {
        let graph = self.shared.engine().graph(&self.room.id);
        graph.open(&self.room.version).await?;
        let (body, is_version_1) = self.send_membership("send_join", &join).await?;
        let parsed = self.shared.compute(move || JoinResponse::parse(&body, is_version_1)).await?;
        let mut response = parsed
            .map_err(|error| FederationError::InvalidResponse(self.server.to_owned(), error.to_string()))?;
        if response.members_omitted {
            return Err(FetchError::Incomplete("the other server left out the members of the room"));
        }
        let join = self.with_authorisation(join, response.event.take()).await?;
        let event_id = join.pdu.event_id.clone();
        let state = Box::pin(self.store_state(&event_id, response)).await?;
        self.check_creation(&state)?;
        let mut older = Vec::new();
        if let Err(error) = self.add_missed(&join, &state, &mut older).await {
            tracing::info!(room = %self.room.id, ?error, "could not fetch the events since this server left the room");
        }
        let entry =
            self.shared.with_checked_invites(self.room, Box::pin(graph.enter(join.clone(), state.entries)));
        if !entry.await? && !self.place_with_gaps(vec![join]).await?.is_empty() {
            return Err(FetchError::Incomplete(
                "the other server does not provide the events before the join",
            ));
        }
        self.shared.joined.send_replace(());
        self.shared.engine().room(&self.room.id).remove_guests_if_forbidden().await;
        if let Err(error) = Box::pin(self.add_side_branches(older)).await {
            tracing::info!(room = %self.room.id, ?error, "could not fetch a branch that the leave does not follow");
        }
        Ok(event_id)
    }

    /// Adds the signature of the server that authorises a restricted join.
    async fn with_authorisation(
        self,
        join: VerifiedEvent,
        returned: Option<RawEvent>,
    ) -> Result<VerifiedEvent, FetchError> {
        let content: Value = serde_json::from_str(join.pdu.content.get()).unwrap_or_default();
        let authoriser =
            text_at(&content, "/join_authorised_via_users_server").and_then(|user| UserId::parse(user).ok());
        let Some(authoriser) = authoriser else { return Ok(join) };
        let verified = async {
            let signed = self.add_signatures(&join, authoriser.server_name(), &returned?).ok()?;
            let signed = UnverifiedEvent::parse(&signed.json, &self.room.id, &self.room.rules).ok()?;
            self.shared.verify(self.room, self.server, signed).await.ok()
        };
        verified.await.ok_or(FetchError::Incomplete("the other server has not signed the restricted join"))
    }

    /// Adds the signatures of one server to an event, from the copy that it returned.
    pub(crate) fn add_signatures(
        self,
        event: &VerifiedEvent,
        signer: &alphorn_model::ServerName,
        returned: &RawEvent,
    ) -> Result<VerifiedEvent, Refusal> {
        #[derive(Deserialize)]
        struct Signed {
            signatures: RawEvent,
        }
        UnverifiedEvent::parse(returned, &self.room.id, &self.room.rules).map_err(refusal_for)?;
        let signed: Signed =
            serde_json::from_str(returned.get()).map_err(|error| Refusal::bad_json(error.to_string()))?;
        event.with_signatures(signer, &signed.signatures).map_err(refusal_for)
    }

    fn check_creation(self, state: &JoinState) -> Result<(), FetchError> {
        let create = state.content(CREATE).and_then(|content| serde_json::from_str(content.get()).ok());
        let create: Value = create.unwrap_or_default();
        let version = create.get("room_version").map_or(Some("1"), Value::as_str);
        if create.is_null() || version != Some(self.room.version.as_str()) {
            return Err(FetchError::Incomplete(
                "the state of the room has no creation event with its version",
            ));
        }
        Ok(())
    }

    /// If this server was in the room before, appends the latest events since then, provided that new members may read them.
    /// Earlier ones leave a hole.
    /// Events of the responses that are older than the leave are added to `older`.
    async fn add_missed(
        self,
        join: &VerifiedEvent,
        state: &JoinState,
        older: &mut Vec<VerifiedEvent>,
    ) -> Result<(), FetchError> {
        let is_shared = |content| {
            matches!(
                HistoryVisibility::from_content(content),
                HistoryVisibility::Shared | HistoryVisibility::WorldReadable
            )
        };
        let read = self.shared.read_room(&self.room.id, |reader, _, stored| {
            let Some(stored) = stored.filter(|stored| !stored.is_resident) else { return Ok(None) };
            let setting = reader.state_event(stored.nid, SETTING, "")?;
            let content =
                setting.as_ref().map(EventHead::parse).transpose()?.map(|head| head.content.to_owned());
            Ok(reader
                .extremities(stored.nid)?
                .iter()
                .map(|(_, depth)| *depth)
                .min()
                .map(|depth| (depth, content)))
        });
        let Some((left_at, setting)) = read.await? else { return Ok(()) };
        if !is_shared(setting.as_deref()) || !is_shared(state.content(SETTING)) {
            return Ok(());
        }
        let (mut missed, mut wanted) = (Vec::new(), join.pdu.prev_events.clone());
        for _ in 0..MISSED_REQUESTS_MAX {
            wanted = self.unplaced(wanted).await?.into_iter().collect();
            if wanted.is_empty() {
                break;
            }
            let Ok(mut response) = self.backfill(&wanted).await else { break };
            older.extend(response.extract_if(.., |event| event.pdu.depth < left_at));
            let (events, earlier) = select_history(response, &wanted);
            if events.is_empty() {
                break;
            }
            missed.extend(events);
            wanted = earlier;
        }
        self.append_missed(missed, vec![join.clone()]).await
    }
}
