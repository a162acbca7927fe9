//! The thread of the media server, which connects the state machine with its socket and a queue of requests.

use std::collections::HashMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_sfu::{Join, JoinError, NodeContact, Output, ParticipantId, Settings, Sfu, Statistics, Voice};
use alphorn_turn::Turn;
use alphorn_worker::supervise;
use tokio::net::UdpSocket;
use tokio::sync::{Mutex, mpsc, oneshot, watch};

use crate::port::{Port, PortStatistics, Stream};

/// The maximum number of datagrams or requests in one batch.
const BATCH: usize = 64;

/// Larger datagrams do not exist in calls.
const DATAGRAM_BYTES_MAX: usize = 2_048;

/// The interval at which statistics are updated, and unused allocations and streams are removed.
const MAINTENANCE_INTERVAL: Duration = Duration::from_secs(1);

/// Counters and sizes of the media server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CallStatistics {
    /// Calls and their media.
    pub sfu: Statistics,
    /// Connections and the TURN server.
    pub port: PortStatistics,
}

/// The statistics, which the thread updates every second.
pub(crate) type SharedStatistics = parking_lot::Mutex<CallStatistics>;

/// What the media thread does for an internal participant.
pub(crate) type Action = Box<dyn FnOnce(&mut Sfu, Instant) + Send>;

/// A request to the thread.
pub(crate) enum Command {
    Join {
        join: Box<Join>,
        /// The number in the participant's TURN credentials.
        session: u64,
        messages: mpsc::Sender<Vec<u8>>,
        answer: oneshot::Sender<Result<ParticipantId, JoinError>>,
    },
    Message {
        participant: ParticipantId,
        message: Vec<u8>,
        /// Receives the time that the message took.
        answer: oneshot::Sender<Duration>,
    },
    Leave {
        participant: ParticipantId,
    },
    Expel {
        participant: ParticipantId,
    },
    SendAway {
        participant: ParticipantId,
    },
    SetVoice {
        participant: ParticipantId,
        voice: Voice,
    },
    /// Acts for a participant within this program.
    Internal(Action),
    /// Ends the TURN credentials of an account.
    Revoke {
        account: String,
    },
    /// Adds a TCP or TLS connection.
    OpenStream {
        peer: SocketAddr,
        stream: Stream,
        /// Receives whether it was accepted.
        answer: oneshot::Sender<bool>,
    },
    StreamPacket {
        peer: SocketAddr,
        packet: Vec<u8>,
    },
    /// Sets how the other nodes are reached.
    SetNodes {
        nodes: Vec<NodeContact>,
    },
    /// Moves all participants to other nodes within this time.
    Drain {
        duration: Duration,
    },
}

/// Starts the thread. After a panic, it starts again without participants, whose clients join again.
///
/// # Errors
/// If the system cannot start it.
pub(crate) fn start(
    settings: Settings,
    turn: alphorn_turn::Settings,
    socket: std::net::UdpSocket,
    commands: mpsc::Receiver<Command>,
    statistics: Arc<SharedStatistics>,
    contact: watch::Sender<Option<NodeContact>>,
) -> io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let commands = Mutex::new(commands);
    let run = async move {
        match UdpSocket::from_std(socket) {
            Ok(socket) => {
                supervise("calls", || async {
                    let sfu = Sfu::new(settings.clone(), Instant::now());
                    contact.send_replace(sfu.contact());
                    let thread = MediaThread {
                        sfu,
                        socket: &socket,
                        port: Port::new(&socket, Turn::new(turn.clone())),
                        clients: HashMap::new(),
                        statistics: &statistics,
                    };
                    thread.run(&mut *commands.lock().await).await;
                })
                .await;
            }
            Err(error) => tracing::error!(%error, "calls are no longer available: cannot use their socket"),
        }
    };
    std::thread::Builder::new().name("calls".to_owned()).spawn(move || runtime.block_on(run)).map(drop)
}

struct MediaThread<'a> {
    sfu: Sfu,
    socket: &'a UdpSocket,
    port: Port<'a>,
    /// The channels for messages to participants, and their TURN sessions.
    clients: HashMap<ParticipantId, (mpsc::Sender<Vec<u8>>, u64)>,
    statistics: &'a SharedStatistics,
}

impl MediaThread<'_> {
    async fn run(mut self, commands: &mut mpsc::Receiver<Command>) {
        let mut datagram = vec![0; DATAGRAM_BYTES_MAX];
        let mut maintain_at = Instant::now();
        loop {
            let deadline = self.sfu.deadline().map_or(maintain_at, |deadline| deadline.min(maintain_at));
            tokio::select! {
                ready = self.socket.readable() => {
                    if ready.is_ok() {
                        self.receive(&mut datagram);
                    }
                }
                command = commands.recv() => {
                    let Some(command) = command else { return };
                    self.handle(command);
                    for _ in 0..BATCH {
                        let Ok(command) = commands.try_recv() else { break };
                        self.handle(command);
                    }
                }
                () = tokio::time::sleep_until(deadline.into()) => {}
            }
            let now = Instant::now();
            if self.sfu.deadline().is_some_and(|deadline| deadline <= now) {
                self.sfu.handle_timeout(now);
            }
            self.send();
            if now >= maintain_at {
                maintain_at = now + MAINTENANCE_INTERVAL;
                self.port.expire(&mut self.sfu, now);
                *self.statistics.lock() =
                    CallStatistics { sfu: self.sfu.statistics(), port: self.port.statistics() };
            }
        }
    }

    fn receive(&mut self, datagram: &mut [u8]) {
        for _ in 0..BATCH {
            // Errors concern earlier datagrams that could not be delivered.
            let Ok((length, source)) = self.socket.try_recv_from(datagram) else { return };
            let source = SocketAddr::new(source.ip().to_canonical(), source.port());
            if let Some(datagram) = datagram.get(..length) {
                self.port.receive_datagram(&mut self.sfu, Instant::now(), source, datagram);
            }
        }
    }

    fn handle(&mut self, command: Command) {
        let now = Instant::now();
        match command {
            Command::Join { join, session, messages, answer } => {
                let joined = self.sfu.join(now, *join);
                if let Ok(id) = joined {
                    self.clients.insert(id, (messages, session));
                    self.port.turn.begin_session(session);
                }
                // If the receiver is gone, its WebSocket closes, and the participant leaves.
                let _gone = answer.send(joined);
            }
            Command::Message { participant, message, answer } => {
                self.sfu.handle_message(now, participant, &message);
                let _gone = answer.send(now.elapsed());
            }
            Command::Leave { participant } => self.sfu.leave(participant),
            Command::Expel { participant } => self.sfu.expel(participant),
            Command::SendAway { participant } => self.sfu.send_away(participant),
            Command::SetVoice { participant, voice } => self.sfu.set_voice(participant, voice),
            Command::Internal(action) => action(&mut self.sfu, now),
            Command::Revoke { account } => self.port.turn.revoke(&account),
            Command::OpenStream { peer, stream, answer } => {
                let _gone = answer.send(self.port.open_stream(&mut self.sfu, peer, stream));
            }
            Command::StreamPacket { peer, packet } => {
                self.port.receive_from_stream(&mut self.sfu, now, peer, &packet);
            }
            Command::SetNodes { nodes } => self.sfu.set_nodes(now, &nodes),
            Command::Drain { duration } => self.sfu.drain(now, duration),
        }
    }

    fn send(&mut self) {
        while let Some(output) = self.sfu.poll() {
            match output {
                Output::Datagram { destination, contents } => self.port.send_media(destination, contents),
                Output::Signal { participant, message } => {
                    let is_sent = self
                        .clients
                        .get(&participant)
                        .is_some_and(|(client, _)| client.try_send(message).is_ok());
                    if !is_sent {
                        // A client that does not read its messages is removed. It can join again.
                        self.sfu.leave(participant);
                    }
                }
                Output::Close { participant } => {
                    if let Some((_, session)) = self.clients.remove(&participant) {
                        self.port.turn.end_session(session);
                    }
                }
            }
        }
    }
}
