//! The state machine: holds the allocations and relays their packets.

mod requests;

#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_model::{Clock, Entropy};

use crate::allocation::{Allocation, ClientAddress, is_relayed};
use crate::budget::{Budget, ResponseBudget};
use crate::credentials::{CREDENTIALS_LIFETIME, CredentialKey};
use crate::message::{Message, MessageBuilder, attribute, channel_data, kind, parse_channel_data};

/// An account can send 20 Mbit/s, in at most 5,000 packets per second.
const BYTE_COST: Duration = Duration::from_nanos(400);
const PACKET_COST_MIN: Duration = Duration::from_micros(200);

/// The settings of a TURN server.
#[derive(Clone)]
pub struct Settings {
    /// The key with which credentials were issued.
    pub key: CredentialKey,
    /// The addresses of the media server. Clients reach it at the first one of each family.
    pub media_addresses: Vec<SocketAddr>,
    /// The clock for the expiry of credentials.
    pub clock: Arc<dyn Clock>,
    /// The source of relayed ports.
    pub entropy: Arc<dyn Entropy>,
}

/// What the caller has to do with a packet.
#[derive(Debug, PartialEq, Eq)]
pub enum Action<'a> {
    /// Send these bytes to a client.
    Send(ClientAddress, Vec<u8>),
    /// Pass these bytes to the media server, as a datagram from this relayed address.
    PassToMediaServer(SocketAddr, &'a [u8]),
}

/// What the allocations of an account share.
#[derive(Default)]
struct Account {
    allocations: usize,
    budget: Budget,
}

/// Returns whether a datagram on the shared port is for the TURN server. The first byte tells (RFC 7983), except that
/// binding requests with a user name are ICE checks for the media server.
#[must_use]
pub fn is_for_turn(datagram: &[u8]) -> bool {
    match datagram {
        [0, 1, ..] => {
            Message::parse(datagram).is_some_and(|message| message.get(attribute::USERNAME).is_none())
        }
        [0, 0x03..=0x09 | 0x16, ..] | [0x40..=0x7f, ..] => true,
        _ => false,
    }
}

/// A STUN and TURN server.
pub struct Turn {
    settings: Settings,
    allocations: HashMap<ClientAddress, Allocation>,
    by_relayed: HashMap<SocketAddr, ClientAddress>,
    accounts: HashMap<String, Account>,
    sessions: HashSet<u64>,
    /// By the pseudonym of an account: credentials that expire until this second are invalid.
    revoked: HashMap<String, u64>,
    responses: ResponseBudget,
}

impl Turn {
    /// Creates a server without allocations.
    #[must_use]
    pub fn new(settings: Settings) -> Self {
        let mut seed = [0; 16];
        settings.entropy.fill(&mut seed);
        Self {
            settings,
            allocations: HashMap::new(),
            by_relayed: HashMap::new(),
            accounts: HashMap::new(),
            sessions: HashSet::new(),
            revoked: HashMap::new(),
            responses: ResponseBudget::new(seed),
        }
    }

    /// Handles a packet of a client. `None` if it is dropped.
    pub fn receive<'a>(
        &mut self,
        now: Instant,
        client: ClientAddress,
        packet: &'a [u8],
    ) -> Option<Action<'a>> {
        if let Some(allocation) = self.allocations.get(&client) {
            let cost = (BYTE_COST * u32::try_from(packet.len()).ok()?).max(PACKET_COST_MIN);
            if !self.accounts.get_mut(&allocation.account)?.budget.charge(now, cost) {
                return None;
            }
        }
        if let Some((channel, contents)) = parse_channel_data(packet) {
            let peer = self.allocations.get(&client)?.peer_of_channel(channel)?;
            return self.relay(client, peer, contents);
        }
        let message = Message::parse(packet)?;
        if message.kind == kind::SEND_INDICATION {
            let peer = message.addresses(attribute::XOR_PEER_ADDRESS).next()?;
            return self.relay(client, peer, message.get(attribute::DATA)?);
        }
        self.respond(now, client, &message).map(|response| Action::Send(client, response))
    }

    /// Returns the client and the packet for a datagram that the media server sends to a relayed address.
    #[must_use]
    pub fn wrap_media(&self, relayed: SocketAddr, contents: &[u8]) -> Option<(ClientAddress, Vec<u8>)> {
        self.wrap(self.media_address(relayed)?, relayed, contents)
    }

    /// Returns whether a client has an allocation.
    #[must_use]
    pub fn knows(&self, client: ClientAddress) -> bool {
        self.allocations.contains_key(&client)
    }

    /// Returns the number of allocations.
    #[must_use]
    pub fn allocation_count(&self) -> usize {
        self.allocations.len()
    }

    /// Removes the allocation of a client.
    pub fn release(&mut self, client: ClientAddress) {
        let Some(allocation) = self.allocations.remove(&client) else { return };
        self.by_relayed.remove(&allocation.relayed);
        if let Some(account) = self.accounts.get_mut(&allocation.account) {
            account.allocations -= 1;
        }
    }

    /// Accepts the credentials of a session in a call.
    pub fn begin_session(&mut self, session: u64) {
        self.sessions.insert(session);
    }

    /// Ends the credentials of a session, and their allocations.
    pub fn end_session(&mut self, session: u64) {
        self.sessions.remove(&session);
        self.release_all(|allocation| allocation.session == Some(session));
    }

    /// Ends the allocations of an account, and the credentials that it has got so far.
    pub fn revoke(&mut self, account: &str) {
        let account = self.settings.key.pseudonym(account);
        self.release_all(|allocation| allocation.account == account);
        self.revoked.insert(account, self.settings.clock.now_ms() / 1000 + CREDENTIALS_LIFETIME.as_secs());
    }

    fn release_all(&mut self, has_ended: impl Fn(&Allocation) -> bool) {
        let ended = self.allocations.iter().filter(|(_, allocation)| has_ended(allocation));
        for client in ended.map(|(client, _)| *client).collect::<Vec<_>>() {
            self.release(client);
        }
    }

    /// Removes what has expired. To be called about once per second.
    pub fn expire(&mut self, now: Instant) {
        self.release_all(|allocation| allocation.expires_at <= now);
        let now_s = self.settings.clock.now_ms() / 1000;
        self.revoked.retain(|_, until_s| *until_s >= now_s);
        // Not in `release`, where a client could renew its budget by allocating again.
        self.accounts.retain(|_, account| account.allocations > 0);
    }

    /// Returns the address of the media server in the same family.
    fn media_address(&self, like: SocketAddr) -> Option<SocketAddr> {
        self.settings.media_addresses.iter().copied().find(|address| address.is_ipv4() == like.is_ipv4())
    }

    fn relay<'a>(
        &mut self,
        client: ClientAddress,
        peer: SocketAddr,
        contents: &'a [u8],
    ) -> Option<Action<'a>> {
        let source = self.allocations.get(&client)?.relayed;
        let is_media = self.media_address(source) == Some(peer);
        if !is_media && !is_relayed(peer) {
            return None;
        }
        // Some clients request one permission for all ports of an address. Sending to a port permits its answers.
        self.allocations.get_mut(&client)?.permit(peer)?;
        if is_media {
            return Some(Action::PassToMediaServer(source, contents));
        }
        self.wrap(source, peer, contents).map(|(receiver, packet)| Action::Send(receiver, packet))
    }

    fn wrap(
        &self,
        source: SocketAddr,
        relayed: SocketAddr,
        contents: &[u8],
    ) -> Option<(ClientAddress, Vec<u8>)> {
        let client = *self.by_relayed.get(&relayed)?;
        if let Some(channel) = self.allocations.get(&client)?.peer(source)?.channel {
            return Some((client, channel_data(channel, contents)));
        }
        let indication = MessageBuilder::new(kind::DATA_INDICATION, self.random())
            .with_address(attribute::XOR_PEER_ADDRESS, source)
            .with(attribute::DATA, contents);
        Some((client, indication.finish()))
    }

    fn random<const N: usize>(&self) -> [u8; N] {
        let mut bytes = [0; N];
        self.settings.entropy.fill(&mut bytes);
        bytes
    }
}
