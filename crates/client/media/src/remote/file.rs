//! The name of another server's file. Specification: Client-Server API, "Matrix Content (mxc://) URIs".

use alphorn_media::MediaId;
use alphorn_model::{OwnedServerName, ServerName};

/// A file of another server.
#[derive(Debug, Clone)]
pub(crate) struct RemoteFile {
    pub(super) server: OwnedServerName,
    pub(super) id: MediaId,
}

impl RemoteFile {
    /// Returns `None` if the server name or the id is invalid.
    pub(crate) fn parse(server: &str, id: &str) -> Option<Self> {
        let server = ServerName::parse(server).ok().filter(|server| server.as_str().len() <= 255)?;
        Some(Self { server, id: MediaId::parse(id).ok()? })
    }

    /// The id of the copy in the store.
    pub(crate) fn name(&self) -> String {
        format!("{}/{}", self.server, self.id)
    }
}
