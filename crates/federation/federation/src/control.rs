//! Requests of the command line about the signing key and other sites.

use alphorn_config::Config;
use alphorn_engine::Engine;
use alphorn_host::control::Operation;
use alphorn_model::Refusal;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::organisation::joining::{Description, Token};

/// A request to the server.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case", deny_unknown_fields)]
pub enum ControlRequest {
    /// Replaces the signing key.
    RotateKey {
        /// Whether the new key signs at once.
        is_immediate: bool,
    },
    /// Lets people write in shared rooms after a restore.
    ResumeWriting,
    /// Returns the state of the other sites.
    FederationStatus,
    /// Creates a token for another site.
    SiteInvite {
        /// This site.
        description: Description,
    },
    /// Joins the organisation of another site.
    SiteJoin {
        /// The token of that site.
        token: Token,
        /// This site.
        description: Description,
    },
    /// Changes what this site says about itself.
    SiteUpdate {
        /// This site.
        description: Description,
    },
    /// Removes a site that has joined.
    SiteRemove {
        /// Its server name.
        server: String,
    },
    /// Resolves the state of a shared room again.
    RoomRepair {
        /// The room id.
        room: String,
    },
}

impl Operation for ControlRequest {
    fn handle<'a>(self, engine: &'a Engine, _config: &'a Config) -> BoxFuture<'a, Result<Value, Refusal>> {
        async move {
            match self {
                Self::RotateKey { is_immediate } => {
                    let rotation = engine
                        .admin(alphorn_model::fact::Actor::command_line())
                        .rotate_signing_key(is_immediate)
                        .await;
                    rotation.map(|(key_id, starts_at)| json!({ "key_id": key_id, "starts_at": starts_at }))
                }
                Self::ResumeWriting => engine
                    .admin(alphorn_model::fact::Actor::command_line())
                    .resume_writing()
                    .await
                    .map(|resumed| json!({ "resumed": resumed })),
                Self::FederationStatus => Err(Refusal::forbidden("start the server to see the sites")),
                Self::SiteInvite { .. }
                | Self::SiteJoin { .. }
                | Self::SiteUpdate { .. }
                | Self::SiteRemove { .. } => Err(Refusal::forbidden("start the server to change its sites")),
                Self::RoomRepair { .. } => Err(Refusal::forbidden("start the server to repair a room")),
            }
        }
        .boxed()
    }
}
