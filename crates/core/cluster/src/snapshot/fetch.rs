//! Fetches a snapshot of another node's store and verifies it.

use std::collections::VecDeque;
use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::time::Duration;

use alphorn_log::jetstream::Names;
use alphorn_model::{Digest, Seq, SystemEntropy, secret};
use alphorn_store::maintenance;
use alphorn_store::progress::{Reporter, Task};
use async_nats::Client;
use futures_util::StreamExt as _;
use futures_util::stream::iter;
use tokio::time::Instant;

use super::encryption::{Context, MessageCipher};
use super::{
    BUSY, CHUNK_BYTES, RequestKind, SnapshotError, SnapshotRequest, SnapshotResponse, broadcast_subject,
    nats, node_subject,
};

/// How long to collect responses to a request to all nodes.
const BROADCAST_TIMEOUT: Duration = Duration::from_millis(1_500);
/// Timeout of a request to one node.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);
/// Timeout of a request for a chunk. The chunks in flight may share a slow link between two sites.
const CHUNK_TIMEOUT: Duration = Duration::from_secs(30);
/// How often a request to one node is sent before it fails.
const ATTEMPTS: usize = 6;
/// How long the creation of a snapshot may make no progress. It can have terabytes.
const CREATION_TIMEOUT: Duration = Duration::from_secs(30 * 60);
/// How long to wait for nodes that serve others.
const BUSY_TIMEOUT: Duration = Duration::from_secs(12 * 3_600);
/// Pause between attempts, and between questions whether a snapshot is complete.
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// Number of chunks that are requested at the same time.
const CHUNKS_IN_FLIGHT_MAX: usize = 8;
/// Number of nodes that are tried, one after the other.
const NODES_TRIED_MAX: usize = 3;
/// Pause before busy nodes are asked again, and the timeout of a request that is not essential.
const SHORT_WAIT: Duration = Duration::from_secs(1);

/// A snapshot that was fetched and verified.
pub(crate) struct FetchedSnapshot {
    /// The node that created it.
    pub(crate) node: u32,
    /// The last record in it.
    pub(crate) applied: Seq,
    /// Its size.
    pub(crate) bytes: u64,
    /// The number of other nodes that have the same log.
    pub(crate) confirmations: usize,
}

/// Fetches the most recent snapshot with at least the records up to `minimum` into the file `target`. Returns `None` if no
/// node has one. For a required snapshot, it waits while the nodes serve others.
pub(crate) async fn fetch(
    client: &Client,
    names: &Names,
    cluster_secret: &str,
    minimum: Seq,
    is_required: bool,
    target: &Path,
) -> Result<Option<FetchedSnapshot>, SnapshotError> {
    let fetcher = SnapshotFetcher {
        client,
        names,
        cipher: MessageCipher::new(cluster_secret)?,
        run: secret::alphanumeric(&SystemEntropy, 20),
    };
    let mut offers = Vec::new();
    for response in fetcher.request_all(RequestKind::Offer).await? {
        match response {
            SnapshotResponse::Offer { node, applied, format } if applied >= minimum => {
                // The tables of another layout have to be rebuilt, so such a snapshot is the second choice.
                offers.push((format == alphorn_store::format_version(), applied, node));
            }
            _ => {}
        }
    }
    offers.sort_unstable();
    let mut nodes: VecDeque<_> =
        offers.into_iter().rev().take(NODES_TRIED_MAX).map(|offer| offer.2).collect();
    let (deadline, mut waiting) = (Instant::now() + BUSY_TIMEOUT, None);
    while let Some(node) = nodes.pop_front() {
        match fetcher.fetch(node, target, &mut waiting).await {
            Ok(snapshot) if snapshot.applied >= minimum => return Ok(Some(snapshot)),
            Ok(_) => tracing::warn!(node, "snapshot is too old"),
            Err(SnapshotError::Refused(why)) if why == BUSY && is_required && Instant::now() < deadline => {
                nodes.push_back(node);
                tokio::time::sleep(SHORT_WAIT).await;
            }
            Err(error) => tracing::warn!(node, %error, "could not fetch a snapshot"),
        }
    }
    Ok(None)
}

struct SnapshotFetcher<'a> {
    client: &'a Client,
    names: &'a Names,
    cipher: MessageCipher,
    run: String,
}

impl SnapshotFetcher<'_> {
    /// Encrypts a request. The context is that of its response.
    fn encrypt(&self, kind: RequestKind) -> Result<(Context, Vec<u8>), SnapshotError> {
        let request = SnapshotRequest { run: self.run.clone(), kind };
        let encrypted = self.cipher.encrypt(&Context::request(), &serde_json::to_vec(&request)?)?;
        Ok((Context::response_to(&request), encrypted))
    }

    /// Sends a request to all nodes and returns the responses that arrive in time.
    async fn request_all(&self, kind: RequestKind) -> Result<Vec<SnapshotResponse>, SnapshotError> {
        let (context, request) = self.encrypt(kind)?;
        let inbox = self.client.new_inbox();
        let mut messages = self.client.subscribe(inbox.clone()).await.map_err(nats)?;
        let subject = broadcast_subject(self.names);
        self.client.publish_with_reply(subject, inbox, request.into()).await.map_err(nats)?;
        let deadline = Instant::now() + BROADCAST_TIMEOUT;
        let mut responses = Vec::new();
        while let Ok(Some(message)) = tokio::time::timeout_at(deadline, messages.next()).await {
            // NATS reports that no node has subscribed.
            if message.status.is_some() {
                break;
            }
            let decrypted = self.cipher.decrypt(&context, &message.payload).ok();
            responses.extend(decrypted.and_then(|bytes| serde_json::from_slice(&bytes).ok()));
        }
        Ok(responses)
    }

    /// Sends a request to one node, repeatedly if necessary.
    async fn request(&self, node: u32, kind: RequestKind) -> Result<Vec<u8>, SnapshotError> {
        let mut failure = SnapshotError::Timeout;
        let timeout = if matches!(kind, RequestKind::Chunk(_)) { CHUNK_TIMEOUT } else { RESPONSE_TIMEOUT };
        for _ in 0..ATTEMPTS {
            let (context, request) = self.encrypt(kind.clone())?;
            let request = async_nats::Request::new().payload(request.into()).timeout(Some(timeout));
            let response = self.client.send_request(node_subject(self.names, node), request);
            match tokio::time::timeout(timeout, response).await {
                Ok(Ok(message)) => return self.cipher.decrypt(&context, &message.payload),
                Ok(Err(error)) => failure = nats(error),
                Err(_) => failure = SnapshotError::Timeout,
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Err(failure)
    }

    async fn progress(&self, node: u32) -> Option<SnapshotResponse> {
        let response = tokio::time::timeout(SHORT_WAIT, self.request(node, RequestKind::Progress)).await;
        serde_json::from_slice(&response.ok()?.ok()?).ok()
    }

    /// Lets a node create a snapshot; returns its size, last record and digest.
    async fn create(&self, node: u32, reporter: &mut Reporter) -> Result<(u64, Seq, Digest), SnapshotError> {
        let (mut deadline, mut written) = (Instant::now() + CREATION_TIMEOUT, 0);
        while Instant::now() < deadline {
            match serde_json::from_slice(&self.request(node, RequestKind::Create).await?)? {
                SnapshotResponse::Created { bytes, applied, digest } => return Ok((bytes, applied, digest)),
                SnapshotResponse::Pending => {
                    if let Some(SnapshotResponse::Progress { bytes, all }) = self.progress(node).await {
                        reporter.show(bytes, all);
                        if bytes > written {
                            (deadline, written) = (Instant::now() + CREATION_TIMEOUT, bytes);
                        }
                    }
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
                SnapshotResponse::Refused(why) => return Err(SnapshotError::Refused(why)),
                SnapshotResponse::Offer { .. }
                | SnapshotResponse::Progress { .. }
                | SnapshotResponse::Digest { .. } => {
                    return Err(SnapshotError::UnexpectedResponse);
                }
            }
        }
        Err(SnapshotError::Timeout)
    }

    async fn fetch(
        &self,
        node: u32,
        target: &Path,
        waiting: &mut Option<Reporter>,
    ) -> Result<FetchedSnapshot, SnapshotError> {
        let reporter = waiting.get_or_insert_with(|| Reporter::begin(target, Task::AwaitSnapshot));
        let (bytes, applied, digest) = self.create(node, reporter).await?;
        *waiting = None;
        self.download(node, bytes, target).await?;
        let release = self.encrypt(RequestKind::Release)?.1.into();
        // Otherwise the other node deletes its file a minute later.
        drop(
            self.client
                .publish_with_reply(node_subject(self.names, node), self.client.new_inbox(), release)
                .await,
        );
        let path = target.to_owned();
        let verified = tokio::task::spawn_blocking(move || verify(&path, applied, &digest));
        verified.await.map_err(std::io::Error::other)??;
        let confirmations = self.count_confirming_peers(node, applied, &digest).await?;
        Ok(FetchedSnapshot { node, applied, bytes, confirmations })
    }

    /// Downloads several chunks at the same time and writes them in order.
    async fn download(&self, node: u32, bytes: u64, target: &Path) -> Result<(), SnapshotError> {
        let mut file = File::create(target)?;
        let step = usize::try_from(CHUNK_BYTES).unwrap_or(usize::MAX);
        let mut chunks = iter((0..bytes).step_by(step))
            .map(|offset| async move { (offset, self.request(node, RequestKind::Chunk(offset)).await) })
            .buffered(CHUNKS_IN_FLIGHT_MAX);
        let mut reporter = Reporter::begin(target, Task::DownloadSnapshot);
        while let Some((offset, chunk)) = chunks.next().await {
            let chunk = chunk?;
            if u64::try_from(chunk.len()) != Ok((bytes - offset).min(CHUNK_BYTES)) {
                return Err(SnapshotError::UnexpectedResponse);
            }
            file.write_all(&chunk)?;
            reporter.show(offset, bytes);
        }
        Ok(file.sync_all()?)
    }

    /// Counts the other nodes that have the same log as the snapshot. Fails if one has a different log.
    async fn count_confirming_peers(
        &self,
        creator: u32,
        seq: Seq,
        digest: &Digest,
    ) -> Result<usize, SnapshotError> {
        let mut count = 0;
        for response in self.request_all(RequestKind::Digest(seq)).await? {
            match response {
                SnapshotResponse::Digest { node, .. } if node == creator => {}
                SnapshotResponse::Digest { digest: other, .. } if other == *digest => count += 1,
                SnapshotResponse::Digest { node, .. } => return Err(SnapshotError::Diverged(node)),
                _ => {}
            }
        }
        Ok(count)
    }
}

fn verify(path: &Path, applied: Seq, digest: &Digest) -> Result<(), SnapshotError> {
    match maintenance::find_snapshot_problem(path, applied, digest)? {
        None => Ok(()),
        Some(problem) => Err(SnapshotError::Damaged(problem)),
    }
}
