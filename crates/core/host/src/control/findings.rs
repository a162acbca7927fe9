//! How commands get the findings of a running server.

use alphorn_config::Config;
use anyhow::Context as _;

use super::client;
use crate::checks::{CONTROL_PATH, Selection, ServerFindings};

impl ServerFindings {
    /// Asks the running server.
    pub async fn request(config: &Config, selection: &Selection) -> anyhow::Result<Self> {
        let stream = client::connect(&config.data_dir).await?.context("the server is not running")?;
        Ok(serde_json::from_value(client::post(stream, CONTROL_PATH, serde_json::to_vec(selection)?).await?)?)
    }
}
