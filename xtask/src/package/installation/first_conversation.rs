//! From `apt install` to an encrypted conversation in two browsers on another machine, without a second command.

use std::path::Path;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};

use super::machine::Machine;
use super::network::Bridge;
use super::step;
use crate::checkout::Checkout;

/// Runs the test with the package on a copy of `system`. Needs Chromium and the packages of the web client.
pub(super) fn test(checkout: &Checkout, system: &Path, package: &Path) -> Result<()> {
    let (bridge, server, workstation) = (Bridge::create()?, Machine::boot(system)?, Machine::boot(system)?);
    bridge.connect(&server, 1)?;
    bridge.connect(&workstation, 2)?;
    server.copy(package, "alphorn.deb")?;

    step("an administrator installs it, opens the printed address, invites a colleague and sends a message");
    let started = Instant::now();
    let output = server.run("apt install --yes ./alphorn.deb")?;
    let url = output.split_whitespace().find(|word| word.starts_with("https://") && word.contains('#'));
    let url = url.with_context(|| format!("the installation printed no address:\n{output}"))?;
    let mut browser = checkout.command("nsenter");
    browser.args(["--net", "--target", &workstation.process().to_string()]);
    let status = browser.args(["node", "web/e2e/firstConversation.mjs", url]).status()?;
    ensure!(status.success(), "the browsers failed ({status})");
    step(&format!("{} s at the pace of a person", started.elapsed().as_secs()));
    Ok(())
}
