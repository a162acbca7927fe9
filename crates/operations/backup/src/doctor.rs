//! Continuous backups, and whether the server is still mute after a restore.

use std::sync::atomic::{AtomicBool, Ordering};
use std::{path::Path, sync::mpsc, thread, time::Duration};

use alphorn_config::Config;
use alphorn_config::time::format_time;
use alphorn_host::doctor::Announcement;
use alphorn_host::doctor::{Finding, machine};
use alphorn_model::alert::Language;

use crate::Alarm;
use crate::cli::continuous::request;
use crate::start::BackupRequest;
use crate::target::{MARKER, Target};

const CHECK: &str = "backup";
/// A network share whose server is down can block indefinitely.
const SHARE_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the findings of `alphorn doctor`.
pub fn check(config: &Config) -> Vec<Finding> {
    // Only the running server knows of continuous backups.
    let Ok(status) = request(config, &BackupRequest::Status) else { return Vec::new() };
    if let Some(at) = status.muted_restore_ms {
        let found = format!("the server was restored to {}, and notifies nobody", format_time(at));
        return vec![Finding::problem(
            "restore",
            found,
            "check the server, then run `alphorn backup resume`",
        )];
    }
    let Some(plan) = &status.plan else { return machine::last_copy(config).into_iter().collect() };
    let mut findings = Vec::new();
    for alarm in &status.alarms {
        let remedy = match alarm {
            Alarm::Stalled => "check that the target is reachable and has space: see `alphorn backup status`",
            Alarm::RehearsalFailed => "`alphorn backup status` says why; see docs/backups.md",
            Alarm::RehearsalOverdue => {
                "check alphorn-rehearsal.timer on the rehearsal machine, or the log of a server that rehearses itself"
            }
            Alarm::LockBroken => "use an S3 server that enforces Object Lock in compliance mode",
        };
        findings.push(
            Finding::problem(CHECK, alarm.title(Language::En), remedy)
                .about(format_args!("{alarm:?}"))
                .announced(Announcement::EndOnly),
        );
    }
    for error in &status.errors {
        let finding = Finding::fault(CHECK, error, "the server retries by itself once the cause is removed");
        findings.push(finding.announced(Announcement::Nobody));
    }
    // Another node may be writing the backups, and this one must be able to take over.
    if status.errors.is_empty() && !Target::is_bucket(&plan.target) && !is_mounted(&plan.target) {
        findings.push(Finding::problem(
            CHECK,
            format!("this machine cannot reach the backups in {}", plan.target),
            "mount the same share there on every machine, and restart the server",
        ));
    }
    if findings.is_empty() {
        let restore_ms =
            status.rehearsals.iter().filter(|it| it.problem.is_none()).find_map(|it| it.restore_ms);
        let duration = restore_ms
            .map(|ms| format!("; restoring the database took {} s", ms.div_ceil(1_000)))
            .unwrap_or_default();
        findings.push(match status.last_success_at_ms {
            Some(at) => Finding::good(
                CHECK,
                format!("continuous, to {}; rehearsed at {}{duration}", plan.target, format_time(at)),
            ),
            None if config.data_dir.join(crate::own_rehearsal::KEY_FILE).exists() => Finding::warning(
                CHECK,
                "no restore was rehearsed yet",
                "wait: the server rehearses when the first backup is complete",
            ),
            None => Finding::warning(
                CHECK,
                "no restore was rehearsed yet",
                "run `alphorn backup rehearse` on another machine",
            ),
        });
    }
    if plan.same_disk {
        let remedy = "move it to another machine: `alphorn backup plan --to DIR`";
        findings.push(Finding::note(
            CHECK,
            "it is on the same disk as the data, and is lost with it",
            remedy,
        ));
    }
    findings
}

/// A folder that only the server's user may read counts as mounted.
fn is_mounted(folder: &str) -> bool {
    // A share that hangs keeps one thread, however often it is checked.
    static IS_WAITING: AtomicBool = AtomicBool::new(false);
    if IS_WAITING.swap(true, Ordering::Relaxed) {
        return false;
    }
    let (marker, (sender, receiver)) = (Path::new(folder).join(MARKER), mpsc::channel());
    thread::spawn(move || {
        let exists = marker.try_exists().unwrap_or(true);
        IS_WAITING.store(false, Ordering::Relaxed);
        sender.send(exists)
    });
    receiver.recv_timeout(SHARE_TIMEOUT).unwrap_or(false)
}
