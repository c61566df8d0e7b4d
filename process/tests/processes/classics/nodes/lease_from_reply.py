"""The worker that has the lease runs a periodic job. The mistake: it counts the lease from the grant's arrival."""

from __future__ import annotations

import math
import sys
from typing import Any

from paced import Paced

from orrery import Message, run

LEASE = 1.0
MARGIN = 0.1  # For clocks that run at different rates.
HEARTBEAT = 0.25


class Lock(Paced):
    def on_start(self, journal: list[Any]) -> None:
        saved: list[Any] = journal[-1] if journal else [None, 0]
        self.holder, self.token = saved
        # The holder may have renewed its lease just before a crash.
        self.set_timeout("expiry", LEASE)

    def on_message(self, message: Message) -> None:
        if self.holder is None:
            self.holder, self.token = message.src, self.token + 1
            self.checkpoint([[self.holder, self.token]])
            self.sync()
        if self.holder == message.src:
            self.set_timeout("expiry", LEASE)
            self.send(message.src, {**message.body, "type": "grant", "token": self.token})

    def on_timeout(self, name: str) -> None:
        self.holder = None


class Worker(Paced):
    def on_start(self, journal: list[Any]) -> None:
        self.token = 0
        self.valid_until = -math.inf
        self.set_timeout("heartbeat", HEARTBEAT)

    def on_timeout(self, name: str) -> None:
        if self.clock() < self.valid_until:
            self.note("job", token=self.token)
        self.send(self.members("lock")[0], {"type": "acquire", "asked_at": self.clock(), "life": self.restarts})
        self.set_timeout("heartbeat", HEARTBEAT)

    def on_message(self, grant: Message) -> None:
        # A reading of the clock means nothing after a restart.
        if grant["life"] != self.restarts:
            return
        start = self.clock() if self.wrong else grant["asked_at"]
        if grant["token"] >= self.token:
            self.token = grant["token"]
            self.valid_until = max(self.valid_until, start + LEASE - MARGIN)

    def show(self) -> Any:
        return {"token": self.token}


run({"lock": Lock, "worker": Worker}[sys.argv[1]])
