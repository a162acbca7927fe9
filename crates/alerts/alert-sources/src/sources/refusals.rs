//! The requests of a source that were refused. Its sender may never read the response, so its page shows them.

use alphorn_alert_tables::prelude::*;
use alphorn_alerts::{access::officers, automatic::messages, service::Alerts, texts::Texts};
use alphorn_engine::ReadError;
use alphorn_model::{
    Aggregate, Fact, Refusal, fact::SourceFact, feature_level, integration::REFUSED_REQUESTS_MAX,
    text::shorten,
};
use alphorn_store::Reader;

use super::WINDOW_MS;
use crate::texts::SourceTexts;

const REASON_CHARS_MAX: usize = 200;

/// Officers are warned of the first refusal after this time without one.
const QUIET_MS: u64 = 24 * 3_600_000;

/// Records a refusal and returns it. Each reason is recorded once within [`WINDOW_MS`], because strangers can cause some.
pub(crate) async fn note(alerts: &Alerts, id: String, refusal: Refusal) -> Refusal {
    let (engine, language) = (&alerts.engine, alerts.settings.language);
    let (source, reason, now) = (id.clone(), shorten(&refusal.message, REASON_CHARS_MAX), engine.now_ms());
    let facts = move |reader: &Reader<'_>| -> Result<Vec<Fact>, ReadError> {
        let Some(stored) = reader.alert_source(&source)? else { return Ok(Vec::new()) };
        let recent: Vec<_> = stored.refused.iter().filter(|last| now.abs_diff(last.at) < WINDOW_MS).collect();
        let is_new = recent.len() < REFUSED_REQUESTS_MAX && recent.iter().all(|last| last.reason != reason);
        if !is_new || reader.feature_level()? < feature_level::THIRD {
            return Ok(Vec::new());
        }
        let mut facts = vec![Fact::Source(SourceFact::RequestRefused(reason.clone()))];
        if stored.refused.first().is_none_or(|last| now.abs_diff(last.at) > QUIET_MS) {
            let warning =
                Texts::of(language).labelled(SourceTexts::of(language).request_refused, &stored.source.name);
            facts.extend(messages(officers(reader)?, &format!("{warning}\n{reason}")));
        }
        Ok(facts)
    };
    // Most refusals are not recorded, and must not lock the source.
    if !engine.is_behind() && engine.read(facts.clone()).await.is_ok_and(|facts| !facts.is_empty()) {
        tracing::warn!(source = id, reason = refusal.message, "refused a request of a source of alerts");
        if let Err(error) = engine.decide(Aggregate::Source(id), move |reader| Ok((facts(reader)?, ()))).await
        {
            tracing::warn!(%error, "could not record a refused request");
        }
    }
    refusal
}
