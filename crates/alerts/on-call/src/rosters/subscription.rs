//! Polls subscribed rosters. One that fails keeps its last shifts, and its planner gets a message.

use std::time::Duration;

use alphorn_alert_tables::{StoredRota, prelude::*};
use alphorn_alerts::{
    access::{Access, ROLE_HOLDERS_MAX},
    queries::rotas::RotaQueries as _,
    service::Alerts,
};
use alphorn_engine::ReadError;
use alphorn_model::{Aggregate, Fact, Refusal, fact::RotaFact, text::shorten};
use alphorn_rosters::Choices;
use alphorn_store::Reader;
use alphorn_worker::{NextRound, Worker};
use futures_util::{StreamExt as _, stream};

use super::difference::{Draft, SUBSCRIPTION, download};
use crate::{rotas::message, texts::OnCallTexts};

const INTERVAL: Duration = Duration::from_secs(600);
const PARALLEL_DOWNLOADS: usize = 4;

/// Polls until the future is dropped.
pub(crate) async fn poll_all(alerts: &Alerts) {
    let warn = |error| tracing::warn!(%error, "could not poll a subscribed roster");
    let round = || async {
        let rotas = alerts.engine.read(|reader| Ok(reader.rotas()?)).await?;
        stream::iter(rotas)
            .for_each_concurrent(PARALLEL_DOWNLOADS, |stored| async move {
                Box::pin(poll(alerts, stored)).await.unwrap_or_else(warn);
            })
            .await;
        Ok(NextRound::After(INTERVAL))
    };
    Worker::new("roster subscriptions").run(round).await;
}

/// Returns the planner of a subscription, or all planners if that person is none any more.
fn planners(reader: &Reader<'_>, own: Option<&str>) -> Result<Vec<String>, ReadError> {
    let mut all = Vec::new();
    for holder in reader.alert_role_holders("", ROLE_HOLDERS_MAX)? {
        if holder.roles.planner && Access::of(reader, &holder.user)?.can_edit_rotas() {
            all.push(holder.user);
        }
    }
    Ok(own.filter(|own| all.iter().any(|one| one == own)).map_or(all, |own| vec![own.to_owned()]))
}

async fn poll(alerts: &Alerts, StoredRota { id, rota, .. }: StoredRota) -> Result<(), Refusal> {
    let (engine, key) = (&alerts.engine, id.clone());
    let (roster, _) = engine.read(move |reader| Ok(reader.roster(&key)?)).await?.unwrap_or_default();
    let Some(sealed) = &roster.subscription else { return Ok(()) };
    let read = async {
        let url: String = engine
            .open(SUBSCRIPTION, sealed)
            .ok_or_else(|| Refusal::invalid_param("the server's key has changed: subscribe again"))?;
        let file = download(&alerts.settings.webhook_egress, &url).await?;
        let choices = Choices { is_unattended: true, ..Choices::default() };
        let draft = Draft::read(engine, &rota, roster.clone(), vec![file], choices).await?;
        draft.check_readable()?;
        draft.check_not_empty(engine.now_ms()).map(|()| draft)
    };
    let (draft, now) = (read.await, engine.now_ms());
    let decision = engine.decide(Aggregate::Rota(id.clone()), move |reader| {
        // A planner may have imported something else meanwhile.
        let Some((_, last_error)) = reader.roster(&id)?.filter(|(current, _)| *current == roster) else {
            return Ok((Vec::new(), ()));
        };
        let (mut facts, error) =
            match draft.as_ref().map(|draft| (draft.compare(reader, (&id, &rota), now), draft)) {
                Ok((Ok(difference), draft)) => (difference.facts, draft.doubts()),
                Ok((Err(ReadError::Refused(refusal)), _)) => (Vec::new(), Some(refusal.to_string())),
                Ok((Err(error), _)) => return Err(error),
                Err(refusal) => (Vec::new(), Some(refusal.message.to_string())),
            };
        let error = error.map(|error| shorten(&error, 300));
        if let Some(error) = error.as_ref().filter(|_| error != last_error) {
            let texts = OnCallTexts::of(rota.language);
            let lines = [error.clone(), texts.where_to_look.to_owned()];
            for planner in planners(reader, roster.planner.as_deref())? {
                facts.push(message(&rota, &planner, texts.roster_fails, &lines));
            }
        }
        facts.extend((error != last_error).then_some(Fact::Rota(RotaFact::SubscriptionChecked(error))));
        Ok((facts, ()))
    });
    decision.await
}
