"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from orrery import Message, Node


class AtMostOnce(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.sent = 0
        self.seen: set[int] = set()

    def on_request(self, request: Message) -> None:
        self.sent += 1
        self.transmit(self.sent, request["value"])
        self.reply(request, {"type": "send_ok"})

    def transmit(self, number: int, value: int) -> None:
        self.send(self.peers[0], {"type": "data", "number": number, "value": value})

    def on_message(self, message: Message) -> None:
        if message["number"] not in self.seen:
            self.seen.add(message["number"])
            self.note("delivered", value=message["value"])


class ExactlyOnce(AtMostOnce):
    """This also keeps the two weaker guarantees."""

    def transmit(self, number: int, value: int) -> None:
        super().transmit(number, value)
        self.set_timer(f"{number} {value}", 0.25)

    def on_timer(self, name: str) -> None:
        self.transmit(*map(int, name.split()))

    def on_message(self, message: Message) -> None:
        if message.type == "ack":
            self.cancel_timer(f"{message['number']} {message['value']}")
        else:
            self.send(message.src, {**message.body, "type": "ack"})
            super().on_message(message)


STAGES: dict[str, type[Node]] = {
    "at-most-once": AtMostOnce,
    "exactly-once": ExactlyOnce,
}
