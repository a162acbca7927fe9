"""People, alerts and boards."""

import time

from testbed import processes
from testbed.building import Device
from testbed.client import ALERTS


def spawn(folder, name, command, **options):
    return processes.spawn(command, folder / f"{name}.log", **{"cwd": folder} | options)


def hire(machine, name, extension=None):
    machine.run(f"user add {name} --password-stdin")
    return Device(machine).log_in(name).set_profile(extension=extension)


def plan(title, **further):
    step = {"audience": [{"kind": "everybody"}], "voice": True, "wait_seconds": 3600}
    return {"severity": "critical", "title": title, "answers": ["Coming", "Cannot come"], "lifetime_seconds": 7200, "steps": [step], **further}


def alert(admin, title, **further):
    return f"{ALERTS}/" + admin.call("POST", ALERTS, {"transaction_id": title, "plan": plan(title, **further)})["id"]


def answers(admin, path):
    return {one["person"]["name"]: one["answer"]["choice"] for one in admin.call("GET", f"{path}/recipients")["recipients"] if one["answer"]}


def connect(admin, address, **settings):
    """Returns why the phone system does not work."""
    return admin.call("PUT", f"{ALERTS}/phone_system", {"address": address, "user": "4999", "password": "", "extensions": ["4000-4998"], **settings})["error"]


def add_place(admin, name, **further):
    path = f"{ALERTS}/places/p{time.time_ns()}"
    admin.call("PUT", path, {"name": name, **further})
    return admin.call("POST", f"{path}/link", {})["key"]
