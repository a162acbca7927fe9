//! Warns people before a policy ends the session of their phone. An app whose session has ended shows no alerts, and does not
//! say so.

use std::time::Duration;

use alphorn_engine::{ReadError, push::Pusher};
use alphorn_http::SignInRules;
use alphorn_model::{Refusal, TimestampMs};
use alphorn_store::Reader;
use alphorn_worker::{Backoff, NextRound, Worker};

use crate::{
    people::is_active_account,
    service::Alerts,
    texts::{DeliveryTexts, Texts},
};

const LEAD_MS: TimestampMs = 3_600_000;
const FIRST_PAUSE: Duration = Duration::from_secs(5);
const INTERVAL: Duration = Duration::from_secs(600);
const ACCOUNTS_PER_READ: usize = 200;

/// A pusher, and when its session ends.
type Ending = (Pusher, TimestampMs);

/// Runs until the future is dropped.
pub(crate) async fn watch(alerts: &Alerts) {
    let round = || async {
        warn_all(alerts).await?;
        Ok(NextRound::After(INTERVAL))
    };
    Worker::new("ending sessions")
        .first_after(FIRST_PAUSE)
        .error_backoff(Backoff::new(FIRST_PAUSE, INTERVAL))
        .run(round)
        .await;
}

async fn warn_all(alerts: &Alerts) -> Result<(), Refusal> {
    let (mut next, language) = (Some(String::new()), alerts.settings.language);
    while let Some((after, policies)) = next.zip(alerts.policies()) {
        let now = alerts.engine.now_ms();
        let endings;
        (endings, next) =
            alerts.engine.read(move |reader| read_page(reader, &*policies, &after, now)).await?;
        for (pusher, end) in endings {
            let device = format!("{} ({})", pusher.device_display_name, pusher.app_display_name);
            let text = Texts::of(language).labelled(DeliveryTexts::of(language).session_ends, &device);
            alerts.tell(&pusher.user, &format!("session {} {end}", pusher.device), &text).await?;
        }
    }
    Ok(())
}

/// Also returns the last account that was examined.
fn read_page(
    reader: &Reader<'_>,
    policies: &dyn SignInRules,
    after: &str,
    now: TimestampMs,
) -> Result<(Vec<Ending>, Option<String>), ReadError> {
    let (accounts, mut endings) = (reader.accounts_after(after, ACCOUNTS_PER_READ)?, Vec::new());
    for account in accounts.iter().filter(|account| is_active_account(account)) {
        for pusher in
            Pusher::of_user(reader, &account.user)?.into_iter().filter(|pusher| !pusher.device.is_empty())
        {
            let end = policies.session_end(reader, &pusher.user, &pusher.device)?;
            endings.extend((now..now + LEAD_MS).contains(&end).then_some((pusher, end)));
        }
    }
    Ok((endings, accounts.last().map(|last| last.user.clone())))
}
