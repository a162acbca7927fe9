//! Authenticates and answers requests. Specification: RFC 8489, section 9.2; RFC 8656, sections 7, 8, 10 and 12.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use super::Turn;
use crate::allocation::{Allocation, ClientAddress, Peer, RELAY_V4, RELAY_V6, is_relayed};
use crate::credentials::{Holder, REALM};
use crate::message::{IntegrityKey, Message, MessageBuilder, attribute, is_channel, kind};

const BAD_REQUEST: u16 = 400;
const UNAUTHENTICATED: u16 = 401;
const FORBIDDEN: u16 = 403;
const ALLOCATION_MISMATCH: u16 = 437;
const STALE_NONCE: u16 = 438;
const FAMILY_NOT_SUPPORTED: u16 = 440;
const WRONG_CREDENTIALS: u16 = 441;
const UNSUPPORTED_TRANSPORT: u16 = 442;
const QUOTA_REACHED: u16 = 486;
const INSUFFICIENT_CAPACITY: u16 = 508;

const PROTOCOL_UDP: u8 = 17;

/// For how long an allocation lasts without being refreshed, and at all.
const LIFETIME_S: u32 = 600;
const AGE_MAX: Duration = Duration::from_secs(24 * 3_600);

/// Browsers allocate once for each URL, network interface and connection.
const ALLOCATIONS_PER_ACCOUNT_MAX: usize = 64;
const ALLOCATIONS_MAX: usize = 8_192;

/// Browsers ignore candidates with lower ports.
const PORT_MIN: u16 = 1_024;
const PORT_ATTEMPTS: usize = 32;

/// A success response, or an error code.
type Outcome = Result<MessageBuilder, u16>;

impl Turn {
    pub(super) fn respond(
        &mut self,
        now: Instant,
        client: ClientAddress,
        request: &Message<'_>,
    ) -> Option<Vec<u8>> {
        let requests =
            [kind::BINDING, kind::ALLOCATE, kind::REFRESH, kind::CREATE_PERMISSION, kind::CHANNEL_BIND];
        // Floods do not hold up clients that have an allocation, or prove their address with a nonce.
        let is_nonce =
            |nonce| self.settings.key.is_nonce(self.settings.clock.now_ms(), client.socket(), nonce);
        let is_known = self.knows(client) || request.get(attribute::NONCE).is_some_and(is_nonce);
        if !requests.contains(&request.kind) || !(is_known || self.may_answer_unverified(now, client)) {
            return None;
        }
        let unsigned = if request.kind == kind::BINDING {
            MessageBuilder::success(request).with_address(attribute::XOR_MAPPED_ADDRESS, client.socket())
        } else {
            match self.authenticate(client, request) {
                Ok((holder, key)) => {
                    let outcome = self.execute(now, client, holder, request);
                    return Some(
                        outcome.unwrap_or_else(|code| MessageBuilder::error(request, code)).sign(&key),
                    );
                }
                // The signature was valid, and the client needs the new nonce to keep its allocation.
                Err(STALE_NONCE) => return Some(self.challenge(client, request, STALE_NONCE).finish()),
                Err(code) => self.challenge(client, request, code),
            }
        };
        (!is_known || self.may_answer_unverified(now, client)).then(|| unsigned.finish())
    }

    fn may_answer_unverified(&mut self, now: Instant, client: ClientAddress) -> bool {
        match client {
            ClientAddress::Udp(address) => self.responses.charge(now, address.ip()),
            ClientAddress::Stream(_) => true,
        }
    }

    fn challenge(&self, client: ClientAddress, request: &Message<'_>, code: u16) -> MessageBuilder {
        let nonce = self.settings.key.nonce(self.settings.clock.now_ms(), client.socket());
        MessageBuilder::error(request, code)
            .with(attribute::REALM, REALM.as_bytes())
            .with(attribute::NONCE, nonce.as_bytes())
    }

    /// Returns whose credentials a request has, and the key for the response.
    fn authenticate<'a>(
        &self,
        client: ClientAddress,
        request: &Message<'a>,
    ) -> Result<(Holder<'a>, IntegrityKey), u16> {
        let username = request.get(attribute::USERNAME).and_then(|name| str::from_utf8(name).ok());
        let username = username.ok_or(UNAUTHENTICATED)?;
        let holder = Holder::parse(username).ok_or(UNAUTHENTICATED)?;
        let key = self.settings.key.credentials(username).integrity_key();
        let now_ms = self.settings.clock.now_ms();
        let has_ended = (request.kind == kind::ALLOCATE && holder.expiry_s <= now_ms / 1000)
            || holder.session.is_some_and(|session| !self.sessions.contains(&session))
            || self.revoked.get(holder.account).is_some_and(|until_s| holder.expiry_s <= *until_s);
        if !request.is_signed_with(&key) || has_ended {
            return Err(UNAUTHENTICATED);
        }
        let nonce = request.get(attribute::NONCE).unwrap_or_default();
        if !self.settings.key.is_nonce(now_ms, client.socket(), nonce) {
            return Err(STALE_NONCE);
        }
        Ok((holder, key))
    }

    fn execute(
        &mut self,
        now: Instant,
        client: ClientAddress,
        holder: Holder<'_>,
        request: &Message<'_>,
    ) -> Outcome {
        if self.allocations.get(&client).is_some_and(|allocation| allocation.account != holder.account) {
            return Err(WRONG_CREDENTIALS);
        }
        match request.kind {
            kind::ALLOCATE => self.allocate(now, client, holder, request),
            kind::REFRESH => self.refresh(now, client, request),
            kind::CHANNEL_BIND => self.bind_channel(client, request),
            _ => self.create_permissions(client, request),
        }
    }

    fn allocate(
        &mut self,
        now: Instant,
        client: ClientAddress,
        holder: Holder<'_>,
        request: &Message<'_>,
    ) -> Outcome {
        let relayed = match self.allocations.get(&client) {
            Some(allocation) if allocation.transaction == request.transaction => allocation.relayed,
            Some(_) => return Err(ALLOCATION_MISMATCH),
            None => {
                let relayed = self.free_address(request)?;
                let count = &mut self.accounts.entry(holder.account.to_owned()).or_default().allocations;
                if *count >= ALLOCATIONS_PER_ACCOUNT_MAX {
                    return Err(QUOTA_REACHED);
                }
                *count += 1;
                let allocation = Allocation {
                    relayed,
                    account: holder.account.to_owned(),
                    session: holder.session,
                    transaction: request.transaction,
                    created_at: now,
                    expires_at: now + Duration::from_secs(LIFETIME_S.into()),
                    peers: Vec::new(),
                };
                self.allocations.insert(client, allocation);
                self.by_relayed.insert(relayed, client);
                relayed
            }
        };
        Ok(MessageBuilder::success(request)
            .with_address(attribute::XOR_RELAYED_ADDRESS, relayed)
            .with_address(attribute::XOR_MAPPED_ADDRESS, client.socket())
            .with(attribute::LIFETIME, &LIFETIME_S.to_be_bytes()))
    }

    fn free_address(&self, request: &Message<'_>) -> Result<SocketAddr, u16> {
        let [PROTOCOL_UDP, ..] = request.word(attribute::REQUESTED_TRANSPORT).ok_or(BAD_REQUEST)? else {
            return Err(UNSUPPORTED_TRANSPORT);
        };
        let ip = match request.word(attribute::REQUESTED_ADDRESS_FAMILY) {
            // Browsers request no family, and could not reach a media server without IPv4 from the default one.
            None if self.settings.media_addresses.iter().all(SocketAddr::is_ipv6) => RELAY_V6,
            None | Some([1, ..]) => RELAY_V4,
            Some([2, ..]) => RELAY_V6,
            Some(_) => return Err(FAMILY_NOT_SUPPORTED),
        };
        if self.allocations.len() >= ALLOCATIONS_MAX {
            return Err(INSUFFICIENT_CAPACITY);
        }
        (0..PORT_ATTEMPTS)
            .map(|_| SocketAddr::new(ip, u16::from_be_bytes(self.random())))
            .find(|address| address.port() >= PORT_MIN && !self.by_relayed.contains_key(address))
            .ok_or(INSUFFICIENT_CAPACITY)
    }

    fn refresh(&mut self, now: Instant, client: ClientAddress, request: &Message<'_>) -> Outcome {
        let allocation = self.allocations.get_mut(&client).ok_or(ALLOCATION_MISMATCH)?;
        let lifetime_s = if request.word(attribute::LIFETIME) == Some([0; 4]) { 0 } else { LIFETIME_S };
        allocation.expires_at =
            (now + Duration::from_secs(lifetime_s.into())).min(allocation.created_at + AGE_MAX);
        if lifetime_s == 0 {
            self.release(client);
        }
        Ok(MessageBuilder::success(request).with(attribute::LIFETIME, &lifetime_s.to_be_bytes()))
    }

    fn create_permissions(&mut self, client: ClientAddress, request: &Message<'_>) -> Outcome {
        request.addresses(attribute::XOR_PEER_ADDRESS).next().ok_or(BAD_REQUEST)?;
        for peer in request.addresses(attribute::XOR_PEER_ADDRESS) {
            self.permit(client, peer)?;
        }
        Ok(MessageBuilder::success(request))
    }

    fn bind_channel(&mut self, client: ClientAddress, request: &Message<'_>) -> Outcome {
        let [high, low, ..] = request.word(attribute::CHANNEL_NUMBER).ok_or(BAD_REQUEST)?;
        let channel = u16::from_be_bytes([high, low]);
        let address = request.addresses(attribute::XOR_PEER_ADDRESS).next().ok_or(BAD_REQUEST)?;
        let bound = self.allocations.get(&client).ok_or(ALLOCATION_MISMATCH)?.peer_of_channel(channel);
        if !is_channel(channel) || bound.is_some_and(|bound| bound != address) {
            return Err(BAD_REQUEST);
        }
        if *self.permit(client, address)?.channel.get_or_insert(channel) != channel {
            return Err(BAD_REQUEST);
        }
        Ok(MessageBuilder::success(request))
    }

    fn permit(&mut self, client: ClientAddress, peer: SocketAddr) -> Result<&mut Peer, u16> {
        // Clients may leave out the port here. It is checked for each packet.
        let is_media = self.media_address(peer).is_some_and(|media| media.ip() == peer.ip());
        let allocation = self.allocations.get_mut(&client).ok_or(ALLOCATION_MISMATCH)?;
        if !is_media && !is_relayed(peer) {
            return Err(FORBIDDEN);
        }
        allocation.permit(peer).ok_or(INSUFFICIENT_CAPACITY)
    }
}
