"""A store with a journal, which it compacts periodically. The mistake: it leaves the sync of a write until then."""

from __future__ import annotations

from typing import Any

from paced import Paced

from orrery import Message, run

FLUSH = 1.0


class Store(Paced):
    def on_start(self, journal: list[Any]) -> None:
        self.values: dict[str, str] = {}
        self.applied: dict[str, int] = {}  # The latest put of each client, because clients retry.
        for record in journal:
            self.apply(record)
        self.set_timeout("flush", FLUSH)

    def apply(self, record: dict[str, Any]) -> None:
        self.values.update(record["values"])
        self.applied.update(record["applied"])

    def on_request(self, request: Message) -> None:
        if request.type == "get":
            self.reply(request, {"type": "get_ok", "value": self.values.get(request["key"])})
            return
        if request["msg_id"] > self.applied.get(request.src, -1):
            record = {"values": {request["key"]: request["value"]}, "applied": {request.src: request["msg_id"]}}
            self.apply(record)
            self.append(record)
            if not self.wrong:
                self.sync()
        self.reply(request, {"type": "put_ok"})

    def on_timeout(self, name: str) -> None:
        self.checkpoint([{"values": self.values, "applied": self.applied}])
        self.sync()
        self.set_timeout("flush", FLUSH)


run(Store)
