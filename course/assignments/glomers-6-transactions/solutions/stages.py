"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from orrery import Message, Node


class Alone(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.registers: dict[int, int] = {}

    def on_request(self, request: Message) -> None:
        steps = []
        for kind, key, value in request["txn"]:
            if kind == "w":
                self.registers[key] = value
            steps.append([kind, key, self.registers.get(key)])
        self.reply(request, {"type": "txn_ok", "txn": steps})


STAGES: dict[str, type[Node]] = {
    "6a": Alone,
}
