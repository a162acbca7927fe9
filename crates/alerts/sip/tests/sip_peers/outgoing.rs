//! Calls that this side makes.

use alphorn_model::SystemEntropy;
use alphorn_sip::{CallEvent, Dialling, SipAccount, SipError, SipTransport::Udp};

use super::peer::{BOTH, Message, Peer, between, dial, expect, trunk};

fn assert_proof(request: &Message, header: &str, algorithm: &str) {
    let field = |name: &str| between(request.header(header), &format!(" {name}="), &[',']).trim_matches('"');
    let hash = |text: &str| match algorithm {
        "SHA-256" => hex::encode(<sha2::Sha256 as sha2::Digest>::digest(text)),
        "SHA-512-256" => hex::encode(<sha2::Sha512_256 as sha2::Digest>::digest(text)),
        _ => hex::encode(<md5::Md5 as md5::Digest>::digest(text)),
    };

    let mut secret = hash("4999:a, b:secret");
    if algorithm == "MD5-sess" {
        secret = hash(&format!("{secret}:n:{}", field("cnonce")));
    }
    let mut subject = request.text.split(' ').take(2).collect::<Vec<_>>().join(":");
    if field("qop") == "auth-int" {
        subject += &format!(":{}", hash(request.text.split_once("\r\n\r\n").unwrap().1));
    }
    let middle = match field("qop") {
        "" => String::new(),
        qop => format!("{}:{}:{qop}:", field("nc"), field("cnonce")),
    };
    assert_eq!(
        field("response"),
        hash(&format!("{secret}:n:{middle}{}", hash(&subject))),
        "{}",
        request.text
    );
}

/// Challenges as a proxy and then as a registrar, and returns the request that satisfies both.
async fn challenge(peer: &mut Peer, method: &str, (offers, algorithm): (&[&str], &str)) -> Message {
    for (status, header) in [(407, "Proxy-Authenticate"), (401, "WWW-Authenticate")] {
        let lines: Vec<_> = offers
            .iter()
            .map(|more| format!("{header}: Digest realm=\"a, b\", nonce=\"n\"{more}\n"))
            .collect();
        peer.expect(method).await.reply(status, &lines.concat(), "");
        if method == "INVITE" {
            peer.expect("ACK").await;
        }
    }

    let request = peer.expect(method).await;
    assert_proof(&request, "Proxy-Authorization", algorithm);
    assert_proof(&request, "Authorization", algorithm);
    request
}

#[tokio::test]
async fn every_request_answers_every_kind_of_challenge() {
    let kinds: [(&[&str], &str); 6] = [
        (&[""], "MD5"),
        (&[", qop=\"auth-int, auth\""], "MD5"),
        (&[",qop=\"auth-int\",algorithm=SHA-512-256"], "SHA-512-256"),
        (&[", algorithm=SHA-256, qop=\"auth\"", ", algorithm=MD5"], "SHA-256"),
        (&[", algorithm=AKAv1-MD5", ", algorithm=MD5-sess, qop=auth"], "MD5-sess"),
        (&[", algorithm=X, Digest nonce=\"n\", realm=\"a, b\", algorithm=sha-256"], "SHA-256"),
    ];
    for kind in kinds {
        for (transport, method) in BOTH.into_iter().zip(["REGISTER", "OPTIONS"]) {
            let mut peer = Peer::new(transport).await;
            peer.account.registers = method == "REGISTER";
            let trunk = peer.trunk();
            tokio::join!(trunk.check(), async {
                challenge(&mut peer, method, kind).await.reply(200, "", "");
            })
            .0
            .unwrap();

            let mut call = dial(&trunk).await;
            let invite = challenge(&mut peer, "INVITE", kind).await;
            peer.pick_up(&invite, &mut call).await;
            drop(call);
            challenge(&mut peer, "BYE", kind).await;
        }
    }
}

#[tokio::test]
async fn an_alarm_shows_its_title_as_text() {
    let mut peer = Peer::new(Udp).await;
    let trunk = peer.trunk();
    let display = format!("\"A\\\" <b>;tag=x\r\nTo: {}", "ü".repeat(99));
    let mut call = trunk
        .dial(Dialling { number: "4001", display: &display, is_alarm: true }, &SystemEntropy)
        .await
        .unwrap();

    let invite = peer.expect("INVITE sip:4001@pbx ").await;
    let identity = format!(r#""\"A\\\" <b>;tag=x To: {}" <sip:4999@pbx>"#, "ü".repeat(22));
    assert_eq!([invite.header("P-Asserted-Identity"), invite.header("Priority")], [&identity, "emergency"]);
    assert!(
        invite.header("From").starts_with(&identity) && invite.header("Alert-Info").contains("priority:high")
    );

    peer.pick_up(&invite, &mut call).await;
    invite.request("b", 1, "BYE", "");
    peer.expect("SIP/2.0 200").await;
    expect(&mut call, CallEvent::HungUp).await;
    assert_eq!(peer.call(&trunk).await.1.header("Alert-Info"), "");
}

#[tokio::test]
async fn the_first_of_two_phones_keeps_the_call() {
    for transport in BOTH {
        let mut peer = Peer::new(transport).await;
        let trunk = peer.trunk();
        let mut call = dial(&trunk).await;
        let invite = peer.expect("INVITE").await;
        assert_eq!(invite.header("Supported"), "100rel");

        let other = Peer::new(Udp).await;
        for (tag, sdp) in [("b", peer.sdp().replace("127.0.0.1", "localhost")), ("c", other.sdp())] {
            invite.reply_as(tag, 183, "Require: 100rel\nRSeq: 7\n", &sdp);
            assert_eq!(peer.grant("PRACK").await.header("RAck"), "7 1 INVITE");
            expect(&mut call, CallEvent::Progress).await;
        }
        for tag in ["b", "c"] {
            invite.reply_as(
                tag,
                200,
                &format!("Contact: <sip:{tag}@pbx>\nRecord-Route: <sip:far;lr>, <sip:near;lr>\n"),
                "",
            );
            assert_eq!(peer.expect(&format!("ACK sip:{tag}@pbx")).await.header("Route"), "<sip:near;lr>");
        }

        peer.grant("BYE sip:c@pbx").await;
        invite.request("c", 1, "BYE", "");
        peer.expect("SIP/2.0 200").await;
        expect(&mut call, CallEvent::PickedUp).await;
        peer.hears(&mut call).await;
    }
}

#[tokio::test]
async fn a_lost_invite_is_repeated_and_a_pickup_after_cancel_is_hung_up() {
    let mut peer = Peer::new(Udp).await;
    let trunk = peer.trunk();
    let call = dial(&trunk).await;
    peer.expect("INVITE").await;
    peer.seen.clear();
    let invite = peer.expect("INVITE").await;

    drop(call);
    invite.reply(180, "", "");
    assert_eq!(peer.grant("CANCEL").await.header("Via"), invite.header("Via"));
    invite.reply(200, "", &peer.sdp());
    let ack = peer.expect("ACK").await;
    peer.grant("BYE").await;

    peer.seen.remove(&ack.text);
    invite.reply(200, "", &peer.sdp());
    peer.expect("ACK").await;
}

#[tokio::test]
async fn behind_a_nat_the_outer_address_is_named() {
    for (setting, received, expected) in [
        (None, "127.0.0.9", "127.0.0.9"),
        (None, "0.0.0.0", "127.0.0.1"),
        (Some([127, 0, 0, 8]), "127.0.0.9", "127.0.0.8"),
    ] {
        let mut peer = Peer::new(Udp).await;
        peer.account.public_ip = setting.map(Into::into);
        let trunk = peer.trunk();
        let mut call = dial(&trunk).await;
        let mut invite = peer.expect("INVITE").await;
        invite.text = invite.text.replace(";rport", &format!(";rport=777;received={received}"));
        peer.pick_up(&invite, &mut call).await;

        if expected == received {
            invite = peer.expect("INVITE").await;
            invite.reply(200, "", &peer.sdp());
            peer.expect("ACK").await;
        }
        for invite in [invite, peer.call(&trunk).await.1] {
            assert_eq!(
                [invite.media(), invite.contact()].map(|address| address.ip().to_string()),
                [expected; 2]
            );
        }
    }
}

#[tokio::test]
async fn speech_stays_within_its_ports() {
    let mut peer = Peer::new(Udp).await;
    let port = std::net::UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let trunk = trunk(SipAccount { media_ports: Some(port..=port), ..peer.account.clone() });
    let (_call, invite) = peer.call(&trunk).await;
    assert_eq!(invite.media().port(), port);

    let second = trunk.dial(Dialling { number: "4002", display: "", is_alarm: false }, &SystemEntropy).await;
    assert_eq!(second.err(), Some(SipError::Connection("all ports for speech are in use".into())));
}
