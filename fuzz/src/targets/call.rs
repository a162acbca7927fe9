//! Join requests, signalling messages with SDP, and datagrams from clients in calls.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use alphorn_model::{SystemClock, SystemEntropy};
use alphorn_sfu::{Certificate, Join, Output, Settings, Sfu, parse_join_request};

use super::{Target, label};

pub(super) const TARGET: Target = Target {
    name: "call",
    about: "join requests, signalling and datagrams of calls",
    run,
    tokens: &[
        "v=0\r\n",
        "m=audio 9 UDP/TLS/RTP/SAVPF 111\r\n",
        "m=video 9 UDP/TLS/RTP/SAVPF 96\r\n",
        "m=application 9 UDP/DTLS/SCTP webrtc-datachannel\r\n",
        "a=mid:0\r\n",
        "a=sendonly\r\n",
        "a=recvonly\r\n",
        "a=rtpmap:111 opus/48000/2\r\n",
        "a=rtpmap:96 VP8/90000\r\n",
        "a=rid:q send\r\n",
        "a=simulcast:send q;h;f\r\n",
        "a=ice-ufrag:abcd\r\n",
        "a=ice-pwd:abcdefghijklmnopqrstuv\r\n",
        "a=setup:actpass\r\n",
        "a=group:BUNDLE 0\r\n",
        "a=fingerprint:sha-256 ",
        "\x21\x12\x04\x42",
    ],
};

fn run(input: &[u8]) -> String {
    let text = String::from_utf8_lossy(input);
    let parsed = match parse_join_request(&text) {
        Ok(_) => "join request".to_owned(),
        Err(error) => label(&error),
    };
    let certificate = match certificate() {
        Ok(certificate) => certificate,
        Err(error) => return format!("no certificate: {error}"),
    };
    let now = Instant::now();
    let address = SocketAddr::from(([127, 0, 0, 1], 3478));
    let settings = Settings {
        certificate,
        addresses: vec![address],
        participants_max: 2,
        participants_per_owner_max: 2,
        participants_total_max: 2,
        listeners_max: 2,
        listeners_total_max: 2,
        threads: 1,
        send: None,
        cluster: None,
        clock: Arc::new(SystemClock),
        entropy: Arc::new(SystemEntropy),
    };
    let mut sfu = Sfu::new(settings, now);
    let offer =
        alphorn_sfu::protocol::SessionDescription { sdp: text.into_owned(), id: 1, ..Default::default() };
    let join = Join { one_connection: true, can_publish: true, offer: Some(offer), ..Join::default() };
    if let Ok(participant) = sfu.join(now, join) {
        sfu.handle_message(now, participant, input);
    }
    sfu.receive(now, address, input);
    sfu.handle_timeout(now);
    let signals = std::iter::from_fn(|| sfu.poll()).filter(|output| matches!(output, Output::Signal { .. }));
    format!("{parsed}, {} messages", signals.count())
}

/// The certificate of the call service. Requests can start a DTLS handshake, which needs a valid key.
fn certificate() -> Result<Certificate, rcgen::Error> {
    static CERTIFICATE: OnceLock<Result<Certificate, rcgen::Error>> = OnceLock::new();
    let create = || {
        let key = rcgen::KeyPair::generate()?;
        let certificate = rcgen::CertificateParams::new(Vec::new())?.self_signed(&key)?;
        Ok(Certificate { certificate: certificate.der().to_vec(), private_key: key.serialize_der() })
    };
    CERTIFICATE.get_or_init(create).clone()
}
