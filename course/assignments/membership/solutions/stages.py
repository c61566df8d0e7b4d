"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from orrery import Message, Node


class Heartbeats(Node):
    """Each node sends to all others every second, and removes those that it has not heard for ten."""

    def on_start(self, journal: list[Any]) -> None:
        self.heard = dict.fromkeys(self.peers, self.now)
        self.members: list[str] = []
        self.on_timer("heartbeat")

    def on_message(self, message: Message) -> None:
        self.heard[message.src] = self.now

    def on_timer(self, name: str) -> None:
        for peer in self.peers:
            self.send(peer, {"type": "heartbeat"})
        members = [self.id, *(peer for peer in self.peers if self.now - self.heard[peer] < 10)]
        if members != self.members:
            self.members = members
            self.note("view", members=members)
        self.set_timer("heartbeat", 1)


STAGES: dict[str, type[Node]] = {
    "pauses": Heartbeats,
}
