"""Runs all checks of scim2-tester."""

import collections
import sys

from testbed.processes import workplace
from harness import DIRECTORY, Server
from httpx2 import Client
from scim2_client.engines.httpx2 import SyncSCIMClient
from scim2_tester import check_server

with workplace("directory") as folder:
    server = Server(folder).start().sign_in("root")
    token = server.call("POST", f"{DIRECTORY}/tokens", {"name": "scim2-tester"})["token"]
    # The tester deletes all of its users, which is a mass removal.
    server.call("POST", f"{DIRECTORY}/confirm", {"source": "scim"})
    headers = {"Authorization": f"Bearer {token}"}
    http = Client(base_url=f"{server.url}/_alphorn/scim/v2", headers=headers, timeout=60, trust_env=False)
    results = check_server(SyncSCIMClient(http))
    failures = [result for result in results if result.status.name in ("ERROR", "CRITICAL", "DEVIATION")]
    for result in failures:
        print(f"not ok - {result.title}: {result.reason}")
    print(dict(collections.Counter(result.status.name for result in results)))
    if failures or len(results) < 50:
        sys.exit(1)
