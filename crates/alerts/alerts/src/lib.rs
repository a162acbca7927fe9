//! Layer 4: alerts. Requests append facts; `alert-tables` derives timers and an outbox; the followers of [`run`]
//! take the steps, send the messages and read the replies. `docs/alerts.md` describes what users see.

mod access;
mod administrators;
mod answers;
mod api;
pub mod arguments;
mod audience;
mod automatic;
mod board;
mod call_list;
pub mod cap;
mod channel_status;
mod chaser;
mod check_ins;
pub mod cli;
mod clock_jumps;
mod commands;
pub mod config;
pub mod control;
mod delivery;
mod desktop;
mod desktop_hub;
mod doctor;
mod duty;
mod follower;
mod health;
pub mod incidents;
mod link;
mod link_page;
mod locations;
mod mail_intake;
mod mail_port;
mod meetings;
mod message;
mod metrics;
mod operations;
mod people;
mod phone_numbers;
mod phone_setup;
mod plan;
mod preview;
mod principal;
mod provider;
mod push;
mod queries;
mod reach;
mod readiness;
pub mod rehearsal;
mod replies;
mod report;
mod roles;
mod rooms;
mod rosters;
pub mod rotas;
mod schedule;
mod service;
mod sessions;
mod sites;
mod sms;
mod sms_callback;
mod sms_format;
mod sms_presets;
mod sms_receipts;
mod sms_replies;
mod sms_report;
pub mod sources;
mod standard;
pub mod start;
mod test_alerts;
#[cfg(test)]
mod tests;
mod texts;
pub mod voice;
mod watcher;
pub mod webhooks;

use alphorn_engine::supervise;
use alphorn_model::alert::Channel;

pub use access::officers;
pub use answers::{answer_for, parse_choice};
pub use api::{document, routes};
pub use board::{Board, Summary, board};
pub use channel_status::{ChannelList, ChannelStatus, GatewayStatus, ProviderStatus};
pub use commands::{NewAlert, close, raise};
pub use health::{record_test, test_message};
pub use link::LinkKey;
pub use operations::{check_watcher, duty_officers};
pub use plan::fill_blanks;
pub use principal::Principal;
pub use provider::{Envelope, Pace, Provider, ProviderError, Route};
pub use reach::Reach;
pub use report::report_csv;
pub use roles::set_roles;
pub use schedule::{Shift, Zone, final_shifts};
pub use service::{Alerts, Settings};
pub use sites::routes as site_routes;
pub use sms::SmsGateway;
pub use sms_format::BodyFormat;
pub use sms_presets::{SmsAccount, SmsPreset, SmsRequest};
pub use sms_report::{ReceiptFields, SmsCallback, SmsReceipt, SmsReply, SmsReport};
pub use standard::add_standard_templates;
pub use watcher::{CheckResult, OnCheck, WatchSettings, WatchState, Watcher};

use follower::{Trigger, follow};
use rotas::handover;
use sources::raising;
use webhooks::sending;

/// Runs the followers that also work with the emergency journal, until the future is dropped. Every node runs this, and one
/// of them is chosen to work. Each channel has a follower of its own, so that a provider that hangs delays no other channel.
pub async fn run_sender(alerts: Alerts) {
    let alerts = &alerts;
    let send = |channel| async move {
        let lanes = delivery::Lanes::new(alerts.settings.route(channel));
        follow(alerts, Trigger::AlertFacts, || delivery::send_external(alerts, channel, &lanes)).await;
    };
    tokio::join!(
        supervise("alert timers", || follow(alerts, Trigger::AlertFacts, || chaser::fire_timers(alerts))),
        supervise("alert e-mail", || send(Channel::Email)),
        supervise("check-ins", || follow(alerts, Trigger::AlertFacts, || check_ins::alert_officers(alerts))),
        supervise("alert SMS", || send(Channel::Sms)),
        supervise("alert calls", || delivery::make_calls(alerts)),
    );
}

/// Runs the followers that need the log, until the future is dropped. Only the node with the lease runs this.
pub async fn run(mut alerts: Alerts) {
    alerts.engine = alerts.engine.without_fallback();
    let alerts = &alerts;
    follower::catch_up(alerts).await;
    let _lease = alerts.sender.hold_lease();
    let started = alerts.engine.now_ms();
    tokio::join!(
        supervise("alert chat", || follow(alerts, Trigger::AlertFacts, || delivery::send_chat(alerts))),
        supervise("alert replies", || follow(alerts, Trigger::AnyRecord, || replies::process(alerts))),
        supervise("alert providers", || health::watch(alerts)),
        supervise("test alerts", || test_alerts::send_regularly(alerts)),
        supervise("rehearsals", || follow(alerts, Trigger::AlertFacts, || rehearsal::record_results(alerts))),
        supervise("alerts to sites", || sites::run(alerts)),
        supervise("ending sessions", || sessions::watch(alerts)),
        supervise("alert rooms", || follow(alerts, Trigger::RoleChanges, || rooms::prepare(alerts))),
        supervise("alert sources", || follow(alerts, Trigger::SourceFacts, || raising::process(
            alerts, started
        ))),
        supervise("alert webhooks", || follow(alerts, Trigger::AlertFacts, || sending::send_all(alerts))),
        supervise("incidents", || follow(alerts, Trigger::IncidentFacts, || incidents::progress::process(
            alerts
        ))),
        supervise("CAP warnings", || follow(alerts, Trigger::CapFacts, || cap::progress::process(alerts))),
        supervise("CAP feeds", || follow(alerts, Trigger::CapFacts, || cap::feeds::poll_all(alerts))),
        supervise("roster subscriptions", || rosters::poll_all(alerts)),
        supervise("rota handovers", || follow(alerts, Trigger::RotaChanges, || handover::announce(alerts))),
        supervise("rota messages", || follow(alerts, Trigger::RotaMessages, || handover::send_messages(
            alerts
        ))),
    );
}
