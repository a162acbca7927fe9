//! Devices deliver e-mails with or without TLS and a sign-in, and those that fail are reported.

use std::{net::SocketAddr, sync::Arc};

use alphorn_tests::alerts::{ALERTS, Providers, until};
use alphorn_tests::{Server, User, smtp::SmtpServer};
use rustls::pki_types::{CertificateDer, pem::PemObject as _};
use rustls::{ClientConfig, RootCertStore};
use serde_json::Value;
use tokio::io::{
    AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader,
};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::{hospital, run};

const PASSWORD: &str = "c2VjcmV0LW9mLXRoZS11cHM=";

struct House {
    server: Server,
    officer: User,
    port: SocketAddr,
    mailbox: String,
    _providers: Providers,
}

async fn exchange(mut stream: impl AsyncRead + AsyncWrite + Unpin, lines: &str) -> String {
    let mut replies = String::new();
    stream.write_all(lines.as_bytes()).await.unwrap();
    stream.shutdown().await.unwrap();
    stream.read_to_string(&mut replies).await.unwrap();
    replies
}

fn codes(replies: &str) -> String {
    replies
        .lines()
        .filter(|line| !line.starts_with("250-"))
        .map(|line| &line[..3])
        .collect::<Vec<_>>()
        .join(" ")
}

impl House {
    async fn start() -> Self {
        let (server, providers, officer, [_]) = hospital("").await;
        let saved = run(&server, "source save ups --from officer --template it --format email").await;
        let mailbox = saved.lines().find_map(|line| line.strip_prefix("E-mail: ")).unwrap().to_owned();
        let port = SmtpServer::free_address().unwrap();
        run(&server, &format!("source mail --listen {port} --allow 127.0.0.1")).await;

        let house = Self { server, officer, port, mailbox, _providers: providers };
        house.wait_for_port().await;
        house
    }

    async fn wait_for_port(&self) {
        until("the port", async || TcpStream::connect(self.port).await.is_ok()).await;
    }

    async fn get(&self, path: &str) -> Value {
        self.officer.get(&format!("{ALERTS}/{path}")).await.expect_ok().clone()
    }

    fn secret(&self) -> &str {
        self.mailbox.split_once('@').unwrap().0
    }

    fn mail(&self) -> String {
        format!("MAIL FROM:<>\nRCPT TO:<{}>\nDATA\nSubject: Fan failed\n\n.\nQUIT\n", self.mailbox)
    }

    async fn talk(&self, lines: &str) -> String {
        exchange(TcpStream::connect(self.port).await.unwrap(), lines).await
    }

    /// Sends `plain`, which has to ask for TLS, verifies the server's certificate, and sends an e-mail.
    async fn deliver_encrypted(&self, plain: &str) -> String {
        let mut stream = TcpStream::connect(self.port).await.unwrap();
        stream.write_all(plain.as_bytes()).await.unwrap();
        let mut lines = BufReader::new(&mut stream).lines();
        while let Some(line) = lines.next_line().await.unwrap().filter(|line| !line.starts_with("220 2.0.0"))
        {
            assert!(line.starts_with('2'), "{line}");
        }

        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(self.server.data_dir().join("tls/ca.pem")).unwrap()).unwrap();
        let config = ClientConfig::builder_with_provider(Arc::new(alphorn_egress::tls_provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(roots)
            .with_no_client_auth();
        let stream = TlsConnector::from(Arc::new(config)).connect("localhost".try_into().unwrap(), stream);
        exchange(stream.await.unwrap(), &format!("EHLO ups\n{}", self.mail())).await
    }
}

#[tokio::test]
async fn a_device_delivers_with_tls_and_plain_text_cannot_pass_for_encrypted() {
    let house = House::start().await;
    let replies = house.deliver_encrypted("EHLO ups\nSTARTTLS\nQUIT\n").await;
    assert_eq!(codes(&replies), "250 250 250 354 250 221");
    assert!(!replies.contains("STARTTLS"));
    assert!(house.get("sources/ups/history").await.to_string().contains("Fan failed"));

    // One broken connection does not take TLS away from it.
    house.talk("EHLO ups\nSTARTTLS\n").await;
    house.deliver_encrypted("EHLO ups\nSTARTTLS\n").await;
}

#[tokio::test]
async fn a_device_delivers_however_it_signs_in() {
    let house = House::start().await;
    for (sign_in, replies) in [
        ("AUTH PLAIN $", "235"),
        ("AUTH PLAIN\n$", "334 235"),
        ("auth login\n\n\n", "334 334 235"),
        ("AUTH=LOGIN $\n$", "334 235"),
        ("AUTH CRAM-MD5\n$", "334 235"),
        ("AUTH LOGIN\n*", "334 501"),
        ("AUTH NTLM $", "504"),
    ] {
        let lines = format!("HELO\n{}\n{}", sign_in.replace('$', PASSWORD), house.mail());
        assert_eq!(codes(&house.talk(&lines).await), format!("220 250 {replies} 250 250 354 250 221"));
    }
}

#[tokio::test]
async fn a_device_delivers_however_it_writes_the_recipient() {
    let house = House::start().await;
    for recipient in [
        "RCPT TO:$@ward",
        "rcpt to : < $@ward > ",
        "RCPT TO $",
        "\r\n\0RCPT TO:<<$+ups@[10.0.0.1]>>\0",
        "RCPT TO:<\"On call\" <$@ward>>",
        "RCPT TO:<@relay:\"$\"@ward> NOTIFY=NEVER ORCPT=rfc822;it@ward",
        "RCPT TO:<$@ward;$@clinic;>",
    ] {
        let lines =
            format!("{}\r\nDATA \r\nSubject: Fan failed\r\n.\r\n", recipient.replace('$', house.secret()));
        assert_eq!(codes(&house.talk(&lines).await), "220 250 354 250", "{recipient}");
    }
    assert_eq!(house.get("mail_intake").await["refused"], Value::Null);
}

#[tokio::test]
async fn a_device_that_fails_at_tls_is_not_offered_it_until_it_insists() {
    let mut house = House::start().await;
    let mail = format!("EHLO ups\n{}", house.mail());
    assert!(house.talk("EHLO ups\nSTARTTLS\n").await.contains("250-STARTTLS"));
    assert!(!house.talk(&mail).await.contains("STARTTLS"));

    house.server.kill();
    house.server.start_again().await;
    house.wait_for_port().await;
    assert!(house.talk("EHLO neighbour\n").await.contains("STARTTLS"));
    for lines in ["EHLO ups\n", &mail, "EHLO ups\n", "EHLO ups\n"] {
        assert!(!house.talk(lines).await.contains("STARTTLS"));
    }
    house.deliver_encrypted("EHLO ups\nSTARTTLS\n").await;
}

#[tokio::test]
async fn an_officer_sees_each_session_without_a_mail_and_no_secret() {
    let house = House::start().await;
    house.talk("HELO balancer\nQUIT\n").await;
    let status = house.get("mail_intake").await;
    assert!(status["refused"].is_null() && status["failures"].to_string().contains("check of the port"));

    let mut shown = String::new();
    for (lines, words) in [
        (format!("{PASSWORD}\n"), "not understood"),
        (format!("EHLO {PASSWORD}\nQUIT\n"), "left after the greeting"),
        (format!("AUTH LOGIN {PASSWORD}\n"), "left at the sign-in"),
        ("STARTTLS\n".to_owned(), "failed at STARTTLS"),
        ("\x16\x03\x01".to_owned(), "began with TLS"),
        ("MAIL FROM:<>\nRSET\nQUIT\n".to_owned(), "did not send it"),
        (format!("RCPT TO:<x{}>\nQUIT\n", house.mailbox), "unknown address"),
        (format!("RCPT TO:<{}>\nDATA\nSubject: Fan", house.mailbox), "in the middle"),
        // A check of the port hides nothing.
        (String::new(), "in the middle"),
    ] {
        house.talk(&lines).await;
        let failures = house.get("mail_intake").await["failures"].to_string();
        assert!(failures.contains(words), "{words}: {failures}");
        shown += &failures;
    }

    let inbox = house.get("sources/ups/inbox").await.to_string();
    assert!(inbox.contains("127.0.0.1 stopped in the middle"), "{inbox}");
    for text in [shown, inbox, house.server.log_text()] {
        assert!(!text.contains(PASSWORD) && !text.contains(house.secret()), "{text}");
    }
}
