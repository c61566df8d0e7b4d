"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from echo import Echo
from orrery import Message, Node


class CountsInMemory(Echo):
    def on_start(self, journal: list[Any]) -> None:
        self.count = 0

    def on_request(self, request: Message) -> None:
        if request.type != "generate":
            super().on_request(request)
            return
        self.count += 1
        self.reply(request, {"type": "generate_ok", "id": f"{self.id}.{self.count}"})


STAGES: dict[str, type[Node]] = {
    "echo": Echo,
    "partition": CountsInMemory,
}
