//! What depends on time or on forged addresses. `tests/capabilities` covers the rest through real sockets.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use alphorn_model::SystemEntropy;

use super::*;
use crate::Credentials;

#[derive(Default)]
struct TestClock(AtomicU64);

impl Clock for TestClock {
    fn now_ms(&self) -> u64 {
        self.0.load(Relaxed)
    }
}

struct World {
    turn: Turn,
    clock: Arc<TestClock>,
    now: Instant,
}

fn client(port: u16) -> ClientAddress {
    ClientAddress::Udp(([198, 51, 100, 1], port).into())
}

fn media() -> SocketAddr {
    ([203, 0, 113, 7], 3478).into()
}

impl World {
    fn new() -> Self {
        let clock = Arc::new(TestClock::default());
        let settings = Settings {
            key: CredentialKey::new(b"secret"),
            media_addresses: vec![media()],
            clock: clock.clone(),
            entropy: Arc::new(SystemEntropy),
        };
        Self { turn: Turn::new(settings), clock, now: Instant::now() }
    }

    fn wait(&mut self, seconds: u64) {
        self.now += Duration::from_secs(seconds);
        self.clock.0.fetch_add(seconds * 1000, Relaxed);
        self.turn.expire(self.now);
    }

    fn credentials(&self, account: &str) -> Credentials {
        self.turn.settings.key.issue(self.clock.now_ms(), account)
    }

    fn signed(&self, port: u16, kind: u16, credentials: &Credentials) -> Vec<u8> {
        let nonce = self.turn.settings.key.nonce(self.clock.now_ms(), client(port).socket());
        MessageBuilder::new(kind, self.turn.random())
            .with(attribute::REQUESTED_TRANSPORT, &[17, 0, 0, 0])
            .with(attribute::USERNAME, credentials.username.as_bytes())
            .with(attribute::NONCE, nonce.as_bytes())
            .sign(&credentials.integrity_key())
    }

    /// Returns the error code of the response.
    fn send(&mut self, port: u16, request: &[u8]) -> Option<u16> {
        let Some(Action::Send(_, response)) = self.turn.receive(self.now, client(port), request) else {
            panic!("no response")
        };
        Message::parse(&response).unwrap().error_code()
    }

    fn request(&mut self, port: u16, kind: u16, credentials: &Credentials) -> Option<u16> {
        self.send(port, &self.signed(port, kind, credentials))
    }
}

#[test]
fn allocations_outlast_their_credentials_but_not_a_day() {
    let mut world = World::new();
    let anna = world.credentials("anna");
    assert_eq!(world.request(1, kind::ALLOCATE, &anna), None);
    assert_eq!(world.request(2, kind::ALLOCATE, &anna), None);
    for _ in 0..172 {
        world.wait(500);
        assert_eq!(world.request(1, kind::REFRESH, &anna), None);
    }
    assert_eq!(world.request(2, kind::REFRESH, &anna), Some(437));
    assert_eq!(world.request(2, kind::ALLOCATE, &anna), Some(401));
    world.wait(500);
    assert_eq!(
        (world.turn.allocation_count(), world.turn.by_relayed.len(), world.turn.accounts.len()),
        (0, 0, 0)
    );
}

#[test]
fn a_request_can_be_repeated_but_not_from_another_address() {
    let mut world = World::new();
    let request = world.signed(1, kind::ALLOCATE, &world.credentials("anna"));
    assert_eq!([1, 1, 2].map(|port| world.send(port, &request)), [None, None, Some(438)]);
    assert_eq!(world.turn.allocation_count(), 1);
    assert_eq!(world.request(1, kind::REFRESH, &world.credentials("ben")), Some(441));
}

#[test]
fn an_account_has_one_budget_whatever_credentials_it_uses() {
    let mut world = World::new();
    for port in 0..65 {
        world.wait(1);
        let expected = (port == 64).then_some(486);
        assert_eq!(world.request(port, kind::ALLOCATE, &world.credentials("anna")), expected);
    }
    assert_eq!(world.request(100, kind::ALLOCATE, &world.credentials("ben")), None);
    let packet = MessageBuilder::new(kind::SEND_INDICATION, [0; 12])
        .with_address(attribute::XOR_PEER_ADDRESS, media())
        .with(attribute::DATA, b"voice")
        .finish();
    let relayed = (0..10_000).filter_map(|count| world.turn.receive(world.now, client(count % 64), &packet));
    assert_eq!(relayed.count(), 5_000);
    assert!(world.turn.receive(world.now, client(100), &packet).is_some());
}

#[test]
fn forged_senders_get_few_and_small_responses_and_end_no_call() {
    let mut world = World::new();
    let anna = world.credentials("anna");
    world.request(1, kind::ALLOCATE, &anna);
    world.wait(1);
    let request = MessageBuilder::new(kind::ALLOCATE, [0; 12]).finish();
    let mut flood = |address: fn(u16) -> ClientAddress| {
        let responses =
            (0..20_000).filter_map(|count| world.turn.receive(world.now, address(count), &request));
        responses.inspect(|it| assert!(matches!(it, Action::Send(_, bytes) if bytes.len() <= 56))).count()
    };
    assert_eq!(flood(client), 100);
    assert_eq!(flood(|count| ClientAddress::Udp(([0x2001, 0xdb8, count, 0, 0, 0, 0, 1], 9).into())), 4_900);
    assert_eq!(world.request(2, kind::ALLOCATE, &anna), None);
    assert_eq!(world.request(1, kind::REFRESH, &anna), None);
}

#[test]
fn attributes_after_the_signature_do_not_count() {
    let message = MessageBuilder::new(kind::REFRESH, [0; 12])
        .with(attribute::MESSAGE_INTEGRITY, &[0; 20])
        .with(attribute::LIFETIME, &[0; 4])
        .finish();
    assert_eq!(Message::parse(&message).unwrap().get(attribute::LIFETIME), None);
}

#[test]
fn credentials_end_with_the_session_or_the_account() {
    let mut world = World::new();
    let of_call = world.turn.settings.key.issue_for_session(0, "anna", 7);
    let of_account = world.credentials("anna");
    world.turn.begin_session(7);
    assert_eq!(world.request(1, kind::ALLOCATE, &of_call), None);
    assert_eq!(world.request(2, kind::ALLOCATE, &of_account), None);
    world.turn.end_session(7);
    assert_eq!([1, 2].map(|port| world.turn.knows(client(port))), [false, true]);
    assert_eq!(world.request(1, kind::ALLOCATE, &of_call), Some(401));
    world.turn.revoke("anna");
    assert_eq!(world.turn.allocation_count(), 0);
    world.wait(1);
    assert_eq!(world.request(2, kind::ALLOCATE, &of_account), Some(401));
    assert_eq!(world.request(2, kind::ALLOCATE, &world.credentials("anna")), None);
}
