//! The three commands of docs/install/cluster.md on three systems with their own addresses, the loss of a machine, its
//! replacement, and a standby site.

use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use super::machine::{Machine, wait_for};
use super::network::{Bridge, address};
use super::package::Package;
use super::{Conversation, SERVER, step};

const COPY_MAX: Duration = Duration::from_secs(120);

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

/// Sends messages before, during and after an event. Each must arrive on the other machine once and in order.
fn talk_during(
    people: &Conversation<'_>,
    other: &Machine,
    event: impl FnOnce() -> Result<()> + Send,
) -> Result<()> {
    let room = people.reader.create_room("@ben:example.org")?;
    let mut sent = Vec::new();
    let mut send = || {
        let message = sent.len().to_string();
        wait_for("an acknowledgement", || people.reader.send(&room, &message))?;
        sent.push(message);
        thread::sleep(Duration::from_millis(300));
        anyhow::Ok(())
    };
    send()?;
    thread::scope(|scope| {
        let event = scope.spawn(event);
        while !event.is_finished() {
            send()?;
        }
        event.join().ok().context("the event panicked")?
    })?;
    (0..10).try_for_each(|_| send())?;
    wait_for("the messages", || {
        let received = people.reader.on(other).messages(&room)?;
        ensure!(received == sent, "{} were sent, and these arrived: {received:?}", sent.len());
        Ok(())
    })
}

/// Makes the certificates look old, and waits until each NATS server has loaded a new one.
fn renew_certificates(machines: &[&Machine]) -> Result<()> {
    const FILE: &str = "/var/lib/alphorn/cluster/server.pem";
    for machine in machines {
        machine.run(&format!("cp {FILE} old.pem && touch --date '300 days ago' {FILE}"))?;
    }
    let check = format!(
        "! cmp {FILE} old.pem && journalctl --unit alphorn-log | grep 'Reloaded server configuration'"
    );
    machines.iter().try_for_each(|machine| wait_for("a new certificate", || machine.run(&check)).map(drop))
}

fn upgrade(machine: &Machine) -> Result<()> {
    step("an upgrade restarts a node and its log server in their turn");
    let before = machine.run("systemctl show --property MainPID alphorn-log")?;
    machine.run("apt-get install --yes --reinstall ./package.deb")?;
    wait_for("the end of the turn", || machine.run("! systemctl --quiet is-active alphorn-upgrade"))?;
    machine.run("! systemctl --quiet is-failed alphorn-upgrade")?;
    ensure!(
        machine.run("systemctl show --property MainPID alphorn-log")? != before,
        "the log server was not restarted"
    );
    Ok(())
}

/// Runs the test with the package on copies of `system`.
pub(super) fn test(system: &Path, package: Package, file: &Path) -> Result<()> {
    let bridge = Bridge::create()?;
    let install = |number: u8, name: Option<&str>| -> Result<Machine> {
        let machine = Machine::boot(system)?;
        bridge.connect(&machine, number)?;
        package.install(&machine, file, name)?;
        Ok(machine)
    };
    step("a server with people becomes the first machine of a cluster");
    let first = install(1, Some("example.org"))?;
    let people = Conversation::begin(&first)?;
    let created: Value = serde_json::from_str(&package.change_cluster(&first, "create")?)?;
    people.check()?;

    step("two new machines join, and then any one can fail");
    let enter = |number: u8, token: &str| -> Result<Machine> {
        let machine = install(number, None)?;
        package.change_cluster(&machine, &format!("join {} --token {token}", address(1)))?;
        Ok(machine)
    };
    let join = |number: u8, token: &str| -> Result<Machine> {
        let machine = enter(number, token)?;
        people.check_on(&machine)?;
        Ok(machine)
    };
    let second = join(2, text(&created, "/tokens/0")?)?;
    let third = join(3, text(&created, "/tokens/1")?)?;
    wait_until_complete(&third)?;
    second.run("alphorn doctor >findings || true; grep --quiet 'good *cluster' findings")?;

    if package == Package::Debian {
        upgrade(&second)?;
        people.check_on(&second)?;
        step("old certificates of the log servers are renewed while people talk");
        talk_during(&people, &second, || renew_certificates(&[&first, &second, &third]))?;
    }

    step("a machine loses power while people talk");
    talk_during(&people, &second, || {
        drop(third);
        Ok(())
    })?;

    step("a new machine replaces it");
    let replaced = json(&first, "cluster replace 3")?;
    let fourth = join(4, text(&replaced, "/token")?)?;
    wait_until_complete(&fourth)?;
    people.check_on(&fourth)?;

    step("a standby site joins with a token, and takes over");
    let standby = enter(5, text(&json(&first, "cluster token --standby seeburg")?, "/token")?)?;
    wait_for("the standby site", || standby.run(&format!("curl --silent --fail {SERVER}/readable")))?;
    standby.run("alphorn cluster promote")?;
    people.check_on(&standby)
}
