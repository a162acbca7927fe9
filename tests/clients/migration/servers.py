"""Starts Synapse, PostgreSQL and Alphorn on loopback."""

import glob
import json
import os
import shutil
import sys

from testbed.processes import attempt, free_port, run, serve
from testbed.report import ensure
from testbed.servers import Nats, Server
from testbed.waiting import until

SERVER_NAME = "test.localhost"
# The example key of the specification's appendix.
SIGNING_KEY = "ed25519 a_test YJDBA9Xnr2sVqXD9Vj7XVUnmFZcZrlw8Md7kMW+3XA1\n"


def start_postgres(folder):
    """Returns the section `database` of Synapse's configuration."""
    programs = sorted(glob.glob("/usr/lib/postgresql/*/bin"))
    ensure(programs, "install Debian's package postgresql")
    data, port, user = f"{folder}/postgres", free_port(), "postgres" if os.geteuid() == 0 else None
    os.mkdir(data)
    with open(f"{folder}/password", "w") as file:
        file.write("secret")
    if user:
        os.chmod(folder, 0o755)
        shutil.chown(data, user)
    options = ["-U", "synapse", "--pwfile", "password", "-A", "scram-sha-256", "--locale=C", "-E", "UTF8", "--no-sync"]
    run(f"{programs[-1]}/initdb", data, *options, user=user, cwd=folder)
    serve([f"{programs[-1]}/postgres", "-D", data, "-p", port, "-k", data, "-F"], folder / "postgres.log", port, user=user, cwd=folder)
    until("PostgreSQL", lambda: attempt(f"{programs[-1]}/pg_isready", "-h", "127.0.0.1", "-p", port).returncode == 0)
    arguments = {"user": "synapse", "password": "secret", "dbname": "postgres", "host": "127.0.0.1", "port": port}
    return {"name": "psycopg2", "args": arguments}


def start_synapse(folder, port, database):
    """Returns its process, and the path of its configuration."""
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
    path = f"{folder}/homeserver.yaml"
    with open(path, "w") as file:
        json.dump(config, file)
    with open(f"{folder}/signing.key", "w") as file:
        file.write(SIGNING_KEY)
    return serve([sys.executable, "-m", "synapse.app.homeserver", "-c", path], folder / "synapse.log", port, cwd=folder), path


def alphorn(folder, name, port=None, settings="", program=None):
    server = Server(folder, name, f'server_name = "{SERVER_NAME}"\n{settings}', port=port)
    server.program = os.path.abspath(program or server.program)
    return server


def start_cluster(folder, port):
    """Returns a node for imports, and one for clients, which will listen on `port`."""
    nats = Nats(folder)
    first = alphorn(folder, "first", None, "cluster.leave_seconds = 0").join_cluster(nats, 1)
    first.create_log()
    return first, alphorn(folder, "second", port, "cluster.leave_seconds = 0").join_cluster(nats, 2)
