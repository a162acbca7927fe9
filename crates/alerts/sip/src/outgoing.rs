//! Calls of this side, until somebody picks up.
//!
//! The system can fork an `INVITE` to several phones, which differ by their tags. The first to pick up gets the call. The transaction
//! lives on after the call has been taken or given up, so that each phone that responds later is cancelled or hung up.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use alphorn_model::{Entropy, secret};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::{
    account::SipError,
    call::Call,
    dialog::Dialog,
    digest::Authenticator,
    message::{ALLOWED_METHODS, Message},
    owner::{CallEvent, Owner},
    registration::{Purpose, Registration},
    router::Received,
    rtp::Packetizer,
    sdp::RemoteAudio,
    session::Session,
    stream::StreamHandle,
    syntax::{bare, quote},
    timers::{RESPONSE_TIMEOUT, TRANSACTION_TIME},
    transaction::Transaction,
};

/// The text appears three times in a request that should fit into one packet.
const DISPLAY_BYTES_MAX: usize = 64;
const CALL_ID_LENGTH: usize = 32;
const FORKS_MAX: usize = 32;
const PRACKS_MAX: usize = 128;
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'+').remove(b'*').remove(b'-').remove(b'.').remove(b'_');
/// The name is that of RFC 7462. Many desk phones choose their ring by the parameter instead.
const ALARM_RING: &str = "<urn:alert:priority:high>;info=alert-emergency";

/// Whom to call, and how the call looks there.
#[derive(Clone, Copy)]
pub struct Dialling<'a> {
    /// Digits, and perhaps a plus sign.
    pub number: &'a str,
    /// Any text, which the phone shows as the caller's name. It is cut to one line of 64 bytes.
    pub display: &'a str,
    /// Asks the phone for its alarm ring.
    pub is_alarm: bool,
}

fn one_line(text: &str) -> String {
    let words = text.split(|character: char| character.is_whitespace() || character.is_control());
    let line = words.filter(|word| !word.is_empty()).take(DISPLAY_BYTES_MAX).collect::<Vec<_>>().join(" ");
    // Some parsers take a backslash before the closing quote for an escape, even if it is escaped itself.
    match line[..line.floor_char_boundary(DISPLAY_BYTES_MAX)].trim_end_matches([' ', '\\']) {
        "" => "Alphorn".to_owned(),
        line => line.to_owned(),
    }
}

pub(crate) async fn dial(
    registration: &Arc<Registration>,
    dialling: Dialling<'_>,
    entropy: &dyn Entropy,
) -> Result<Call, SipError> {
    let (call, owner) = Call::new();
    let invitation = Invitation {
        registration: Arc::clone(registration),
        owner,
        handle: call.stream.clone(),
        call_id: secret::alphanumeric(entropy, CALL_ID_LENGTH),
        target: format!(
            "sip:{}@{}",
            utf8_percent_encode(dialling.number, ESCAPED),
            registration.agent.account.domain
        ),
        display: one_line(dialling.display),
        is_alarm: dialling.is_alarm,
        packets: Packetizer::new(entropy),
    };

    let session = invitation.open().await?;
    tokio::spawn(Box::pin(async move {
        if let Err(error) = invitation.run(session).await {
            invitation.owner.report(CallEvent::Failed(error));
        }
    }));
    Ok(call)
}

struct Invitation {
    registration: Arc<Registration>,
    owner: Owner,
    handle: StreamHandle,
    call_id: String,
    target: String,
    display: String,
    is_alarm: bool,
    packets: Packetizer,
}

impl Invitation {
    async fn open(&self) -> Result<Session, SipError> {
        let link = self.registration.prepare(Purpose::Call).await?;
        let mut dialog = Dialog::with_system(&self.registration.agent, &link);
        dialog.call_id.clone_from(&self.call_id);
        dialog.from = format!("{} {}", quote(&self.display), dialog.from);
        dialog.to = format!("<{}>", self.target);
        dialog.target.clone_from(&self.target);
        Session::open(dialog, self.owner.clone(), self.handle.clone(), self.packets.clone()).await
    }

    async fn run(&self, session: Session) -> Result<(), SipError> {
        let link = Arc::clone(&session.dialog.link);
        let result = Box::pin(self.invite(session)).await;
        if result == Err(SipError::Silent) && self.registration.agent.fails_over(&link).await {
            return Box::pin(self.invite(self.open().await?)).await;
        }
        result
    }

    fn request(&self, session: &mut Session) -> Message {
        let dialog = &session.dialog;
        let mut request = dialog
            .request("INVITE")
            .with("Contact", dialog.contact())
            .with("P-Asserted-Identity", bare(&dialog.from))
            .with("Subject", &self.display)
            .with("Allow", ALLOWED_METHODS)
            .with("Supported", "100rel");
        if self.is_alarm {
            request = request.with("Alert-Info", ALARM_RING).with("Priority", "emergency");
        }
        request.with_sdp(session.describe(None))
    }

    /// Returns when the session has been started, or the owner has dropped the call.
    async fn invite(&self, mut session: Session) -> Result<(), SipError> {
        let account = &self.registration.agent.account;
        let mut authenticator = Authenticator::default();
        while !self.owner.has_left() {
            let request = authenticator.sign(account, self.request(&mut session));
            let mut transaction = Transaction::start(&session.dialog, request);
            let mut forks = Forks::default();
            let response = match forks.ring(&mut session, &mut transaction).await {
                Ok(Some(response)) => response,
                given_up => {
                    tokio::spawn(Box::pin(wind_up(transaction, None)));
                    return given_up.map(drop);
                }
            };

            match response.status() {
                401 | 407 => authenticator.learn(account, &response)?,
                status @ 300.. => return Err(SipError::of_status(status)),
                _ => {
                    let tag = response.tag("To");
                    tokio::spawn(Box::pin(wind_up(transaction, Some(tag.to_owned()))));
                    session.dialog = session.dialog.established_by(&response);
                    session.follow_timer(&response);
                    tokio::spawn(Box::pin(talk(session, forks.audio_of(&response))));
                    break;
                }
            }
        }
        Ok(())
    }
}

async fn talk(mut session: Session, audio: Option<RemoteAudio>) {
    if let Some(audio) = audio {
        session.media.connect(audio).await;
    }
    match session.pick_up() {
        Ok(()) => session.run().await,
        Err(error) => session.end(Some(CallEvent::Failed(error))).await,
    }
}

/// What the ringing phones have sent, by their tags.
#[derive(Default)]
struct Forks {
    audio: HashMap<String, RemoteAudio>,
    /// The numbers of reliable responses (RFC 3262).
    confirmed: HashSet<(String, u32)>,
}

impl Forks {
    /// Returns the final response, or `None` if the owner has dropped the call.
    async fn ring(
        &mut self,
        session: &mut Session,
        transaction: &mut Transaction,
    ) -> Result<Option<Message>, SipError> {
        let deadline = Instant::now() + RESPONSE_TIMEOUT;
        loop {
            let is_silent = transaction.status.is_none();
            tokio::select! {
                biased;
                response = transaction.next() => match response.status() {
                    ..=100 => {}
                    101..200 => self.note(session, &response),
                    _ => return Ok(Some(response)),
                },
                () = session.owner.left() => return Ok(None),
                request = session.requests.next() => self.serve(session, &request),
                () = session.dialog.flow.lost.cancelled(), if is_silent => {
                    return Err(SipError::connection("the connection was lost"));
                }
                error = &mut session.outage => return Err(error),
                () = sleep_until(deadline), if is_silent => {
                    session.dialog.link.retire();
                    return Err(SipError::Silent);
                }
            }
        }
    }

    fn note(&mut self, session: &Session, response: &Message) {
        let tag = response.tag("To");
        if let Ok(number) = response.header("RSeq").parse::<u32>() {
            if self.confirmed.len() == PRACKS_MAX || !self.confirmed.insert((tag.to_owned(), number)) {
                return;
            }
            let mut dialog = session.dialog.established_by(response);
            let subject = format!("{number} {} INVITE", response.sequence());
            tokio::spawn(async move {
                dialog.reconnect().await;
                dialog.exchange("PRACK", |prack| prack.with("RAck", &subject)).await
            });
        }

        self.keep(tag, RemoteAudio::parse(&response.body));
        session.owner.report(if response.status() == 180 { CallEvent::Ringing } else { CallEvent::Progress });
    }

    fn serve(&mut self, session: &mut Session, request: &Received) {
        match request.message.method() {
            "UPDATE" => self.keep(request.message.tag("From"), session.negotiate(request)),
            "INVITE" => request.respond(491),
            "BYE" | "INFO" | "OPTIONS" | "NOTIFY" => request.respond(200),
            _ => request.respond(501),
        }
    }

    fn keep(&mut self, tag: &str, audio: Option<RemoteAudio>) {
        if let Some(audio) = audio
            && self.audio.len() < FORKS_MAX
        {
            self.audio.insert(tag.to_owned(), audio);
        }
    }

    /// Returns the description of the phone that has picked up. Some systems change the tag at that moment.
    fn audio_of(mut self, response: &Message) -> Option<RemoteAudio> {
        match (response.body.is_empty(), self.audio.len()) {
            (false, _) => RemoteAudio::parse(&response.body),
            (true, 1) => self.audio.into_values().next(),
            (true, _) => self.audio.remove(response.tag("To")),
        }
    }
}

/// Ends the call for all phones but the one with the tag `winner`.
async fn wind_up(mut transaction: Transaction, winner: Option<String>) {
    let deadline = Instant::now() + TRANSACTION_TIME;
    let mut picked_up: HashSet<String> = winner.into_iter().collect();
    let mut is_cancelled = false;
    transaction.repeats = false;

    while picked_up.len() < FORKS_MAX {
        // `CANCEL` could overtake a request that has had no response yet.
        if !is_cancelled && matches!(transaction.status, Some(..200)) {
            is_cancelled = true;
            transaction.dialog.reconnect().await;
            transaction.cancel();
        }

        let Ok(response) = timeout_at(deadline, transaction.next()).await else { return };
        if (200..300).contains(&response.status()) && picked_up.insert(response.tag("To").to_owned()) {
            tokio::spawn(Box::pin(transaction.dialog.established_by(&response).hang_up()));
        }
    }
}
