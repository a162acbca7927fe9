//! Reads and writes the TCP and TLS connections of clients that cannot use UDP. This happens outside the media thread,
//! so that floods of connections do not delay calls.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use alphorn_engine::budget::{Pool, network};
use alphorn_turn::Framing;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::media_thread::Command;
use crate::port::{AUTHENTICATION_TIMEOUT, Stream};

/// The maximum number of connections from one network, and from all. Unauthenticated ones are closed first.
const CONNECTIONS_PER_NETWORK_MAX: u64 = 512;
const CONNECTIONS_MAX: u64 = 2_048;

/// The number of packets that can wait for a connection. Further ones would arrive too late to be useful.
const QUEUE_PACKETS_MAX: usize = 256;
const WRITE_PACKETS_MAX: usize = 16;
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// A connection is read at 2,500 packets per second at most, in bursts of 250.
const PACKET_INTERVAL: Duration = Duration::from_micros(400);
const BURST: Duration = Duration::from_millis(100);

const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Accepts TCP connections until the server stops.
pub(crate) async fn accept(listener: TcpListener, commands: mpsc::Sender<Command>) {
    let connections = Pool::new(CONNECTIONS_PER_NETWORK_MAX, CONNECTIONS_MAX);
    loop {
        let Ok((stream, peer)) = listener.accept().await else {
            // The process may have no file descriptors left.
            connections.revoke_one();
            sleep(ACCEPT_PAUSE).await;
            continue;
        };
        let (Ok(share), Ok(())) = (connections.take(&network(peer.ip()), 1), stream.set_nodelay(true)) else {
            continue;
        };
        let commands = commands.clone();
        tokio::spawn(async move {
            tokio::select! {
                _ = serve(&commands, stream, peer, || share.set_busy(true)) => {}
                () = share.revoked() => {}
            }
        });
    }
}

/// Serves a connection until the client or the media thread closes it.
pub(crate) async fn serve(
    commands: &mpsc::Sender<Command>,
    stream: impl AsyncRead + AsyncWrite,
    peer: SocketAddr,
    on_authenticated: impl FnOnce(),
) -> io::Result<()> {
    let peer = SocketAddr::new(peer.ip().to_canonical(), peer.port());
    let (mut reader, writer) = tokio::io::split(stream);
    let mut start = [0; 10];
    timeout(AUTHENTICATION_TIMEOUT, reader.read_exact(&mut start)).await??;
    let framing = Framing::detect(&start).ok_or(io::ErrorKind::InvalidData)?;
    let (outgoing, queue) = mpsc::channel(QUEUE_PACKETS_MAX);
    let ((authenticate, authenticated), (answer, opened)) = (oneshot::channel(), oneshot::channel());
    let stream = Stream::new(framing, outgoing, authenticate);
    let _ended = commands.send(Command::OpenStream { peer, stream, answer }).await;
    if opened.await != Ok(true) {
        return Err(io::ErrorKind::AddrInUse.into());
    }
    let report = async {
        if authenticated.await.is_ok() {
            on_authenticated();
            std::future::pending::<()>().await;
        }
    };
    tokio::select! {
        outcome = read(commands, BufReader::new(start.as_slice().chain(reader)), framing, peer) => outcome,
        outcome = write(queue, writer, framing) => outcome,
        () = report => Err(io::ErrorKind::PermissionDenied.into()),
    }
}

async fn read(
    commands: &mpsc::Sender<Command>,
    mut reader: impl AsyncRead + Unpin,
    framing: Framing,
    peer: SocketAddr,
) -> io::Result<()> {
    let mut used_until = Instant::now();
    loop {
        let mut start = [0; 4];
        reader.read_exact(&mut start).await?;
        let position = framing.locate(&start).ok_or(io::ErrorKind::InvalidData)?;
        let mut packet = vec![0; position.len()];
        start[position.start..].chain(&mut reader).read_exact(&mut packet).await?;
        if commands.send(Command::StreamPacket { peer, packet }).await.is_err() {
            return Ok(());
        }
        let now = Instant::now();
        used_until = used_until.max(now) + PACKET_INTERVAL;
        if used_until > now + BURST {
            sleep_until(used_until - BURST).await;
        }
    }
}

async fn write(
    mut queue: mpsc::Receiver<Vec<u8>>,
    mut writer: impl AsyncWrite + Unpin,
    framing: Framing,
) -> io::Result<()> {
    let (mut packets, mut bytes) = (Vec::new(), Vec::new());
    while queue.recv_many(&mut packets, WRITE_PACKETS_MAX).await > 0 {
        bytes.clear();
        packets.drain(..).for_each(|packet| framing.append(&mut bytes, &packet));
        timeout(WRITE_TIMEOUT, writer.write_all(&bytes)).await??;
        timeout(WRITE_TIMEOUT, writer.flush()).await??;
    }
    Ok(())
}
