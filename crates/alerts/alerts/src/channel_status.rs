//! The state of all channels, for their page, the metrics and `alphorn doctor`.

use alphorn_alert_tables::prelude::*;
use alphorn_engine::ReadError;
use alphorn_model::{DAY_MS, Refusal, TimestampMs, alert::Channel};
use alphorn_store::Reader;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::queries::Queries as _;
use crate::{
    health::{CHANNELS, GATEWAYS_MAX, provider_states},
    service::{Alerts, Settings},
};

const WAITING_MAX: usize = 50_000;

/// A mail server, SMS gateway or phone system. Times are milliseconds since the Unix epoch.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub struct ProviderStatus {
    /// Its name.
    pub name: String,
    /// When it was last used or tested.
    pub checked_at: Option<TimestampMs>,
    /// Why it does not work.
    pub error: Option<String>,
    /// The messages that it accepted within 24 hours.
    pub sent: u32,
    /// The messages that it did not accept within 24 hours.
    pub failed: u32,
}

/// A channel.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct ChannelStatus {
    /// Which one it is.
    pub channel: Channel,
    /// Its providers, in the order of preference.
    pub providers: Vec<ProviderStatus>,
    /// The messages that were sent within 24 hours.
    pub sent: u32,
    /// Most messages within 24 hours. The second half is reserved for critical alerts.
    pub budget: u32,
    /// The messages that wait to be sent.
    pub waiting: u32,
}

/// A push gateway for which notifications wait.
#[derive(Serialize, Deserialize, JsonSchema)]
pub struct GatewayStatus {
    /// Its host.
    pub name: String,
    /// Why it does not work.
    pub error: String,
    /// Since when, in milliseconds since the Unix epoch.
    pub failing_since: TimestampMs,
    /// The number of people whose notifications wait.
    pub people: u32,
}

/// The state of all channels.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub struct ChannelList {
    /// The channels other than chat.
    pub channels: Vec<ChannelStatus>,
    /// The push gateways that fail, those that affect most people first.
    pub failing_gateways: Vec<GatewayStatus>,
    /// The names of the sources of which a request was refused within 24 hours.
    pub refused_sources: Vec<String>,
}

pub(crate) fn status(
    reader: &Reader<'_>,
    settings: &Settings,
    channel: Channel,
    now: TimestampMs,
) -> Result<ChannelStatus, ReadError> {
    let providers: Vec<_> = provider_states(reader, settings, channel, now)?
        .into_iter()
        .map(|(provider, health)| ProviderStatus {
            name: provider.name().to_owned(),
            checked_at: health.checked_at,
            error: health.error,
            sent: health.sent,
            failed: health.failed,
        })
        .collect();
    Ok(ChannelStatus {
        channel,
        sent: reader.used_alert_budget(channel, now)?,
        providers,
        budget: settings.route(channel).messages_per_day_max,
        waiting: reader.pending_deliveries(channel, WAITING_MAX)?,
    })
}

impl Alerts {
    /// Returns the state of all channels.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn channel_list(&self) -> Result<ChannelList, Refusal> {
        let (settings, now) = (self.settings.clone(), self.engine.now_ms());
        let read = self.engine.read(move |reader| {
            let gateways = reader.failing_gateways(GATEWAYS_MAX)?.into_iter().map(|gateway| GatewayStatus {
                name: gateway.failure.gateway,
                error: gateway.failure.error,
                failing_since: gateway.since,
                people: gateway.people,
            });
            let mut sources = reader.alert_sources()?;
            sources
                .retain(|stored| stored.refused.first().is_some_and(|last| now.abs_diff(last.at) < DAY_MS));
            Ok(ChannelList {
                channels: CHANNELS
                    .into_iter()
                    .map(|channel| status(reader, &settings, channel, now))
                    .collect::<Result<_, _>>()?,
                failing_gateways: gateways.collect(),
                refused_sources: sources.into_iter().map(|stored| stored.source.name).collect(),
            })
        });
        read.await
    }
}
