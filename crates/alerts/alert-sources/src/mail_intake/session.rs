//! One connection (RFC 5321). An e-mail is acknowledged when its signals are on the log.

use std::{io, net::IpAddr, time::Duration};

use alphorn_alert_tables::{StoredSource, prelude::*};
use alphorn_alerts::{link::token_hash, service::Alerts};
use alphorn_model::{ErrorCode, Refusal};
use alphorn_payloads::Body;
use smtp_proto::{Error, Request};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::TcpStream,
    time::{sleep, timeout},
};

use crate::{
    mail_port::MailPort,
    sources::{intake, parse_updates, refusals},
};

const MAIL_BYTES_MAX: usize = 25 << 20;

/// Only the start of an e-mail is read. The rest is attachments.
const READ_BYTES_MAX: usize = 512 << 10;
const LINE_BYTES_MAX: u64 = 4_096;
const LINE_TIMEOUT: Duration = Duration::from_secs(60);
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
    stream: BufReader<TcpStream>,
    peer: IpAddr,
    /// `None` before `MAIL`.
    recipients: Option<Vec<StoredSource>>,
}

pub(super) async fn serve(
    alerts: &Alerts,
    port: &MailPort,
    stream: TcpStream,
    peer: IpAddr,
) -> io::Result<()> {
    let mut session = Session { alerts, port, stream: BufReader::new(stream), peer, recipients: None };
    let (host, mut errors) = (alerts.engine.server_name().host().to_owned(), 0);
    // Postfix takes a server with its own name for a loop.
    let (greeting, extensions) = (
        format!("250 alerts.{host}"),
        format!("250-alerts.{host}\r\n250-8BITMIME\r\n250-SMTPUTF8\r\n250 SIZE {MAIL_BYTES_MAX}"),
    );
    session.reply(&format!("220 alerts.{host} ESMTP Alphorn")).await?;
    for _ in 0..COMMANDS_MAX {
        let line = session.read_line().await?;
        let starts_with =
            |word: &[u8]| line.get(..word.len()).is_some_and(|start| start.eq_ignore_ascii_case(word));
        let reply = match Request::parse(&mut line.iter()) {
            // Devices give names and senders that are not valid, and nothing depends on those.
            _ if starts_with(b"EHLO") => session.reset(None, &extensions),
            _ if starts_with(b"HELO") => session.reset(None, &greeting),
            _ if starts_with(b"MAIL FROM") => session.reset(Some(Vec::new()), OK),
            Ok(Request::Rset) => session.reset(None, OK),
            Ok(Request::Rcpt { to }) => session.add_recipient(&to.address).await,
            Ok(Request::Data) => session.receive().await?,
            Ok(Request::Noop { .. }) => OK,
            Ok(Request::Vrfy { .. }) => "252 2.5.0 Addresses are secret",
            Ok(Request::Quit) => return session.reply("221 2.0.0 Goodbye").await,
            Ok(Request::StartTls | Request::Auth { .. }) => session.refuse(
                "asked for encryption or a sign-in",
                "502 5.5.1 Turn off encryption and authentication",
            ),
            Err(Error::InvalidRecipientAddress) => {
                session.refuse("wrote to an invalid address", "501 5.1.3 Invalid address")
            }
            _ => "500 5.5.2 Unknown command",
        };
        if !reply.starts_with('2') {
            errors += 1;
            sleep(ERROR_PAUSE).await;
        }
        session.reply(reply).await?;
        if errors == ERRORS_MAX {
            break;
        }
    }
    session.reply("421 4.7.0 Too many commands or errors").await
}

impl Session<'_> {
    async fn reply(&mut self, text: &str) -> io::Result<()> {
        self.stream.write_all(format!("{text}\r\n").as_bytes()).await
    }

    /// A longer line is returned in parts.
    async fn read_line(&mut self) -> io::Result<Vec<u8>> {
        let mut line = Vec::new();
        match timeout(LINE_TIMEOUT, (&mut self.stream).take(LINE_BYTES_MAX).read_until(b'\n', &mut line))
            .await??
        {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            _ => Ok(line),
        }
    }

    fn reset<'r>(&mut self, recipients: Option<Vec<StoredSource>>, reply: &'r str) -> &'r str {
        self.recipients = recipients;
        reply
    }

    fn refuse(&self, what: &str, reply: &'static str) -> &'static str {
        self.port.note_refusal(self.alerts.engine.now_ms(), format!("{} {what}", self.peer));
        reply
    }

    async fn add_recipient(&mut self, address: &str) -> &'static str {
        let Some(recipients) = &mut self.recipients else { return "503 5.5.1 Send MAIL first" };
        if recipients.len() == RECIPIENTS_MAX {
            return "452 4.5.3 Too many recipients";
        }
        let (engine, hash) = (
            &self.alerts.engine,
            address.split(['@', '+']).next().map(|name| token_hash(&name.to_lowercase())),
        );
        // Senders do not retry after a refusal, and another node may have issued the address a moment ago.
        let find = async {
            engine.read_barrier().await?;
            engine
                .read(move |reader| {
                    Ok(reader.alert_sources()?.into_iter().find(|stored| stored.grant.mailbox_hash == hash))
                })
                .await
        };
        match find.await {
            Ok(Some(stored)) => recipients.push(stored),
            Ok(None) => {
                return self.refuse(
                    "wrote to an unknown address",
                    "550 5.1.1 Unknown address, and this server relays nothing",
                );
            }
            Err(_) => return self.refuse("wrote while nothing could be stored", NOT_NOW),
        }
        OK
    }

    /// Returns the start of the e-mail, or `None` if it is too large. Some devices end lines without a carriage return.
    async fn read_mail(&mut self) -> io::Result<Option<Vec<u8>>> {
        let (mut mail, mut size, mut is_line_start) = (Vec::new(), 0, true);
        loop {
            let line = self.read_line().await?;
            let content = match line.strip_prefix(b".").filter(|_| is_line_start) {
                Some(b"\r\n" | b"\n") => return Ok((size <= MAIL_BYTES_MAX).then_some(mail)),
                rest => rest.unwrap_or(&line),
            };
            (size, is_line_start) = (size + line.len(), line.ends_with(b"\n"));
            if size <= READ_BYTES_MAX {
                mail.extend_from_slice(content);
            }
        }
    }

    async fn receive(&mut self) -> io::Result<&'static str> {
        let Some(recipients) = self.recipients.take().filter(|list| !list.is_empty()) else {
            return Ok("554 5.5.1 No valid recipient");
        };
        self.reply("354 End with a dot on a line of its own").await?;
        let (mail, mut reply) = (self.read_mail().await?, OK);
        for stored in recipients {
            let id = stored.id.clone();
            if let Err(refusal) = store(self.alerts, stored, mail.as_deref()).await {
                reply = match refusals::note(self.alerts, id, refusal).await.code {
                    ErrorCode::TooLarge => "552 5.3.4 The e-mail is too large",
                    ErrorCode::BadJson => "554 5.6.0 The e-mail has no text",
                    _ => NOT_NOW,
                };
            }
        }
        Ok(reply)
    }
}

async fn store(alerts: &Alerts, stored: StoredSource, mail: Option<&[u8]>) -> Result<(), Refusal> {
    let mail = mail.ok_or_else(|| Refusal::new(ErrorCode::TooLarge, "an e-mail is larger than 25 MiB"))?;
    let (language, mapping) =
        (intake::language_of(alerts, &stored).await?, stored.source.mapping.clone().unwrap_or_default());
    let turn = alerts.engine.wait_for_body_turn().await?;
    let updates = tokio::task::block_in_place(|| {
        parse_updates(stored.source.format, &mapping, &Body::of_mail(mail), language)
    })?;
    drop(turn);
    intake::receive(&alerts.engine, stored, updates).await
}
