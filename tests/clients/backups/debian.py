"""The runbook and the unit of rehearsals, on a Debian system with systemd."""

import re
import shutil

from testbed.debian import ROOT, build_packages, site
from testbed.report import passed
from testbed.waiting import until
from harness import format_time, now_ms


def follow_runbook(machine):
    machine.set_server_name()
    machine.install("this")
    # Credentials of units need this, and systemd does it by itself only outside of containers.
    machine.run("mount --make-rshared /")
    machine.run("install --directory --owner alphorn /mnt/alphorn-backup && systemctl restart alphorn")
    add = lambda name: machine.run(f"echo anna-in-the-alps | alphorn user add {name} --password-stdin")
    time = ""
    runbook = "".join((ROOT / "docs/operate" / page).read_text() for page in ("backup-keys.md", "restore.md"))
    for block in re.findall(r"```sh\n(.*?)```", runbook, re.DOTALL):
        if "alphorn restore" in block:
            machine.run("cp ~/backup-keys/rehearsal.key /etc/alphorn && cp alphorn-rehearsal.timer /lib/systemd/system")
            machine.run("systemctl enable --now alphorn-rehearsal.timer && systemctl start alphorn-rehearsal")
            results = lambda: [one.get("problem") for one in machine.json("backup status")["rehearsals"]]
            until("two results", lambda: results() == [None, None], pause=1)
            passed("the unit of the package rehearses as a user of its own")
            machine.run("rm /etc/alphorn/rehearsal.key && ! systemctl start alphorn-rehearsal")
            until("the alarm", lambda: "rehearsal_failed" in machine.attempt("alphorn backup status --json")[1], pause=1)
            machine.run("cp ~/backup-keys/rehearsal.key /etc/alphorn && systemctl start alphorn-rehearsal")
            until("the end of the alarm", lambda: machine.attempt("alphorn backup status")[0], pause=1)
            passed("without its key, the unit fails and the server raises the alarm")
            add("before")
            time = format_time(now_ms())
            add("after")
            machine.run("alphorn backup status --wait")
        print(machine.run(block.replace("2027-01-14T09:30:00+01:00", time)), end="")
    users = machine.run("alphorn user list")
    assert "@before" in users and "@after" not in users
    passed("root executes the runbook with systemd, exactly as it is written")


def debian(folder):
    build_packages(folder)
    with site(folder, 1) as [machine]:
        shutil.copy(ROOT / "packaging/alphorn-rehearsal.timer", folder / "machine1/srv")
        follow_runbook(machine)
