//! One connection (RFC 5321). An e-mail is acknowledged when its signals are on the log.
//!
//! Only `DATA` depends on an earlier command, since devices skip or reorder the others. However a session ends, it passes
//! through [`Session::report`], so that no attempt to deliver goes unnoticed.

use std::{collections::BTreeSet, io, net::IpAddr, time::Duration};

use alphorn_alert_tables::StoredSource;
use alphorn_alerts::service::Alerts;
use alphorn_model::{ErrorCode, Refusal};
use tokio::{
    net::TcpStream,
    time::{sleep, timeout},
};

use super::command::{self, Command};
use super::connection::{Connection, MAIL_BYTES_MAX};
use super::progress::{Ending, Progress, failure};
use super::{delivery, sign_in};
use crate::mail_port::MailPort;
use crate::mail_port::offers::{Offer, SenderId};
use crate::sources::refusals;

const SESSION_TIMEOUT: Duration = Duration::from_secs(300);
const RECIPIENTS_MAX: usize = 10;
const COMMANDS_MAX: usize = 500;
const ERRORS_MAX: usize = 10;

/// Slows down guessing, and devices that retry without a pause.
const ERROR_PAUSE: Duration = Duration::from_millis(200);

const OK: &str = "250 2.0.0 OK";
const NOT_NOW: &str = "451 4.3.0 The alert cannot be stored now, please try again";

struct Session<'a> {
    alerts: &'a Alerts,
    port: &'a MailPort,
    connection: Connection,
    peer: IpAddr,
    sender: SenderId,
    offer: Offer,
    progress: Progress,
    errors: usize,
    recipients: Vec<StoredSource>,
    /// The sources that were named as recipients, and have not got an e-mail since.
    waiting_sources: BTreeSet<String>,
    has_delivered: bool,
}

pub(super) async fn serve(alerts: &Alerts, port: &MailPort, stream: TcpStream, peer: IpAddr) {
    let sender = SenderId::new(peer, "");
    let mut session = Session {
        alerts,
        port,
        connection: Connection::new(stream),
        peer,
        offer: port.offers.for_sender(&sender),
        sender,
        progress: Progress::Connected,
        errors: 0,
        recipients: Vec::new(),
        waiting_sources: BTreeSet::new(),
        has_delivered: false,
    };

    let ending = match timeout(SESSION_TIMEOUT, session.run()).await {
        Ok(Ok(ending)) => ending,
        Ok(Err(error)) if error.kind() != io::ErrorKind::TimedOut => Ending::Disconnect,
        _ => Ending::Timeout,
    };

    // The sender may be back as soon as it has the last reply.
    session.adapt_offer().await;
    session.report(ending).await;
    if let Some(reply) = ending.last_reply() {
        session.connection.close(reply).await;
    }
}

impl Session<'_> {
    async fn run(&mut self) -> io::Result<Ending> {
        self.reply(&format!("220 {} ESMTP Alphorn", self.host())).await?;
        if self.connection.is_handshake_next().await? {
            return Ok(Ending::ImplicitTls);
        }

        for _ in 0..COMMANDS_MAX {
            let line = self.connection.read_line().await?;
            let line = String::from_utf8_lossy(&line);
            let Some(command) = command::parse(&line) else { continue };
            match command {
                Command::Hello { name, is_extended } => self.greet(name, is_extended).await?,
                Command::StartTls => self.start_tls().await?,
                Command::Auth(argument) => self.sign_in(argument).await?,
                Command::Mail => self.reset(Progress::Envelope).await?,
                Command::Reset => self.reset(self.progress).await?,
                Command::Recipients(mailboxes) => self.add_recipients(&mailboxes).await?,
                Command::Data => self.receive().await?,
                Command::Noop => self.reply(OK).await?,
                Command::Verify => self.reply("252 2.5.0 Addresses are secret").await?,
                Command::Help => self.reply("214 2.0.0 Write to the address of a source").await?,
                Command::Unknown => self.reply("500 5.5.2 Unknown command").await?,
                Command::Quit => return Ok(Ending::Quit),
            }
            if self.errors >= ERRORS_MAX {
                break;
            }
        }
        Ok(Ending::TooManyCommands)
    }

    /// Postfix takes a server with its own name for a loop.
    fn host(&self) -> String {
        format!("alerts.{}", self.alerts.engine.server_name().host())
    }

    async fn reply(&mut self, text: &str) -> io::Result<()> {
        if text.starts_with(['4', '5']) {
            self.errors += 1;
            sleep(ERROR_PAUSE).await;
        }
        self.connection.reply(text).await
    }

    fn note(&self, what: &'static str) {
        self.port.note_refusal(self.alerts.engine.now_ms(), self.peer, what);
    }

    async fn greet(&mut self, name: &str, is_extended: bool) -> io::Result<()> {
        self.recipients.clear();
        if self.progress == Progress::Connected {
            self.sender = SenderId::new(self.peer, name);
            self.offer = self.port.offers.for_sender(&self.sender);
        }
        self.progress = match self.progress {
            Progress::Connected if !is_extended => Progress::Connected,
            Progress::Connected if self.offer != Offer::Full => Progress::ReducedOffer,
            Progress::Connected | Progress::Handshake => Progress::FullOffer,
            further => further,
        };
        if !is_extended {
            return self.reply(&format!("250 {}", self.host())).await;
        }

        let mut lines = vec![self.host(), "8BITMIME".to_owned(), "SMTPUTF8".to_owned()];
        if self.offer == Offer::Full && !self.connection.is_encrypted {
            lines.push("STARTTLS".to_owned());
        }
        if self.offer != Offer::Basic {
            // Old senders only know the second form.
            lines.extend(["AUTH ", "AUTH="].map(|keyword| format!("{keyword}{}", sign_in::MECHANISMS)));
        }
        self.reply(&format!("250-{}\r\n250 SIZE {MAIL_BYTES_MAX}", lines.join("\r\n250-"))).await
    }

    async fn start_tls(&mut self) -> io::Result<()> {
        if self.connection.is_encrypted {
            return self.reply("503 5.5.1 The connection is already encrypted").await;
        }
        if self.offer != Offer::Full {
            self.progress = Progress::ReducedOffer;
            return self.reply("502 5.5.1 Go on without encryption, or try again").await;
        }

        self.recipients.clear();
        self.reply("220 2.0.0 Ready to start TLS").await?;
        self.progress = Progress::Handshake;
        self.connection.encrypt(&self.port.tls).await
    }

    async fn sign_in(&mut self, argument: &str) -> io::Result<()> {
        self.progress = Progress::SignIn;
        let reply = sign_in::run(&mut self.connection, argument, self.alerts.engine.now_ms()).await?;
        self.reply(reply).await
    }

    async fn reset(&mut self, progress: Progress) -> io::Result<()> {
        self.progress = progress;
        self.recipients.clear();
        self.reply(OK).await
    }

    async fn refuse_recipient(&mut self, what: &'static str, reply: &str) -> io::Result<()> {
        self.progress = Progress::Settled;
        self.note(what);
        self.reply(reply).await
    }

    async fn add_recipients(&mut self, mailboxes: &[String]) -> io::Result<()> {
        if self.recipients.len() + mailboxes.len() > RECIPIENTS_MAX {
            return self
                .refuse_recipient("wrote to too many addresses", "452 4.5.3 Too many recipients")
                .await;
        }
        let Ok(sources) = delivery::find_sources(&self.alerts.engine, mailboxes).await else {
            return self.refuse_recipient("wrote while nothing could be stored", NOT_NOW).await;
        };
        if sources.is_empty() {
            let reply = "550 5.1.1 Unknown address, and this server relays nothing";
            return self.refuse_recipient("wrote to an unknown address", reply).await;
        }
        if sources.len() < mailboxes.len() {
            self.note("wrote to an unknown address in addition to that of a source");
        }

        self.progress = Progress::Envelope;
        for source in sources {
            self.waiting_sources.insert(source.id.clone());
            self.recipients.retain(|other| other.id != source.id);
            self.recipients.push(source);
        }
        self.reply(OK).await
    }

    async fn receive(&mut self) -> io::Result<()> {
        if self.recipients.is_empty() {
            return self.reply("554 5.5.1 No valid recipient").await;
        }
        self.progress = Progress::Content;
        self.reply("354 End with a dot on a line of its own").await?;
        let mail = self.connection.read_mail().await?;

        let mut reply = OK;
        for source in std::mem::take(&mut self.recipients) {
            let id = source.id.clone();
            match delivery::store(self.alerts, source, mail.as_deref()).await {
                Ok(()) => self.has_delivered = true,
                Err(refusal) => {
                    reply = match refusals::note(self.alerts, id.clone(), refusal).await.code {
                        // After a permanent error, the sender would not retry for the source that needs it.
                        _ if reply == NOT_NOW => NOT_NOW,
                        ErrorCode::TooLarge => "552 5.3.4 The e-mail is too large",
                        ErrorCode::BadJson => "554 5.6.0 The e-mail has no text",
                        _ => NOT_NOW,
                    };
                }
            }
            self.waiting_sources.remove(&id);
        }
        self.progress = Progress::Settled;
        self.reply(reply).await
    }

    async fn adapt_offer(&self) {
        let (offers, engine) = (&self.port.offers, &self.alerts.engine);
        if self.has_delivered {
            let noting = offers.note_delivery(engine, &self.sender, self.offer, self.connection.is_encrypted);
            if let Err(error) = noting.await {
                tracing::warn!(%error, peer = %self.peer, "could not store whether a sender of e-mails gets STARTTLS");
            }
        } else if self.progress == Progress::Handshake {
            offers.note_failed_handshake(&self.sender);
        } else if self.progress == Progress::ReducedOffer {
            offers.note_departure(&self.sender);
        }
    }

    /// Reports a missing e-mail at the port, and in the inbox of each source that it was for.
    async fn report(&self, ending: Ending) {
        let failure = failure(self.progress, ending);
        match (failure, self.progress) {
            (Some(what), _) => self.note(what),
            (None, Progress::Connected) if self.errors > 0 => {
                self.note("sent commands that were not understood, and no e-mail");
            }
            (None, Progress::Connected) => self.port.note_probe(self.alerts.engine.now_ms(), self.peer),
            (None, _) => {}
        }

        for id in &self.waiting_sources {
            let reason =
                format!("{} {}", self.peer, failure.unwrap_or("named this source and sent it no e-mail"));
            refusals::note(self.alerts, id.clone(), Refusal::invalid_param(reason)).await;
        }
    }
}
