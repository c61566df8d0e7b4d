"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from reference import Paxos

from orrery import Message, Node


class FirstValue(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.chosen: int | None = None

    def on_request(self, request: Message) -> None:
        if self.chosen is None:
            self.chosen = request["value"]
        self.reply(request, {"type": "propose_ok", "value": self.chosen})


class WithoutJournal(Paxos):
    def append(self, record: Any) -> None:
        """No node restarts yet."""

    def sync(self) -> None:
        """There is nothing to wait for."""


STAGES: dict[str, type[Node]] = {
    "single": FirstValue,
    "adoption": WithoutJournal,
}
