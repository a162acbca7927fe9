//! The machine: whether the server runs, its clock, disk and proxy, and the age of the last backup.

use std::process::Command;
use std::time::Duration;

use alphorn_config::{Config, outgoing};
use alphorn_model::{Clock as _, DAY_MS, SystemClock};
use alphorn_store::progress::TaskProgress;

use crate::data_dir::{LAST_BACKUP, read_text};
use crate::doctor::Finding;
use crate::os;

const PROXY_TIMEOUT: Duration = Duration::from_secs(5);
const BACKUP_DAYS_MAX: u64 = 2;
const FREE_BYTES_MIN: u64 = 2 << 30;
const GIB: f64 = (1 << 30) as f64;

/// Checks whether the proxy for outgoing requests accepts connections.
pub async fn egress_proxy(config: &Config) -> Option<Finding> {
    const CHECK: &str = "egress";
    let proxy = outgoing::proxy(config, &[]).ok()??;
    let remedy = "check `egress.proxy`: no HTTP request leaves without it";
    Some(match tokio::time::timeout(PROXY_TIMEOUT, proxy.connect()).await {
        Ok(Ok(_)) => Finding::good(CHECK, "the proxy accepts connections"),
        Ok(Err(error)) => Finding::problem(CHECK, error.to_string(), remedy),
        Err(_) => Finding::problem(CHECK, "the proxy does not respond", remedy),
    })
}

/// Says whether the server runs.
pub fn server(running: bool, data_dir: &std::path::Path) -> Finding {
    if running {
        return Finding::good("server", "it is running");
    }
    if let Some(progress) = TaskProgress::read(data_dir) {
        return Finding::problem(
            "server",
            format!("it is not ready yet, but {progress}"),
            "wait: a restart would begin that again",
        );
    }
    Finding::problem("server", "it is not running", "run `systemctl start alphorn`, or `alphorn serve`")
}

/// Asks systemd whether the clock is synchronised. Other systems do not say.
pub fn clock() -> Finding {
    // With the socket, it would report its own exit to systemd in the server's name.
    let asked = Command::new("timedatectl")
        .env_remove("NOTIFY_SOCKET")
        .args(["show", "--property=NTPSynchronized", "--value"])
        .output();
    match String::from_utf8_lossy(&asked.map(|output| output.stdout).unwrap_or_default()).trim() {
        "yes" => Finding::good("clock", "it is synchronised"),
        "no" => {
            let found =
                "it is not synchronised, so messages could get wrong times and certificates seem invalid";
            let remedy =
                "install systemd-timesyncd or chrony, and name a time server that this machine reaches";
            Finding::warning("clock", found, remedy)
        }
        _ => Finding::note(
            "clock",
            "systemd does not say whether it is synchronised",
            "check that the host uses a time server",
        ),
    }
}

/// Checks the free space of the data directory.
pub fn disk(config: &Config) -> Option<Finding> {
    let (free, total) = os::disk_space(&config.data_dir)?;
    let found = format!("{:.1} of {:.1} GiB are free", free as f64 / GIB, total as f64 / GIB);
    if free < FREE_BYTES_MIN {
        let remedy = "without space, the server refuses messages; enlarge the disk, or delete old files";
        return Some(Finding::problem("disk", found, remedy));
    }
    if free < total / 10 + config.limits.disk_reserve_bytes.min(total / 10) {
        return Some(Finding::warning("disk", found, "plan a larger disk: uploads are refused first"));
    }
    Some(Finding::good("disk", found))
}

/// Checks the age of the last single copy of the data directory.
pub fn last_copy(config: &Config) -> Option<Finding> {
    let remedy = "start continuous backups: `alphorn backup start`";
    let noted = read_text(&config.data_dir.join(LAST_BACKUP)).ok()?;
    let Some(made_at_ms) = noted.and_then(|text| text.trim().parse::<u64>().ok()) else {
        return Some(Finding::warning("backup", "there is no backup yet", remedy));
    };
    let days = SystemClock.now_ms().saturating_sub(made_at_ms) / DAY_MS;
    if days > BACKUP_DAYS_MAX {
        return Some(Finding::warning("backup", format!("the last one was made {days} days ago"), remedy));
    }
    Some(Finding::warning(
        "backup",
        "the last one is recent, but it is a single copy that nobody rehearses",
        remedy,
    ))
}
