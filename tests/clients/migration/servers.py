"""Starts Synapse, PostgreSQL, NATS and Alphorn on loopback, and sends requests to them."""

import glob
import json
import os
import shutil
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request

from report import Failure, ensure

SERVER_NAME = "test.localhost"
# The example key of the specification's appendix.
SIGNING_KEY = "ed25519 a_test YJDBA9Xnr2sVqXD9Vj7XVUnmFZcZrlw8Md7kMW+3XA1\n"


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


def request(url, method, path, token=None, body=None):
    """Returns the status and the body, which is parsed if it is JSON."""
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    headers = {"Content-Type": "text/plain" if isinstance(body, bytes) else "application/json"}
    if token:
        headers["Authorization"] = f"Bearer {token}"
    try:
        response = urllib.request.urlopen(urllib.request.Request(url + path, data, headers, method=method), timeout=60)
    except urllib.error.HTTPError as error:
        response = error
    text = response.read()
    return response.status, json.loads(text) if "json" in response.headers.get("Content-Type", "") else text.decode()


class Processes:
    """The running programs, with their output in a folder."""

    def __init__(self, folder):
        self.folder, self.running = folder, {}

    def start(self, name, command, port, **options):
        with open(f"{self.folder}/{name}.log", "ab") as log:
            self.running[name] = subprocess.Popen(command, stdout=log, stderr=log, cwd=self.folder, **options)
        for _ in range(12_000):
            ensure(self.running[name].poll() is None, f"{name} exited: see {name}.log with --keep")
            with socket.socket() as probe:
                if probe.connect_ex(("127.0.0.1", port)) == 0:
                    return
            time.sleep(0.01)
        raise Failure(f"{name} did not start")

    def stop(self, name):
        process = self.running.pop(name)
        process.terminate()
        process.wait(60)

    def stop_all(self):
        for name in reversed(list(self.running)):
            self.stop(name)


def start_postgres(processes):
    """Returns the section `database` of Synapse's configuration."""
    programs = sorted(glob.glob("/usr/lib/postgresql/*/bin"))
    ensure(programs, "install Debian's package postgresql")
    data, port, user = f"{processes.folder}/postgres", free_port(), "postgres" if os.geteuid() == 0 else None
    os.mkdir(data)
    with open(f"{processes.folder}/password", "w") as file:
        file.write("secret")
    if user:
        os.chmod(processes.folder, 0o755)
        shutil.chown(data, user)
    options = ["-U", "synapse", "--pwfile", "password", "-A", "scram-sha-256", "--locale=C", "-E", "UTF8", "--no-sync"]
    subprocess.run([f"{programs[-1]}/initdb", data, *options], check=True, capture_output=True, user=user, cwd=processes.folder)
    command = [f"{programs[-1]}/postgres", "-D", data, "-p", str(port), "-k", data, "-F"]
    processes.start("postgres", command, port, user=user)
    time.sleep(1)
    arguments = {"user": "synapse", "password": "secret", "dbname": "postgres", "host": "127.0.0.1", "port": port}
    return {"name": "psycopg2", "args": arguments}


def start_synapse(processes, port, database):
    """Returns the path of its configuration."""
    unlimited = {"per_second": 1000, "burst_count": 1000}
    config = {
        "server_name": SERVER_NAME,
        "listeners": [{"port": port, "bind_addresses": ["127.0.0.1"], "type": "http", "resources": [{"names": ["client"]}]}],
        "database": database or {"name": "sqlite3", "args": {"database": "homeserver.db"}},
        "experimental_features": {"msc3814_enabled": True},
        "signing_key_path": "signing.key",
        "media_store_path": "media_store",
        "password_config": {"pepper": "a pepper"},
        "bcrypt_rounds": 4,
        "enable_registration": True,
        "enable_registration_without_verification": True,
        "registration_shared_secret": "a secret",
        "refreshable_access_token_lifetime": "1h",
        "room_list_publication_rules": [{"action": "allow"}],
        "report_stats": False,
        "trusted_key_servers": [],
        # Push gateways are never contacted.
        "start_pushers": False,
        "rc_message": unlimited,
        "rc_joins": {"local": unlimited},
        "rc_joins_per_room": unlimited,
        "rc_registration": unlimited,
        "rc_room_creation": unlimited,
        "rc_login": {"address": unlimited, "account": unlimited},
    }
    path = f"{processes.folder}/homeserver.yaml"
    with open(path, "w") as file:
        json.dump(config, file)
    with open(f"{processes.folder}/signing.key", "w") as file:
        file.write(SIGNING_KEY)
    processes.start("synapse", [sys.executable, "-m", "synapse.app.homeserver", "-c", path], port)
    return path


class Alphorn:
    """A server or node with a data directory of its own."""

    def __init__(self, program, processes, name, port, cluster=""):
        self.processes, self.name, self.port, self.url = processes, name, port, f"http://127.0.0.1:{port}"
        self.data_dir, config = f"{processes.folder}/{name}", f"{processes.folder}/{name}.toml"
        with open(config, "w") as file:
            file.write(f'server_name = "{SERVER_NAME}"\ndata_dir = "{self.data_dir}"\n')
            file.write(f'listeners = [{{ address = "127.0.0.1:{port}", tls = false }}]\n')
            file.write(f"[limits]\nrate_limits = false\n{cluster}")
        self.command = [program, "--config", config]
        self.environment = {key: value for key, value in os.environ.items() if not key.startswith("ALPHORN_")}

    def run(self, *arguments):
        result = subprocess.run([*self.command, "--json", *arguments], capture_output=True, env=self.environment)
        ensure(result.returncode == 0, f"alphorn {arguments}: {result.stderr.decode()}{result.stdout.decode()}")
        return json.loads(result.stdout)

    def start(self):
        self.processes.start(self.name, [*self.command, "serve"], self.port, env=self.environment)


def start_cluster(program, processes, nats_server, port):
    """Returns a stopped node for imports, and a running one for clients, which listens on `port`."""
    nats = free_port()
    processes.start("nats", [nats_server, "-js", "-sd", "nats", "-a", "127.0.0.1", "-p", str(nats)], nats)
    section = f'[cluster]\nnats = ["nats://127.0.0.1:{nats}"]\nsecret = "the secret of a cluster under test"\nleave_seconds = 0\n'
    first = Alphorn(program, processes, "first", free_port(), section + "node = 1\n")
    first.run("cluster", "init", "--replicas", "1")
    return first, Alphorn(program, processes, "second", port, section + "node = 2\n")
