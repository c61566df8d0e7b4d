"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from broadcast import Broadcast
from orrery import Body, Message, Node


class Alone(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.values: list[int] = []

    def on_request(self, request: Message) -> None:
        reply: Body = {"type": f"{request.type}_ok"}
        if request.type == "broadcast":
            self.values.append(request["message"])
        elif request.type == "read":
            reply["messages"] = self.values
        self.reply(request, reply)


STAGES: dict[str, type[Node]] = {
    "3a": Alone,
    "3c": Broadcast,
}
