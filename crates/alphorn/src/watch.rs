//! `alphorn watch`.

pub(crate) mod config;

use std::sync::Arc;
use std::time::Duration;

use alphorn_alert_sources::{CheckResult, OnCheck, WatchSettings, WatchState, Watcher};
use alphorn_alerts::config::AlertsConfig;
use alphorn_alerts::start::{email_route, sms_route};
use alphorn_config::Config;
use alphorn_egress::{Destinations, Egress};
use alphorn_evidence::{Probe, ProbeResult, Recorder, RecorderSettings};
use alphorn_host::data_dir::{DataDir, read_text, write_file};
use alphorn_host::logging;
use alphorn_model::{Clock as _, SystemClock, phone};
use alphorn_self_drill::{Judge, JudgeSettings};
use anyhow::Context as _;
use config::WatchConfig;

/// The timeout of requests to nodes and references.
const TIMEOUT: Duration = Duration::from_secs(5);
/// A probe counts until the next one, if that begins within this many intervals after it has ended.
const VALID_INTERVALS: u32 = 3;

/// Runs the watcher until the process is ended. Its state is written atomically, so that any moment is safe.
pub(crate) fn watch(config: &Config) -> anyhow::Result<()> {
    logging::start(&config.log)?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let _context = runtime.enter();
    let settings = settings(config)?;
    let data_dir = DataDir::open_or_create(&config.data_dir)?;
    let path = data_dir.path("watch.json");
    // Neither a damaged file nor a full disk must keep the watcher from alerting.
    let load =
        || anyhow::Ok(read_text(&path)?.map(|text| serde_json::from_str::<WatchState>(&text)).transpose()?);
    let state = load()
        .inspect_err(|_| tracing::warn!("could not read the saved call list"))
        .ok()
        .flatten()
        .unwrap_or_default();
    let mut saved = state.clone();
    let save = |state: &WatchState| {
        if *state != saved {
            match write_file(&path, serde_json::json!(state).to_string().as_bytes(), 0o600) {
                Ok(()) => saved.clone_from(state),
                Err(error) => tracing::warn!(%error, "could not save the call list"),
            }
        }
    };
    tracing::info!(nodes = ?settings.nodes, "watching");
    if let Some(judge) = judge(config, &settings)? {
        runtime.spawn(judge.run());
    }
    let on_check = start_recorder(config, &settings, &data_dir)?;
    runtime.block_on(Watcher::new(settings, state, save).run(on_check));
    Ok(())
}

/// Starts to report availability for the evidence, and returns what keeps the probes.
fn start_recorder(config: &Config, settings: &WatchSettings, data_dir: &DataDir) -> anyhow::Result<OnCheck> {
    let recorder = Arc::new(Recorder::new(RecorderSettings {
        folder: data_dir.path("probes"),
        nodes: settings.nodes.clone(),
        source: settings.source.clone(),
        token: settings.token.clone(),
        egress: egress(config)?,
    }));
    let (reporter, interval) = (Arc::clone(&recorder), settings.interval);
    tokio::spawn(async move { reporter.run(|| SystemClock.now_ms()).await });
    Ok(Box::new(move |time, duration, result| {
        let result = match result {
            CheckResult::Working => ProbeResult::Up,
            CheckResult::Failing => ProbeResult::Down,
            CheckResult::Refused => ProbeResult::Refused,
        };
        let valid_ms = u64::try_from((duration + interval * VALID_INTERVALS).as_millis()).unwrap_or(0);
        recorder.record(Probe { time, valid_ms, result });
    }))
}

fn egress(config: &Config) -> anyhow::Result<Egress> {
    let authorities = config
        .section::<WatchConfig>()
        .ca_file
        .as_ref()
        .map(std::fs::read)
        .transpose()
        .context("cannot read watch.ca_file")?;
    Ok(Egress::new(Destinations::All, TIMEOUT, authorities.as_deref())?)
}

/// Returns the judge of self-drills, if the watcher has an account.
fn judge(config: &Config, settings: &WatchSettings) -> anyhow::Result<Option<Judge>> {
    let (Some(username), Some(password), Some(public_url)) = (
        &config.section::<WatchConfig>().username,
        &config.section::<WatchConfig>().password,
        &config.public_base_url,
    ) else {
        return Ok(None);
    };
    let base = |url: &String| url.trim().trim_end_matches('/').to_owned();
    Ok(Some(Judge(JudgeSettings {
        public_url: base(public_url),
        nodes: config.section::<WatchConfig>().nodes.iter().map(base).collect(),
        source: settings.source.clone(),
        token: settings.token.clone(),
        username: username.clone(),
        password: password.reveal().to_owned(),
        egress: egress(config)?,
    })))
}

fn settings(config: &Config) -> anyhow::Result<WatchSettings> {
    let watch = config.section::<WatchConfig>();
    let token = watch.token.as_ref().context("`watch.token` is missing: see docs/operate/watcher.md")?;
    let base_url = config.public_base_url.as_ref().context("`public_base_url` is missing")?;
    let recipient = |to: &String| match to.contains('@') {
        true => Ok(to.clone()),
        false => phone::parse(to, config.section::<AlertsConfig>().country_code())
            .with_context(|| format!("`{to}` in `watch.recipients` is not a phone number")),
    };
    let settings = WatchSettings {
        server: base_url.trim().parse::<http::Uri>()?.host().unwrap_or_default().to_owned(),
        nodes: if watch.nodes.is_empty() { vec![base_url.clone()] } else { watch.nodes.clone() },
        reference_urls: watch.reference_urls.clone(),
        source: watch.source.clone(),
        token: token.reveal().trim().to_owned(),
        recipients: watch.recipients.iter().map(recipient).collect::<Result<_, _>>()?,
        interval: Duration::from_secs(watch.interval_seconds.into()),
        alert_after: Duration::from_secs(watch.alert_after_seconds.into()),
        language: config.section::<AlertsConfig>().language,
        email: email_route(config)?,
        sms: sms_route(config)?,
        sms_prefixes: config.section::<AlertsConfig>().sms_prefixes.clone(),
        egress: egress(config)?,
        clock: Arc::new(SystemClock),
    };
    for to in &settings.recipients {
        anyhow::ensure!(
            !settings.providers(to).is_empty(),
            "no provider is configured and allowed to send to {to}"
        );
    }
    Ok(settings)
}
