//! STUN and TURN packets of strangers and of authenticated clients, and their framing in streams.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Instant;

use alphorn_model::{Clock as _, SystemClock, SystemEntropy};
use alphorn_turn::message::{Message, MessageBuilder, attribute, kind};
use alphorn_turn::{Action, ClientAddress, CredentialKey, Framing, Settings, Turn, is_for_turn};

use super::Target;

pub(super) const TARGET: Target = Target {
    name: "turn",
    about: "STUN and TURN packets",
    run,
    tokens: &[
        "\0\x06\0\x04",
        "\0\x08\0\x14",
        "\0\x0c\0\x04@\0\0\0",
        "\0\x0d\0\x04\0\0\0\0",
        "\0\x12\0\x08\0\x01",
        "\0\x12\0\x14\0\x02",
    ],
};

fn run(input: &[u8]) -> String {
    let key = CredentialKey::new(b"secret");
    let credentials = key.issue(SystemClock.now_ms(), "anna");
    let media_addresses = vec![SocketAddr::from(([127, 0, 0, 1], 3478))];
    let mut turn = Turn::new(Settings {
        key,
        media_addresses,
        clock: Arc::new(SystemClock),
        entropy: Arc::new(SystemEntropy),
    });
    let client = ClientAddress::Udp(([127, 0, 0, 1], 9).into());
    let mut send = |packet: &[u8]| match turn.receive(Instant::now(), client, packet) {
        Some(Action::Send(receiver, response)) => {
            assert_eq!(receiver, client, "nobody else may receive anything");
            response
        }
        _ => Vec::new(),
    };
    assert!(send(input).len() <= 56, "a stranger received a large response");
    let start = |kind| MessageBuilder::new(kind, [0; 12]);
    let challenge = send(&start(kind::ALLOCATE).finish());
    let nonce =
        Message::parse(&challenge).and_then(|message| message.get(attribute::NONCE)).unwrap_or_default();
    let sign = |request: MessageBuilder| {
        let request = request.with(attribute::USERNAME, credentials.username.as_bytes());
        request.with(attribute::NONCE, nonce).sign(&credentials.integrity_key())
    };
    // Mutations cannot guess a signature, so the attributes of the input are copied into signed requests.
    let parsed = Message::parse(input);
    let codes = [kind::ALLOCATE, kind::CREATE_PERMISSION, kind::CHANNEL_BIND, kind::REFRESH].map(|kind| {
        let attributes = (attribute::CHANNEL_NUMBER..=attribute::REQUESTED_TRANSPORT)
            .filter_map(|name| Some((name, parsed.as_ref()?.get(name)?)));
        let request = attributes.fold(start(kind), |request, (name, value)| request.with(name, value));
        let response = send(&sign(request.with(attribute::REQUESTED_TRANSPORT, &[17, 0, 0, 0])));
        send(input);
        Message::parse(&response).and_then(|response| response.error_code())
    });
    let framing = input.first_chunk().and_then(Framing::detect);
    let is_framed =
        framing.zip(input.first_chunk()).and_then(|(framing, start)| framing.locate(start)).is_some();
    format!("{codes:?}, {framing:?}, {is_framed}, {}", is_for_turn(input))
}
