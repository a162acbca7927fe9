//! The three commands of docs/cluster.md on three systems with their own addresses, the loss of a machine, and its
//! replacement.

use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::machine::Machine;
use super::network::{Bridge, address};
use super::{Conversation, step};

const COPY_MAX: Duration = Duration::from_secs(120);

/// Starts a system with the installed package.
fn install(system: &Path, package: &Path, bridge: &Bridge, number: u8, name: &str) -> Result<Machine> {
    let machine = Machine::boot(system)?;
    bridge.connect(&machine, number)?;
    machine.copy(package, "alphorn.deb")?;
    machine.run(&format!(
        "echo 'alphorn alphorn/server-name string {name}' | debconf-set-selections && apt-get install --yes ./alphorn.deb"
    ))?;
    Ok(machine)
}

fn json(machine: &Machine, command: &str) -> Result<Value> {
    let printed = machine.run(&format!("alphorn --json {command}"))?;
    serde_json::from_str(&printed).with_context(|| format!("alphorn {command} printed {printed:?}"))
}

fn text<'a>(value: &'a Value, path: &str) -> Result<&'a str> {
    let found = value.pointer(path).and_then(Value::as_str);
    found.with_context(|| format!("expected {path} in {value}"))
}

fn wait_until_complete(machine: &Machine) -> Result<()> {
    let end = Instant::now() + COPY_MAX;
    loop {
        let status = json(machine, "cluster status")?;
        if status["any_machine_can_fail"] == true {
            return Ok(());
        }
        ensure!(Instant::now() < end, "the log was not copied in time: {status}");
        thread::sleep(Duration::from_secs(1));
    }
}

/// Runs the test with the package on copies of `system`.
pub(super) fn test(system: &Path, package: &Path) -> Result<()> {
    let bridge = Bridge::create()?;
    step("a server with people becomes the first machine of a cluster");
    let first = install(system, package, &bridge, 1, "example.org")?;
    let people = Conversation::begin(&first)?;
    let created = json(&first, &format!("cluster create --address {}", address(1)))?;
    people.check()?;

    step("two new machines join, and then any one can fail");
    let join = |number: u8, token: &str| -> Result<Machine> {
        let machine = install(system, package, &bridge, number, "")?;
        machine.run(&format!("alphorn cluster join {} --token {token}", address(1)))?;
        people.check_on(&machine)?;
        Ok(machine)
    };
    let second = join(2, text(&created, "/tokens/0")?)?;
    let third = join(3, text(&created, "/tokens/1")?)?;
    wait_until_complete(&third)?;
    second.run("alphorn doctor >findings || true; grep --quiet 'good *cluster' findings")?;

    step("the log continues while a node is upgraded");
    let before = second.run("systemctl show --property MainPID alphorn-log")?;
    second.run("apt-get install --yes --reinstall ./alphorn.deb")?;
    ensure!(
        second.run("systemctl show --property MainPID alphorn-log")? == before,
        "the log server was restarted"
    );
    people.check_on(&second)?;

    step("a machine without power is replaced by a new one");
    drop(third);
    people.check_on(&second)?;
    let replaced = json(&first, "cluster replace 3")?;
    let fourth = join(4, text(&replaced, "/token")?)?;
    wait_until_complete(&fourth)?;
    people.check_on(&fourth)
}
