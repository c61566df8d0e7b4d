"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from reference import Controller, Member

from orrery import Body, Message, Node


class OnlyController(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.controller = Controller(self, journal)

    def on_request(self, request: Message) -> None:
        self.controller.on_request(request)


class WithoutSessions(Member):
    def is_new(self, command: Body, data: Body) -> bool:
        return True


class WithoutMoves(WithoutSessions):
    def hand_over(self) -> None:
        """No shard changes its owner yet."""


STAGES: dict[str, type[Node]] = {
    "controller-restarts": OnlyController,
    "routing": WithoutMoves,
    "in-order": WithoutSessions,
}
