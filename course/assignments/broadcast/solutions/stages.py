"""Solutions that stop after a part of the handout. Each has the name of the last requirement that it must pass."""

from __future__ import annotations

from reference import CausalBroadcast, Entry

from orrery import Message, Node


class SendsToEveryone(Node):
    def on_request(self, request: Message) -> None:
        for node in self.node_ids:
            self.send(node, {"type": "value", "value": request["value"]})
        self.reply(request, {"type": "broadcast_ok"})

    def on_message(self, message: Message) -> None:
        self.note("delivered", value=message["value"])


class Uniform(CausalBroadcast):
    def is_next(self, entry: Entry) -> bool:
        return True


class Reliable(Uniform):
    def is_stable(self, entry: Entry) -> bool:
        return True


class Fifo(CausalBroadcast):
    def is_next(self, entry: Entry) -> bool:
        return entry.past[entry.sender] <= self.delivered[entry.sender]


STAGES: dict[str, type[Node]] = {
    "everyone": SendsToEveryone,
    "reliable": Reliable,
    "uniform": Uniform,
    "fifo": Fifo,
}
