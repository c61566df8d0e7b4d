"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass.

Their design is not that of the reference: rumors get no feedback, and anti-entropy only pulls.
"""

from __future__ import annotations

from typing import Any

from orrery import Message, Node

FAN_OUT = 6


class Dictionary(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.values: dict[str, str | None] = {}

    def on_request(self, request: Message) -> None:
        if request.type == "get":
            self.reply(request, {"type": "get_ok", "value": self.values.get(request["key"])})
            return
        self.update(request["key"], request["value"] if request.type == "put" else None)
        self.reply(request, {"type": f"{request.type}_ok"})

    def update(self, key: str, value: str | None) -> None:
        self.values[key] = value
        self.note("stored", key=key, value=value)


class Rumors(Dictionary):
    """A node tells news to a few others at once, and never again. A version is a pair of a time and a node."""

    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.versions: dict[str, list[Any]] = {}

    def update(self, key: str, value: str | None) -> None:
        self.hear([key, value, [self.now, self.id]])

    def on_message(self, message: Message) -> None:
        self.hear(message["update"])

    def hear(self, update: list[Any]) -> None:
        if self.learn(*update):
            for peer in self.random.sample(self.peers, min(FAN_OUT, len(self.peers))):
                self.send(peer, {"type": "rumor", "update": update})

    def learn(self, key: str, value: str | None, version: list[Any]) -> bool:
        if version <= self.versions.get(key, []):
            return False
        self.versions[key] = version
        super().update(key, value)
        return True


class Pulls(Rumors):
    """Once a second, a node sends its versions to a partner, which returns what is newer."""

    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        if self.peers:
            self.set_timer("pull", 1)

    def on_timer(self, name: str) -> None:
        self.send(self.random.choice(self.peers), {"type": "pull", "versions": self.versions})
        self.set_timer("pull", 1)

    def on_message(self, message: Message) -> None:
        if message.type == "pull":
            newer = [key for key, version in self.versions.items() if version > message["versions"].get(key, [])]
            updates = [[key, self.values[key], self.versions[key]] for key in newer]
            self.send(message.src, {"type": "updates", "updates": updates})
        elif message.type == "updates":
            for update in message["updates"]:
                self.learn(*update)
        else:
            super().on_message(message)


class JournalsOwnUpdates(Pulls):
    """After a restart, anti-entropy brings back the updates of the other nodes."""

    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        for update in journal:
            self.learn(*update)

    def update(self, key: str, value: str | None) -> None:
        self.append([key, value, [self.now, self.id]])
        self.sync()
        super().update(key, value)


STAGES: dict[str, type[Node]] = {
    "single": Dictionary,
    "rumors": Rumors,
    "deletion": Pulls,
    "messages": JournalsOwnUpdates,
}
