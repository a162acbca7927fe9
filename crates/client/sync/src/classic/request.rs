//! The validated parameters of a classic sync.

use std::sync::Arc;

use alphorn_engine::{Engine, Requester};
use alphorn_http::{App, Result, filter::Filter};
use alphorn_model::{OwnedUserId, RawJson, Refusal, SyncToken};
use serde::Deserialize;

use super::{filters::Filters, lazy_members::SentMembers};

/// What the requests of all clients share.
#[derive(Default)]
pub(super) struct Caches {
    filters: Filters,
    pub(super) sent_members: SentMembers,
}

#[derive(Deserialize)]
pub(super) struct Params {
    pub(super) filter: Option<String>,
    pub(super) since: Option<String>,
    #[serde(default)]
    full_state: bool,
    pub(super) set_presence: Option<String>,
    #[serde(default)]
    pub(super) timeout: u64,
    #[serde(default)]
    use_state_after: bool,
    #[serde(default, rename = "org.matrix.msc4222.use_state_after")]
    unstable_use_state_after: bool,
}

/// A request for a classic sync.
pub(super) struct SyncRequest {
    pub(super) user: OwnedUserId,
    pub(super) device: String,
    pub(super) since: Option<SyncToken>,
    /// Whether the client last synced with Synapse, before an import. Its token counts as none.
    pub(super) from_synapse: bool,
    pub(super) filter: Arc<Filter>,
    pub(super) full_state: bool,
    /// The name of the field for the state at the end of the timeline. `None`: the client requests the state at its
    /// start, in the field `state`.
    pub(super) state_after: Option<&'static str>,
    /// Whether presence is enabled.
    pub(super) presence: bool,
    /// Whether peeking is enabled.
    pub(super) peeking: bool,
    /// Whether a complete timeline of an initial sync has its `prev_batch` at its end, as in Synapse.
    pub(super) synapse_pagination: bool,
    /// Whether rooms have the unread count of MSC2625.
    pub(super) has_unread_count: bool,
    pub(super) caches: Arc<Caches>,
}

impl SyncRequest {
    pub(super) async fn parse(
        app: &App,
        requester: &Requester,
        params: Params,
        caches: Arc<Caches>,
    ) -> Result<Self> {
        let from_synapse = params.since.as_deref().is_some_and(SyncToken::is_from_synapse);
        let since = match params.since.as_ref().filter(|_| !from_synapse) {
            Some(token) => {
                Some(SyncToken::parse(token).ok_or_else(|| Refusal::invalid_param("invalid `since` token"))?)
            }
            None => None,
        };
        let filter = match params.filter {
            None => caches.filters.parse("{}")?,
            Some(json) if json.starts_with('{') => caches.filters.parse(&json)?,
            Some(id) => caches
                .filters
                .parse(stored_filter(app.engine(), requester.user.to_string(), id).await?.get())?,
        };
        let state_after = match (params.use_state_after, params.unstable_use_state_after) {
            (true, _) => Some("state_after"),
            (_, true) => Some("org.matrix.msc4222.state_after"),
            _ => None,
        };
        Ok(Self {
            user: requester.user.clone(),
            device: requester.device.clone(),
            since,
            from_synapse,
            filter,
            full_state: params.full_state,
            state_after,
            presence: app.config().presence,
            peeking: app.config().peeking,
            synapse_pagination: app.config().synapse_pagination,
            has_unread_count: app.config().mark_unread,
            caches,
        })
    }

    /// Returns true if the request can wait for changes. Initial syncs and those with `full_state` return immediately.
    pub(super) const fn can_wait(&self) -> bool {
        self.since.is_some() && !self.full_state
    }

    /// Returns the name of the field for the room state.
    pub(super) fn state_field(&self) -> &'static str {
        self.state_after.unwrap_or("state")
    }
}

async fn stored_filter(engine: &Engine, user: String, id: String) -> Result<RawJson> {
    let stored = engine.read_short(move |reader| Ok(reader.filter(&user, &id)?)).await?;
    Ok(stored.ok_or_else(|| Refusal::invalid_param("filter not found"))?)
}
