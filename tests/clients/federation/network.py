"""Simulated machines: network namespaces with two interfaces each.

Clients and the nodes of a cluster use a bridge that always works. Packets between sites pass through a router in this
process, which loses, delays or refuses them. Unlike `tc netem`, it needs no optional part of the kernel.
"""

import asyncio
import fcntl
import os
import random
import socket
import struct
import subprocess
from dataclasses import dataclass

HOST_ADDRESS = "10.1.0.254"
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
SYN, RST, ACK = 2, 4, 16
# A slow link drops packets that would wait longer than this.
QUEUE_MAX_S = 5


@dataclass
class Link:
    """One direction between two sites."""

    loss: float = 0
    delay_s: float = 0
    bytes_per_second: float = 0
    is_refusing: bool = False
    busy_until: float = 0


def ip(*commands, machine=None):
    namespace = ["-n", machine] if machine else []
    subprocess.run(["ip", *namespace, "-batch", "-"], input="\n".join(commands), text=True, check=True)


def checksum(data):
    total = sum(struct.unpack(f"!{len(data) // 2}H", data))
    return struct.pack("!H", 0xFFFF - (total % 0xFFFF or 0xFFFF))


def reset_for(packet):
    """Returns the TCP reset with which a firewall answers a packet, or None."""
    source, target, start = packet[12:16], packet[16:20], (packet[0] & 15) * 4
    if packet[9] != socket.IPPROTO_TCP or packet[start + 13] & RST:
        return None
    source_port, target_port, sequence, acknowledged, _, flags = struct.unpack_from("!HHIIBB", packet, start)
    numbers = (acknowledged, 0, 0x50, RST) if flags & ACK else (0, (sequence + 1) % 2**32, 0x50, RST | ACK)
    tcp = struct.pack("!HHIIBBH", target_port, source_port, *numbers, 0)
    tcp += checksum(target + source + struct.pack("!HH", socket.IPPROTO_TCP, 20) + tcp) + bytes(2)
    header = struct.pack("!BBHIBB", 0x45, 0, 40, 0, 64, socket.IPPROTO_TCP)
    return header + checksum(header + target + source) + target + source + tcp


class Machine:
    def __init__(self, number, site):
        self.name, self.site = f"machine{number}", site
        self.local_address, self.site_address = f"10.1.0.{number}", f"10.2.0.{number}"
        self.tunnel = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(self.tunnel, TUNSETIFF, struct.pack("16sH22x", b"wan", IFF_TUN_NO_PI))
        ip(
            f"netns add {self.name}",
            f"link set wan netns {self.name}",
            f"link add name {self.name} type veth peer name lan netns {self.name}",
            f"link set dev {self.name} master hub up",
        )
        addresses = [f"addr add {self.local_address}/24 dev lan", f"addr add {self.site_address}/24 dev wan"]
        ip(*addresses, *(f"link set dev {name} up" for name in ["lo", "lan", "wan"]), machine=self.name)


class Network:
    def __init__(self, folder):
        self.machines, self.links, self.hosts = {}, {}, folder / "hosts"
        self.hosts.write_text("127.0.0.1 localhost\n")
        os.makedirs("/run/netns", exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "none", "/run/netns"], check=True)
        subprocess.run(["mount", "--bind", self.hosts, "/etc/hosts"], check=True)
        ip("link set lo up", "link add name hub type bridge", f"addr add {HOST_ADDRESS}/24 dev hub", "link set hub up")

    def add_name(self, host, address):
        with open(self.hosts, "a") as file:
            file.write(f"{address} {host}\n")

    def add_machine(self, site):
        machine = Machine(len(self.machines) + 1, site)
        self.machines[socket.inet_aton(machine.site_address)] = machine
        self.add_name(site.host, machine.site_address)
        asyncio.get_running_loop().add_reader(machine.tunnel, self.forward, machine)
        return machine

    def impair(self, one, other, is_one_way=False, **properties):
        """Gives the link between two sites the properties of a `Link`."""
        self.links[one, other] = Link(**properties)
        if not is_one_way:
            self.links[other, one] = Link(**properties)

    def heal(self):
        self.links.clear()

    def forward(self, source):
        while True:
            try:
                packet = os.read(source.tunnel, 2048)
            except BlockingIOError:
                return
            if packet[0] >> 4 == 4 and (target := self.machines.get(packet[16:20])):
                self.deliver(packet, source, target)

    def deliver(self, packet, source, target):
        link, loop = self.links.get((source.site, target.site)), asyncio.get_running_loop()
        if not link:
            os.write(target.tunnel, packet)
        elif link.is_refusing:
            if reset := reset_for(packet):
                os.write(source.tunnel, reset)
        elif random.random() >= link.loss and link.busy_until < loop.time() + QUEUE_MAX_S:
            duration = link.bytes_per_second and len(packet) / link.bytes_per_second
            link.busy_until = max(link.busy_until, loop.time()) + duration
            loop.call_at(link.busy_until + link.delay_s, os.write, target.tunnel, packet)
