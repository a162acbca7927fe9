//! Starts the media server, and sends requests to its thread.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use alphorn_model::{Clock, Entropy};
use alphorn_sfu::protocol::IceServer;
use alphorn_sfu::{
    Certificate, ClusterSettings, Join, JoinError, NodeContact, ParticipantId, Settings, Voice,
};
use alphorn_turn::CredentialKey;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{mpsc, oneshot, watch};

use crate::addresses::{own_addresses, turn_urls};
use crate::media_thread::{self, CallStatistics, Command, SharedStatistics};
use crate::rules::RoomRules;
use crate::token::TokenKey;
use crate::{port, sockets, streams};

/// The size of the thread's request queue.
const COMMANDS_MAX: usize = 4_096;

/// The number of nodes whose TURN servers are offered for calls between two devices.
const TURN_NODES_MAX: usize = 2;

/// The maximum number of simultaneous calls of one account, on all its devices.
const CALLS_PER_ACCOUNT_MAX: usize = 4;

/// The limit for all calls of a node, as a multiple of the limit for one call.
const TOTAL_FACTOR: usize = 4;

/// The limits for listeners of one call and of a node, as multiples of the limit for participants of one call.
const LISTENERS_FACTOR: usize = 10;
const LISTENERS_TOTAL_FACTOR: usize = 20;

/// This server as a node of a cluster.
pub struct ClusterNode {
    /// The number of the node.
    pub number: u32,
    /// The secret for connections between the nodes' media servers.
    pub secret: [u8; 32],
}

/// The settings of the media server.
pub struct CallSettings {
    /// The address of the UDP and TCP sockets.
    pub listen: SocketAddr,
    /// The addresses for clients. If empty, the machine's own addresses are used.
    pub addresses: Vec<IpAddr>,
    /// The host name and port at which clients reach this server with TURN over TLS.
    pub tls_address: Option<String>,
    /// The maximum number of participants in one call.
    pub participants_max: usize,
    /// The key for tokens, which all nodes of a cluster share.
    pub secret: [u8; 32],
    /// The cluster, if this server is a node of one.
    pub cluster: Option<ClusterNode>,
    /// The clock.
    pub clock: Arc<dyn Clock>,
    /// The source of random ids and secrets.
    pub entropy: Arc<dyn Entropy>,
}

/// The reason for which calls are not available.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The port is in use, or the thread cannot be started.
    #[error("cannot listen on {0} (UDP): {1}")]
    Listen(SocketAddr, io::Error),
    /// No certificate can be generated.
    #[error("cannot generate a certificate: {0}")]
    Certificate(#[from] rcgen::Error),
}

/// The media server. Cheap to clone.
#[derive(Clone)]
pub struct Calls {
    pub(crate) commands: mpsc::Sender<Command>,
    statistics: Arc<SharedStatistics>,
    contact: watch::Receiver<Option<NodeContact>>,
    pub(crate) tokens: TokenKey,
    pub(crate) turn_key: CredentialKey,
    pub(crate) rules: RoomRules,
    node: u32,
    participants_max: usize,
    /// The URLs of the TURN servers of all nodes, including this one.
    turn_urls: Arc<Mutex<BTreeMap<u32, Vec<String>>>>,
}

impl Calls {
    /// Opens the port and starts the thread. Must be called within a Tokio runtime, with which both end.
    ///
    /// # Errors
    /// If the port is in use.
    pub fn start(settings: &CallSettings) -> Result<Self, StartError> {
        let failed = |error| StartError::Listen(settings.listen, error);
        let (socket, listener) = sockets::open(settings.listen).map_err(failed)?;
        let local = socket.local_addr().map_err(failed)?;
        let mut own = match settings.listen.ip() {
            ip if ip.is_unspecified() => own_addresses(),
            ip => vec![ip],
        };
        own.retain(|address| address.is_ipv4() || local.is_ipv6());
        let with_port = |addresses: &[IpAddr]| {
            addresses.iter().map(|address| SocketAddr::new(*address, local.port())).collect::<Vec<_>>()
        };
        // Other nodes may be in the same private network, or reach this one only at its public addresses.
        let cluster = settings.cluster.as_ref().map(|cluster| ClusterSettings {
            node: cluster.number,
            secret: cluster.secret,
            addresses: with_port(&[own.as_slice(), &settings.addresses].concat()),
        });
        let sfu = Settings {
            certificate: certificate()?,
            addresses: with_port(if settings.addresses.is_empty() { &own } else { &settings.addresses }),
            cluster,
            participants_max: settings.participants_max,
            participants_per_owner_max: CALLS_PER_ACCOUNT_MAX,
            participants_total_max: settings.participants_max.saturating_mul(TOTAL_FACTOR),
            listeners_max: settings.participants_max.saturating_mul(LISTENERS_FACTOR),
            listeners_total_max: settings.participants_max.saturating_mul(LISTENERS_TOTAL_FACTOR),
            threads: std::thread::available_parallelism().map_or(1, usize::from),
            send: Some(port::direct_sender(&socket).map_err(failed)?),
            clock: Arc::clone(&settings.clock),
            entropy: Arc::clone(&settings.entropy),
        };
        let (commands, waiting) = mpsc::channel(COMMANDS_MAX);
        let statistics = Arc::new(SharedStatistics::default());
        tracing::info!(addresses = ?sfu.addresses, "calls are available");
        let (announce, contact) = watch::channel(None);
        let turn_key = CredentialKey::new(&settings.secret);
        let turn = alphorn_turn::Settings {
            key: turn_key.clone(),
            media_addresses: sfu.addresses.clone(),
            clock: Arc::clone(&settings.clock),
            entropy: Arc::clone(&settings.entropy),
        };
        let node = settings.cluster.as_ref().map_or(0, |cluster| cluster.number);
        let urls = turn_urls(&sfu.addresses, settings.tls_address.as_deref());
        let turn_urls = Arc::new(Mutex::new(BTreeMap::from([(node, urls)])));
        media_thread::start(sfu, turn, socket, waiting, Arc::clone(&statistics), announce).map_err(failed)?;
        if let Some(listener) = listener {
            tokio::spawn(streams::accept(listener, commands.clone()));
        }
        let tokens = TokenKey::new(&settings.secret);
        let participants_max = settings.participants_max;
        let rules = RoomRules::default();
        Ok(Self { commands, statistics, contact, tokens, turn_key, rules, node, participants_max, turn_urls })
    }

    /// Serves a TURN client whose connection arrived on another port, until it ends.
    pub async fn serve_stream(
        &self,
        stream: impl AsyncRead + AsyncWrite,
        peer: SocketAddr,
        on_authenticated: impl FnOnce(),
    ) {
        if let Err(error) = streams::serve(&self.commands, stream, peer, on_authenticated).await {
            tracing::debug!(%error, "a TURN connection ended");
        }
    }

    /// Returns the URLs of this node's TURN server.
    #[must_use]
    pub fn turn_urls(&self) -> Vec<String> {
        self.turn_urls.lock().get(&self.node).cloned().unwrap_or_default()
    }

    /// Offers TURN over TLS at a further host and port, such as that of an edge.
    pub fn offer_tls_address(&self, address: &str) {
        let mut all = self.turn_urls.lock();
        let own = all.entry(self.node).or_default();
        let new = Vec::from_iter(turn_urls(&[], Some(address)).into_iter().filter(|url| !own.contains(url)));
        own.extend(new);
    }

    /// Sets the URLs of the other nodes' TURN servers, by the number of the node.
    pub fn set_turn_urls_of_nodes(&self, mut urls: BTreeMap<u32, Vec<String>>) {
        urls.insert(self.node, self.turn_urls());
        *self.turn_urls.lock() = urls;
    }

    /// Returns the same TURN servers on all nodes, because two devices can only meet on one that both of them use.
    pub(crate) fn shared_turn_urls(&self) -> Vec<String> {
        self.turn_urls.lock().values().take(TURN_NODES_MAX).flatten().cloned().collect()
    }

    /// Returns the TURN server for a participant. Clients that can use UDP reach the SFU without it.
    pub(crate) fn ice_servers(&self, now_ms: u64, user: &str, session: u64) -> Vec<IceServer> {
        let credentials = self.turn_key.issue_for_session(now_ms, user, session);
        let urls = self.turn_urls().into_iter().filter(|url| url.ends_with("=tcp")).collect();
        vec![IceServer { urls, username: credentials.username, credential: credentials.password }]
    }

    /// Returns how other nodes reach this media server. That changes when it starts again.
    #[must_use]
    pub fn contact(&self) -> watch::Receiver<Option<NodeContact>> {
        self.contact.clone()
    }

    /// Sets how the media servers of other nodes are reached.
    pub async fn set_nodes(&self, nodes: Vec<NodeContact>) {
        let _ended = self.commands.send(Command::SetNodes { nodes }).await;
    }

    /// Tells all participants to join again on other nodes, a few at a time, within this time.
    pub async fn drain(&self, duration: Duration) {
        let _ended = self.commands.send(Command::Drain { duration }).await;
    }

    /// Returns the maximum number of participants in one call.
    #[must_use]
    pub const fn participants_max(&self) -> usize {
        self.participants_max
    }

    /// Returns the statistics, which are updated every second.
    #[must_use]
    pub fn statistics(&self) -> CallStatistics {
        *self.statistics.lock()
    }

    /// Adds a participant, whose messages are sent to `messages`. When that channel closes, the participant has left.
    pub(crate) async fn join(
        &self,
        join: Join,
        session: u64,
        messages: mpsc::Sender<Vec<u8>>,
    ) -> Result<ParticipantId, JoinError> {
        let (answer, joined) = oneshot::channel();
        let command = Command::Join { join: Box::new(join), session, messages, answer };
        if self.commands.send(command).await.is_err() {
            return Err(JoinError::ServerFull);
        }
        joined.await.unwrap_or(Err(JoinError::ServerFull))
    }

    /// Forwards a message from a participant, and returns the time that the thread spent on it.
    pub(crate) async fn send(&self, participant: ParticipantId, message: Vec<u8>) -> Duration {
        let (answer, handled) = oneshot::channel();
        // A thread that has ended has no participants.
        let _ended = self.commands.send(Command::Message { participant, message, answer }).await;
        handled.await.unwrap_or_default()
    }

    /// Removes a participant who is no longer allowed to take part, and notifies their client.
    pub(crate) async fn expel(&self, participant: ParticipantId) {
        let _ended = self.commands.send(Command::Expel { participant }).await;
    }

    /// Changes when a participant is heard.
    pub(crate) async fn set_voice(&self, participant: ParticipantId, voice: Voice) {
        let _ended = self.commands.send(Command::SetVoice { participant, voice }).await;
    }

    /// Removes a participant, and tells their client to join again.
    pub(crate) async fn send_away(&self, participant: ParticipantId) {
        let _ended = self.commands.send(Command::SendAway { participant }).await;
    }

    /// Ends the TURN credentials of an account.
    pub(crate) fn revoke(&self, account: &str) {
        if self.commands.try_send(Command::Revoke { account: account.to_owned() }).is_err() {
            tracing::warn!(
                account,
                "calls are too busy to revoke TURN credentials, which end within an hour"
            );
        }
    }

    /// Removes a participant whose WebSocket is closed.
    pub(crate) async fn leave(&self, participant: ParticipantId) {
        let _ended = self.commands.send(Command::Leave { participant }).await;
    }
}

/// Generates a certificate, which is valid until the next start. Clients receive its fingerprint through their
/// WebSocket.
fn certificate() -> Result<Certificate, rcgen::Error> {
    let key = rcgen::KeyPair::generate()?;
    let certificate = rcgen::CertificateParams::new(Vec::new())?.self_signed(&key)?;
    Ok(Certificate { certificate: certificate.der().to_vec(), private_key: key.serialize_der() })
}
