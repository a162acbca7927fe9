//! `alphorn outage rehearse` and `alphorn outage report`.

use std::time::{Duration, Instant};

use alphorn_config::Config;
use alphorn_host::control::{client::ask_server, response};
use alphorn_host::output::Output;
use alphorn_host::show::table;
use alphorn_model::reach::{Cause, Obstacle};
use alphorn_model::{Refusal, alert::Channel, fact::Actor};
use axum::{Json, extract::State, response::Response};
use clap::Subcommand;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::rehearsal::{MissedPerson, OutageReach, Rehearsal};
use crate::service::Alerts;

pub(crate) const CONTROL_PATH: &str = "/_alphorn/local/v1/rehearsal";

/// The commands about rehearsals.
#[derive(Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RehearsalCommand {
    /// Send a test alert to everybody as if the Internet were gone, and list whom it misses.
    Rehearse {
        /// Wait at most this long for text messages and calls before printing the report.
        #[arg(long, value_name = "SECONDS", default_value_t = 60)]
        wait: u32,
        /// Also alert the people of this other site, through this site's gateways, as if the link were cut.
        #[arg(long, value_name = "SERVER")]
        #[serde(default)]
        cut_off: Option<String>,
    },
    /// List whom the last rehearsal has missed, and why.
    Report,
}

impl RehearsalCommand {
    /// Sends the command to the server, and prints the report.
    pub fn run(&self, config: &Config, output: Output) -> anyhow::Result<()> {
        let ask = |command: &Self| {
            anyhow::Ok(serde_json::from_value::<Rehearsal>(ask_server(
                &config.data_dir,
                CONTROL_PATH,
                command,
            )?)?)
        };
        let (mut report, start) = (ask(self)?, Instant::now());
        while matches!(self, Self::Rehearse { wait, .. } if report.reach.waiting > 0 && start.elapsed().as_secs() < u64::from(*wait))
        {
            std::thread::sleep(Duration::from_secs(2));
            report = ask(&Self::Report)?;
        }
        output.print(&json!(report), |_| describe(&report))
    }
}

pub(crate) async fn respond(State(alerts): State<Alerts>, Json(command): Json<RehearsalCommand>) -> Response {
    let report = async {
        if let RehearsalCommand::Rehearse { cut_off, .. } = command {
            alerts.send_test(Actor::command_line(), true, cut_off).await?;
        }
        let last = alerts.engine.clone().read(move |reader| Rehearsal::last(reader, &alerts)).await?;
        last.ok_or_else(|| Refusal::not_found("there was no rehearsal yet: run `alphorn outage rehearse`"))
    };
    response(report.await)
}

fn describe(report: &Rehearsal) -> String {
    let OutageReach { people, reached, missed, unconfirmed, .. } = &report.reach;
    let mut summary = format!(
        "Without the Internet, the test alert {} has reached {reached} of {people} people.\n",
        report.alert_id
    );
    if *unconfirmed > 0 {
        summary += &format!(
            "For {unconfirmed} of them, that is not confirmed: a gateway, a voicemail or a colleague may have taken it.\n"
        );
    }
    if report.outside > 0 {
        summary += &format!(
            "A text message could let in {} of the {} who are not signed in. To see who, open \
             Admin > People > Invitations > Let people in.\n",
            report.could_be_let_in, report.outside
        );
    }
    if missed.is_empty() {
        return summary;
    }
    let row = |one: &MissedPerson| {
        [one.person.user_id.clone(), Vec::from_iter(one.obstacles.iter().map(explain)).join("; ")]
    };
    let names = table(["MISSED", "WHY"], missed.iter().map(row).collect());
    format!(
        "{summary}\n{names}\nConfirmations can still arrive. To see them, run `alphorn outage report` later.\n"
    )
}

fn explain(Obstacle { channel, cause }: &Obstacle) -> String {
    let channel = match channel {
        Channel::Chat => "app",
        Channel::Email => "e-mail",
        Channel::Sms => "SMS",
        Channel::Voice => "call",
    };
    let cause = match cause {
        Cause::NotConnected => "the desktop program is not connected",
        Cause::NoScreen => "the screen cannot show alerts",
        Cause::NoSound => "the computer cannot play sounds",
        Cause::NoDevice | Cause::SessionEnded => "not signed in",
        Cause::NoNotifications => "notifications are off",
        Cause::GatewayFailing | Cause::ProviderFailing => "the gateway fails",
        Cause::NoAddress => "no number",
        Cause::UnusableAddress => "the number is invalid",
        Cause::NumberNotAllowed => "the number is not allowed",
        Cause::NotConfigured => "not set up",
        Cause::OverBudget => "the budget is used up",
        Cause::Queued => "still waiting",
        Cause::NeedsInternet => "needs the Internet",
        Cause::Undelivered => "arrival not confirmed",
    };
    format!("{channel}: {cause}")
}
