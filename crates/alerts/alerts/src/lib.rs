//! Layer 4: alerts. Requests append facts; `alert-tables` derives timers and an outbox; the followers of [`run`]
//! take the steps, send the messages and read the replies. `docs/alerts/index.md` describes what users see.

pub mod access;
mod administrators;
mod answers;
pub mod api;
pub mod arguments;
pub mod audience;
pub mod automatic;
mod board;
mod channel_status;
mod chaser;
mod check_ins;
pub mod cli;
mod clock_jumps;
pub mod commands;
pub mod conferences;
pub mod config;
pub mod control;
mod conversation;
mod copies;
pub mod csv;
mod delivery;
mod desktop;
mod desktop_hub;
mod doctor;
pub mod duty;
mod entry;
mod folder;
pub mod follower;
mod health;
mod incoming;
pub mod link;
mod link_page;
mod locations;
mod lockdown;
pub mod meetings;
pub mod message;
mod metrics;
mod operations;
pub mod part;
pub mod people;
mod phone_book;
mod phone_setup;
pub mod plan;
mod preview;
pub mod principal;
mod provider_setup;
mod providers;
mod push;
pub mod queries;
mod reach;
mod readiness;
pub mod rehearsal;
mod replies;
mod report;
mod roles;
pub mod rooms;
pub mod schedule;
pub mod service;
mod sessions;
mod site_names;
mod sites;
mod sms;
mod standard;
mod standard_plans;
pub mod start;
mod test_alerts;
#[cfg(test)]
mod tests;
pub mod texts;
mod updates;
mod visitors;

use alphorn_model::alert::Channel;
use alphorn_worker::supervise;
use futures_util::future::join_all;

pub use access::officers;
pub use answers::{answer_for, parse_choice};
pub use api::routes;
pub use board::{Board, Summary, board};
pub use channel_status::{ChannelList, ChannelStatus, GatewayStatus, ProviderStatus};
pub use commands::{NewAlert, close, raise};
pub use health::record_test;
pub use link::LinkKey;
pub use operations::duty_officers;
pub use principal::Principal;
pub use reach::Reach;
pub use report::report_csv;
pub use roles::set_roles;
pub use schedule::{Shift, Zone, final_shifts};
pub use service::{Alerts, Settings};
pub use sites::routes as site_routes;
pub use standard::add_standard_templates;

use follower::{Trigger, follow};

/// Runs the followers that also work with the emergency journal, until the future is dropped. Every node runs this, and one
/// of them is chosen to work. Each channel has a follower of its own, so that a provider that hangs delays no other channel.
pub async fn run_sender(alerts: Alerts) {
    let alerts = &alerts;
    let send = |channel| delivery::run(alerts, channel);
    tokio::join!(
        follow(alerts, "alert timers", Trigger::AlertFacts, || chaser::fire_timers(alerts)),
        send(Channel::Email),
        follow(alerts, "check-ins", Trigger::AlertFacts, || check_ins::alert_officers(alerts)),
        send(Channel::Sms),
        send(Channel::Voice),
    );
}

/// Runs the followers that need the log, until the future is dropped. Only the node with the lease runs this.
pub async fn run(mut alerts: Alerts, parts: part::Parts) {
    alerts.engine = alerts.engine.without_fallback();
    let alerts = &alerts;
    alerts.engine.catch_up("alerts").await;
    let _lease = alerts.sender.hold_lease();
    tokio::join!(
        delivery::run(alerts, Channel::Chat),
        standard::renew(alerts),
        follow(alerts, "alert replies", Trigger::AnyRecord, || replies::process(alerts)),
        health::watch(alerts),
        test_alerts::send_regularly(alerts),
        follow(alerts, "rehearsals", Trigger::AlertFacts, || rehearsal::record_results(alerts)),
        supervise("alerts to sites", || sites::run(alerts)),
        sessions::watch(alerts),
        entry::sender::run(alerts),
        follow(alerts, "alert rooms", Trigger::On(&alerts.role_changes), || rooms::prepare(alerts)),
        join_all(parts.iter().map(|part| part.follow(alerts))),
    );
}
