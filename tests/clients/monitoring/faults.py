"""A real Prometheus with the unchanged rules watches a cluster and a single server, which then fail."""

import json
import os
import subprocess
import tempfile
import threading
import time
import urllib.parse
import urllib.request
from pathlib import Path

ALPHORN, NATS = os.environ["ALPHORN_BIN"], os.environ["ALPHORN_NATS_SERVER"]
MONITORING = Path("packaging/monitoring").resolve()
FOLDER = Path(tempfile.mkdtemp())
PASSWORD = "correct horse battery staple"


def start(name, *command):
    return subprocess.Popen(command, stdout=open(FOLDER / f"{name}.log", "a"), stderr=subprocess.STDOUT)


def request(port, path, body=None, token="", method=None):
    data = None if body is None else json.dumps(body).encode()
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    with urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{port}{path}", data, headers, method=method), timeout=8) as response:
        return response.read()


def wait_for(what, attempt, seconds=60):
    begin = time.monotonic()
    while time.monotonic() < begin + seconds:
        try:
            if result := attempt():
                print(f"ok - {what} ({time.monotonic() - begin:.0f} s)", flush=True)
                return result
        except OSError:
            pass
        time.sleep(1)
    raise SystemExit(f"not ok - {what}; see {FOLDER}; the alerts are {alerts()}")


def query(expression):
    return json.loads(request(9090, "/api/v1/query?" + urllib.parse.urlencode({"query": expression})))["data"]["result"]


def alerts(job=".*", state="firing"):
    return {one["metric"]["alertname"] for one in query(f'ALERTS{{job=~"{job}", alertstate=~"{state}"}}')}


def start_nats(number):
    routes = ", ".join(f'"nats://127.0.0.1:622{other}"' for other in (1, 2, 3))
    file = FOLDER / f"nats{number}.conf"
    file.write_text(f"""server_name: log{number}
listen: "127.0.0.1:422{number}"
max_payload: 8MB
jetstream {{ store_dir: "{FOLDER}/nats{number}", sync_interval: always }}
cluster {{ name: alphorn, listen: "127.0.0.1:622{number}", routes: [{routes}] }}
""")
    return start(f"nats{number}", NATS, "--config", file)


def alphorn(number):
    """Numbers 1 to 3 are the nodes of the cluster, and 4 is the single server."""
    servers = [f"nats://127.0.0.1:422{(number + step - 1) % 3 + 1}" for step in range(3)]
    cluster = f'[cluster]\nnats = {json.dumps(servers)}\nnode = {number}\nsecret = "{PASSWORD}"\n'
    file = FOLDER / f"alphorn{number}.toml"
    file.write_text(f"""server_name = "example.org"
data_dir = "{FOLDER}/disk{number}/data"
listeners = [{{ address = "127.0.0.1:800{number}", tls = false }}]
calls.enabled = false
limits.rate_limits = false
registration.mode = "open"
{cluster if number < 4 else ""}""")
    return ALPHORN, "--config", file


def keep_writing(port):
    """Sends two messages a second, whatever happens to the earlier ones."""
    account = {"username": "anna", "password": PASSWORD, "auth": {"type": "m.login.dummy"}}
    token = json.loads(request(port, "/_matrix/client/v3/register", account))["access_token"]
    room = json.loads(request(port, "/_matrix/client/v3/createRoom", {}, token))["room_id"]

    def send(number):
        try:
            path = f"/_matrix/client/v3/rooms/{room}/send/m.room.message/{number}"
            request(port, path, {"msgtype": "m.text", "body": "x" * 2000}, token, "PUT")
        except OSError:
            pass

    def run():
        while True:
            threading.Thread(target=send, args=[time.time_ns()], daemon=True).start()
            time.sleep(0.5)

    threading.Thread(target=run, daemon=True).start()


def start_prometheus():
    jobs = {"alphorn-cluster": [1, 2, 3], "alphorn-single": [4]}
    scrapes = [
        {"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:800{number}" for number in numbers]}]}
        for job, numbers in jobs.items()
    ]
    config = {"global": {"scrape_interval": "15s"}, "rule_files": [str(MONITORING / "alerts.yml")], "scrape_configs": scrapes}
    (FOLDER / "prometheus.yml").write_text(json.dumps(config))
    start("prometheus", "prometheus", f"--config.file={FOLDER}/prometheus.yml", f"--storage.tsdb.path={FOLDER}/series")


def check_dashboard():
    panels = json.loads((MONITORING / "dashboard.json").read_text())["panels"]
    fill = lambda panel: panel["targets"][0]["expr"].replace("$job", "alphorn-cluster").replace("$__rate_interval", "1m")
    empty = {panel["title"] for panel in panels if not query(fill(panel))}
    # This cluster has no backup, certificate, calls, other sites or alerts.
    expected = {"Age of the backup", "Certificate expires in", "Participants of calls", "Links to other sites"}
    return empty - {"Alerts that fire"} == expected


subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
(FOLDER / "disk4").mkdir()
subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", FOLDER / "disk4"], check=True)
nats = {number: start_nats(number) for number in (1, 2, 3)}
wait_for("the log is created", lambda: start("init", *alphorn(1), "cluster", "init").wait() == 0)
servers = {number: start(f"alphorn{number}", *alphorn(number), "serve") for number in (1, 2, 3, 4)}
wait_for("the servers are ready", lambda: all(request(8000 + number, "/ready") for number in servers))
keep_writing(8001)
keep_writing(8004)
start_prometheus()
wait_for("the queries of the dashboard have results", check_dashboard, 120)
wait_for("no alert fires while everything works", lambda: not alerts())

servers[3].kill()
nats[3].kill()
subprocess.run(["dd", "if=/dev/zero", f"of={FOLDER}/disk4/filling", "bs=1M"], capture_output=True, check=False)
wait_for("a full disk: AlphornStorageFull and AlphornNotWritable", lambda: alerts("alphorn-single") >= {"AlphornStorageFull", "AlphornNotWritable"}, 180)
(FOLDER / "disk4/filling").unlink()
wait_for("a killed machine: AlphornNodeDown", lambda: "AlphornNodeDown" in alerts("alphorn-cluster"), 180)
wait_for("with space, both alerts end", lambda: not alerts("alphorn-single") & {"AlphornStorageFull", "AlphornNotWritable"}, 90)
servers[4].kill()
wait_for("a killed single server: AlphornDown", lambda: "AlphornDown" in alerts("alphorn-single"), 180)
wait_for("the killed machine: AlphornReplicaMissing", lambda: "AlphornReplicaMissing" in alerts("alphorn-cluster"), 300)
wait_for("the cluster still counts as writable", lambda: not alerts("alphorn-cluster") & {"AlphornDown", "AlphornNotWritable"}, 1)

nats[2].kill()
wait_for("a lost majority: AlphornNotWritable", lambda: "AlphornNotWritable" in alerts("alphorn-cluster"), 180)
burns = 'ALERTS{alertname="AlphornBudgetBurnsFast", job="alphorn-cluster", objective="writes", alertstate="firing"}'
wait_for("failing writes: AlphornBudgetBurnsFast", lambda: query(burns), 240)
wait_for("the cluster still counts as readable", lambda: "AlphornDown" not in alerts("alphorn-cluster", ".*"), 1)
start_nats(2)
start_nats(3)
start("alphorn3", *alphorn(3), "serve")
faults = {"AlphornNotWritable", "AlphornNodeDown", "AlphornReplicaMissing"}
wait_for("after the repair, the alerts end", lambda: not alerts("alphorn-cluster", ".*") & faults, 180)
subprocess.run(["rm", "-rf", FOLDER], capture_output=True, check=False)
