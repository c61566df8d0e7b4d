"""Nodes with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys

from reference import OwnedLogs

from kafka import Kafka
from orrery import Message, Node, run


class KeepsLogsPerNode(OwnedLogs):
    def owner(self) -> str:
        return self.id


class AlwaysAsksTheService(Kafka):
    """The logs are correct, but each key of each request costs a round trip or two."""


class ForgetsCommits(OwnedLogs):
    def on_request(self, request: Message) -> None:
        if request.type == "commit_offsets":
            self.reply(request, {"type": "commit_offsets_ok"})
        else:
            super().on_request(request)


MISTAKES: dict[str, type[Node]] = {
    "keeps-logs-per-node": KeepsLogsPerNode,
    "always-asks-the-service": AlwaysAsksTheService,
    "forgets-commits": ForgetsCommits,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
