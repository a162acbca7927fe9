//! `alphorn backup start|plan|status|stop|resume|unmute`: the commands of continuous backups that the running server executes.

pub(crate) mod archives;
mod fetch;
pub(crate) mod restore;

use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::control::{ControlError, client};
use alphorn_host::data_dir::make_private_folder;
use alphorn_host::output::Output;
use alphorn_host::show::counted;
use alphorn_maintenance::archive;
use alphorn_model::alert::Language;
use alphorn_model::{ErrorCode, SystemEntropy};
use alphorn_object_storage::arguments::{absolute, s3_access};
use anyhow::Context as _;
use archives::{list, rehearse};
use serde::{Serialize, de::DeserializeOwned};

use crate::cli::{BackupCommand, PlanOptions, copy};
use crate::first_plan::{MOUNT_POINT, RecoverySheet};
use crate::inspection::Depth;
use crate::start::{BackupRequest, CONTROL_PATH, SHEET_PATH};
use crate::{Alarm, KeyFile, NewKeys, PlanRequest, Status, Target, own_rehearsal};

const SHEET_FILE: &str = "alphorn-recovery.txt";
const SAME_DISK: &str = "warning: they are on the same disk as the data, and are lost with it. To move them: \
                         `alphorn backup plan --to DIR`\n";
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Sends a request to the running server, and returns the status of backups.
pub(crate) fn request(config: &Config, request: &BackupRequest) -> anyhow::Result<Status> {
    post(config, CONTROL_PATH, request)
}

/// Lets the server look at the target, and returns the status. During an upgrade, the server may be too old for that.
pub(crate) fn inspected(config: &Config, depth: Depth) -> anyhow::Result<Status> {
    request(config, &BackupRequest::Inspect(depth)).or_else(|_| request(config, &BackupRequest::Status))
}

fn post<T: DeserializeOwned>(config: &Config, path: &str, request: &impl Serialize) -> anyhow::Result<T> {
    Ok(serde_json::from_value(
        client::ask_server(&config.data_dir, path, request).map_err(explain_read_only)?,
    )?)
}

/// To the service, a directory is read-only even if its disk is not.
fn explain_read_only(error: anyhow::Error) -> anyhow::Error {
    if !error.to_string().contains("Read-only file system") {
        return error;
    }
    error.context(format!(
        "systemd lets the server write backups only to {MOUNT_POINT}, unless you add another directory to \
         `ReadWritePaths=` (`systemctl edit alphorn`) and restart the server"
    ))
}

/// `alphorn backup COMMAND`
pub(crate) fn continuous(config: &Config, output: Output, command: &BackupCommand) -> anyhow::Result<()> {
    let print =
        |status: &Status, text: &str| output.print(&serde_json::to_value(status)?, |_| text.to_owned());
    match command {
        BackupCommand::Start { dir } => start(config, output, dir.as_deref()),
        BackupCommand::Copy { dir } => copy::backup(config, output, dir),
        BackupCommand::Resume => {
            let status = request(config, &BackupRequest::Unmute)?;
            match status.paused {
                true => plan(config, output, &PlanOptions::default()).context(
"the server is unmuted, but its backups stay paused (if they have moved, run `alphorn backup plan --to TARGET`)"),
                false => print(&status, &describe(&status)),
            }
        }
        BackupCommand::Plan(options) if *options == PlanOptions::default() => {
            let status = request(config, &BackupRequest::Status)?;
            print(&status, &describe(&status))
        }
        BackupCommand::Plan(options) => plan(config, output, options),
        BackupCommand::Status { wait } => {
            let status = if *wait { wait_for(config)? } else { inspected(config, Depth::Quick)? };
            print(&status, &describe(&status))?;
            anyhow::ensure!(status.alarms.is_empty(), "the backups need attention");
            anyhow::ensure!(
                !*wait || status.unreachable.is_none(),
                "this machine cannot confirm that the target has the backup"
            );
            Ok(())
        }
        BackupCommand::Stop => print(
            &request(config, &BackupRequest::Stop)?,
            "Continuous backups are stopped. The target keeps what it has, and nothing deletes it any more.\n",
        ),
        BackupCommand::Unmute => {
            let status = request(config, &BackupRequest::Unmute)?;
            let next = status.plan.as_ref().filter(|_| status.paused).map(|plan| {
                format!(
                    "Backups are paused until you confirm their plan: `alphorn backup plan --to {}`.\n\
                     If the keys were replaced after the restored time, add `--keys DIR`.\n",
                    plan.target
                )
            });
            let text = "The server now sends notifications and connects to other systems.\n";
            print(&status, &(text.to_owned() + &next.unwrap_or_default()))
        }
        BackupCommand::Fetch { key, from } => fetch::fetch(config, output, key.as_deref(), from.as_deref()),
        BackupCommand::List(access) => list(output, access),
        BackupCommand::Rehearse { access, at, work_dir } => rehearse(output, access, *at, work_dir),
    }
}

fn start(config: &Config, output: Output, dir: Option<&Path>) -> anyhow::Result<()> {
    let target = dir.map(|dir| absolute(&dir.to_string_lossy())).transpose()?;
    let sheet: RecoverySheet = post(config, SHEET_PATH, &target)?;
    let file = std::path::absolute(SHEET_FILE)?;
    refuse_exposed(config, &sheet.target, &file)?;
    // The key is stored before anything is encrypted for it.
    write_secret(&file, &sheet.text)?;
    let status = request(config, &BackupRequest::Start(sheet.ticket));
    let status = status.inspect_err(|error| discard_if_refused(error, std::slice::from_ref(&file)))?;
    let mut result = serde_json::to_value(&status)?;
    result["recovery_sheet"] = serde_json::to_value(&file)?;
    output.print(&result, |_| {
        let warning = if status.plan.as_ref().is_some_and(|plan| plan.same_disk) { SAME_DISK } else { "" };
        format!(
            "Backups go to {}. The server rehearses a restore now, and then every day: see `alphorn backup status`.\n\
             {warning}Print the recovery sheet, and move the file off this machine. Nothing can be restored without it:\n  {}\n",
            sheet.target,
            file.display()
        )
    })
}

fn refuse_exposed(config: &Config, target: &str, keys: &Path) -> anyhow::Result<()> {
    let keys = std::path::absolute(keys)?;
    let is_exposed = keys.starts_with(std::path::absolute(&config.data_dir)?) || keys.starts_with(target);
    anyhow::ensure!(!is_exposed, "the keys must be neither in the data directory nor in the target");
    Ok(())
}

/// Deletes new keys if the server has certainly not used them.
fn discard_if_refused(error: &anyhow::Error, files: &[PathBuf]) {
    if error
        .downcast_ref::<ControlError>()
        .is_some_and(|error| error.errcode == ErrorCode::InvalidParam.as_str())
    {
        files.iter().for_each(|file| drop(std::fs::remove_file(file)));
    }
}

fn write_secret(path: &Path, text: &str) -> anyhow::Result<()> {
    anyhow::ensure!(
        !path.exists(),
        "{} exists, and older backups may need it: use another directory",
        path.display()
    );
    let file = std::fs::File::options().write(true).create_new(true).mode(0o600).open(path);
    let written = file.and_then(|mut file| file.write_all(text.as_bytes()).and_then(|()| file.sync_all()));
    written.with_context(|| format!("cannot write {}", path.display()))?;
    path.parent().map(archive::sync_folder).transpose().context("cannot flush the key to disk")?;
    Ok(())
}

/// Waits until the target has everything that was written so far.
fn wait_for(config: &Config) -> anyhow::Result<Status> {
    let written = wait_until_written(config)?;
    if written.alarms.contains(&Alarm::Stalled) {
        return Ok(written);
    }

    // If the target has lost something, the server begins again.
    let status = inspected(config, Depth::Thorough)?;
    if status.complete { Ok(status) } else { wait_until_written(config) }
}

fn wait_until_written(config: &Config) -> anyhow::Result<Status> {
    let mut status = request(config, &BackupRequest::Hurry)?;
    let (last_record, mut reported) = (status.last_record, Vec::new());
    while !(status.complete && status.records >= last_record || status.alarms.contains(&Alarm::Stalled)) {
        anyhow::ensure!(status.plan.is_some(), "there is no plan: run `alphorn backup start`");
        anyhow::ensure!(status.muted_restore_ms.is_none(), "a mute server makes no backups");
        if status.errors != reported {
            status.errors.iter().for_each(|error| eprintln!("still waiting: {error}"));
            reported = status.errors;
        }
        std::thread::sleep(POLL_INTERVAL);
        status = request(config, &BackupRequest::Status)?;
    }
    Ok(status)
}

fn plan(config: &Config, output: Output, options: &PlanOptions) -> anyhow::Result<()> {
    let current = request(config, &BackupRequest::Status)?.plan.map(|plan| plan.target);
    let target = options.to.as_deref().map(absolute).transpose()?.or_else(|| current.clone());
    let target = target.context("the first plan needs --to and --keys")?;
    let (mut keys, mut files) = (None, Vec::new());
    if let Some(dir) = &options.keys {
        refuse_exposed(config, &target, dir)?;
        let (new, key_files) = NewKeys::generate(&target, &SystemEntropy);
        // The keys are stored before anything is encrypted for them.
        (keys, files) = (Some(new), write_keys(dir, &key_files)?);
    }
    let PlanOptions { keep_days, snapshot_days, interval_seconds, new_chain, .. } = *options;
    let access = if options.to.is_some() { s3_access(&target)? } else { None };
    let new = PlanRequest {
        target: Some(target.clone()),
        access,
        keys,
        keep_days,
        snapshot_days,
        interval_seconds,
        new_chain,
    };
    let status = request(config, &BackupRequest::Plan(Box::new(new)));
    let status = status.inspect_err(|error| discard_if_refused(error, &files))?;
    let mut result = serde_json::to_value(&status)?;
    result["key_files"] = serde_json::to_value(&files)?;
    let previous = current.filter(|current| *current != target);
    let own_key = config.data_dir.join(own_rehearsal::KEY_FILE);
    let warning = own_key.exists().then(|| own_key_warning(&own_key, &target, !files.is_empty())).flatten();
    result["warning"] = serde_json::to_value(&warning)?;
    output.print(&result, |_| {
        describe_change(&status, &target, previous.as_deref(), &files) + &warning.unwrap_or_default()
    })
}

/// Says what to do if the server cannot rehearse with its key. That stays: it may be the last one for older backups.
fn own_key_warning(key: &Path, target: &str, has_new_keys: bool) -> Option<String> {
    if has_new_keys {
        return Some(format!(
            "warning: the server no longer rehearses restores itself, but its old key still opens earlier backups.\n\
             Make sure that you have their recovery sheet, then delete {}\n",
            key.display()
        ));
    }
    Target::is_bucket(target).then(|| {
        "warning: the server does not rehearse restores from a bucket itself. Let another machine run \
         `alphorn backup rehearse --key FILE` every night, with the rehearsal key or the recovery sheet.\n\
         Without a rehearsal in 48 hours, there is an alarm, and upgrades are refused.\n"
            .to_owned()
    })
}

fn describe_change(status: &Status, target: &str, previous: Option<&str>, key_files: &[PathBuf]) -> String {
    let mut text = format!("Backups go to {target}.\n");
    if !status.complete {
        text += "Nothing new can be restored until the snapshot is there: `alphorn backup status --wait` waits for it.\n";
    }
    if let [recovery, rehearsal] = key_files {
        text += &format!(
            "Only these keys open them. Move both off this machine:\n  {}  into a safe, with a copy elsewhere\n  {}  to \
             the machine that runs `alphorn backup rehearse` every night\nWithout a rehearsal in 48 hours, there is an alarm, and upgrades are refused.\n",
            recovery.display(),
            rehearsal.display()
        );
    } else if previous.is_some() {
        text += "The key files still name the previous target: change their line `# target:`.\n";
    }
    if let Some(previous) = previous {
        text +=
            &format!("Nothing deletes the backups in {previous} any more: do that when they have expired.\n");
    }
    text
}

fn write_keys(dir: &Path, [recovery, rehearsal]: &[KeyFile; 2]) -> anyhow::Result<Vec<PathBuf>> {
    let files = [
        (dir.join("recovery.key"), recovery.text("The recovery key for the backups of an Alphorn server")),
        (dir.join("rehearsal.key"), rehearsal.text("The rehearsal key for the backups of an Alphorn server")),
    ];
    for (path, _) in &files {
        anyhow::ensure!(
            !path.exists(),
            "{} exists, and older backups may need it: use another directory",
            path.display()
        );
    }
    if !dir.exists() {
        make_private_folder(dir)?;
    }
    for (path, text) in &files {
        write_secret(path, text)?;
    }
    Ok(files.into_iter().map(|(path, _)| path).collect())
}

fn describe(status: &Status) -> String {
    let time = |at: Option<u64>| at.map_or_else(|| "none".to_owned(), format_time);
    let mut lines = Vec::new();
    if let Some(at) = status.muted_restore_ms {
        lines.push((
            "mute",
            format!("restored to {}; check it, then run `alphorn backup resume`", format_time(at)),
        ));
    }
    if let Some(plan) = &status.plan {
        let lock = match (plan.object_lock, status.lock_verified) {
            (false, _) => "none: an attacker on this server can delete the backups",
            (true, None) => "not tested yet",
            (true, Some(true)) => "Object Lock; an attempt to delete a locked object failed, as it must",
            (true, Some(false)) => "the bucket claims Object Lock, but a locked object could be deleted",
        };
        let (interval, days, keep) =
            (plan.interval_seconds, counted(plan.snapshot_days, "day"), counted(plan.keep_days, "day"));
        let lag = format!("{} s behind the server", status.lag_ms / 1_000);
        lines.extend([
            (
                "target",
                plan.target.clone() + if plan.same_disk { ", on the same disk as the data" } else { "" },
            ),
            ("plan", format!("a segment every {interval} s, a snapshot every {days}, deleted after {keep}")),
            ("lock", lock.to_owned()),
            (
                "backup",
                match (status.complete, &status.unreachable) {
                    (_, Some(_)) => "not confirmed".to_owned(),
                    (true, None) => lag,
                    (false, None) => "not complete yet".to_owned(),
                },
            ),
            ("earliest", time(status.earliest_at_ms.map(|at| at + 999))),
            ("last snapshot", time(status.last_snapshot_at_ms)),
            ("last segment", time(status.last_segment_at_ms)),
        ]);
        let rehearsal = status.rehearsals.first().map(|last| {
            let result =
                last.problem.as_ref().map_or("passed".to_owned(), |problem| format!("failed: {problem}"));
            format!("{}, {} s, {result}", format_time(last.finished_at_ms), last.duration_ms.div_ceil(1_000))
        });
        lines.push(("last rehearsal", rehearsal.unwrap_or_else(|| "none".to_owned())));
        let restore_ms =
            status.rehearsals.iter().filter(|it| it.problem.is_none()).find_map(|it| it.restore_ms);
        lines.extend(
            restore_ms.map(|ms| {
                ("restore time", format!("about {} s, without uploaded files", ms.div_ceil(1_000)))
            }),
        );
    } else {
        lines.push(("plan", "none; `alphorn backup start` starts continuous backups".to_owned()));
    }
    lines.extend(status.file_restore.iter().map(|progress| ("files", progress.to_string())));
    let unreachable = status.unreachable.iter().filter(|_| status.errors.is_empty());
    lines.extend(status.errors.iter().chain(unreachable).map(|error| ("error", error.clone())));
    lines.extend(status.alarms.iter().map(|alarm| ("ALARM", alarm.title(Language::En).to_owned())));
    lines.iter().map(|(name, text)| format!("{name:<15} {text}\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_with_a_bucket_says_who_has_to_rehearse() {
        let warning = |target| own_key_warning(Path::new("rehearsal.key"), target, false);
        assert!(warning("https://s3.example.org/backups").unwrap().contains("alphorn backup rehearse"));
        assert_eq!(warning("/mnt/backups"), None);
    }
}
