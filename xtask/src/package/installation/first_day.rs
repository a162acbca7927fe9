//! From the installation to a message, a call and an alert in two browsers on another machine.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::machine::Machine;
use super::network::{Bridge, address};
use super::package::Package;
use super::step;
use crate::checkout::Checkout;

/// Runs the test with the package on a copy of `system`. Needs Chromium and the packages of the web client.
pub(super) fn test(checkout: &Checkout, system: &Path, package: Package, file: &Path) -> Result<()> {
    let (bridge, server, workstation) = (Bridge::create()?, Machine::boot(system)?, Machine::boot(system)?);
    bridge.connect(&server, 1)?;
    bridge.connect(&workstation, 2)?;

    step("an administrator opens the printed address, invites a colleague, writes, calls and sends an alert");
    let output = package.install(&server, file, None)?;
    let url = output
        .split_whitespace()
        .find(|word| word.starts_with("https://") && word.contains('#') && word.contains(&address(1)));
    let url = url.with_context(|| format!("the installation printed no address:\n{output}"))?;
    let mut browser = checkout.command("nsenter");
    browser.args(["--net", "--target", &workstation.process().to_string()]);
    let status = browser.args(["node", "web/e2e/firstDay.mjs", url]).status()?;
    ensure!(status.success(), "the browsers failed ({status})");
    Ok(())
}
