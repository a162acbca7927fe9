//! `alphorn drill`: plans, starts and stops self-drills.

mod promote;

use std::path::Path;
use std::time::Duration;

use alphorn_config::Config;
use alphorn_host::args::{duration_ms, key_and_value};
use alphorn_host::control::client;
use alphorn_host::output::Output;
use alphorn_log_server::fault;
use alphorn_model::alert::Language;
use anyhow::Context as _;
use clap::{Args, Subcommand};
use serde::de::DeserializeOwned;
use serde_json::json;

use crate::start::{CONTROL_PATH, DrillRequest};
use crate::{DrillResult, Kind, Outcome, Plan, PlanChange, Readiness, Slot, Status, result_sentence};

/// The days of the week, from Monday.
pub(crate) const WEEKDAYS: [&str; 7] =
    ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How often in a row the server may fail to respond while a command waits. A drill can hit this node.
const FAILURES_MAX: u32 = 600;
const RESULTS_SHOWN: usize = 5;

/// Commands for self-drills.
#[derive(Debug, Subcommand)]
pub enum DrillCommand {
    /// Show the plan, approvals, preconditions and results. With options, change the plan.
    ///
    /// A change of the notice, the calls or a usual pause removes all approvals.
    Plan(DrillPlanOptions),
    /// Tell the duty officer of a drill, which starts when the notice is over.
    Now {
        /// The fault: drain-node, kill-node, kill-leader or change-site.
        #[arg(value_parser = kind)]
        kind: Kind,
        /// Wait for the result, and fail unless the drill has passed.
        #[arg(long)]
        wait: bool,
    },
    /// At the standby site: wait for the announced drill change-site, promote this site, and show the result.
    ///
    /// Without this command, that drill changes nothing.
    Promote,
    /// Cancel the announced drill, or end its fault.
    Stop,
}

/// Options of `drill plan`.
#[derive(Debug, Args)]
pub struct DrillPlanOptions {
    /// Day of the weekly drill, for example sunday.
    #[arg(long, requires = "at", value_parser = weekday)]
    pub(crate) day: Option<i8>,
    /// Its time, for example 03:10.
    #[arg(long, value_name = "TIME", requires = "day")]
    pub(crate) at: Option<String>,
    /// Remove the weekly drill.
    #[arg(long, conflicts_with = "day")]
    pub(crate) off: bool,
    /// Time zone, for example Europe/Zurich.
    #[arg(long)]
    pub(crate) zone: Option<String>,
    /// Rota of the duty officer. If it is empty, all officers are told.
    #[arg(long, value_name = "ID")]
    pub(crate) rota: Option<String>,
    /// How long before a drill the duty officer is told, for example 1h.
    #[arg(long, value_name = "TIME", value_parser = duration_ms)]
    pub(crate) notice: Option<u64>,
    /// With more people in calls, no drill starts.
    #[arg(long, value_name = "NUMBER")]
    pub(crate) call_participants: Option<usize>,
    /// Usual pause of writes, for example kill-node=2.5; twice as much ends a drill. Can be repeated.
    #[arg(long, value_name = "KIND=SECONDS", value_parser = usual_pause_ms)]
    pub(crate) usual_pause: Vec<(Kind, u64)>,
}

fn kind(text: &str) -> Result<Kind, String> {
    let found = Kind::ALL.into_iter().find(|kind| kind.as_str() == text.replace('-', "_"));
    found.ok_or_else(|| "expected drain-node, kill-node, kill-leader or change-site".to_owned())
}

fn weekday(text: &str) -> Result<i8, String> {
    let found = (1..=7).zip(WEEKDAYS).find(|(_, name)| name.eq_ignore_ascii_case(text));
    found.map(|(number, _)| number).ok_or_else(|| "expected a day such as sunday".to_owned())
}

fn usual_pause_ms(text: &str) -> Result<(Kind, u64), String> {
    let (name, seconds) = key_and_value(text)?;
    let seconds = seconds.parse::<f64>().map_err(|_| "expected seconds such as 2.5".to_owned())?;
    Ok((kind(&name)?, (seconds * 1_000.0).round() as u64))
}

/// `alphorn drill`
pub fn drill(config: &Config, output: Output, command: &DrillCommand) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    match command {
        DrillCommand::Plan(options) => runtime.block_on(plan(&config.data_dir, output, options)),
        DrillCommand::Now { kind, wait } => runtime.block_on(now(&config.data_dir, output, *kind, *wait)),
        DrillCommand::Promote => runtime.block_on(Box::pin(promote::promote(config, output))),
        DrillCommand::Stop => runtime.block_on(stop(&config.data_dir, output)),
    }
}

async fn send<T: DeserializeOwned>(data_dir: &Path, request: DrillRequest) -> anyhow::Result<T> {
    let stream = client::connect(data_dir).await?.context("the server is not running")?;
    let response = client::post(stream, CONTROL_PATH, serde_json::to_vec(&request)?);
    let response = tokio::time::timeout(RESPONSE_TIMEOUT, response).await;
    let response = response.context("the server does not respond")??;
    serde_json::from_value(response).context("unexpected response of the server")
}

async fn plan(data_dir: &Path, output: Output, options: &DrillPlanOptions) -> anyhow::Result<()> {
    let change = PlanChange {
        slot: options.day.zip(options.at.clone()).map(|(weekday, time)| Slot { weekday, time }),
        removes_slot: options.off,
        zone: options.zone.clone(),
        rota: options.rota.clone(),
        notice_seconds: options.notice.map(|ms| u32::try_from(ms / 1_000).unwrap_or(u32::MAX)),
        call_participants_max: options.call_participants,
        usual_pause_ms: options.usual_pause.iter().copied().collect(),
    };
    let approvals_removed =
        change != PlanChange::default() && send::<bool>(data_dir, DrillRequest::Plan { change }).await?;
    let readiness: Vec<Readiness> = send(data_dir, DrillRequest::Readiness).await?;
    let status: Status = send(data_dir, DrillRequest::Status).await?;
    let mut result = json!(status);
    result["readiness"] = json!(readiness);
    result["approvals_removed"] = approvals_removed.into();
    let notice =
        if approvals_removed { "The terms have changed, so all approvals were removed.\n\n" } else { "" };
    output.print(&result, |_| notice.to_owned() + &describe(&status, &readiness))
}

fn name(kind: Kind) -> String {
    kind.as_str().replace('_', "-")
}

fn describe(status: &Status, readiness: &[Readiness]) -> String {
    let plan = &status.plan;
    let mut lines = vec![match &plan.slot {
        Some(Slot { weekday, time }) => {
            let day = (1..=7).zip(WEEKDAYS).find(|(number, _)| number == weekday).map_or("", |(_, day)| day);
            format!("There is a drill every {day} at {time} ({}).", plan.zone)
        }
        None => "There are drills only on command.".to_owned(),
    }];
    lines.push(format!(
        "The duty officer is told {} s before. At most {} people may be in calls.",
        plan.notice_seconds, plan.call_participants_max
    ));
    lines.extend(
        status.current.iter().map(|it| format!("Current: {} at {}", name(it.kind), plan.format(it.due_ms))),
    );
    lines
        .extend(status.next.iter().map(|it| format!("Next: {} at {}", name(it.kind), plan.format(it.at_ms))));
    for (kind, readiness) in status.kinds.iter().zip(readiness) {
        let people =
            if kind.approved_by.is_empty() { "nobody".to_owned() } else { kind.approved_by.join(", ") };
        let seconds = Duration::from_millis(kind.usual_pause_ms).as_secs_f64();
        lines.push(format!("\n{}: usual pause {seconds} s, approved by {people}", name(kind.kind)));
        lines.extend(readiness.unmet.iter().map(|unmet| format!("  cannot start: {}", unmet.detail)));
    }
    let sites = &status.sites;
    lines.extend(
        sites.round_trip_at_ms.map(|at| format!("  both directions last passed at {}", plan.format(at))),
    );
    lines.extend(sites.awaits_return.then(|| "  the change back is still to come".to_owned()));
    lines.extend(sites.is_overdue.then(|| "  overdue: change the site and back every 92 days".to_owned()));
    lines.push(String::new());
    let results = status.results.iter().take(RESULTS_SHOWN).map(|result| describe_result(result, plan));
    lines.join("\n") + &results.map(|text| format!("\n{text}")).collect::<String>()
}

fn describe_result(result: &DrillResult, plan: &Plan) -> String {
    let details: String = result.unmet.iter().map(|unmet| format!("  {}\n", unmet.detail)).collect();
    let time = plan.format(result.at_ms);
    let day = time.split(' ').next().unwrap_or_default();
    format!("{day}, {}\n{details}", result_sentence(result, plan, Language::En))
}

async fn now(data_dir: &Path, output: Output, kind: Kind, wait: bool) -> anyhow::Result<()> {
    anyhow::ensure!(
        !(wait && kind == Kind::ChangeSite),
        "this site will not get the result: leave out --wait, and run `alphorn drill promote` at the standby site"
    );
    let Status { plan, .. } = send(data_dir, DrillRequest::Status).await?;
    let id: u64 = send(data_dir, DrillRequest::Now { kind }).await?;
    if !(wait && output.json) {
        let seconds = plan.notice_seconds;
        let hint = match kind {
            Kind::ChangeSite => "Run `alphorn drill promote` at the standby site before then.\n",
            _ => "",
        };
        output.print(&json!({ "id": id, "notice_seconds": seconds }), |_| {
            format!("The duty officer is told now, and the drill starts in {seconds} s. `alphorn drill stop` cancels it.\n{hint}")
        })?;
    }
    if wait { report(data_dir, output, id).await } else { Ok(()) }
}

/// Waits for the result of a drill, prints it, and fails unless the drill has passed.
async fn report(data_dir: &Path, output: Output, id: u64) -> anyhow::Result<()> {
    let (result, plan) = wait_for_result(data_dir, id).await?;
    output.print(&json!(result), |_| describe_result(&result, &plan))?;
    anyhow::ensure!(result.outcome == Outcome::Passed, "the drill has not passed");
    Ok(())
}

async fn wait_for_result(data_dir: &Path, id: u64) -> anyhow::Result<(DrillResult, Plan)> {
    let mut failures = 0;
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        match send::<Status>(data_dir, DrillRequest::Status).await {
            Ok(status) => {
                if let Some(result) = status.results.into_iter().find(|result| result.id == id) {
                    return Ok((result, status.plan));
                }
                failures = 0;
            }
            Err(error) if failures == FAILURES_MAX => return Err(error),
            Err(_) => failures += 1,
        }
    }
}

/// The fault of this machine ends first, because that works without the node and the log.
async fn stop(data_dir: &Path, output: Output) -> anyhow::Result<()> {
    let had_fault = fault::is_active(data_dir);
    fault::undo(data_dir);
    let context = if had_fault {
        "this machine's log server starts again, but the stop was not recorded"
    } else {
        "the stop was not recorded; a fault ends by itself"
    };
    let stopped: bool = send(data_dir, DrillRequest::Stop).await.context(context)?;
    output.print(&json!({ "stopped": stopped }), |_| {
        if stopped { "The drill was stopped.\n" } else { "There is no drill to stop.\n" }.to_owned()
    })
}
