//! What the requests of one call or registration share (RFC 3261, section 12).

use std::sync::{
    Arc,
    atomic::{AtomicU32, Ordering},
};

use serde::{Deserialize, Serialize};

use crate::{
    account::SipTransport,
    agent::Agent,
    flow::Flow,
    link::Link,
    message::{Message, token},
    router::{Received, Subscription, Topic},
    syntax::{parameter, uri_of},
};

const HOPS_MAX: u8 = 70;

/// Higher than the number of any request that a call has sent.
const SEQUENCE_AFTER_RESTORE: u32 = 1_000_000;

/// What another process needs to end a call.
#[derive(Clone, Serialize, Deserialize)]
pub struct SavedDialog {
    call_id: String,
    from: String,
    to: String,
    target: String,
    routes: Vec<String>,
}

#[derive(Clone)]
pub(crate) struct Dialog {
    pub(crate) agent: Arc<Agent>,
    pub(crate) link: Arc<Link>,
    pub(crate) flow: Flow,
    pub(crate) call_id: String,
    pub(crate) from: String,
    pub(crate) to: String,
    pub(crate) target: String,
    pub(crate) routes: Vec<String>,
    /// The number of the last request.
    pub(crate) sequence: Arc<AtomicU32>,
}

impl Dialog {
    /// For requests to the system itself.
    pub(crate) fn with_system(agent: &Arc<Agent>, link: &Arc<Link>) -> Self {
        let own = format!("<sip:{}@{}>", agent.account.user, agent.account.domain);
        Self {
            agent: Arc::clone(agent),
            link: Arc::clone(link),
            flow: link.flow.clone(),
            call_id: token(),
            from: format!("{own};tag={}", token()),
            to: own,
            target: format!("sip:{}", agent.account.domain),
            routes: Vec::new(),
            sequence: Arc::default(),
        }
    }

    pub(crate) fn answering(agent: &Arc<Agent>, link: &Arc<Link>, invite: &Received) -> Self {
        let request = &invite.message;
        Self {
            flow: invite.flow.clone(),
            call_id: request.header("Call-ID").to_owned(),
            from: invite.to.clone(),
            to: request.header("From").to_owned(),
            target: uri_of(request.list("Contact").next().unwrap_or(request.header("From"))).to_owned(),
            routes: request.list("Record-Route").map(str::to_owned).collect(),
            ..Self::with_system(agent, link)
        }
    }

    pub(crate) fn save(&self) -> SavedDialog {
        let Self { call_id, from, to, target, routes, .. } = self.clone();
        SavedDialog { call_id, from, to, target, routes }
    }

    pub(crate) fn restore(agent: &Arc<Agent>, link: &Arc<Link>, saved: SavedDialog) -> Self {
        let SavedDialog { call_id, from, to, target, routes } = saved;
        let sequence = Arc::new(SEQUENCE_AFTER_RESTORE.into());
        Self { call_id, from, to, target, routes, sequence, ..Self::with_system(agent, link) }
    }

    /// Returns the dialog with the phone that has sent this response to an `INVITE`.
    pub(crate) fn established_by(&self, response: &Message) -> Self {
        let mut dialog = self.clone();
        dialog.follow_contact(response);
        if self.remote_tag().is_empty() {
            dialog.to = response.header("To").to_owned();
            dialog.routes = response.list("Record-Route").map(str::to_owned).collect();
            dialog.routes.reverse();
        }
        dialog
    }

    pub(crate) fn follow_contact(&mut self, message: &Message) {
        if let Some(contact) = message.list("Contact").next() {
            self.target = uri_of(contact).to_owned();
        }
    }

    pub(crate) fn remote_tag(&self) -> &str {
        parameter(&self.to, "tag").unwrap_or_default()
    }

    pub(crate) fn subscribe(&self) -> Subscription {
        let own_tag = parameter(&self.from, "tag").unwrap_or_default().to_owned();
        self.agent.router.subscribe(Topic::Requests { call_id: self.call_id.clone(), own_tag })
    }

    pub(crate) fn contact(&self) -> String {
        let account = &self.agent.account;
        let transport = match account.transport {
            SipTransport::Udp => "",
            SipTransport::Tcp => ";transport=tcp",
            SipTransport::Tls => ";transport=tls",
        };
        format!("<sip:{}@{}{transport}>", account.user, self.link.public(account))
    }

    pub(crate) fn request(&self, method: &str) -> Message {
        self.numbered_request(method, self.sequence.fetch_add(1, Ordering::Relaxed) + 1)
    }

    pub(crate) fn numbered_request(&self, method: &str, sequence: u32) -> Message {
        let (transport, reuse) = match self.agent.account.transport {
            SipTransport::Udp => ("UDP", ""),
            SipTransport::Tcp => ("TCP", ";alias"),
            SipTransport::Tls => ("TLS", ";alias"),
        };
        let via = format!("SIP/2.0/{transport} {};branch=z9hG4bK{};rport{reuse}", self.link.local, token());

        let request = Message::request(method, &self.target)
            .with("Via", via)
            .with("Max-Forwards", HOPS_MAX)
            .with("From", &self.from)
            .with("To", &self.to)
            .with("Call-ID", &self.call_id)
            .with("CSeq", format!("{sequence} {method}"));
        self.routes.iter().fold(request, |request, route| request.with("Route", route))
    }
}
