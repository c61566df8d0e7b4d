"""A service stores each order, and tells shipping about it. The mistake: it has no outbox for that message."""

from __future__ import annotations

import sys
from typing import Any

from paced import Paced

from orrery import Message, run

RETRY = 1.0


class Orders(Paced):
    def on_start(self, journal: list[Any]) -> None:
        self.orders: set[str] = set()
        self.outbox: set[str] = set()
        for record in journal:
            self.apply(record)
        self.set_timeout("relay", RETRY)

    def apply(self, record: dict[str, Any]) -> None:
        if "order" in record:
            self.orders.add(record["order"])
        if "outbox" in record:
            self.outbox.add(record["outbox"])
        if "delivered" in record:
            self.outbox.discard(record["delivered"])

    def write(self, record: dict[str, Any]) -> None:
        self.apply(record)
        self.append(record)
        self.sync()

    def publish(self, order: str) -> None:
        self.send(self.members("shipping")[0], {"type": "ship", "order": order})

    def on_request(self, request: Message) -> None:
        order = f"{request.src}.{request['msg_id']}"
        if order not in self.orders:
            self.write({"order": order} if self.wrong else {"order": order, "outbox": order})
            self.publish(order)
        self.reply(request, {"type": "order_ok"})

    def on_message(self, message: Message) -> None:
        if message["order"] in self.outbox:
            self.write({"delivered": message["order"]})

    def on_timeout(self, name: str) -> None:
        for order in sorted(self.outbox):
            self.publish(order)
        self.set_timeout("relay", RETRY)

    def show(self) -> Any:
        return {"known": len(self.orders), "outbox": len(self.outbox)}


class Shipping(Paced):
    def on_start(self, journal: list[Any]) -> None:
        self.orders: set[str] = set(journal)

    def on_message(self, message: Message) -> None:
        if message["order"] not in self.orders:
            self.orders.add(message["order"])
            self.append(message["order"])
            self.sync()
        self.send(message.src, {"type": "accepted", "order": message["order"]})

    def show(self) -> Any:
        return {"known": len(self.orders)}


run({"orders": Orders, "shipping": Shipping}[sys.argv[1]])
