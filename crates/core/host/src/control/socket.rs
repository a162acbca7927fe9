//! The control socket, with which the command line reaches the running server: HTTP over a socket in the data directory
//! that only the owner can open.

use std::fs::File;
use std::io;
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use axum::Router;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::watch;
use tower::ServiceExt as _;

use crate::data_dir::DataDir;

/// The name of the socket in the data directory.
const SOCKET: &str = "admin.sock";
/// The path of all requests.
pub const PATH: &str = "/_alphorn/local/v1/request";
pub(crate) const BODY_BYTES_MAX: usize = 24 << 20;
const HEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// The address of a socket is limited to 108 bytes.
const ADDRESS_BYTES_MAX: usize = 100;

/// Returns the path of the socket. If it is too long, returns a short one that is valid while the returned directory is
/// open.
pub(crate) fn address(folder: &Path) -> io::Result<(PathBuf, Option<File>)> {
    let path = folder.join(SOCKET);
    if path.as_os_str().len() <= ADDRESS_BYTES_MAX {
        return Ok((path, None));
    }
    let directory = File::open(folder)?;
    let short = PathBuf::from(format!("/proc/self/fd/{}/{SOCKET}", directory.as_raw_fd()));
    Ok((short, Some(directory)))
}

/// Opens the socket. The data directory is locked, so an existing socket is a remnant of a killed server, and is
/// replaced.
pub fn bind(folder: &DataDir) -> io::Result<UnixListener> {
    let (path, _directory) = address(folder.root())?;
    match std::fs::remove_file(&path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let listener = UnixListener::bind(&path)?;
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600))?;
    Ok(listener)
}

/// Removes the socket, so that commands do not try to use it.
pub fn unbind(folder: &DataDir) {
    if let Ok((path, _directory)) = address(folder.root())
        && let Err(error) = std::fs::remove_file(path)
    {
        tracing::debug!(%error, "could not remove the control socket");
    }
}

/// Serves the socket until the server stops. Each connection keeps a copy of `stopping`, so its sender can wait for them.
pub async fn serve(listener: UnixListener, router: Router, mut stopping: watch::Receiver<bool>) {
    loop {
        let accepted = tokio::select! {
            _ = stopping.wait_for(|stopping| *stopping) => return,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, _)) => {
                tokio::spawn(serve_connection(stream, router.clone(), stopping.clone()));
            }
            Err(error) => {
                tracing::warn!(%error, "control socket: could not accept a connection");
                tokio::time::sleep(Duration::from_secs(1)).await;
            }
        }
    }
}

async fn serve_connection(stream: UnixStream, router: Router, _open: watch::Receiver<bool>) {
    let mut builder = http1::Builder::new();
    builder.timer(TokioTimer::new()).header_read_timeout(HEADER_TIMEOUT);
    let service = service_fn(move |request| router.clone().oneshot(request));
    if let Err(error) = builder.serve_connection(TokioIo::new(stream), service).await {
        tracing::debug!(%error, "control socket: a connection ended early");
    }
}
