//! One request and its responses, with the repetitions that make up for lost packets (RFC 3261, section 17).

use std::time::Duration;

use tokio::time::{Instant, sleep_until};

use crate::{
    account::SipError,
    dialog::Dialog,
    digest::Authenticator,
    message::Message,
    router::{Subscription, Topic},
    timers::{INTERVAL_MAX, INTERVAL_MIN, RESPONSE_TIMEOUT},
};

/// A request of this side.
pub(crate) struct Transaction {
    pub(crate) dialog: Dialog,
    request: Message,
    responses: Subscription,
    interval: Duration,
    repeat_at: Instant,
    pub(crate) repeats: bool,
    /// The highest status so far.
    pub(crate) status: Option<u16>,
}

impl Transaction {
    pub(crate) fn start(dialog: &Dialog, request: Message) -> Self {
        let responses = dialog.agent.router.subscribe(Topic::responses(&request));
        dialog.flow.send(&request);
        Self {
            dialog: dialog.clone(),
            request,
            responses,
            interval: INTERVAL_MIN,
            repeat_at: Instant::now() + INTERVAL_MIN,
            repeats: !dialog.flow.is_reliable(),
            status: None,
        }
    }

    /// Waits for a response, and acknowledges it if necessary. Cancel safe.
    pub(crate) async fn next(&mut self) -> Message {
        let received = loop {
            tokio::select! {
                biased;
                received = self.responses.next() => break received,
                () = sleep_until(self.repeat_at), if self.repeats => {
                    self.dialog.flow.send(&self.request);
                    self.interval = (self.interval * 2).min(INTERVAL_MAX);
                    self.repeat_at = Instant::now() + self.interval;
                }
            }
        };
        if self.dialog.flow.lost.is_cancelled() {
            self.dialog.flow = received.flow;
        }

        let response = received.message;
        self.status = self.status.max(Some(response.status()));
        self.dialog.link.observe(&response);
        if self.request.method() == "INVITE" {
            self.repeats = false;
            self.acknowledge(&response);
        }
        response
    }

    /// Waits for the final response.
    pub(crate) async fn finish(mut self) -> Result<Message, SipError> {
        let deadline = Instant::now() + RESPONSE_TIMEOUT;
        let lost = self.dialog.flow.lost.clone();
        loop {
            tokio::select! {
                biased;
                response = self.next() => if response.status() >= 200 { return Ok(response) },
                () = lost.cancelled() => return Err(SipError::connection("the connection was lost")),
                () = sleep_until(deadline) => return Err(SipError::Silent),
            }
        }
    }

    fn acknowledge(&self, response: &Message) {
        let ack = match response.status() {
            ..200 => return,
            200..300 => self
                .dialog
                .established_by(response)
                .numbered_request("ACK", self.request.sequence())
                .with_headers_of(&self.request, &["Authorization", "Proxy-Authorization"]),
            _ => self.companion("ACK").with_headers_of(response, &["To"]),
        };
        self.dialog.agent.router.reply(response, &ack, &self.dialog.flow);
    }

    pub(crate) fn cancel(&self) {
        tokio::spawn(
            Self::start(&self.dialog, self.companion("CANCEL").with_headers_of(&self.request, &["To"]))
                .finish(),
        );
    }

    /// Returns a request that belongs to the `INVITE`.
    fn companion(&self, method: &str) -> Message {
        Message::request(method, self.request.target())
            .with_headers_of(&self.request, &["Via", "Max-Forwards", "Route", "From", "Call-ID"])
            .with("CSeq", format!("{} {method}", self.request.sequence()))
    }
}

impl Dialog {
    /// Sends a request, to which `complete` adds, answers its challenges, and returns the final response.
    pub(crate) async fn exchange(
        &self,
        method: &str,
        complete: impl Fn(Message) -> Message,
    ) -> Result<Message, SipError> {
        let mut authenticator = Authenticator::default();
        loop {
            let request = authenticator.sign(&self.agent.account, complete(self.request(method)));
            let response = Transaction::start(self, request).finish().await?;
            match response.status() {
                401 | 407 => authenticator.learn(&self.agent.account, &response)?,
                _ => return Ok(response),
            }
        }
    }
}
