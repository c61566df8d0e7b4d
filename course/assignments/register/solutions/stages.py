"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from reference import Register, Version

from orrery import Message, Node


class Dictionary(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.values: dict[str, str] = {}

    def on_request(self, request: Message) -> None:
        if request.type == "put":
            self.values[request["key"]] = request["value"]
            self.reply(request, {"type": "put_ok"})
        else:
            self.reply(request, {"type": "get_ok", "value": self.values.get(request["key"])})


class WithoutJournal(Register):
    """Every read writes back."""

    def persist(self, key: str) -> None:
        """No node restarts yet."""

    def needs_write_back(self, versions: list[Version]) -> bool:
        return True


STAGES: dict[str, type[Node]] = {
    "single": Dictionary,
    "readers": WithoutJournal,
}
