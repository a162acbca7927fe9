//! The servers of the broker. They form the *metadata group*, which decides which server stores which stream. Only the
//! broker's system account can see and change it.

use async_nats::Client;
use serde::Deserialize;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::{ClusterError, Connection, connect, stream};

const STATUS: &str = "$SYS.REQ.SERVER.PING.JSZ";
const REMOVE: &str = "$JS.API.SERVER.REMOVE";

/// The characters of [`peer_id`], and its length.
const ID_DIGITS: &[u8; 62] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
const ID_LENGTH: usize = 8;

/// The id of a server in the metadata group, which the broker derives from the server's name.
#[must_use]
pub fn peer_id(server: &str) -> String {
    let digit = |byte: &u8| ID_DIGITS.get(usize::from(*byte) % ID_DIGITS.len()).copied().map(char::from);
    Sha256::digest(server).iter().take(ID_LENGTH).filter_map(digit).collect()
}

/// The metadata group as its leader sees it.
#[derive(Debug, Clone, Default, Deserialize)]
pub struct MetaGroup {
    /// The name of the leader.
    pub leader: String,
    /// All other servers.
    #[serde(default, rename = "replicas")]
    pub others: Vec<MetaPeer>,
}

/// A server of the metadata group.
#[derive(Debug, Clone, Default, Deserialize)]
pub struct MetaPeer {
    /// The server's id: see [`peer_id`].
    #[serde(default, rename = "peer")]
    pub id: String,
    /// Whether it is up to date.
    #[serde(default)]
    pub current: bool,
    /// Whether it is known to be offline.
    #[serde(default)]
    pub offline: bool,
}

impl MetaGroup {
    /// Returns true if a server belongs to the group and is up to date.
    #[must_use]
    pub fn has_current(&self, server: &str) -> bool {
        let id = peer_id(server);
        let is_current = |peer: &MetaPeer| peer.id == id && peer.current && !peer.offline;
        self.leader == server || self.others.iter().any(is_current)
    }
}

/// A connection to the broker's system account.
pub struct Servers {
    client: Client,
}

impl Servers {
    /// Connects, or keeps trying in the background.
    ///
    /// # Errors
    /// When the settings are invalid.
    pub async fn connect(connection: &Connection) -> Result<Self, ClusterError> {
        let options = connect::connect_options(connection).await?.retry_on_initial_connect();
        let client = options.connect(connection.addresses.as_slice()).await;
        client.map(|client| Self { client }).map_err(|error| ClusterError::Settings(error.to_string()))
    }

    async fn request(&self, subject: &'static str, body: &Value) -> Result<Value, ClusterError> {
        stream::wait_for_server(&self.client).await?;
        let response = self.client.request(subject, body.to_string().into()).await;
        let response = response.map_err(|error| ClusterError::Refused(error.to_string()))?;
        serde_json::from_slice(&response.payload).map_err(|error| ClusterError::Refused(error.to_string()))
    }

    /// Returns the state of the metadata group.
    ///
    /// # Errors
    /// When the group has no leader, or the broker does not respond.
    pub async fn meta_group(&self) -> Result<MetaGroup, ClusterError> {
        // Only the leader responds.
        let mut status = self.request(STATUS, &json!({ "leader_only": true })).await?;
        let group = status.pointer_mut("/data/meta_cluster").map(Value::take).unwrap_or_default();
        serde_json::from_value(group)
            .map_err(|error| ClusterError::Refused(format!("unexpected status of the NATS servers: {error}")))
    }

    /// Removes a server permanently. Its replicas move to the others.
    ///
    /// # Errors
    /// When the broker refuses, or does not respond.
    pub async fn remove(&self, server: &str) -> Result<(), ClusterError> {
        let response = self.request(REMOVE, &json!({ "peer": server, "peer_id": peer_id(server) })).await?;
        match response.pointer("/error/description").and_then(Value::as_str) {
            // An interrupted removal is repeated.
            Some(why) if !why.contains("not a member") => Err(ClusterError::Refused(why.to_owned())),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_of_the_metadata_group_are_found_by_their_id() {
        let status = json!({
            "name": "alphorn", "leader": "log1-a", "peer": peer_id("log1-a"), "cluster_size": 3, "pending": 0,
            "replicas": [
                { "name": "log2-b", "current": true, "active": 5, "peer": peer_id("log2-b") },
                { "name": "log3-c", "current": true, "offline": true, "active": 5, "peer": peer_id("log3-c") },
            ],
        });
        let group: MetaGroup = serde_json::from_value(status).unwrap();
        let current = ["log1-a", "log2-b", "log3-c", "log4-d"].map(|name| group.has_current(name));
        assert_eq!(current, [true, true, false, false]);
    }

    /// The broker's own tests contain these ids.
    #[test]
    fn ids_are_those_of_the_broker() {
        assert_eq!(peer_id("nats-0"), "S1Nunr6R");
        assert_eq!(peer_id("nats-1"), "yrzKKRBu");
    }
}
