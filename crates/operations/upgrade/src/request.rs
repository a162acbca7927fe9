//! Requests of `alphorn upgrade` to the running server. The two usually belong to different releases, so requests and
//! their fields are never changed or removed, and unknown fields are ignored.

use std::path::Path;
use std::time::Duration;

use alphorn_host::control::client;
use anyhow::Context as _;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The path on the control socket.
pub(super) const PATH: &str = "/_alphorn/local/v1/upgrade";
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);

/// A request. All except the first are answered with [`Progress`].
#[derive(Debug, Serialize, Deserialize)]
#[serde(tag = "operation", rename_all = "snake_case")]
pub(crate) enum Request {
    /// Returns the state of the upgrade.
    Status,
    /// Asks for the turn, to restart with the installed version.
    BeginTurn { holder: String, version: String, highest_level: u32 },
    /// Shows that the holder of the turn still works.
    KeepTurn,
    /// Ends the turn, if the node has restarted since `run` and is up to date.
    EndTurn { holder: String, run: String },
    /// Reports that the node is not restarted.
    GiveUp { version: String, reason: String },
    /// Raises the feature level.
    Finalise { force: bool },
    /// Forgets a node.
    Forget { node: u32 },
}

/// The response to a request that may have to be repeated.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// Why it has to be repeated.
    pub(crate) waits_for: Option<String>,
    /// Changes with each start of the node.
    pub(crate) run: String,
}

impl Request {
    /// Sends the request. Returns `None` if no server runs.
    pub(crate) async fn send<T: DeserializeOwned>(&self, data_dir: &Path) -> anyhow::Result<Option<T>> {
        let Some(stream) = client::connect(data_dir).await? else { return Ok(None) };
        let response =
            tokio::time::timeout(RESPONSE_TIMEOUT, client::post(stream, PATH, serde_json::to_vec(self)?));
        let response = response.await.context("the server does not respond")??;
        serde_json::from_value(response).map(Some).context("unexpected response of the server")
    }
}
