"""A shop retries a charge after a timeout. The mistake: the payment service has no idempotency key."""

from __future__ import annotations

import sys
from collections import Counter
from typing import Any

from paced import Paced

from orrery import Message, run

TIMEOUT = 1.0
ATTEMPTS = 4


class Shop(Paced):
    def on_start(self, journal: list[Any]) -> None:
        self.waiting: dict[str, Message] = {}
        self.attempts: Counter[str] = Counter()

    def on_request(self, request: Message) -> None:
        order = f"{request.src}.{request['msg_id']}"
        if order not in self.attempts:
            self.waiting[order] = request
            self.charge(order)

    def charge(self, order: str) -> None:
        self.attempts[order] += 1
        self.send(self.members("payments")[0], {"type": "charge", "order": order})
        self.set_timeout(order, TIMEOUT)

    def on_timeout(self, order: str) -> None:
        if self.attempts[order] < ATTEMPTS:
            self.charge(order)
        else:
            self.reply_error(self.waiting.pop(order), 0, "the payment service does not respond")

    def on_message(self, message: Message) -> None:
        order = message["order"]
        if order in self.waiting:
            self.cancel_timeout(order)
            self.reply(self.waiting.pop(order), {"type": "buy_ok"})

    def show(self) -> Any:
        return {"waiting": list(self.waiting)}


class Payments(Paced):
    def on_start(self, journal: list[Any]) -> None:
        self.charges: Counter[str] = Counter(journal)

    def on_message(self, message: Message) -> None:
        order = message["order"]
        if self.wrong or order not in self.charges:
            self.charges[order] += 1
            self.append(order)
            self.sync()
            self.note("charge", order=order, times=self.charges[order])
        self.send(message.src, {"type": "charged", "order": order})

    def show(self) -> Any:
        return {"orders": len(self.charges)}


run({"shop": Shop, "payments": Payments}[sys.argv[1]])
