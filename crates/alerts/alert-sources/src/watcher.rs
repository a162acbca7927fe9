//! The watcher. It runs on another machine, without log or store, and alerts by its own providers when no node works.

mod probe;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use alphorn_alert_channels::provider::{Envelope, Provider, Route, with_timeout};
use alphorn_alerts::{link::short_hash, schedule::format_utc, texts::Texts};
use alphorn_egress::Egress;
use alphorn_model::{Clock, TimestampMs, alert::Language};
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use crate::{call_list::CallList, texts::SourceTexts};

/// The call list is fetched again after this many intervals.
const REFRESH_INTERVALS: u32 = 12;

/// An outage is over when a node has worked this many times in a row.
const RECOVERY_CHECKS: u32 = 3;

/// The pause before the first reminder. It doubles with each further one, because nobody can answer a watcher.
const REMINDER_PAUSE: Duration = Duration::from_secs(5 * 60);

/// Pauses double at most this often.
const DOUBLINGS_MAX: u32 = 6;

/// The message that an outage is over is given up after this many failures.
const ALL_CLEAR_FAILURES_MAX: u32 = 10;

/// What a check of all nodes proves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckResult {
    /// A node works.
    Working,
    /// No node works, or none responds.
    Failing,
    /// The server refuses the watcher.
    Refused,
}

/// Receives the start, the duration and the result of each check.
pub type OnCheck = Box<dyn Fn(TimestampMs, Duration, CheckResult) + Send + Sync>;

/// The configuration of a watcher.
pub struct WatchSettings {
    /// What messages call the server.
    pub server: String,
    /// The base URLs of all nodes.
    pub nodes: Vec<String>,
    /// URLs of other machines at the site of the server.
    pub reference_urls: Vec<String>,
    /// The id of the watcher's source.
    pub source: String,
    /// The token of that source.
    pub token: String,
    /// Phone numbers and e-mail addresses that are alerted in addition to the call list.
    pub recipients: Vec<String>,
    /// The time between two checks.
    pub interval: Duration,
    /// How long no node has to work until people are alerted.
    pub alert_after: Duration,
    /// The language of messages.
    pub language: Language,
    /// How e-mail is sent.
    pub email: Route,
    /// How text messages are sent.
    pub sms: Route,
    /// Text messages are sent only to numbers that start with one of these.
    pub sms_prefixes: Vec<String>,
    /// The client for requests to nodes and references.
    pub egress: Egress,
    /// The time.
    pub clock: Arc<dyn Clock>,
}

impl WatchSettings {
    /// The providers that can send to an address.
    #[must_use]
    pub fn providers(&self, to: &str) -> &[Arc<dyn Provider>] {
        if to.contains('@') {
            &self.email.providers
        } else if self.sms_prefixes.iter().any(|prefix| to.starts_with(prefix)) {
            &self.sms.providers
        } else {
            &[]
        }
    }
}

/// Why no node works. If nodes differ, the first of these is reported.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Problem {
    /// A node responds, but cannot use the log or does not take the steps of alerts.
    NotWorking,
    /// A node refuses the watcher.
    Refused,
    /// No node responds.
    NoContact,
}

/// What a watcher keeps when it restarts.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchState {
    call_list: CallList,
    /// The start of the current outage.
    outage_since: Option<TimestampMs>,
    /// Who may know of an outage and not yet of its end, with the number of messages that providers have accepted.
    alerted: BTreeMap<String, u32>,
}

/// When the next message to an address is due.
struct Pause {
    until: Instant,
    failures: u32,
}

/// A watcher. Durations are measured with the monotonic clock, so that setting the time neither causes nor delays alerts.
pub struct Watcher<F> {
    settings: WatchSettings,
    state: WatchState,
    save: F,
    failing_since: Option<Instant>,
    /// When the last outage ended, or the watcher started.
    recovered_at: TimestampMs,
    successes: u32,
    /// The problems of the current outage. A new one does not wait for the next reminder.
    reported: BTreeSet<Problem>,
    refresh_at: Instant,
    pauses: HashMap<String, Pause>,
}

impl<F: FnMut(&WatchState)> Watcher<F> {
    /// Creates a watcher. It calls `save` when its state may have changed.
    pub fn new(settings: WatchSettings, state: WatchState, save: F) -> Self {
        let (recovered_at, refresh_at) = (settings.clock.now_ms(), Instant::now());
        Self {
            settings,
            state,
            save,
            failing_since: None,
            recovered_at,
            successes: 0,
            reported: BTreeSet::new(),
            refresh_at,
            pauses: HashMap::new(),
        }
    }

    /// Watches until the future is dropped.
    pub async fn run(mut self, on_check: OnCheck) {
        loop {
            let (start, time) = (Instant::now(), self.settings.clock.now_ms());
            let found = probe::find_node(&self.settings).await.map(str::to_owned);
            let result = match &found {
                Ok(_) => CheckResult::Working,
                Err(Problem::Refused) => CheckResult::Refused,
                Err(Problem::NotWorking | Problem::NoContact) => CheckResult::Failing,
            };
            on_check(time, start.elapsed(), result);
            match found {
                Ok(node) => Box::pin(self.on_success(&node)).await,
                Err(problem) => Box::pin(self.on_failure(problem, start)).await,
            }
            (self.save)(&self.state);
            tokio::time::sleep_until(start + self.settings.interval).await;
        }
    }

    async fn on_success(&mut self, node: &str) {
        self.successes = self.successes.saturating_add(1);
        if self.refresh_at <= Instant::now() {
            self.refresh_at = Instant::now() + self.settings.interval * REFRESH_INTERVALS;
            match probe::call_list(&self.settings, node).await {
                Some(list) => self.state.call_list = list,
                None => {
                    tracing::warn!("could not fetch the call list: the source needs the format `watcher`");
                }
            }
        }
        if self.successes < RECOVERY_CHECKS {
            return;
        }
        // A single success does not count, or a server that keeps crashing would never be reported.
        self.failing_since = None;
        self.reported.clear();
        if self.state.outage_since.take().is_some() {
            tracing::info!("the server works again");
            self.recovered_at = self.settings.clock.now_ms();
            self.pauses.clear();
        }
        let due = self.due(self.state.alerted.keys());
        for to in self.send(due, SourceTexts::of(self.settings.language).recovered, self.recovered_at).await {
            self.state.alerted.remove(&to);
        }
        self.state
            .alerted
            .retain(|to, _| self.pauses.get(to).is_some_and(|pause| pause.failures < ALL_CLEAR_FAILURES_MAX));
    }

    async fn on_failure(&mut self, problem: Problem, start: Instant) {
        self.successes = 0;
        let (failing, now) =
            (self.failing_since.get_or_insert(start).elapsed(), self.settings.clock.now_ms());
        tracing::warn!(?problem, seconds = failing.as_secs(), "no node works");
        if failing < self.settings.alert_after {
            return;
        }
        if self.state.outage_since.is_none() {
            self.state.alerted.values_mut().for_each(|count| *count = 0);
        }
        if self.reported.insert(problem) {
            self.pauses.clear();
        }
        let since = *self.state.outage_since.get_or_insert(now.saturating_sub(failing.as_secs() * 1_000));
        let due = self.due(self.state.call_list.at(now).chain(&self.settings.recipients));
        if due.is_empty() {
            return;
        }
        let texts = SourceTexts::of(self.settings.language);
        let text = match problem {
            Problem::NotWorking => texts.not_working,
            Problem::Refused => texts.watcher_refused,
            Problem::NoContact if probe::reaches_site(&self.settings).await => {
                // The line may have come back between the two requests.
                if probe::find_node(&self.settings).await != Err(Problem::NoContact) {
                    return;
                }
                texts.down
            }
            Problem::NoContact => texts.no_contact,
        };
        // Whoever may receive this message learns of the end of the outage, even after a crash.
        for to in &due {
            self.state.alerted.entry(to.clone()).or_default();
        }
        (self.save)(&self.state);
        for to in self.send(due, text, since).await {
            let count = self.state.alerted.entry(to.clone()).or_default();
            self.pauses.insert(to, Pause { until: after_doubling(REMINDER_PAUSE, *count), failures: 0 });
            *count += 1;
        }
    }

    fn due<'a>(&self, addresses: impl Iterator<Item = &'a String>) -> BTreeSet<String> {
        let is_due = |to: &&String| self.pauses.get(*to).is_none_or(|pause| pause.until <= Instant::now());
        addresses.filter(is_due).filter(|to| !self.settings.providers(to).is_empty()).cloned().collect()
    }

    /// Returns the addresses for which a provider has accepted the message. The others are tried again later.
    async fn send(&mut self, addresses: BTreeSet<String>, text: &str, since: TimestampMs) -> Vec<String> {
        let WatchSettings { server, source, language, interval, .. } = &self.settings;
        let subject = Texts::of(*language).labelled(&format!("Alphorn {server}"), text);
        let text = format!("{subject} ({}, {source})", format_utc(since, "%Y-%m-%d %H:%M UTC"));
        let envelope = |to: &String| {
            let id = short_hash(&format!("{to} {since} {text} {:?}", self.state.alerted.get(to)), 32);
            Envelope {
                id,
                to: to.clone(),
                subject: subject.clone(),
                text: text.clone(),
                is_urgent: true,
                lifetime: None,
            }
        };
        let results =
            join_all(addresses.iter().map(|to| hand_over(self.settings.providers(to), envelope(to)))).await;
        let mut sent = Vec::new();
        for (to, is_sent) in addresses.into_iter().zip(results) {
            if is_sent {
                sent.push(to);
            } else {
                let failures = self.pauses.get(&to).map_or(0, |pause| pause.failures);
                self.pauses
                    .insert(to, Pause { until: after_doubling(*interval, failures), failures: failures + 1 });
            }
        }
        sent
    }
}

fn after_doubling(pause: Duration, times: u32) -> Instant {
    Instant::now() + pause * 2_u32.pow(times.min(DOUBLINGS_MAX))
}

async fn hand_over(providers: &[Arc<dyn Provider>], envelope: Envelope) -> bool {
    for provider in providers {
        match with_timeout(provider.send(&envelope)).await {
            Ok(()) => return true,
            Err(error) => tracing::warn!(provider = provider.name(), %error, "could not send a message"),
        }
    }
    false
}
