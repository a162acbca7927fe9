//! `alphorn demo` from the Debian package, run by a user without rights, next to a real server.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde::Deserialize;

use super::machine::Machine;
use super::package::Package;
use super::{Conversation, step};

/// Returns when the demo has printed its address, and shows its log if it ends or hangs before that.
const START: &str = "\
systemd-run --quiet --unit demo --uid nobody --property KillMode=mixed --property StandardOutput=file:$PWD/demo.json \\
    --property StandardError=file:$PWD/demo.log alphorn demo --json
timeout 600 sh -ec 'until test -s demo.json; do systemctl --quiet is-active demo; sleep 1; done' || { cat demo.log; exit 1; }
cat demo.json";

#[derive(Deserialize)]
struct Demo {
    url: String,
    folder: String,
}

pub(super) fn test(machine: &Machine, package: &Path) -> Result<()> {
    Package::Debian.install(machine, package, Some("example.org"))?;
    let people = Conversation::begin(machine)?;

    step("it starts three nodes with the package's NATS server, and serves the web client");
    let printed = machine.run(START)?;
    let Demo { url, folder } =
        serde_json::from_str(&printed).with_context(|| format!("it printed {printed:?}"))?;
    let log = machine.run("cat demo.log")?;
    ensure!(log.contains("three nodes") && !log.contains("one server"), "it says:\n{log}");
    machine.run(&format!(
        "curl --silent --show-error --fail {url}/ {url}/_matrix/client/versions --fail-early"
    ))?;

    step("it deletes its folder at the end, and the real server still has its data");
    machine.run(&format!("test -d {folder} && systemctl stop demo && test ! -e {folder}"))?;
    people.check()
}
