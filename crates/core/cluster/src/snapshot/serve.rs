//! Serves snapshots of this node's store to other nodes: one at a time, in a temporary file next to the store.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use alphorn_log::LogError;
use alphorn_log::jetstream::{ClusterHandle, State};
use alphorn_store::{Store, maintenance};
use async_nats::Message;
use futures_util::StreamExt as _;
use futures_util::stream::select;
use parking_lot::Mutex;
use tokio::time::Instant;
use zeroize::Zeroizing;

use super::encryption::{Context, MessageCipher};
use super::{
    BUSY, CHUNK_BYTES, RequestKind, SnapshotError, SnapshotRequest, SnapshotResponse, broadcast_subject,
    node_subject,
};

/// A snapshot without requests for this long is deleted.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum number of requests that are processed at the same time.
const REQUESTS_MAX: usize = 16;
/// Disk space that must remain free after the creation of a snapshot.
const RESERVED_BYTES: u64 = 256 << 20;

enum Stage {
    Pending,
    Created { file: Arc<File>, response: SnapshotResponse },
    Failed(String),
}

struct SnapshotFile {
    /// The transfer for which it was created.
    run: String,
    last_used: Instant,
    stage: Stage,
}

impl SnapshotFile {
    fn is_idle(&self) -> bool {
        self.last_used.elapsed() > IDLE_TIMEOUT && !matches!(self.stage, Stage::Pending)
    }
}

struct SnapshotServer {
    cluster: ClusterHandle,
    cipher: MessageCipher,
    store: Store,
    /// The snapshot that is being created or downloaded.
    current: Mutex<Option<SnapshotFile>>,
}

/// Serves snapshots of a store until the connection to NATS is closed.
pub async fn serve_snapshots(cluster: ClusterHandle, secret: Zeroizing<String>, store: Store) {
    let cipher = match MessageCipher::new(&secret) {
        Ok(cipher) => cipher,
        Err(error) => return tracing::warn!(%error, "snapshot server unavailable"),
    };
    let (client, names, node) = (cluster.client().clone(), cluster.names().clone(), cluster.node());
    let (Ok(to_all), Ok(to_this_node)) = (
        client.subscribe(broadcast_subject(&names)).await,
        client.subscribe(node_subject(&names, node)).await,
    ) else {
        return;
    };
    let server = Arc::new(SnapshotServer { cluster, cipher, store, current: Mutex::new(None) });
    maintenance::discard(&server.temporary_path());
    let requests = select(to_all, to_this_node).for_each_concurrent(REQUESTS_MAX, |message| {
        let server = Arc::clone(&server);
        async move { server.respond(&message).await }
    });
    let mut tick = tokio::time::interval(IDLE_TIMEOUT);
    tokio::pin!(requests);
    loop {
        tokio::select! {
            () = &mut requests => return,
            _ = tick.tick() => server.remove_idle(),
        }
    }
}

impl SnapshotServer {
    fn temporary_path(&self) -> PathBuf {
        self.store.path().with_added_extension("lent")
    }

    async fn respond(self: &Arc<Self>, message: &Message) {
        // A fenced node may have wrong data, or the number of another node.
        let Some(reply) = message.reply.clone().filter(|_| !self.cluster.is_fenced()) else { return };
        match self.handle(message).await {
            Ok(Some(response)) => {
                if let Err(error) = self.cluster.client().publish(reply, response.into()).await {
                    tracing::debug!(%error, "could not respond to a snapshot request");
                }
            }
            Ok(None) => {}
            // Anybody with access to NATS can send invalid requests.
            Err(error) => tracing::debug!(%error, "invalid snapshot request"),
        }
    }

    async fn handle(self: &Arc<Self>, message: &Message) -> Result<Option<Vec<u8>>, SnapshotError> {
        let decrypted = self.cipher.decrypt(&Context::request(), &message.payload)?;
        let request: SnapshotRequest = serde_json::from_slice(&decrypted)?;
        let context = Context::response_to(&request);
        let response = match request.kind {
            RequestKind::Chunk(offset) => {
                let chunk = self.read_chunk(&request.run, offset).await?;
                return self.cipher.encrypt(&context, &chunk).map(Some);
            }
            RequestKind::Offer => self.is_caught_up().then(|| SnapshotResponse::Offer {
                node: self.cluster.node(),
                applied: self.cluster.applied(),
                format: alphorn_store::format_version(),
            }),
            RequestKind::Digest(seq) => {
                let digest = self.cluster.digest_at(seq);
                digest.map(|digest| SnapshotResponse::Digest { node: self.cluster.node(), digest })
            }
            RequestKind::Progress => {
                let [bytes, all] = [&self.temporary_path(), self.store.path()]
                    .map(|path| path.metadata().map_or(0, |file| file.len()));
                Some(SnapshotResponse::Progress { bytes, all })
            }
            RequestKind::Release => {
                self.current.lock().take_if(|snapshot| {
                    snapshot.run == request.run && !matches!(snapshot.stage, Stage::Pending)
                });
                None
            }
            RequestKind::Create => Some(self.create(&request.run)),
        };
        response.map(|response| self.cipher.encrypt(&context, &serde_json::to_vec(&response)?)).transpose()
    }

    /// Whether this node has all records. A node of a standby site may have them, although it cannot write.
    fn is_caught_up(&self) -> bool {
        matches!(*self.cluster.state().borrow(), State::Live | State::ReadOnly(LogError::Standby))
    }

    /// Starts to create a snapshot for a transfer, or reports how far its creation is.
    fn create(self: &Arc<Self>, run: &str) -> SnapshotResponse {
        let mut current = self.current.lock();
        match current.as_mut().filter(|snapshot| !snapshot.is_idle()) {
            Some(snapshot) if snapshot.run == run => {
                snapshot.last_used = Instant::now();
                return match &snapshot.stage {
                    Stage::Pending => SnapshotResponse::Pending,
                    Stage::Created { response, .. } => response.clone(),
                    Stage::Failed(why) => SnapshotResponse::Refused(why.clone()),
                };
            }
            Some(_) => return SnapshotResponse::Refused(BUSY.to_owned()),
            None => {}
        }
        *current =
            Some(SnapshotFile { run: run.to_owned(), last_used: Instant::now(), stage: Stage::Pending });
        let server = Arc::clone(self);
        tokio::task::spawn_blocking(move || {
            let stage = match create_file(&server.store, &server.temporary_path()) {
                Ok((file, response)) => Stage::Created { file: Arc::new(file), response },
                Err(error) => {
                    tracing::warn!(%error, "could not create a snapshot for another node");
                    Stage::Failed(error.to_string())
                }
            };
            if let Some(snapshot) = server.current.lock().as_mut() {
                snapshot.last_used = Instant::now();
                snapshot.stage = stage;
            }
        });
        tracing::info!("serving a snapshot to another node");
        SnapshotResponse::Pending
    }

    async fn read_chunk(&self, run: &str, offset: u64) -> Result<Vec<u8>, SnapshotError> {
        let file = {
            let mut current = self.current.lock();
            let snapshot = current.as_mut().filter(|snapshot| snapshot.run == run);
            let snapshot = snapshot.ok_or(SnapshotError::UnexpectedResponse)?;
            snapshot.last_used = Instant::now();
            let Stage::Created { file, .. } = &snapshot.stage else {
                return Err(SnapshotError::UnexpectedResponse);
            };
            Arc::clone(file)
        };
        let read = tokio::task::spawn_blocking(move || {
            let length = file.metadata()?.len().saturating_sub(offset).min(CHUNK_BYTES);
            let mut chunk = vec![0; usize::try_from(length).unwrap_or_default()];
            file.read_exact_at(&mut chunk, offset)?;
            Ok(chunk)
        });
        read.await.map_err(std::io::Error::other)?
    }

    fn remove_idle(&self) {
        let mut current = self.current.lock();
        if current.as_ref().is_some_and(SnapshotFile::is_idle) {
            *current = None;
        }
    }
}

/// Creates a verified copy of the store. The file is deleted while it is still open, so that its space is freed even if
/// the process is killed.
fn create_file(store: &Store, target: &Path) -> Result<(File, SnapshotResponse), SnapshotError> {
    let database = store.path();
    let needed = std::fs::metadata(database)?.len().saturating_add(RESERVED_BYTES);
    let disk = rustix::fs::statvfs(database).map_err(std::io::Error::from)?;
    let free = disk.f_bavail.saturating_mul(disk.f_frsize);
    if free <= needed {
        return Err(SnapshotError::DiskSpace { needed, free });
    }
    let (applied, digest) = store.copy_verified(target, None)?;
    let file = File::open(target)?;
    let bytes = file.metadata()?.len();
    maintenance::discard(target);
    Ok((file, SnapshotResponse::Created { bytes, applied, digest }))
}
