"""Nodes with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from typing import Any

from reference import Reference

from orrery import Body, Message, Node, run


class EchoesTheWholeBody(Reference):
    def reply(self, request: Message, body: Body) -> None:
        super().reply(request, {**body, "echo": request.body} if "echo" in body else body)


class EchoesAsText(Reference):
    def reply(self, request: Message, body: Body) -> None:
        super().reply(request, {**body, "echo": str(body["echo"])} if "echo" in body else body)


class KeepsTheRequestType(Reference):
    def reply(self, request: Message, body: Body) -> None:
        super().reply(request, {**body, "type": request.type})


class OmitsTheNodeId(Reference):
    def current_id(self) -> str:
        return f"{self.restarts}-{self.count}"


class UsesTheClock(Reference):
    def current_id(self) -> str:
        return f"{self.id}-{self.now:.3f}"


class DrawsSmallNumbers(Reference):
    def current_id(self) -> str:
        return str(self.random.randrange(256))


class AsksOneNode(Reference):
    def on_request(self, request: Message) -> None:
        if request.type == "generate" and self.id != "n1":
            self.rpc("n1", request.body, lambda reply: self.reply(request, reply.body))
        else:
            super().on_request(request)

    def on_message(self, message: Message) -> None:
        self.on_request(message)


class ForgetsTheCount(Reference):
    def current_id(self) -> str:
        return f"{self.id}-{self.count}"


class NeverSyncs(Reference):
    def on_start(self, journal: list[Any]) -> None:
        self.count = max(journal, default=0)

    def current_id(self) -> str:
        self.append(self.count)
        return f"{self.id}-{self.count}"


class RepliesBeforeSync(NeverSyncs):
    def on_request(self, request: Message) -> None:
        super().on_request(request)
        self.sync()


class GivesUpAfterARestart(Reference):
    def on_request(self, request: Message) -> None:
        if not self.restarts:
            super().on_request(request)


class DrawsFromAMillion(Reference):
    def current_id(self) -> str:
        return str(self.random.randrange(10**6))


class JoinsTheDigits(Reference):
    def current_id(self) -> str:
        return f"{self.id}{self.restarts}{self.count}"


class UsesTheSecondOfItsStart(Reference):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.started = round(self.now % 60, 6)

    def current_id(self) -> str:
        return f"{self.id}-{self.started}-{self.count}"


MISTAKES: dict[str, type[Node]] = {
    "echoes-the-whole-body": EchoesTheWholeBody,
    "echoes-as-text": EchoesAsText,
    "keeps-the-request-type": KeepsTheRequestType,
    "omits-the-node-id": OmitsTheNodeId,
    "uses-the-clock": UsesTheClock,
    "draws-small-numbers": DrawsSmallNumbers,
    "asks-one-node": AsksOneNode,
    "forgets-the-count": ForgetsTheCount,
    "never-syncs": NeverSyncs,
    "replies-before-sync": RepliesBeforeSync,
    "gives-up-after-a-restart": GivesUpAfterARestart,
    "draws-from-a-million": DrawsFromAMillion,
    "joins-the-digits": JoinsTheDigits,
    "uses-the-second-of-its-start": UsesTheSecondOfItsStart,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
