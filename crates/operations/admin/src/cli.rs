//! The commands for accounts, groups, tokens, rooms and the audit log.

pub mod password;
mod show;

use alphorn_config::Config;
use alphorn_host::args::duration_ms;
use alphorn_host::control::{all_pages, execute};
use alphorn_host::output::Output;
use clap::Subcommand;
use password::Password;
use serde_json::Value;

use crate::control::ControlRequest;

/// `alphorn user`
#[derive(Debug, Subcommand)]
pub enum UserCommand {
    /// Create an account.
    Add {
        /// Username or user id.
        name: String,
        /// Make the account an administrator.
        #[arg(long)]
        admin: bool,
        /// Where the password comes from.
        #[command(flatten)]
        password: Password,
    },
    /// Change the password of an account.
    Passwd {
        /// Username or user id.
        name: String,
        /// Sign out all devices of the account.
        #[arg(long)]
        log_out: bool,
        /// Leave the devices signed in, which is the default.
        #[arg(long, conflicts_with = "log_out")]
        keep_devices: bool,
        /// Sign them out even if the person loses encrypted history.
        #[arg(long, requires = "log_out")]
        accept_history_loss: bool,
        /// Where the password comes from.
        #[command(flatten)]
        password: Password,
    },
    /// Deactivate an account permanently and remove it from all rooms.
    Deactivate {
        /// Username or user id.
        name: String,
    },
    /// List accounts.
    List,
    /// Make an account an administrator.
    Admin {
        /// Username or user id.
        name: String,
        /// Revoke the administrator rights instead.
        #[arg(long)]
        revoke: bool,
    },
}

/// `alphorn group`
#[derive(Debug, Subcommand)]
pub enum GroupCommand {
    /// List groups.
    List,
    /// Add people to a group.
    Add {
        /// Create the group if it does not exist.
        #[arg(long)]
        create: bool,
        /// Name of the group.
        group: String,
        /// Usernames or user ids.
        #[arg(required = true)]
        names: Vec<String>,
    },
    /// Remove people from a group.
    Remove {
        /// Name of the group.
        group: String,
        /// Usernames or user ids.
        #[arg(required = true)]
        names: Vec<String>,
    },
}

/// `alphorn token`
#[derive(Debug, Subcommand)]
pub enum TokenCommand {
    /// Create a registration token.
    Add {
        /// The token; generated if omitted.
        #[arg(long)]
        token: Option<String>,
        /// Number of accounts that can be created with it; unlimited if omitted.
        #[arg(long, value_name = "N")]
        uses: Option<u64>,
        /// Validity, for example 90m, 12h or 7d; never expires if omitted.
        #[arg(long, value_name = "DURATION", value_parser = duration_ms)]
        expires_in: Option<u64>,
    },
    /// List registration tokens.
    List,
    /// Delete a registration token.
    Remove {
        /// The token.
        token: String,
    },
}

/// `alphorn audit`
#[derive(Debug, Subcommand)]
pub enum AuditCommand {
    /// Check that no entry of the audit log was modified.
    Verify {
        /// Entry and hash that an earlier run printed, to compare with.
        #[arg(long, value_name = "ENTRY:HASH", value_parser = anchor)]
        expect: Option<(u64, String)>,
    },
}

/// Parses an entry of the audit log with its hash.
fn anchor(text: &str) -> Result<(u64, String), String> {
    let (entry, hash) = text.split_once(':').ok_or("expected an entry and its hash, for example 12:ab01…")?;
    let entry = entry.parse().map_err(|_| format!("`{entry}` is not an entry number"))?;
    if hash.len() != 64 || !hash.bytes().all(|digit| digit.is_ascii_hexdigit()) {
        return Err("the hash must have 64 hexadecimal digits".to_owned());
    }
    Ok((entry, hash.to_ascii_lowercase()))
}

/// `alphorn room`
#[derive(Debug, Subcommand)]
pub enum RoomCommand {
    /// List rooms.
    List,
    /// Show one room.
    Show {
        /// Room id or alias.
        room: String,
    },
    /// Resolve the state of a shared room again from its events; the server must be running.
    Repair {
        /// Room id.
        room: String,
    },
}

/// `alphorn user`
pub fn user(config: &Config, output: Output, command: &UserCommand) -> anyhow::Result<()> {
    match command {
        UserCommand::Add { name, admin, password } => {
            let (name, admin, obtained) = (name.clone(), *admin, password::obtain(*password)?);
            let password = obtained.text.clone();
            let answer = execute(config, ControlRequest::UserAdd { name, password, admin })?;
            output.print(&obtained.add_to(answer), show::created_user)
        }
        UserCommand::Passwd { name, log_out, accept_history_loss, password, .. } => {
            let obtained = password::obtain(*password)?;
            let answer = execute(
                config,
                ControlRequest::UserPasswd {
                    name: name.clone(),
                    password: obtained.text.clone(),
                    log_out: *log_out,
                    accept_history_loss: *accept_history_loss,
                },
            )?;
            output.print(&obtained.add_to(answer), show::new_password)
        }
        UserCommand::Deactivate { name } => {
            let answer = execute(config, ControlRequest::UserDeactivate { name: name.clone() })?;
            output.print(&answer, show::deactivated)
        }
        UserCommand::List => {
            let page = |next: Value| ControlRequest::UserList { after: text_of(&next) };
            output.print(&all_pages(config, "users", page)?, show::users)
        }
        UserCommand::Admin { name, revoke } => {
            let answer = execute(config, ControlRequest::UserAdmin { name: name.clone(), admin: !revoke })?;
            output.print(&answer, show::admin_rights)
        }
    }
}

/// `alphorn group`
pub fn group(config: &Config, output: Output, command: &GroupCommand) -> anyhow::Result<()> {
    let request = match command {
        GroupCommand::List => {
            let page = |next: Value| ControlRequest::GroupList { after: text_of(&next) };
            return output.print(&all_pages(config, "groups", page)?, show::groups);
        }
        GroupCommand::Add { group, names, create } => ControlRequest::GroupMembers {
            group: group.clone(),
            add: names.clone(),
            remove: Vec::new(),
            create: *create,
        },
        GroupCommand::Remove { group, names } => ControlRequest::GroupMembers {
            group: group.clone(),
            add: Vec::new(),
            remove: names.clone(),
            create: false,
        },
    };
    output.print(&execute(config, request)?, show::group_members)
}

/// `alphorn token`
pub fn token(config: &Config, output: Output, command: &TokenCommand) -> anyhow::Result<()> {
    match command {
        TokenCommand::Add { token, uses, expires_in } => {
            let (token, uses, expires_in_ms) = (token.clone(), *uses, *expires_in);
            let answer = execute(config, ControlRequest::TokenAdd { token, uses, expires_in_ms })?;
            output.print(&answer, show::created_token)
        }
        TokenCommand::List => {
            let page = |next: Value| ControlRequest::TokenList { after: text_of(&next) };
            output.print(&all_pages(config, "tokens", page)?, show::tokens)
        }
        TokenCommand::Remove { token } => {
            let answer = execute(config, ControlRequest::TokenRemove { token: token.clone() })?;
            output.print(&answer, |_| "The token was deleted.\n".to_owned())
        }
    }
}

/// `alphorn audit`
pub fn audit(config: &Config, output: Output, command: &AuditCommand) -> anyhow::Result<()> {
    let AuditCommand::Verify { expect } = command;
    let (mut after, mut hash) = (0, None);
    let verified = loop {
        let verified = execute(config, ControlRequest::AuditVerify { after, hash })?;
        let up_to = verified.get("up_to").and_then(Value::as_u64).unwrap_or(0);
        if let Some(entry) = verified.get("broken").and_then(Value::as_u64) {
            anyhow::bail!("entry {entry} of the audit log was modified; the entries up to {up_to} are valid");
        }
        if verified.get("complete").is_some_and(|complete| *complete == Value::Bool(true)) || up_to == after {
            break verified;
        }
        (after, hash) = (up_to, verified.get("hash").and_then(Value::as_str).map(str::to_owned));
    };
    if let Some((entry, expected)) = expect {
        let found = execute(config, ControlRequest::AuditHash { entry: *entry })?;
        let same = found.get("hash").and_then(Value::as_str) == Some(expected.as_str());
        anyhow::ensure!(
            same,
            "entry {entry} of the audit log or an earlier one was modified since the expected hash was printed"
        );
    }
    output.print(&verified, show::verified_audit)
}

/// `alphorn room`
pub fn room(config: &Config, output: Output, command: &RoomCommand) -> anyhow::Result<()> {
    match command {
        RoomCommand::List => {
            let page = |next: Value| ControlRequest::RoomList { after: next.as_i64().unwrap_or(i64::MIN) };
            output.print(&all_pages(config, "rooms", page)?, show::rooms)
        }
        RoomCommand::Show { room } => {
            let answer = execute(config, ControlRequest::RoomShow { room: room.clone() })?;
            output.print(&answer, show::room)
        }
        RoomCommand::Repair { room } => {
            let result = execute(config, ControlRequest::RoomRepair { room: room.clone() })?;
            output.print(&result, |result| {
                format!("The state was resolved again. Changed entries: {}.\n", result["changed"])
            })
        }
    }
}

fn text_of(next: &Value) -> String {
    next.as_str().unwrap_or_default().to_owned()
}
