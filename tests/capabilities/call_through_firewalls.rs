//! Clients use STUN and TURN on the port of calls, and attackers gain nothing from it.

use std::net::SocketAddr;
use std::time::Duration;

use alphorn_tests::{Server, User};
use alphorn_turn::message::{Message, MessageBuilder, attribute, channel_data, kind};
use alphorn_turn::{Credentials, Framing};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UdpSocket};
use tokio::time::timeout;

const PATIENCE: Duration = Duration::from_secs(40);
const TURN_SERVER: &str = "/_matrix/client/v3/voip/turnServer";

async fn start(listen: &str) -> Server {
    Server::builder().config(&format!("[calls]\nlisten = \"{listen}\"\n")).start().await
}

fn message(kind: u16) -> MessageBuilder {
    MessageBuilder::new(kind, rand::random())
}

enum Socket {
    Udp(UdpSocket),
    Tcp(TcpStream),
}

struct TurnClient {
    server: SocketAddr,
    socket: Socket,
    credentials: Credentials,
    nonce: Vec<u8>,
}

impl TurnClient {
    async fn connect(user: &User, transport: &str) -> Self {
        let offer = user.get(TURN_SERVER).await.expect_ok();
        let text = |name: &str| offer[name].as_str().unwrap().to_owned();
        let suffix = format!("?transport={transport}");
        let mut uris = offer["uris"].as_array().unwrap().iter();
        let address = uris.find_map(|uri| uri.as_str()?.strip_prefix("turn:")?.strip_suffix(&suffix));
        let server: SocketAddr = address.unwrap().parse().unwrap();
        let socket = match transport {
            "udp" => Socket::Udp(UdpSocket::bind((server.ip(), 0)).await.unwrap()),
            _ => Socket::Tcp(TcpStream::connect(server).await.unwrap()),
        };
        let credentials = Credentials { username: text("username"), password: text("password") };
        let mut client = Self { server, socket, credentials, nonce: Vec::new() };
        client.send(&message(kind::ALLOCATE).finish()).await;
        client.nonce =
            Message::parse(&client.receive().await).unwrap().get(attribute::NONCE).unwrap().to_vec();
        client
    }

    async fn send(&mut self, packet: &[u8]) {
        match &mut self.socket {
            Socket::Udp(socket) => {
                assert_eq!(socket.send_to(packet, self.server).await.unwrap(), packet.len());
            }
            Socket::Tcp(stream) => stream.write_all(packet).await.unwrap(),
        }
    }

    async fn receive(&mut self) -> Vec<u8> {
        let mut packet = vec![0; 2_048];
        let length = match &mut self.socket {
            Socket::Udp(socket) => timeout(PATIENCE, socket.recv(&mut packet)).await.unwrap().unwrap(),
            Socket::Tcp(stream) => {
                timeout(PATIENCE, stream.read_exact(&mut packet[..4])).await.unwrap().unwrap();
                let end = Framing::Turn.locate(packet.first_chunk().unwrap()).unwrap().end;
                4 + stream.read_exact(&mut packet[4..end]).await.unwrap()
            }
        };
        packet[..length].to_vec()
    }

    /// Returns the response or its error code. Fails if anything else arrives first.
    async fn request(&mut self, request: MessageBuilder) -> Result<Vec<u8>, u16> {
        let request = request.with(attribute::USERNAME, self.credentials.username.as_bytes());
        let request = request.with(attribute::NONCE, &self.nonce).sign(&self.credentials.integrity_key());
        self.send(&request).await;
        let response = self.receive().await;
        assert_eq!(response[8..20], request[8..20]);
        Message::parse(&response).unwrap().error_code().map_or(Ok(response), Err)
    }

    async fn allocate(&mut self) -> Result<SocketAddr, u16> {
        let response = self
            .request(message(kind::ALLOCATE).with(attribute::REQUESTED_TRANSPORT, &[17, 0, 0, 0]))
            .await?;
        Ok(Message::parse(&response).unwrap().addresses(attribute::XOR_RELAYED_ADDRESS).next().unwrap())
    }

    async fn bind_channel(&mut self, peer: SocketAddr) -> Result<(), u16> {
        let request = message(kind::CHANNEL_BIND).with(attribute::CHANNEL_NUMBER, &[0x40, 0, 0, 0]);
        self.request(request.with_address(attribute::XOR_PEER_ADDRESS, peer)).await.map(drop)
    }

    async fn send_to(&mut self, peer: SocketAddr, contents: &[u8]) {
        let indication = message(kind::SEND_INDICATION).with_address(attribute::XOR_PEER_ADDRESS, peer);
        self.send(&indication.with(attribute::DATA, contents).finish()).await;
    }
}

#[tokio::test]
async fn two_devices_reach_each_other_by_udp_and_tcp() {
    let has_ipv6 = UdpSocket::bind("[::1]:0").await.is_ok();
    for listen in std::iter::once("127.0.0.1:0").chain(has_ipv6.then_some("[::1]:0")) {
        let server = start(listen).await;
        let mut anna = TurnClient::connect(&server.register("anna").await, "udp").await;
        let mut ben = TurnClient::connect(&server.register("ben").await, "tcp").await;
        let (of_anna, of_ben) = (anna.allocate().await.unwrap(), ben.allocate().await.unwrap());
        ben.bind_channel(of_anna).await.unwrap();
        anna.send_to(of_ben, b"hello").await;
        assert_eq!(ben.receive().await, b"\x40\0\0\x05hello\0\0\0");
        ben.send(&channel_data(0x4000, b"good morning!")).await;
        assert_eq!(
            Message::parse(&anna.receive().await).unwrap().get(attribute::DATA).unwrap(),
            b"good morning!"
        );

        anna.send(&message(kind::BINDING).finish()).await;
        let seen =
            Message::parse(&anna.receive().await).unwrap().addresses(attribute::XOR_MAPPED_ADDRESS).next();
        assert!(matches!(anna.socket, Socket::Udp(socket) if socket.local_addr().ok() == seen));
    }
}

#[tokio::test]
async fn nothing_is_relayed_to_other_machines_or_into_other_calls() {
    let server = start("127.0.0.1:0").await;
    server.get(TURN_SERVER).await.expect_error(401, "M_MISSING_TOKEN");
    let mut anna = TurnClient::connect(&server.register("anna").await, "tcp").await;
    let mut mallory = TurnClient::connect(&server.register("mallory").await, "tcp").await;
    assert!(!mallory.credentials.username.contains("mallory"));
    let own = std::mem::replace(&mut mallory.credentials.username, anna.credentials.username.clone());
    assert_eq!(mallory.allocate().await, Err(401));
    mallory.credentials.username = own;
    mallory.allocate().await.unwrap();
    for peer in [
        "10.0.0.1:53",
        "169.254.169.254:80",
        "0.0.0.0:53",
        "[::1]:53",
        "[::ffff:127.0.0.1]:53",
        "203.0.113.9:9",
    ] {
        assert_eq!(mallory.bind_channel(peer.parse().unwrap()).await, Err(403), "{peer}");
    }
    // Another service on the address of the media server.
    let service = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
    mallory.bind_channel(service.local_addr().unwrap()).await.unwrap();
    mallory.send(&channel_data(0x4000, b"attack")).await;
    mallory.send_to(service.local_addr().unwrap(), b"attack").await;
    // Anna talks to somebody else, who has the same relayed IP address as everybody.
    let of_anna = anna.allocate().await.unwrap();
    anna.bind_channel(SocketAddr::new(of_anna.ip(), 9)).await.unwrap();
    mallory.send_to(of_anna, b"attack").await;
    for client in [&mut mallory, &mut anna] {
        client.request(message(kind::REFRESH)).await.unwrap();
    }
    service.set_nonblocking(true).unwrap();
    assert!(service.recv(&mut [0; 64]).is_err());
}

#[tokio::test]
async fn connections_of_strangers_are_closed_and_displace_nobody() {
    let server = start("127.0.0.1:0").await;
    let user = server.register("anna").await;
    let mut anna = TurnClient::connect(&user, "tcp").await;
    anna.allocate().await.unwrap();
    let binding = message(kind::BINDING).finish();
    let (endless, huge) = (binding.repeat(100), [&[0xff, 0xff], binding.as_slice()].concat());
    let starts: [&[u8]; 6] = [b"", &binding[..12], &binding, &endless, &huge, b"GET / HTTP/1.1\r\n\r\n"];
    let mut strangers = Vec::new();
    for start in starts.iter().cycle().take(120) {
        let mut stream = TcpStream::connect(anna.server).await.unwrap();
        stream.write_all(start).await.unwrap();
        strangers.push(stream);
    }
    TurnClient::connect(&user, "tcp").await.allocate().await.unwrap();
    for mut stream in strangers {
        let mut responses = Vec::new();
        let _reset = timeout(PATIENCE, stream.read_to_end(&mut responses)).await.unwrap();
        assert!(responses.len() < 1_000);
    }
    anna.request(message(kind::REFRESH)).await.unwrap();
}

#[tokio::test]
async fn a_user_who_floods_a_connection_loses_it() {
    let server = start("127.0.0.1:0").await;
    let mut mallory = TurnClient::connect(&server.register("mallory").await, "tcp").await;
    mallory.allocate().await.unwrap();
    mallory.send(&channel_data(0x4000, b"").repeat(2_000)).await;
    let Socket::Tcp(mut stream) = mallory.socket else { panic!("not TCP") };
    let _reset = timeout(PATIENCE, stream.read_to_end(&mut Vec::new())).await.unwrap();
}
