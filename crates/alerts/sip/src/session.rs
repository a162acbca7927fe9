//! The task of a call in either direction, from picking up to hanging up.
//!
//! One loop serves the speech and the other side's requests. Whatever waits for the other side is a pending future, whose outcome
//! returns to that loop, so that the speech does not stall.

use std::{net::SocketAddr, time::Duration};

use futures_util::{FutureExt as _, StreamExt as _, future::BoxFuture, stream::FuturesUnordered};
use tokio::time::{Instant, interval, sleep, sleep_until};

use crate::{
    account::SipError,
    dialog::Dialog,
    media::Media,
    message::{ALLOWED_METHODS, Message},
    owner::{CallEvent, Owner},
    router::{Received, Subscription},
    rtp::{PACKET_TIME, Packetizer, key_of_info},
    sdp::{RemoteAudio, describe},
    stream::{KeySource, StreamHandle, Trouble},
    syntax::{bare, parameter},
};

const PENDING_MAX: usize = 32;
const RECONNECT_PAUSE: Duration = Duration::from_secs(1);
const REFRESH_INTERVAL_MIN: Duration = Duration::from_secs(1);
/// After both sides have sent an `INVITE` at the same time.
const PAUSE_AFTER_GLARE: Duration = Duration::from_secs(3);

enum Outcome {
    /// The `ACK`, which has the answer if the `INVITE` had no offer.
    Acknowledged(Option<Message>),
    Refreshed(Result<Message, SipError>),
}

pub(crate) struct Session {
    pub(crate) dialog: Dialog,
    pub(crate) owner: Owner,
    pub(crate) media: Media,
    handle: StreamHandle,
    pub(crate) requests: Subscription,
    /// Ends when the phone system is gone.
    pub(crate) outage: BoxFuture<'static, SipError>,
    /// The version of this side's description, and the address in it.
    version: u32,
    described: SocketAddr,
    is_up: bool,
    /// The length of the session, if this side has to refresh it (RFC 4028).
    expiry_seconds: Option<u32>,
    refresh_at: Option<Instant>,
    pending: FuturesUnordered<BoxFuture<'static, Outcome>>,
}

impl Session {
    pub(crate) async fn open(
        dialog: Dialog,
        owner: Owner,
        handle: StreamHandle,
        packets: Packetizer,
    ) -> Result<Self, SipError> {
        let media = Media::open(&dialog, owner.clone(), packets).await.map_err(SipError::connection)?;
        Ok(Self {
            requests: dialog.subscribe(),
            outage: Box::pin(outage(dialog.clone())),
            described: media.local,
            dialog,
            owner,
            media,
            handle,
            version: 0,
            is_up: false,
            expiry_seconds: None,
            refresh_at: None,
            pending: FuturesUnordered::new(),
        })
    }

    fn media_address(&self) -> SocketAddr {
        SocketAddr::new(self.dialog.link.public(&self.dialog.agent.account).ip(), self.media.local.port())
    }

    /// Returns this side's offer, or its answer to `offer`.
    pub(crate) fn describe(&mut self, offer: Option<&RemoteAudio>) -> Vec<u8> {
        self.version += 1;
        self.described = self.media_address();
        describe(self.described, self.version, offer)
    }

    /// Starts the speech.
    pub(crate) fn pick_up(&mut self) -> Result<(), SipError> {
        self.media.stream.lock().remote.as_ref().ok_or(SipError::Audio)?;
        self.handle.set(&self.media.stream);
        self.owner.dialog.get_or_init(|| self.dialog.save());
        self.is_up = true;
        self.owner.report(CallEvent::PickedUp);

        // Only the responses to this call have revealed a NAT.
        if self.described != self.media_address() {
            self.refresh_at = Some(Instant::now());
        }
        Ok(())
    }

    pub(crate) async fn run(mut self) {
        let end = Box::pin(self.talk()).await;
        self.end(end).await;
    }

    /// `event` is `None` if the owner has dropped the call.
    pub(crate) async fn end(self, event: Option<CallEvent>) {
        let dialog = self.dialog.clone();
        let owner = self.owner.clone();
        drop(self);

        let has_hung_up = event == Some(CallEvent::HungUp);
        event.into_iter().for_each(move |event| owner.report(event));
        if !has_hung_up {
            Box::pin(dialog.hang_up()).await;
        }
    }

    async fn talk(&mut self) -> Option<CallEvent> {
        let mut clock = interval(PACKET_TIME);
        loop {
            tokio::select! {
                biased;
                // `BYE` must not overtake the first `ACK`.
                () = self.owner.left(), if self.is_up => return None,
                Some(outcome) = self.pending.next() => {
                    if !self.is_up {
                        clock.reset();
                    }
                    if let Err(error) = self.conclude(outcome).await {
                        return Some(CallEvent::Failed(error));
                    }
                }
                trouble = self.media.run(&mut clock), if self.is_up => match trouble {
                    Trouble::Quiet => self.refresh(),
                    Trouble::Failed(error) => return Some(CallEvent::Failed(error)),
                },
                request = self.requests.next() => {
                    if self.serve(&request).await {
                        return Some(CallEvent::HungUp);
                    }
                }
                () = sleep_until(self.refresh_at.unwrap_or_else(Instant::now)), if self.is_up && self.refresh_at.is_some() => self.refresh(),
                error = &mut self.outage => return Some(CallEvent::Failed(error)),
            }
        }
    }

    async fn conclude(&mut self, outcome: Outcome) -> Result<(), SipError> {
        // While speech arrives, a refresh without a response ends nothing.
        let is_doubtful = self.media.stream.lock().is_doubtful();
        let message = match outcome {
            Outcome::Acknowledged(Some(ack)) => ack,
            Outcome::Acknowledged(None) if !self.is_up => return Err(SipError::Silent),
            Outcome::Refreshed(Ok(response)) => {
                match response.status() {
                    200..300 => self.follow_timer(&response),
                    status @ 408 if is_doubtful => return Err(SipError::Status(status)),
                    491 => self.refresh_at = Some(Instant::now() + PAUSE_AFTER_GLARE),
                    status @ 481 => return Err(SipError::Status(status)),
                    _ => {}
                }
                response
            }
            Outcome::Refreshed(Err(error)) if is_doubtful => return Err(error),
            Outcome::Acknowledged(None) | Outcome::Refreshed(Err(_)) => return Ok(()),
        };

        if message.status() < 300
            && let Some(answer) = RemoteAudio::parse(&message.body)
        {
            self.media.connect(answer).await;
        }
        if self.is_up { Ok(()) } else { self.pick_up() }
    }

    /// Responds to a request. Returns true if it ends the call.
    async fn serve(&mut self, request: &Received) -> bool {
        let method = request.message.method();
        // The system may have made several phones ring, but only one of them is in this call.
        if request.message.tag("From") != self.dialog.remote_tag() {
            request.respond(if method == "BYE" { 200 } else { 481 });
            return false;
        }

        // A key counts even if the phone hangs up right after it.
        if self.is_up {
            self.media.stream.lock().receive_all();
        }

        match method {
            "INVITE" | "UPDATE" => {
                self.dialog.follow_contact(&request.message);
                if let Some(offer) = self.negotiate(request) {
                    self.media.connect(offer).await;
                }
            }
            "INFO" => {
                if let Some(key) = key_of_info(&request.message.body).filter(|_| self.is_up) {
                    self.media.stream.lock().report_key(key, KeySource::Request);
                }
                request.respond(200);
            }
            "BYE" | "OPTIONS" | "NOTIFY" => request.respond(200),
            _ => request.respond(501),
        }
        method == "BYE"
    }

    /// Responds to an `INVITE` or `UPDATE`, and returns the offer that it has accepted.
    pub(crate) fn negotiate(&mut self, request: &Received) -> Option<RemoteAudio> {
        let offer = RemoteAudio::parse(&request.message.body);
        if offer.is_none() && !request.message.body.is_empty() {
            request.respond(488);
            return None;
        }

        let is_invite = request.message.method() == "INVITE";
        let mut response =
            request.response(200).with("Contact", self.dialog.contact()).with("Allow", ALLOWED_METHODS);
        response = self.agree_on_timer(&request.message, response);
        if is_invite || offer.is_some() {
            response = response.with_sdp(self.describe(offer.as_ref()));
        }

        if is_invite && self.pending.len() < PENDING_MAX {
            self.pending.push(Box::pin(request.send_until_ack(response).map(Outcome::Acknowledged)));
        } else {
            request.send(&response);
        }
        offer
    }

    /// Leaves refreshing to the other side, unless it cannot or will not. Missing packets end a call, not a missing refresh.
    fn agree_on_timer(&mut self, request: &Message, response: Message) -> Message {
        let requested = request.header("Session-Expires");
        let Ok(seconds) = bare(requested).parse::<u32>() else { return response };
        let knows_timers = request.lists("Supported", "timer") || request.lists("Require", "timer");
        let refreshes =
            parameter(requested, "refresher").map_or(!knows_timers, |side| side.eq_ignore_ascii_case("uas"));

        self.expiry_seconds = refreshes.then_some(seconds);
        self.schedule_refresh();

        let side = if refreshes { "uas" } else { "uac" };
        let response = response.with("Session-Expires", format!("{seconds};refresher={side}"));
        response.with(if knows_timers { "Require" } else { "Supported" }, "timer")
    }

    /// Takes over the timer in the response to an `INVITE` of this side.
    pub(crate) fn follow_timer(&mut self, response: &Message) {
        let agreed = response.header("Session-Expires");
        let Ok(seconds) = bare(agreed).parse::<u32>() else { return };
        let refreshes = parameter(agreed, "refresher").is_none_or(|side| side.eq_ignore_ascii_case("uac"));

        self.expiry_seconds = refreshes.then_some(seconds);
        self.schedule_refresh();
    }

    fn schedule_refresh(&mut self) {
        let half = self.expiry_seconds.map(|seconds| Duration::from_secs(seconds.into()) / 2);
        self.refresh_at = half.map(|half| Instant::now() + half.max(REFRESH_INTERVAL_MIN));
    }

    /// Describes the session again, in an `INVITE`.
    fn refresh(&mut self) {
        self.schedule_refresh();
        let mut dialog = self.dialog.clone();
        let expiry_seconds = self.expiry_seconds;
        let agreed = self.media.stream.lock().remote.clone();
        let offer = self.describe(agreed.as_ref());

        self.pending.push(Box::pin(async move {
            dialog.reconnect().await;
            let complete = |mut invite: Message| {
                if let Some(seconds) = expiry_seconds {
                    invite = invite
                        .with("Supported", "timer")
                        .with("Session-Expires", format!("{seconds};refresher=uac"));
                }
                invite.with("Contact", dialog.contact()).with_sdp(offer.clone())
            };
            Outcome::Refreshed(dialog.exchange("INVITE", complete).await)
        }));
    }
}

/// A system may close a connection during a call. Only if it takes no new one is the call lost.
async fn outage(dialog: Dialog) -> SipError {
    let mut link = dialog.link.clone();
    loop {
        link.flow.lost.cancelled().await;
        match dialog.agent.link().await {
            Ok(next) => link = next,
            Err(error) => return error,
        }
        sleep(RECONNECT_PAUSE).await;
    }
}
