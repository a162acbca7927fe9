//! Registers an extension, or tests a trunk. Phone systems ban addresses that keep sending a wrong password, so a refusal stands
//! for a time that grows with each further one.

use std::{
    sync::{Arc, Weak, atomic::AtomicU32},
    time::Duration,
};

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::{
    account::SipError,
    agent::Agent,
    dialog::Dialog,
    link::Link,
    message::{Message, token},
    syntax::{bare, parameter, uri_of},
};

/// Short, so that the system soon forgets a dead node.
const EXPIRY_SECONDS: u32 = 120;
/// After this time, another node may have taken the registration, or the system may have forgotten it.
const AGE_MAX: Duration = Duration::from_secs(30);
/// Covers the time between two calls of `Trunk::listen`, and the exchange.
const RENEWAL_MARGIN: Duration = Duration::from_secs(4);
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(5);
/// After the first, second and further refusals in a row.
const PAUSES_AFTER_REFUSAL_MINUTES: [u64; 4] = [1, 4, 8, 15];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    Call,
    Check,
    Renewal,
}

struct Attempt {
    ended_at: Instant,
    link: Weak<Link>,
    /// How long the registration lasts.
    result: Result<Duration, SipError>,
    /// How many attempts in a row were refused, including this one.
    refusals: usize,
}

impl Attempt {
    /// Returns for how long its result saves another attempt.
    fn validity(&self, purpose: Purpose, link: &Arc<Link>) -> Duration {
        if let Some(minutes) = PAUSES_AFTER_REFUSAL_MINUTES.iter().take(self.refusals).next_back() {
            // An alert is worth an earlier attempt.
            return if purpose == Purpose::Call { AGE_MAX } else { Duration::from_mins(*minutes) };
        }

        match (&self.result, purpose) {
            _ if self.link.as_ptr() != Arc::as_ptr(link) => Duration::ZERO,
            (_, Purpose::Check) => Duration::ZERO,
            (Ok(granted), Purpose::Call) => AGE_MAX.min(*granted),
            (Ok(granted), Purpose::Renewal) => {
                AGE_MAX.min(*granted).saturating_sub(RENEWAL_MARGIN).min(*granted / 2)
            }
            (Err(_), _) => PAUSE_AFTER_FAILURE,
        }
    }
}

pub(crate) struct Registration {
    pub(crate) agent: Arc<Agent>,
    last: Mutex<Option<Attempt>>,
    /// Locked during an attempt.
    binding: tokio::sync::Mutex<Binding>,
}

impl Registration {
    pub(crate) fn new(agent: Arc<Agent>) -> Self {
        Self { agent, last: Mutex::default(), binding: tokio::sync::Mutex::default() }
    }

    /// Those who have waited for an attempt share its result.
    fn known_result(
        &self,
        purpose: Purpose,
        link: &Arc<Link>,
        asked_at: Instant,
    ) -> Option<Result<Duration, SipError>> {
        let last = self.last.lock();
        let valid = last.as_ref().filter(|last| last.ended_at + last.validity(purpose, link) > asked_at);
        valid.map(|last| last.result.clone())
    }

    /// Returns a link on which the account is registered, if it has to be.
    pub(crate) async fn prepare(&self, purpose: Purpose) -> Result<Arc<Link>, SipError> {
        let mut link = self.agent.link().await?;
        if !self.agent.account.registers && purpose != Purpose::Check {
            return Ok(link);
        }

        let mut result = Box::pin(self.attempt(purpose, &link)).await;
        if result == Err(SipError::Silent) && self.agent.fails_over(&link).await {
            link = self.agent.link().await?;
            result = Box::pin(self.attempt(purpose, &link)).await;
        }

        match result {
            // Many systems take calls without a registration.
            Err(SipError::Status(_)) if purpose == Purpose::Call => Ok(link),
            result => result.map(|_| link),
        }
    }

    async fn attempt(&self, purpose: Purpose, link: &Arc<Link>) -> Result<Duration, SipError> {
        let asked_at = Instant::now();
        if let Some(result) = self.known_result(purpose, link, asked_at) {
            return result;
        }
        let mut binding = self.binding.lock().await;
        if let Some(result) = self.known_result(purpose, link, asked_at) {
            return result;
        }

        let dialog = Dialog::with_system(&self.agent, link);
        let result = if self.agent.account.registers {
            binding.renew(dialog).await
        } else {
            ping(&dialog).await.map(|()| Duration::ZERO)
        };
        if matches!(result, Err(SipError::Silent)) {
            link.retire();
        }

        let mut last = self.last.lock();
        let refusals = match result {
            Err(SipError::Credentials | SipError::Status(403 | 404)) => {
                last.as_ref().map_or(0, |last| last.refusals) + 1
            }
            _ => 0,
        };
        *last = Some(Attempt {
            ended_at: Instant::now(),
            link: Arc::downgrade(link),
            result: result.clone(),
            refusals,
        });
        result
    }
}

/// Systems respond to `OPTIONS` with all kinds of statuses. Only a few of them mean that calls would fail.
async fn ping(dialog: &Dialog) -> Result<(), SipError> {
    match dialog.exchange("OPTIONS", |request| request).await?.status() {
        status @ 503 => Err(SipError::Status(status)),
        _ => Ok(()),
    }
}

/// What the system knows of this node.
struct Binding {
    call_id: String,
    sequence: Arc<AtomicU32>,
    contact: Option<String>,
    expiry_seconds: u32,
}

impl Default for Binding {
    fn default() -> Self {
        Self { call_id: token(), sequence: Arc::default(), contact: None, expiry_seconds: EXPIRY_SECONDS }
    }
}

impl Binding {
    async fn renew(&mut self, dialog: Dialog) -> Result<Duration, SipError> {
        let dialog = Dialog { call_id: self.call_id.clone(), sequence: Arc::clone(&self.sequence), ..dialog };
        let granted = self.bind(&dialog).await?;

        // The response may have revealed a NAT.
        if self.contact == Some(dialog.contact()) { Ok(granted) } else { self.bind(&dialog).await }
    }

    async fn bind(&mut self, dialog: &Dialog) -> Result<Duration, SipError> {
        let contact = dialog.contact();
        if let Some(outdated) = self.contact.take_if(|old| *old != contact) {
            register(dialog, &outdated, 0).await?;
        }

        let mut response = register(dialog, &contact, self.expiry_seconds).await?;
        if response.status() == 423
            && let Ok(seconds) = response.header("Min-Expires").parse()
        {
            self.expiry_seconds = EXPIRY_SECONDS.max(seconds);
            response = register(dialog, &contact, self.expiry_seconds).await?;
        }
        // An extension often has room for one device, and a node that has died may still occupy it.
        if matches!(response.status(), 403 | 503) && register(dialog, "*", 0).await?.status() == 200 {
            response = register(dialog, &contact, self.expiry_seconds).await?;
        }
        if response.status() >= 300 {
            return Err(SipError::of_status(response.status()));
        }

        let seconds = granted_seconds(&response, &contact).unwrap_or(self.expiry_seconds);
        self.contact = Some(contact);
        Ok(Duration::from_secs(seconds.into()))
    }
}

async fn register(dialog: &Dialog, contact: &str, seconds: u32) -> Result<Message, SipError> {
    dialog.exchange("REGISTER", |request| request.with("Contact", contact).with("Expires", seconds)).await
}

/// The response lists all devices. If the system has rewritten this one's address, the shortest time is safe.
fn granted_seconds(response: &Message, contact: &str) -> Option<u32> {
    let seconds =
        |value: &str| parameter(value, "expires").unwrap_or(response.header("Expires")).parse().ok();
    match response.list("Contact").find(|value| bare(uri_of(value)) == bare(uri_of(contact))) {
        Some(own) => seconds(own),
        None => {
            response.list("Contact").filter_map(seconds).chain(response.header("Expires").parse().ok()).min()
        }
    }
}
