//! Addresses, ports, certificates and registrations.

use std::{sync::Arc, time::Duration};

use alphorn_egress::{Destinations, Egress};
use alphorn_sip::{
    CallEvent, SipAccount, SipError,
    SipTransport::{Tcp, Tls, Udp},
    Trunk,
};
use tokio::{
    io::AsyncReadExt as _,
    net::{TcpListener, TcpSocket, TcpStream},
};
use tokio_rustls::{TlsAcceptor, rustls::ServerConfig};

use super::peer::{BOTH, HANG, Message, Peer, between, dial, expect, serve_stream, soon};

#[tokio::test]
async fn over_tcp_a_call_survives_a_silent_one_and_its_own_connection() {
    let mut peer = Peer::new(Tcp).await;
    let trunk = peer.trunk();
    let (mut call, invite) = peer.call(&trunk).await;
    expect(&mut dial(&trunk).await, CallEvent::Failed(SipError::Silent)).await;
    peer.expect("INVITE").await;
    peer.check(&trunk).await;
    peer.hears(&mut call).await;

    invite.wire.try_send(String::new()).unwrap();
    peer.hears(&mut call).await;
    let wire = serve_stream(TcpStream::connect(invite.contact()).await.unwrap(), peer.inbox.clone());
    wire.try_send("nonsense\r\n\r\n".into()).unwrap();
    Message { wire, ..invite }.request("b", 1, "BYE", "");
    peer.expect("SIP/2.0 200").await;
    expect(&mut call, CallEvent::HungUp).await;
}

#[tokio::test]
async fn a_call_fails_with_its_system() {
    let mut peer = Peer::new(Tcp).await;
    let trunk = peer.trunk();
    let (mut call, invite) = peer.call(&trunk).await;
    peer.listener.abort();
    invite.wire.try_send(String::new()).unwrap();
    assert!(matches!(soon(call.next_event()).await, CallEvent::Failed(SipError::Connection(_))));
}

#[tokio::test]
async fn an_invite_does_not_wait_on_a_closed_connection() {
    let mut peer = Peer::new(Tcp).await;
    let trunk = peer.trunk();
    let mut call = dial(&trunk).await;
    peer.expect("INVITE").await.wire.try_send(String::new()).unwrap();
    expect(&mut call, CallEvent::Failed(SipError::Connection("the connection was lost".into()))).await;
    peer.call(&trunk).await;
}

#[tokio::test]
async fn another_address_cannot_connect() {
    let mut peer = Peer::new(Tcp).await;
    let trunk = peer.trunk();
    let (_call, invite) = peer.call(&trunk).await;

    let stranger = TcpSocket::new_v4().unwrap();
    stranger.bind("127.0.0.2:0".parse().unwrap()).unwrap();
    let mut stream = stranger.connect(invite.contact()).await.unwrap();
    assert_eq!(soon(stream.read(&mut [0])).await.unwrap(), 0);
}

#[tokio::test]
async fn new_settings_get_the_fixed_port_and_spare_calls() {
    for transport in BOTH {
        // Connections of other tests take no port from this range.
        let is_free = |port: &u16| {
            std::net::TcpListener::bind(("127.0.0.1", *port)).is_ok()
                && std::net::UdpSocket::bind(("127.0.0.1", *port)).is_ok()
        };
        for port in [0, (5_200..5_300).find(is_free).unwrap()] {
            let mut peer = Peer::new(transport).await;
            peer.account.local_port = port;
            let old = peer.trunk();
            let (mut call, _) = peer.call(&old).await;
            old.close();
            let new = peer.trunk();
            new.listen(false).await.unwrap();
            assert!(old.listen(false).await.is_err());

            if port == 0 || transport == Tcp {
                peer.hears(&mut call).await;
                drop(call);
            }
            peer.expect("BYE").await;
            assert!(peer.call(&new).await.1.contact().port() == port || port == 0);
        }
    }
}

#[tokio::test]
async fn a_registration_follows_the_registrar_and_is_renewed_when_due() {
    let mut peer = Peer::new(Udp).await;
    peer.account.registers = true;
    let trunk = peer.trunk();
    trunk.listen(false).await.unwrap();

    let registrar = async {
        peer.expect("REGISTER").await.reply(423, "Min-Expires: 600\n", "");
        let mut inner = peer.expect("REGISTER").await;
        assert_eq!(inner.header("Expires"), "600");
        inner.text = inner.text.replace(";rport", ";rport=777;received=127.0.0.9");
        inner.reply(200, "", "");

        assert_eq!(peer.grant("REGISTER").await.header("Expires"), "0");
        let outer = peer.expect("REGISTER").await;
        assert_eq!(outer.contact().to_string(), "127.0.0.9:777");
        outer.reply(
            200,
            &format!("Contact: <sip:a@b>;expires=99, {};expires=5\n", outer.header("Contact")),
            "",
        );
    };
    tokio::join!(trunk.listen(true), registrar).0.unwrap();

    tokio::time::sleep(Duration::from_secs(2)).await;
    tokio::join!(trunk.listen(true), peer.grant("REGISTER")).0.unwrap();
    assert_eq!(trunk.listen(true).await, Ok(()), "nothing is due, so no response is needed");
}

#[tokio::test]
async fn a_wrong_password_is_sent_once() {
    let mut peer = Peer::new(Tcp).await;
    peer.account.registers = true;
    let trunk = peer.trunk();
    let registrar = async {
        for (nonce, previous) in [("1", ""), ("2", "1")] {
            let request = peer.expect("REGISTER").await;
            assert_eq!(between(&request.text, " nonce=\"", &['"']), previous);
            request.reply(401, &format!("WWW-Authenticate: Digest realm=\"a\", nonce=\"{nonce}\"\n"), "");
        }
    };

    for result in
        [tokio::join!(trunk.listen(true), registrar).0, trunk.listen(true).await, trunk.check().await]
    {
        assert_eq!(result, Err(SipError::Credentials));
    }
    assert!(peer.messages.is_empty());
}

#[tokio::test]
async fn only_the_pasted_self_signed_certificate_is_trusted() {
    let [(own, key), (other, _)] = [(); 2].map(|()| {
        let key = rcgen::KeyPair::generate().unwrap();
        let mut parameters = rcgen::CertificateParams::default();
        parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        (parameters.self_signed(&key).unwrap(), key)
    });
    let config = ServerConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![own.der().clone()], key.serialize_der().try_into().unwrap())
        .unwrap();
    let acceptor = TlsAcceptor::from(Arc::new(config));

    let mut peer = Peer::new(Tls).await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let account = SipAccount { port: listener.local_addr().unwrap().port(), ..peer.account.clone() };
    let inbox = peer.inbox.clone();
    tokio::spawn(async move {
        loop {
            if let Ok(stream) = acceptor.accept(listener.accept().await.unwrap().0).await {
                serve_stream(stream, inbox.clone());
            }
        }
    });

    let trusting = |pem: String| {
        Trunk::new(account.clone(), Egress::new(Destinations::All, HANG, Some(pem.as_bytes())).unwrap())
    };
    assert!(trusting(other.pem()).check().await.unwrap_err().to_string().contains("certificate"));
    peer.call(&trusting(own.pem())).await;
}

#[tokio::test]
async fn a_call_finds_the_address_that_responds() {
    let mut first = Peer::at("127.0.0.2:0", Udp).await;
    let mut second = Peer::at(&format!("127.0.0.3:{}", first.account.port), Udp).await;

    // No name server can be asked for a name with this character, so the saved addresses serve.
    first.account.host = "pbx\0".into();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("hosts");
    std::fs::write(&file, "127.0.0.2 pbx\0\n127.0.0.3 pbx\0\n").unwrap();
    alphorn_egress::keep_addresses_in(file);

    let trunk = first.trunk();
    let (mut call, _) = tokio::join!(dial(&trunk), second.grant("OPTIONS"));
    first.expect("OPTIONS").await;
    second.expect("INVITE").await;

    first.grant("OPTIONS").await;
    let invite = first.expect("INVITE").await;
    first.pick_up(&invite, &mut call).await;
}
