"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from reference import Store

from orrery import Body, Node


class WithoutSessions(Store):
    def is_new(self, command: Body) -> bool:
        return True


class OnlyAtLeader(WithoutSessions):
    def submit(self, command: Body) -> None:
        if self.role == "leader":
            self.propose(command)


class WithoutSnapshots(Store):
    def take_snapshot(self) -> None:
        """The log keeps all entries."""


STAGES: dict[str, type[Node]] = {
    "operations": OnlyAtLeader,
    "failover": WithoutSessions,
    "restarts": WithoutSnapshots,
}
