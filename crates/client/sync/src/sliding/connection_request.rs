//! A request with the state of its connection.

use std::sync::Arc;

use alphorn_engine::Engine;
use alphorn_model::{ErrorCode, Refusal, SyncToken};
use serde_json::json;

use super::{
    connection::{
        ConnectionDelta, ConnectionKey, ConnectionState, ConnectionTable, ExtensionCoverage, StateRef,
    },
    connections::Connections,
    pos::{self, Pos},
    request::SyncRequest,
};

/// A response, and how it changes the state of the connection.
pub(super) struct SlidingResponse {
    /// A JSON object without `pos`.
    pub(super) json: String,
    pub(super) delta: ConnectionDelta,
    /// False if some rooms did not fit, and follow in the next response.
    pub(super) has_all_rooms: bool,
}

/// A request with the state of its connection.
pub(super) struct ConnectionRequest {
    pub(super) request: SyncRequest,
    key: ConnectionKey,
    /// The number of the state. 0: it is not stored.
    number: u64,
    pub(super) state: Arc<ConnectionState>,
    /// Whether the request has no `pos` and so starts a new connection.
    pub(super) is_new: bool,
    pub(super) connections: Connections,
}

impl ConnectionRequest {
    /// Finds the state that the `pos` of a request refers to.
    pub(super) fn resume(
        engine: &Engine,
        connections: Connections,
        request: SyncRequest,
        pos: Option<&str>,
    ) -> Result<Self, Refusal> {
        let key = ConnectionKey {
            user: request.user.to_string(),
            device: request.device.clone(),
            conn_id: request.conn_id.clone(),
        };
        let Some(pos) = pos else {
            return Ok(Self { request, key, number: 0, state: Arc::default(), is_new: true, connections });
        };
        let pos = Pos::parse(pos, &key)
            .filter(|pos| pos.token.epoch == engine.epochs().current())
            .ok_or_else(unknown_pos)?;
        let (number, state) = if !ConnectionTable::is_number(pos.number) {
            (0, Arc::new(pos.state()))
        } else if pos.token.node == engine.ephemeral().node_run() {
            (pos.number, connections.resume_local(&key, pos.number).ok_or_else(unknown_pos)?)
        } else {
            connections.resume_remote(&key, &pos).ok_or_else(unknown_pos)?
        };
        Ok(Self { request, key, number, state, is_new: false, connections })
    }

    /// Refuses a state that is ahead of the log. It is from before a backup was restored.
    pub(super) fn check_not_ahead(&self, engine: &Engine) -> Result<(), Refusal> {
        if self.state.seq > engine.notifier().applied() { Err(unknown_pos()) } else { Ok(()) }
    }

    /// Returns true if the extensions with tokens of their own are as far as the connection.
    pub(super) fn has_current_extensions(&self) -> bool {
        let SyncRequest { extensions, to_device_since, sticky_since, .. } = &self.request;
        let is_current = |token: SyncToken| token.inbox_seq() == self.state.seq && token.sticky.is_none();
        (extensions.to_device.is_none() || to_device_since.is_some_and(is_current))
            && (extensions.sticky_events.is_none() || sticky_since.is_some_and(is_current))
    }

    /// Stores the state of the connection after a response. Returns the response with its `pos`, and that `pos`.
    pub(super) fn finish(
        &self,
        engine: &Engine,
        response: SlidingResponse,
    ) -> Result<(String, String), Refusal> {
        let SlidingResponse { json, delta, .. } = response;
        let token = SyncToken {
            epoch: engine.epochs().current(),
            seq: delta.seq,
            node: engine.ephemeral().node_run(),
            ephemeral: delta.ephemeral,
            inbox: None,
            sticky: None,
        };
        // Without rooms, the state fits into the token. Such connections survive restarts.
        let is_stateless = self.number == 0 && !self.request.includes_rooms();
        let state_ref = if is_stateless {
            let number = pos::stateless_number(delta.account_data != ExtensionCoverage::Nothing);
            StateRef { number, version: 0 }
        } else {
            let table = self.connections.table();
            table.store_response(&self.key, self.number, &self.state, delta).ok_or_else(superseded)?
        };
        let StateRef { number, version } = state_ref;
        let pos = Pos { number, version, token }.format(&self.key);
        let mut head = json!({ "pos": pos });
        if let Some(txn_id) = &self.request.txn_id {
            head["txn_id"] = txn_id.as_str().into();
        }
        // Joins both JSON objects.
        let mut joined = head.to_string();
        joined.pop();
        joined.push(',');
        joined.push_str(json.get(1..).unwrap_or_default());
        Ok((joined, pos))
    }
}

fn unknown_pos() -> Refusal {
    Refusal::new(ErrorCode::UnknownPos, "unknown `pos`: start a new connection")
}

fn superseded() -> Refusal {
    Refusal::new(ErrorCode::UnknownPos, "superseded by another request on this connection")
}
