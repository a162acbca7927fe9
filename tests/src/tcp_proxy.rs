//! A TCP proxy that can stop forwarding data while its connections stay open, like a failed network switch.
//! Data arrives late or never.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::{Builder, Runtime};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::ports;

/// Size of the buffer for each direction.
const BUFFER_BYTES: usize = 64 << 10;

/// Forwards connections from its own address to another one. Dropping it closes all connections.
#[derive(Debug)]
pub struct TcpProxy {
    address: SocketAddr,
    forwarding: watch::Sender<bool>,
    refusing: watch::Sender<bool>,
    bytes: Arc<AtomicUsize>,
    task: JoinHandle<()>,
}

impl TcpProxy {
    /// Starts a proxy to an address.
    ///
    /// # Errors
    /// If no port is free.
    pub fn start(to: SocketAddr) -> std::io::Result<Self> {
        let [address] = ports::find_free()?;
        let listener = std::net::TcpListener::bind(address)?;
        listener.set_nonblocking(true)?;
        let (forwarding, state) = watch::channel(true);
        let (refusing, refusals) = watch::channel(false);
        let bytes = Arc::<AtomicUsize>::default();
        let counter = Arc::clone(&bytes);
        let task = async move {
            if let Ok(listener) = TcpListener::from_std(listener) {
                accept(listener, to, state, refusals, counter).await;
            }
        };
        Ok(Self { address, forwarding, refusing, bytes, task: proxy_runtime()?.spawn(task) })
    }

    /// Returns the address that accepts connections.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Returns the number of bytes that were forwarded in both directions.
    #[must_use]
    pub fn forwarded_bytes(&self) -> usize {
        self.bytes.load(Relaxed)
    }

    /// Stops forwarding. Connections stay open, and new ones are accepted, but no data arrives.
    pub fn block(&self) {
        self.forwarding.send_replace(false);
    }

    /// Closes all connections, and new ones at once, so that clients notice the failure without a timeout.
    pub fn disconnect(&self) {
        self.block();
        self.refusing.send_replace(true);
    }

    /// Resumes forwarding, including data that was sent in the meantime on connections that are still open.
    pub fn unblock(&self) {
        self.refusing.send_if_modified(std::mem::take);
        self.forwarding.send_replace(true);
    }
}

/// Returns the runtime of all proxies. It has a thread of its own, so that proxies work while a test blocks.
fn proxy_runtime() -> std::io::Result<&'static Runtime> {
    static RUNTIME: OnceLock<Runtime> = OnceLock::new();
    if let Some(runtime) = RUNTIME.get() {
        return Ok(runtime);
    }
    let runtime = Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    Ok(RUNTIME.get_or_init(|| runtime))
}

impl Drop for TcpProxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn accept(
    listener: TcpListener,
    to: SocketAddr,
    forwarding: watch::Receiver<bool>,
    mut refusing: watch::Receiver<bool>,
    bytes: Arc<AtomicUsize>,
) {
    // Dropping this task closes the connections.
    let mut connections = tokio::task::JoinSet::new();
    loop {
        tokio::select! {
            Ok((client, _)) = listener.accept() => {
                if !*refusing.borrow() {
                    connections.spawn(connect(client, to, forwarding.clone(), Arc::clone(&bytes)));
                }
            }
            Ok(()) = refusing.changed() => {
                if *refusing.borrow() {
                    connections.abort_all();
                }
            }
            Some(_) = connections.join_next() => {}
            else => return,
        }
    }
}

async fn connect(
    client: TcpStream,
    to: SocketAddr,
    mut forwarding: watch::Receiver<bool>,
    bytes: Arc<AtomicUsize>,
) {
    if forwarding.wait_for(|forwarding| *forwarding).await.is_err() {
        return;
    }
    let Ok(server) = TcpStream::connect(to).await else { return };
    for stream in [&client, &server] {
        // An error only makes the connection slower.
        let _ = stream.set_nodelay(true);
    }
    let ((from_client, to_client), (from_server, to_server)) = (client.into_split(), server.into_split());
    // When one direction ends, the other is closed, too.
    tokio::select! {
        () = forward(from_client, to_server, forwarding.clone(), &bytes) => {}
        () = forward(from_server, to_client, forwarding, &bytes) => {}
    }
}

async fn forward(
    mut from: OwnedReadHalf,
    mut to: OwnedWriteHalf,
    mut forwarding: watch::Receiver<bool>,
    bytes: &AtomicUsize,
) {
    let mut buffer = vec![0; BUFFER_BYTES];
    while let Ok(length @ 1..) = from.read(&mut buffer).await {
        if forwarding.wait_for(|forwarding| *forwarding).await.is_err() {
            return;
        }
        let Some(chunk) = buffer.get(..length) else { return };
        bytes.fetch_add(length, Relaxed);
        if to.write_all(chunk).await.is_err() {
            return;
        }
    }
    // The end of the connection is also delayed.
    let _closed = forwarding.wait_for(|forwarding| *forwarding).await;
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn data_sent_through_a_blocked_proxy_arrives_after_it_is_unblocked() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let proxy = TcpProxy::start(listener.local_addr().unwrap()).unwrap();
        let mut client = TcpStream::connect(proxy.address()).await.unwrap();
        let (mut server, _) = listener.accept().await.unwrap();
        let mut message = [0; 3];
        client.write_all(b"one").await.unwrap();
        server.read_exact(&mut message).await.unwrap();
        proxy.block();
        client.write_all(b"two").await.unwrap();
        let received =
            tokio::time::timeout(Duration::from_millis(100), server.read_exact(&mut message)).await;
        assert!(received.is_err());
        proxy.unblock();
        server.read_exact(&mut message).await.unwrap();
        assert_eq!(&message, b"two");
    }
}
