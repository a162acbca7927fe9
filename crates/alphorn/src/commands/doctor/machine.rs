//! The machine: whether the server runs, its ports, clock and disk, and the age of the last backup.

use std::net::SocketAddr;
use std::process::Command;

use alphorn_model::{Clock as _, SystemClock};

use super::Finding;
use crate::config::Config;
use crate::data_dir::{LAST_BACKUP, read_text};
use crate::{http_server, os};

const DAY_MS: u64 = 24 * 60 * 60 * 1000;
const BACKUP_DAYS_MAX: u64 = 2;
const FREE_BYTES_MIN: u64 = 2 << 30;
const GIB: f64 = (1 << 30) as f64;

pub(super) fn server(running: bool) -> Finding {
    if running {
        return Finding::good("server", "it is running");
    }
    Finding::problem("server", "it is not running", "run `systemctl start alphorn`, or `alphorn serve`")
}

/// Checks whether somebody listens on the configured ports, or whether a stopped server could.
pub(super) async fn ports(config: &Config, running: bool) -> Vec<Finding> {
    let mut findings = Vec::new();
    for listener in &config.listeners {
        let Ok(address) = listener.address.parse::<SocketAddr>() else { continue };
        if address.port() == 0 {
            continue;
        }
        let free = http_server::bind(address).await;
        findings.push(match (free, running) {
            (Ok(_), true) => {
                let remedy = "restart it, so that it uses the current configuration; if it runs with --listen, use `listeners` instead";
                Finding::problem("port", format!("the server does not listen on {address}"), remedy)
            }
            (Err(error), false) => {
                let remedy = "stop the other program, or change `listeners`";
                Finding::problem("port", format!("cannot listen on {address}: {error}"), remedy)
            }
            _ => Finding::good("port", address.to_string()),
        });
    }
    findings
}

/// Asks systemd whether the clock is synchronised. Other systems do not say.
pub(super) fn clock() -> Finding {
    let asked = Command::new("timedatectl").args(["show", "--property=NTPSynchronized", "--value"]).output();
    match String::from_utf8_lossy(&asked.map(|output| output.stdout).unwrap_or_default()).trim() {
        "yes" => Finding::good("clock", "it is synchronised"),
        "no" => {
            let found =
                "it is not synchronised, so messages could get wrong times and certificates seem invalid";
            let remedy =
                "install systemd-timesyncd or chrony, and name a time server that this machine reaches";
            Finding::warning("clock", found, remedy)
        }
        _ => Finding::warning(
            "clock",
            "systemd does not say whether it is synchronised",
            "check that the host uses a time server",
        ),
    }
}

pub(super) fn disk(config: &Config) -> Option<Finding> {
    let (free, total) = os::disk_space(&config.data_dir)?;
    let found = format!("{:.1} of {:.1} GiB are free", free as f64 / GIB, total as f64 / GIB);
    if free < FREE_BYTES_MIN {
        let remedy = "without space, the server refuses messages; enlarge the disk, or delete old files";
        return Some(Finding::problem("disk", found, remedy));
    }
    if free < total / 10 {
        return Some(Finding::warning("disk", found, "plan a larger disk"));
    }
    Some(Finding::good("disk", found))
}

pub(super) fn backup(config: &Config) -> Option<Finding> {
    let remedy = "start continuous backups: `alphorn backup plan --to TARGET --keys DIR`";
    let noted = read_text(&config.data_dir.join(LAST_BACKUP)).ok()?;
    let Some(made_at_ms) = noted.and_then(|text| text.trim().parse::<u64>().ok()) else {
        return Some(Finding::warning("backup", "there is no backup yet", remedy));
    };
    let days = SystemClock.now_ms().saturating_sub(made_at_ms) / DAY_MS;
    if days > BACKUP_DAYS_MAX {
        return Some(Finding::warning("backup", format!("the last one was made {days} days ago"), remedy));
    }
    Some(Finding::good("backup", "the last one is recent"))
}
