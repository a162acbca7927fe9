//! The one way in which every message about an alert reaches every recipient (`docs/decisions/0137-one-model-of-delivery.md`).
//!
//! The tables decide who gets which notice on which channel, and in what order. The [`Outbox`] adds the addresses, the budget and
//! the wording. A [`Carrier`] only takes messages to their addresses, and reports outcomes.
//!
//! A message stays in the outbox until its outcome is on the log, so after a crash it is sent again, with the same id.

mod budget;
mod calls;
mod chat;
mod external;
mod lanes;
mod outbox;
mod pace;

use alphorn_model::{Refusal, alert::Channel};
use alphorn_worker::NextRound;
use futures_util::future::BoxFuture;

use self::outbox::Outbox;
use crate::{
    follower::{Trigger, follow},
    service::Alerts,
};

/// What each channel implements.
trait Carrier: Send + Sync {
    /// Takes as many messages as it has room for, and sends them or begins to.
    fn carry<'a>(&'a self, outbox: &'a Outbox) -> BoxFuture<'a, Result<NextRound, Refusal>>;
}

/// Works off the outbox of a channel until the future is dropped.
pub(crate) async fn run(alerts: &Alerts, channel: Channel) {
    let lanes = || Box::new(lanes::Lanes::new(alerts.settings.route(channel)));
    let (name, carrier): (_, Box<dyn Carrier>) = match channel {
        Channel::Chat => ("alerts by chat", Box::new(chat::Rooms)),
        Channel::Email => ("alerts by e-mail", lanes()),
        Channel::Sms => ("alerts by SMS", lanes()),
        Channel::Voice => ("alerts by phone", Box::new(calls::Calls::default())),
    };
    let outbox = Outbox { alerts: alerts.clone(), channel };
    follow(alerts, name, Trigger::AlertFacts, || carrier.carry(&outbox)).await;
}
