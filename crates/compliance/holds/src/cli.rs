//! `alphorn role`, `alphorn hold` and `alphorn class`.

use alphorn_config::Config;
use alphorn_host::args::time;
use alphorn_host::control::execute;
use alphorn_host::output::{Output, print};
use alphorn_host::show::{items, table, text, timestamp};
use clap::Subcommand;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::ExportCursor;
use crate::control::ControlRequest;

/// `alphorn role`
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RoleRequest {
    /// List the people with a role.
    List,
    /// Set the roles of a person. Name all that they should have.
    Set {
        /// Username or user id.
        name: String,
        /// Let the person manage classes and legal holds, and export what is held.
        #[arg(long)]
        records_manager: bool,
        /// Let the person export and erase the data of people.
        #[arg(long)]
        privacy_officer: bool,
        /// Let the person read the audit log, the security log, the evidence and the settings.
        #[arg(long)]
        auditor: bool,
        /// Let the person request cases, and work on them.
        #[arg(long)]
        reviewer: bool,
        /// Let the person watch operation, backups and upgrades, unmute a restored server, and approve drills.
        #[arg(long)]
        #[serde(default)]
        operator: bool,
        /// Remove the roles that are not named.
        #[arg(long)]
        #[serde(default)]
        remove_others: bool,
    },
}

/// `alphorn hold`
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HoldRequest {
    /// List the holds in force.
    List {
        /// List the last 200 released ones instead.
        #[arg(long)]
        released: bool,
    },
    /// Place a hold. Only two records managers together can release it, in the web client or with the API.
    Place {
        /// Name of the case.
        name: String,
        /// Username or user id of a person whose rooms and files are kept; can be repeated.
        #[arg(long = "person", value_name = "NAME")]
        people: Vec<String>,
        /// Id of a room that is kept; can be repeated.
        #[arg(long = "room", value_name = "ROOM_ID")]
        rooms: Vec<String>,
        /// Keep what was sent at this time or later, for example 2027-01-01T00:00:00Z.
        #[arg(long, value_name = "TIME", value_parser = time)]
        from: Option<u64>,
        /// Keep what was sent at this time or earlier.
        #[arg(long, value_name = "TIME", value_parser = time)]
        until: Option<u64>,
    },
    /// Count what the release of a hold would destroy.
    Preview {
        /// Id of the hold.
        id: String,
    },
    /// Print everything that a hold covers, as JSON Lines.
    Export {
        /// Id of the hold.
        id: String,
        /// Where the next page starts.
        #[arg(skip)]
        cursor: Option<ExportCursor>,
    },
}

/// `alphorn class`
#[derive(Clone, Debug, Subcommand, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClassRequest {
    /// List the classes.
    List,
    /// Create a class, or replace its rules. Only two records managers together can lower it.
    Save {
        /// Id of the class, for example patient-care.
        id: String,
        /// Name that people choose.
        #[arg(long)]
        name: String,
        /// Keep messages for this many days, and then destroy them.
        #[arg(long, value_name = "DAYS")]
        days: Option<u32>,
        /// Admit only people with an account on this server.
        #[arg(long)]
        local: bool,
        /// Archive the rooms, so that several officers together can open them.
        #[arg(long, requires = "days")]
        archive: bool,
        /// Archive the rooms, and let reviewers read selected messages. Every member sees that.
        #[arg(long, requires = "days")]
        #[serde(default)]
        supervise: bool,
        /// Label that a site needs to hold the rooms; can be repeated.
        #[arg(long, value_name = "LABEL")]
        residency: Vec<String>,
        /// Department whose direct rooms get this class; can be repeated.
        #[arg(long = "department", value_name = "NAME")]
        departments: Vec<String>,
        /// Only count the messages that would go.
        #[arg(long)]
        dry_run: bool,
    },
    /// Give a room a class that is at least as strict as its current one.
    Assign {
        /// Id of the class.
        id: String,
        /// Id of the room.
        room: String,
        /// Only count the messages that would go.
        #[arg(long)]
        dry_run: bool,
    },
    /// Show how many messages the lifetimes of classes have destroyed today, and whether that has stopped.
    Disposal {
        /// Let a stopped disposal continue, without a limit for a day.
        #[arg(long)]
        resume: bool,
    },
}

/// `alphorn role`
pub fn role(config: &Config, output: Output, request: &RoleRequest) -> anyhow::Result<()> {
    output.print(&execute(config, ControlRequest::Role { request: request.clone() })?, |result| {
        let row = |holder: &Value| {
            let has = |role: &str| if holder["roles"][role] == true { "yes" } else { "no" }.to_owned();
            [
                text(holder, "user_id"),
                has("records_manager"),
                has("privacy_officer"),
                has("auditor"),
                has("reviewer"),
                has("operator"),
            ]
        };
        table(
            ["USER", "RECORDS MANAGER", "PRIVACY OFFICER", "AUDITOR", "REVIEWER", "OPERATOR"],
            items(result, "holders").map(row).collect(),
        )
    })
}

/// `alphorn hold`
pub fn hold(config: &Config, output: Output, request: &HoldRequest) -> anyhow::Result<()> {
    if let HoldRequest::Export { id, .. } = request {
        return export(config, id);
    }
    output.print(&execute(config, ControlRequest::Hold { request: request.clone() })?, |result| match request
    {
        HoldRequest::List { .. } => {
            let row = |hold: &Value| {
                let (placed, released) = (timestamp(hold, "placed_at_ms"), timestamp(hold, "released_at_ms"));
                [text(hold, "hold_id"), text(&hold["hold"], "name"), text(hold, "rooms"), placed, released]
            };
            table(["ID", "NAME", "ROOMS", "PLACED", "RELEASED"], items(result, "holds").map(row).collect())
        }
        HoldRequest::Place { .. } => format!(
            "The hold {} is in force in {} since {}.\n",
            text(result, "hold_id"),
            count(&result["rooms"], "room"),
            timestamp(result, "placed_at_ms")
        ),
        _ => {
            format!("A release would destroy {}, and {}.\n", amount(result), count(&result["files"], "file"))
        }
    })
}

/// Prints each page when it arrives.
fn export(config: &Config, id: &str) -> anyhow::Result<()> {
    let mut cursor = None;
    loop {
        let page = execute(
            config,
            ControlRequest::Hold { request: HoldRequest::Export { id: id.to_owned(), cursor } },
        )?;
        print(page["lines"].as_str().unwrap_or_default())?;
        cursor = serde_json::from_value(page["next"].clone())?;
        if cursor.is_none() {
            return Ok(());
        }
    }
}

/// `alphorn class`
pub fn class(config: &Config, output: Output, request: &ClassRequest) -> anyhow::Result<()> {
    output.print(
        &execute(config, ControlRequest::Class { request: request.clone() })?,
        |result| match request {
            ClassRequest::List => {
                let headings =
                    ["ID", "NAME", "DAYS", "ARCHIVE", "INVITEES", "RESIDENCY", "DEPARTMENTS", "ROOMS"];
                table(headings, items(result, "classes").map(class_row).collect())
            }
            ClassRequest::Disposal { .. } if result["stopped_of"].is_null() => {
                format!("The lifetimes of classes have destroyed {} messages today.\n", result["destroyed"])
            }
            ClassRequest::Disposal { .. } => format!(
                "The disposal has stopped after {} of {} messages in a day. Add --resume to continue.\n",
                result["destroyed"], result["stopped_of"]
            ),
            ClassRequest::Save { dry_run: true, .. } | ClassRequest::Assign { dry_run: true, .. } => {
                format!("The change would hide {} at once, and destroy them after 7 days.\n", amount(result))
            }
            _ if result["messages"] == 0 => "Saved.\n".to_owned(),
            _ => format!("Saved. The server hides {} now, and destroys them in 7 days.\n", amount(result)),
        },
    )
}

fn class_row(listed: &Value) -> [String; 8] {
    let class = &listed["class"];
    let list = |field| items(class, field).filter_map(Value::as_str).collect::<Vec<_>>().join(", ");
    let days = class["lifetime_ms"].as_u64().map(|ms| (ms / 86_400_000).to_string());
    [
        text(listed, "class_id"),
        text(class, "name"),
        days.unwrap_or_default(),
        class["archive"].as_str().unwrap_or("none").to_owned(),
        text(class, "invitees"),
        list("residency"),
        list("departments"),
        listed["rooms"].to_string(),
    ]
}

/// Describes the messages of a preview.
fn amount(preview: &Value) -> String {
    let bound = if preview["is_partial"] == true { "at least " } else { "" };
    format!("{bound}{} in {}", count(&preview["messages"], "message"), count(&preview["rooms"], "room"))
}

fn count(number: &Value, noun: &str) -> String {
    format!("{number} {noun}{}", if *number == 1 { "" } else { "s" })
}
