// A network for tests whose media cannot use loopback. It has ordinary addresses, but no way out.
import { execSync, spawnSync } from "node:child_process";
import { networkInterfaces } from "node:os";

/** Starts this program again in an empty network namespace, unless it is in one. `download` runs before that. Needs root. */
export function enterOwnNetwork(download = () => {}) {
    if (Object.keys(networkInterfaces()).length > 0) {
        download();
        const { status, error } = spawnSync("unshare", ["--net", ...process.argv], { stdio: "inherit" });
        if (error) throw error;
        process.exit(status ?? 1);
    }

    const commands = `set -e
        ip link set lo up
        ip link add name eth0 type veth peer name eth1
        ip address add 198.51.100.1/24 dev eth0
        ip address add 2001:db8::1/64 dev eth0 nodad
        ip link set eth0 up; ip link set eth1 up
        ip route add default dev eth0; ip -6 route add default dev eth0`;
    execSync(commands, { stdio: "inherit" });
}
