//! One call. A task of its own keeps the speech flowing, whatever its owner is waiting for.

use std::{net::SocketAddr, pin::pin, sync::Arc, time::Duration};

use alphorn_model::{Entropy, secret};
use bytes::Bytes;
use rsipstack::{
    dialog::{dialog::DialogState, invitation::InviteOption, invite_dialog::InviteDialog},
    sip::{Header, Method, SipMessage, StatusCode},
    transaction::transaction::Transaction,
};
use tokio::{
    net::UdpSocket,
    sync::{mpsc, watch},
    task::JoinSet,
    time::{Instant, sleep, timeout},
};

use crate::{
    account::SipError,
    agent::{Agent, RESPONSE_TIMEOUT},
    rtp::{KeyReader, PACKET_SAMPLES, PACKET_TIME, Packetizer, key_of_info},
    sdp::{KEYS, RemoteAudio, describe},
};

const QUEUED_MAX: usize = 32;

/// Some phones report a key both in the stream and with a request.
const ECHO_TIME: Duration = Duration::from_millis(500);

/// What happens in a call.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CallEvent {
    /// The phone rings.
    Ringing,
    /// The network plays something: a ringing tone, or an announcement.
    Progress,
    /// Somebody or something has picked up.
    PickedUp,
    /// A key was pressed.
    Key(u8),
    /// The speech with this number has been sent to its end.
    Played(u32),
    /// The other side has hung up.
    HungUp,
    /// The call was refused or is broken.
    Failed(SipError),
}

/// A call. Dropping it hangs up.
pub struct Call {
    events: mpsc::Receiver<CallEvent>,
    speech: watch::Sender<(u32, Bytes)>,
}

impl Call {
    pub(crate) async fn start(
        agent: Arc<Agent>,
        number: &str,
        entropy: &dyn Entropy,
    ) -> Result<Self, SipError> {
        let (socket, local) = bind(agent.local).await.map_err(SipError::connection)?;
        let id = secret::alphanumeric(entropy, 32);
        let invitation = InviteOption {
            caller_display_name: Some("Alphorn".to_owned()),
            caller: agent.address_of(&agent.account.user)?,
            callee: agent.address_of(number)?,
            contact: agent.contact()?,
            offer: Some(describe(local, 1, None)),
            credential: agent.account.credential(),
            call_id: Some(id.clone()),
            headers: Some(vec![Header::Allow("INVITE, ACK, CANCEL, BYE, OPTIONS, INFO, UPDATE".into())]),
            ..InviteOption::default()
        };
        let ((events, receiver), (speech, to_play)) =
            (mpsc::channel(QUEUED_MAX), watch::channel((0, Bytes::new())));
        let (sender, requests) = mpsc::channel(QUEUED_MAX);
        agent.calls.lock().insert(id.clone(), sender);
        let line = Line {
            agent,
            id,
            socket,
            local,
            events,
            version: 1,
            last_key: None,
            packets: Packetizer::new(entropy),
        };
        tokio::spawn(Box::pin(line.run(invitation, requests, to_play)));
        Ok(Self { events: receiver, speech })
    }

    /// Waits for the next event.
    pub async fn next_event(&mut self) -> CallEvent {
        self.events.recv().await.unwrap_or(CallEvent::HungUp)
    }

    /// Plays samples of 16 bits at 8 kHz instead of the current ones, and returns their number for [`CallEvent::Played`].
    #[must_use]
    pub fn play(&self, samples: Bytes) -> u32 {
        self.speech.send_modify(|speech| *speech = (speech.0 + 1, samples));
        self.speech.borrow().0
    }
}

/// Some phones expect an even port.
async fn bind(local: SocketAddr) -> std::io::Result<(UdpSocket, SocketAddr)> {
    let mut odd = Vec::new();
    loop {
        let socket = UdpSocket::bind((local.ip(), 0)).await?;
        let address = socket.local_addr()?;
        if address.port().is_multiple_of(2) || odd.len() == QUEUED_MAX {
            return Ok((socket, address));
        }
        odd.push(socket);
    }
}

struct Line {
    agent: Arc<Agent>,
    id: String,
    socket: UdpSocket,
    local: SocketAddr,
    events: mpsc::Sender<CallEvent>,
    /// The version of this side's description.
    version: u32,
    last_key: Option<(u8, Instant)>,
    packets: Packetizer,
}

impl Drop for Line {
    fn drop(&mut self) {
        self.agent.calls.lock().remove(&self.id);
    }
}

impl Line {
    fn report(&self, event: CallEvent) {
        let _nobody_listens = self.events.try_send(event);
    }

    fn report_key(&mut self, key: u8) {
        if self
            .last_key
            .replace((key, Instant::now()))
            .is_none_or(|(last, at)| last != key || at.elapsed() > ECHO_TIME)
        {
            self.report(CallEvent::Key(key));
        }
    }

    async fn run(
        mut self,
        invitation: InviteOption,
        requests: mpsc::Receiver<Transaction>,
        speech: watch::Receiver<(u32, Bytes)>,
    ) {
        let (dialog, audio) = match Box::pin(self.invite(invitation)).await {
            Ok(Some(accepted)) => accepted,
            // The library sends `CANCEL`, and `BYE` if somebody picks up at the same moment. That needs the connection.
            Ok(None) => return sleep(RESPONSE_TIMEOUT).await,
            Err(error) => return self.report(CallEvent::Failed(error)),
        };
        let end = match audio {
            Some(audio) => Box::pin(self.talk(audio, requests, speech)).await,
            None => Some(CallEvent::Failed(SipError::Audio)),
        };
        let has_hung_up = end == Some(CallEvent::HungUp);
        end.into_iter().for_each(|event| self.report(event));
        if !has_hung_up {
            let _the_phone_hears_silence = timeout(RESPONSE_TIMEOUT, Box::pin(dialog.bye())).await;
        }
        self.agent.dialogs.remove_dialog(&dialog.id());
    }

    /// `None` if the call was dropped first.
    async fn invite(
        &self,
        invitation: InviteOption,
    ) -> Result<Option<(InviteDialog, Option<RemoteAudio>)>, SipError> {
        let (sender, mut states) = self.agent.dialogs.new_dialog_state_channel();
        let (mut invite, mut silence) =
            (pin!(self.agent.dialogs.do_invite(invitation, sender)), pin!(sleep(RESPONSE_TIMEOUT)));
        let (mut has_responded, mut early) = (false, None);
        let mut note = |state| match state {
            DialogState::Early(_, response) => {
                early = RemoteAudio::parse(&response.body).or(early.take());
                self.report(if response.status_code == StatusCode::Ringing {
                    CallEvent::Ringing
                } else {
                    CallEvent::Progress
                });
                true
            }
            state => matches!(state, DialogState::Trying(_)),
        };
        let (dialog, response) = loop {
            tokio::select! {
                Some(state) = states.recv() => has_responded |= note(state),
                result = &mut invite => break result?,
                () = &mut silence, if !has_responded => return Err(self.agent.give_up(1)),
                () = self.agent.closed.cancelled() => return Err(SipError::connection("the connection was lost")),
                () = self.events.closed() => return Ok(None),
            }
        };
        while let Ok(state) = states.try_recv() {
            note(state);
        }
        let response = response.ok_or(SipError::Silent)?;
        match response.status_code.code() {
            200 => Ok(Some((
                dialog,
                if response.body.is_empty() { early } else { RemoteAudio::parse(&response.body) },
            ))),
            status => Err(SipError::of_status(status)),
        }
    }

    /// Returns the last event, or `None` if the call was dropped.
    async fn talk(
        &mut self,
        mut audio: RemoteAudio,
        mut requests: mpsc::Receiver<Transaction>,
        mut speech: watch::Receiver<(u32, Bytes)>,
    ) -> Option<CallEvent> {
        self.report(CallEvent::PickedUp);
        let (mut clock, mut keys, mut buffer) =
            (tokio::time::interval(PACKET_TIME), KeyReader::default(), [0; 512]);
        let (mut number, mut samples, mut answers) = (0, Bytes::new(), JoinSet::new());
        loop {
            tokio::select! {
                biased;
                changed = speech.changed() => (number, samples) = changed.ok().map(|()| speech.borrow_and_update().clone())?,
                _ = clock.tick() => {
                    // On hold, the speech waits.
                    if !audio.listens {
                        self.packets.skip();
                        continue;
                    }
                    let part = samples.split_to(samples.len().min(2 * PACKET_SAMPLES));
                    if let Err(error) = self.socket.send_to(&self.packets.packet(audio.codec, &part), audio.address).await {
                        return Some(CallEvent::Failed(SipError::connection(format!("cannot send speech: {error}"))));
                    }
                    if samples.is_empty() && !part.is_empty() {
                        self.report(CallEvent::Played(number));
                    }
                }
                Ok((length, from)) = self.socket.recv_from(&mut buffer) => {
                    if [audio.address.ip(), self.agent.remote].contains(&from.ip())
                        && let Some(key) = keys.read(&buffer[..length], [KEYS, audio.keys.unwrap_or(KEYS)])
                    {
                        self.report_key(key);
                    }
                }
                Some(mut request) = requests.recv() => {
                    Box::pin(self.respond(&mut request, &mut audio)).await;
                    match request.original.method {
                        Method::Bye => return Some(CallEvent::HungUp),
                        Method::Invite if answers.len() < QUEUED_MAX => drop(answers.spawn(Box::pin(late_answer(request)))),
                        _ => {}
                    }
                }
                Some(answer) = answers.join_next() => audio = answer.ok().flatten().unwrap_or(audio),
                () = self.agent.closed.cancelled() => return Some(CallEvent::Failed(SipError::connection("the connection was lost"))),
            }
        }
    }

    async fn respond(&mut self, transaction: &mut Transaction, audio: &mut RemoteAudio) {
        let (request, mut headers, mut body) = (&transaction.original, Vec::new(), None);
        let status = match (&request.method, RemoteAudio::parse(&request.body)) {
            (Method::Invite | Method::Update, None) if !request.body.is_empty() => {
                StatusCode::NotAcceptableHere
            }
            (method @ (Method::Invite | Method::Update), offer) => {
                headers.extend(
                    self.agent.contact().map(|contact| Header::Contact(format!("<{contact}>").into())),
                );
                if offer.is_some() || *method == Method::Invite {
                    self.version += 1;
                    headers.push(Header::ContentType("application/sdp".into()));
                    body = Some(describe(self.local, self.version, offer.as_ref()));
                }
                offer.into_iter().for_each(|offer| *audio = offer);
                StatusCode::OK
            }
            (Method::Info, _) => {
                key_of_info(&request.body).into_iter().for_each(|key| self.report_key(key));
                StatusCode::OK
            }
            (Method::Bye | Method::Options | Method::Notify, _) => StatusCode::OK,
            _ => StatusCode::NotImplemented,
        };
        let _the_system_repeats_it = transaction.reply_with(status, headers, body).await;
    }
}

/// Repeats the response to an `INVITE` until its `ACK` arrives, which has the answer if the request had no offer.
async fn late_answer(mut transaction: Transaction) -> Option<RemoteAudio> {
    loop {
        if let SipMessage::Request(request) = transaction.receive().await?
            && request.method == Method::Ack
        {
            return RemoteAudio::parse(&request.body);
        }
    }
}
