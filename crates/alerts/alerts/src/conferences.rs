//! Where calls about alerts meet conferences. The package `conferences` implements the other side.

use std::sync::Arc;

use alphorn_alert_channels::voice::SipCall;
use alphorn_model::alert::Language;
use alphorn_sip::IncomingCall;
use futures_util::future::BoxFuture;
use tokio::sync::oneshot;

/// Somebody at a phone has answered an alert that has a conference.
pub struct Offer {
    /// The id of the alert.
    pub alert: String,
    /// The person or place.
    pub recipient: String,
    /// The number of the phone.
    pub number: String,
    /// The language of the call.
    pub language: Language,
    /// Whether this server has dialled the number.
    pub is_dialled: bool,
}

/// The call of a phone in a conference, in which an alert can be spoken.
pub struct Loan {
    /// The call.
    pub call: SipCall,
    /// Gives it back.
    pub back: oneshot::Sender<(SipCall, Option<Offer>)>,
}

/// An alert's claim to a phone.
#[derive(Default)]
pub struct Claim {
    /// The call that the phone is in. Without one, the alert dials.
    pub loan: Option<Loan>,
    /// No conference calls the phone as long as this exists.
    pub guard: Arc<()>,
}

/// A call to the dial-in number.
pub enum DialIn {
    /// Nobody has picked up yet.
    Ringing(IncomingCall),
    /// The caller has chosen the conference in a menu.
    Answered(SipCall),
}

/// The conferences of this node.
pub trait ConferenceHooks: Send + Sync {
    /// Makes a phone reachable for an alert. A serious one ends a conference call that cannot be lent.
    fn claim<'a>(&'a self, number: &'a str, is_serious: bool) -> BoxFuture<'a, Claim>;

    /// Takes a call over, and offers the conference. It returns when the call needs no line of alerts any more.
    fn offer(&self, call: SipCall, offer: Offer) -> BoxFuture<'_, ()>;

    /// Takes a call over, and asks for the PIN.
    fn dial_in(&self, call: DialIn, number: String);
}
