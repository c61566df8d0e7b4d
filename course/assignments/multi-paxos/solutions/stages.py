"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from reference import Command, MultiPaxos

from orrery import Body, Node


class WithoutJournal(MultiPaxos):
    def append(self, record: Any) -> None:
        """No node restarts yet."""

    def sync(self) -> None:
        """There is nothing to wait for."""


class WithoutNoOps(WithoutJournal):
    def complete_log(self, adopted: dict[int, Command]) -> None:
        self.propose(adopted)


class FixedLeader(WithoutJournal):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        if self.id == self.node_ids[0]:
            self.ballot = 1
            self.lead(self.ballot)

    def wait_for_leader(self) -> None:
        """The first ballot needs no phase 1, and there is no other."""


class WithoutRepairs(FixedLeader):
    def repeat_proposals(self) -> None:
        """No message is lost yet."""

    def catch_up(self, leader: str, applied: int) -> None:
        """No node falls behind yet."""


class WithoutSessions(WithoutRepairs):
    def is_new(self, command: Body) -> bool:
        return True


class OnlyAtLeader(WithoutSessions):
    def submit(self, command: Body) -> None:
        if self.role == "leader":
            super().submit(command)


STAGES: dict[str, type[Node]] = {
    "operations": OnlyAtLeader,
    "slots": WithoutSessions,
    "retries": WithoutRepairs,
    "catch-up": FixedLeader,
    "failover": WithoutNoOps,
    "old-leader": WithoutJournal,
}
