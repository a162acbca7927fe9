//! TCP connections, also for protocols whose libraries start TLS themselves, such as LDAP.

use std::sync::Arc;
use std::{io, net::SocketAddr, time::Duration};

use rustls::ClientConfig;
use tokio::net::TcpStream;

use crate::{Egress, EgressError, connection_error};

/// How long an address may be silent before the next one is tried as well. RFC 8305, section 5.
const NEXT_ADDRESS_DELAY: Duration = Duration::from_millis(250);

/// Connects to the first address that accepts. The caller limits the time.
///
/// # Errors
/// That of the last address, if all refuse.
pub async fn connect_to_any(addresses: &[SocketAddr]) -> io::Result<TcpStream> {
    let (mut rest, mut attempts) = (addresses.iter(), tokio::task::JoinSet::new());
    let mut error = io::ErrorKind::AddrNotAvailable.into();
    loop {
        if let Some(address) = rest.next() {
            attempts.spawn(TcpStream::connect(*address));
        }
        let delay = if rest.len() > 0 { NEXT_ADDRESS_DELAY } else { Duration::MAX };
        match tokio::time::timeout(delay, attempts.join_next()).await {
            Ok(Some(ended)) => match ended? {
                Ok(stream) => return Ok(stream),
                Err(refusal) => error = refusal,
            },
            Ok(None) => return Err(error),
            Err(_) => {}
        }
    }
}

impl Egress {
    /// Opens a connection without TLS. The caller limits what it reads.
    ///
    /// # Errors
    /// [`EgressError`] if there is no connection.
    pub async fn open_tcp(&self, host: &str, port: u16) -> Result<std::net::TcpStream, EgressError> {
        let open = async {
            let stream = connect_to_any(&self.resolve(host, port).await?).await.map_err(connection_error)?;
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
