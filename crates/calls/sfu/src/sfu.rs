//! The state machine of all calls: conferences, participants, tracks and connections.

mod drain;
mod internal;
mod layer_choice;
mod line_quality;
mod media;
mod membership;
mod negotiation;
mod nodes;
mod signalling;
mod track;
mod voices;

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

use prost::Message as _;
use str0m::Event;
use str0m::net::Receive;

use crate::budget::is_feedback;
use crate::connection::{Connection, ConnectionError, Feedback};
use crate::ids::{ConnectionId, ParticipantId, TrackId};
use crate::protocol::{Response, SignalResponse};
use crate::relay::{self, Link, RUN_BYTES};
use crate::route::Route;
use crate::settings::Settings;
use crate::stun::local_fragment;
use crate::workers::{Job, Workers};
use line_quality::LineQuality;
use track::{Origin, Subscription, Track};
use voices::Turn;

pub use internal::{InternalClient, InternalStatus, ReceivedFrame, SentFrame};
pub use membership::{Join, JoinError, refusal};
pub use voices::Voice;

/// The shortest time between two rounds of sending. Packets are collected meanwhile, because each call of str0m is more
/// expensive than a packet.
const FLUSH_INTERVAL: Duration = Duration::from_millis(2);

/// The interval at which layers, key frames and negotiations are checked.
const TICK_INTERVAL: Duration = Duration::from_millis(100);

/// str0m remembers every address of a client. One that needs more than this has to join again.
const ADDRESSES_USED_MAX: usize = 256;

/// An action for the caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Output {
    /// Send a datagram.
    Datagram {
        /// The destination.
        destination: Route,
        /// The content.
        contents: Vec<u8>,
    },
    /// Send a message through a participant's WebSocket.
    Signal {
        /// The participant.
        participant: ParticipantId,
        /// The content.
        message: Vec<u8>,
    },
    /// Close a participant's WebSocket, because the participant left.
    Close {
        /// The participant.
        participant: ParticipantId,
    },
}

/// Counters and sizes since the start, without names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Statistics {
    /// Calls now in which participants of this node take part.
    pub calls: usize,
    /// Participants of this node now.
    pub participants: usize,
    /// Tracks now that participants of this node send.
    pub tracks: usize,
    /// Other nodes now to which calls are connected.
    pub nodes: usize,
    /// Media packets received.
    pub packets_received: u64,
    /// Media packets sent.
    pub packets_sent: u64,
    /// Media packets received from other nodes.
    pub packets_received_from_nodes: u64,
    /// Media packets sent to other nodes.
    pub packets_sent_to_nodes: u64,
    /// Datagrams of unknown senders, and of participants who exceeded their budget.
    pub datagrams_dropped: u64,
    /// Connections that failed.
    pub connections_failed: u64,
}

/// A conference. It exists as long as it has participants.
struct Conference {
    sid: String,
    participants: Vec<ParticipantId>,
}

/// The node to which a participant is connected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Home {
    node: u32,
    /// Whether the node has listed the participant since it last started to list all of them.
    is_confirmed: bool,
}

/// A participant.
struct Participant {
    sid: String,
    conference: String,
    /// `None` if the participant is connected to this node.
    home: Option<Home>,
    join: Join,
    joined_at_ms: u64,
    /// A number that increases with each update for other participants.
    version: u32,
    is_active: bool,
    /// The connection on which the client sends.
    publisher: ConnectionId,
    /// The connection on which the client receives. Either the same one, or a second one for which the server makes the
    /// offers.
    subscriber: ConnectionId,
    tracks: Vec<TrackId>,
    subscriptions: BTreeMap<TrackId, Subscription>,
    /// When the client was asked for an offer, until it arrives.
    offer_requested: Option<Instant>,
    /// The remaining bytes of data messages that the participant may send until the next tick.
    data_budget: usize,
    line: LineQuality,
    turn: Turn,
}

impl Participant {
    /// Returns whether the client makes all offers.
    fn has_one_connection(&self) -> bool {
        self.publisher == self.subscriber
    }
}

/// Forwards the media of calls.
pub struct Sfu {
    settings: Settings,
    /// Identifies this start for other nodes.
    run: [u8; RUN_BYTES],
    /// The starts of other nodes to which there was a connection.
    runs: HashSet<[u8; RUN_BYTES]>,
    /// The connections to other nodes, by their number.
    links: BTreeMap<u32, Link>,
    /// When the last participants have to leave, because the server is about to stop.
    drained_at: Option<Instant>,
    conferences: HashMap<String, Conference>,
    participants: HashMap<ParticipantId, Participant>,
    /// The participants within this program, by their conference.
    internals: HashMap<String, Vec<internal::Internal>>,
    tracks: HashMap<TrackId, Track>,
    track_sids: HashMap<String, TrackId>,
    /// The tracks of other nodes.
    origins: HashMap<Origin, TrackId>,
    connections: HashMap<ConnectionId, Box<Connection>>,
    workers: Workers,
    by_fragment: HashMap<String, ConnectionId>,
    by_address: HashMap<Route, ConnectionId>,
    deadlines: BTreeSet<(Instant, ConnectionId)>,
    /// Connections with packets to send at `flush_at`.
    waiting: Vec<ConnectionId>,
    flush_at: Option<Instant>,
    /// The earliest time for the next round with media.
    media_at: Instant,
    has_media: bool,
    /// Participants whose media sections do not match their subscriptions yet.
    unsettled: HashSet<ParticipantId>,
    /// Participants who muted or unmuted a track recently, and whether others still have to learn of the latest change.
    muting: HashMap<ParticipantId, bool>,
    tick_at: Instant,
    ticks: u64,
    datagrams: VecDeque<(Route, Vec<u8>)>,
    signals: VecDeque<Output>,
    next_id: u64,
    statistics: Statistics,
}

impl Sfu {
    /// Creates an SFU without calls.
    #[must_use]
    pub fn new(settings: Settings, now: Instant) -> Self {
        let mut run = [0; RUN_BYTES];
        settings.entropy.fill(&mut run);
        // Requests with ids of an earlier start must not concern anybody.
        let [a, b, c, d, ..] = run;
        Self {
            workers: Workers::new(&settings),
            settings,
            run,
            runs: HashSet::new(),
            links: BTreeMap::new(),
            drained_at: None,
            conferences: HashMap::new(),
            participants: HashMap::new(),
            internals: HashMap::new(),
            tracks: HashMap::new(),
            track_sids: HashMap::new(),
            origins: HashMap::new(),
            connections: HashMap::new(),
            by_fragment: HashMap::new(),
            by_address: HashMap::new(),
            deadlines: BTreeSet::new(),
            waiting: Vec::new(),
            flush_at: None,
            media_at: now,
            has_media: false,
            unsettled: HashSet::new(),
            muting: HashMap::new(),
            tick_at: now,
            ticks: 0,
            datagrams: VecDeque::new(),
            signals: VecDeque::new(),
            next_id: u64::from(u32::from_be_bytes([a, b, c, d])) << 32,
            statistics: Statistics::default(),
        }
    }

    /// Returns the next action. `None` if there is nothing to do until the next input or [`Self::deadline`].
    pub fn poll(&mut self) -> Option<Output> {
        if let Some((destination, contents)) = self.datagrams.pop_front() {
            return Some(Output::Datagram { destination, contents });
        }
        self.signals.pop_front()
    }

    /// Returns the time of the next call of [`Self::handle_timeout`]. `None` if there are no calls and no other nodes.
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let link = self.links.values().map(Link::deadline).min();
        if self.connections.is_empty() && self.internals.is_empty() {
            return link;
        }
        let connection = self.deadlines.first().map(|(deadline, _)| *deadline);
        [Some(self.tick_at), connection, self.flush_at, link].into_iter().flatten().min()
    }

    /// Returns the statistics.
    #[must_use]
    pub fn statistics(&self) -> Statistics {
        let own = self.participants.values().filter(|participant| participant.home.is_none());
        let calls = own.clone().map(|participant| &participant.conference).collect::<HashSet<_>>();
        Statistics {
            calls: calls.len(),
            participants: own.clone().count(),
            tracks: own.map(|participant| participant.tracks.len()).sum(),
            nodes: self.links.values().filter(|link| link.is_connected()).count(),
            ..self.statistics
        }
    }

    /// Takes a datagram. Those of unknown senders cost one look into a table, and are never answered.
    pub fn receive(&mut self, now: Instant, source: SocketAddr, datagram: &[u8]) {
        if let Some(node) = relay::sender(datagram) {
            return self.receive_from_node(now, node, source, datagram);
        }
        self.receive_from_client(now, Route::Udp(source), datagram);
    }

    /// Takes a packet that cannot be from another node, because it arrived by TCP or TURN.
    pub fn receive_from_client(&mut self, now: Instant, route: Route, datagram: &[u8]) {
        let (protocol, source) = route.parts();
        let Some(local) = self.settings.addresses.iter().find(|local| local.is_ipv4() == source.is_ipv4())
        else {
            return;
        };
        let local = *local;
        let parse = || Receive::new(protocol, source, local, datagram).ok();
        let known = self.by_address.get(&route).copied();
        let id = match local_fragment(datagram) {
            None => known,
            Some(fragment) => match self.by_fragment.get(fragment).copied() {
                Some(id) if known == Some(id) => Some(id),
                Some(id) if parse().is_some_and(|packet| self.is_accepted(id, now, packet)) => {
                    self.learn_address(id, route);
                    Some(id)
                }
                _ => None,
            },
        };
        let id = id.filter(|id| {
            self.connections.get_mut(id).is_some_and(|connection| connection.budget.charge(now, datagram))
        });
        match id.and_then(|id| Some((id, parse()?))) {
            Some((id, _)) if is_feedback(datagram) => {
                if let Some(connection) = self.connections.get_mut(&id) {
                    connection.queue_feedback(Feedback {
                        received_at: now,
                        route,
                        local,
                        contents: datagram.to_vec(),
                    });
                }
                self.wake(id, now);
            }
            Some((id, packet)) => self.drive(id, now, packet),
            None => self.statistics.datagrams_dropped += 1,
        }
    }

    /// Returns [`Statistics::datagrams_dropped`] without counting anything else.
    #[must_use]
    pub const fn datagrams_dropped(&self) -> u64 {
        self.statistics.datagrams_dropped
    }

    /// Returns whether a participant has proved that this route is theirs.
    #[must_use]
    pub fn knows(&self, route: Route) -> bool {
        self.by_address.contains_key(&route)
    }

    /// Forgets whose route this is, for example because its connection was closed.
    pub fn forget_route(&mut self, route: Route) {
        if let Some(connection) = self.by_address.remove(&route).and_then(|id| self.connections.get_mut(&id))
        {
            connection.addresses.retain(|address| *address != route);
        }
    }

    fn is_accepted(&self, id: ConnectionId, now: Instant, packet: Receive<'_>) -> bool {
        let connection = self.connections.get(&id);
        connection.is_some_and(|it| it.addresses_used < ADDRESSES_USED_MAX && it.accepts(now, packet))
    }

    /// The client proved that this address is its own.
    fn learn_address(&mut self, id: ConnectionId, route: Route) {
        const ADDRESSES_MAX: usize = 32;
        self.forget_route(route);
        self.by_address.insert(route, id);
        if let Some(connection) = self.connections.get_mut(&id) {
            connection.addresses.push(route);
            connection.addresses_used += 1;
            if connection.addresses.len() > ADDRESSES_MAX {
                self.by_address.remove(&connection.addresses.remove(0));
            }
        }
    }

    /// Runs all tasks that are due.
    pub fn handle_timeout(&mut self, now: Instant) {
        self.run_connections(now);
        if self.tick_at <= now {
            self.tick_at = now + TICK_INTERVAL;
            self.ticks += 1;
            self.tick(now);
        }
        self.run_links(now);
    }

    fn tick(&mut self, now: Instant) {
        self.settle(now);
        self.update_internals();
        self.drain_some(now);
        self.check_turns();
        if self.ticks.is_multiple_of(2) {
            self.choose_all_layers(now);
        }
        if self.ticks.is_multiple_of(4) {
            self.report_speakers();
        }
        if self.ticks.is_multiple_of(5) {
            self.announce_muting();
        }
        if self.ticks.is_multiple_of(10) {
            self.measure_layers(now);
            self.check_lines();
        }
    }

    /// Runs the connections whose time has come, and those with waiting packets if a round is due.
    fn run_connections(&mut self, now: Instant) {
        let mut ids = Vec::new();
        if self.flush_at.take_if(|flush_at| *flush_at <= now).is_some() {
            ids.append(&mut self.waiting);
            if std::mem::take(&mut self.has_media) {
                self.media_at = now + FLUSH_INTERVAL;
            }
        }
        ids.extend(self.deadlines.iter().take_while(|(deadline, _)| *deadline <= now).map(|(_, id)| *id));
        let mut jobs = Vec::with_capacity(ids.len());
        for id in ids {
            if let Some(mut connection) = self.connections.remove(&id) {
                self.deadlines.remove(&(connection.deadline, id));
                connection.is_waiting = false;
                jobs.push(Job { id, connection, now });
            }
        }
        let results = self.workers.run(jobs);
        self.datagrams.extend(results.datagrams);
        // An event can concern any connection, so all of them are put back first.
        let mut outcomes = Vec::new();
        for (Job { id, mut connection, .. }, outcome) in results.jobs {
            self.statistics.packets_sent += std::mem::take(&mut connection.packets_sent);
            schedule(&mut self.deadlines, id, &mut connection, now);
            if !outcome.as_ref().is_ok_and(Vec::is_empty) {
                outcomes.push((id, connection.participant, outcome));
            }
            self.connections.insert(id, connection);
        }
        for (id, participant, outcome) in outcomes {
            self.handle_outcome(id, participant, outcome, now);
        }
    }

    /// Schedules a connection for sending.
    fn wake(&mut self, id: ConnectionId, now: Instant) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        if !std::mem::replace(&mut connection.is_waiting, true) {
            self.waiting.push(id);
        }
        self.flush_at.get_or_insert(now + FLUSH_INTERVAL);
    }

    /// Passes a packet to a connection.
    fn drive(&mut self, id: ConnectionId, now: Instant, packet: Receive<'_>) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        self.deadlines.remove(&(connection.deadline, id));
        let outcome = connection.drive(now, Some(packet), &mut self.datagrams);
        schedule(&mut self.deadlines, id, connection, now);
        let participant = connection.participant;
        self.handle_outcome(id, participant, outcome, now);
    }

    /// Handles the events of a connection. If it has failed, the participant has to join again.
    fn handle_outcome(
        &mut self,
        id: ConnectionId,
        participant: ParticipantId,
        outcome: Result<Vec<Event>, ConnectionError>,
        now: Instant,
    ) {
        match outcome {
            Ok(events) => {
                for event in events {
                    self.handle_event(id, participant, event, now);
                }
            }
            Err(error) => {
                tracing::debug!(%error, "a connection of a call failed");
                self.statistics.connections_failed += 1;
                self.send_away(participant);
            }
        }
    }

    /// Sends a message to a client of this node. Others receive messages from their own node.
    fn signal(&mut self, participant: ParticipantId, response: Response) {
        if self.participants.get(&participant).is_some_and(|participant| !participant.has_connection()) {
            return;
        }
        let message = SignalResponse { message: Some(response) }.encode_to_vec();
        self.signals.push_back(Output::Signal { participant, message });
    }

    const fn new_id(&mut self) -> u64 {
        self.next_id += 1;
        self.next_id
    }

    /// Returns a random id or secret with this number of characters.
    fn random_text(&self, length: usize) -> String {
        // There are 64 characters, so that all are equally likely. Two of them occur twice, because ids contain no
        // punctuation.
        const LETTERS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789ab";
        let mut bytes = vec![0; length];
        self.settings.entropy.fill(&mut bytes);
        bytes.iter().map(|byte| char::from(LETTERS[usize::from(byte % 64)])).collect()
    }
}

/// Notes when a connection has to run again. A deadline in the past would keep the thread busy.
fn schedule(
    deadlines: &mut BTreeSet<(Instant, ConnectionId)>,
    id: ConnectionId,
    connection: &mut Connection,
    now: Instant,
) {
    connection.deadline = connection.deadline.max(now + Duration::from_micros(500));
    deadlines.insert((connection.deadline, id));
}
