//! The events of one room in a transaction. Specification: Server-Server API, "Transactions", "Checks performed on receipt
//! of a PDU".

use std::{collections::BTreeMap, sync::Arc};

use alphorn_domain::graph::{VerifiedEvent, sort_topologically};
use alphorn_engine::{Engine, ReadError, view::EventHead};
use alphorn_http::federation::Federation;
use alphorn_model::{ErrorCode, OwnedEventId, OwnedRoomId, OwnedServerName, Refusal, ServerName};
use alphorn_store::{Membership, Reader, server_of};
use serde::Serialize;
use tokio::time::{Instant, timeout_at};

use crate::rooms::{
    SharedRooms,
    early::SHOW_AFTER,
    fetch::Peer,
    room::{Room, StoredRoom},
    submission::Policy,
    verification::RawEvent,
};

/// What the response says about an event.
#[derive(Default, Serialize)]
pub(crate) struct PduResult {
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
}

pub(crate) type Results = BTreeMap<OwnedEventId, PduResult>;

/// How this server and the origin stand to a room.
enum Standing {
    /// The origin has no access, for this reason.
    Denied(String),
    /// Both are in the room. A site counts as a member, because its join may still be on its way.
    Members(Option<Policy>),
    /// This server and others are in the room. The origin's join may still be on its way.
    OriginOutside,
    /// This server is not in the room, but may be joining it.
    Outside { is_joining: bool },
}

impl SharedRooms {
    /// Processes the events of one room. An error means that the origin must repeat the transaction.
    pub(crate) async fn receive_events(
        &self,
        origin: &OwnedServerName,
        id: OwnedRoomId,
        events: Vec<RawEvent>,
        deadline: Instant,
    ) -> Result<Results, Refusal> {
        let show_at = Instant::now() + SHOW_AFTER;
        let Some((stored, standing)) = self.await_standing(origin, &id, deadline).await? else {
            return Ok(Results::new());
        };
        let denial = if let Standing::Denied(reason) = &standing { Some(reason) } else { None };
        let (mut results, mut valid) = (Results::new(), Vec::new());
        for result in self.verify_all(&stored.room, origin, events).await? {
            let (event_id, error) = match result {
                // A stored event is never replaced, so a third server could remove the content of any that it gets first.
                // Only memberships are passed on to all servers.
                Ok(event)
                    if event.is_pruned
                        && event.pdu.sender.server_name() != origin
                        && event.pdu.membership().is_none() =>
                {
                    let error = "the event of another server lacks its content".to_owned();
                    (Some(event.pdu.event_id.clone()), Some(error))
                }
                Ok(event) => {
                    valid.push(event.clone());
                    (Some(event.pdu.event_id.clone()), denial.cloned())
                }
                Err(dropped) => {
                    tracing::info!(room = %id, %origin, error = %dropped.error, "dropped an invalid event");
                    (dropped.event_id, Some(dropped.error.to_string()))
                }
            };
            results.extend(event_id.map(|event_id| (event_id, PduResult { error })));
        }
        if denial.is_none() && stored.is_resident {
            valid = self.without_refused_invites(&stored.room, valid).await?;
        }
        let unplaced = match standing {
            Standing::Denied(_) => return Ok(results),
            Standing::Members(policy) => {
                let events = self.with_policy_signatures(&stored.room, policy, valid.clone(), deadline).await;
                self.place_from_member(origin, &stored.room, events, show_at).await
            }
            Standing::OriginOutside => {
                self.place_or_return(&stored.room, sort_topologically(valid.clone())).await
            }
            Standing::Outside { is_joining } => self
                .end_memberships(origin, &stored, valid.clone())
                .await
                .map(|others| if is_joining { others } else { Vec::new() }),
        };
        // A failure that repeating does not cure must not keep the events of other rooms waiting.
        let unplaced = match unplaced {
            Err(refusal) if refusal.code == ErrorCode::Forbidden => return Ok(Results::new()),
            Err(refusal) if refusal.code.status() != 503 => valid,
            unplaced => unplaced?,
        };
        let held = unplaced.iter().map(|event| event.pdu.event_id.to_string()).collect();
        self.engine().graph(&id).hold(origin, unplaced).await?;
        self.waiting.add(show_at, stored.nid, origin, held);
        Ok(results)
    }

    /// Returns a known room, after a join that is under way.
    async fn await_standing(
        &self,
        origin: &ServerName,
        id: &OwnedRoomId,
        deadline: Instant,
    ) -> Result<Option<(StoredRoom, Standing)>, Refusal> {
        let found = self.standing(origin, id, false).await?;
        if matches!(found, Some((_, Standing::Members(_)))) {
            return Ok(found);
        }
        let is_joining = timeout_at(deadline, self.joins.lock(id.as_str())).await.is_err();
        // The join may have happened on another node.
        self.engine().read_barrier().await?;
        self.standing(origin, id, is_joining).await
    }

    async fn standing(
        &self,
        origin: &ServerName,
        id: &OwnedRoomId,
        is_joining: bool,
    ) -> Result<Option<(StoredRoom, Standing)>, Refusal> {
        let (is_site, origin) = (self.is_site(origin), origin.to_owned());
        let read = self.read_room_short(id, move |reader, federation, stored| {
            let Some(stored) = stored else { return Ok(None) };
            let standing = match check_sender(reader, federation, stored.nid, &origin) {
                Err(ReadError::Refused(refusal)) => Standing::Denied(refusal.message),
                Err(error) => return Err(error),
                Ok(()) if !stored.is_resident => Standing::Outside {
                    is_joining: is_joining || (is_site && reader.extremities(stored.nid)?.is_empty()),
                },
                Ok(()) if is_site || reader.is_server_in_room(stored.nid, origin.as_str())? => {
                    Standing::Members(Policy::read(reader, &stored)?)
                }
                Ok(()) if reader.room_servers(stored.nid)?.len() > 1 => Standing::OriginOutside,
                Ok(()) => Standing::Denied("your server is not in this room".to_owned()),
            };
            Ok(Some((stored, standing)))
        });
        read.await
    }

    /// Asks the policy server of a room, if it has one, for the signatures that events lack. Without one, an event is
    /// soft-failed.
    async fn with_policy_signatures(
        &self,
        room: &Room,
        policy: Option<Policy>,
        mut events: Vec<VerifiedEvent>,
        deadline: Instant,
    ) -> Vec<VerifiedEvent> {
        let Some(policy) = policy else { return events };
        for event in &mut events {
            if let Ok(Ok(signed)) = timeout_at(deadline, self.ask_policy_server(room, &policy, event)).await {
                *event = signed;
            }
        }
        events
    }

    /// Places events, and fetches what they lack until `show_at`. Returns those that are not placed by then.
    async fn place_from_member(
        &self,
        origin: &OwnedServerName,
        room: &Room,
        events: Vec<VerifiedEvent>,
        show_at: Instant,
    ) -> Result<Vec<VerifiedEvent>, Refusal> {
        let unplaced = self.place_or_return(room, sort_topologically(events)).await?;
        let fills = if self.is_site(origin) { &self.site_fills } else { &self.stranger_fills };
        let Some(permit) = Arc::clone(fills).try_acquire_owned().ok().filter(|_| !unplaced.is_empty()) else {
            return Ok(unplaced);
        };
        let (rooms, room, server, events) = (self.clone(), room.clone(), origin.clone(), unplaced.clone());
        let fill = tokio::spawn(async move {
            let _permit = permit;
            Peer { shared: &rooms, room: &room, server: &server }.place_with_gaps(events).await
        });
        Ok(if let Ok(Ok(Ok(remaining))) = timeout_at(show_at, fill).await { remaining } else { unplaced })
    }

    /// Applies the events that end an invite or knock in a room that this server is not in. Returns the others.
    async fn end_memberships(
        &self,
        origin: &OwnedServerName,
        stored: &StoredRoom,
        events: Vec<VerifiedEvent>,
    ) -> Result<Vec<VerifiedEvent>, Refusal> {
        let (nid, origin) = (stored.nid, origin.clone());
        let read = self.engine().read(move |reader| {
            let (mut endings, mut others) = (Vec::new(), Vec::new());
            for event in events {
                let list = if ends_invite_or_knock(reader, nid, &origin, &event)? {
                    &mut endings
                } else {
                    &mut others
                };
                list.push(event);
            }
            Ok((endings, others))
        });
        let (endings, others) = read.await?;
        for event in endings {
            self.engine()
                .graph(&stored.room.id)
                .set_unverified_membership(&stored.room.version, event, Vec::new())
                .await?;
        }
        Ok(others)
    }
}

/// Checks that events of a room are taken from a server. If the residency excludes this server itself, it does not apply,
/// or this server could not learn that it is lifted.
fn check_sender(
    reader: &Reader<'_>,
    federation: &(dyn Federation + 'static),
    nid: i64,
    origin: &ServerName,
) -> Result<(), ReadError> {
    let residency = Engine::residency(reader, nid)?;
    match residency.iter().all(|label| federation.labels().contains(label)) {
        true => federation.check_room_access(reader, nid, origin),
        false => Engine::check_server_access(reader, nid, origin, &residency),
    }
}

/// Returns true if the inviter withdraws the invite of a local user, or a member refuses a knock. The rules of the room
/// cannot be checked, so the event must name the invite or knock as auth event.
fn ends_invite_or_knock(
    reader: &Reader<'_>,
    nid: i64,
    origin: &ServerName,
    event: &VerifiedEvent,
) -> Result<bool, ReadError> {
    let pdu = &event.pdu;
    let is_removal = matches!(pdu.membership(), Some("leave" | "ban")) && pdu.sender.server_name() == origin;
    let Some(user) = pdu.state_key.as_deref().filter(|_| is_removal) else { return Ok(false) };
    let own =
        reader.state_event(nid, "m.room.member", user)?.filter(|own| pdu.auth_events.contains(&own.event_id));
    let (Some(own), Some(member), Some(_)) = (own, reader.member(nid, user)?, reader.account(user)?) else {
        return Ok(false);
    };
    Ok(match member.membership {
        Membership::Invite => EventHead::parse(&own)?.sender == pdu.sender.as_str(),
        Membership::Knock => server_of(user) != origin.as_str(),
        _ => false,
    })
}
