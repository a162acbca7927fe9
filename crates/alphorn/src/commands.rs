//! All commands except `serve`. Each sends a request to the running server, or opens the store itself if no server
//! runs.

mod alert;
mod approvals;
mod archive;
mod backup;
mod case;
mod cluster;
mod compliance;
mod continuous;
mod doctor;
mod drill;
mod epoch;
mod evidence;
mod federation;
mod incident;
mod log;
mod media;
mod migration;
mod on_call;
mod password;
mod person;
mod plan;
mod progress;
mod restore;
mod room_journal;
mod sealed_archive;
mod setup;
mod show;
mod store;
mod support;
mod upgrade;
mod watch;

use serde_json::{Value, json};

use crate::backend;
use crate::cli::{
    ArchiveAccess, AuditCommand, BackupOptions, GroupCommand, RestoreOptions, RoomCommand, TokenCommand,
    UserCommand,
};
use crate::config::Config;
use crate::control_request::{ControlRequest, handle};
use crate::control_socket::client;
use crate::data_dir::DataDir;

pub(crate) use alert::alert;
pub(crate) use approvals::{approval_token, verify_approval};
pub(crate) use backup::IDENTITY_FILES;
pub(crate) use case::case;
pub(crate) use cluster::cluster;
pub(crate) use compliance::{class, hold, role};
pub(crate) use doctor::doctor;
pub(crate) use drill::drill;
pub(crate) use evidence::evidence;
pub(crate) use federation::{
    check_sites, create_authority, issue_certificate, print_entry, print_sites, resume_writing, rotate_key,
};
pub(crate) use incident::{cap, incident, verify_report};
pub(crate) use log::log;
pub(crate) use migration::{export, import};
pub(crate) use on_call::{oncall, source, webhook};
pub(crate) use person::{person, register};
pub(crate) use plan::plan;
pub(crate) use room_journal::journal;
pub(crate) use sealed_archive::sealed_archive;
pub(crate) use setup::setup;
pub(crate) use store::{check, new_epoch, rebuild};
pub(crate) use support::support;
pub(crate) use upgrade::upgrade;
pub(crate) use watch::watch;

/// The format of a command's result.
#[derive(Clone, Copy)]
pub(crate) struct Output {
    /// Whether it is JSON.
    pub(crate) json: bool,
}

impl Output {
    /// Prints the result as JSON, or as readable text.
    pub(crate) fn print(self, result: &Value, text: impl FnOnce(&Value) -> String) -> anyhow::Result<()> {
        crate::print(&if self.json { format!("{result}\n") } else { text(result) })
    }
}

/// Sends a request to the running server, or executes it on the store if no server runs.
fn execute(config: &Config, request: ControlRequest) -> anyhow::Result<Value> {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    if let Some(stream) = runtime.block_on(client::connect(&config.data_dir))? {
        return runtime.block_on(client::send(stream, &request));
    }
    let folder = DataDir::open(&config.data_dir)?;
    let passwords = &config.passwords;
    let outcome =
        backend::run_stopped(&folder, config, async |engine| handle(engine, passwords, request).await);
    Ok(outcome??)
}

/// `alphorn backup`
pub(crate) fn backup(config: &Config, output: Output, options: &BackupOptions) -> anyhow::Result<()> {
    match (&options.dir, &options.command) {
        (Some(dir), None) => backup::backup(config, output, dir),
        (None, Some(command)) => continuous::continuous(config, output, command),
        _ => anyhow::bail!("expected either a directory or a command"),
    }
}

/// `alphorn restore`
pub(crate) fn restore(config: &Config, output: Output, options: &RestoreOptions) -> anyhow::Result<()> {
    let erasures = person::replay::read_list(options.erasures.as_deref())?;
    match (&options.dir, options.at, options.key.clone()) {
        (Some(dir), ..) => restore::restore(config, output, dir, options.mute, erasures),
        (None, Some(at), Some(key)) => continuous::restore_at(
            config,
            output,
            &ArchiveAccess { key, from: options.from.clone() },
            at.0,
            erasures,
        ),
        _ => anyhow::bail!("expected a directory, or --at and --key"),
    }
}

/// `alphorn approvals reset-officers`
pub(crate) fn reset_officers(config: &Config, output: Output) -> anyhow::Result<()> {
    output.print(&execute(config, ControlRequest::ResetOfficers)?, |_| {
        "The key officers were removed. An administrator can now propose new ones.\n".to_owned()
    })
}

/// Requests all pages of a list, and joins them.
fn all_pages(config: &Config, list: &str, page: impl Fn(Value) -> ControlRequest) -> anyhow::Result<Value> {
    let mut all = Vec::new();
    let mut next = Value::Null;
    loop {
        let mut answer = execute(config, page(next))?;
        if let Some(Value::Array(items)) = answer.get_mut(list).map(Value::take) {
            all.extend(items);
        }
        next = answer.get_mut("next").map(Value::take).unwrap_or_default();
        if next.is_null() {
            return Ok(json!({ list: all }));
        }
    }
}

/// `alphorn user`
pub(crate) fn user(config: &Config, output: Output, command: &UserCommand) -> anyhow::Result<()> {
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
pub(crate) fn group(config: &Config, output: Output, command: &GroupCommand) -> anyhow::Result<()> {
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
pub(crate) fn token(config: &Config, output: Output, command: &TokenCommand) -> anyhow::Result<()> {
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
pub(crate) fn audit(config: &Config, output: Output, command: &AuditCommand) -> anyhow::Result<()> {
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
pub(crate) fn room(config: &Config, output: Output, command: &RoomCommand) -> anyhow::Result<()> {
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
