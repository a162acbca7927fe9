//! Connections for protocols whose libraries start TLS themselves, such as LDAP.

use std::sync::Arc;

use rustls::ClientConfig;
use tokio::net::TcpStream;

use crate::{Egress, EgressError, connection_error};

impl Egress {
    /// Opens a connection without TLS. The caller limits what it reads.
    ///
    /// # Errors
    /// [`EgressError`] if there is no connection.
    pub async fn open_tcp(&self, host: &str, port: u16) -> Result<std::net::TcpStream, EgressError> {
        let open = async {
            let stream =
                TcpStream::connect(&*self.resolve(host, port).await?).await.map_err(connection_error)?;
            stream.set_nodelay(true).map_err(connection_error)?;
            stream.into_std().map_err(connection_error)
        };
        tokio::time::timeout(self.timeout, open).await.unwrap_or(Err(EgressError::TimedOut))
    }

    /// The configuration of TLS, with the trusted certificate authorities.
    #[must_use]
    pub fn tls_config(&self) -> Arc<ClientConfig> {
        Arc::clone(self.tls.config())
    }
}
