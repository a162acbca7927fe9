//! One telephone in a call, from joining to leaving.

use std::sync::Arc;
use std::time::{Duration, Instant};

use alphorn_client_calls::Calls;
use alphorn_client_calls::internal::{Ended, InternalParticipant, RoomDevice};
use alphorn_engine::{Engine, Topic};
use alphorn_model::{ErrorCode, OwnedRoomId, OwnedUserId, Refusal};
use alphorn_sip::CallAudio;
use futures_util::future::BoxFuture;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

use crate::key_exchange::KeyExchange;
use crate::membership::Membership;
use crate::sound;

/// The frames that wait for the mixer: almost a second of three voices.
const FRAMES_MAX: usize = 128;
/// Joining outlasts the election of a new leader of the log.
const JOIN_TIME_MAX: Duration = Duration::from_secs(30);
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The shortest and the longest time between two rounds of the key exchange.
const ROUND_PAUSE: Duration = Duration::from_millis(100);
const ROUND_INTERVAL: Duration = Duration::from_millis(400);

/// Connects telephones with the calls of this node. Cheap to clone.
#[derive(Clone)]
pub struct Gateway {
    engine: Engine,
    calls: Calls,
    service_url: Option<String>,
}

/// A telephone whose account has joined an encrypted room.
pub struct Telephone {
    /// The account.
    pub user: OwnedUserId,
    /// A device of it that has no keys yet.
    pub device: String,
    /// The room.
    pub room: OwnedRoomId,
    /// The sound of its SIP call.
    pub audio: CallAudio,
}

/// What the person at a telephone has to know.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PhoneState {
    /// The media server has accepted the telephone.
    pub is_connected: bool,
    /// Nobody hears it: a host has muted it, it is a listener, or the room uses push-to-talk.
    pub is_muted: bool,
    /// Nobody else is in the call.
    pub is_alone: bool,
    /// Somebody cannot be heard: their key has been missing for ten seconds, or they are on another server.
    pub cannot_decrypt: bool,
}

impl Gateway {
    /// `service_url` is the public address of the call service, at which other clients look for the telephone.
    #[must_use]
    pub const fn new(engine: Engine, calls: Calls, service_url: Option<String>) -> Self {
        Self { engine, calls, service_url }
    }

    /// Takes part in the call of the room, until that ends or the future is dropped.
    pub fn take_part(
        &self,
        telephone: Telephone,
        state: watch::Sender<PhoneState>,
    ) -> BoxFuture<'static, Ended> {
        let Self { engine, calls, service_url } = self.clone();
        let Telephone { user, device, room, audio } = telephone;
        let own = RoomDevice { user, device, room };

        Box::pin(async move {
            let mut exchange = KeyExchange::new(engine.clone(), own.clone());
            let mut membership = Membership::new(engine.clone(), own.clone(), service_url);
            if let Err(refusal) = announce(&exchange, &mut membership).await {
                return if refusal.code == ErrorCode::Forbidden { Ended::Removed } else { refusal.into() };
            }

            let (sender, frames) = mpsc::channel(FRAMES_MAX);
            let participant = Arc::new(InternalParticipant::new(calls, own.clone(), sender));
            let keys = Arc::clone(&exchange.ring);
            tokio::select! {
                ended = participant.run(&engine) => ended,
                cause = sound::run(audio, Arc::clone(&participant), frames, keys) => Ended::Failed(cause),
                ended = membership.keep() => ended,
                ended = follow_call(&engine, &own, &mut exchange, &participant, &state) => ended,
            }
        })
    }
}

/// The keys come first, because others need them as soon as they see the membership.
async fn announce(exchange: &KeyExchange, membership: &mut Membership) -> Result<(), Refusal> {
    let started_at = Instant::now();
    loop {
        let attempt = async {
            exchange.publish_device().await?;
            membership.publish().await
        };
        match attempt.await {
            Err(refusal) if refusal.code != ErrorCode::Forbidden && started_at.elapsed() < JOIN_TIME_MAX => {
                sleep(RETRY_PAUSE).await;
            }
            outcome => return outcome,
        }
    }
}

/// Exchanges keys and reports the state. Never ends: while nothing can be written, the call goes on with the keys that it has.
async fn follow_call(
    engine: &Engine,
    own: &RoomDevice,
    exchange: &mut KeyExchange,
    participant: &InternalParticipant,
    state: &watch::Sender<PhoneState>,
) -> Ended {
    let changes =
        engine.notifier().subscribe(vec![Topic::user(own.user.as_str()), Topic::room(own.room.as_str())]);
    let mut has_news = true;
    let mut was_failing = false;
    loop {
        let status = participant.status();
        if let Some(status) = status {
            let current = PhoneState {
                is_connected: true,
                is_muted: status.is_muted,
                is_alone: status.is_alone,
                cannot_decrypt: exchange.misses_somebody(),
            };
            state.send_if_modified(|known| std::mem::replace(known, current) != current);
        }

        let sends = status.is_some_and(|status| !status.is_listener);
        let outcome = exchange.run_round(has_news || was_failing, sends).await;
        if let Err(error) = &outcome
            && !was_failing
        {
            tracing::warn!(%error, room = %own.room, "a telephone cannot exchange keys, retrying");
        }
        was_failing = outcome.is_err();

        sleep(if was_failing { RETRY_PAUSE } else { ROUND_PAUSE }).await;
        has_news = status.is_none() || timeout(ROUND_INTERVAL, changes.changed()).await.is_ok();
    }
}
