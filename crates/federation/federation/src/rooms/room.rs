//! What requests need to know about a room, and which servers they can ask about it.

use alphorn_engine::ReadError;
use alphorn_http::federation::Federation;
use alphorn_model::{ErrorCode, OwnedRoomId, OwnedServerName, Refusal, RoomId, RoomVersionId, ServerName};
use alphorn_store::Reader;
use ruma_common::room_version_rules::RoomVersionRules;

use crate::rooms::{Shared, residency_audit::Attempt};

/// Most servers that are asked for the same thing, one after another.
pub(crate) const SERVERS_ASKED_MAX: usize = 8;

/// A room and its version.
#[derive(Debug, Clone)]
pub(crate) struct Room {
    pub(crate) id: OwnedRoomId,
    pub(crate) version: RoomVersionId,
    pub(crate) rules: RoomVersionRules,
}

impl Room {
    /// Fails with `M_UNSUPPORTED_ROOM_VERSION` for an unknown version.
    pub(crate) fn new(id: OwnedRoomId, version: &str) -> Result<Self, Refusal> {
        let known =
            RoomVersionId::try_from(version).ok().and_then(|version| Some((version.rules()?, version)));
        let unsupported = || {
            Refusal::new(
                ErrorCode::UnsupportedRoomVersion,
                "this server does not support the version of the room",
            )
        };
        known.map(|(rules, version)| Self { id, version, rules }).ok_or_else(unsupported)
    }
}

/// A room in the store.
#[derive(Debug, Clone)]
pub(crate) struct StoredRoom {
    pub(crate) room: Room,
    pub(crate) nid: i64,
    /// Whether a local user is joined.
    pub(crate) is_resident: bool,
}

impl StoredRoom {
    pub(crate) fn read(
        reader: &Reader<'_>,
        own: &ServerName,
        id: &RoomId,
    ) -> Result<Option<Self>, ReadError> {
        let Some(row) = reader.room(id.as_str())? else { return Ok(None) };
        let is_resident = reader.is_server_in_room(row.nid, own.as_str())?;
        Ok(Some(Self { room: Room::new(id.to_owned(), &row.version)?, nid: row.nid, is_resident }))
    }
}

impl Shared {
    /// Reads from the store, with the room if it is known.
    pub(crate) async fn read_room<T: Send + 'static>(
        &self,
        id: &RoomId,
        read: impl FnOnce(&Reader<'_>, &(dyn Federation + 'static), Option<StoredRoom>) -> Result<T, ReadError>
        + Send
        + 'static,
    ) -> Result<T, Refusal> {
        let (id, own, federation) =
            (id.to_owned(), self.engine().server_name().clone(), self.federation.clone());
        self.engine()
            .read(move |reader| read(reader, &*federation, StoredRoom::read(reader, &own, &id)?))
            .await
    }

    /// Like [`Shared::read_room`], for a read of a few rows, which may be repeated.
    pub(crate) async fn read_room_short<T: Send + 'static>(
        &self,
        id: &RoomId,
        read: impl Fn(&Reader<'_>, &(dyn Federation + 'static), Option<StoredRoom>) -> Result<T, ReadError>
        + Send
        + 'static,
    ) -> Result<T, Refusal> {
        let (id, own, federation) =
            (id.to_owned(), self.engine().server_name().clone(), self.federation.clone());
        self.engine()
            .read_short(move |reader| read(reader, &*federation, StoredRoom::read(reader, &own, &id)?))
            .await
    }

    /// Returns a room that this server is in, and to which another server has access.
    pub(crate) async fn resident_room(
        &self,
        id: &RoomId,
        server: &ServerName,
    ) -> Result<StoredRoom, Refusal> {
        let (named, server) = (server, server.to_owned());
        let read = self.read_room(id, move |reader, federation, stored| {
            let stored = stored.filter(|stored| stored.is_resident);
            let stored = stored.ok_or_else(|| Refusal::not_found("this server is not in the room"))?;
            federation.check_room_access(reader, stored.nid, &server)?;
            Ok(stored)
        });
        self.audit_residency(Attempt::Membership, (id, named), read.await).await
    }

    /// Returns the servers to ask about a room: the preferred ones, and then those in the room. Those that cannot be
    /// reached come last.
    pub(crate) async fn servers_to_ask(
        &self,
        id: &RoomId,
        mut servers: Vec<OwnedServerName>,
    ) -> Result<Vec<OwnedServerName>, Refusal> {
        let own = self.engine().server_name().clone();
        self.read_room(id, move |reader, federation, stored| {
            let preferred = servers.len();
            if let Some(stored) = &stored {
                servers.extend(
                    reader.room_servers(stored.nid)?.iter().filter_map(|name| ServerName::parse(name).ok()),
                );
            }
            let mut ranked: Vec<_> = servers.into_iter().enumerate().collect();
            ranked.sort_by_cached_key(|(index, server)| {
                let is_unreachable = federation.unreachable_since(server).is_some();
                (is_unreachable, *index >= preferred, federation.site(server).is_none())
            });
            let mut chosen = Vec::new();
            for (_, server) in ranked {
                // The access rules of a room that this server has left may be outdated.
                let has_access = match stored.as_ref().filter(|stored| stored.is_resident) {
                    Some(stored) => federation.has_room_access(reader, stored.nid, &server)?,
                    None => federation.is_allowed(&server),
                };
                if has_access && server != own && !chosen.contains(&server) {
                    chosen.push(server);
                }
                if chosen.len() == SERVERS_ASKED_MAX {
                    break;
                }
            }
            Ok(chosen)
        })
        .await
    }
}
