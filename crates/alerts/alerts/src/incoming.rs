//! Calls to this server: an alarm number raises an alert, and recipients can call back.
//!
//! Every node takes calls. Only the one that sends alerts registers, so the registration moves with that role.

mod alarm;
mod call_back;
mod tally;

use std::{sync::Arc, time::Duration};

use alphorn_alert_channels::{
    phone_numbers::{AllowedNumbers, parse_number},
    voice::{Line, SipSettings},
};
use alphorn_host::{
    checks::Check,
    doctor::Finding,
    node::{Node, after_unmute},
};
use alphorn_model::{DAY_MS, Refusal, TimestampMs, text::shorten};
use alphorn_model::{Fact, fact::AdministrationFact};
use alphorn_sip::{IgnoredCall, IncomingCall};
use alphorn_worker::{NextRound, Worker};
use parking_lot::Mutex;
use tokio::{
    sync::Semaphore,
    time::{sleep, timeout},
};

use self::tally::Tally;
use crate::{conferences::DialIn, phone_book::PhoneBook, service::Alerts};

/// Most calls at the same time on one node, to alarm numbers and back each.
const CALLS_MAX: usize = 20;
const CALL_TIME_MAX: Duration = Duration::from_secs(600);
const LISTEN_INTERVAL: Duration = Duration::from_secs(2);
const NUMBER_CHARS_MAX: usize = 20;

/// The key for a conference, if the dial-in number serves alerts too.
const CONFERENCE_KEY: u8 = 2;

const FORBIDDEN: u16 = 403;
const BUSY: u16 = 486;

struct Switchboard {
    alerts: Alerts,
    alarm_lines: Semaphore,
    call_back_lines: Semaphore,
    wrong_pins: Tally,
    raised: Tally,
    /// Why this node cannot be called.
    error: Mutex<Option<String>>,
    /// When and why an alarm number last raised nothing.
    refusal: Mutex<Option<(TimestampMs, String)>>,
}

/// The phone that calls.
struct Caller {
    number: String,
    /// The people and places who have that number.
    owners: Vec<String>,
}

pub(crate) fn start(node: &Node, alerts: &Alerts) {
    let switchboard = Arc::new(Switchboard {
        alerts: alerts.clone(),
        alarm_lines: Semaphore::new(CALLS_MAX),
        call_back_lines: Semaphore::new(CALLS_MAX),
        wrong_pins: Tally::default(),
        raised: Tally::default(),
        error: Mutex::default(),
        refusal: Mutex::default(),
    });

    let check = Check::often("incoming calls", "operate/runbooks/phone-system.md").local();
    node.checks.add(check, &switchboard, async |switchboard| Ok(switchboard.findings()));
    tokio::spawn(after_unmute(switchboard.run()));
}

impl Switchboard {
    async fn run(self: Arc<Self>) {
        let is_setting =
            |fact: &Fact| matches!(fact, Fact::Administration(AdministrationFact::SettingsChanged { .. }));
        let worker = Worker::new("incoming calls")
            .waits_for_others()
            .on_change(&self.alerts.engine.changes(is_setting));

        let round = || async {
            *self.error.lock() = None;
            let Some(line) = self.line() else { return Ok(NextRound::OnTrigger) };

            let accept = async {
                loop {
                    let call = line.trunk.accept().await;
                    tokio::spawn(timeout(
                        CALL_TIME_MAX,
                        Box::pin(Arc::clone(&self).take(Arc::clone(&line), call)),
                    ));
                }
            };
            tokio::select! {
                () = self.stay_reachable(&line) => {}
                () = accept => {}
            }
            Ok(NextRound::Now)
        };
        worker.run(round).await;
    }

    /// A trunk with a fixed port has to respond to the system's tests, even if it takes no calls.
    fn line(&self) -> Option<Arc<Line>> {
        self.alerts.settings.voice.sip.current().filter(|line| {
            line.settings.takes_calls() || line.settings.local_port.is_some() || line.settings.registers
        })
    }

    /// Returns when the settings have changed.
    async fn stay_reachable(&self, line: &Arc<Line>) {
        while self.line().is_some_and(|current| Arc::ptr_eq(&current, line)) {
            let is_alone = self.alerts.engine.fallback().is_none();
            let is_sender =
                is_alone || timeout(LISTEN_INTERVAL, self.alerts.sender.begin_round()).await.is_ok();

            let error = line.trunk.listen(is_sender).await.err().filter(|_| line.settings.takes_calls());
            *self.error.lock() = error.map(|error| error.to_string());
            self.note_ignored_calls(line);
            sleep(LISTEN_INTERVAL).await;
        }
    }

    fn note_ignored_calls(&self, line: &Line) {
        let settings = &line.settings;

        for IgnoredCall { address, caller, dialled } in line.trunk.ignored_calls() {
            let dialled = Vec::from_iter(dialled.iter().map(|number| self.normalise(settings, number)));
            let mut alarms = settings.alarm_numbers.iter();
            if let Some(alarm) =
                alarms.find(|alarm| dialled.contains(&self.normalise(settings, &alarm.number)))
            {
                self.note_refusal(format!(
                    "{} has dialled {} from the unknown address {address}; if that is the phone system, add it to its further addresses",
                    self.normalise(settings, &caller),
                    alarm.number
                ));
            }
        }
    }

    async fn take(self: Arc<Self>, line: Arc<Line>, call: IncomingCall) {
        let settings = &line.settings;
        let number = self.normalise(settings, &call.caller);
        let dialled = Vec::from_iter(call.dialled.iter().map(|number| self.normalise(settings, number)));

        // A phone can be forwarded to an alarm number, and an alert must not raise the next one.
        if number == self.normalise(settings, &settings.user) {
            return call.refuse(FORBIDDEN).await;
        }

        // A call that is forwarded to this server's extension names that, too.
        let alarms = settings
            .alarm_numbers
            .iter()
            .filter(|alarm| dialled.contains(&self.normalise(settings, &alarm.number)));
        let alarm = alarms.min_by_key(|alarm| alarm.number == settings.user);
        let allowed = alarm.filter(|alarm| AllowedNumbers::of(&alarm.callers).contains(&number));
        if let Some(alarm) = alarm
            && allowed.is_none()
            && alarm.number != settings.user
        {
            self.note_refusal(format!("{number} is not among the callers of {}", alarm.number));
            return call.refuse(FORBIDDEN).await;
        }

        // This server's own number can serve several purposes, between which a menu chooses.
        let dial_in = settings.dial_in().filter(|own| dialled.contains(&self.normalise(settings, own)));
        let is_for_alerts = match allowed {
            Some(alarm) if alarm.number != settings.user => true,
            _ => dial_in == Some(&settings.user) && (allowed.is_some() || settings.call_back),
        };
        if dial_in.is_some() && !is_for_alerts {
            return self.dial_in(DialIn::Ringing(call), &number);
        }
        if allowed.is_none() && !settings.call_back {
            return call.refuse(FORBIDDEN).await;
        }

        let lines = if allowed.is_some() { &self.alarm_lines } else { &self.call_back_lines };
        let Ok(_line) = lines.try_acquire() else {
            if allowed.is_some() {
                self.note_refusal(format!("{number} found all {CALLS_MAX} lines busy"));
            }
            return call.refuse(BUSY).await;
        };

        // Without the owners, an alert still names the number.
        let caller = Caller { owners: self.owners(number.clone()).await.unwrap_or_default(), number };
        if let Some(alarm) = allowed {
            if let Err(error) = Box::pin(alarm::take(&self, settings, alarm, &caller, call)).await {
                self.note_refusal(format!("{} has dialled {}: {error}", caller.number, alarm.number));
            }
        } else if caller.owners.is_empty() && dial_in.is_some() {
            self.dial_in(DialIn::Ringing(call), &caller.number);
        } else if caller.owners.is_empty() {
            call.refuse(FORBIDDEN).await;
        } else if let Err(error) = Box::pin(call_back::take(&self, &caller, call, dial_in.is_some())).await {
            tracing::warn!(%error, "could not take a call back");
        }
    }

    fn dial_in(&self, call: DialIn, number: &str) {
        if let Some(conferences) = self.alerts.conferences() {
            conferences.dial_in(call, number.to_owned());
        }
    }

    /// Phone systems present outside numbers as they would be dialled, and some without the plus sign.
    fn normalise(&self, settings: &SipSettings, number: &str) -> String {
        let parse = |text: &str| parse_number(text, self.alerts.settings.country_code()).ok();
        let outside = |prefix: Option<&str>, start: &str| {
            let rest = number.strip_prefix(prefix.filter(|digits| !digits.is_empty())?)?;
            parse(&format!("{start}{rest}")).filter(|number| number.starts_with('+'))
        };

        let prefix = settings.outside_prefix.as_str();
        let found = outside(Some(prefix), "+").or_else(|| outside(prefix.strip_suffix("00"), ""));
        let found = found.or_else(|| parse(number)).or_else(|| parse(&format!("+{number}")));
        found.unwrap_or_else(|| shorten(&number.replace(char::is_control, ""), NUMBER_CHARS_MAX))
    }

    async fn owners(&self, number: String) -> Result<Vec<String>, Refusal> {
        let country_code = self.alerts.settings.country_code();
        self.alerts.read(move |reader| Ok(PhoneBook::read(reader, country_code)?.owners(&number))).await
    }

    fn note_refusal(&self, why: String) {
        *self.refusal.lock() = Some((self.alerts.engine.now_ms(), why));
    }

    fn findings(&self) -> Vec<Finding> {
        const CHECK: &str = "incoming calls";
        const REMEDY: &str = "check the phone system on the page \"Channels\"";

        let error =
            self.error.lock().clone().map(|error| {
                Finding::problem(CHECK, format!("nobody can call this server: {error}"), REMEDY)
            });
        let recent =
            self.refusal.lock().clone().filter(|(at, _)| self.alerts.engine.now_ms().abs_diff(*at) < DAY_MS);
        let refusal = recent.map(|(_, why)| {
            Finding::fault(
                CHECK,
                format!("a call has raised no alert: {why}"),
                "ask the caller whether help is needed",
            )
            .about("refused")
        });
        error.into_iter().chain(refusal).collect()
    }
}
