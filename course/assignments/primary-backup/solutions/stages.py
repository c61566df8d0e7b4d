"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from reference import Member, Server, ViewService

from orrery import Body, Message, Node


class OnlyViewService(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.service = ViewService(self, journal)

    def on_request(self, request: Message) -> None:
        self.service.on_request(request)


class ServerWithoutSessions(Server):
    def is_new(self, command: Body) -> bool:
        return True


class WithoutSessions(Member):
    server = ServerWithoutSessions


STAGES: dict[str, type[Node]] = {
    "view-restarts": OnlyViewService,
    "slow-transfer": WithoutSessions,
}
