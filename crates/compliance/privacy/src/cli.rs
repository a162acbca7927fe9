//! `alphorn person`: person files, erasure, and the register of processing activities.

mod export;
pub mod replay;

use std::path::PathBuf;

use alphorn_config::Config;
use alphorn_host::control::{all_pages, execute};
use alphorn_host::output::Output;
use alphorn_host::show::{is, items, table, text, timestamp};
use alphorn_model::DAY_MS;
use clap::Subcommand;
use serde_json::{Value, json};

use crate::Register;
use crate::control::{ControlRequest, PersonRequest};

/// `alphorn person`
#[derive(Clone, Debug, Subcommand)]
pub enum PersonCommand {
    /// Count what the server has about a person.
    Show {
        /// Username or user id.
        name: String,
    },
    /// Write all that the server has about a person, without secrets.
    ///
    /// After an interruption, the same command continues.
    Export {
        /// Username or user id.
        name: String,
        /// Target directory; created if necessary.
        #[arg(long, value_name = "DIR")]
        to: PathBuf,
    },
    /// Show what an erasure would remove and leave. With --yes, erase the person for good.
    Erase {
        /// Username or user id.
        name: String,
        /// Deactivate the account and erase its data.
        #[arg(long, requires = "reason")]
        yes: bool,
        /// Why, for the audit log, such as the number of the person's request.
        #[arg(long, value_name = "TEXT")]
        reason: Option<String>,
    },
    /// List all erasures. `alphorn restore --erasures` reads the output of --json.
    Erasures,
    /// Print the register of processing activities (GDPR Art. 30), in Markdown. This needs no server.
    Register,
}

fn ask(config: &Config, request: PersonRequest) -> anyhow::Result<Value> {
    execute(config, ControlRequest::Person { request })
}

/// `alphorn person register`
pub fn register(output: Output) -> anyhow::Result<()> {
    let register = Register::of_program();
    output.print(&json!(register), |_| register.to_markdown())
}

/// `alphorn person`
pub fn person(config: &Config, output: Output, command: &PersonCommand) -> anyhow::Result<()> {
    match command.clone() {
        PersonCommand::Show { name } => output.print(&ask(config, PersonRequest::Summary { name })?, summary),
        PersonCommand::Export { name, to } => export::export(config, output, &name, &to),
        PersonCommand::Erase { name, yes: true, reason } => {
            let result = ask(config, PersonRequest::Erase { name, reason: reason.unwrap_or_default() })?;
            let next = if is(&result, "is_held") {
                "The account is deactivated. Nothing is erased until the legal hold is released: see `alphorn person erasures`.\n"
            } else {
                "The account is deactivated. The running server erases what is not deferred: see `alphorn person erasures`.\n"
            };
            output.print(&result, |result| preview(result) + next)
        }
        PersonCommand::Erase { name, .. } => {
            let next = "Nothing was changed. To erase the person for good, add --yes and --reason.\n";
            output.print(&ask(config, PersonRequest::Preview { name })?, |result| preview(result) + next)
        }
        PersonCommand::Erasures => {
            let page = |next: Value| ControlRequest::Person {
                request: PersonRequest::Erasures { from: next.as_i64() },
            };
            output.print(&all_pages(config, "erasures", page)?, erasures)
        }
        PersonCommand::Register => register(output),
    }
}

fn summary(person: &Value) -> String {
    let row = |category: &Value| [text(category, "name"), text(category, "entries")];
    table(["CATEGORY", "ENTRIES"], items(person, "categories").map(row).collect())
}

fn erasures(result: &Value) -> String {
    let row = |one: &Value| {
        let times = ["requested_at_ms", "completed_at_ms"].map(|field| timestamp(one, field));
        let [requested, completed] = times;
        [text(one, "user_id"), text(one, "state"), requested, completed, text(one, "deferred_entries")]
    };
    table(
        ["USER", "STATE", "REQUESTED", "COMPLETE", "DEFERRED ENTRIES"],
        items(result, "erasures").map(row).collect(),
    )
}

/// The lines about what the journal keeps in spite of an erasure.
fn journal_copies(result: &Value) -> String {
    const UNTIL: &str = "until their retention period ends. An erasure does not reach the journal";
    let mut lines = String::new();
    if let Some(rooms @ 1..) = result["journal_rooms"].as_u64() {
        lines += &format!("- The journal's copies of messages (rooms: {rooms}), {UNTIL}.\n");
    }
    if is(result, "has_journal_files") {
        lines += &format!("- The journal's copies of uploaded files, {UNTIL}.\n");
    }
    lines
}

fn preview(result: &Value) -> String {
    let person = &result["person"];
    let list = |is_erased: bool| -> String {
        let categories = items(person, "categories")
            .filter(|one| one["entries"] != 0 && is(one, "is_erased") == is_erased);
        categories
            .map(|one| format!("- {} ({}): {}\n", text(one, "name"), one["entries"], text(one, "erasure")))
            .collect()
    };
    let mut deferred = String::new();
    if is(result, "is_held") {
        deferred += "- Everything, until the legal hold on this person is released.\n";
    } else if result["held_rooms"] != 0 {
        deferred += &format!(
            "- Messages and files, until a legal hold is released (rooms: {}).\n",
            result["held_rooms"]
        );
    }
    for class in items(result, "classes") {
        let (name, days) = (text(class, "name"), class["lifetime_ms"].as_u64().unwrap_or(0).div_ceil(DAY_MS));
        deferred += &format!(
            "- Messages and files of the class {name}, for {days} days (rooms: {}).\n",
            class["rooms"]
        );
    }
    let backups = match person["backup_days"].as_u64() {
        Some(days) => {
            format!("Continuous backups have the data for up to {days} more days; a restore erases it again.")
        }
        None => "This server makes no continuous backups.".to_owned(),
    };
    format!(
        "Erasure of {}\n\nWhat is removed:\n{}\nWhat remains:\n{}{}\
         - What other people wrote, and the copies that bridges and other sites have.\n\
         - What other apps keep. They are told as for a deletion; Alphorn's own client removes the texts.\n\n\
         What is deferred:\n{}\n{backups}\nSingle copies have it until you delete them, and a cluster's log servers \
         until the log is trimmed, by default after 7 days.\n\n",
        text(person, "user_id"),
        list(true),
        list(false),
        journal_copies(result),
        if deferred.is_empty() { "- Nothing.\n" } else { &deferred },
    )
}
