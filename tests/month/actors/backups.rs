//! The operator starts continuous backups to a folder.

use std::path::PathBuf;

use rand::rngs::StdRng;

use crate::calendar::Time;
use crate::hospital::run;
use crate::month::Month;

/// Shorter than the default, so that backups are deleted within the month.
const KEEP_DAYS: u64 = 14;

pub(crate) struct BackupPlan {
    pub(crate) target: PathBuf,
    pub(crate) recovery_sheet: PathBuf,
    pub(crate) keep_days: u64,
    pub(crate) started_at: Time,
}

pub(crate) fn plan(month: &mut Month, _: &mut StdRng) {
    month.at_first(start);
}

async fn start(month: &mut Month) {
    let hospital = &month.hospital;
    let target = hospital.path("backups");
    std::fs::create_dir(&target).unwrap();

    // The command writes the recovery sheet to the current directory.
    let previous = std::env::current_dir().unwrap();
    std::env::set_current_dir(hospital.path("")).unwrap();
    run(&hospital.server, &["backup", "start", target.to_str().unwrap()]).await;
    std::env::set_current_dir(previous).unwrap();
    hospital.run(&format!("backup plan --keep-days {KEEP_DAYS}")).await;

    let recovery_sheet = hospital.path("alphorn-recovery.txt");
    month.history.add(BackupPlan {
        target,
        recovery_sheet,
        keep_days: KEEP_DAYS,
        started_at: hospital.now(),
    });
}
