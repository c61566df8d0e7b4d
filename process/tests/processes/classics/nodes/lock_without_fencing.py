"""The worker that has the lease writes reports to a store. The mistake: the store accepts old fencing tokens."""

from __future__ import annotations

import sys
from typing import Any

from paced import Paced

from orrery import Message, run

LEASE = 1.0
RENEWAL = 0.3
WORK = 0.1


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
        self.working_with: int | None = None
        self.renew()

    def renew(self) -> None:
        self.send(self.members("lock")[0], {"type": "acquire", "asked_at": self.clock()})
        self.set_timeout("renewal", RENEWAL)

    def on_message(self, message: Message) -> None:
        if message.type == "grant" and self.working_with is None and self.clock() + WORK < message["asked_at"] + LEASE:
            self.working_with = message["token"]
            self.set_timeout("work", WORK)

    def on_timeout(self, name: str) -> None:
        if name == "renewal":
            self.renew()
        else:
            write = {"type": "write", "report": f"by {self.id}", "token": self.working_with}
            self.send(self.members("store")[0], write)
            self.working_with = None


class Store(Paced):
    def on_start(self, journal: list[Any]) -> None:
        saved: list[Any] = journal[-1] if journal else [None, 0]
        self.report, self.token = saved

    def on_message(self, message: Message) -> None:
        if self.wrong or message["token"] >= self.token:
            self.report, self.token = message["report"], message["token"]
            self.checkpoint([[self.report, self.token]])
            self.sync()
            self.send(message.src, {"type": "written"})


run({"lock": Lock, "worker": Worker, "store": Store}[sys.argv[1]])
