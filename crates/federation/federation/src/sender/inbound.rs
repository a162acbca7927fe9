//! Receives the EDUs of other servers. A server speaks only for its own users, in rooms that they have joined and that it
//! has access to. Everything else is dropped.

mod presence;
mod receipts;

use std::{sync::Arc, time::Duration};

use alphorn_engine::budget::{Caller, Pool};
use alphorn_http::{
    App,
    federation::{Edu, EduReceiver, Federation},
};
use alphorn_model::{OwnedServerName, OwnedUserId, Refusal, TimestampMs, json};
use futures_util::FutureExt as _;
use serde::{Deserialize, de::DeserializeOwned};

use crate::sender::access::Access;

/// How long a remote user is shown as typing. Synapse repeats the notification after 40 seconds.
const TYPING_MS: TimestampMs = 45_000;

/// Presence can overtake the join that makes it acceptable, and a receipt the event of a third server. They are tried
/// again after these waits.
const RETRY_DELAYS: [Duration; 3] =
    [Duration::from_millis(200), Duration::from_millis(800), Duration::from_secs(5)];

/// Most transactions whose EDUs wait for that, of one server and in total.
const WAITING_OF_SERVER_MAX: u64 = 32;
const WAITING_MAX: u64 = 128;

/// Returns the receiver of all EDUs. It passes those about encryption to `keys`.
#[must_use]
pub(crate) fn edu_receiver(app: App, federation: Arc<dyn Federation>, keys: EduReceiver) -> EduReceiver {
    let waiting = Pool::new(WAITING_OF_SERVER_MAX, WAITING_MAX);
    Arc::new(move |origin: OwnedServerName, edus: Vec<Edu>| {
        let (own, others): (Vec<_>, Vec<_>) = edus
            .into_iter()
            .partition(|edu| matches!(&*edu.edu_type, "m.typing" | "m.receipt" | "m.presence"));
        let keys = keys(origin.clone(), others);
        let inbound = Inbound { app: app.clone(), federation: Arc::clone(&federation), origin };
        let waiting = Arc::clone(&waiting);
        async move {
            keys.await?;
            inbound.receive(&own, waiting).await
        }
        .boxed()
    })
}

/// The server whose EDUs are received.
#[derive(Clone)]
struct Inbound {
    app: App,
    federation: Arc<dyn Federation>,
    origin: OwnedServerName,
}

#[derive(Clone, Deserialize)]
struct Typing {
    room_id: String,
    user_id: OwnedUserId,
    typing: bool,
}

/// Parses the contents of the EDUs of one type, without the invalid ones.
fn contents<'a, T: DeserializeOwned>(edus: &'a [Edu], edu_type: &'a str) -> impl Iterator<Item = T> + 'a {
    let of_type = edus.iter().filter(move |edu| edu.edu_type == edu_type);
    of_type.filter_map(|edu| json::parse(edu.content.get().as_bytes()).ok())
}

impl Inbound {
    async fn receive(self, edus: &[Edu], waiting: Arc<Pool<OwnedServerName>>) -> Result<(), Refusal> {
        self.set_typing(contents(edus, "m.typing").collect()).await?;
        let mut receipts = receipts::apply(&self, receipts::parse(edus, &self.origin)).await?;
        let mut presence = presence::apply(&self, presence::parse(edus, &self.origin), None).await?;
        if receipts.is_empty() && presence.is_empty() {
            return Ok(());
        }
        let (Some(caller), Ok(share)) = (Caller::current(), waiting.take(&self.origin, 1)) else {
            return Ok(());
        };
        share.set_busy(true);
        let received_at = Some(self.app.engine().ephemeral().position());
        // The server is charged for what is written later, too.
        tokio::spawn(Caller::scope(caller.network(), async move {
            Caller::identify(self.origin.as_str());
            if caller.is_exempt() {
                Caller::exempt_from_rate_limits();
            }
            for delay in RETRY_DELAYS {
                if tokio::time::timeout(delay, share.revoked()).await.is_ok() {
                    return;
                }
                receipts = receipts::apply(&self, receipts).await.unwrap_or_default();
                presence = presence::apply(&self, presence, received_at).await.unwrap_or_default();
                if receipts.is_empty() && presence.is_empty() {
                    return;
                }
            }
        }));
        Ok(())
    }

    async fn set_typing(&self, mut updates: Vec<Typing>) -> Result<(), Refusal> {
        updates.retain(|update| update.user_id.server_name() == self.origin);
        if updates.is_empty() {
            return Ok(());
        }
        let (engine, inbound) = (self.app.engine(), self.clone());
        let accepted = engine.read_short(move |reader| {
            let mut access = Access::new(reader, &*inbound.federation, &inbound.origin);
            let mut accepted = Vec::new();
            for update in &updates {
                if access.room_of_member(&update.room_id, update.user_id.as_str())?.is_some() {
                    accepted.push(update.clone());
                }
            }
            Ok(accepted)
        });
        for Typing { room_id, user_id, typing } in accepted.await? {
            engine.ephemeral().set_typing(&room_id, user_id, typing.then_some(TYPING_MS), engine.now_ms());
        }
        Ok(())
    }
}
