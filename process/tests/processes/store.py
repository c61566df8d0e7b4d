"""A store that is correct on one node only, because it does not replicate. It decides each value that it is given."""

from __future__ import annotations

from typing import Any

from orrery import Message, Node, run


class Store(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.values: dict[str, Any] = {}
        self.role = "leader"

    def on_request(self, request: Message) -> None:
        print("asked to", request.type)
        if request.type in ("put", "write"):
            self.values[request["key"]] = request["value"]
            self.note("decided", value=request["value"])
            self.reply(request, {"type": request.type + "_ok"})
        else:
            self.reply(request, {"type": request.type + "_ok", "value": self.values.get(request["key"])})


run(Store)
