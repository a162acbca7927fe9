//! The connection to the mail server.

use std::net::SocketAddr;
use std::{net::IpAddr, sync::Arc, time::Duration};

use alphorn_egress::{Resolver, connect_to_any};
use lettre::{
    AsyncSmtpTransport, AsyncTransport, Message, Tokio1Executor,
    address::Envelope,
    message::{
        Mailbox, MultiPart, SinglePart,
        header::{ContentTransferEncoding, ContentType},
    },
    transport::smtp::{
        authentication::{Credentials, Mechanism},
        client::{Certificate, Tls, TlsParameters},
        extension::ClientId,
    },
};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{OAuthClient, config::EmailEncryption, replies::blocks_sender};

/// The timeout of a conversation with the mail server.
const TIMEOUT: Duration = Duration::from_secs(30);

/// A large e-mail gets another second for each part of this size.
const BYTES_PER_SECOND_MIN: usize = 50_000;

/// How long a mail server that has blocked the sender counts as failing, unless it accepts an e-mail. A test of the connection
/// does not show that.
const BLOCK_LIFETIME: Duration = Duration::from_secs(3_600);

/// How the connection to the mail server is encrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Encryption {
    /// With STARTTLS.
    StartTls,
    /// From the beginning.
    Tls,
    /// Not at all.
    None,
}

impl From<EmailEncryption> for Encryption {
    fn from(encryption: EmailEncryption) -> Self {
        match encryption {
            EmailEncryption::StartTls => Self::StartTls,
            EmailEncryption::Tls => Self::Tls,
            EmailEncryption::None => Self::None,
        }
    }
}

/// The mail server, and how this server sends e-mail.
#[derive(Clone)]
pub struct SmtpServer {
    /// The host name.
    pub host: String,
    /// The port; `None` for the usual one.
    pub port: Option<u16>,
    /// The encryption.
    pub encryption: Encryption,
    /// The user name and password.
    pub credentials: Option<(String, String)>,
    /// The user name, and where its tokens come from.
    pub oauth: Option<(String, Arc<OAuthClient>)>,
    /// Additional certificate authorities in PEM format.
    pub trusted_ca: Option<Vec<u8>>,
    /// The sender, for example `Hospital <chat@example.org>`.
    pub sender: String,
    /// The URL at which people reach this server, without trailing slash.
    pub base_url: String,
}

/// Why an e-mail was not sent.
#[derive(Debug, thiserror::Error)]
pub enum MailError {
    /// The settings are invalid.
    #[error("{0}")]
    Settings(String),
    /// The mail server cannot be reached, or refuses this server.
    #[error("mail server: {0}")]
    Unavailable(String),
    /// The mail server wants to receive this e-mail later.
    #[error("the mail server deferred the e-mail: {0}")]
    Deferred(String),
    /// The mail server refuses this e-mail.
    #[error("the mail server refused the e-mail: {0}")]
    Refused(String),
}

/// An e-mail about an event.
pub struct EventMail {
    /// The first part of its `Message-ID`.
    pub id: String,
    /// The subject.
    pub subject: String,
    /// The text.
    pub text: String,
    /// The address for replies.
    pub reply_to: Option<String>,
    /// The method and the iCalendar object.
    pub calendar: Option<(&'static str, String)>,
}

/// Parses an e-mail address without a name.
///
/// # Errors
/// [`MailError::Refused`].
pub fn parse_address(address: &str) -> Result<lettre::Address, MailError> {
    address.parse().map_err(|_| MailError::Refused("the address is not valid".to_owned()))
}

type Transport = AsyncSmtpTransport<Tokio1Executor>;

/// Sends e-mail through one mail server.
pub struct Mailer {
    host: String,
    port: u16,
    tls: Tls,
    credentials: Mutex<Option<Credentials>>,
    resolver: Resolver,
    /// The connections, and the address to which they go.
    transport: Mutex<Option<(SocketAddr, Transport)>>,
    sender: Mailbox,
    /// The host and port, if neither encryption nor authentication is needed.
    plain_relay: Option<(String, u16)>,
    base_url: String,
    own_name: ClientId,
    oauth: Option<(String, Arc<OAuthClient>)>,
    /// Until when the current token is used.
    token_until: tokio::sync::Mutex<Option<Instant>>,
    /// When the mail server last refused the sender, and its reply.
    block: Mutex<Option<(Instant, String)>>,
}

/// The name with which this server greets. Strict mail servers accept only one with a domain.
fn own_name(base_url: &str, sender: &Mailbox) -> ClientId {
    let host = base_url.parse::<http::Uri>().ok().and_then(|url| Some(url.host()?.to_owned()));
    let host = host.filter(|host| host.contains('.') && host.parse::<IpAddr>().is_err());
    ClientId::Domain(host.unwrap_or_else(|| sender.email.domain().to_owned()))
}

impl Mailer {
    /// Creates the mailer. It connects when the first e-mail is sent.
    ///
    /// # Errors
    /// [`MailError::Settings`].
    pub fn new(server: SmtpServer) -> Result<Self, MailError> {
        let sender = server
            .sender
            .parse()
            .map_err(|error| MailError::Settings(format!("{:?} is not a sender: {error}", server.sender)))?;
        let invalid = |error: lettre::transport::smtp::Error| MailError::Settings(describe(&error));
        let tls = || -> Result<TlsParameters, MailError> {
            let mut parameters = TlsParameters::builder(server.host.clone());
            if let Some(pem) = &server.trusted_ca {
                parameters = parameters.add_root_certificate(Certificate::from_pem(pem).map_err(invalid)?);
            }
            for root in alphorn_egress::organisation_roots() {
                parameters =
                    parameters.add_root_certificate(Certificate::from_der(root.to_vec()).map_err(invalid)?);
            }
            parameters.build_rustls().map_err(invalid)
        };
        let (tls, usual_port) = match server.encryption {
            Encryption::StartTls => (Tls::Required(tls()?), 587),
            Encryption::Tls => (Tls::Wrapper(tls()?), 465),
            Encryption::None => (Tls::None, 25),
        };
        let is_plain =
            server.encryption == Encryption::None && server.credentials.is_none() && server.oauth.is_none();
        let own_name = own_name(&server.base_url, &sender);
        let plain_relay = is_plain.then(|| (server.host.clone(), server.port.unwrap_or(usual_port)));
        Ok(Self {
            host: server.host,
            port: server.port.unwrap_or(usual_port),
            tls,
            credentials: Mutex::new(
                server.credentials.map(|(user, password)| Credentials::new(user, password)),
            ),
            resolver: Resolver::default(),
            transport: Mutex::default(),
            own_name,
            oauth: server.oauth,
            token_until: tokio::sync::Mutex::default(),
            block: Mutex::default(),
            plain_relay,
            sender,
            base_url: server.base_url,
        })
    }

    /// The URL at which people reach this server.
    pub(crate) fn base_url(&self) -> &str {
        &self.base_url
    }

    /// Returns the connections, with a valid token if they need one.
    async fn transport(&self) -> Result<Transport, MailError> {
        if let Some((user, client)) = &self.oauth {
            let mut until = self.token_until.lock().await;
            if until.is_none_or(|until| until <= Instant::now()) {
                let result = Box::pin(client.fetch_token()).await;
                let (token, lifetime) =
                    result.map_err(|error| MailError::Unavailable(format!("no OAuth token: {error}")))?;
                *self.credentials.lock() = Some(Credentials::new(user.clone(), token));
                *self.transport.lock() = None;
                *until = Some(Instant::now() + lifetime / 2);
            }
        }
        self.with_timeout(0, Box::pin(self.connections()))
            .await?
            .map_err(|error| MailError::Unavailable(error.to_string()))
    }

    /// The library gets an address, because it would look a name up on the threads that read the store.
    async fn connections(&self) -> std::io::Result<Transport> {
        let addresses = self.resolver.resolve(&self.host, self.port, true).await?;
        if let Some((_, transport)) =
            self.transport.lock().as_ref().filter(|(used, _)| addresses.contains(used))
        {
            return Ok(transport.clone());
        }
        let address = match addresses[..] {
            [only] => only,
            _ => connect_to_any(&addresses).await?.peer_addr()?,
        };
        let mut builder = Transport::builder_dangerous(address.ip().to_string())
            .port(self.port)
            .tls(self.tls.clone())
            .hello_name(self.own_name.clone())
            .timeout(Some(TIMEOUT));
        if let Some(credentials) = self.credentials.lock().clone() {
            builder = builder.credentials(credentials);
        }
        if self.oauth.is_some() {
            builder = builder.authentication(vec![Mechanism::Xoauth2]);
        }
        Ok(self.transport.lock().insert((address, builder.build())).1.clone())
    }

    /// Gives up the connections after an error, so that the next attempt chooses among the addresses again.
    fn unavailable(&self, error: &dyn std::error::Error) -> MailError {
        *self.transport.lock() = None;
        MailError::Unavailable(describe(error))
    }

    /// Limits a conversation. The library's own timeout only applies to connecting.
    async fn with_timeout<T>(
        &self,
        size_bytes: usize,
        conversation: impl Future<Output = T>,
    ) -> Result<T, MailError> {
        alphorn_egress::check_unmuted().map_err(|error| MailError::Unavailable(error.to_string()))?;
        let mut guard = InterruptionGuard(Some(self));
        let timeout = TIMEOUT + Duration::from_secs((size_bytes / BYTES_PER_SECOND_MIN) as u64);
        let result = tokio::time::timeout(timeout, conversation).await;
        let result = result.map_err(|_| MailError::Unavailable("it does not respond".to_owned()))?;
        guard.0.take();
        Ok(result)
    }

    /// Returns the relay if it has not understood a command, and can be used without extensions.
    fn relay_without_extensions(&self, error: &lettre::transport::smtp::Error) -> Option<&(String, u16)> {
        let is_unknown_command = error.status().is_some_and(|code| matches!(u16::from(code), 500 | 502));
        self.plain_relay.as_ref().filter(|_| is_unknown_command)
    }

    /// Checks that the mail server accepts e-mail from this server.
    ///
    /// # Errors
    /// [`MailError::Unavailable`].
    pub async fn check_connection(&self) -> Result<(), MailError> {
        let transport = self.transport().await?;
        match self.with_timeout(0, transport.test_connection()).await? {
            Ok(true) => Ok(()),
            Ok(false) => Err(MailError::Unavailable("it closes connections".to_owned())),
            Err(error) if self.relay_without_extensions(&error).is_some() => Ok(()),
            Err(error) => Err(self.unavailable(&error)),
        }
    }

    /// Like [`Mailer::check_connection`]. It also fails while the mail server refuses the sender.
    ///
    /// # Errors
    /// [`MailError::Unavailable`].
    pub async fn check(&self) -> Result<(), MailError> {
        self.check_connection().await?;
        let block = self.block.lock().clone().filter(|(at, _)| at.elapsed() < BLOCK_LIFETIME);
        block.map_or(Ok(()), |(_, reply)| Err(MailError::Unavailable(reply)))
    }

    /// Sends a text to one person. E-mails with the same `id` have the same `Message-ID`.
    ///
    /// # Errors
    /// Why the mail server has not accepted it.
    pub async fn send(
        &self,
        address: &str,
        name: Option<&str>,
        subject: String,
        body: String,
        id: Option<&str>,
    ) -> Result<(), MailError> {
        let address = parse_address(address)?;
        let mut message = Message::builder();
        if let Some(id) = id {
            message = message.message_id(Some(format!("<{id}@{}>", self.sender.email.domain())));
        }
        let message = message
            .from(self.sender.clone())
            .to(Mailbox::new(name.map(str::to_owned), address))
            .subject(subject)
            .header(ContentType::TEXT_PLAIN)
            .body(body)
            .map_err(|error| MailError::Refused(error.to_string()))?;
        self.deliver(message).await
    }

    /// Sends a text with an event that mail programs offer to add to the calendar (RFC 6047).
    ///
    /// # Errors
    /// Why the mail server has not accepted it.
    pub async fn send_event(&self, address: &str, mail: EventMail) -> Result<(), MailError> {
        let refused = |error: &dyn std::error::Error| MailError::Refused(error.to_string());
        let mut message = Message::builder().from(self.sender.clone()).to(parse_address(address)?.into());
        if let Some(organiser) = mail.reply_to.and_then(|address| parse_address(&address).ok()) {
            message = message.reply_to(organiser.into());
        }
        let mut parts = MultiPart::alternative().singlepart(SinglePart::plain(mail.text));
        if let Some((method, calendar)) = mail.calendar {
            let content_type = ContentType::parse(&format!("text/calendar; charset=utf-8; method={method}"));
            let part = SinglePart::builder().header(content_type.map_err(|error| refused(&error))?);
            parts = parts.singlepart(part.header(ContentTransferEncoding::Base64).body(calendar));
        }
        let message = message.message_id(Some(format!("<{}@{}>", mail.id, self.sender.email.domain())));
        self.deliver(message.subject(mail.subject).multipart(parts).map_err(|error| refused(&error))?).await
    }

    /// The address from which e-mail is sent.
    #[must_use]
    pub fn sender_address(&self) -> &str {
        self.sender.email.as_ref()
    }

    async fn deliver(&self, message: Message) -> Result<(), MailError> {
        match self.transmit(message.envelope(), &message.formatted()).await {
            Ok(_) => *self.block.lock() = None,
            Err(MailError::Refused(reply)) if blocks_sender(&reply) => {
                *self.block.lock() = Some((Instant::now(), reply.clone()));
                // The token may have been revoked.
                *self.token_until.lock().await = None;
                return Err(MailError::Unavailable(reply));
            }
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Sends a complete e-mail unchanged, and only to `address`, whichever recipients its headers name. Returns the reply with
    /// which the mail server has accepted it.
    ///
    /// # Errors
    /// Why the mail server has not accepted it.
    pub async fn forward(&self, address: &str, message: &[u8]) -> Result<String, MailError> {
        let invalid = || MailError::Settings(format!("{address:?} is not an e-mail address"));
        let recipients = vec![address.parse().map_err(|_| invalid())?];
        let envelope = Envelope::new(Some(self.sender.email.clone()), recipients).map_err(|_| invalid())?;
        // The end of the data adds this line break again.
        self.transmit(&envelope, message.strip_suffix(b"\r\n").unwrap_or(message)).await
    }

    /// Returns the reply that has accepted the e-mail.
    async fn transmit(&self, envelope: &Envelope, message: &[u8]) -> Result<String, MailError> {
        let transport = self.transport().await?;
        let result = self.with_timeout(message.len(), transport.send_raw(envelope, message)).await?;
        if let Some((host, port)) =
            result.as_ref().err().and_then(|error| self.relay_without_extensions(error))
        {
            let conversation = crate::helo::send((host, *port), &self.own_name, envelope, message);
            return match self.with_timeout(message.len(), conversation).await? {
                Ok(None) => Ok("accepted without extensions".to_owned()),
                Ok(Some(code @ ..500)) => Err(MailError::Deferred(format!("reply {code}"))),
                Ok(Some(code)) => Err(MailError::Refused(format!("reply {code}"))),
                Err(error) => Err(self.unavailable(&error)),
            };
        }
        match result {
            Ok(reply) => Ok(format!("{} {}", reply.code(), reply.message().collect::<Vec<_>>().join(" "))),
            // The connection works, so an error of the client concerns this e-mail, for example its address.
            Err(error) if error.is_permanent() || error.is_client() => {
                Err(MailError::Refused(describe(&error)))
            }
            Err(error) if error.is_transient() => Err(MailError::Deferred(describe(&error))),
            Err(error) => Err(self.unavailable(&error)),
        }
    }
}

/// Replaces the connections of a mailer if a conversation is interrupted. The library would use the connection again, and
/// mistake the late response for that of the next command.
struct InterruptionGuard<'a>(Option<&'a Mailer>);

impl Drop for InterruptionGuard<'_> {
    fn drop(&mut self) {
        if let Some(mailer) = self.0 {
            *mailer.transport.lock() = None;
        }
    }
}

/// The error with its causes, unless it quotes them already.
fn describe(error: &dyn std::error::Error) -> String {
    let causes = std::iter::successors(error.source(), |error| error.source());
    causes.map(ToString::to_string).fold(error.to_string(), |text, cause| {
        if text.ends_with(&cause) { text } else { format!("{text}: {cause}") }
    })
}
