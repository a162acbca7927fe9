//! The health and budgets of channels, and their tests.

use std::sync::Arc;

use alphorn_engine::ReadError;
use alphorn_http::{ApiBuilder, Path, Result};
use alphorn_model::{ErrorCode, Refusal, TimestampMs, alert::Channel};
use alphorn_store::Reader;
use axum::{Extension, response::IntoResponse};
use futures_util::future::join_all;
use http::{Method, header};
use schemars::JsonSchema;
use serde::Serialize;

use super::request::Request;
use crate::{
    access::require,
    commands::conflict,
    health::{self, CHANNELS, ordinary_budget, provider_states},
    people::address,
    service::{Alerts, Settings},
    voice::TEST_FILE,
};

const WAITING_MAX: usize = 50_000;

pub(super) fn add(api: ApiBuilder) -> ApiBuilder {
    api.on_request(
        Method::GET,
        "/channels",
        ("channels.listChannels", "Returns the health and budgets of channels."),
        list,
    )
    .on_request(
        Method::POST,
        "/channels/{channel}/test",
        ("channels.testChannel", "Sends you a test message through each provider of a channel."),
        test,
    )
}

/// A mail server, SMS gateway or phone system. Times are milliseconds since the Unix epoch.
#[derive(Serialize, JsonSchema)]
struct ProviderStatus {
    name: String,
    /// When it was last used or tested.
    checked_at: Option<TimestampMs>,
    /// Why it does not work.
    error: Option<String>,
    /// The messages that it accepted within 24 hours.
    sent: u32,
    /// The messages that it did not accept within 24 hours.
    failed: u32,
}

/// A channel.
#[derive(Serialize, JsonSchema)]
struct ChannelStatus {
    channel: Channel,
    /// Its providers, in the order of preference.
    providers: Vec<ProviderStatus>,
    /// The messages that were sent within 24 hours.
    sent: u32,
    /// Most messages within 24 hours. The second half is reserved for critical alerts.
    budget: u32,
    /// The messages that wait to be sent.
    waiting: u32,
}

/// The channels other than chat.
#[derive(Serialize, JsonSchema)]
struct ChannelList {
    channels: Vec<ChannelStatus>,
}

fn status(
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

async fn list(Request { session, .. }: Request) -> Result<ChannelList> {
    let (settings, now) = (Arc::clone(&session.alerts.settings), session.alerts.engine.now_ms());
    let read = session.read(move |reader, access| {
        require(access.can_see_setup())?;
        CHANNELS.into_iter().map(|channel| status(reader, &settings, channel, now)).collect()
    });
    Ok(ChannelList { channels: read.await? })
}

async fn test(Request { session, path: channel, .. }: Request<Channel>) -> Result<ChannelStatus> {
    let (alerts, now) = (&session.alerts, session.alerts.engine.now_ms());
    let settings = Arc::clone(&alerts.settings);
    let read = session.read(move |reader, access| {
        require(access.can_test_channels())?;
        let status = status(reader, &settings, channel, now)?;
        if status.providers.is_empty() {
            return Err(conflict("this channel has no provider").into());
        }
        if status.sent >= ordinary_budget(settings.route(channel)) {
            return Err(conflict("the remaining budget is reserved for critical alerts").into());
        }
        let missing = || Refusal::new(ErrorCode::ThreepidNotFound, "you have no address for this channel");
        Ok(address(reader, &settings, &access.user, channel)?.ok_or_else(missing)?)
    });
    let to = read.await?;
    session.limit("alert")?;
    let providers = alerts.settings.route(channel).providers.iter();
    let tests = providers.map(|provider| health::test(alerts, channel, &**provider, Some(&to)));
    join_all(tests).await.into_iter().collect::<Result<(), _>>()?;
    let settings = Arc::clone(&alerts.settings);
    session.read(move |reader, _| status(reader, &settings, channel, now)).await
}

pub(super) async fn audio(
    Extension(alerts): Extension<Alerts>,
    Path(file): Path<String>,
) -> Result<impl IntoResponse> {
    let voice = &alerts.settings.voice;
    let found = if voice.systems.is_empty() { None } else { voice.speech.file(&file).await };
    let audio = found.ok_or_else(|| Refusal::not_found("unknown file"))?;
    // Asterisk fetches the speech of an alert once for all calls. A test has to prove that it can fetch.
    let caching = if file == TEST_FILE { "no-cache" } else { "private, max-age=3600" };
    Ok(([(header::CONTENT_TYPE, "audio/wav"), (header::CACHE_CONTROL, caching)], audio))
}
