"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from typing import Any

from reference import Entries, Replica

from orrery import Message, Node


class Counter(Node):
    """Each node sends its whole state: for each node, the number of its adds and their sum."""

    def on_start(self, journal: list[Any]) -> None:
        self.adds = {node: [0, 0] for node in self.node_ids}
        self.on_timer("gossip")

    def on_request(self, request: Message) -> None:
        if request.type == "add":
            count, total = self.adds[self.id]
            self.adds[self.id] = [count + 1, total + request["delta"]]
            self.reply(request, {"type": "add_ok"})
        else:
            self.reply(request, {"type": "read_ok", "value": sum(total for _, total in self.adds.values())})

    def on_message(self, message: Message) -> None:
        for node, adds in message["adds"].items():
            self.adds[node] = max(self.adds[node], adds)

    def on_timer(self, name: str) -> None:
        for peer in self.peers:
            self.send(peer, {"type": "state", "adds": self.adds})
        self.set_timer("gossip", 0.5)


class WithoutJournal(Replica):
    def store(self, delta: Entries) -> None:
        self.merge(delta)


STAGES: dict[str, type[Node]] = {
    "pn-counter": Counter,
    "observed-remove": WithoutJournal,
}
