"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from reference import Commit

from orrery import Message, Node


class OwnVote(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.outcomes: dict[str, bool] = {}

    def on_request(self, request: Message) -> None:
        committed = self.outcomes.setdefault(request["txn"], request.get("yes", False))
        self.reply(request, {"type": f"{request.type}_ok", "committed": committed})


class WithoutJournal(Commit):
    def append(self, record: Any) -> None:
        """No node restarts yet."""

    def sync(self) -> None:
        """There is nothing to wait for."""


STAGES: dict[str, type[Node]] = {
    "single": OwnVote,
    "in-doubt": WithoutJournal,
}
