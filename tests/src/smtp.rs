//! A mail server for tests. It accepts e-mail without encryption, and refuses some addresses.

use std::{
    io,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use base64::prelude::{BASE64_STANDARD, Engine as _};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader},
    net::{TcpListener, TcpStream},
};

use crate::sms::Behaviour;

/// Addresses and passwords that contain this are refused permanently.
pub const REFUSED: &str = "refused";

/// After an address that contains this, the server never responds on that connection again.
pub const STALLED: &str = "stalled";

/// An e-mail that was received.
#[derive(Debug, Clone, Default)]
pub struct ReceivedMail {
    /// The recipient, as in the `RCPT` command.
    pub recipient: String,
    /// Headers and body.
    pub text: String,
    /// The commands with which its connection greeted and signed in.
    pub greeting: String,
}

#[derive(Default)]
struct State {
    behaviour: Behaviour,
    mails: Vec<ReceivedMail>,
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A mail server, which runs until it is dropped.
pub struct SmtpServer {
    /// The address on which it listens.
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
    task: tokio::task::JoinHandle<()>,
}

impl SmtpServer {
    /// Returns a free address, at which a mail server can be started later.
    ///
    /// # Errors
    /// If no port is free.
    pub fn free_address() -> io::Result<SocketAddr> {
        let [address] = crate::ports::find_free()?;
        Ok(address)
    }

    /// Starts a mail server.
    ///
    /// # Errors
    /// If the address is in use.
    pub async fn start(address: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind(address).await?;
        let address = listener.local_addr()?;
        let state = Arc::<Mutex<State>>::default();
        let received = Arc::clone(&state);
        let task = tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let received = Arc::clone(&received);
                // A client that disconnects ends only its own conversation.
                tokio::spawn(async move { converse(stream, &received).await.ok() });
            }
        });
        Ok(Self { address, state, task })
    }

    /// Changes how further e-mails are treated. A refusal is that of a sender whose mailbox at Exchange Online is full.
    pub fn set(&self, behaviour: Behaviour) {
        lock(&self.state).behaviour = behaviour;
    }

    /// The e-mails received so far.
    #[must_use]
    pub fn mails(&self) -> Vec<ReceivedMail> {
        lock(&self.state).mails.clone()
    }
}

impl Drop for SmtpServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn has_refused_password(command: &str) -> bool {
    let credentials = BASE64_STANDARD.decode(command.rsplit(' ').next().unwrap_or_default());
    String::from_utf8_lossy(&credentials.unwrap_or_default()).contains(REFUSED)
}

/// Specification: RFC 5321, and RFC 4954 for `AUTH`.
async fn converse(stream: TcpStream, state: &Mutex<State>) -> io::Result<()> {
    let (reader, mut writer) = stream.into_split();
    let mut lines = BufReader::new(reader).lines();
    writer.write_all(b"220 mail.test ready\r\n").await?;
    let (mut mail, mut greeting) = (ReceivedMail::default(), String::new());
    while let Some(line) = lines.next_line().await? {
        let command = line.split([' ', ':']).next().unwrap_or_default().to_ascii_uppercase();
        if matches!(command.as_str(), "EHLO" | "AUTH") {
            greeting += &format!("{line}\n");
        }
        let behaviour = lock(state).behaviour;
        let response = match command.as_str() {
            _ if behaviour == Behaviour::Die => return Ok(()),
            "MAIL" if behaviour == Behaviour::Throttle => "432 4.3.2 Concurrent connections limit exceeded",
            "MAIL" if behaviour == Behaviour::Refuse => "554 5.2.2 mailbox full; chat@example.org",
            "EHLO" => "250-mail.test\r\n250 AUTH PLAIN XOAUTH2",
            "AUTH" if has_refused_password(&line) => "535 5.7.8 a refused password is not accepted",
            "AUTH" => "235 welcome",
            "RCPT" if line.contains(REFUSED) => "550 no such person",
            "RCPT" if line.contains(STALLED) => std::future::pending().await,
            "RCPT" => {
                mail.recipient = line;
                "250 ok"
            }
            "DATA" => {
                writer.write_all(b"354 go on\r\n").await?;
                while let Some(line) = lines.next_line().await?.filter(|line| line != ".") {
                    mail.text.push_str(&line);
                    mail.text.push('\n');
                }
                lock(state)
                    .mails
                    .push(ReceivedMail { greeting: greeting.clone(), ..std::mem::take(&mut mail) });
                "250 received"
            }
            "QUIT" => return writer.write_all(b"221 bye\r\n").await,
            _ => "250 ok",
        };
        writer.write_all(format!("{response}\r\n").as_bytes()).await?;
    }
    Ok(())
}
