"""Measures the wall and processor time of a server for a join of a large room, and for events that it receives."""

import argparse
import asyncio
import contextlib
import time

import sites
from peer import Peer, id_of
from report import ensure
from users import eventually, path

TIMEOUT_S = 900
CONFLICTS = 20
FORKS = 10


async def until_quiet(node):
    """Returns the processor time of a server when it no longer works in the background."""
    before = node.processor_s()
    while True:
        await asyncio.sleep(0.5)
        if (now := node.processor_s()) - before < 0.025:
            return now
        before = now


@contextlib.asynccontextmanager
async def measured(site, what, count=0):
    node = site.nodes[0]
    processor_s, started = await until_quiet(node), time.monotonic()
    yield
    wall_s = time.monotonic() - started
    processor_s = await until_quiet(node) - processor_s
    each = f"{processor_s / count * 1000:.2f} ms" if count else ""
    print(f"| {site} | {what} | {wall_s:.2f} s | {processor_s:.2f} s | {each} | {node.peak_memory_mib()} MiB |")


async def receive(peer, user, room, what, batches, count=None):
    async def has(event):
        await eventually("the event is shown", lambda: user.event(room.id, id_of(event)), TIMEOUT_S)

    transactions = [peer.transaction(user.site, batch) for batch in batches]
    async with measured(user.site, what, count or sum(map(len, batches))):
        for send, batch in zip(transactions, batches):
            await send()
            # Synapse responds before it has processed the events, and discards them if more than 100 wait.
            if isinstance(user.site, sites.Synapse) and len(batch) > 1:
                await has(batch[-1])
        await has(batches[-1][-1])


async def measure_room(peer, user, member_count, event_count, second):
    room, size = peer.create_room(member_count), f"{member_count:,} members"
    async with measured(user.site, f"{size}: join ({len(room.prepared_state) / 1e6:.1f} MB)", member_count):
        await user.join(room.id, peer)
    members = (await user.call("GET", path("rooms", room.id, "joined_members")))["joined"]
    ensure(len(members) == member_count + 1, f"the room has {len(members)} members")
    batches = [[room.message() for _ in range(50)] for _ in range(event_count // 50)]
    await receive(peer, user, room, f"{size}: {len(batches)} transactions of 50 messages", batches)
    batches = [[room.message()] for _ in range(event_count // 5)]
    await receive(peer, user, room, f"{size}: {len(batches)} transactions of one message", batches)
    batches = [[room.join(room.user(f"{n}-{m}")) for m in range(50)] for n in range(max(event_count // 250, 1))]
    await receive(peer, user, room, f"{size}: {len(batches)} transactions of 50 joins", batches)
    batches = [batch for _ in range(FORKS) for batch in room.fork(CONFLICTS)]
    await receive(peer, user, room, f"{size}: {FORKS} forks of 41 events with {CONFLICTS} conflicts", batches, FORKS)
    if second:
        async with measured(user.site, f"{size}: serve the join of another site", member_count):
            await second.join(room.id, user.site)


async def measure_backlog(world, sender, receiver, count):
    room = await sender.create_room("12")
    await receiver.join(room, sender.site)
    world.network.impair(sender.site, receiver.site, is_refusing=True)
    for _ in range(count // 50):
        await asyncio.gather(*(sender.say(room, "The patient in room 12 is awake.") for _ in range(50)))
    last = await sender.say(room, "the last one")
    async with measured(receiver.site, f"{count:,} messages after a cut", count):
        world.network.heal()
        await eventually("the last message is shown", lambda: receiver.event(room, last), TIMEOUT_S)
    ensure((found := len(await receiver.texts(room))) == count // 50 * 50 + 1, f"{found} messages have arrived")


async def scenario(world):
    options, peer = world.options, Peer(world)
    servers = [sites.Alphorn(world, "alphorn"), sites.Alphorn(world, "second")]
    servers += [sites.Synapse(world, "synapse")] if options.synapse else []
    await world.start()
    first, second, *others = [await site.register("anna") for site in servers]
    print("| server | work | wall time | processor time | for each | peak memory |\n|---|---|---|---|---|---|")
    for member_count in map(int, options.members.split(",")):
        await measure_room(peer, first, member_count, options.events, second)
        for user in others:
            await measure_room(peer, user, member_count, min(options.events, 250), None)
    if options.backlog:
        await measure_backlog(world, first, second, options.backlog)
    return True


parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--members", default="10000", help="the size of the room; several sizes are separated by commas")
parser.add_argument("--events", type=int, default=5000, help="messages in transactions of 50; Synapse gets 250")
parser.add_argument("--backlog", type=int, default=10_000, help="messages that wait during a cut")
parser.add_argument("--synapse", action="store_true", help="also measure Synapse, which takes minutes")
sites.main(parser, scenario)
