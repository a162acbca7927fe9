//! Continuous backups, and whether the server is still mute after a restore.

use alphorn_config::Config;
use alphorn_host::doctor::Announcement;
use alphorn_host::doctor::{Finding, machine};
use alphorn_host::show::readable_time;
use alphorn_model::alert::Language;

use crate::cli::continuous::inspected;
use crate::inspection::Depth;
use crate::{Alarm, Status, Target};

const CHECK: &str = "backup";

/// Returns the findings of `alphorn doctor`.
pub fn check(config: &Config) -> Vec<Finding> {
    // Only the running server knows of continuous backups.
    let Ok(status) = inspected(config, Depth::Quick) else { return Vec::new() };
    if let Some(at) = status.muted_restore_ms {
        let found = format!("the server was restored to {}, and notifies nobody", readable_time(at));
        return vec![
            Finding::problem("restore", found, "check the server, then run `alphorn backup resume`")
                .with_runbook("operate/runbooks/phones-are-silent.md#alphornmuted"),
        ];
    }
    let Some(plan) = &status.plan else { return machine::last_copy(config).into_iter().collect() };
    let mut findings = Vec::new();
    for alarm in &status.alarms {
        let remedy = match alarm {
            Alarm::Stalled => "check that the target is reachable and has space: see `alphorn backup status`",
            Alarm::RehearsalFailed => {
                "`alphorn backup status` says why; see docs/operate/runbooks/backups-fail.md"
            }
            Alarm::RehearsalOverdue => {
                "check alphorn-rehearsal.timer on the rehearsal machine, or the log of a server that rehearses itself"
            }
            Alarm::LockBroken => "use an S3 server that enforces Object Lock in compliance mode",
            Alarm::ObjectsMissing => {
                "find out what deleted them; the server writes a new backup, which has to be rehearsed"
            }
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
    findings.extend(unreachable(&status).filter(|_| status.errors.is_empty()));
    if findings.is_empty() {
        findings.push(
            rehearsal(config, &status, &plan.target)
                .with_runbook("operate/runbooks/backups-fail.md#alphornrehearsalmissing"),
        );
    }
    if !plan.object_lock {
        let found = "anybody who controls this server can delete the backups, as ransomware does";
        let remedy =
            "use a bucket with Object Lock, or accept this gap if the target's own machine keeps snapshots";
        findings.push(
            Finding::warning(CHECK, found, remedy)
                .about("deletable")
                .with_runbook("operate/protect-backups.md"),
        );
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

/// Returns a problem if the target lacks a part of the backup now, or cannot be reached.
pub fn check_target(config: &Config) -> Option<Finding> {
    let status = inspected(config, Depth::Quick).ok()?;
    let remedy = "wait for `alphorn backup status --wait`, and rehearse";
    let missing = Finding::problem(CHECK, Alarm::ObjectsMissing.title(Language::En), remedy);

    status.alarms.contains(&Alarm::ObjectsMissing).then_some(missing).or_else(|| unreachable(&status))
}

fn unreachable(status: &Status) -> Option<Finding> {
    let (why, plan) = status.unreachable.as_ref().zip(status.plan.as_ref())?;
    let found = format!("this machine cannot reach the backups in {}: {why}", plan.target);
    let remedy = match Target::is_bucket(&plan.target) {
        true => "check the S3 server, and the way to it",
        false => "mount the same share there on every machine, and restart the server",
    };

    Some(Finding::problem(CHECK, found, remedy))
}

fn rehearsal(config: &Config, status: &Status, target: &str) -> Finding {
    let Some(at) = status.last_success_at_ms.filter(|_| !status.last_success_outdated) else {
        let found = match status.last_success_outdated {
            true => "no restore was rehearsed since the backup began again",
            false => "no restore was rehearsed yet",
        };
        let remedy = match config.data_dir.join(crate::own_rehearsal::KEY_FILE).exists()
            && !status.last_success_outdated
        {
            true => "wait: the server rehearses when the first backup is complete",
            false => "run `alphorn backup rehearse` on another machine, unless the server rehearses itself",
        };
        return Finding::warning(CHECK, found, remedy);
    };

    let restore_ms = status.rehearsals.iter().filter(|it| it.problem.is_none()).find_map(|it| it.restore_ms);
    let duration = restore_ms.map(|ms| format!("; restoring the database took {} s", ms.div_ceil(1_000)));
    Finding::good(
        CHECK,
        format!(
            "continuous, to {target}; rehearsed at {}{}",
            readable_time(at),
            duration.unwrap_or_default()
        ),
    )
}
