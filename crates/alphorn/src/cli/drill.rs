//! The commands for self-drills.

use alphorn_self_drill::Kind;
use clap::{Args, Subcommand};

/// Commands for self-drills.
#[derive(Debug, Subcommand)]
pub(crate) enum DrillCommand {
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
pub(crate) struct DrillPlanOptions {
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
    #[arg(long, value_name = "TIME", value_parser = super::duration_ms)]
    pub(crate) notice: Option<u64>,
    /// With more people in calls, no drill starts.
    #[arg(long, value_name = "NUMBER")]
    pub(crate) call_participants: Option<usize>,
    /// Usual pause of writes, for example kill-node=2.5; twice as much ends a drill. Can be repeated.
    #[arg(long, value_name = "KIND=SECONDS", value_parser = usual_pause_ms)]
    pub(crate) usual_pause: Vec<(Kind, u64)>,
}

/// The days of the week, from Monday.
pub(crate) const WEEKDAYS: [&str; 7] =
    ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];

fn kind(text: &str) -> Result<Kind, String> {
    let found = Kind::ALL.into_iter().find(|kind| kind.as_str() == text.replace('-', "_"));
    found.ok_or_else(|| "expected drain-node, kill-node, kill-leader or change-site".to_owned())
}

fn weekday(text: &str) -> Result<i8, String> {
    let found = (1..=7).zip(WEEKDAYS).find(|(_, name)| name.eq_ignore_ascii_case(text));
    found.map(|(number, _)| number).ok_or_else(|| "expected a day such as sunday".to_owned())
}

fn usual_pause_ms(text: &str) -> Result<(Kind, u64), String> {
    let (name, seconds) = super::key_and_value(text)?;
    let seconds = seconds.parse::<f64>().map_err(|_| "expected seconds such as 2.5".to_owned())?;
    Ok((kind(&name)?, (seconds * 1_000.0).round() as u64))
}
