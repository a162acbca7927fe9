"""A real Prometheus with the unchanged rules watches a cluster and a single server, which then fail."""

import json
import shutil
import tempfile
import time
import urllib.parse
from pathlib import Path

from testbed.client import CLIENT, NOT_YET, Client
from testbed.processes import attempt, run, spawn
from testbed.report import passed
from testbed.servers import Nats, Server
from testbed.waiting import Failure, background, until

MONITORING = Path("packaging/monitoring").resolve()
FOLDER = Path(tempfile.mkdtemp())
PROMETHEUS = Client("http://127.0.0.1:9090")
REQUEST_S = 8


def wait_for(what, probe, seconds=60):
    begin = time.monotonic()
    try:
        until(what, probe, seconds, pause=1, despite=NOT_YET)
    except Failure as failure:
        failure.add_note(f"see {FOLDER}; the alerts are {PROMETHEUS.responds('/-/ready') and alerts()}")
        raise
    passed(f"{what} ({time.monotonic() - begin:.0f} s)")


def query(expression):
    return PROMETHEUS.call("GET", "/api/v1/query?" + urllib.parse.urlencode({"query": expression}))["data"]["result"]


def alerts(job=".*", state="firing"):
    return {one["metric"]["alertname"] for one in query(f'ALERTS{{job=~"{job}", alertstate=~"{state}"}}')}


def start_nats(number):
    routes = [f"nats://127.0.0.1:622{other}" for other in (1, 2, 3)]
    return Nats(FOLDER, f"log{number}", port=4220 + number, cluster={"name": "alphorn", "listen": f"127.0.0.1:622{number}", "routes": routes})


def alphorn(number):
    """Numbers 1 to 3 are the nodes of the cluster, and 4 is the single server."""
    server = Server(FOLDER, f"alphorn{number}", f"data_dir = '{FOLDER}/disk{number}/data'\nregistration.mode = 'open'", port=8000 + number)
    server.seconds = REQUEST_S
    if number in nats:
        own_first = [nats[(number + step - 1) % 3 + 1].url for step in range(3)]
        server.join_cluster(nats[number], number).configure(f"cluster.nats = {own_first}")
    return server


def keep_writing(server):
    """Sends two messages a second, whatever happens to the earlier ones."""
    room = server.register("anna").room()

    def write():
        while True:
            path = f"{CLIENT}/rooms/{room}/send/m.room.message/{time.time_ns()}"
            background(server.request, "PUT", path, {"msgtype": "m.text", "body": "x" * 2000})
            time.sleep(0.5)

    background(write)


def start_prometheus():
    jobs = {"alphorn-cluster": [1, 2, 3], "alphorn-single": [4]}
    scrapes = [
        {"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:800{number}" for number in numbers]}]}
        for job, numbers in jobs.items()
    ]
    config = {"global": {"scrape_interval": "15s"}, "rule_files": [str(MONITORING / "alerts.yml")], "scrape_configs": scrapes}
    (FOLDER / "prometheus.yml").write_text(json.dumps(config))
    spawn(["prometheus", f"--config.file={FOLDER}/prometheus.yml", f"--storage.tsdb.path={FOLDER}/series"], FOLDER / "prometheus.log")


def check_dashboard():
    panels = json.loads((MONITORING / "dashboard.json").read_text())["panels"]
    fill = lambda panel: panel["targets"][0]["expr"].replace("$job", "alphorn-cluster").replace("$__rate_interval", "1m")
    empty = {panel["title"] for panel in panels if not query(fill(panel))}
    # This cluster has no backup, certificate, calls, other sites or alerts.
    expected = {"Age of the backup", "Certificate expires in", "Participants of calls", "Links to other sites"}
    return empty - {"Alerts that fire"} == expected


run("ip", "link", "set", "lo", "up")
(FOLDER / "disk4").mkdir()
run("mount", "-t", "tmpfs", "-o", "size=200m", "tmpfs", FOLDER / "disk4")
nats = {number: start_nats(number) for number in (1, 2, 3)}
servers = {number: alphorn(number) for number in (1, 2, 3, 4)}
wait_for("the log is created", lambda: servers[1].attempt("cluster", "init").returncode == 0)
for server in servers.values():
    server.launch()
wait_for("the servers are ready", lambda: all(server.responds("/ready") for server in servers.values()))
keep_writing(servers[1])
keep_writing(servers[4])
start_prometheus()
wait_for("the queries of the dashboard have results", check_dashboard, 120)
wait_for("no alert fires while everything works", lambda: not alerts())

servers[3].kill()
nats[3].kill()
attempt("dd", "if=/dev/zero", f"of={FOLDER}/disk4/filling", "bs=1M")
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
nats[2].start()
nats[3].start()
servers[3].launch()
faults = {"AlphornNotWritable", "AlphornNodeDown", "AlphornReplicaMissing"}
wait_for("after the repair, the alerts end", lambda: not alerts("alphorn-cluster", ".*") & faults, 180)
shutil.rmtree(FOLDER, ignore_errors=True)
