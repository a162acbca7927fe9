"""Sees from outside which machines are down."""

import threading
import time

from testbed.processes import is_listening


class Observer:
    """A machine is down while its node or its log server refuses connections."""

    def __init__(self, machines):
        self.machines, self.stopping, self.most_down, self.seen_down, self.samples = machines, False, 0, set(), 0
        self.thread = threading.Thread(target=self.observe, daemon=True)

    @staticmethod
    def is_down(machine):
        return not all(is_listening(port, machine.address) for port in (8008, 4222))

    def observe(self):
        while not self.stopping:
            down = {machine.number for machine in self.machines if self.is_down(machine)}
            self.most_down, self.samples = max(self.most_down, len(down)), self.samples + 1
            self.seen_down |= down
            time.sleep(0.1)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        self.thread.join()
